"""Trees as their library evaluates them, in one form for all libraries."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple, TypeAlias

import numpy as np
import numpy.typing as npt

Array: TypeAlias = npt.NDArray[Any]

Link: TypeAlias = Literal["identity", "sigmoid", "doubled sigmoid", "softmax", "exp"]
"""The function from scores to probabilities, or to the prediction of a regression."""


class Pieces(NamedTuple):
    """A split that is no single threshold. A value takes the side of the first cut that is not below it.

    Attributes:
        lefts: whether each piece goes left. The last is for values above all cuts.
    """

    cuts: tuple[float, ...]
    lefts: tuple[bool, ...]

    @classmethod
    def of(cls, edges: Iterable[float], goes_left: Callable[[Array], Array]) -> Pieces:
        """The pieces of a test whose result changes only at these values."""
        points = np.array([*edges], np.float64)
        cuts = np.unique(np.concatenate([np.nextafter(points, -np.inf), points]))
        return cls(tuple(cuts.tolist()), tuple(goes_left(np.append(cuts, np.inf)).tolist()))

    @classmethod
    def of_categories(cls, codes: Sequence[int], *, left: bool) -> Pieces:
        """Values whose whole part is one of the codes go to one side."""
        edges = [-1, *codes, *(code + 1 for code in codes)]
        return cls.of(edges, lambda values: np.isin(np.trunc(values), codes) == left)

    def with_missing(self, absent: Sequence[float], *, left: bool) -> Pieces:
        """The same split, in which these values count as missing and go to one side."""
        return self.of([*self.cuts, *absent], lambda x: np.where(np.isin(x, absent), left, self.goes_left(x)))

    def goes_left(self, values: Array) -> Array:
        """The side of each value that is not NaN."""
        return np.asarray(np.array(self.lefts)[np.searchsorted(self.cuts, values)])


@dataclass(frozen=True)
class Tree:
    """Arrays with one item for each node; the first is the root. A value goes left if it is at most the threshold.

    Attributes:
        left: negative for a leaf.
        values: a row of numbers for each node.
        pieces: the splits that ignore their threshold.
    """

    feature: Array
    threshold: Array
    left: Array
    right: Array
    missing_left: Array
    values: Array
    pieces: Mapping[int, Pieces] = field(default_factory=dict)

    @classmethod
    def constant(cls, values: Sequence[float]) -> Tree:
        """A single leaf."""
        none = np.array([-1])
        return cls(none, np.zeros(1), none, none, np.zeros(1, np.bool_), np.array([values], np.float64))


@dataclass(frozen=True)
class Input:
    """A feature that the trees see, as a function of one column.

    Attributes:
        fill: what replaces a null before anything else.
        levels: the values that an encoder knows; None without one.
        encoded: the number for each level, then that for any other value, and that for null.
        steps: functions that are then applied in float64. None of them decreases anywhere.
    """

    column: int
    fill: Any = None
    levels: tuple[Any, ...] | None = None
    encoded: tuple[float, ...] = ()
    steps: tuple[Callable[[Array], Array], ...] = ()

    def applied(self, values: Array) -> Array:
        """The result of the steps, with NaN for null."""
        if self.fill is not None:
            values = np.where(np.isnan(values), self.fill, values)
        with np.errstate(all="ignore"):
            for step in self.steps:
                values = step(values)
        return values


@dataclass(frozen=True)
class Ensemble:
    """A model whose scores are sums of leaves.

    Attributes:
        groups: the trees that add up to each group of scores, in the order of addition.
        classes: None for a regression.
        float32: the library adds in float32.
        zero_is_positive: a single score of 0 gives the second class.
    """

    inputs: Sequence[Input]
    groups: Sequence[Sequence[Tree]]
    link: Link = "identity"
    classes: Sequence[Any] | None = None
    float32: bool = False
    zero_is_positive: bool = False


def as_float32(values: Array) -> Array:
    """The nearest float32 values."""
    return values.astype(np.float32).astype(np.float64)
