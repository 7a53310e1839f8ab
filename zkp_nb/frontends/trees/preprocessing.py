"""Reads the steps of a pipeline as functions of single columns, so that they can be folded into the thresholds."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from math import nan
from typing import Any, NamedTuple

import numpy as np

from zkp_nb.frontends.sklearn.fitted import ModelUnclear, attributes_of
from zkp_nb.frontends.trees.ensemble import Array, Input


class NotFoldable(ModelUnclear):
    """A step whose outputs are not all monotonic or encoded functions of single columns."""

    def __init__(self) -> None:
        super().__init__(
            "A step before the trees cannot become part of the model's table.",
            todo="Transform the frame first, and predict with the last step.",
        )


class Prepared(NamedTuple):
    """The output of some steps.

    Attributes:
        inputs: None if they are the columns themselves.
        is_sparse: it is a sparse matrix, whose zeros XGBoost takes for missing values.
    """

    inputs: Sequence[Input] | None = None
    is_sparse: bool = False

    def of_width(self, count: int) -> list[Input]:
        """The inputs of an estimator that was fitted to so many."""
        found = [*map(Input, range(count))] if self.inputs is None else [*self.inputs]
        if len(found) != count:
            raise NotFoldable
        return found


def then(inputs: Sequence[Input], step: Callable[[Array], Array]) -> list[Input]:
    """The inputs after one more step."""
    return [replace(source, steps=(*source.steps, step)) for source in inputs]


def encoded(
    source: Input, categories: Sequence[Any], numbers: Sequence[float], unknown: float = nan
) -> Input:
    """An input whose categories are replaced by numbers. Null can be one of them."""
    known = {
        None if value != value else value: number for value, number in zip(categories, numbers, strict=True)
    }
    missing = known.get(source.fill, unknown)
    known.pop(None, None)
    are_strings = all(isinstance(level, str) for level in known)
    are_numbers = all(isinstance(level, int | float) for level in known)
    if source.steps or source.levels is not None or not (are_strings or are_numbers):
        raise NotFoldable
    return Input(source.column, None, (*known,), (*known.values(), unknown, missing))


def prepared(step: Any, given: Prepared) -> Prepared:
    """The output of a fitted transformer.

    Raises:
        NotFoldable: it is not supported with its settings.
    """
    held, name = attributes_of(step), type(step).__name__
    if step is None or isinstance(step, str):
        return given
    if not type(step).__module__.startswith("sklearn."):
        raise NotFoldable
    if name == "Pipeline":
        for _, part in held["steps"]:
            given = prepared(part, given)
        return given
    if name == "FunctionTransformer" and held["func"] is None:
        return given
    if "n_features_in_" not in held:
        raise NotFoldable
    inputs = given.of_width(held["n_features_in_"])
    if name == "ColumnTransformer" and not held["transformer_weights"]:
        places = held["_transformer_to_input_indices"]
        parts = (
            prepared(part, Prepared([inputs[at] for at in places[called]]))
            for called, part, _ in held["transformers_"]
            if len(places[called]) and not (isinstance(part, str) and part == "drop")
        )
        return Prepared([source for part in parts for source in part.inputs or ()], held["sparse_output_"])
    if name in ("OneHotEncoder", "OrdinalEncoder") and not held["_infrequent_enabled"]:
        encode = _one_hot if name == "OneHotEncoder" else _ordinal
        found = [made for at, source in enumerate(inputs) for made in encode(held, at, source)]
        return Prepared(found, held.get("sparse_output", False))
    if name == "SimpleImputer" and not held["add_indicator"] and _is_null(held["missing_values"]):
        return given._replace(inputs=[*map(_imputed, inputs, held["statistics_"].tolist())])
    if name in ("StandardScaler", "RobustScaler", "MaxAbsScaler", "MinMaxScaler"):
        scalers = (partial(_scaled, held, at) for at in range(len(inputs)))
        return given._replace(inputs=[then([a], b)[0] for a, b in zip(inputs, scalers, strict=True)])
    raise NotFoldable


def _is_null(value: object) -> bool:
    return value is None or str(value) in ("nan", "<NA>")


def _one_hot(held: Mapping[str, Any], at: int, source: Input) -> list[Input]:
    categories, dropped = held["categories_"][at].tolist(), held["drop_idx_"]
    kept = (number for number in range(len(categories)) if dropped is None or dropped[at] != number)
    return [encoded(source, categories, (np.arange(len(categories)) == one).tolist(), 0) for one in kept]


def _ordinal(held: Mapping[str, Any], at: int, source: Input) -> list[Input]:
    categories, unknown = held["categories_"][at].tolist(), held["unknown_value"]
    numbers = [
        held["encoded_missing_value"] if value != value else number for number, value in enumerate(categories)
    ]
    return [encoded(source, categories, numbers, nan if unknown is None else unknown)]


def _imputed(source: Input, fill: Any) -> Input:
    if fill != fill:  # The imputer drops a column without values.
        raise NotFoldable
    if source.steps or source.levels is not None or source.fill is not None:
        return then([source], lambda values: np.where(np.isnan(values), fill, values))[0]
    return replace(source, fill=fill)


def _scaled(held: Mapping[str, Any], at: int, values: Array) -> Array:
    """The same operations as the scaler's, since each of them rounds."""
    if "min_" in held:
        values = values * held["scale_"][at] + held["min_"][at]
        return np.asarray(np.clip(values, *held["feature_range"])) if held["clip"] else values
    middle = held.get("center_", held.get("mean_") if held.get("with_mean") else None)
    values = values if middle is None else values - middle[at]
    values = values if held["scale_"] is None else values / held["scale_"][at]
    return np.clip(values, -1, 1) if held.get("clip") else values
