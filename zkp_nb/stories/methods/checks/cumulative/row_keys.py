"""Recognises the rows of one table in another version of it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from hashlib import sha256
from typing import Final, NamedTuple, TypeAlias

import numpy as np
import numpy.typing as npt
import pandas as pd

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import float_values, to_ints
from zkp_nb.formats.cells.types import UNITS
from zkp_nb.table import Table
from zkp_nb.table.natural import natural

Keys: TypeAlias = npt.NDArray[np.uint64]

_HEAD_ROWS: Final = 16
_ODD: Final = np.uint64(0x9E37_79B9_7F4A_7C15)


class TableRows(NamedTuple):
    """The rows of one source, without their values.

    Attributes:
        keys: a hash of each row's values, whatever their declared types. It is 0 in a table that is not about people.
        heads: a hash of the first values of each column.
        people: the person of each row, or -1.
        identities: a hash of each row's id, or without one, of its values in the columns that are not constant.
        names: a hash of each column's name. Footprints of earlier releases have neither names nor identities.
    """

    keys: Keys
    heads: Keys
    people: Places
    identities: Keys
    names: Keys

    @classmethod
    def of(cls, table: Table, people: Places, person_column: str) -> TableRows:
        """Hashes a table. `person_column` is "" if no column identifies its people."""
        keys = np.zeros(table.n_rows, np.uint64)
        identities = np.zeros(table.n_rows, np.uint64)
        heads = []
        names = []
        for column in table.columns if (people >= 0).any() else ():
            cells = _cell_keys(column)
            keys += cells
            heads.append(int(mix(cells[:_HEAD_ROWS].cumsum(dtype=np.uint64)).sum()))
            names.append(_name_key(column))
            is_identifying = column.name == person_column if person_column else (cells != cells[0]).any()
            if is_identifying:
                identities += cells
        return cls(keys, np.array(heads, np.uint64), people, identities, np.array(names, np.uint64))


class Population:
    """Numbers the rows and the people of some tables, and of their earlier versions.

    Attributes:
        people: the person of each row so far. The rows of the given tables come first, in their order.
        places: the number of each row of the given tables. Similar ones share the numbers of their equal rows.
    """

    def __init__(self, tables: Sequence[TableRows]) -> None:
        self.people: Places = np.concatenate([table.people for table in tables])
        self.places: list[Places] = []
        self._known: list[tuple[TableRows, Places]] = []
        start = 0
        for table in tables:
            places = np.arange(start, start + len(table.keys))
            if match := self._match(table, [_equal_rows]):
                partners, rows = match
                places = np.where(partners >= 0, rows[partners], places)
            self.places.append(places)
            self._known.append((table, places))
            start += len(table.keys)

    def place(self, table: TableRows) -> Places:
        """Returns the number of each row of an earlier table, or -1 for all if it shares no rows with the others."""
        for known, rows in self._known:
            if len(known.heads) and np.array_equal(known.keys, table.keys):
                return rows
        if match := self._match(table, [_equal_rows, _rows_with_same_identity, _rows_in_place]):
            return self._add(table, *match)
        return np.full(len(table.keys), -1)

    def _match(
        self, table: TableRows, ways: Sequence[Callable[[TableRows, TableRows], Places]]
    ) -> tuple[Places, Places] | None:
        """The partner of each row in the most similar known table, or -1, and the numbers of that table's rows."""
        comparable = [(known, rows) for known, rows in self._known if len(known.heads) and len(table.heads)]
        for find_partners in ways if comparable else ():
            candidates = ((find_partners(table, known), rows) for known, rows in comparable)
            partners, rows = max(candidates, key=lambda candidate: (candidate[0] >= 0).sum())
            if 2 * (partners >= 0).sum() >= min(len(partners), len(rows)):
                return partners, rows
        return None

    def _add(self, table: TableRows, partners: Places, rows: Places) -> Places:
        """Adds the rows without a partner, which were corrected or removed since."""
        is_matched = partners >= 0
        places = np.where(is_matched, rows[partners], len(self.people) + (~is_matched).cumsum() - 1)
        persons = np.arange(table.people.max() + 2) + self.people.max() + 1
        # A corrected row belongs to the person who is in its place now, unless they have other rows that tell.
        is_free = np.ones(len(rows), np.bool_)
        is_free[partners[is_matched]] = False
        shared = min(len(rows), len(partners))
        corrected = np.flatnonzero(is_free[:shared] & ~is_matched[:shared])
        persons[table.people[corrected]] = self.people[rows[corrected]]
        persons[table.people[is_matched]] = self.people[places[is_matched]]
        persons[-1] = -1
        self.people = np.concatenate([self.people, persons[table.people[~is_matched]]])
        self._known.append((table, places))
        return places


