"""Predictions of models of scikit-learn, proven to be theirs."""

from __future__ import annotations

from typing import Any

import numpy as np
import pandas as pd
import pytest

from zkp_nb.circuits.exactness import Chain
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.frontends.sklearn.fitted import Feature
from zkp_nb.proving import claims

from ..frames import Case, committed

pytest.importorskip("sklearn")

from sklearn import compose, ensemble, impute, linear_model, pipeline, preprocessing, tree
from sklearn.model_selection import GridSearchCV

AT = np.arange(120)
FRAME = pd.DataFrame(
    {
        "age": 18 + AT * 7 % 60,
        "price": (AT * 37 % 101) / 4,
        "debt": np.where(AT % 9 == 4, np.nan, AT * 11 % 40),
        "state": np.array(["CA", "NY", "TX"])[AT % 3],
    }
)
NUMBERS = ["age", "price"]
RISK = FRAME.age + 2 * FRAME.price + 9 * (FRAME.state == "TX")
GRADE = pd.cut(RISK, [0, 60, 80, 999], labels=["low", "middle", "high"]).astype(str)
SMALL = {"min_samples_leaf": 10, "random_state": 0}


def scored(model: Any, columns: list[str], method: str = "predict", **declared: Any) -> Case:
    """The case of a model's own predictions."""
    guess = getattr(model, method)(FRAME[columns])
    frame = FRAME.assign(guess=guess[:, 1] if guess.ndim == 2 else guess)
    parent = committed(FRAME, "people")
    child = committed(frame, "scored", [parent], **declared)
    return Case(claims.predicted("guess", model, method=method), child)


def is_exact(case: Case) -> bool:
    return not Chain((), case.records, {}).freedoms(case.statement)


def test_a_tree() -> None:
    model = tree.DecisionTreeClassifier(max_depth=1, **SMALL).fit(FRAME[NUMBERS], FRAME.age > 40)
    case = scored(model, NUMBERS)
    assert case.sentence.startswith("`scored` is exactly the result of SELECT")
    assert (
        "CASE WHEN age <= 40.5 THEN FALSE ELSE TRUE END AS guess FROM people ORDER BY rowid" in case.sentence
    )
    assert case.holds()


@pytest.mark.parametrize("depth", [2, 5])
def test_a_tree_of_several_classes(depth: int) -> None:
    model = tree.DecisionTreeClassifier(max_depth=depth, **SMALL).fit(FRAME[NUMBERS], GRADE)
    assert len(set(model.predict(FRAME[NUMBERS]))) == 3
    assert scored(model, NUMBERS).holds()


def test_what_the_leaves_of_a_tree_hold() -> None:
    values = tree.DecisionTreeRegressor(max_depth=3, **SMALL).fit(FRAME[NUMBERS], RISK)
    assert scored(values, NUMBERS).holds()
    shares = tree.DecisionTreeClassifier(max_depth=2, **SMALL).fit(FRAME[NUMBERS], RISK > 70)
    assert scored(shares, NUMBERS, "predict_proba").holds()


def test_linear_models() -> None:
    line = linear_model.LinearRegression().fit(FRAME[NUMBERS], 2.5 * FRAME.age - FRAME.price + 3)
    case = scored(line, NUMBERS, scales={"guess": 4})
    assert "age * 2.5 + price * -1 + 3" in case.sentence
    assert case.holds()
    two = linear_model.LogisticRegression().fit(FRAME[NUMBERS], RISK > 70)
    two.coef_, two.intercept_ = np.array([[-0.5, 0.25]]), np.array([12.25])
    case = scored(two, NUMBERS)
    assert "WHEN age * -0.5 + price * 0.25 + 12.25 > 0 THEN TRUE" in case.sentence
    assert case.holds()
    assert scored(two, NUMBERS, "decision_function", scales={"guess": 4}).holds()
    several = linear_model.LogisticRegression(max_iter=1000).fit(FRAME[NUMBERS], GRADE)
    assert len(set(several.predict(FRAME[NUMBERS]))) == 3
    assert scored(several, NUMBERS).holds()


