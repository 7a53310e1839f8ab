"""Does row 7 of `y_train` belong to row 7 of `X_train`?"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import combinations
from typing import Final

from zkp_nb.circuits.wording import count_of
from zkp_nb.verification.flow.lookups import is_code, sources_behind
from zkp_nb.verification.flow.row_sets import are_disjoint, is_keyed, own_sources, sources_of
from zkp_nb.verification.flow.symbols import NOTHING, Kind, Symbol, value_parts, walk
from zkp_nb.verification.trails.questions.answers import Answer, Line, Mark
from zkp_nb.verification.trails.questions.delivered import Delivered, File, files_text

_PLACES: Final = (Kind.NUMBER, Kind.POSITION, Kind.CHOSEN)


def answer_pairing(delivered: Delivered) -> Answer:
    """Returns which files hold the same rows in the same order, and which may seem to and are not shown to."""
    sequences: dict[object, list[File]] = {}
    for file in delivered.files:
        is_followed = file.loads_in_order and file.is_proven and not moved_columns(file)
        sequences.setdefault((file.relation.rows, file.relation.order) if is_followed else file, []).append(
            file
        )
    paired = [files for files in sequences.values() if len(files) > 1]
    sequence_of = {file: files for files in sequences.values() for file in files}
    unpaired = [
        (one, other)
        for one, other in combinations(delivered.files, 2)
        if sequence_of[one] is not sequence_of[other] and _seem_paired(one, other)
    ]
    lines = [*_paired_lines(paired)]
    doubted: set[File] = set()
    for one, other in unpaired:
        if not {one, other} <= doubted:
            lines.append(_unpaired_line(one, other))
            doubted |= {one, other}
    has_features = any(file.label is None for file in delivered.files)
    alone = [
        file for file in delivered.files if file.label and len(sequence_of[file]) == 1 and file not in doubted
    ]
    if alone and has_features:
        lines.append(Line(Mark.UNKNOWN, f"No other file is shown to hold the rows of {files_text(alone)}."))
    return Answer(tuple(lines), {"files": [[file.name for file in files] for files in paired]})


def _paired_lines(paired: Sequence[Sequence[File]]) -> Iterator[Line]:
    if paired:
        first, *others = paired
        clauses = [f"{files_text(first)} hold the same {count_of(first[0].count, 'row')} in the same order"]
        clauses += [f"and so do {files_text(files)} ({count_of(files[0].count, 'row')})" for files in others]
        yield Line(Mark.FINE, f"{', '.join(clauses)}.")


def _seem_paired(one: File, other: File) -> bool:
    """Whether a reader could take two files for the columns of one table."""
    if one.relation.columns.keys() == other.relation.columns.keys():
        return False
    first, second = (file.name.casefold().partition("_")[2] for file in (one, other))
    if first and first == second:
        return True
    first_fold, second_fold = (re.findall("[0-9]+", file.name) for file in (one, other))
    if one.role and (one.role, first_fold) == (other.role, second_fold):
        return True
    return one.count == other.count and not are_disjoint(one.relation.rows, other.relation.rows)


def _unpaired_line(one: File, other: File) -> Line:
    both = files_text([one, other])
    for file in (one, other):
        name = files_text([file])
        if not file.loads_in_order:
            return Line(Mark.WARNING, f"{both} are not paired by position: {name} loads in another order.")
        if not file.is_proven:
            return Line(
                Mark.UNKNOWN, f"It is not known whether {both} are paired: a step to {name} has no proof."
            )
        if moved_columns(file):
            cause = f"the steps move values of {name} to other rows"
            return Line(Mark.WARNING, f"{both} are not shown to be paired by position: {cause}.")
    if one.relation.rows == other.relation.rows:
        cause = "They hold the same rows, but the author could give them different orders."
        return Line(Mark.WARNING, f"{both} are not shown to be paired by position. {cause}")
    if sources_of(one.relation.rows).isdisjoint(sources_of(other.relation.rows)):
        cause = "They come from different sources, and no step joins those."
        return Line(Mark.UNKNOWN, f"It is not known whether {both} are paired by position. {cause}")
    cause = "The steps choose their rows in different ways."
    return Line(Mark.WARNING, f"{both} are not shown to be paired by position. {cause}")


def moved_columns(file: File) -> list[str]:
    """Returns the columns that a row may have from another row of the author's choice."""
    own = own_sources(file.relation.rows)
    return [
        name
        for name, value in file.relation.columns.items()
        if any(_is_moved(part, own, is_label=file.label is not None) for part in walk([value], value_parts))
    ]


def _is_moved(value: Symbol, own: set[Symbol], *, is_label: bool) -> bool:
    """A feature may well be the value of the day before, or be looked up by a key that is calculated."""
    if value.kind == Kind.STATISTIC:
        measured, keys, order = value.args
        return is_label and measured != NOTHING and bool(keys.args or order.args)
    if value.kind == Kind.COMPUTED:
        return is_label and value.rows is not None
    if value.kind != Kind.JOINED or value.args[0].kind == Kind.LITERAL:
        return False
    link = value.args[1]
    is_foreign = own.isdisjoint(sources_behind(value))
    if link.rows is None or (is_foreign and is_keyed(link)):
        return False
    if any(part.kind in _PLACES for part in walk(link.args[:1], value_parts)):
        return True
    if is_label:
        return not is_code(value)
    return not is_foreign and link.rows.unit.kind != Kind.GROUPS
