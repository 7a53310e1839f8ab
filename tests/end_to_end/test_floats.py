"""Facts and plans about floats, with nothing declared."""

from __future__ import annotations

import re

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.errors import StatementError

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


def test_a_plan_states_its_tolerance_to_both_verifiers(local):
    result = pd.DataFrame({"score": np.log(PEOPLE.bmi) / np.sqrt(PEOPLE.risk)})
    claim = zkp.query("SELECT ln(bmi) / sqrt(risk) AS score FROM people", people=PEOPLE)
    receipt = local.prove(result, [claim], name="scores")
    assert "is the result (score to within 1e-8) of" in receipt.sentence
    assert all(zkp.verify(receipt, verifier=each).ok for each in ("native", "reference"))