def test_predictions_without_a_last_digit_are_said_to_be_rounded() -> None:
    model = linear_model.LinearRegression().fit(FRAME[NUMBERS], np.sqrt(RISK))
    case = scored(model, NUMBERS, scales={"guess": 5})
    assert "round(age * " in case.sentence
    assert case.holds()
    assert is_exact(case)


@pytest.mark.parametrize(("rule", "half"), [("round", 0.001), ("round_even", 0)])
def test_predictions_with_ties_are_rounded_as_the_user_did(rule: str, half: float) -> None:
    model = linear_model.LinearRegression().fit(FRAME[NUMBERS], RISK)
    model.coef_, model.intercept_ = np.array([1.0, 1.0]), 0.0
    frame = FRAME.assign(guess=(model.predict(FRAME[NUMBERS]) + half).round(1))
    case = Case(claims.predicted("guess", model), committed(frame, "scored", [committed(FRAME, "people")]))
    assert f"{rule}(age * 1 + price * 1 + 0, 1) AS guess" in case.sentence
    assert case.holds()
    assert is_exact(case)


def test_nulls_go_to_the_side_that_the_tree_learned() -> None:
    for target in (FRAME.debt.isna(), ~(FRAME.debt > 20), ~(FRAME.debt < 20)):
        model = tree.DecisionTreeClassifier(max_depth=1, **SMALL).fit(FRAME[["debt"]], target)
        assert scored(model, ["debt"]).holds()


