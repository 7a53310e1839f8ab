"""The policy of the tutorial accepts honest evaluations, and refuses each way to cheat for its own reason."""

from __future__ import annotations

import json
import re

import numpy as np
import pytest

import zkp_nb as zkp
from zkp_nb.ledger.keys import create_key
from zkp_nb.notebook import session
from zkp_nb.notebook.reporting import lineage_receipts
from zkp_nb.verification.auditing.conclusions import risks

pytestmark = pytest.mark.slow("workflows")

pytest.importorskip("sklearn")

DATA = """
import numpy as np, pandas as pd, zkp_nb as zkp
from sklearn.datasets import load_breast_cancer
from sklearn.ensemble import RandomForestClassifier
from sklearn.linear_model import LinearRegression, LogisticRegression, Ridge
from sklearn.model_selection import train_test_split
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
features = ["radius", "texture", "smoothness", "concavity"]
patients = load_breast_cancer(as_frame=True).frame[[f"worst {name}" for name in features] + ["target"]]
patients.columns = [*features, "benign"]
source = patients.zkp.commit()
"""
SPLIT = """
X, y = patients[features], patients.benign
X_train, X_test, y_train, y_test = train_test_split(X, y, random_state=0)
"""
LOGISTIC = "model = make_pipeline(StandardScaler(), LogisticRegression()).fit(X_train, y_train)"
FOREST = "model = RandomForestClassifier(random_state=0).fit(X_train, y_train)"
BOOSTED = "from xgboost import XGBClassifier\nmodel = XGBClassifier().fit(X_train, y_train)"
LOANS = """
draw, n, features = np.random.default_rng(0), 20_000, ["age", "income", "rate", "owner"]
loans = pd.DataFrame({"age": draw.integers(18, 90, n), "income": draw.lognormal(10.5, 0.6, n).round()})
loans = loans.assign(rate=draw.beta(2, 30, n), owner=draw.integers(0, 2, n))
risk = 9 * loans.rate - loans.age / 30 - loans.income / 60_000 - loans.owner / 2 - 2
loans = loans.assign(defaulted=(draw.logistic(size=n) < risk).astype(int), loss=draw.normal(900 * risk, 900))
loans.zkp.commit()
"""
EVALUATE = "zkp.evaluate(model, X_test, y_test, train=X_train, name='scored')"


def run(notebook, *cells):
    return [notebook.run(cell) for cell in cells][-1]


def audited(notebook, receipts, model, *, is_linear=False, **keys):
    policy = {
        "allow": {"untrusted_setup": True},
        "tables": {"patients": {"id": notebook.run("source.id")}},
        "models": {"model": {"id": model.id} | ({"trained_on": "patients"} if is_linear else {}) | keys},
        "splits": [
            {
                "source": "patients",
                "test": "scored",
                "train": ["X_train", "model"] if is_linear else ["X_train"],
                "seed": 0,
                "test_size": 0.25,
                "unchanged_columns": ["benign"],
            }
        ],
        "claims": [
            {"kind": "disjoint-keys", "tables": ["X_test", "X_train"]},
            {
                "kind": "confusion",
                "tables": ["scored"],
                "columns": ["benign", "prediction"],
                "results": {"accuracy": {"min": 0.9}},
            },
        ],
    }
    return zkp.audit(receipts, policy)


def failures(*arguments, **options):
    """What the policy refuses, as (rule, detail)."""
    return [(finding.rule, finding.detail) for finding in audited(*arguments, **options).failures]


def may_have_leaked(audit):
    return [risk.is_open for risk in risks(audit) if risk.topic == "Leakage"]


def assert_refused(found, *expected):
    """Exactly these rules fail, each with such words."""
    assert {rule for rule, _ in found} == {rule for rule, _ in expected}, found
    for rule, words in expected:
        assert any(rule == name and words in detail for name, detail in found), found


def numbers_in(receipts):
    """Every number with a fraction in the statements, sentences and records."""
    documents = [json.loads(receipt.to_bytes()) for receipt in receipts]
    statements = [entry.canonical().decode() for receipt in receipts for entry in receipt.file.entries]
    text = " ".join([json.dumps(documents), *statements, *(receipt.sentence for receipt in receipts)])
    return np.array([*{float(number) for number in re.findall(r"(?<![\d:])\d+\.\d{3,}", text)}, np.inf])


@pytest.mark.parametrize(
    ("fit", "secrets"),
    [
        (LOGISTIC, "[*model[1].coef_[0], *model[1].intercept_, *model[0].mean_, *model[0].scale_]"),
        (FOREST, "[at for tree in model for at in tree.tree_.threshold[tree.tree_.feature >= 0]]"),
        (BOOSTED, "model.get_booster().trees_to_dataframe().Split.dropna()"),
    ],
    ids=["logistic", "forest", "xgboost"],
)
def test_an_honest_model_passes_and_stays_hidden(notebook, fit, secrets):
    card = run(notebook, DATA, SPLIT, fit, EVALUATE)
    audit = audited(notebook, card, card.model, is_linear=fit == LOGISTIC)
    assert audit.failures == ()
    assert may_have_leaked(audit) == ([False] if fit == LOGISTIC else [])
    hidden = np.abs(np.array(notebook.run(secrets)))
    assert len(hidden) > 10
    assert not np.isclose(hidden[:, None], numbers_in(card), rtol=1e-4, atol=0).any()


