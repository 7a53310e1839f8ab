"""A chart that may not be the library's is left out, and its job goes on."""

from pathlib import Path

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.shown.notebooks import make, staff, statuses, write_notebook
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan
from zkp_nb.stories.custody.preflight import Trial
from zkp_nb.stories.methods.checks.review.reviewing import review_method
from zkp_nb.stories.methods.evaluation.bin_edges import bin_errors

TENTHS = staff(132).assign(pay=np.arange(132) % 11 / 10)
"""numpy puts 0.3, 0.6 and 0.7 below their edges."""

UNKNOWN_CHART = "df.groupby('desk').pay.mean().plot.bar(table=True);"


@pytest.mark.slow("methods")
def test_exactly_the_histograms_that_differ_from_numpys_are_found(tmp_path):
    method = make(tmp_path, "df.pay.hist(bins=30)").method
    plan = method.outputs["cell_2"].plan
    random = np.random.default_rng(0)
    outcomes = set()
    for divisor in (1, 10, 100, 7) * 4:
        pay = (np.arange(random.integers(2, 70)) + random.integers(-20, 20)) / divisor
        tables = bind_frames({"staff": pd.DataFrame({"pay": pay})})
        counts, edges = np.histogram(pay, 30)
        expected = np.column_stack([counts, edges[:-1]])[counts > 0]
        own = evaluate_plan(plan, tables).frame[["count", "bin from"]]
        differs = own.shape != expected.shape or not np.allclose(own, expected, atol=1e-5)
        assert bool(bin_errors(method, {"cell_2": plan}, tables)) == differs, pay
        outcomes.add(differs)
    assert outcomes == {True, False}


@pytest.mark.slow("methods")
def test_the_review_finds_other_bins_in_each_form_of_histogram(tmp_path):
    wrong = [
        "df.pay.hist()",
        "df[['age', 'pay']].hist(density=True)",
        "import seaborn as sns\nsns.histplot(df, x='pay', hue='sex', bins=10, stat='percent')",
        "for _, rows in df.groupby('sex'):\n    rows.pay.hist()",
        "sns.histplot(pd.concat([df, df]), x='pay')",
    ]
    right = ["df.pay.hist(bins=2)", "df.pay.hist(range=(0, 1))", "sns.histplot(df.age, discrete=True)"]
    method = make(tmp_path, *wrong, *right).method
    findings = review_method(method, {"staff": TENTHS}).findings
    failed = [finding.result for finding in findings if "edge of a bin" in str(finding)]
    assert failed == [*statuses(method)][: len(wrong)]


@pytest.mark.slow("methods")
def test_the_self_check_takes_no_other_bin_for_a_tie(tmp_path):
    made = make(tmp_path, "df.pay.hist()", "df.pay.hist(range=(0, 1))", dummy=TENTHS, check=True)
    assert [*statuses(made.method).values()] == ["unconfirmed", "confirmed"]
    assert "edge of a bin" in " ".join(made.report)


def test_a_notebook_whose_only_chart_is_left_out_is_refused_with_the_cause(tmp_path):
    with pytest.raises(zkp.ZkpError, match="A chart with this `table` is not supported"):
        make(tmp_path, UNKNOWN_CHART)


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "cells", [["df.pay.hist()", "len(df)"], ["df.pay.hist()"]], ids=["bins", "only bins"]
)
def test_the_job_goes_on(tmp_path, monkeypatch, cells):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "keys"))
    write_notebook(Path(), cells)
    key = zkp.create_key("custodian@example.org")
    agreement = zkp.agree("job.ipynb", by="Reader", custodians=key, rows=200, check=False)
    TENTHS.to_csv("staff.csv", index=False)
    result = zkp.prove_result(zkp.make_handover("staff.csv", agreement, on_findings="publish"))
    checked = zkp.check_result(result, agreement.id)
    assert checked.status == ("unconfirmed" if len(cells) == 1 else "confirmed")
    assert checked.summary.startswith("No figures" if len(cells) == 1 else "Confirmed")
    assert "cell_2" not in result.tables


@pytest.mark.slow("methods")
def test_a_calculated_value_on_an_edge_is_found(tmp_path):
    table = pd.DataFrame({"pay": [0, 0.57, 1], "age": [0, 2, 3]})
    assert np.histogram(table.pay * 100, [0, 57, 100])[0].tolist() == [2, 1]
    is_doubtful = {
        "(df.pay * 100).hist(bins=100)": True,
        "(df.pay * 100).hist(bins=[-1, 57, 101])": True,
        "(df.pay * 100).hist(bins=[57, 101])": True,
        "(df.age / 3).hist(bins=3, range=(0, 1))": True,
        "(df.pay * 100).hist(bins=10)": False,
        "(df.pay * 100).round(6).hist(bins=100)": False,
        "(df.age / 10).hist(bins=[0, 0.2, 1])": False,
        "df.pay.hist(bins=[0, 0.57, 1])": False,
        "df.pay.hist(bins=1)": False,
    }
    method = make(tmp_path, *is_doubtful, dummy=TENTHS).method
    plans = {name: template.plan for name, template in method.outputs.items()}
    errors = bin_errors(method, plans, bind_frames({"staff": table}))
    assert [name in errors for name in plans] == [*is_doubtful.values()]
    assert all("calculated value" in error.what for error in errors.values())


def test_a_histogram_that_cannot_be_left_out_is_warned_of(tmp_path):
    trial = Trial(make(tmp_path, "df.pay.hist()").method)
    trial.run({"staff": TENTHS})
    assert not trial.doubt_warnings(["cell_2"])
    (note,) = trial.doubt_warnings(())
    assert "`cell_2` may differ from the script" in note
