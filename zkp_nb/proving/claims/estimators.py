"""Reads fitted scikit-learn estimators: tree leaves, linear weights, and preprocessing steps.

Only their attributes are read; none of their methods is called.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import reduce
from math import inf, isfinite, isnan
from operator import and_
from typing import Any, NamedTuple

import numpy as np

from zkp_nb.circuits.expressions.formula import Predicate, col
from zkp_nb.errors import StatementError
from zkp_nb.proving.statements.expressions.values import COMMON


class ModelUnclear(StatementError):
    """A model of which nothing can be proven."""


@dataclass(frozen=True)
class Feature:
    """An input of a model: `factor * x + shift`.

    Attributes:
        column: whose value is x.
        fill: what x is where the column is null; None where nothing says so.
        value: x is whether the column has this value; None where it is a number.
    """

    column: str
    factor: float = 1.0
    shift: float = 0.0
    fill: float | None = None
    value: Any = None

    @property
    def plain(self) -> bool:
        """Whether x is the number in the column, and nothing else."""
        return self.fill is None and self.value is None

    def then(self, factor: float, shift: float) -> Feature:
        """The same, multiplied and moved once more."""
        return replace(self, factor=self.factor * factor, shift=self.shift * factor + shift)

    def within(self, low: float, high: float) -> Predicate:
        """Whether it is above one threshold of a tree and not above another."""
        x = col(self.column)
        if self.value is not None:
            test: Predicate = x == self.value
            return test if low < self.factor + self.shift <= high else ~test
        (least, excluded), (most, beyond) = map(self._threshold, (low, high))
        tests: list[Predicate] = [x >= least if excluded else x > least] if isfinite(least) else []
        tests += [x < most if beyond else x <= most] if isfinite(most) else []
        if self.fill is not None and low < self.fill * self.factor + self.shift <= high:
            return reduce(and_, tests) | x.is_null()
        return reduce(and_, tests)

    def _threshold(self, of_tree: float) -> tuple[float, bool]:
        """The shortest threshold on x that splits float32 values alike, and whether it exceeds the tree's own."""
        if not isfinite(of_tree):
            return of_tree, False
        below = np.float32(of_tree)
        if float(below) > of_tree:
            below = np.nextafter(below, np.float32(-inf))
        if self != Feature(self.column, fill=self.fill):
            return float(f"{(float(below) - self.shift) / self.factor:.7g}"), False
        above = np.nextafter(below, np.float32(inf))
        beyond = len(str(above)) < len(str(below))
        return float(str(above if beyond else below)), beyond


class Weights(NamedTuple):
    """Of a linear model: of each feature, and the constant."""

    of: Sequence[float]
    constant: float


def parts_of(model: object) -> tuple[object, list[Feature]]:
    """The final estimator and its features: a pipeline's last step, or a parameter search's best model.

    Raises:
        ModelUnclear: it is none, was not fitted to named columns, or something before it is not known here.
    """
    if not type(model).__module__.startswith("sklearn."):
        raise ModelUnclear(
            f"No statement covers what a `{type(model).__name__}` predicts.",
            todo="Take a model of scikit-learn.",
        )
    model = held_by(model).get("best_estimator_", model)
    *before, last = _steps(model)
    names = next((names for each in (model, *_steps(model)) if (names := _names(each))), [])
    if not names:
        raise ModelUnclear("The model does not know its columns by name.", todo="Fit it to a frame.")
    return last, _after(before, [Feature(name) for name in names])


def held_by(estimator: object) -> dict[str, Any]:
    """The attributes of an estimator."""
    return getattr(estimator, "__dict__", {})


def _names(estimator: object) -> list[str]:
    return [*map(str, held_by(estimator).get("feature_names_in_", ()))]


def _steps(estimator: object) -> list[Any]:
    """The steps of a pipeline; anything else is one."""
    is_pipeline = type(estimator).__name__ == "Pipeline"
    return [each for _, each in held_by(estimator)["steps"]] if is_pipeline else [estimator]


def _after(steps: Sequence[object], features: Sequence[Feature]) -> list[Feature]:
    """The features as some steps change them."""
    return reduce(lambda before, step: _changed(step, before), steps, [*features])


