"""Textbook ways to fit a model are proven, and pass a policy that names the model."""

from __future__ import annotations

import pytest

import zkp_nb as zkp
from zkp_nb.verification.auditing.conclusions import risks

pytestmark = pytest.mark.slow("workflows")

pytest.importorskip("sklearn")

DATA = """
import numpy as np, pandas as pd, zkp_nb as zkp
from sklearn.compose import make_column_transformer
from sklearn.frozen import FrozenEstimator
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.model_selection import GridSearchCV, RandomizedSearchCV, train_test_split
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
draw = np.random.default_rng(1)
patients = pd.DataFrame({"age": draw.permutation(60) + 18, "pressure": draw.integers(90, 180, 60)})
patients["ill"] = (patients.pressure + draw.normal(0, 20, 60) > 135).astype(int)
patients["stage"] = patients.ill + draw.integers(0, 2, 60)
patients["ward"] = np.array(["east", "north", "west"])[patients.stage]
source = patients.zkp.commit()
"""
SPLIT = "A, B, a, b = train_test_split(patients[['age', 'pressure']], patients.{}, random_state=0)"
TRAINED = {
    "classes": ("ward", "make_pipeline(StandardScaler(), LogisticRegression())"),
    "search": ("ill", "GridSearchCV(LogisticRegression(), {'alpha': [10.0, 3.0]}, cv=2)"),
    "search of pipelines": (
        "ill",
        "RandomizedSearchCV(make_pipeline(make_column_transformer((StandardScaler(), ['age']), "
        "remainder='passthrough'), Ridge()), {'ridge__alpha': [0.5, 7]}, n_iter=2, cv=2)",
    ),
    "search in a pipeline": (
        "ill",
        "make_pipeline(StandardScaler(), GridSearchCV(Ridge(), {'alpha': [3, 7]}))",
    ),
}
XGBOOST = "import xgboost\nmodel = xgboost.train({}, xgboost.DMatrix(A, a), 2)"
LIGHTGBM = (
    "import lightgbm\nmodel = lightgbm.train({} | dict(min_data=5, verbose=-1), lightgbm.Dataset(A, a), 2)"
)


def evaluate(notebook, label, fit, arguments="B, b"):
    for cell in (DATA, SPLIT.format(label), fit):
        notebook.run(cell)
    return notebook.run(f"zkp.evaluate(model, {arguments})")


def assert_passes(card, grade="[proven]", **rule):
    assert grade in str(card), str(card)
    audit = zkp.audit(card, {"allow": {"untrusted_setup": True}, "models": {"model": rule}})
    assert [finding.detail for finding in audit.failures] == [], str(card)


@pytest.mark.parametrize("kind", TRAINED)
def test_linear_models_are_proven_with_their_training(notebook, kind):
    label, model = TRAINED[kind]
    assert_passes(evaluate(notebook, label, f"model = {model}.fit(A, a)"), trained_on="patients")


def test_overlap_is_proven_before_a_scaler_outside_the_model(notebook):
    fit = "scaler = StandardScaler()\nS, T = scaler.fit_transform(A), scaler.transform(B)\n"
    card = evaluate(notebook, "ill", fit + "model = LogisticRegression().fit(S, a)", "T, b, train=S")
    assert "of `B` occurs in `A`" in card.overlap.sentence
    assert card.overlap.index in [receipt.index for receipt in card]
    assert_passes(card, trained_on="patients")


def test_a_scaler_that_overwrites_its_input_gets_advice(notebook):
    fit = "scaler = StandardScaler()\nA = scaler.fit_transform(A)\nB = scaler.transform(B)\n"
    card = evaluate(notebook, "ill", fit + "model = LogisticRegression().fit(A, a)", "B, b, train=A")
    assert "to new variables" in str(card)


@pytest.mark.parametrize(
    ("label", "fit"),
    [
        ("ill", XGBOOST.format({"objective": "binary:logistic"})),
        ("stage", XGBOOST.format({"objective": "multi:softprob", "num_class": 3})),
        ("stage", XGBOOST.format({"objective": "multi:softmax", "num_class": 3})),
        ("stage", LIGHTGBM.format({"objective": "multiclass", "num_class": 3})),
        ("ill", "model = FrozenEstimator(LogisticRegression().fit(A, a))"),
    ],
    ids=["binary", "softprob", "softmax", "lightgbm", "frozen"],
)
def test_boosters_and_frozen_models_predict_classes(notebook, label, fit):
    card = evaluate(notebook, label, fit, "B, b, positive=1")
    assert "accuracy" in card.results
    assert_passes(card)


@pytest.mark.parametrize(
    ("model", "reason"),
    [
        ("GridSearchCV(SVC(), {'C': [1]})", "`SVC`"),
        ("make_pipeline(PowerTransformer(), Ridge())", "`PowerTransformer`"),
    ],
)
def test_the_card_names_what_is_not_supported(notebook, model, reason):
    imports = "from sklearn.svm import SVC\nfrom sklearn.preprocessing import PowerTransformer\n"
    card = evaluate(notebook, "ill", f"{imports}model = {model}.fit(A, a)")
    assert "[asserted]" in str(card)
    assert reason in " ".join(card.cautions), str(card)


def test_a_loose_fit_passes_with_an_open_risk_unless_the_policy_limits_it(notebook):
    notebook.run(DATA)
    notebook.run("rare = patients.assign(oldest=patients.age == 77)\npinned = rare.zkp.commit()")
    model = notebook.run("model = Ridge().fit(rare[['oldest']], rare.pressure)\nmodel")
    model.coef_ += 12  # Outside the cells, which still show an honest fit.
    notebook.run("test = pd.DataFrame({'oldest': [True, False, False], 'pressure': [120, 130, 150]})")
    card = notebook.run("zkp.evaluate(model, test, 'pressure')")
    assert "Its gradient is within 1 standard error of zero" in str(card)
    assert_passes(card, "[proven, weak]", trained_on="rare", max_gradient=0.2)
    policy = {"allow": {"untrusted_setup": True}}
    assert [risk.is_open for risk in risks(zkp.audit(card, policy)) if risk.topic == "Training"] == [True]
    tables = {"rare": {"id": notebook.run("pinned.id")}, "model predictions": {"from": "test"}}
    tables["test"] = {"id": notebook.run("test.zkp.commit().id")}
    assert zkp.audit(card, policy | {"tables": tables}).failures == ()
    (failure,) = zkp.audit(
        card, policy | {"models": {"model": {"trained_on": "rare", "max_slack": 0.2}}}
    ).failures
    assert "the policy demands 0.2" in failure.detail


def test_tracked_code_proves_the_best_estimator_after_a_scaler(notebook):
    for cell in (
        DATA,
        "%zkp_track on",
        SPLIT.format("ill"),
        "scaler = StandardScaler()\nS = scaler.fit_transform(A)\nT = scaler.transform(B)",
        "search = GridSearchCV(LogisticRegression(), {'alpha': [2.0, 0.25]}, cv=2)\nsearch.fit(S, a)",
        "model = search.best_estimator_",
        "card = zkp.evaluate(model, T, b, train=S)",
        "%zkp_track off",
    ):
        notebook.run(cell)
    assert_passes(notebook.run("card"), trained_on="patients")
