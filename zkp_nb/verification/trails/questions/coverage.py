"""What the answers on fitting and on the label cannot cover, since the steps do not derive it from the sources."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence

from zkp_nb.verification.flow.symbols import (
    Kind,
    Symbol,
    reached_by,
)
from zkp_nb.verification.trails.questions.answers import Line, Mark
from zkp_nb.verification.trails.questions.delivered import Delivered, File, names_text
from zkp_nb.verification.trails.typed_lists import TypedLists


def uncovered_columns(delivered: Delivered, file: File) -> list[str]:
    """Returns the columns that may hold anything, as they are unproven, typed or chosen by the prover."""
    relations, values = delivered.relations, file.relation.columns

    def is_open(symbol: Symbol) -> bool:
        if symbol.kind == Kind.UNPROVEN or delivered.is_supplied(symbol):
            return True
        # A choice of the delivered rows is judged once, and not again for each statistic of those rows.
        return relations.is_free(symbol) and symbol not in delivered.row_symbols

    reached = reached_by(values.values(), is_open)
    named = (*file.typed, *file.unbounded)
    lists = TypedLists()
    return [
        name for name, value in values.items() if value in reached or name in named or lists.is_listed(value)
    ]


def has_new_rows(files: Iterable[File]) -> list[File]:
    """Returns the files that rest on a proven step whose rows are not followed, such as a full join."""
    return [file for file in files if any(map(_is_proven_step, file.symbols))]


def _is_proven_step(symbol: Symbol) -> bool:
    return symbol.kind == Kind.STEP and all(arg.kind != Kind.UNPROVEN for arg in symbol.args)


def covering_line(sentence: str, uncovered: Sequence[str], with_constants: Sequence[str]) -> Line:
    """Returns a tick that names what it does not cover. `sentence` begins in lower case."""
    constants = f" Typed constants enter {names_text(with_constants)}." if with_constants else ""
    if uncovered:
        return Line(Mark.PARTLY, f"Apart from {names_text(uncovered)}, {sentence}{constants}")
    return Line(Mark.FINE, f"{sentence[0].upper()}{sentence[1:]}{constants}")


def columns_with_constants(columns: Mapping[File, Collection[str]], uncovered: Collection[str]) -> list[str]:
    """Returns the covered ones of some columns that hold a typed constant, which may be a statistic or an encoding."""
    names = (name for file, chosen in columns.items() for name in file.with_constants if name in chosen)
    return [name for name in dict.fromkeys(names) if name not in uncovered]
