"""The rule that decides whether a constant or a name of one step may be public (docs/specification/public-values.md).

A value is public if the user chose it, if it is a category that enough people share, or if it is shown to be a
statistic of enough people. `Population` counts them. What the code says can only make the decision stricter, except
for its literals.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Container, Mapping, Sequence
from contextlib import suppress
from decimal import Decimal
from functools import cached_property
from typing import Final

import numpy as np

from zkp_nb.circuits.expressions.literals import literal
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, TableError, ZkpError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.proving.disclosure import arguments, counting
from zkp_nb.proving.disclosure.policy import Policy
from zkp_nb.proving.disclosure.population import Lineage, Population, is_null_marker
from zkp_nb.proving.disclosure.written import Written, keys_of
from zkp_nb.table import Table, from_frame
from zkp_nb.verification.disclosure.constants import Use, constants_of
from zkp_nb.verification.disclosure.fields import Role
from zkp_nb.verification.disclosure.report import Basis

LIBRARY_WORDS: Final = frozenset(
    """all count counts false first index last left len level max mean median min n nan none null nunique
    proportion right size std sum true value var variable x y""".split()  # noqa: SIM905
)
"""What pandas, polars and SQL put into column names by themselves."""

_EDGE: Final = r"-?(?:inf|\d[-+\d.:eT ]*)"
_BIN: Final = re.compile(rf"[(\[]({_EDGE}), ({_EDGE})[)\]]")
"""The label of a bin of numbers or times, as pandas and polars write it."""
_FORMATTED: Final = re.compile(r"(?:\d{1,3}(?:[,_]\d{3})+(?!\d)|\d+)(?:\.\d+)?(?:e[-+]\d{1,3}|%)?", re.ASCII)
"""A number as Python's format specifications write it, without its sign."""

Judged = Sequence[tuple[Use, Basis | None]]
"""Each constant of a statement, with why it may be public; None if it is private."""


