"""What a fitted model predicts, as an expression of its input columns. Its constants disclose the model."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial, reduce
from math import isinf, log
from typing import Any, Final

import numpy as np

from zkp_nb.formats.plan.expressions import Call, Column, Expr, all_of, call
from zkp_nb.frontends.sklearn.fitted import Feature, ModelUnclear, attributes_of, classes_of, parts_of
from zkp_nb.frontends.symbolic import literal

MAX_LEAVES: Final = 40
"""Of all trees of a model together."""

MIN_LEAF_ROWS: Final = 10
"""A leaf that was fitted to fewer rows would disclose too much about them."""

_MAX_CHAIN: Final = 16
"""Terms that are added one after another. Longer sums are grouped, since a plan's depth is limited."""

_CONSTANT: Final = "The model predicts the same for all rows."


def prediction(model: object, method: str, inputs: Mapping[str, Expr] | None = None) -> Expr:
    """What a method of a model returns; for `predict_proba`, the probability of the second class.

    Args:
        inputs: the values of the model's columns, by name; by default the columns of those names.

    Raises:
        ModelUnclear: the model or the method is not supported.
    """
    last, features = parts_of(model)
    attributes, module, classes = attributes_of(last), type(last).__module__, classes_of(last)
    values = [(inputs or {}).get(feature.column, Column(name=feature.column)) for feature in features]
    if attributes.get("n_outputs_", 1) != 1:
        raise ModelUnclear("The model predicts several values for each row.", todo="Fit one for each.")
    if "tree_" in attributes:
        _check_size([attributes["tree_"]])
        of_tree = partial(_of_tree, attributes["tree_"], features, values)
        if classes is None or method == "predict_proba":
            return of_tree(partial(_leaf_number, classes))
        if method != "predict":
            raise _unproven(method)
        return of_tree(lambda numbers: classes[numbers.argmax()])
    if "estimators_" in attributes and module in ("sklearn.ensemble._forest", "sklearn.ensemble._gb"):
        return _of_ensemble(attributes, features, values, classes, method)
    if "coef_" in attributes and "._glm" not in module:
        return _of_linear_model(attributes, features, values, classes, method)
    raise ModelUnclear(
        f"No statement covers what a `{type(last).__name__}` predicts.",
        todo="Take a decision tree, a small forest, or a linear model.",
    )


def _unproven(method: str) -> ModelUnclear:
    return ModelUnclear(
        f"What `{method}` of this model gives is not proven.",
        todo="Prove its predictions, or those of another method.",
    )


def _number(value: float) -> Expr:
    """A calculated constant, without the rounding noise in its last digits."""
    return literal(round(float(f"{value:.15g}"), 30))


def _sum(terms: Sequence[Expr]) -> Expr:
    if len(terms) > _MAX_CHAIN:
        return _sum([_sum(terms[at : at + _MAX_CHAIN]) for at in range(0, len(terms), _MAX_CHAIN)])
    return reduce(partial(call, "+"), terms)


def _filled(feature: Feature, value: Expr) -> Expr:
    return value if feature.fill is None else call("coalesce", value, literal(feature.fill))


# -- trees --------------------------------------------------------------------------------------------


def _check_size(trees: Sequence[Any]) -> None:
    if sum(tree.n_leaves for tree in trees) > MAX_LEAVES:
        raise ModelUnclear(
            f"The model has more than {MAX_LEAVES} leaves, too many for proofs.",
            todo="Leave out `zkp.predicted`: in tracked code, `df.assign(guess=model.predict(X))` is proven for "
            "trees of any size, and keeps the model hidden.",
        )


def _leaf_number(classes: Sequence[Any] | None, numbers: Any) -> float:
    """The value of a regression leaf, or the share of the second of two classes."""
    if classes is not None and len(classes) != 2:
        raise ModelUnclear("Class probabilities can be proven only for models of two classes.")
    return float(numbers[0] if classes is None else numbers[1] / numbers.sum())


def _of_tree(
    tree: Any, features: Sequence[Feature], values: Sequence[Expr], of_leaf: Callable[[Any], object]
) -> Expr:
    """Nested cases. A subtree whose leaves all predict the same counts as one leaf."""

    def subtree(node: int) -> Expr:
        children = int(tree.children_left[node]), int(tree.children_right[node])
        if children[0] < 0:
            return literal(of_leaf(tree.value[node][0]))
        left, right = branches = [*map(subtree, children)]
        if left == right and not isinstance(left, Call):
            return left
        for child, branch in zip(children, branches, strict=True):
            if not isinstance(branch, Call) and tree.n_node_samples[child] < MIN_LEAF_ROWS:
                raise ModelUnclear(
                    f"A leaf of the model was fitted to fewer than {MIN_LEAF_ROWS} rows, which it would disclose.",
                    todo=f"Fit it with min_samples_leaf={MIN_LEAF_ROWS}.",
                )
        at = int(tree.feature[node])
        nulls_left = hasattr(tree, "missing_go_to_left") and bool(tree.missing_go_to_left[node])
        test, is_left = _split(features[at], values[at], float(tree.threshold[node]), nulls_left=nulls_left)
        then, otherwise = branches if is_left else branches[::-1]
        return call("case", test, then, *(otherwise.args if isinstance(otherwise, Call) else [otherwise]))

    root = subtree(0)
    if not isinstance(root, Call):
        raise ModelUnclear(_CONSTANT)
    return root


