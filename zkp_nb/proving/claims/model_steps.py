"""What a model predicts, as changes of one column that end with the predictions; each takes a proof or a few."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from decimal import Decimal
from functools import partial, reduce
from itertools import accumulate, combinations
from math import log
from operator import and_, or_
from typing import Any, Final
from typing import Literal as OneOf

import numpy as np

from zkp_nb.circuits.columns.case_when import MAX_CASES
from zkp_nb.circuits.expressions.formula import Col, Predicate, col, columns_of
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable, records_of, source_of
from zkp_nb.proving.claim import Claim, of_a_parent
from zkp_nb.proving.claims.columns import choose, flag
from zkp_nb.proving.claims.conversions import scaled
from zkp_nb.proving.claims.data_dependent import by_table, made_of, stated_of, to_its_digits
from zkp_nb.proving.claims.estimators import (
    Feature,
    Leaf,
    ModelUnclear,
    Weights,
    held_by,
    leaves,
    parts_of,
    weights_of,
)
from zkp_nb.proving.inference.direct import tried
from zkp_nb.proving.statements.columns.derive import calculate, state_derive

Method = OneOf["predict", "predict_proba", "decision_function"]

MAX_LEAVES: Final = 40
"""Of a tree or a small forest: a few of them take a proof, and a table in between."""

_MAX_TESTS: Final = 10
"""In one step: a proof multiplies the answers to them."""

_MAX_FILLED: Final = 3
"""Columns with nulls that an imputer fills for a linear model: each doubles the cases."""

_DIGITS: Final = 12
"""Of the weights of a regression, and of what trees add up, where so many have room in 64 bits."""

_COMPARED: Final = 9
"""Of the weights of a classifier, the largest being 1: more would only matter to rows that lie on the very border."""


def steps_of(column: str, model: object, method: Method = "predict") -> list[Claim]:
    """The steps that compute a model's predictions in a column.

    Raises:
        ModelUnclear: nothing can be proven of such a model.
    """
    last, features = parts_of(model)
    held, module = held_by(last), type(last).__module__
    classes = held.get("classes_", getattr(held.get("_label_binarizer"), "classes_", None))
    if held.get("n_outputs_", 1) != 1:
        raise ModelUnclear("The model predicts several values for each row.", todo="Fit one for each.")
    classes = None if classes is None else classes.tolist()
    if any(each.column == column for each in features):
        raise ModelUnclear(f"The model predicts {column!r} from the column itself.")
    if "tree_" in held:
        _check_leaves([held["tree_"]])
        return _of_tree(column, held["tree_"], features, classes, method)
    if "estimators_" in held and module in ("sklearn.ensemble._forest", "sklearn.ensemble._gb"):
        return _of_trees(column, held, features, classes, method)
    if "coef_" in held and "._glm" not in module:
        return _of_line(column, weights_of(last), features, classes, method)
    raise ModelUnclear(
        f"No statement covers what a `{type(last).__name__}` predicts.",
        todo="Take a decision tree, a small forest, or a linear model.",
    )


def _check_leaves(trees: Sequence[Any]) -> None:
    if sum(tree.n_leaves for tree in trees) > MAX_LEAVES:
        raise ModelUnclear(
            f"The model has more than {MAX_LEAVES} leaves, too many for proofs.",
            todo="Fit a smaller one, as with max_depth=4, or n_estimators=5 and max_depth=2.",
        )


def _of_tree(
    column: str, tree: Any, features: Sequence[Feature], classes: Any, method: Method
) -> list[Claim]:
    if classes is None or method == "predict_proba":
        return _chosen(column, [*leaves(tree, features, partial(_number, classes=classes))])
    if method != "predict":
        raise _unproven(method)
    found = [*leaves(tree, features, lambda numbers: classes[numbers.argmax()])]
    # The default is the most common prediction, or the first of two classes.
    said = Counter(each.value for each in found)
    others = classes[0] if len(classes) == 2 else max(said, key=said.__getitem__)
    asked = sorted(
        (each for each in found if each.value != others), key=lambda each: classes.index(each.value)
    )
    return _chosen(column, [*asked, next(each for each in found if each.value == others)])


def _number(numbers: Any, classes: Any) -> float:
    """The number that a leaf of a regression holds, or of two classes the share of the second one."""
    if classes is not None and len(classes) != 2:
        raise ModelUnclear("Class probabilities can be proven only for models of two classes.")
    return float(numbers[0] if classes is None else numbers[1] / numbers.sum())


def _chosen(column: str, found: Sequence[Leaf], *, added: bool = False) -> list[Claim]:
    """The steps that assign the leaves' predictions, a few leaves in each.

    Args:
        added: whether they are added to the column's current values.
    """
    *others, last = found
    steps = list[Claim]()
    while others:
        many = sum(each <= _MAX_TESTS for each in accumulate(map(_size, others))) or 1
        taken, others = others[:many], others[many:]
        less = last.value if added and steps else 0  # which the first step added to all other rows
        ways: dict[Any, list[Predicate]] = {}
        for leaf in taken:
            value = round(leaf.value - less, _DIGITS) if added else leaf.value
            ways.setdefault(value, []).append(reduce(and_, leaf.tests))
        cases = [
            (reduce(or_, tests), _plus(column, value) if added else value) for value, tests in ways.items()
        ]
        others_have = _plus(column, last.value) if added else last.value
        steps.append(_decided(column, cases, col(column) if steps else others_have))
    return steps


def _plus(column: str, number: float) -> Col:
    return col(column) + number if number >= 0 else col(column) - -number


def _size(leaf: Leaf) -> int:
    """How many comparisons lead to it."""
    return sum(1 for test in leaf.tests for _ in columns_of(test))


def _decided(column: str, cases: Sequence[tuple[Predicate, object]], otherwise: object) -> Claim:
    """One value or another; of flags, whether it is the second one."""
    (test, value), *others = cases
    if not others and type(value) is type(otherwise) in (bool, int) and value and not otherwise:
        return flag(column, test)
    return choose(column, *cases, otherwise=otherwise)


def _of_trees(
    column: str, held: dict[str, Any], features: Sequence[Feature], classes: Any, method: Method
) -> list[Claim]:
    """Adds up the predictions of a forest or a boosted ensemble, tree by tree."""
    boosted = "learning_rate" in held
    trees = [held_by(each)["tree_"] for each in np.ravel(np.array(held["estimators_"], object))]
    if classes is not None and len(classes) != 2:
        raise ModelUnclear(
            "Of forests and boosting, those of two classes are proven.", todo="Fit a single tree."
        )
    _check_leaves(trees)
    start, rate = (_begun(held), float(held["learning_rate"])) if boosted else (0.0, 1 / len(trees))
    steps: list[Claim] = []
    for tree in trees:

        def says(numbers: Any, start: float = start) -> float:
            return round(start + rate * _number(numbers, None if boosted else classes), _DIGITS)

        steps += _chosen(column, [*leaves(tree, features, says)], added=bool(steps))
        start = 0.0
    if classes is None or method == ("decision_function" if boosted else "predict_proba"):
        return [*steps, _to_its_digits(column)]
    if method != "predict":
        raise _unproven(method)
    above = col(column) >= 0 if boosted else col(column) > 0.5
    return [*steps, _decided(column, [(above, classes[1])], classes[0])]


def _begun(held: dict[str, Any]) -> float:
    """What boosting begins with: the mean, or the logarithm of the odds."""
    first = held_by(held["init_"])
    if "constant_" in first and "classes_" not in first:
        return float(np.ravel(first["constant_"])[0])
    if "class_prior_" in first and held.get("loss") == "log_loss":
        no, yes = map(float, first["class_prior_"])
        return log(yes / no)
    raise ModelUnclear("The model begins with predictions of another one, or has a loss that is not read.")


def _of_line(
    column: str, weights: Sequence[Weights], features: Sequence[Feature], classes: Any, method: Method
) -> list[Claim]:
    if method == "predict_proba":
        raise _unproven(method)
    rows = [_of_columns(row, features) for row in weights]
    if classes is None or method == "decision_function":
        if len(rows) > 1:
            raise ModelUnclear("The model gives several numbers for each row.")
        return [*_total(column, rows[0], features, _DIGITS), _to_its_digits(column)]
    largest = max(abs(each) for row in rows for each in row.of)
    rows = [Weights([each / largest for each in row.of], row.constant / largest) for row in rows]
    if not all(each.plain for each in features):
        if len(rows) > 1:
            raise ModelUnclear(
                "Linear models of more than two classes are proven where all they get are numbers without nulls.",
                todo="Prepare the columns in the frame before, and commit it.",
            )
        steps = _total(column, rows[0], features, _COMPARED)
        return [*steps, _decided(column, [(col(column) > 0, classes[1])], classes[0])]
    names = [each.column for each in features]
    if len(rows) == 1:
        total, constant = _formula(names, rows[0], _COMPARED)
        return [_decided(column, [(total > -constant, classes[1])], classes[0])]
    cases = []
    for at, (row, value) in enumerate(zip(rows[:-1], classes, strict=False)):
        tests = []
        for other in rows[at + 1 :]:  # earlier classes are already ruled out
            less = [ours - theirs for ours, theirs in zip(row.of, other.of, strict=True)]
            total, constant = _formula(names, Weights(less, row.constant - other.constant), _COMPARED)
            tests.append(total >= -constant)
        cases.append((reduce(and_, tests), value))
    return [choose(column, *cases, otherwise=classes[-1])]


def _of_columns(row: Weights, features: Sequence[Feature]) -> Weights:
    """The weights of the columns themselves."""
    if len(row.of) != len(features):
        raise ModelUnclear("The model has other columns than those that it was given.")
    pairs = [*zip(row.of, features, strict=True)]
    return Weights(
        [weight * each.factor for weight, each in pairs],
        row.constant + sum(weight * each.shift for weight, each in pairs),
    )


def _formula(names: Sequence[str], weights: Weights, digits: int) -> tuple[Col, float]:
    """The sum of columns, each times its weight; and the constant."""
    total: Col | None = None
    for name, weight in zip(names, weights.of, strict=True):
        if rounded := round(weight, digits):
            part = col(name) if rounded == 1 else col(name) * rounded
            total = part if total is None else total + part
    if total is None:
        raise ModelUnclear("The model predicts the same for all rows.")
    return total, round(weights.constant, digits)


def _total(column: str, weights: Weights, features: Sequence[Feature], digits: int) -> list[Claim]:
    """The sum itself: first that of numbers, and then what each value of a column adds to it."""
    pairs = [*zip(features, weights.of, strict=True)]
    numbers = [(each, weight) for each, weight in pairs if each.value is None]
    text = f"total({column!r}, {numbers}, {weights.constant!r})"
    steps = [by_table(text, column, partial(_by_nulls, column, numbers, weights.constant, digits))]
    by_value: dict[str, list[tuple[Predicate, object]]] = {}
    for each, weight in pairs:
        if each.value is not None:
            added = _plus(column, round(weight, digits))
            by_value.setdefault(each.column, []).append((col(each.column) == each.value, added))
    for cases in by_value.values():
        for at in range(0, len(cases), MAX_CASES):
            steps.append(choose(column, *cases[at : at + MAX_CASES], otherwise=col(column)))
    return steps


def _by_nulls(
    column: str, numbers: Sequence[tuple[Feature, float]], constant: float, digits: int, table: BoundTable
) -> Claim:
    """The sum, with constants for the nulls of columns that may have some in this table."""
    columns = table.table
    nulls = [each for each, _ in numbers if each.fill is not None and columns.column(each.column).nullable]
    if len(nulls) > _MAX_FILLED:
        raise StatementError(
            f"More than {_MAX_FILLED} columns may have nulls that the model fills.",
            todo="Fill them in the frame first.",
        )

    cases = [
        (filled, reduce(and_, [col(each.column).is_null() for each in filled]))
        for size in range(len(nulls), 0, -1)
        for filled in combinations(nulls, size)
    ]
    while True:
        totals = [
            _without(numbers, constant, filled, digits) for filled in (*(each for each, _ in cases), ())
        ]
        tests = [test for _, test in cases]
        claim = choose(column, *zip(tests, totals, strict=False), otherwise=totals[-1])
        if not cases and isinstance(totals[-1], Col):
            claim = _calculated(column, totals[-1])
        try:
            made_of(claim, table)
        except StatementError:
            if digits <= _COMPARED // 2:
                raise
            digits -= 1  # large values overflow at this precision
        else:
            return claim


def _without(
    numbers: Sequence[tuple[Feature, float]], constant: float, filled: Sequence[Feature], digits: int
) -> Col | float:
    """The sum where some columns are null."""
    there = [(each, weight) for each, weight in numbers if each not in filled]
    constant += sum(weight * (each.fill or 0) for each, weight in numbers if each in filled)
    if not any(round(weight, digits) for _, weight in there):
        return round(constant, digits)
    names, of = [each.column for each, _ in there], [weight for _, weight in there]
    found, last = _formula(names, Weights(of, constant), digits)
    return found + last if last > 0 else found - -last if last < 0 else found


def _calculated(column: str, total: Col) -> Claim:
    formulas = {column: total.formula}
    return Claim(
        f"derive({column!r}, {str(total)!r})",
        of_a_parent(lambda parent, child: state_derive(parent, child, formulas)),
        formulas=formulas,
        changes=(column,),
        makes=lambda table: calculate(source_of(table), column, total.formula),
    )


def _to_its_digits(column: str) -> Claim:
    return to_its_digits(column, partial(_rounded, column))


def _rounded(column: str, digits: int) -> Claim:
    """Rounding to the nearest. Where ties would make the step weak, they go up if the predictions allow it."""
    nearest = scaled(column, digits=digits)
    half_up = scaled(column, add=Decimal(5).scaleb(-digits - 1), digits=digits, rule="down")

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        statement = stated_of(nearest, parent, child)
        if all(bound.is_tight for bound in statement.bounds(records_of(parent)).values()):
            return statement
        return tried(partial(stated_of, half_up, parent, child)) or statement

    return Claim(nearest.text, of_a_parent(state), changes=(column,), makes=nearest.makes)


def _unproven(method: str) -> ModelUnclear:
    return ModelUnclear(
        f"What `{method}` of this model gives is not proven.",
        todo="Prove its predictions, or those of another method.",
    )
