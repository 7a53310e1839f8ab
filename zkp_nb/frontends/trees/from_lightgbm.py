"""Reads LightGBM's estimators and boosters, from their dump."""

from __future__ import annotations

import re
from collections.abc import Mapping
from math import inf
from typing import Any, Final

import numpy as np

from zkp_nb.frontends.sklearn.fitted import ModelUnclear, attributes_of
from zkp_nb.frontends.trees.ensemble import Ensemble, Link, Pieces, Tree
from zkp_nb.frontends.trees.preprocessing import Prepared, encoded, then

_LINKS: Final[dict[str, Link]] = {
    **dict.fromkeys(("binary", "multiclassova", "cross_entropy"), "sigmoid"),
    "multiclass": "softmax",
    **dict.fromkeys(("poisson", "gamma", "tweedie"), "exp"),
}

_ZERO: Final = float(np.float32(1e-35))
"""LightGBM reads values up to this magnitude as 0."""

_INFINITE: Final = 1e300
"""The dump has this threshold in place of infinity."""


def read(model: object, given: Prepared) -> Ensemble | None:
    """The ensemble of a fitted estimator or a booster; None if it is neither."""
    held = attributes_of(model)
    booster: Any = model if type(model).__name__ == "Booster" else held.get("_Booster")
    if booster is None:
        return None
    dump = booster.dump_model()  # up to the best iteration, like `predict`
    objective, *options = dump.get("objective", "custom").split()
    if "sqrt" in options or objective == "cross_entropy_lambda":
        raise ModelUnclear("The objective of the model is not supported.", todo="Fit it with another one.")
    count, trees = dump["num_tree_per_iteration"], dump["tree_info"]
    factor = float(dict(option.split(":") for option in options).get("sigmoid", 1))
    factor *= count / len(trees) if dump["average_output"] else 1
    groups = [[_tree(tree["tree_structure"], factor) for tree in trees[at::count]] for at in range(count)]
    inputs = given.of_width(dump["max_feature_idx"] + 1)
    for at, levels in _pandas_categories(booster, dump["pandas_categorical"] or ()).items():
        inputs[at] = encoded(inputs[at], levels, range(len(levels)))
    inputs = then(inputs, lambda values: np.where(np.abs(values) <= _ZERO, 0.0, values))
    classes = None if held.get("_classes") is None else held["_classes"].tolist()
    return Ensemble(inputs, groups, _LINKS.get(objective, "identity"), classes)


def _pandas_categories(booster: Any, lists: Any) -> dict[int, list[Any]]:
    """The categories of each feature that was a categorical column. The model saves them without the features."""
    stated = re.search(r"\[categorical_feature: ([\d,]*)\]", booster.model_to_string(1)) if lists else None
    features = sorted(map(int, re.findall(r"\d+", stated[1]))) if stated else []
    if len(features) != len(lists):
        raise ModelUnclear(
            "The model does not record which of its features were categorical columns.",
            todo="Fit it with exactly those columns as `categorical_feature`, the ordered ones too.",
        )
    return dict(zip(features, lists, strict=True))


def _tree(root: Mapping[str, Any], factor: float) -> Tree:
    nodes, rows, pieces = [root], list[tuple[int, float, int, bool]](), dict[int, Pieces]()
    for at, node in enumerate(nodes):
        if "leaf_const" in node:
            raise ModelUnclear("The model has linear leaves.", todo="Fit it without `linear_tree`.")
        if "leaf_value" in node:
            rows.append((0, 0.0, -1, False))
            continue
        threshold, missing_left = node["threshold"], node["default_left"]
        if node["decision_type"] == "==":
            pieces[at] = Pieces.of_categories([*map(int, str(threshold).split("||"))], left=True)
            threshold, missing_left = 0.0, False
        elif node["missing_type"] == "None":  # A null counts as 0.
            missing_left = threshold >= 0
        elif node["missing_type"] == "Zero":
            pieces[at] = Pieces((threshold,), (True, False)).with_missing([0.0], left=missing_left)
        rows.append(
            (node["split_feature"], inf if threshold >= _INFINITE else threshold, len(nodes), missing_left)
        )
        nodes += node["left_child"], node["right_child"]
    feature, thresholds, left, missing = map(np.array, zip(*rows, strict=True))
    values = np.array([[node.get("leaf_value", 0.0) * factor] for node in nodes])
    return Tree(feature, thresholds.astype(np.float64), left, left + 1, missing, values, pieces)
