"""Facts and plans about floats, with nothing declared."""

from __future__ import annotations

import re

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.circuits.plans.floats import compact
from zkp_nb.errors import StatementError, StatementFalse

_RANDOM = np.random.default_rng(38)
PEOPLE = pd.DataFrame(
    {
        "bmi": _RANDOM.normal(25, 4, 30),
        "dose": _RANDOM.normal(0, 0.01, 30).astype(np.float32),
        "risk": _RANDOM.random(30),
        "arm": ["a", "b"] * 15,
    }
)
PEOPLE.loc[3, "bmi"] = np.nan


@pytest.fixture
def local(tmp_path):
    project = zkp.Project(tmp_path / "local")
    yield project
    project.close()


def test_the_mean_of_a_filtered_frame(project):
    project.commit(PEOPLE, "people")
    heavy = PEOPLE[PEOPLE.bmi > 24]
    receipt = project.prove(heavy, [zkp.mean("bmi")], name="heavy", parents=PEOPLE)
    assert f"{heavy.bmi.mean():.9g}"[:-1] in receipt.sentence
    assert "bmi rounded to the nearest multiple of 0.0000000001" in receipt.sentence
    verdict = zkp.verify(receipt)
    assert verdict.ok
    assert not verdict.assumptions


@pytest.mark.parametrize(
    ("claim", "expected"),
    [
        (zkp.sum("bmi"), PEOPLE.bmi.sum()),
        (zkp.variance("dose"), PEOPLE.dose.astype(float).var()),
        (zkp.weighted_mean("risk", "bmi"), (PEOPLE.bmi * PEOPLE.risk).sum() / PEOPLE.dropna().risk.sum()),
        (zkp.skewness("bmi"), PEOPLE.bmi.skew()),
        (zkp.kurtosis("risk"), PEOPLE.risk.kurt()),
        (zkp.correlation("bmi", "risk"), PEOPLE.bmi.corr(PEOPLE.risk)),
        (zkp.quantile("bmi", 0.3), PEOPLE.bmi.quantile(0.3)),
        (zkp.regression("risk", "bmi"), np.polyfit(PEOPLE.dropna().bmi, PEOPLE.dropna().risk, 1)[0]),
        (zkp.prediction_errors("risk", "dose"), (PEOPLE.dose - PEOPLE.risk).mean()),
        (zkp.t_test("risk", "arm"), PEOPLE.risk[::2].mean()),
        (zkp.profile("bmi", "arm"), PEOPLE.bmi.std()),
        (zkp.share("bmi + risk > 25"), (PEOPLE.bmi + PEOPLE.risk > 25).sum()),
    ],
    ids=lambda each: getattr(each, "text", "").partition("(")[0],
)
def test_every_fact_takes_floats(local, claim, expected):
    with local.dry_run() as dry:
        sentence = dry.prove(PEOPLE, [claim], name="people").sentence
    numbers = [float(each.replace(",", "")) for each in re.findall(r"-?[0-9][0-9,]*(?:\.[0-9]+)?", sentence)]
    assert any(each == pytest.approx(expected, rel=1e-5) for each in numbers), sentence


@pytest.mark.parametrize(
    ("extreme", "message"), [(np.inf, "infinite values"), (1e300, "too large"), (1e-300, "too small")]
)
def test_a_column_without_a_decimal_copy_is_refused(local, extreme, message):
    with pytest.raises(StatementError, match=message), local.dry_run() as dry:
        dry.prove(pd.DataFrame({"x": [extreme, extreme / 3]}), [zkp.mean("x")])


def test_the_step_to_the_copy_is_proven_once(local):
    local.prove(PEOPLE, [zkp.mean("bmi")], name="people")
    local.prove(PEOPLE, [zkp.variance("bmi")])
    assert len([line for line in local.log() if "is exactly the result" in line.sentence]) == 1


def test_an_explicit_formula_takes_floats(local):
    out = PEOPLE.assign(load=PEOPLE.bmi * PEOPLE.risk - 2.5)
    with local.dry_run() as dry:
        dry.commit(PEOPLE, "people")
        assert (
            "load to within 1e-9 relative"
            in dry.prove(out, [zkp.derive(load="bmi * risk - 2.5")], parents=PEOPLE).sentence
        )
        with pytest.raises(StatementFalse):
            dry.prove(out, [zkp.derive(load="bmi * risk - 2.5000001")], parents=PEOPLE)
        with pytest.raises(StatementFalse):
            dry.prove(out.assign(arm="a"), [zkp.derive(load="bmi * risk - 2.5")], parents=PEOPLE)


@pytest.mark.parametrize("kind", ["regression", "two classes", "three classes", "margin", "tree"])
def test_predictions_from_floats(local, kind):
    pytest.importorskip("sklearn")
    from sklearn import compose, impute, linear_model, pipeline, preprocessing, tree

    numbers = pipeline.make_pipeline(impute.SimpleImputer(), preprocessing.StandardScaler())
    steps = compose.make_column_transformer(
        (numbers, ["bmi", "risk"]), (preprocessing.OneHotEncoder(), ["arm"])
    )
    last, y = linear_model.LogisticRegression(), (PEOPLE.risk > 0.5).astype(int)
    if kind == "regression":
        last, y = linear_model.Ridge(), PEOPLE.dose
    elif kind == "tree":
        last = tree.DecisionTreeClassifier(min_samples_leaf=10)
    elif kind == "three classes":
        steps, y = compose.make_column_transformer(("passthrough", ["risk"])), (PEOPLE.risk * 3).astype(int)
    model, method = pipeline.make_pipeline(steps, last).fit(PEOPLE, y), "predict"
    method = "decision_function" if kind == "margin" else method
    out, claim = (
        PEOPLE.assign(guess=getattr(model, method)(PEOPLE)),
        zkp.predicted("guess", model, method=method),
    )
    with local.dry_run() as dry:
        dry.commit(PEOPLE, "people")
        assert dry.prove(out, [claim], parents=PEOPLE).exact
        with pytest.raises(StatementFalse):
            dry.prove(out.assign(guess=out.guess.to_numpy()[::-1]), [claim], parents=PEOPLE)


def test_a_policy_says_what_rounding_of_floats_it_accepts(local, monkeypatch):
    monkeypatch.setattr(compact, "LARGE", 1)
    receipt = local.prove(PEOPLE, [zkp.mean("bmi")], name="people")
    assert zkp.verify(receipt, verifier="reference").ok

    def finding(least, **rounding):
        claim = {"tables": ["people"], "columns": ["bmi"], "results": {"mean": {"min": least}}, **rounding}
        return zkp.audit(receipt, {"allow": {"untrusted_setup": True}, "claims": [claim]}).findings[-1]

    assert finding(20, rounding=1e-10).ok
    assert not finding(30, rounding=1e-10).ok
    for refused in (finding(20), finding(20, rounding=1e-11)):
        assert not refused.ok
        assert "set rounding = 1e-10" in refused.detail


def test_a_plan_states_its_tolerance_to_both_verifiers(local):
    result = pd.DataFrame({"score": np.log(PEOPLE.bmi) / np.sqrt(PEOPLE.risk)})
    claim = zkp.query("SELECT ln(bmi) / sqrt(risk) AS score FROM people", people=PEOPLE)
    receipt = local.prove(result, [claim], name="scores")
    assert "is the result (score to within 1e-9 relative) of" in receipt.sentence
    assert all(zkp.verify(receipt, verifier=each).ok for each in ("native", "reference"))
