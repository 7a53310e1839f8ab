"""The prover's search for columns with few distinct combinations. No constraint depends on it."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Sequence
from functools import cache
from secrets import randbits
from typing import Final, NamedTuple

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import Space
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.terms import Wire
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.util.arrays import np

_SAMPLE: Final = 1 << 15
"""Rows on which sets of columns are tried first."""


class Candidate(NamedTuple):
    """The columns of a constraint, and whether it takes a lookup or an inversion on every row."""

    wires: tuple[Wire, ...]
    is_costly: bool


class Selection(NamedTuple):
    """Some columns, and the number of their distinct combinations."""

    wires: frozenset[Wire]
    combinations: int


class Combinations:
    """Tells the rows of a space apart by a keyed hash. A collision makes the proof fail, and never false."""

    def __init__(self, space: Space) -> None:
        self._space, self._key = space, randbits(64)
        self._cells: dict[tuple[Wire, int], Cells | Integers] = {}

    def number_rows(self, wires: Iterable[Wire], stride: int = 1, coarser: Places | None = None) -> Places:
        """The number of each row's combination, from 0. `coarser` has the numbers by further columns."""
        hashes = self._hash_rows(wires, stride, coarser)
        return vectors.group_rows(hashes).of.astype(np.int64, copy=False)

    def select(self, candidates: Sequence[Candidate], most: int, least: int) -> Selection | None:
        """Columns with at most `most` combinations that hold at least `least` costly candidates, or None."""
        sets = [*dict.fromkeys(frozenset(candidate.wires) for candidate in candidates)]
        stride = max(self._space.rows // _SAMPLE, 1)
        counts = {wires: self._count(wires, stride) for wires in sets}
        unions, numbers = [frozenset[Wire]()], None
        for wires in sorted((wires for wires in sets if counts[wires] <= most), key=counts.__getitem__):
            if (new := wires - unions[-1]) and (finer := self.number_rows(new, stride, numbers)).max() < most:
                unions.append(unions[-1] | new)
                numbers = finer

        def is_worthwhile(wires: frozenset[Wire]) -> bool:
            return (
                sum(candidate.is_costly and wires.issuperset(candidate.wires) for candidate in candidates)
                >= least
            )

        unions = unions[bisect_left(unions, True, key=is_worthwhile) :]
        count_all = cache(lambda wires: self._count(wires, 1))
        if unions and count_all(unions[-1]) > most:  # The sample missed rare values.
            unions = unions[: bisect_right(unions, most, key=count_all)]
        return Selection(unions[-1], count_all(unions[-1])) if unions else None

    def _count(self, wires: Iterable[Wire], stride: int) -> int:
        # Most sets have a combination for nearly every row. Numbering those takes ten times as long as sorting.
        hashes = np.sort(self._hash_rows(wires, stride))
        return int(np.count_nonzero(hashes[1:] != hashes[:-1])) + 1

    def _hash_rows(self, wires: Iterable[Wire], stride: int, coarser: Places | None = None) -> vectors.Words:
        columns = [(self._hashable(wire, stride), 1) for wire in wires]
        columns += [] if coarser is None else [(coarser, 1)]
        return vectors.hash_rows(self._key, len(range(0, self._space.rows, stride)), columns)

    def _hashable(self, wire: Wire, stride: int) -> Cells | Integers:
        if (wire, stride) not in self._cells:
            cells = self._space.circuit.stored_cells(wire)[::stride]
            self._cells[wire, stride] = (
                integers.to_field(cells) if cells.dtype == object else np.ascontiguousarray(cells)
            )
        return self._cells[wire, stride]