def _changed(step: Any, features: Sequence[Feature]) -> list[Feature]:
    held, name = held_by(step), type(step).__name__
    match name:
        case "str" | "NoneType" if step in (None, "passthrough"):
            return [*features]
        case "FunctionTransformer" if held["func"] is None:
            return [*features]
        case "Pipeline":
            return _after(_steps(step), features)
        case "ColumnTransformer" if "transformers_" in held:
            return [
                each
                for _, part, names in held["transformers_"]
                for each in _of_columns(part, names, features)
            ]
        case "StandardScaler" | "RobustScaler" | "MaxAbsScaler" if "scale_" in held:
            less, by = held.get("mean_", held.get("center_")), held["scale_"]
            less = np.zeros(len(features)) if less is None or held.get("with_mean") is False else less
            by = np.ones(len(features)) if by is None else by
            moved = zip(features, less.tolist(), by.tolist(), strict=True)
            return [each.then(1, -middle).then(1 / width, 0) for each, middle, width in moved]
        case "MinMaxScaler" if "scale_" in held and not held["clip"]:
            moved = zip(features, held["scale_"], held["min_"], strict=True)
            return [each.then(float(factor), float(shift)) for each, factor, shift in moved]
        case "SimpleImputer" if "statistics_" in held and not held["add_indicator"]:
            fills = held["statistics_"].tolist()
            known = all(isinstance(fill, (int, float)) and not isnan(fill) for fill in fills)
            if known and all(each == Feature(each.column) for each in features):
                return [replace(each, fill=float(fill)) for each, fill in zip(features, fills, strict=True)]
        case "OneHotEncoder" if "categories_" in held and not (
            held["min_frequency"] or held["max_categories"]
        ):
            dropped = held["drop_idx_"]
            return [
                replace(each, value=value)
                for at, (each, values) in enumerate(zip(features, held["categories_"], strict=True))
                for number, value in enumerate(values.tolist())
                if (dropped is None or dropped[at] != number) and value is not None and value == value
            ]
    raise ModelUnclear(
        f"A `{name}` stands before the model, which is not read as it is fitted there.",
        todo="Prepare the columns in the frame before, and commit it.",
    )


def _of_columns(part: Any, names: Any, features: Sequence[Feature]) -> list[Feature]:
    """Some of the features, as their transformer changes them."""
    if isinstance(part, str) and part == "drop":
        return []
    known = {each.column: each for each in features}
    given = [names] if isinstance(names, (str, int)) else [*names]
    if not all(isinstance(each, (str, int)) and not isinstance(each, bool) for each in given):
        raise ModelUnclear(
            "A `ColumnTransformer` of the model has columns by a rule.", todo="List their names."
        )
    return _changed(part, [known[each] if isinstance(each, str) else features[each] for each in given])


class Leaf(NamedTuple):
    """A leaf of a tree.

    Attributes:
        tests: the tests on the way to it, at least one; each of another feature.
        value: what it says.
    """

    tests: Sequence[Predicate]
    value: Any


def leaves(tree: Any, features: Sequence[Feature], says: Callable[[Any], Any]) -> Iterator[Leaf]:
    """The leaves of a tree. A subtree whose leaves all predict the same counts as one leaf.

    Args:
        says: what the numbers of a leaf mean.

    Raises:
        ModelUnclear: all say the same; or few rows were fitted to one: its tests, and what it says, would tell of them.
    """
    said: dict[int, Any] = {}
    for node in reversed(range(len(tree.children_left))):  # children come after their parents
        below = [int(side[node]) for side in (tree.children_left, tree.children_right)]
        if below[0] < 0:
            said[node] = says(tree.value[node][0])
        elif all(each in said for each in below) and said[below[0]] == said[below[1]]:
            said[node] = said[below[0]]
    if 0 in said:
        raise ModelUnclear("The model predicts the same for all rows.")
    waiting: list[tuple[int, dict[int, tuple[float, float]]]] = [(0, {})]
    while waiting:
        node, bounds = waiting.pop()
        left, right = int(tree.children_left[node]), int(tree.children_right[node])
        if node in said:
            if tree.n_node_samples[node] < COMMON:
                raise ModelUnclear(
                    f"A leaf of the model was fitted to fewer than {COMMON} rows, of which its tests would tell.",
                    todo=f"Fit it with min_samples_leaf={COMMON}.",
                )
            yield Leaf([features[at].within(*ends) for at, ends in bounds.items()], said[node])
            continue
        at, threshold = int(tree.feature[node]), float(tree.threshold[node])
        low, high = bounds.get(at, (-inf, inf))
        waiting.append((right, bounds | {at: (max(low, threshold), high)}))
        waiting.append((left, bounds | {at: (low, min(high, threshold))}))


def weights_of(model: object) -> list[Weights]:
    """Of a linear model: one for each number that it calculates."""
    held = held_by(model)
    rows = np.atleast_2d(held["coef_"])
    constants = np.broadcast_to(np.ravel(held["intercept_"]), len(rows))
    found = [Weights(row.tolist(), float(constant)) for row, constant in zip(rows, constants, strict=True)]
    if not np.isfinite(rows).all() or not rows.any():
        raise ModelUnclear("The model predicts the same for all rows.")
    return found
