"""Textbook code leaves no open risk, and each kind of choice that can carry the test labels leaves one."""

import pytest

import zkp_nb as zkp
from zkp_nb.notebook.reporting import lineage_receipts

pytestmark = pytest.mark.slow("workflows")

pytest.importorskip("sklearn")

DATA = """
import numpy as np, pandas as pd, zkp_nb as zkp
from sklearn.compose import make_column_transformer
from sklearn.ensemble import RandomForestClassifier
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.model_selection import train_test_split
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import MinMaxScaler, OneHotEncoder, StandardScaler
draw, f = np.random.default_rng(1), ["age", "dose"]
patients = pd.DataFrame({"age": draw.permutation(40), "dose": draw.integers(1, 50, 40), "sex": ["f", "m"] * 20})
patients = patients.assign(ill=draw.integers(0, 2, 40), stage=draw.integers(0, 3, 40), mass=[1.5, 2, None, 4] * 10)
source = patients.zkp.commit()
"""
SPLIT = "train, test = train_test_split(patients, random_state=0)"
FIT = "model = LogisticRegression().fit(train[f], train.ill)"
EVALUATE = "zkp.evaluate(model, test, 'ill', by='sex', name='scored')"


def run(notebook, *cells):
    return [notebook.run(cell) for cell in (DATA, SPLIT, *cells)][-1]


def policy(notebook, **sections):
    return {
        "allow": {"untrusted_setup": True},
        "tables": {"patients": {"id": notebook.run("source.id")}},
        "splits": [{"source": "patients", "test": "scored", "seed": 0, "test_size": 0.25}],
    } | sections


def topics(notebook, receipts, **sections):
    return {risk.topic for risk in zkp.audit(receipts, policy(notebook, **sections)).unaccounted}


HONEST = {
    "pipeline": (
        "numbers = make_pipeline(SimpleImputer(), StandardScaler())\n"
        "steps = make_column_transformer((OneHotEncoder(), ['sex']), (numbers, ['mass']), (MinMaxScaler(), ['age']))\n"
        "model = make_pipeline(steps, Ridge()).fit(train[['sex', 'mass', 'age']], train.ill)",
        EVALUATE,
    ),
    "classes": (FIT.replace("ill", "stage"), EVALUATE.replace("'ill', by='sex'", "'stage'")),
    "scaler": (
        "scaler = StandardScaler().fit(train[f])\n"
        "model = LogisticRegression().fit(scaler.transform(train[f]), train.ill)",
        "zkp.evaluate(model, scaler.transform(test[f]), test.ill, name='scored')",
    ),
}


@pytest.mark.parametrize("name", HONEST)
def test_textbook_code_is_accounted_for(notebook, name):
    card = run(notebook, *HONEST[name])
    assert zkp.audit(card, policy(notebook)).unaccounted == ()
    assert "Open risk" not in repr(card)


def test_labels_in_a_source_of_their_own_are_matched_by_position(notebook):
    card = run(
        notebook,
        FIT.replace("train", "patients"),
        "zkp.evaluate(model, pd.DataFrame(draw.integers(0, 9, (4, 2)), columns=f), draw.integers(0, 2, 4))",
    )
    assert "Open risk" not in repr(card)


CHOICES = {
    "swapped": ("Features", FIT, "test = test.assign(age=test.dose, dose=test.age)"),
    "other_rows": ("Features", FIT, "test = test.assign(dose=test.sort_values('age').dose.to_numpy())"),
    "group": ("Columns", FIT, "test = test.assign(sex=test.age % 2)"),
    "filter": ("Training", "train = train[train.age % 3 > 0]", FIT),
    "range": ("Training", "train = train.iloc[5:]", FIT),
    "target": ("Training", "train = train.assign(ill=train.age % 2)", FIT),
}


@pytest.mark.parametrize("name", CHOICES)
def test_a_choice_is_an_open_risk_of_the_audit_and_the_card(notebook, name):
    topic, *cells = CHOICES[name]
    card = run(notebook, *cells, EVALUATE)
    assert topics(notebook, card) == {topic}
    assert all(f"Open risk ({topic.lower()})" in text for text in (repr(card), card._repr_html_()))


def test_a_formula_is_open_until_the_policy_names_it(notebook, tmp_path):
    card = run(
        notebook,
        "train, test = train.assign(dose=train.dose % 7), test.assign(dose=test.dose % 7)",
        FIT,
        EVALUATE,
    )
    report = zkp.report([*card], tmp_path / "report.html", policy=policy(notebook))
    assert report.audit.ok
    assert "! Features" in report.path.read_text()
    strict = policy(notebook, require={"accounted": True})
    (failure,) = zkp.audit(card, strict).failures
    strict["allow"]["formulas"] = [failure.detail.split("`")[-2]]
    assert zkp.audit(card, strict).ok


def test_a_formula_of_the_score_is_open(notebook):
    scored = run(
        notebook,
        FIT,
        "scored = test.assign(guess=(model.decision_function(test[f]) > 0.125).astype(int))",
        "scored.zkp.prove()\nscored.zkp.prove(zkp.confusion('ill', 'guess'))\nscored",
    )
    assert topics(notebook, lineage_receipts(scored)) == {"Predictions"}


def test_an_id_alone_does_not_account_for_trees(notebook):
    card = run(notebook, "model = RandomForestClassifier(2, max_depth=2).fit(train[f], train.ill)", EVALUATE)
    rule = {"id": card.model.id}
    assert topics(notebook, card, models={"model": rule}) == {"Model"}
    for features, expected in ((["dose", "age"], {"Features"}), (["age", "dose"], set())):
        rule |= {"fixed_before_test": True, "features": features}
        assert topics(notebook, card, models={"model": rule}) == expected
