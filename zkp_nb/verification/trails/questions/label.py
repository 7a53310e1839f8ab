"""Did the label decide which rows were dropped, or enter a feature?"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.verification.flow.influence import Influence, columns_with_gaps, strata_of
from zkp_nb.verification.flow.lookups import columns_behind
from zkp_nb.verification.flow.symbols import Kind, Symbol, list_of, value_parts, walk
from zkp_nb.verification.flow.timelines import Reach, reach_of
from zkp_nb.verification.trails.questions.answers import Answer, Line, Mark
from zkp_nb.verification.trails.questions.coverage import (
    columns_with_constants,
    covering_line,
    has_new_rows,
    uncovered_columns,
)
from zkp_nb.verification.trails.questions.delivered import Delivered, File, files_text, names_text
from zkp_nb.verification.trails.questions.look_ahead import comes_first_text, time_split
from zkp_nb.verification.trails.questions.pairing import moved_columns
from zkp_nb.verification.trails.typed_lists import TypedLists

_FROM_OTHER_ROWS: Final = (Kind.JOINED, Kind.STACKED, Kind.STATISTIC, Kind.TOTAL)


def answer_label(delivered: Delivered) -> Answer:
    """Returns what the columns behind each label have influenced."""
    files_by_columns: dict[frozenset[Symbol], list[File]] = {}
    for file in delivered.files:
        if file.label:
            files_by_columns.setdefault(frozenset(columns_behind(file.label)), []).append(file)
    named = delivered.named_label
    if not files_by_columns:
        lack = "No file has a single column" if named is None else f"No file has the column {fence(named)}"
        sentence = f"{lack}, so it is not known which is the label, or what it influenced."
        return Answer((Line(Mark.UNKNOWN, sentence),), {"labels": [], "named_label": named})
    labels = [_Label(delivered, columns, files) for columns, files in files_by_columns.items()]
    lines = [] if named is None else [Line(Mark.REMARK, f"The author names {fence(named)} as the label.")]
    lines += (line for label in labels for line in label.lines())
    uncovered = dict.fromkeys(name for label in labels for name in label.uncovered)
    details = {"labels": [label.to_json() for label in labels], "named_label": named}
    return Answer(tuple(lines), details, tuple(uncovered))


class _Label:
    """The columns of sources behind the label of some files, and what depends on them.

    Attributes:
        uncovered: the features that may hold anything.
    """

    def __init__(self, delivered: Delivered, columns: frozenset[Symbol], files: Sequence[File]) -> None:
        self._delivered, self._columns, self._files = delivered, columns, files
        self._labels = [file.label for file in files if file.label]
        self._others = {file: others for file in delivered.files if (others := self._other_columns(file))}
        self._chosen: list[File] = []
        self._sorted: list[File] = []
        self._reaches: dict[tuple[str, str], Reach] = {}
        """For each file and feature that it enters, in which rows that feature reads it."""
        self._own_reaches: list[Reach] = []
        for file in delivered.files:
            self._follow_into(file)
        self._earlier = self._features_of_earlier_rows()
        windows = {window for column in self._earlier for window in self._reaches[column].windows}
        windows.update(*(reach.windows for reach in self._own_reaches))
        self._in_time = time_split(delivered, windows) if self._earlier else None
        uncovered = (
            name
            for file, others in self._others.items()
            for name in uncovered_columns(delivered, file)
            if name in others
        )
        self.uncovered = [*dict.fromkeys(uncovered)]

    def _other_columns(self, file: File) -> dict[str, Symbol]:
        """Any other label may serve as a feature."""
        return file.features if file in self._files else dict(file.relation.columns)

    def _follow_into(self, file: File) -> None:
        rows, others = file.relation.rows, self._others.get(file, {})
        labels = [own.label for own in self._files if own.label and own.relation.rows == rows] or self._labels
        with_gaps = frozenset[Symbol]().union(*(columns_with_gaps(label, rows) for label in labels))
        influence = Influence(self._delivered.trace.records, rows, with_gaps)
        if not self._columns.isdisjoint(influence.on([rows.symbol])):
            self._chosen.append(file)
        elif others and not self._columns.isdisjoint(influence.on_order(file.relation.order)):
            self._sorted.append(file)
        own = [file.label] if file.label and file in self._files else []
        reached = influence.reached([*others.values(), *own], self._columns)
        self._own_reaches += (reach_of(label, self._columns, reached) for label in own if label in reached)
        for name, value in others.items():
            if value in reached:
                self._reaches[file.name, name] = reach_of(value, self._columns, reached)

    def _features_of_earlier_rows(self) -> list[tuple[str, str]]:
        """Returns the features that read it only in rows before all that the label reads."""
        first = min((reach.sides.first for reach in self._own_reaches), default=0)
        return [column for column, reach in self._reaches.items() if reach.sides.last < first]

    def lines(self) -> Iterator[Line]:
        """Yields the answer."""
        if not self._columns or not all(map(self._shows_its_columns, self._files)):
            files = files_text(self._files)
            behind = files if self._files[0].is_label_file else f"the label of {files}"
            yield Line(
                Mark.UNKNOWN, f"It is not known which columns are behind {behind}, or what they influenced."
            )
            return
        label = f"label {names_text(sorted(column.name for column in self._columns))}"
        if warnings := [*self._warnings(f"The {label}")]:
            yield from (Line(Mark.WARNING, warning) for warning in warnings)
            return
        enters = "enters no feature"
        if self._in_time:
            features = names_text(name for _, name in self._earlier)
            enters = f"enters only {features}, from earlier rows in {self._in_time.order_text}"
        if doubt := self._doubt():
            lead = f"Apart from {names_text(self.uncovered)}, the" if self.uncovered else "The"
            yield Line(Mark.UNKNOWN, f"{lead} {label} {enters}. {doubt}")
            return
        choice = "only stratify the split" if self._is_stratified() else "choose no rows"
        if self._in_time:
            sentence = f"the {label} {enters}{comes_first_text(self._delivered)} Its values {choice}."
        else:
            sentence = f"the {label} {enters}, and its values {choice}."
        yield covering_line(sentence, self.uncovered, self._with_constants())

    def _shows_its_columns(self, file: File) -> bool:
        """A flag or a count depends on the columns that chose some rows, and a moved value on those that moved it."""
        parts = walk([file.label] if file.label else [], value_parts)
        has_flag = any(part.kind in _FROM_OTHER_ROWS and not columns_behind(part) for part in parts)
        is_open = file.label_name in file.unproven or any(part.kind == Kind.PICKED for part in parts)
        is_moved = file.label_name in moved_columns(file, self._delivered.relations)
        return not (has_flag or is_open or is_moved)

    def _warnings(self, label: str) -> Iterator[str]:
        if self._chosen:
            yield f"{label} has a part in choosing the rows of {files_text(self._chosen)}."
        if self._sorted:
            yield f"{label} has a part in ordering the rows of {files_text(self._sorted)}."
        leaking = [column for column in self._reaches if column not in self._earlier]
        later = [column for column in leaking if self._reaches[column].first > 0]
        if entered := [column for column in leaking if column not in later]:
            yield f"{label} enters {_columns_text(entered)}."
        if later:
            yield f"{label} enters {_columns_text(later)} from later rows."
        if self._earlier and not self._in_time:
            cause = "but the training part is not shown to come first in their order"
            yield f"{label} enters {_columns_text(self._earlier)} from earlier rows, {cause}."

    def _doubt(self) -> str:
        """Returns a sentence on what else it may have influenced; "" if there is nothing."""
        delivered, relations = self._delivered, self._delivered.relations

        def is_chosen(symbol: Symbol) -> bool:
            return symbol.kind == Kind.UNPROVEN or relations.is_free(symbol) or delivered.is_supplied(symbol)

        if self._in_time and not self._in_time.is_strict:
            return "No proof shows that key to be unique, so an earlier row may have the same label."
        if has_new_rows(self._others):
            return "It is not known whether it influenced a step that makes new rows."
        rows = list_of(part.rows.symbol for part in delivered.parts)
        lists = TypedLists()
        if delivered.has_picked_rows or any(map(is_chosen, delivered.row_symbols)) or lists.is_listed(rows):
            return "It is not known whether it influenced which rows the author picked."
        orders = {file: list_of(file.relation.order) for file in self._others}
        unordered = [
            file
            for file, order in orders.items()
            if any(map(is_chosen, walk([order]))) or lists.is_listed(order)
        ]
        if unordered:
            names = files_text(unordered)
            return f"It is not known whether it influenced the order of {names}, which the author chose."
        return ""

    def _with_constants(self) -> list[str]:
        return columns_with_constants(self._others, self.uncovered)

    def _is_stratified(self) -> bool:
        strata = filter(None, (strata_of(symbol) for file in self._files for symbol in file.symbols))
        return any(self._columns & columns_behind(shuffle.classes) for shuffle in strata)

    def to_json(self) -> dict[str, object]:
        """Returns the facts of the answer as JSON values."""
        enters: dict[str, list[str]] = {}
        for file, name in self._reaches:
            enters.setdefault(file, []).append(name)
        return {
            "files": [file.name for file in self._files],
            "source_columns": sorted(column.name for column in self._columns),
            "chooses_rows_of": [file.name for file in self._chosen],
            "orders_rows_of": [file.name for file in self._sorted],
            "enters": enters,
            "from_earlier_rows": [*dict.fromkeys(name for _, name in self._earlier)],
            "with_constants": self._with_constants(),
        }


def _columns_text(columns: Sequence[tuple[str, str]]) -> str:
    """Returns words for some features, given the name of each after that of its file."""
    return f"{names_text(name for _, name in columns)} in {names_text(file for file, _ in columns)}"
