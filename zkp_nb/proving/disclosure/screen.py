"""The rule that decides whether a constant or a name of one step may be public (docs/specification/public-values.md).

In this order, a value is: chosen by the user, a label that enough rows share, a private cell value, or an aggregate.
What the code says can only make the decision stricter, except for its literals.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from contextlib import suppress
from decimal import Decimal
from functools import cached_property
from itertools import chain
from string import punctuation
from typing import Final

from zkp_nb.circuits.expressions.literals import literal
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, TableError, ZkpError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.proving.disclosure import arguments, counting
from zkp_nb.proving.disclosure.policy import Policy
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

_COMPUTED_BIN: Final = re.compile(r"\((-?\d+\.\d+), (-?\d+\.\d+)\]")
_FORMATTED: Final = re.compile(r"(?:\d{1,3}(?:[,_]\d{3})+(?!\d)|\d+)(?:\.\d+)?(?:e[-+]\d{1,3}|%)?", re.ASCII)
"""A number as Python's format specifications write it, without its sign."""
_NULL_MARKERS: Final = ("", "na", "n/a", "nan", "null", "none", "nil", "unknown", "missing")

Judged = Sequence[tuple[Use, Basis | None]]
"""Each constant of a statement, with why it may be public; None if it is private."""


class Screen:
    """Decides for one step.

    Args:
        written: the step's code.
        parents: the committed tables that the step starts from, or may start from.
        at_hand: all committed tables of the session.
        hidden: real names of columns that are hidden.
        claimed: `claim_key` of the constants that the user passed to explicit claims.
    """

    def __init__(
        self,
        policy: Policy,
        written: Written,
        parents: Sequence[Table],
        at_hand: Sequence[Table] = (),
        hidden: Collection[str] = (),
        claimed: Collection[str] = (),
    ) -> None:
        self.policy, self.written, self.parents = policy, written, parents
        self.hidden = {*hidden}
        self.public = {name for table in parents for name in table.names}
        self._at_hand, self._claimed = at_hand, claimed
        self._strings: dict[Column, counting.Strings] = {}

    @cached_property
    def sources(self) -> list[Table]:
        """The parents, and the frames that the code reads; a copy of a parent does no harm."""
        found = [*self.parents]
        for frame in self.written.frames:
            with suppress(ZkpError):
                found.append(from_frame(frame))
        return found

    def is_rare(self, rows: int) -> bool:
        """Whether a value that so many rows hold is in the data, and is not a label."""
        return 0 < rows < self.policy.label_rows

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
            marker = (
                use.key == "Parsed.missing" and value.strip(" \t" + punctuation).casefold() in _NULL_MARKERS
            )
            return "label" if marker or self._is_label(value, related) else None
        if (isinstance(value, str) and len(keys_of(value)) == 1) or _only_strings(value, outputs):
            return self._string(value, related, outputs)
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
        if isinstance(value, str) and self._tells_an_extreme(value):
            return False
        return any(self.rows_with(each, value) >= self.policy.label_rows for each in related)

    def rows_with(self, column: Column, value: object) -> int:
        """The rows that hold a value in a column; if they are few, the most in any column of that name.

        A table of groups has one row for a label that many rows of its source share.
        """
        rows = self._count(column, value)
        tables = chain(self._at_hand, self.sources) if rows < self.policy.label_rows else ()
        others = (each for table in tables for each in table.columns if each.name == column.name)
        return max([rows, *(self._count(each, value) for each in others)])

    def _string(self, value: str, related: Sequence[Column], outputs: Sequence[Table]) -> Basis | None:
        """A string that is written into the output. Many rows hold it there, wherever it came from."""
        if value in self.public or self._is_label(value, related):
            return "label"
        if self.holds_private(value):
            return None
        if self.written.closed:
            return "literal"
        columns = (each for table in outputs for each in table.columns if each.type.kind == "text")
        return "label" if any(not self.is_rare(self._count(each, value) or 1) for each in columns) else None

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
            if self.is_rare(counting.rows_with(column, each))
        ]
        if any(counting.is_statistic(each, value, median=not cells) for each in columns):
            return "aggregate"
        if written.picks or written.foreign:
            return None
        if cells:
            # A quantile is somebody's value, but it does not say whose while many rows lie on both sides of it.
            inner = (counting.rows_beside(*each) >= self.policy.label_rows for each in cells)
            return "aggregate" if written.quantiles and any(inner) else None
        extremes = [each for each in every if each.name in written.extremes]
        extremes += related if "" in written.extremes else []
        return (
            None
            if any(self.is_rare(counting.rows_at_extremes(each) or 0) for each in extremes)
            else "aggregate"
        )

    # -- strings and names --------------------------------------------------------------------

    def holds_private(self, text: str, siblings: Collection[str] = ()) -> bool:
        """Whether a string is, or contains, a value that few rows hold and that the user did not write.

        Args:
            siblings: for a name, the other names of its table.
        """
        if text in self.hidden or self._tells_an_extreme(text) or self._has_private_number(text, siblings):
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
        return text in self.public or text in self.written or text in words or text.lower() in LIBRARY_WORDS

    def rows_of_string(self, text: str) -> int:
        """The most rows that hold a string in any one column of the sources."""
        columns = (each for table in self.sources for each in table.columns if each.type.is_hashed)
        return max((self.rows_with(each, text) for each in columns if self._count(each, text)), default=0)

    def _count(self, column: Column, value: object) -> int:
        if column.type.kind != "text" or not isinstance(value, str):
            return counting.rows_with(column, value)
        if column not in self._strings:
            self._strings[column] = counting.Strings(column)
        return self._strings[column].rows_with(value)

    def _tells_an_extreme(self, text: str) -> bool:
        """Whether a string names an outer bin whose edge pandas took from the data, as in `(500.0, 987654.0]`."""
        columns = [each for table in self.sources for each in table.columns] if "]" in text else []
        for low, high in _COMPUTED_BIN.findall(text):
            # pandas lowers the first edge by 0.001, so that the bin holds the minimum.
            edges = [
                each for each in (high, str(Decimal(low) + Decimal("0.001"))) if each not in self.written
            ]
            if any(
                self.is_rare(counting.rows_beside(column, edge))
                for column in columns
                for edge in edges
                if counting.is_extreme(column, edge)
            ):
                return True
        return False

    def without_code(self) -> Screen:
        """The same, with no exception for what the user wrote."""
        other = Screen(self.policy, Written(), self.sources, self._at_hand, self.hidden)
        other.public, other._strings = self.public, self._strings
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
