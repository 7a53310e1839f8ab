"""Did the label decide which rows were dropped, or enter a feature?"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from zkp_nb.verification.flow.influence import Influence, strata_of
from zkp_nb.verification.flow.lookups import columns_behind
from zkp_nb.verification.flow.symbols import Kind, Symbol, list_of, value_parts, walk
from zkp_nb.verification.trails.questions.answers import Answer, Line, Mark
from zkp_nb.verification.trails.questions.delivered import Delivered, File, files_text, names_text
from zkp_nb.verification.trails.questions.fitted import unfollowed_lines
from zkp_nb.verification.trails.questions.pairing import moved_columns
from zkp_nb.verification.trails.typed import is_typed_list

_FROM_OTHER_ROWS: Final = (Kind.JOINED, Kind.STACKED, Kind.STATISTIC, Kind.TOTAL)


def answer_label(delivered: Delivered) -> Answer:
    """Returns what the columns behind each file of one column have influenced."""
    files_by_columns: dict[frozenset[Symbol], list[File]] = {}
    for file in delivered.files:
        if file.label:
            files_by_columns.setdefault(frozenset(columns_behind(file.label)), []).append(file)
    if not files_by_columns:
        sentence = (
            "No file has a single column, so it is not known which is the label, or what it influenced."
        )
        return Answer((Line(Mark.UNKNOWN, sentence),), {"labels": []})
    labels = [_Label(delivered, columns, files) for columns, files in files_by_columns.items()]
    lines = (line for label in labels for line in label.lines())
    return Answer(tuple(lines), {"labels": [label.to_json() for label in labels]})


def _shows_its_columns(file: File) -> bool:
    """A flag or a count depends on the columns that chose some rows, and a moved value on those that moved it."""
    parts = walk(file.relation.columns.values(), value_parts)
    has_flag = any(part.kind in _FROM_OTHER_ROWS and not columns_behind(part) for part in parts)
    return file.is_proven and not has_flag and not moved_columns(file)


class _Label:
    """The columns of sources behind some files of one column, and what depends on them."""

    def __init__(self, delivered: Delivered, columns: frozenset[Symbol], files: Sequence[File]) -> None:
        self._delivered, self._columns, self._files = delivered, columns, files
        self._others = [file for file in delivered.files if file not in files]
        influence = Influence(delivered.trace.records)
        self._chosen = [
            file
            for file in delivered.files
            if not columns.isdisjoint(influence.on([file.relation.rows.symbol]))
        ]
        self._sorted = [
            file
            for file in self._others
            if file not in self._chosen and not columns.isdisjoint(influence.on_order(file.relation.order))
        ]
        self._features = {
            file.name: influenced
            for file in self._others
            if (influenced := influence.columns_reached(file.relation.columns, columns))
        }

    def lines(self) -> Iterator[Line]:
        """Yields the answer."""
        files = files_text(self._files)
        if not self._columns or not all(map(_shows_its_columns, self._files)):
            yield Line(
                Mark.UNKNOWN, f"It is not known which columns are behind {files}, or what they influenced."
            )
            return
        label = f"The label {names_text(sorted(column.name for column in self._columns))}"
        if self._chosen:
            yield Line(
                Mark.WARNING, f"{label} has a part in choosing the rows of {files_text(self._chosen)}."
            )
        if self._sorted:
            yield Line(
                Mark.WARNING, f"{label} has a part in ordering the rows of {files_text(self._sorted)}."
            )
        if self._features:
            features = names_text(name for names in self._features.values() for name in names)
            yield Line(Mark.WARNING, f"{label} enters {features} in {names_text(self._features)}.")
        if self._chosen or self._sorted or self._features:
            return
        if any(unfollowed_lines(self._delivered, self._others, "depend on")):
            unknown = "It is not known whether it influenced the values that the steps do not derive."
            yield Line(Mark.UNKNOWN, f"{label} enters no feature through a proven step. {unknown}")
        elif self._has_picked_rows():
            unknown = "It is not known whether it influenced which rows the author picked."
            yield Line(Mark.UNKNOWN, f"{label} enters no feature. {unknown}")
        elif self._is_stratified():
            yield Line(Mark.FINE, f"{label} enters no feature, and its values only stratify the split.")
        else:
            yield Line(Mark.FINE, f"{label} enters no feature, and its values choose no rows.")

    def _has_picked_rows(self) -> bool:
        rows = list_of(file.relation.rows.symbol for file in self._delivered.files)
        return self._delivered.has_picked_rows or is_typed_list(rows)

    def _is_stratified(self) -> bool:
        strata = (strata_of(symbol) for file in self._files for symbol in file.symbols)
        return any(self._columns & columns_behind(found.classes) for found in strata if found)

    def to_json(self) -> dict[str, object]:
        """Returns the facts of the answer as JSON values."""
        return {
            "files": [file.name for file in self._files],
            "source_columns": sorted(column.name for column in self._columns),
            "chooses_rows_of": [file.name for file in self._chosen],
            "orders_rows_of": [file.name for file in self._sorted],
            "enters": self._features,
        }