class Screen:
    """Decides for one step.

    Args:
        written: the step's code.
        parents: the committed tables that the step starts from, or may start from.
        tables: gives the loaded tables of the session, each with its ancestors among them.
        hidden: real names of columns that are hidden.
        claimed: `claim_key` of the constants that the user passed to explicit claims.
        published: the constants of the session's earlier statements, as text.
    """

    def __init__(
        self,
        policy: Policy,
        written: Written,
        parents: Sequence[Table],
        tables: Callable[[], Mapping[Table, Collection[Table]]] = dict,
        hidden: Collection[str] = (),
        claimed: Collection[str] = (),
        published: Container[str] = (),
    ) -> None:
        self.policy, self.written, self.parents = policy, written, parents
        self.hidden = {*hidden}
        self.public = {name for table in parents for name in table.names}
        self._find_tables = tables
        self._claimed = claimed
        self._published = published
        self.population = Population(self._lineage, self._other_sources, policy.label_rows)

    @cached_property
    def _tables(self) -> Mapping[Table, Collection[Table]]:
        return self._find_tables()

    def _lineage(self) -> Lineage:
        """The sources with their ancestors. A frame that is committed stands under its committed table."""
        starts = [*self.parents]
        for frame in self.sources[len(self.parents) :]:
            # Hidden names and rounding change the digest, so the shape has to do.
            shape = frame.n_rows, len(frame.columns)
            if not any((parent.n_rows, len(parent.columns)) == shape for parent in self.parents):
                alike = (
                    table
                    for table in self._tables
                    if (table.n_rows, table.names) == (frame.n_rows, frame.names)
                )
                starts += [*alike] or [frame]
        ancestors = (ancestor for table in starts for ancestor in self._tables.get(table, ()))
        return {table: self._tables.get(table, ()) for table in (*starts, *ancestors)}

    def _other_sources(self) -> list[Table]:
        return [table for table, ancestors in self._tables.items() if not ancestors]

    @cached_property
    def sources(self) -> list[Table]:
        """The parents, and the frames that the code reads; a copy of a parent does no harm."""
        found = [*self.parents]
        for frame in self.written.frames:
            with suppress(ZkpError):
                found.append(from_frame(frame))
        return found

    def is_rare(self, people: int) -> bool:
        """Whether a value that so many people hold is in the data, and is not a label."""
        return 0 < people < self.policy.label_rows

    # -- constants ----------------------------------------------------------------------------

    def judge(self, statement: Statement, inputs: Sequence[Table], outputs: Sequence[Table]) -> Judged:
        """Judges the constants of a statement that the search found."""
        fallback: Basis | None = "setting" if "values" in self.policy.publish else None
        return [(use, self._basis(use, inputs, outputs) or fallback) for use in constants_of(statement)]

    def _basis(self, use: Use, inputs: Sequence[Table], outputs: Sequence[Table]) -> Basis | None:
        value = use.value
        related = [
            each for table in (*inputs, *self.parents) for each in table.columns if each.name in use.columns
        ]
        if claim_key(use) in self._claimed:
            return "claim"
        if self.written.withholds(value):
            return None
        if use.role is Role.ARGUMENT:
            is_written = self.written.closed or arguments.is_written(use, self.written, [inputs[0].n_rows])
            return "literal" if is_written else None
        if self._is_written(value, related):
            return "literal"
        if use.role is Role.PARAMETER:
            return "aggregate"
        if isinstance(value, bool):
            return "label"
        if use.role is Role.LABEL:
            marker = use.key == "Parsed.missing" and is_null_marker(value)
            return "label" if marker or self._is_label(value, related) else None
        if (isinstance(value, str) and len(keys_of(value)) == 1) or _only_strings(value, outputs):
            return self._string(value, related)
        return self._number(use, related, inputs)

    def _is_written(self, value: object, related: Sequence[Column]) -> bool:
        if value in self.written:
            return True
        # A time without a zone is local time, and a statement writes it in UTC.
        for type_ in {each.type for each in related if each.type.zone}:
            for each in self.written.values:
                with suppress(StatementError, TableError):
                    if literal(each, type_) == value:
                        return True
        return False

    def _is_label(self, value: object, related: Sequence[Column]) -> bool:
        return any(self.rows_with(column, value) >= self.policy.label_rows for column in related)

    def rows_with(self, column: Column, value: object) -> int:
        """The people who are shown to share a value of a column. See `Population.people_with`."""
        return self._people_with(value, column.name)

    def _people_with(self, value: object, name: str | None) -> int:
        people = self.population.people_with(value, name)
        return 1 if people and isinstance(value, str) and self._has_computed_bin(value) else people

    def _string(self, value: str, related: Sequence[Column]) -> Basis | None:
        """A string that is written into the output. That many rows hold it there shows nothing."""
        if value in self.public or self._is_label(value, related):
            return "label"
        if self.holds_private(value):
            return None
        if self.written.closed:
            return "literal"
        return "label" if self.rows_of_string(value) >= self.policy.label_rows else None

    def _number(self, use: Use, related: Sequence[Column], inputs: Sequence[Table]) -> Basis | None:
        """A number or a time that the code calculates."""
        written, value = self.written, use.value
        if written.closed:
            return "literal"
        if use.key == "Replacement.new":
            return None  # a dictionary may number labels in the order of the rows
        if self._is_label(value, related):
            return "label"
        if use.role is Role.OUTPUT and _is_code(use):
            return "aggregate"
        # It may come from any column that the code names; without code, or without a column, from any at all.
        every = [
            each for table in (*inputs, *self.sources) for each in table.columns if not each.type.is_hashed
        ]
        named = [each for each in every if each.name in written.words or each.name in written.values]
        columns = [*dict.fromkeys([*related, *named] if related else every)]
        signed = [value] if use.key == "Compare.value" else [value, *_negated(value)]
        cells = [
            (column, each)
            for column in columns
            for each in signed
            if self.population.rows_with(column, each) and self.is_rare(self.rows_with(column, each))
        ]
        if any(
            counting.is_statistic(each, value, median=not cells) and self._is_of_many(each)
            for each in columns
        ):
            return "aggregate"
        if written.picks or written.foreign:
            return None
        if cells:
            # A quantile is somebody's value, but it does not say whose while many people lie on both sides of it.
            inner = (self._are_many(column, counting.rows_beside(column, cell)) for column, cell in cells)
            return "aggregate" if written.quantiles and any(inner) else None
        if written.known and not written.quantiles:
            return None  # The code may have made it from any cell.
        extremes = [each for each in every if each.name in written.extremes]
        extremes += related if "" in written.extremes else []
        are_shared = (self._are_many(column, counting.rows_at_extremes(column)) for column in extremes)
        return "aggregate" if all(are_shared) else None

    def _is_of_many(self, column: Column) -> bool:
        return (
            self._are_many(column, [np.ones(column.rows, np.bool_)]) or column.rows < self.policy.label_rows
        )

    def _are_many(self, column: Column, sets: Sequence[Mask]) -> bool:
        """Whether each set of a column's rows is about enough people."""
        counts = (self.population.people_in(column, rows) for rows in sets)
        return all(people >= self.policy.label_rows for people in counts)

    # -- strings and names --------------------------------------------------------------------

    def holds_private(self, text: str, siblings: Collection[str] = ()) -> bool:
        """Whether a string is, or contains, a value that few people hold and that the user did not write.

        Args:
            siblings: for a name, the other names of its table.
        """
        if text in self.hidden or self._has_computed_bin(text) or self._has_private_number(text, siblings):
            return True
        rare, allowed = [], []
        for start, end in counting.pieces(text):
            piece = text[start:end]
            if self.is_chosen(piece) or (not self.is_rare(rows := self.rows_of_string(piece)) and rows):
                allowed.append((start, end))
            elif rows or piece in self.hidden:
                rare.append((start, end))
        return any(not any(low <= start and end <= high for low, high in allowed) for start, end in rare)

    def _has_private_number(self, text: str, siblings: Collection[str]) -> bool:
        """Whether the code may have formatted a private cell into a string, as in `f"above_{pay:,.0f}"`."""
        written = self.written
        if not written.formats or self.is_chosen(text):
            return False
        known = [*self.public, *(value for value in written.values if isinstance(value, str))]
        known_numbers = {number for name in known for number in _FORMATTED.findall(name)}
        for match in _FORMATTED.finditer(text):
            number = re.sub("[,_]", "", match[0]).removesuffix("%")
            if match[0] in known_numbers or Decimal(number) in written or _is_numbering(match, siblings):
                continue
            shown = str(Decimal(number).scaleb(-2)) if match[0].endswith("%") else number
            if self._is_rare_number(shown, rounded=True):
                return True
            if (written.picks or written.extremes) and not self._rows_of_number(shown):
                return True
        return False

    def _is_rare_number(self, number: str, *, rounded: bool = False) -> bool:
        """Whether few rows hold a number, whatever its sign, and it is no label.

        Args:
            rounded: cells that round to it count too.
        """
        rows = self._rows_of_number(number)
        if rows or not rounded:
            return self.is_rare(rows)
        return self.is_rare(max((counting.rows_near(column, number) for column in self._numeric), default=0))

    def _rows_of_number(self, number: str) -> int:
        signed = (number, f"-{number}")
        return max((self.rows_with(column, value) for column in self._numeric for value in signed), default=0)

    @cached_property
    def _numeric(self) -> list[Column]:
        return [column for table in self.sources for column in table.columns if counting.is_numeric(column)]

    def is_chosen(self, text: str) -> bool:
        """Whether a string is in the user's code, is a public column name, or is a library's word."""
        words = self.written.words
        if self.written.withholds(text) and text not in self.public:
            return False
        return text in self.public or text in self.written or text in words or text.lower() in LIBRARY_WORDS

    def rows_of_string(self, text: str) -> int:
        """The people who are shown to share a string in any column of the sources."""
        return self._people_with(text, None)

    def _has_computed_bin(self, text: str) -> bool:
        """Whether a string names a bin whose edges may come from the data, as those of `qcut` do.

        Inner edges count too, since the extremes follow from those of bins of equal width.
        """
        for label in _BIN.finditer(text):
            is_known = label[0] in self._published or label[0] in self.written
            if not (is_known or all(map(self._is_chosen_edge, label.groups()))):
                return True
        return False

    def _is_chosen_edge(self, edge: str) -> bool:
        forms = [edge]
        with suppress(ArithmeticError):
            # pandas lowers the first edge by 0.001, so that the bin holds it.
            forms += [f"{Decimal(edge).normalize():f}", f"{(Decimal(edge) + Decimal('0.001')).normalize():f}"]
        return "inf" in edge or any(form in self.written or form in self._published for form in forms)

    def without_code(self) -> Screen:
        """The same, with no exception for what the user wrote."""
        other = Screen(self.policy, Written(), self.sources, self._find_tables, self.hidden)
        other.public, other.population = self.public, self.population
        return other


