"""Counts the people who share a value. Every decision on a constant or a name from the data rests on that count.

A value is judged where it first appears on the way from the sources, since a later table may lack the key:

    visits = read_csv(...)              # Ada's twelve rows all have "hiv", so that is one person
    slim = visits[["diagnosis"]]        # twelve rows have it here too, and it is still one person

The count is what can be shown. It is 1 for a value of a key, and for one that was made from a private cell.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from functools import cached_property
from string import punctuation
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.proving.disclosure import counting
from zkp_nb.proving.disclosure.identifiers import Suspicion, identifiers_of
from zkp_nb.proving.disclosure.profiles import PLACEHOLDER
from zkp_nb.table import Table
from zkp_nb.util.headings import Heading, classify_heading
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

_NULL_MARKERS: Final = ("", "na", "n/a", "nan", "null", "none", "nil", "unknown", "missing")
_TELLING_NUMBER: Final = re.compile(r"(?<![\d.])(?!(?:19|20)\d\d(?![\d.]))(?:\d{3,}(?:\.\d+)?|\d+\.\d{2,})")
"""A number with so many digits that it equals a cell by no accident. A year is none."""

_FIRST_LOOK: Final = 1_000
"""So many rows usually show enough people, which spares sorting them all."""

Lineage = Mapping[Table, Collection[Table]]
"""Some tables and all their loaded ancestors, each with its own ancestors."""


class _Holder(NamedTuple):
    """A column that has a value."""

    table: Table
    column: Column


def is_null_marker(value: object) -> bool:
    """Whether a value only says that a cell is empty."""
    if not isinstance(value, str):
        return False
    return value.strip(" \t" + punctuation).casefold() in _NULL_MARKERS or bool(PLACEHOLDER.fullmatch(value))


class Population:
    """The people behind the tables that one step reads.

    Args:
        lineage: gives those tables with their ancestors. It is called once, when a value is first judged.
        others: further sources of the session. They speak for a list of groups whose origin is not known.
        least: so many people make a category.
    """

    def __init__(
        self, lineage: Callable[[], Lineage], others: Callable[[], Sequence[Table]], least: int
    ) -> None:
        self._find_lineage = lineage
        self._others = others
        self._least = least
        self._strings: dict[Column, counting.Strings] = {}
        self._hashed_holders: dict[tuple[Table, str], set[Column]] = {}
        self._counts: dict[tuple[str, str | None], int] = {}

    def people_with(self, value: object, name: str | None = None) -> int:
        """Returns how many people are shown to share a value, or 0 if no row has it.

        Args:
            name: of its column. A string is looked for in all columns of text too, since one may have been renamed.
        """
        key = repr(value), name
        if key not in self._counts:
            self._counts[key] = self._count_people(value, name)
        return self._counts[key]

    def people_in(self, column: Column, rows: Mask) -> int:
        """Returns how many people some rows are about, given a column of their table."""
        count = int(np.count_nonzero(rows))
        for table in self._lineage:
            if column in table.columns and count >= self._least:
                return self._people_by_keys(table, rows, None)
        return count

    def people_behind(self, rows: Mask, *, is_flag: bool) -> int:
        """Returns how many people are shown to be behind some rows of a step's result.

        Args:
            is_flag: the result has the rows of a table of its size that the step reads.
        """
        count = int(np.count_nonzero(rows))
        alike = [table for table in self._lineage if is_flag and table.n_rows == len(rows)]
        if count < self._least or self._least == 1:
            return count
        if alike:
            return min(self._people_by_keys(table, rows, None) for table in alike)
        return 1 if any(identifiers_of(table).repeats_people for table in self._lineage) else count

    def contains_private_cell(self, text: str) -> bool:
        """Whether a text that a step makes contains a cell that few rows have, or one of a key."""
        return self._is_made_from_private(text, self._lineage)

    def key_with(self, value: object, names: Collection[str], *, is_text: bool) -> str:
        """Returns the name of a column in which a value singles out people, on strong evidence, or else "".

        Args:
            names: of the columns that it is compared with.
            is_text: it may also be a cell of any column of text.
        """
        if is_null_marker(value):
            return ""
        for table in self._lineage:
            if table.n_rows < FEW_ROWS:  # Such a table is taken for a list of codes.
                continue
            for column in table.columns:
                is_related = column.name in names or (is_text and column.type.kind == "text")
                if is_related and self.rows_with(column, value) and self._singles_out(table, column, value):
                    return column.name
        return ""

    def rows_with(self, column: Column, value: object) -> int:
        """Returns the number of rows that hold a value in a column."""
        if column.type.kind != "text" or not isinstance(value, str):
            return counting.rows_with(column, value)
        if column not in self._strings:
            self._strings[column] = counting.Strings(column)
        return self._strings[column].rows_with(value)

    @cached_property
    def _lineage(self) -> Lineage:
        return self._find_lineage()

    def _singles_out(self, table: Table, column: Column, value: object) -> bool:
        if classify_heading(column.name) is Heading.NAME_PART:
            rows = counting.holding(column, value)
            return self._people_by_keys(table, rows, column) < FEW_ROWS
        if value in (0, -1, "0", "-1") and self.rows_with(column, value) >= FEW_ROWS:
            return False  # It stands for nobody.
        return identifiers_of(table).names_people(column.name)

    def _count_people(self, value: object, name: str | None) -> int:
        holders = [*self._holders(self._lineage, value, name)]
        if self._least == 1 or is_null_marker(value):
            return max((self.rows_with(holder.column, value) for holder in holders), default=0)
        tables = {holder.table for holder in holders}
        origins = [holder for holder in holders if tables.isdisjoint(self._lineage[holder.table])]
        if not all(map(self._is_list_entry, origins)):
            return self._agreed_count(origins, value)
        # A list has one row for a category. The people are in the tables that it was joined to, or made from.
        headings = {holder.column.name for holder in holders} | {name}
        elsewhere = (
            holder for holder in self._holders(self._others(), value, name) if holder.column.name in headings
        )
        return self._agreed_count([*holders, *elsewhere], value)

    def _holders(self, tables: Collection[Table], value: object, name: str | None) -> Iterator[_Holder]:
        for table in tables:
            hashed = self._hashed_columns_with(table, value) if isinstance(value, str) else ()
            for column in table.columns:
                if column in hashed or (column.name == name and self.rows_with(column, value)):
                    yield _Holder(table, column)

    def _hashed_columns_with(self, table: Table, text: str) -> set[Column]:
        """Searches once, since a new column's name is asked about for every column that it may have come from."""
        if (table, text) not in self._hashed_holders:
            hashed = (column for column in table.columns if column.type.is_hashed)
            self._hashed_holders[table, text] = {column for column in hashed if self.rows_with(column, text)}
        return self._hashed_holders[table, text]

    def _is_list_entry(self, holder: _Holder) -> bool:
        """Whether a column lists groups, each once, in a table that names no people."""
        identifiers = identifiers_of(holder.table)
        if not identifiers.is_unique(holder.column.name) or identifiers.suspicion(holder.column.name):
            return False
        texts = (column.name for column in holder.table.columns if column.type.kind == "text")
        return not (identifiers.has_person_column or any(map(identifiers.names_people, texts)))

    def _agreed_count(self, holders: Sequence[_Holder], value: object) -> int:
        """The most people in any of these columns, unless one shows that the value's many rows are few people."""
        counts = [0]
        for holder in holders:
            rows = self.rows_with(holder.column, value)
            if rows < self._least:
                counts.append(rows)
            elif (people := self._people_holding(holder, value)) < self._least:
                return people
            else:
                counts.append(people)
        return max(counts)

    def _people_holding(self, holder: _Holder, value: object) -> int:
        table, column = holder
        identifiers = identifiers_of(table)
        suspicion = identifiers.suspicion(column.name)
        if suspicion >= Suspicion.LIKELY or (suspicion and not identifiers.has_person_column):
            return 1
        if self._is_made_from_private(value, self._lineage.get(table, ())):
            return 1
        return self._people_by_keys(table, counting.holding(column, value), column)

    def _people_by_keys(self, table: Table, rows: Mask, column: Column | None) -> int:
        """The fewest people that any key shows for some rows, also one that an earlier step has dropped.

        Args:
            column: the rows are those with one of its values.
        """
        ancestors = self._lineage.get(table, ())
        aligned = [ancestor for ancestor in ancestors if _has_same_rows(ancestor, table)]
        for holder in (table, *aligned):
            identifiers = identifiers_of(holder)
            for key in holder.columns:
                if key is column or key.name not in identifiers.keys:
                    continue
                people = _count_distinct(key, rows, self._least)
                if people >= self._least or (column and key.name == column.name):
                    continue
                # Rows that have most values of a doubtful key are not confined to a few of its people.
                is_confined = 2 * people < identifiers.count_values(key.name)
                is_attribute = column and holder is table and identifiers.determines(key.name, column.name)
                if is_confined or is_attribute or identifiers.suspicion(key.name) is Suspicion.CERTAIN:
                    return people
        with_repeats = [ancestor for ancestor in ancestors if identifiers_of(ancestor).repeats_people]
        if with_repeats and not any(identifiers_of(holder).repeats_people for holder in (table, *aligned)):
            return 1  # The rows can no longer be told apart by person.
        return int(np.count_nonzero(rows))

    def _is_made_from_private(self, value: object, ancestors: Collection[Table]) -> bool:
        """Whether a value that a step has made contains a cell that few rows have, or one of a key."""
        text = str(value)
        numbers = _TELLING_NUMBER.findall(text)
        pieces = {text[start:end] for start, end in counting.pieces(text) if end - start > 2}
        for table in ancestors:
            for column in table.columns:
                parts = numbers if counting.is_numeric(column) else pieces if column.type.is_hashed else ()
                for part in parts:
                    rows = self.rows_with(column, part)
                    is_key = rows and identifiers_of(table).suspicion(column.name) >= Suspicion.LIKELY
                    if is_key or 0 < rows < self._least:
                        return True
        return False


def _count_distinct(key: Column, rows: Mask, enough: int) -> int:
    """The values of a key in some rows, counted until there are enough. A row without one is a person of its own."""
    nameless = 0 if key.null is None else int(np.count_nonzero(rows & key.null))
    places = np.flatnonzero(rows if key.null is None else rows & ~key.null)
    count = nameless + len(np.unique(key.parts[0].at(places[:_FIRST_LOOK]), axis=0))
    if count >= enough or len(places) <= _FIRST_LOOK:
        return count
    return nameless + len(np.unique(key.parts[0].at(places), axis=0))


def _has_same_rows(ancestor: Table, table: Table) -> bool:
    """Whether a table has the rows of an ancestor in their order, as far as an unchanged column shows."""
    if ancestor.n_rows != table.n_rows:
        return False
    earlier = {column.name: column for column in ancestor.columns}
    pairs = ((column, earlier[column.name]) for column in table.columns if column.name in earlier)
    return any(np.array_equal(one.parts[0].cells, other.parts[0].cells) for one, other in pairs)
