"""Computes from the data the ranking order, and the witness of a rank proof for each row."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property
from typing import Literal, TypeVar

from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.expressions.values import cells_of
from zkp_nb.circuits.gadgets.matching import non_null_rows
from zkp_nb.circuits.programs.compare import Mask, hash_rows
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.circuits.programs.witness import words
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.vectors import Places, Words
from zkp_nb.util.arrays import np, npt

Element = TypeVar("Element", bound="np.generic")

Method = Literal["first", "min", "max", "average", "dense"]
"""How ties are ranked, as in `pandas.Series.rank`."""


class Order:
    """The ranked rows in order: grouped by key, then by value, with ties in row order.

    Vectors are in this order; those about the whole table say so.

    Args:
        keys: columns among whose rows values are ranked; none for all rows.
        column: what is ranked.
        descending: the greatest value comes first.

    Raises:
        StatementError: the column has no order.
    """

    def __init__(self, keys: Sequence[SourceColumn], column: SourceColumn, *, descending: bool) -> None:
        self._keys = keys
        self._column = column
        self._descending = descending
        self._low, self._high = interval(column)

    @cached_property
    def _first_possible_value(self) -> np.uint64:
        """The first possible value; a verifier sorts nothing, and does not need it."""
        return np.uint64((self._high if self._descending else self._low) % 2**64)

    @cached_property
    def _sorted_vectors(self) -> tuple[Places, Words, Words]:
        """Rows, how far their values are from the first one that there can be, and numbers of their keys."""
        rows = np.flatnonzero(non_null_rows([*self._keys, self._column]))
        cells = words(cells_of(self._column))[rows]
        values = (
            self._first_possible_value - cells if self._descending else cells - self._first_possible_value
        )
        order = vectors.argsort(values)
        keys = np.zeros(len(rows), np.uint64)
        if self._keys:
            (hashes,) = hash_rows([self._keys])
            keys = vectors.group_rows(hashes[rows]).of.astype(np.uint64)
            order = order[vectors.argsort(keys[order])]
        return rows[order], values[order], keys[order]

    @property
    def rows(self) -> Places:
        """The numbers of the rows."""
        return self._sorted_vectors[0]

    @cached_property
    def group_starts(self) -> Mask:
        """Where a key begins."""
        return _changes(self._sorted_vectors[2])

    @cached_property
    def leads(self) -> Mask:
        """Where a value begins."""
        return self.group_starts | _changes(self._sorted_vectors[1])

    @cached_property
    def tie_counts(self) -> Places:
        """How many rows have the same value and key."""
        sizes = np.diff(np.flatnonzero(self.leads), append=len(self.rows))
        return np.repeat(sizes, sizes)

    def has_successor(self, *, by_row: bool) -> Mask:
        """Which leaders have a later leader in their group; with `by_row`, which rows have a later row."""
        nodes = np.flatnonzero(np.ones(len(self.rows), np.bool_) if by_row else self.leads)
        mask = np.zeros(len(self.rows), np.bool_)
        mask[nodes] = ~np.append(self.group_starts[nodes][1:], True)
        return mask

    def doubled_ranks(self, method: Method) -> Places:
        """Twice the ranks, which are whole numbers."""
        places = np.arange(len(self.rows))
        own = _offset_from_mark(places, self.group_starts) + 1
        least = own - _offset_from_mark(places, self.leads)
        greatest = least + self.tie_counts - 1
        ranks: dict[Method, Places] = {
            "first": 2 * own,
            "min": 2 * least,
            "max": 2 * greatest,
            "average": least + greatest,
            "dense": 2 * (_offset_from_mark(np.cumsum(self.leads), self.group_starts) + 1),
        }
        return ranks[method]

    def scatter(self, vector: npt.NDArray[Element]) -> npt.NDArray[Element]:
        """The vector in the table's row order, with 0 for rows without a rank."""
        cells = np.zeros(self._column.source.extent.rows, vector.dtype)
        cells[self.rows] = vector
        return cells

    @property
    def first(self) -> int:
        """The distance of the first value from the first possible value."""
        return int(self._sorted_vectors[1][0])

    @property
    def gaps(self) -> Words:
        """For a leader, the number of possible values between its value and the next one of its key; otherwise 0."""
        nodes = np.flatnonzero(self.leads & self.has_successor(by_row=False))
        values = self._sorted_vectors[1][self.leads]
        places = np.flatnonzero(~np.append(self.group_starts[self.leads][1:], True))
        gaps = np.zeros(len(self.rows), np.uint64)
        gaps[nodes] = values[places + 1] - values[places] - np.uint64(1)
        return gaps


def _changes(vector: Words) -> Mask:
    """Where another value begins than the one before."""
    return np.append(True, vector[1:] != vector[:-1])[: len(vector)]


def _offset_from_mark(numbers: Places, marks: Mask) -> Places:
    """How far each is above that of the last mark."""
    at = np.flatnonzero(marks)
    offsets: Places = numbers - np.repeat(numbers[at], np.diff(at, append=len(marks)))
    return offsets
