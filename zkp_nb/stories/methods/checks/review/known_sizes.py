"""The sets of rows whose sizes a reader knows, and the sizes that follow by adding and subtracting them.

If a table has 1,000 rows and 480 are women, then "519 are men" tells of one more person. As vectors of 0 and 1, the men
are the table minus the women, up to that person. So a new set is compared with the nearest sum of known ones, which a
projection finds.
"""

from __future__ import annotations

from collections.abc import Sequence
from copy import copy
from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.stories.methods.checks.review.row_sets import RowSets

_TOLERANCE: Final = 1e-3


class Nearest(NamedTuple):
    """How a set compares with what is known.

    Attributes:
        size: the number of rows in the nearest sum of known sets.
        people: in whose rows the set differs from that sum.
        distance: the squared distance from all sums, with any factors. It is 0 if the size of the set follows.
    """

    size: int
    people: int
    distance: float


class KnownSizes:
    """Each set is held as bits, and only if its size does not follow from the others."""

    def __init__(self, sets: RowSets) -> None:
        self._sets = sets
        self._members: list[Places] = []
        self._bits: list[npt.NDArray[np.uint64]] = []
        self._overlaps = np.zeros((0, 0))

    def __len__(self) -> int:
        return len(self._members)

    def add(self, rows: Places) -> None:
        """Notes that a reader knows how many these rows are."""
        bits = self._bits_of(rows)
        overlaps = self._overlaps_with(bits)
        if len(rows) - overlaps @ self._factors(overlaps) > _TOLERANCE:
            self._members.append(rows)
            self._bits.append(bits)
            self._overlaps = np.block([[self._overlaps, overlaps[:, np.newaxis]], [overlaps, len(rows)]])

    def would_give(self, rows: Places, others: Sequence[Places], margin: int) -> bool:
        """Whether knowing the size of some rows would give that of one of the others, or bring it within a margin."""
        if not others:
            return False
        trial = copy(self)
        trial._members = list(self._members)
        trial._bits = list(self._bits)
        trial.add(rows)
        for other in others:
            distance = trial.nearest(other).distance
            if not distance or distance < margin <= self.nearest(other).distance:
                return True
        return False

    def nearest(self, rows: Places) -> Nearest:
        """Compares some rows with the known sets."""
        overlaps = self._overlaps_with(self._bits_of(rows))
        factors = self._factors(overlaps)
        distance = len(rows) - float(overlaps @ factors)
        if distance <= _TOLERANCE:
            return Nearest(len(rows), 0, 0.0)
        # Rounding can miss the best whole factors, so no set at all and the most similar one are tried too.
        sums = [np.zeros(len(self)), np.rint(factors)]
        if len(self):
            sums.append(np.eye(len(self))[np.argmin(np.diag(self._overlaps) - 2 * overlaps)])
        comparisons = (self._compare(rows, whole_factors) for whole_factors in sums)
        people, size = min(comparisons)
        return Nearest(size, people, distance)

    def _compare(self, rows: Places, factors: npt.NDArray[np.float64]) -> tuple[int, int]:
        """The number of people in whom the rows differ from a sum, and the size of that sum."""
        difference = np.zeros(self._sets.row_count)
        difference[rows] = 1
        for place in np.flatnonzero(factors).tolist():
            difference[self._members[place]] -= factors[place]
        size = round(float(factors @ np.diag(self._overlaps)))
        return self._sets.count_people_in(np.flatnonzero(difference)), size

    def _factors(self, overlaps: npt.NDArray[np.float64]) -> npt.NDArray[np.float64]:
        return np.asarray(np.linalg.solve(self._overlaps, overlaps), np.float64)

    def _overlaps_with(self, bits: npt.NDArray[np.uint64]) -> npt.NDArray[np.float64]:
        return np.array([np.bitwise_count(bits & known).sum() for known in self._bits], np.float64)

    def _bits_of(self, rows: Places) -> npt.NDArray[np.uint64]:
        is_member = np.zeros(-(-self._sets.row_count // 64) * 64, np.bool_)
        is_member[rows] = True
        return np.packbits(is_member).view(np.uint64)
