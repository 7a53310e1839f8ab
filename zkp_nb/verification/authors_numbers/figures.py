"""The author's numbers in the outputs of a method. Unlike figures, labels may be typed."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Final, Literal, NamedTuple

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import IS_SHOWN, LAYOUT_COLUMNS, ValuePart
from zkp_nb.formats.plan import expressions as ex
from zkp_nb.formats.plan import operators as op
from zkp_nb.verification.authors_numbers.overwritten import OverwrittenRows
from zkp_nb.verification.authors_numbers.plans import AuthorsPart, AuthorsWalk, Typed

_OVERWRITTEN: Final = Typed((), has_rows=False, is_constant=False)
_UNKNOWN: Final = Typed((), has_rows=True, is_constant=False)


class TypedFigures(NamedTuple):
    """What the author has put into one output.

    Attributes:
        figures: its columns other than labels, typed text and layout.
        typed: those of them that the author's numbers or rows enter.
        words: its columns that may hold typed text.
        overwritten: the constants that replace the values of some rows, which the author chose by position.
    """

    figures: Sequence[str]
    typed: Mapping[str, Typed]
    words: frozenset[str] = frozenset()
    overwritten: Sequence[ex.Literal] = ()


def origin_of(outputs: Sequence[TypedFigures]) -> Literal["data", "typed", "text"]:
    """Whether a result's figures come from the data alone, or the author's numbers enter them, or it has none."""
    if any(output.typed for output in outputs):
        return "typed"
    return "data" if any(output.figures for output in outputs) else "text"


def typed_figures(method: Method) -> Mapping[str, TypedFigures]:
    """Returns what the author has put into each output."""
    plans = tuple(
        (name, method.outputs[name].plan, columns) for name, columns in _unlabelled_columns(method).items()
    )
    return _analyse(plans, tuple((name, tuple(columns)) for name, columns in method.schemas.items()))


def _unlabelled_columns(method: Method) -> dict[str, tuple[str, ...]]:
    """The columns of each output that a reader sees, other than the labels of its rows."""
    label_counts = {table.output: len(table.index) for file in method.files for table in file.tables}
    results = list(method.notebook.results()) if method.notebook else []
    hidden = {result.values: LAYOUT_COLUMNS for result in results}
    printed: dict[str | None, set[str]] = {}
    for result in results:
        for part in result.parts:
            if isinstance(part, ValuePart):
                printed.setdefault(result.values, set()).add(part.column)
    columns = {}
    for output, template in method.outputs.items():
        names = [column.name for column in template.plan.columns]
        unlabelled = names[: len(names) - label_counts.get(output, 0)]
        # A table of labels alone shows them as its figures.
        shown = unlabelled or [name for name in names if name not in LAYOUT_COLUMNS]
        unseen = hidden.get(output, frozenset()) - printed.get(output, set())
        columns[output] = tuple(name for name in shown if name not in unseen)
    return columns


@lru_cache(maxsize=1)  # The verdict, its JSON and each view ask in turn.
def _analyse(
    plans: tuple[tuple[str, op.Project, tuple[str, ...]], ...],
    schemas: tuple[tuple[str, tuple[str, ...]], ...],
) -> dict[str, TypedFigures]:
    walk = AuthorsWalk(dict(schemas))
    overwritten = OverwrittenRows(dict(schemas))
    figures = {}
    for output, plan, columns in plans:
        try:
            figures[output] = _figures_of(walk.part_of(plan), columns, overwritten.written_in(plan))
        except KeyError, ValueError:  # A stranger's template may name its columns only once it is expanded.
            figures[output] = TypedFigures(columns, dict.fromkeys(columns, _UNKNOWN))
    return figures


def _figures_of(part: AuthorsPart, columns: Sequence[str], overwritten: Sequence[ex.Literal]) -> TypedFigures:
    candidates = part.columns
    figures = []
    typed = {}
    for name in columns:
        value = part.values[name]
        is_text = value.is_typed and value.may_be_words and not value.all_numbers
        is_marker = name == IS_SHOWN and value.is_typed and not value.all_numbers
        if is_text or is_marker:
            continue
        figures.append(name)
        # The numbers in a computed key, as in `age // 5 * 5`, only group rows.
        if name in candidates and (value.is_typed or not value.is_key):
            typed[name] = candidates[name]
        elif overwritten:
            typed[name] = _OVERWRITTEN
    words = frozenset(name for name, value in part.values.items() if value.may_be_words)
    return TypedFigures(figures, typed, words, overwritten)
