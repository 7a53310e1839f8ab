"""`zkp.evaluate`, its model card, and the warning about columns without a proven origin."""

from __future__ import annotations

import re

import pytest

import zkp_nb as zkp
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.views.cards import NOTES_TYPE, receipt_bundle

pytestmark = pytest.mark.slow("workflows")

pytest.importorskip("sklearn")

DATA = """
import numpy as np, pandas as pd, polars as pl, zkp_nb as zkp
from sklearn.linear_model import Ridge
from sklearn.model_selection import train_test_split
from sklearn.neighbors import KNeighborsClassifier
from sklearn.tree import DecisionTreeClassifier
draw = np.random.default_rng(0)
visits = pd.DataFrame({"id": range(96), "age": draw.integers(18, 90, 96), "sex": ["f", "m"] * 48})
visits["days"] = visits.age / 10 + draw.normal(0, 2, 96)
visits["ill"] = (visits.days > 5.5).astype(int)
"""
SPLIT = "train, test = train_test_split(visits, test_size=0.5, random_state=1)"
TREE = "model = DecisionTreeClassifier(max_depth=2).fit(train[['age']], train.ill)"
UNPROVEN = "No proof shows where"


def run(notebook, *cells):
    return [notebook.run(cell) for cell in (DATA, *cells)][-1]


def text_of(html):
    return " ".join(re.sub(r"<style>.*?</style>|<[^>]+>", " ", html).split())


def test_the_rates_by_group_are_those_of_the_real_model(notebook):
    card = run(notebook, SPLIT, TREE, "zkp.evaluate(model, test, 'ill', train=train, key='id', by='sex')")
    test = notebook.run("test.assign(guess=model.predict(test[['age']]))")
    assert card.results["accuracy"] == (test.guess == test.ill).mean()
    assert card.overlap.sentence == "No id of `test` occurs in `train`, nulls aside."
    assert zkp.trace(card).came_from("model predictions", "visits", models=["model"]).exact
    shown = text_of(card._repr_html_())
    assert "selection rate true positive rate false positive rate" in shown
    for sex, rows in test.groupby("sex"):
        printed = re.search(rf"{sex} {len(rows)} ([\d.]+)% ([\d.]+)% ([\d.]+)%", shown).groups()
        rates = [part.guess.mean() for part in (rows, rows[rows.ill == 1], rows[rows.ill == 0])]
        assert [float(number) / 100 for number in printed] == pytest.approx(rates, abs=1e-4)
    assert "can have memorized them" in shown
    assert UNPROVEN not in shown


def test_a_ridge_regression_is_proven_with_its_training(notebook):
    fit = "model = Ridge(alpha=2.5).fit(train[['age']], train.days)\npinned = zkp.commit_model(model, 'release')"
    card = run(notebook, SPLIT, fit, "zkp.evaluate(model, test, 'days', train=train, by='sex')")
    errors = notebook.run("model.predict(test[['age']]) - test.days")
    assert card.results["rmse"] == pytest.approx((errors**2).mean() ** 0.5)
    assert card.results["mae"] == pytest.approx(errors.abs().mean())
    assert card.model.id == notebook.run("pinned.id")
    assert "Its gradient is within 0.000001 standard errors of zero on rows drawn from `train`." in str(card)
    (training,) = (receipt for receipt in card if "alpha = 2.5" in receipt.sentence)
    assert training.verify(verifier="reference").ok
    assert not any("not proven" in note for receipt in card for note in receipt.notes.withheld)
    card.save("receipts")
    assert card.metrics.index in [receipt.index for receipt in card]
    policy = {"allow": {"untrusted_setup": True}, "models": {"release": {"trained_on": "train"}}}
    claim = {"kind": "prediction-errors", "tables": "release predictions", "rounding": 1e-6}
    policy["claims"] = [claim | {"results": {"rmse": {"max": 3}}}]
    assert zkp.audit("receipts", policy).failures == ()
    leaky = notebook.run(
        "leaky = Ridge().fit(visits[['age']], visits.days)\nzkp.evaluate(leaky, test, 'days')"
    )
    failures = zkp.audit(leaky, {"allow": policy["allow"]}).failures
    assert [finding.rule for finding in failures] == ["leakage"]


