"""Finds the people on whom alone some linear combination of figures rests.

Each figure is a row of a matrix, and each column stands for source rows that no figure tells apart. A combination of
the figures isolates some columns if it is 0 in all others. In an orthonormal basis of the matrix's rows, these columns
then have the singular value 1. This is the audit of sums by Chin and Özsoyoglu, done with floats.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.stories.methods.checks.review.influence import Floats

_TOLERANCE: Final = 1e-8
_NEGLIGIBLE: Final = 1e-6


class Isolation(NamedTuple):
    """A group of columns, and the known and the new figures that isolate it together."""

    group: int
    known: Mask
    new: Mask


class _Basis(NamedTuple):
    """Orthonormal `vectors`, which equal `coefficients.T @ matrix`."""

    vectors: Floats
    coefficients: Floats

    @classmethod
    def of(cls, matrix: Floats) -> _Basis:
        left, values, right = np.linalg.svd(matrix, full_matrices=False)
        is_kept = values > _NEGLIGIBLE
        return cls(right[is_kept], left[:, is_kept] / values[is_kept])


def new_isolations(known: Floats, new: Floats, groups: Places, *, needs_both: bool) -> Iterator[Isolation]:
    """Yields the groups about which the new figures tell more than the known ones did.

    Args:
        groups: for each column, the number of its person or its small group, or -1.
        needs_both: skip what the new figures tell by themselves.
    """
    old = _Basis.of(known)
    overlap = new @ old.vectors.T
    added = _Basis.of(new - overlap @ old.vectors)
    if not len(added.vectors):
        return
    combined = _isolating(np.vstack([old.vectors, added.vectors]), groups)
    if not combined:
        return
    separate = [_isolating(old.vectors, groups)]
    if needs_both:
        separate.append(_isolating(_Basis.of(new).vectors, groups))
    for group, directions in combined.items():
        if all(directions.shape[1] > own[group].shape[1] for own in separate if group in own):
            of_new = added.coefficients @ directions[len(old.vectors) :]
            of_known = old.coefficients @ (directions[: len(old.vectors)] - overlap.T @ of_new)
            yield Isolation(group, _takes_part(of_known), _takes_part(of_new))


def _isolating(basis: Floats, groups: Places) -> dict[int, Floats]:
    """For each group that can be isolated, the combinations of the basis vectors that do it, as columns."""
    is_small = groups >= 0
    leverages = np.bincount(groups[is_small], (basis[:, is_small] ** 2).sum(axis=0))
    isolating = {}
    for group in np.flatnonzero(leverages > 1 - _TOLERANCE).tolist():
        directions, values, _ = np.linalg.svd(basis[:, groups == group], full_matrices=False)
        if values[0] > 1 - _TOLERANCE:
            isolating[group] = directions[:, values > 1 - _TOLERANCE]
    return isolating


def _takes_part(coefficients: Floats) -> Mask:
    return np.asarray((np.abs(coefficients) > _NEGLIGIBLE).any(axis=1))
