"""Notes on how strongly one person moves a figure of many people.

The rows behind a figure do not tell everything. A mean and a capped mean have the same rows, but only one person adds
another amount to them. A regression has all rows, but its intercept can be the value of the one person in its reference
level. So the sets of such figures carry a note, which `inferences` reads once it is known what is published.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from math import isclose
from typing import Final, NamedTuple, TypeAlias

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.stories.methods.checks.review.row_sets import EMPTY, RowSets

Floats: TypeAlias = npt.NDArray[np.float64]

_ODD_MULTIPLIER: Final = np.uint64(0x9E37_79B9_7F4A_7C15)
_TOLERANCE: Final = 1e-9


@dataclass(frozen=True, eq=False)
class Summands:
    """What each row adds to the sum or the mean of its group.

    Attributes:
        cells, groups: the set and the group of each row. A row without a value has the group -1.
        read_amounts: gives the amount of each row. Few totals are ever compared, so the amounts are not kept.
    """

    sets: RowSets
    cells: Places
    groups: Places
    read_amounts: Callable[[], Floats]

    @cached_property
    def fingerprints(self) -> npt.NDArray[np.uint64]:
        """For each group. Two of them `differ_by_one_person` if everybody else adds the same amounts to both."""
        amounts = np.abs(self.read_amounts())
        is_used = (amounts > 0) & (self.cells != EMPTY)
        # Single precision hides rounding errors, and mixing removes the trailing zeros that would cause false matches.
        factors = amounts[is_used].astype(np.float32).view(np.uint32).astype(np.uint64) * _ODD_MULTIPLIER
        factors ^= factors >> np.uint64(32)
        rows = self.sets.first_rows(self.cells[is_used])
        return self.sets.weighted_fingerprints(
            rows, factors, self.groups[is_used], int(self.groups.max()) + 1
        )

    @cached_property
    def patterns(self) -> Floats:
        """For each group, how strongly its amounts correlate with random ones. A shift or a factor keeps that."""
        is_used = (self.groups >= 0) & (self.cells != EMPTY)
        groups = self.groups[is_used]
        sizes = np.maximum(np.bincount(groups, minlength=int(self.groups.max()) + 1), 1)

        def sum_by_group(values: Floats) -> Floats:
            return np.asarray(np.bincount(groups, values, len(sizes)), np.float64)

        amounts = self.read_amounts()[is_used]
        amounts -= (sum_by_group(amounts) / sizes)[groups]
        noise = self.sets.random_values(self.sets.first_rows(self.cells[is_used]))
        with np.errstate(all="ignore"):
            return np.abs(sum_by_group(amounts * noise)) / np.sqrt(sum_by_group(amounts**2))


class Total(NamedTuple):
    """The sum or the mean of one group.

    Attributes:
        has_extreme: its summands are calculated from a rare minimum or maximum, as the gap to the top pay is.
    """

    summands: Summands
    group: int
    has_extreme: bool

    @property
    def fingerprint(self) -> npt.NDArray[np.uint64]:
        """The fingerprint of its amounts."""
        return np.asarray(self.summands.fingerprints[self.group])

    def is_rescaled(self, other: Total) -> bool:
        """Whether its amounts are those of another total of the same rows, after one shift and one factor."""
        if np.array_equal(self.fingerprint, other.fingerprint):
            return False
        return isclose(self.summands.patterns[self.group], other.summands.patterns[other.group], abs_tol=1e-6)


class Unanimous(NamedTuple):
    """A rate or a count of a group in which all people, or all but one, have the same of two values."""

    is_rate: bool


class ExactFit(NamedTuple):
    """A regression whose coefficients give the mean of so few people."""

    people: int


class RareTime(NamedTuple):
    """The first or the last time of a large group, which only a few people have."""


Note: TypeAlias = Total | Unanimous | ExactFit | RareTime


def exactly_fitted_rows(design: Floats, person_of_row: Places, most: int) -> Mask:
    """The rows of at most `most` people without whom some combination of the coefficients could not be estimated.

    Such people have the greatest leverage. The combination is a vector in the span of the terms that is 0 on all other
    rows, so it has the singular value 1 in their rows of an orthonormal basis.
    """
    is_fitted = np.zeros(len(design), np.bool_)
    lengths = np.linalg.norm(design, axis=0)
    if not lengths.any() or not np.isfinite(lengths).all():
        return is_fitted
    basis, values, _ = np.linalg.svd(design[:, lengths > 0] / lengths[lengths > 0], full_matrices=False)
    basis = basis[:, values > _TOLERANCE * values[0]]
    leverages = np.bincount(person_of_row, (basis**2).sum(axis=1))
    is_candidate = np.isin(person_of_row, np.argsort(-leverages)[:most])
    directions, values, _ = np.linalg.svd(basis[is_candidate], full_matrices=False)
    is_fitted[is_candidate] = (directions[:, values > 1 - _TOLERANCE] ** 2).sum(axis=1) > _TOLERANCE
    return is_fitted
