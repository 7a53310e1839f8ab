"""Reads a fitted model: its final estimator, and the features that its preprocessing steps make of the columns.

Only attributes are read, and no method is called. Unlike the stand-ins, this needs no pandas.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import reduce
from math import inf, isnan
from typing import Any

import numpy as np

from zkp_nb.errors import StatementError


class ModelUnclear(StatementError):
    """A model of which nothing can be proven."""


@dataclass(frozen=True)
class Feature:
    """An input of a model: `factor * x + shift`, where x is the value in a column.

    Attributes:
        fill: what an imputer puts in place of null; None without one.
        category: for a one-hot feature, x is 1 where the column has this value, and otherwise 0.
    """

    column: str
    factor: float = 1.0
    shift: float = 0.0
    fill: float | None = None
    category: Any = None

    def then(self, factor: float, shift: float) -> Feature:
        """The feature after a further scaling."""
        return replace(self, factor=self.factor * factor, shift=self.shift * factor + shift)

    def bound(self, threshold: float) -> tuple[float, bool]:
        """The shortest number that splits x like a tree's threshold, and whether that number itself goes right.

        Trees compare float32 values.
        """
        below = np.float32(threshold)
        if float(below) > threshold:
            below = np.nextafter(below, np.float32(-inf))
        if (self.factor, self.shift) != (1, 0):
            return float(f"{(float(below) - self.shift) / self.factor:.7g}"), False
        above = np.nextafter(below, np.float32(inf))
        is_right = len(str(above)) < len(str(below))
        return float(str(above if is_right else below)), is_right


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
    model = unwrap(model)
    *before, last = _steps(model)
    names = input_names(model)
    if not names:
        raise ModelUnclear("The model does not know its columns by name.", todo="Fit it to a frame.")
    return last, _after(before, [Feature(name) for name in names])


def input_names(model: object) -> list[str]:
    """The columns that a model of scikit-learn was fitted on; empty if they had no names."""
    model = unwrap(model)
    return next(filter(None, map(_names, (model, *_steps(model)))), [])


def unwrap(model: object) -> object:
    """The estimator that predicts for a parameter search or a `FrozenEstimator`; any other model itself."""
    attribute = "estimator" if type(model).__name__ == "FrozenEstimator" else "best_estimator_"
    inner = attributes_of(model).get(attribute)
    return model if inner is None else unwrap(inner)


def attributes_of(estimator: object) -> dict[str, Any]:
    """The attributes of an estimator."""
    return getattr(estimator, "__dict__", {})


def classes_of(estimator: object) -> list[Any] | None:
    """The labels of a classifier; None for a regressor."""
    attributes = attributes_of(estimator)
    # Ridge classifiers keep theirs in a binarizer.
    classes = attributes.get("classes_", attributes_of(attributes.get("_label_binarizer")).get("classes_"))
    return None if classes is None else [*classes.tolist()]


def _names(estimator: object) -> list[str]:
    return [*map(str, attributes_of(estimator).get("feature_names_in_", ()))]


def _steps(estimator: object) -> list[Any]:
    """The steps of a pipeline; anything else is one."""
    is_pipeline = type(estimator).__name__ == "Pipeline"
    return [each for _, each in attributes_of(estimator)["steps"]] if is_pipeline else [estimator]


def _after(steps: Sequence[object], features: Sequence[Feature]) -> list[Feature]:
    """The features as some steps change them."""
    return reduce(lambda before, step: _changed(step, before), steps, [*features])


def _changed(step: Any, features: Sequence[Feature]) -> list[Feature]:
    held, name = attributes_of(step), type(step).__name__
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
                replace(each, category=value)
                for at, (each, values) in enumerate(zip(features, held["categories_"], strict=True))
                for number, value in enumerate(values.tolist())
                if (dropped is None or dropped[at] != number) and value is not None and value == value
            ]
    raise ModelUnclear(
        f"A `{name}` with these settings is not supported before the model.",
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
            "A `ColumnTransformer` of the model selects columns by a rule.", todo="List their names."
        )
    return _changed(part, [known[each] if isinstance(each, str) else features[each] for each in given])
