"""Reads scikit-learn's trees, forests and boosting. Only attributes are read."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Final

import numpy as np

from zkp_nb.frontends.sklearn.fitted import ModelUnclear, attributes_of, classes_of
from zkp_nb.frontends.trees.ensemble import Array, Ensemble, Link, Pieces, Tree, as_float32
from zkp_nb.frontends.trees.preprocessing import Prepared, prepared, then

_LINKS: Final[dict[str, Link]] = {
    "IdentityLink": "identity",
    "LogLink": "exp",
    "LogitLink": "sigmoid",
    "HalfLogitLink": "doubled sigmoid",
    "MultinomialLogit": "softmax",
}


def read(model: object, given: Prepared) -> Ensemble | None:
    """The ensemble of a fitted estimator; None if it is no tree model."""
    held, module = attributes_of(model), type(model).__module__
    if "_predictors" in held:
        return _histogram_boosting(model, given)
    if "estimators_" in held and module == "sklearn.ensemble._gb":
        return _boosting(model, given)
    is_forest = "estimators_" in held and module == "sklearn.ensemble._forest"
    if not (is_forest or "tree_" in held):
        return None
    trees = [attributes_of(tree)["tree_"] for tree in (held["estimators_"] if is_forest else [model])]
    if "classes_" in held and held["n_outputs_"] > 1:
        raise ModelUnclear("The model predicts several classes for each row.", todo="Fit one for each.")
    classes = classes_of(model)

    def leaves(tree: Any) -> Array:
        values = tree.value.reshape(tree.node_count, -1)
        return np.asarray((values / values.sum(axis=1, keepdims=True) if classes else values) / len(trees))

    inputs = then(given.of_width(held["n_features_in_"]), as_float32)
    return Ensemble(inputs, [[_tree(tree, leaves(tree)) for tree in trees]], classes=classes)


def _tree(tree: Any, values: Array) -> Tree:
    sides = tree.children_left, tree.children_right
    return Tree(tree.feature, tree.threshold, *sides, tree.missing_go_to_left.astype(np.bool_), values)


def _link(held: Mapping[str, Any]) -> Link:
    name = type(attributes_of(held["_loss"]).get("link")).__name__
    if name not in _LINKS:
        raise ModelUnclear("The model has a loss of your own.", todo="Take one of scikit-learn's.")
    return _LINKS[name]


def _boosting(model: object, given: Prepared) -> Ensemble:
    held = attributes_of(model)
    groups = []
    for start, estimators in zip(_initial_scores(held), held["estimators_"].T, strict=True):
        trees = (attributes_of(estimator)["tree_"] for estimator in estimators)
        scaled = (_tree(tree, tree.value[:, 0] * held["learning_rate"]) for tree in trees)
        groups.append([Tree.constant([start]), *scaled])
    inputs = then(given.of_width(held["n_features_in_"]), as_float32)
    return Ensemble(inputs, groups, _link(held), classes_of(model), zero_is_positive=True)


def _initial_scores(held: Mapping[str, Any]) -> Array:
    initial = attributes_of(held["init_"])
    if isinstance(held["init_"], str):
        return np.zeros(held["estimators_"].shape[1])
    if type(held["init_"]).__name__ == "DummyRegressor":
        return np.ravel(initial["constant_"])
    if type(held["init_"]).__name__ == "DummyClassifier" and initial["strategy"] == "prior":
        logs = np.log(np.maximum(initial["class_prior_"], np.finfo(np.float64).eps))
        factor = 0.5 if _link(held) == "doubled sigmoid" else 1
        return np.asarray(logs - logs.mean() if len(logs) > 2 else np.diff(logs) * factor)
    raise ModelUnclear("The model starts from the predictions of another one.", todo="Fit it without `init`.")


def _histogram_boosting(model: object, given: Prepared) -> Ensemble:
    held = attributes_of(model)
    inputs = given.of_width(held["n_features_in_"])
    if held.get("_preprocessor") is not None:  # It encodes the categorical columns, and puts them first.
        flags = held["is_categorical_"]
        encoder = attributes_of(held["_preprocessor"])["transformers_"][0][1]
        categorical = prepared(encoder, Prepared([inputs[at] for at in np.flatnonzero(flags)]))
        inputs = [*categorical.of_width(flags.sum()), *(inputs[at] for at in np.flatnonzero(~flags))]
    starts = np.ravel(held["_baseline_prediction"])
    groups = [
        [Tree.constant([start]), *(_predictor(predictors[at]) for predictors in held["_predictors"])]
        for at, start in enumerate(starts)
    ]
    return Ensemble(inputs, groups, _link(held), classes_of(model))


def _predictor(predictor: Any) -> Tree:
    nodes, is_leaf = predictor.nodes, predictor.nodes["is_leaf"] != 0

    def categories(node: int) -> Pieces:
        words = predictor.raw_left_cat_bitsets[nodes["bitset_idx"][node]].astype("<u4")
        bits = np.unpackbits(words.view(np.uint8), bitorder="little")
        return Pieces.of_categories(np.flatnonzero(bits).tolist(), left=True)

    pieces = {
        node: categories(node) for node in np.flatnonzero((nodes["is_categorical"] != 0) & ~is_leaf).tolist()
    }
    left, right = np.where(is_leaf, -1, nodes["left"].astype(np.int64)), nodes["right"].astype(np.int64)
    return Tree(
        nodes["feature_idx"], nodes["num_threshold"], left, right, nodes["missing_go_to_left"] != 0,
        nodes["value"][:, None], pieces,
    )  # fmt: skip
