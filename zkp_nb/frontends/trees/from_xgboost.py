"""Reads XGBoost's estimators and boosters, from the JSON that they save."""

from __future__ import annotations

import json
from collections.abc import Mapping
from itertools import pairwise
from math import isnan, nan
from typing import Any, Final

import numpy as np

from zkp_nb.frontends.sklearn.fitted import ModelUnclear, attributes_of
from zkp_nb.frontends.trees.ensemble import Array, Ensemble, Input, Link, Pieces, Tree, as_float32
from zkp_nb.frontends.trees.preprocessing import Prepared, encoded, then

_LINKS: Final[dict[str, Link]] = {
    **dict.fromkeys(("binary:logistic", "reg:logistic"), "sigmoid"),
    **dict.fromkeys(("multi:softprob", "multi:softmax"), "softmax"),
    **dict.fromkeys(("count:poisson", "reg:gamma", "reg:tweedie", "survival:cox", "survival:aft"), "exp"),
}


def read(model: object, given: Prepared) -> Ensemble | None:
    """The ensemble of a fitted estimator or a booster; None if it is neither."""
    held = attributes_of(model)
    booster = model if type(model).__name__ == "Booster" else held.get("_Booster")
    if booster is None:
        return None
    learner = json.loads(booster.save_raw("json"))["learner"]  # type: ignore[union-attr]
    outer, objective = learner["gradient_booster"], learner["objective"]["name"]
    saved, shape = outer.get("gbtree", outer)["model"], learner["learner_model_param"]
    if "trees" not in saved:
        return None
    trees = saved["trees"]
    # An estimator predicts with the best iteration of early stopping, and a booster with all.
    if booster is not model and "best_iteration" in learner["attributes"]:
        trees = trees[: saved["iteration_indptr"][int(learner["attributes"]["best_iteration"]) + 1]]
    link, count = _LINKS.get(objective, "identity"), max(int(shape["num_class"]), int(shape["num_target"]))
    groups = [[Tree.constant([start])] for start in _margins(shape["base_score"], link, count)]
    missing = float(np.float32(held.get("missing", nan)))
    absent = [value for value in (missing, 0.0 if given.is_sparse else nan) if not isnan(value)]
    weights = outer.get("weight_drop", [1] * len(trees))
    for tree, group, weight in zip(trees, saved["tree_info"], weights, strict=False):
        groups[group].append(_tree(tree, weight, absent))
    inputs = given.of_width(int(shape["num_feature"]))
    for at, levels in enumerate(saved.get("cats", {}).get("enc", ())):
        inputs[at] = _with_categories(inputs[at], levels)
    is_classifier = type(model).__name__.endswith("Classifier") or objective in (
        "multi:softmax",
        "binary:hinge",
    )
    if is_classifier and int(shape["num_target"]) > 1:
        raise ModelUnclear("The model predicts several classes for each row.", todo="Fit one for each.")
    classes = [*range(max(count, 2))] if is_classifier else None
    return Ensemble(then(inputs, as_float32), groups, link, classes, float32=True)


def _margins(base_score: str, link: Link, count: int) -> Array:
    """The scores before the first tree. They are saved as predictions."""
    base = np.broadcast_to(np.array(json.loads(base_score), np.float32), count)
    if link == "sigmoid":
        return as_float32(-np.log((1 / base - 1).astype(np.float64)))
    return as_float32(np.log(base.astype(np.float64)) if link == "exp" else base)


def _with_categories(source: Input, saved: Mapping[str, Any]) -> Input:
    # XGBoost 3.5 keeps strings under a key of their own.
    levels = saved["utf8_bytes"] if "utf8_bytes" in saved else saved["values"]
    if saved.get("offsets"):
        data = bytes(byte & 0xFF for byte in levels)
        levels = [data[start:end].decode(errors="replace") for start, end in pairwise(saved["offsets"])]
    return encoded(source, levels, range(len(levels))) if levels else source


def _tree(saved: Mapping[str, Any], weight: float, absent: list[float]) -> Tree:
    """`absent` has the values that count as missing."""
    if int(saved["tree_param"]["size_leaf_vector"]) > 1:
        raise ModelUnclear(
            "The model has several numbers in each leaf.",
            todo='Fit it with multi_strategy="one_output_per_tree".',
        )
    numbers = np.array(saved["split_conditions"], np.float32)
    left, missing_left = np.array(saved["left_children"]), np.array(saved["default_left"], np.bool_)
    # XGBoost goes left below its threshold, and right for the listed categories.
    threshold = np.nextafter(numbers, np.float32(-np.inf)).astype(np.float64)
    listed = zip(
        saved["categories_nodes"], saved["categories_segments"], saved["categories_sizes"], strict=True
    )
    pieces = {
        node: Pieces.of_categories(saved["categories"][start : start + size], left=False)
        for node, start, size in listed
    }
    for node in np.flatnonzero(left >= 0).tolist() if absent else ():
        split = pieces.get(node) or Pieces((threshold[node],), (True, False))
        pieces[node] = split.with_missing(absent, left=missing_left[node])
    values = as_float32(numbers * np.float32(weight))[:, None]
    right = np.array(saved["right_children"])
    return Tree(np.array(saved["split_indices"]), threshold, left, right, missing_left, values, pieces)
