"""A model gets the columns that it was fitted on, and only its library's own predictions are proven."""

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

import zkp_nb as zkp
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.frontends.sklearn.feature_names import find_features, order_features
from zkp_nb.notebook import session

pytest.importorskip("sklearn")
pytest.importorskip("lightgbm")
pytest.importorskip("xgboost")

import lightgbm
import xgboost
from sklearn.calibration import CalibratedClassifierCV
from sklearn.compose import make_column_transformer
from sklearn.ensemble import VotingClassifier
from sklearn.linear_model import Ridge
from sklearn.model_selection import GridSearchCV
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler
from sklearn.tree import DecisionTreeClassifier

pytestmark = pytest.mark.slow("workflows")

X = pd.DataFrame({"daily dose": (np.arange(48) * 7 % 48 - 24) / 4, "age": np.arange(48) + 20})
Y = (X["daily dose"] > 0).astype(int)
ROWS = X.assign(ill=Y)[["age", "ill", "daily dose"]]


def boosted():
    return lightgbm.LGBMClassifier(n_estimators=2, num_leaves=2, n_jobs=1, verbose=-1)


FITS = {
    "lightgbm": lambda: boosted().fit(X, Y),
    "booster": lambda: boosted().fit(X, Y).booster_,
    "passthrough": lambda: make_pipeline("passthrough", boosted()).fit(X, Y),
    "scaled": lambda: make_pipeline(StandardScaler(), boosted()).fit(X, Y),
    "search": lambda: GridSearchCV(boosted(), {}, cv=2).fit(X, Y),
    "calibrated": lambda: CalibratedClassifierCV(boosted(), cv=2).fit(X, Y),
    "voting": lambda: VotingClassifier([("only", boosted())]).fit(X, Y),
    "xgboost": lambda: xgboost.XGBClassifier(n_estimators=1, n_jobs=1).fit(X, Y),
}


@pytest.mark.parametrize("kind", FITS)
def test_features_are_found_by_name(kind):
    model = FITS[kind]()
    assert find_features(model, [*ROWS]) == order_features(model, ["age", "daily dose"]) == [*X]


def test_numbered_renamed_and_unnamed_features():
    assert find_features(boosted().fit(X.set_axis([1, 0], axis=1), Y), [0, 1, "ill"]) == [1, 0]
    assert find_features(boosted().fit(X.to_numpy(), Y), [*X]) is None
    assert order_features(boosted().fit(X, Y), ["dose", "age"]) == ["dose", "age"]
    assert find_features(Ridge().fit(X.set_axis(["a_b", "c"], axis=1), Y), ["c", "a b", "a_b"]) == [
        "a_b",
        "c",
    ]


@pytest.mark.parametrize(("kind", "convert"), [("lightgbm", pd.DataFrame), ("booster", pl.from_pandas)])
def test_the_order_of_columns_does_not_change_the_predictions(notebook, kind, convert):
    model = FITS[kind]()
    card = zkp.evaluate(model, convert(ROWS), "ill")
    assert card.predictions.prediction.tolist() == model.predict(X).tolist()
    assert "Predictions: Those of" in str(card)


def test_unclear_features_are_refused_before_anything_is_logged(notebook):
    renamed = ROWS.rename(columns={"daily dose": "dose"})
    for test, features, message in [
        (renamed, None, "without its feature daily_dose"),
        (renamed, ["age", "dose"], "age in another position"),
        (renamed, ["age", "weight"], "no column weight"),
        (ROWS.assign(daily_dose=0), None, "Several columns"),
        (ROWS, ["age"], "LightGBMError"),
    ]:
        with pytest.raises(StatementError, match=message):
            zkp.evaluate(FITS["booster"](), test, "ill", features=features)
    assert session.log_size() == 0


def test_a_dropped_column_may_be_missing(notebook):
    chosen = make_column_transformer(("passthrough", ["daily dose"]))
    model = make_pipeline(chosen, DecisionTreeClassifier()).fit(X.assign(note=1), Y)
    assert "Predictions: Those of" in str(zkp.evaluate(model, ROWS, "ill"))


def test_a_misread_model_gets_the_librarys_metrics_and_no_proof(notebook):
    model = DecisionTreeClassifier().fit(X, Y)
    model.predict = lambda rows: DecisionTreeClassifier.predict(model, rows - 1)
    card = zkp.evaluate(model, ROWS, "ill")
    assert card.results["accuracy"] == model.score(X, Y) < 1
    assert "[asserted]" in str(card)


@pytest.mark.parametrize("form", ["pandas", "polars", "arrow", "dataset"])
def test_a_published_model_must_agree_with_its_library(project, form):
    rows = X.assign(ward=["a", "b"] * 24, weight=np.sqrt(X.age))
    columns = make_column_transformer((OneHotEncoder(), ["ward"]), ("passthrough", ["daily dose", "weight"]))
    model = make_pipeline(columns, Ridge()).fit(rows.assign(unused=1), Y)
    with project.dry_run() as dry:
        convert = {"pandas": pd.DataFrame, "polars": pl.from_pandas, "arrow": pa.table, "dataset": dry.commit}
        scored = convert[form](rows.assign(guess=model.predict(rows)))
        honest = zkp.predicted("guess", model)
        columns.transformer_weights = {"passthrough": 2}  # The plan does not read this setting.
        with pytest.raises(StatementFalse, match="differs from the model's own `predict`"):
            dry.prove(scored, [zkp.predicted("guess", model)], parents=rows)
        assert not dry.workspace.published
        assert dry.prove(scored, [honest], parents=rows).exact


RELABELLINGS = {
    "named": lambda rows, ids: rows.set_axis(pd.Index(ids, name="Id")),
    "like a column": lambda rows, ids: rows.set_axis(pd.Index(ids, name="age")),
    "strings": lambda rows, ids: rows.set_axis(ids.astype(str)),
    "dates": lambda rows, ids: rows.set_axis(pd.to_datetime(ids, unit="D")),
    "levels": lambda rows, ids: rows.set_axis(pd.MultiIndex.from_arrays([ids, ids])),
    "arrow": lambda rows, ids: pa.table(rows.set_axis(pd.Index(ids, name="Id"))),
    "floats": lambda rows, ids: rows.astype("float32") if ids[0] else rows,
}


@pytest.mark.parametrize("kind", RELABELLINGS)
def test_new_labels_hide_no_copies(project, kind):
    relabel = RELABELLINGS[kind]
    train, test = relabel(ROWS, np.arange(48)), relabel(ROWS[:5], np.arange(5) + 100)
    with pytest.raises(StatementFalse, match="5 rows of"):
        project.prove(test, [zkp.disjoint(train)])


def test_an_id_tells_equal_rows_apart_only_as_the_key(notebook):
    model = DecisionTreeClassifier().fit(X, Y)
    train, test = ROWS.rename_axis("Id"), ROWS[:8].set_axis(pd.RangeIndex(100, 108, name="Id"))
    with pytest.raises(StatementFalse, match="8 rows of"):
        zkp.evaluate(model, test, "ill", train=train)
    card = zkp.evaluate(model, test, "ill", train=train, key="Id")
    assert card.overlap.sentence.startswith("No Id of")
    assert card.cautions == ()
    test = test.reset_index()
    card = zkp.evaluate(model, test, test.ill[::-1], train=train.reset_index())
    assert "only in columns that the model does not read" in str(card)
    assert "`label` has the index of `test` in another order" in str(card)