def _split(feature: Feature, value: Expr, threshold: float, *, nulls_left: bool) -> tuple[Expr, bool]:
    """The test of a node, and whether the rows that pass it go left. A null passes no comparison."""
    if feature.category is not None:
        test = call("=", _filled(feature, value), literal(feature.category))
        return test, feature.factor + feature.shift <= threshold
    if isinf(threshold):
        return call("is_null", value), False
    if feature.fill is not None:
        nulls_left = feature.fill * feature.factor + feature.shift <= threshold
    bound, is_right = feature.bound(threshold)
    left, right = ("<", ">=") if is_right else ("<=", ">")
    return call(right if nulls_left else left, value, literal(bound)), not nulls_left


def _of_ensemble(
    attributes: Mapping[str, Any],
    features: Sequence[Feature],
    values: Sequence[Expr],
    classes: Sequence[Any] | None,
    method: str,
) -> Expr:
    """The mean of a forest's trees, or the weighted sum of boosted ones."""
    trees = [attributes_of(tree)["tree_"] for tree in np.ravel(np.array(attributes["estimators_"], object))]
    if classes is not None and len(classes) != 2:
        raise ModelUnclear(
            "Forests and boosting are proven only for regression or two classes.", todo="Fit a single tree."
        )
    _check_size(trees)
    is_boosted = "learning_rate" in attributes
    of_leaf = partial(_leaf_number, None if is_boosted else classes)
    total = _sum([_of_tree(tree, features, values, of_leaf) for tree in trees])
    if is_boosted:
        total = call("*", total, literal(attributes["learning_rate"]))
        total = call("+", total, _number(_initial_prediction(attributes)))
    else:
        total = call("/", total, literal(len(trees)))
    if classes is None or method == ("decision_function" if is_boosted else "predict_proba"):
        return total
    if method != "predict":
        raise _unproven(method)
    is_second = call(">=", total, literal(0)) if is_boosted else call(">", total, literal(0.5))
    return call("case", is_second, literal(classes[1]), literal(classes[0]))


def _initial_prediction(attributes: Mapping[str, Any]) -> float:
    """What boosting starts from: a constant, or the log odds of the classes."""
    initial = attributes_of(attributes["init_"])
    if "constant_" in initial and "classes_" not in initial:
        return float(np.ravel(initial["constant_"])[0])
    if "class_prior_" in initial and attributes.get("loss") == "log_loss":
        first, second = map(float, initial["class_prior_"])
        return log(second / first)
    raise ModelUnclear("The model starts from the predictions of another one, or its loss is not supported.")


# -- linear models ------------------------------------------------------------------------------------


def _of_linear_model(
    attributes: Mapping[str, Any],
    features: Sequence[Feature],
    values: Sequence[Expr],
    classes: Sequence[Any] | None,
    method: str,
) -> Expr:
    rows = np.atleast_2d(attributes["coef_"])
    if not np.isfinite(rows).all() or not rows.any():
        raise ModelUnclear(_CONSTANT)
    if method == "predict_proba":
        raise _unproven(method)
    if rows.shape[1] != len(features):
        raise ModelUnclear("The model has other columns than those that it was given.")
    intercepts = np.broadcast_to(np.ravel(attributes["intercept_"]), len(rows))
    margins = [*map(partial(_margin, features, values), rows.tolist(), intercepts.tolist())]
    if classes is None or method == "decision_function":
        if len(margins) > 1:
            raise ModelUnclear("The model gives several numbers for each row.")
        return margins[0]
    *labels, last = map(literal, classes)
    if len(margins) == 1:
        return call("case", call(">", margins[0], literal(0)), last, labels[0])
    if any(feature.fill is not None or feature.category is not None for feature in features):
        raise ModelUnclear(
            "A linear model of more than two classes is proven only for numbers without nulls.",
            todo="Prepare the columns in the frame before, and commit it.",
        )
    cases: list[Expr] = []
    for at, label in enumerate(labels):  # The margins before this one are not the greatest.
        cases += all_of(call(">=", margins[at], other) for other in margins[at + 1 :]), label
    return call("case", *cases, last)


def _margin(
    features: Sequence[Feature], values: Sequence[Expr], weights: Sequence[float], intercept: float
) -> Expr:
    """The weighted sum, with scalers folded into the weights. The one-hot features of a column are one lookup."""
    terms, lookups = list[Expr](), dict[Expr, list[Expr]]()
    for feature, value, weight in zip(features, values, weights, strict=True):
        intercept += weight * feature.shift
        filled, factor = _filled(feature, value), _number(weight * feature.factor)
        if feature.category is None:
            terms += [call("*", filled, factor)] if weight else []
        elif literal(feature.category) in lookups.setdefault(filled, [])[::2]:  # encoded twice
            terms.append(call("map", filled, literal(feature.category), factor, literal(0)))
        else:
            lookups[filled] += literal(feature.category), factor
    terms += (call("map", key, *pairs, literal(0)) for key, pairs in lookups.items())
    return _sum([*terms, _number(intercept)])