def test_the_search_for_numbers_finds_a_published_model(notebook):
    model = run(notebook, DATA, "model = Ridge().fit(patients[features], patients.benign)", "model")
    notebook.run("public = patients.assign(guess=model.predict(patients[features]))")
    receipt = notebook.run("public.zkp.prove(zkp.predicted('guess', model))")
    assert (
        np.isclose(np.abs(model.coef_)[:, None], numbers_in([receipt]), rtol=1e-4, atol=0).any(axis=1).all()
    )


def cheated(notebook, *cells):
    """What the policy refuses of a table `scored` that is made after an honest evaluation."""
    honest = run(notebook, DATA, SPLIT, FOREST, "zkp.evaluate(model, X_test, y_test, train=X_train)")
    run(notebook, *cells, "scored.zkp.prove()", "scored.zkp.prove(zkp.confusion('benign', 'prediction'))")
    receipts = [*lineage_receipts(notebook.run("scored")), honest.overlap]
    return failures(notebook, receipts, honest.model)


def test_a_copied_label_fails(notebook):
    found = cheated(notebook, "scored = X_test.assign(benign=y_test, prediction=y_test)")
    assert_refused(
        found,
        ("leakage", "The prediction prediction depends on the label benign"),
        ("model", "is the output of a model that the policy names"),
    )


def test_one_changed_prediction_fails(notebook):
    found = cheated(
        notebook,
        "scored = X_test.assign(benign=y_test, prediction=model.predict(X_test))\n"
        "scored.iloc[3, 5] = 1 - scored.iloc[3, 5]",
    )
    assert_refused(found, ("model", "is the output of a model that the policy names"))


def test_another_model_fails(notebook):
    pinned = run(notebook, DATA, SPLIT, FOREST, "zkp.commit_model(model)")
    card = run(notebook, "model = RandomForestClassifier(random_state=0).fit(X, y)", EVALUATE)
    assert card.results["accuracy"] == 1
    assert_refused(failures(notebook, card, pinned), ("model", "that the policy does not name"))


def test_picked_test_rows_fail(notebook):
    pick = "easy = X_test.radius > 14\nX_test, y_test = X_test[easy], y_test[easy]"
    card = run(notebook, DATA, SPLIT, FOREST, pick, EVALUATE)
    assert_refused(failures(notebook, card, card.model), ("split", "the sender may have picked"))


def test_a_linear_model_that_saw_the_test_rows_fails(notebook):
    card = run(notebook, DATA, SPLIT, LOGISTIC.replace("X_train, y_train", "X, y"), EVALUATE)
    assert may_have_leaked(audited(notebook, card, card.model, is_linear=True)) == [True]
    found = failures(notebook, card, card.model, is_linear=True)
    assert_refused(
        found,
        ("split", "do not show that `model` and `scored` have no row"),
        ("leakage", "depends on the label"),
    )


def test_such_a_model_cannot_pose_as_fitted_to_the_training_rows(notebook):
    model = run(notebook, DATA, SPLIT, LOGISTIC, "model")
    # Changed outside the cells, which still show an honest fit.
    model[1].fit(model[0].transform(notebook.run("X")), notebook.run("y"))
    card = notebook.run(EVALUATE)
    assert "standard errors from zero" in card.model.omitted
    found = failures(notebook, card, card.model, is_linear=True)
    assert_refused(found, ("model", "No receipt proves its training"), ("split", "`model` and `scored`"))


def test_a_model_must_be_signed_by_the_policys_key(notebook, tmp_path, monkeypatch):
    keys = {}
    for name in ("bo", "ada"):
        monkeypatch.setenv("ZKP_NB_SIGNING_KEY", str(tmp_path / f"{name}.key"))
        keys[name] = str(create_key(f"{name}@example.org"))
    card = run(notebook, DATA, SPLIT, FOREST, EVALUATE)
    assert failures(notebook, card, card.model, signed_by=keys["ada"]) == []
    assert_refused(failures(notebook, card, card.model, signed_by=keys["bo"]), ("signer", "`model`"))


@pytest.mark.parametrize(
    "fit",
    [
        "make_pipeline(StandardScaler(), LogisticRegression()).fit(loans[features], loans.defaulted)",
        "LogisticRegression(solver='newton-cholesky', tol=1e-8).fit(loans[features], loans.defaulted)",
        "Ridge().fit(loans[features], loans.loss)",
        "LinearRegression().fit(loans[features], loans.loss)",
    ],
    ids=["logistic", "unscaled", "ridge", "linear"],
)
def test_fits_to_many_rows_meet_the_bound_on_the_gradient(notebook, fit):
    run(notebook, DATA, LOANS, f"model = {fit}")

    def training():
        model = notebook.run("zkp.commit_model(model)")
        assert model.omitted == ""
        return session.project().history(model)[-1]

    assert session.dry_run(training).steps == ("trained",)
