"""Restates every split as thresholds on the float64 code of a raw column.

A cast to float32 and a scaler never decrease, so each threshold on their result is one on the column. Any other
split, such as one by categories, becomes a binary search among the ends of its pieces.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from itertools import accumulate
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.circuits.plans.floats.decoding import CODE_OF_ZERO
from zkp_nb.circuits.plans.trees.layout import LEAF
from zkp_nb.formats.cells.encoding import float_codes, float_values
from zkp_nb.frontends.trees.ensemble import Array, Input, Pieces, Tree
from zkp_nb.util.float_codes import code_of

_INFINITY: Final = code_of(np.inf) - CODE_OF_ZERO
_SIGN: Final = np.uint64(CODE_OF_ZERO)


class Nodes(NamedTuple):
    """The nodes of all trees in their order, followed by those that searches need.

    Attributes:
        children: the left and the right one of each node.
    """

    roots: Array
    feature: Array
    threshold: Array
    children: Array


def _codes(values: Array) -> Array:
    return (float_codes(values) ^ _SIGN).view(np.int64)


def _thresholds(source: Input, limits: Array) -> Array:
    """For each limit, the greatest code of a value that the input maps to at most that limit; by bisection."""
    low, high = np.full(len(limits), -_INFINITY - 2), np.full(len(limits), _INFINITY + 1)
    for _ in range(64):
        middle = (low >> 1) + (high >> 1) + (low & high & 1)
        fits = (source.applied(float_values(middle.view(np.uint64) ^ _SIGN)) <= limits) | (middle == low)
        low, high = np.where(fits, middle, low), np.where(fits, high, middle)
    return low


class Splits:
    """The splits of one model.

    Attributes:
        columns: those that the inputs read. Their places here are the numbers of the features.
        strings: the levels of all encoded columns of strings. A feature has a string's place here, from 1.
    """

    def __init__(self, inputs: Sequence[Input]) -> None:
        self._inputs, self.columns = inputs, sorted({source.column for source in inputs})
        textual = [source for source in inputs if source.levels and isinstance(source.levels[0], str)]
        self.strings = sorted({level for source in textual for level in source.levels or ()})
        self.string_features = frozenset(self.columns.index(source.column) for source in textual)
        self._numbers = {level: number for number, level in enumerate(self.strings, 1)}

    def of_trees(self, trees: Sequence[Tree]) -> Nodes:
        """The nodes of some trees."""
        starts = [*accumulate((len(tree.left) for tree in trees), initial=0)][:-1]
        placed = [*zip(trees, starts, strict=True)]
        inputs = np.concatenate([np.where(tree.left < 0, LEAF, tree.feature) for tree in trees])
        limits = np.concatenate([tree.threshold for tree in trees])
        missing_left = np.concatenate([tree.missing_left for tree in trees])
        children = np.concatenate([np.stack([tree.left, tree.right], 1) + start for tree, start in placed])
        pieces = {start + node: split for tree, start in placed for node, split in tree.pieces.items()}
        nodes = np.column_stack([np.full(len(inputs), LEAF), np.zeros_like(inputs), children]).astype(
            np.int64
        )
        added: list[tuple[int, int, int, int]] = []

        def search(feature: int, cuts: Sequence[int], targets: Sequence[int]) -> int:
            """A node that leads to the target of the first cut that is not below the value."""
            if not cuts:
                return targets[0]
            half = len(cuts) // 2
            left = search(feature, cuts[:half], targets[: half + 1])
            right = search(feature, cuts[half + 1 :], targets[half + 1 :])
            added.append((feature, cuts[half], left, right))
            return len(nodes) + len(added) - 1

        restated = cache(self._restated)
        for number in np.unique(inputs[inputs != LEAF]).tolist():
            source, own = self._inputs[number], np.flatnonzero(inputs == number)
            is_plain = np.array([source.levels is None and node not in pieces for node in own.tolist()])
            if len(plain := own[is_plain]):
                filled = source.applied(np.array([np.nan]))[0]
                nulls_left = missing_left[plain] if np.isnan(filled) else filled <= limits[plain]
                nodes[plain, 0] = self.columns.index(source.column) + len(self.columns) * ~nulls_left
                distinct, places = np.unique(limits[plain], return_inverse=True)
                nodes[plain, 1] = _thresholds(source, distinct)[places]
            for node in own[~is_plain].tolist():
                split = pieces.get(node) or Pieces((limits[node],), (True, False))
                feature, cuts, lefts = restated(number, split, missing_left=missing_left[node])
                search(feature, cuts, [children[node, int(not left)] for left in lefts])
                nodes[node] = added.pop()
        nodes = np.concatenate([nodes, np.array(added, np.int64).reshape(-1, 4)])
        return Nodes(np.array(starts), nodes[:, 0], nodes[:, 1], nodes[:, 2:])

    def _restated(
        self, number: int, split: Pieces, *, missing_left: bool
    ) -> tuple[int, list[int], list[bool]]:
        """The feature, at least one cut, and whether each piece goes left."""
        source = self._inputs[number]
        values = source.applied(np.array(source.encoded or [np.nan], np.float64))
        *sides, nulls_left = np.where(np.isnan(values), missing_left, split.goes_left(values)).tolist()
        if source.levels is None:
            cuts, lefts = _thresholds(source, np.array(split.cuts)).tolist(), [*split.lefts]
        else:
            cuts, lefts = self._of_levels(source, sides)
        changes = [at for at in range(len(cuts)) if lefts[at] != lefts[at + 1]]
        cuts, lefts = [cuts[at] for at in changes], [*(lefts[at] for at in changes), lefts[-1]]
        # A null is below or above all values, and gets a piece of its own if neither end suits it.
        if not cuts or nulls_left not in (lefts[0], lefts[-1]):
            cuts, lefts = [*cuts, _INFINITY], [*lefts, nulls_left]
        return self.columns.index(source.column) + len(self.columns) * (nulls_left != lefts[0]), cuts, lefts

    def _of_levels(self, source: Input, sides: Sequence[bool]) -> tuple[list[int], list[bool]]:
        """The cuts and sides of an encoded column, from the side of each level and that of other values."""
        *known, other = sides
        levels = source.levels or ()
        points = np.array([self._numbers.get(level, level) for level in levels], np.float64)
        # Strings have whole numbers, so consecutive ones need no piece between them.
        below = points - 1 if levels and levels[0] in self._numbers else np.nextafter(points, -np.inf)
        cuts, side = (
            np.unique(np.concatenate([below, points])),
            dict(zip(points.tolist(), known, strict=True)),
        )
        return _codes(cuts).tolist(), [*(side.get(cut, other) for cut in cuts.tolist()), other]