def classes_of(keys: Keys) -> tuple[Places, Places]:
    """Numbers the distinct keys. Returns the number of each row, and one row for each number."""
    classes, distinct = pd.factorize(keys)  # It needs no sort.
    representatives = np.zeros(len(distinct), np.int64)
    representatives[classes] = np.arange(len(keys))
    return classes, representatives


def mix(numbers: Keys) -> Keys:
    """A hash of each number."""
    for _ in range(2):
        numbers = (numbers ^ (numbers >> np.uint64(32))) * _ODD
    return numbers ^ (numbers >> np.uint64(32))


def _name_key(column: Column) -> np.uint64:
    return np.uint64(int.from_bytes(sha256(column.name.encode(errors="replace")).digest()[:8], "little"))


def _cell_keys(column: Column) -> Keys:
    column = natural(column)
    type_ = column.type
    cells = column.data[0]
    if type_.kind == "float64":
        cells = float_values(cells)
    elif type_.kind in ("int", "decimal"):
        cells = np.array(to_ints(cells) if type_.wide else cells, np.float64) / 10.0 ** (type_.scale or 0)
    elif type_.unit:
        cells = cells * (UNITS["ns"] // UNITS[type_.unit])
    words = cells.view(np.uint64) if cells.itemsize == 8 else cells.astype(np.uint64)
    name = _name_key(column)
    keys = mix(words ^ name)
    return keys if column.null is None else np.where(column.null, name, keys)


def _equal_rows(table: TableRows, known: TableRows) -> Places:
    """For each row, the row of the known table that has the same values, or -1."""
    return _partners(table.keys, known.keys)


def _rows_with_same_identity(table: TableRows, known: TableRows) -> Places:
    """A later export may change a column throughout, and move the rows. Unrelated tables can have equal ids too."""
    if not (len(table.names) and len(known.names) and _share_half(table.names, known.names)):
        return np.full(len(table.keys), -1)
    return _partners(table.identities, known.identities)


def _share_half(keys: Keys, others: Keys) -> bool:
    return bool(2 * np.isin(keys, others).sum() >= min(len(keys), len(others)))


def _partners(keys: Keys, known_keys: Keys) -> Places:
    own = _distinct_keys(keys)
    others = _distinct_keys(known_keys)
    order = np.argsort(others)
    nearest = order[np.searchsorted(others[order], own) % len(others)]
    return np.where(others[nearest] == own, nearest, -1)


def _rows_in_place(table: TableRows, known: TableRows) -> Places:
    """If a column was added, dropped or changed throughout, the others still begin alike."""
    places = np.arange(len(table.keys))
    is_alike = _share_half(table.heads, known.heads)
    return np.where(is_alike & (places < len(known.keys)), places, -1)


def _distinct_keys(keys: Keys) -> Keys:
    """Equal rows get different keys, by the order in which they occur."""
    order = np.argsort(keys, kind="stable")
    ordered = keys[order]
    repeats = np.empty(len(keys), np.uint64)
    repeats[order] = np.arange(len(keys)) - np.searchsorted(ordered, ordered)
    return keys + repeats * _ODD