@pytest.mark.parametrize(
    ("cells", "sources"),
    [
        ([SPLIT, TREE, "zkp.evaluate(model, test[['age']], test.ill, by=test.sex)"], "`visits`"),
        (
            [
                "A, B, a, b = train_test_split(visits[['age']].to_numpy(), visits.ill.to_numpy(), random_state=3)",
                "for model in [DecisionTreeClassifier(max_depth=2)]:\n  card = zkp.evaluate(model.fit(A, a), B, b)",
                "card",
            ],
            "`visits`",
        ),
        (
            [
                "table = pl.DataFrame({'age': draw.integers(0, 50, 40), 'ill': draw.integers(0, 2, 40)})",
                "model = DecisionTreeClassifier(max_depth=2).fit(table.select('age'), table['ill'])",
                "zkp.evaluate(model, table.filter(pl.col('age') > 10), 'ill')",
            ],
            "`table`",
        ),
    ],
    ids=["expressions", "arrays", "polars"],
)
def test_arguments_are_followed_to_their_sources(notebook, cells, sources):
    card = run(notebook, *cells)
    assert str(card).splitlines()[0].endswith("[proven]")
    assert str(card).endswith(f"Sources: {sources}, as committed.")


def test_a_stratified_split_makes_the_card_weak(notebook):
    split = "A, B, a, b = train_test_split(visits[['age']], visits.ill, stratify=visits.ill)"
    card = run(
        notebook, split, "model = DecisionTreeClassifier(max_depth=1).fit(A, a)", "zkp.evaluate(model, B, b)"
    )
    assert "[proven, weak]\nWeak: How the rows of `visits` are split is not proven" in str(card)
    assert str(card).endswith("Sources: `visits`, as committed.")


def test_unproven_predictions_are_named_before_the_numbers(notebook):
    fit = "model = KNeighborsClassifier().fit(train[['age']], train.ill)"
    card = run(notebook, SPLIT, fit, "zkp.evaluate(model, test, 'ill')")
    assert card.model is None
    assert f"[asserted]\n{UNPROVEN} prediction of `model predictions` came from." in str(card)

    notebook.run("scored = test.assign(guess=model.predict(test[['age']]))")
    assert (
        "ill and guess of"
        in notebook.run("scored.zkp.prove(zkp.confusion('ill', 'guess'))").notes.unproven[0]
    )
    notebook.run("scored.zkp.prove()\nolder = scored[scored.age > 30]\nolder.zkp.prove()")
    bundle = receipt_bundle(notebook.run("older.zkp.prove(zkp.confusion('ill', 'guess'))"))
    shown = text_of(bundle["text/html"])
    assert shown.index(f"{UNPROVEN} guess of older came from") < shown.index("% accuracy")
    assert UNPROVEN in bundle[NOTES_TYPE]["notes"][0]
    assert "guess of" in notebook.run("older.zkp.prove(zkp.sum('guess'))").notes.unproven[0]
    for frame in ("older", "visits"):
        assert notebook.run(f"{frame}.zkp.prove(zkp.mean('age'))").notes.unproven == ()


def test_arguments_that_do_not_fit_are_refused(notebook):
    run(notebook, SPLIT, TREE)
    for arguments, message in {
        "model, test, 'sick'": "no column sick",
        "model, test, test.ill[:5]": r"shape \(5,\)",
        "model, test, 'ill', by='ill'": "Two columns",
        "model, test, 'ill', positive=7": "not a class",
        "model, test, 'ill', key='id'": "Pass train=",
        "model, test.age, 'ill'": "is a Series",
        "model, test[['sex', 'ill']], 'ill'": "cannot predict",
        "Ridge(), test, 'ill'": "cannot predict",
    }.items():
        with pytest.raises(StatementError, match=message):
            notebook.run(f"zkp.evaluate({arguments})")
    with pytest.raises(StatementFalse, match="48 rows of `test` are also in `visits`"):
        notebook.run("zkp.evaluate(model, test, 'ill', train=visits)")