def claim_key(use: Use) -> str:
    """Identifies a constant across statements."""
    return repr((use.columns, use.value))


def _is_numbering(number: re.Match[str], names: Collection[str]) -> bool:
    """Whether a number in a name only counts a family of columns from 0 or 1, as in `pc1`, `pc2`, `pc3`."""
    if not number[0].isdecimal() or len(number[0]) > 6 or int(number[0]) > len(names):
        return False
    before, after = number.string[: number.start()], number.string[number.end() :]
    return all(
        f"{before}{lower}{after}" in names or f"{before}{lower:0{len(number[0])}}{after}" in names
        for lower in range(1, int(number[0]))
    )


def _only_strings(value: object, outputs: Sequence[Table]) -> bool:
    """Whether a constant that looks like a number or a date is a string in the output."""
    columns = (each for table in outputs for each in table.columns if each.type.kind == "text")
    return isinstance(value, str) and any(counting.rows_with(each, value) for each in columns)


def _is_code(use: Use) -> bool:
    """Whether it only numbers the bins or the inputs of a statement."""
    labels = getattr(use.holder, "labels", ())
    return type(use.value) is int and bool(labels) and -1 <= use.value <= len(labels)


def _negated(value: object) -> list[object]:
    if isinstance(value, str):
        return [value[1:] if value.startswith("-") else f"-{value}"]
    return [-value] if isinstance(value, (int, float)) else []