def test_the_deepest_tree_and_a_wide_linear_model_fit_a_plan() -> None:
    frame = pd.DataFrame({"x": np.arange(400) // 10})
    deep = tree.DecisionTreeRegressor(**SMALL).fit(frame, (frame.x + 100) * (-1) ** frame.x)
    assert (deep.get_n_leaves(), deep.get_depth()) == (40, 39)
    wide = pipeline.make_pipeline(preprocessing.OneHotEncoder(), linear_model.Ridge()).fit(frame, frame.x**2)
    for model in (deep, wide):
        child = committed(frame.assign(guess=model.predict(frame)), "scored", [committed(frame, "t")])
        assert is_exact(Case(claims.predicted("guess", model), child))


@pytest.mark.parametrize(
    "last",
    [
        linear_model.LogisticRegression(),
        linear_model.Ridge(),
        tree.DecisionTreeClassifier(max_depth=3, **SMALL),
    ],
    ids=lambda last: type(last).__name__,
)
def test_what_stands_before_a_model(last: Any) -> None:
    numbers = pipeline.make_pipeline(impute.SimpleImputer(), preprocessing.StandardScaler())
    before = compose.make_column_transformer(
        (numbers, ["debt", "age"]),
        (preprocessing.MinMaxScaler(), ["price"]),
        (preprocessing.OneHotEncoder(), ["state"]),
    )
    model = pipeline.make_pipeline(before, last).fit(FRAME, RISK > 70)
    found = model.predict(FRAME)
    assert len(set(found)) > 1
    assert scored(model, [*FRAME], **({"scales": {"guess": 4}} if found.dtype.kind == "f" else {})).holds()


@pytest.mark.parametrize(
    "model",
    [
        ensemble.RandomForestRegressor(3, max_depth=1, **SMALL),
        ensemble.RandomForestClassifier(3, max_depth=1, **SMALL),
        ensemble.GradientBoostingRegressor(n_estimators=2, max_depth=2, **SMALL),
        ensemble.GradientBoostingClassifier(n_estimators=3, max_depth=1, **SMALL),
    ],
    ids=lambda model: type(model).__name__,
)
def test_few_trees_together(model: Any) -> None:
    is_number = type(model).__name__.endswith("Regressor")
    model.fit(FRAME[NUMBERS], RISK if is_number else RISK.rank(pct=True) > 0.5)
    assert len(set(model.predict(FRAME[NUMBERS]))) > 1
    assert scored(model, NUMBERS, **({"scales": {"guess": 4}} if is_number else {})).holds()


def test_the_best_model_of_a_search() -> None:
    search = GridSearchCV(tree.DecisionTreeClassifier(**SMALL), {"max_depth": [1, 2]}, cv=2)
    assert scored(search.fit(FRAME[NUMBERS], FRAME.age > 40), NUMBERS).holds()


def test_thresholds_are_those_of_numbers_in_single_precision() -> None:
    x = pd.DataFrame({"x": [0.1] * 10 + [0.5] * 10})
    model = tree.DecisionTreeClassifier(min_samples_leaf=10).fit(x, x.x > 0.3)
    parent = committed(pd.DataFrame({"x": [0.2, 0.3, 0.31, 0.29999]}), "t")
    child = committed(
        pd.DataFrame({"x": [0.2, 0.3, 0.31, 0.29999]}).assign(y=[False, True, True, False]), "s", [parent]
    )
    assert model.predict(pd.DataFrame({"x": [0.2, 0.3, 0.31, 0.29999]})).tolist() == [
        False,
        True,
        True,
        False,
    ]
    assert "WHEN x < 0.3 THEN FALSE" in Case(claims.predicted("y", model), child).sentence
    assert Feature("x").bound(24.5) == (24.5, False)


def test_other_predictions_are_refused() -> None:
    model = linear_model.LogisticRegression().fit(FRAME[NUMBERS], RISK > 70)
    parent = committed(FRAME, "people")
    guess = model.predict(FRAME[NUMBERS])
    guess[7] = not guess[7]
    child = committed(FRAME.assign(guess=guess), "scored", [parent])
    with pytest.raises(StatementFalse, match="plan") as error:
        claims.predicted("guess", model).state(child)
    assert error.value.column == "guess"


def test_rows_that_were_chosen_first_are_shown_to_be_the_parents() -> None:
    model = linear_model.LogisticRegression().fit(FRAME[NUMBERS], RISK > 70)
    some = FRAME[FRAME.age > 30]
    child = committed(some.assign(guess=model.predict(some[NUMBERS])), "scored", [committed(FRAME, "people")])
    case = Case(claims.predicted("guess", model), child)
    assert case.sentence.startswith(
        "Every row of `scored, without guess` is a row of `people` used at most once."
    )
    assert case.holds()
    with pytest.raises(StatementError, match="Commit it without that column first"):
        claims.predicted("guess", model).state(committed(FRAME.assign(guess=1), "alone"))


@pytest.mark.parametrize(
    ("model", "why"),
    [
        (tree.DecisionTreeClassifier(max_depth=9), "fitted to fewer than 10 rows"),
        (ensemble.RandomForestClassifier(), "more than 40 leaves"),
        (ensemble.AdaBoostClassifier(), "No statement covers what a `AdaBoostClassifier` predicts"),
        (linear_model.PoissonRegressor(), "No statement covers"),
        (
            pipeline.make_pipeline(preprocessing.PolynomialFeatures(), linear_model.Ridge()),
            "`PolynomialFeatures`",
        ),
    ],
    ids=lambda given: type(given).__name__,
)
def test_what_is_not_proven_says_why(model: Any, why: str) -> None:
    with pytest.raises(StatementError, match=why):
        claims.predicted("guess", model.fit(FRAME[NUMBERS], RISK.round() > 70))


def test_a_model_that_knows_no_columns_is_none() -> None:
    for model in (
        tree.DecisionTreeClassifier(),
        tree.DecisionTreeClassifier(**SMALL).fit(FRAME[NUMBERS].to_numpy(), RISK > 70),
    ):
        with pytest.raises(StatementError, match="does not know its columns by name"):
            claims.predicted("guess", model)
    model = tree.DecisionTreeClassifier(**SMALL).fit(FRAME[NUMBERS], RISK > 70)
    with pytest.raises(StatementError, match="from the column itself"):
        claims.predicted("age", model)
    with pytest.raises(StatementError, match="`decision_function` of this model"):
        claims.predicted("guess", model, method="decision_function")
    with pytest.raises(StatementError, match="No statement covers what a `dict` predicts"):
        claims.predicted("guess", {})
