"""A run publishes the method's own values, with or without a script, and `make` rehearses that."""

import re
import runpy
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.alone_helpers import (
    OUT,
    adopt,
    agree,
    attempt,
    folder,  # noqa: F401
    publish,
    write_script,
)
from tests.stories.methods.conftest import staff_table
from tests.stories.methods.running import LENIENT, zkp_in
from zkp_nb.circuits.plans import circuit
from zkp_nb.frontends.python.script import Script
from zkp_nb.notebook import session
from zkp_nb.stories.methods.making.scripts import ScriptRefused, make_method

TOTALS = "t = staff.groupby('sex').pay.sum()"
COUNTS = "t = staff.groupby('sex').pay.count()"
JOBS = {
    "means": "t = staff.groupby('sex').pay.agg(['mean', 'median', 'std']).round(2)",
    "pivot": "t = pd.crosstab(staff.team, staff.pay > 5000)",
    "times": "day = pd.to_datetime(staff.day)\n"
    "t = staff.assign(day=day, wait=day - pd.Timestamp('2023-01-01 12:30')).groupby('sex')[['day', 'wait']].max()",
    "no rows": "t = staff[staff.pay < 0].groupby('sex').pay.sum()",
    "regression": "import statsmodels.formula.api as smf\nfit = smf.ols('pay ~ grade + sex', staff).fit()\n"
    "t = pd.DataFrame({'b': fit.params, 'p': fit.pvalues}).round(3)",
}


@pytest.mark.slow("methods")
@pytest.mark.parametrize("job", JOBS)
def test_a_method_writes_the_bytes_of_its_script(job):
    if job == "regression":
        pytest.importorskip("statsmodels")
    method = agree(JOBS[job])
    runpy.run_path("job.py")
    expected = OUT.read_text()
    adopt(method)
    assert publish(method, "job.py") == ""
    assert OUT.read_text() == expected
    for file in (*OUT.parent.iterdir(), Path("job.py")):
        file.unlink()
    publish(method)
    assert OUT.read_text() == expected


@pytest.mark.slow("methods")
def test_a_workbook_has_a_receipt_for_each_sheet():
    sheets = """with pd.ExcelWriter('out/b.xlsx') as book:
        t.to_excel(book, sheet_name='one')
        (2 * t).to_excel(book, sheet_name='two')"""
    adopt(method := agree(TOTALS, sheets))
    publish(method)
    assert len([*OUT.parent.glob("*.zkp")]) == 2
    assert pd.read_excel("out/b.xlsx", "two", engine="openpyxl").pay.sum() == 2 * staff_table().pay.sum()
    assert "b.xlsx was rewritten" in publish(method, "job.py")


@pytest.mark.slow("methods")
def test_a_query_without_an_order_is_sorted_by_its_values():
    Path("job.sql").write_text("COPY (SELECT count(*) AS n, team FROM staff GROUP BY team) TO 'out/t.csv'")
    method = make_method(Script("job.sql", Path.cwd(), ("staff.csv",)), check=False).method
    adopt(method)
    publish(method)
    assert pd.read_csv(OUT).n.tolist() == staff_table().groupby("team").size().tolist()


def test_a_table_that_breaks_the_rule_is_not_written(monkeypatch):
    monkeypatch.setenv("ZKP_NB_OUTPUTS_ONLY", "1")
    adopt(method := agree(COUNTS))
    assert "does not meet the output rule" in attempt(method, rule="threshold=40").outputs[0].reasons[0]
    assert not [*OUT.parent.iterdir()]
    publish(method, rule="acro")
    assert "output rule is proven" in str(zkp.audit("out", LENIENT))


@pytest.mark.slow("methods")
def test_a_tie_of_floats_gets_the_value_of_the_method():
    Path("staff.csv").write_text("sex,pay\nF,17.75\nM,20\n")
    method = agree("t = ((1 - staff.groupby('sex').pay.median() / 20) * 100).round(1)", check=True)
    runpy.run_path("job.py")
    assert "11.3" in OUT.read_text()
    assert "t.csv was rewritten" in publish(method, "job.py")
    assert "11.2" in OUT.read_text()


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize("has_method", [True, False])
def test_an_unrounded_quotient_is_its_nearest_float(has_method):
    Path("staff.csv").write_text("sex,pay\nF,0.1\nF,0.2\nM,1\n")
    method = agree("t = staff.groupby('sex').pay.sum() / 3")
    if has_method:
        assert "rewritten" in publish(method, "job.py")
    else:
        zkp_in(Path.cwd(), "run", "--publish", OUT, "job.py")
        assert zkp.audit("out", LENIENT, method=method).ok
    assert OUT.read_text() == "sex,pay\nF,0.1\nM,0.3333333333333333\n"


@pytest.mark.slow("methods")
def test_the_method_and_the_audit_name_the_bounds():
    Path("staff.csv").write_text("sex,pay\nF,1\nF,2\nM,1\nM,1\n")
    method = agree("t = staff.groupby('sex').pay.agg(['sum', 'std'])")
    assert (
        "Not exact in t: std. Such numbers are proven within a small tolerance, and one within 1e-9"
        in str(method)
    )
    publish(method, "job.py")
    assert "bounds apply: std to within 1e-9 relative plus 1e-9" in str(
        zkp.audit("out", LENIENT, method=method)
    )


def test_an_unstable_sort_gets_the_order_of_the_method():
    method = agree("t = staff.sort_values('grade', kind='heapsort').head(5).set_index('team').pay")
    done = attempt(method, "job.py")
    assert done.code == 0
    assert "unstable sort" in done.trouble
    assert {*pd.read_csv(OUT).pay} == {*staff_table().query("grade == 1").pay.head(5)}


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("change", "words"),
    [
        ("t['M'] += 1", r"row 2, column pay\. The method computes that column in .*step 2 \(job.py:3\)"),
        ("t = t.head(1)", r"number of rows\. Its rows come from .*job.py:3"),
        ("t = t.rename('wage')", r"the columns\. The method outputs pay and sex in step"),
    ],
)
def test_a_difference_names_its_place_and_no_value(change, words):
    method = agree(TOTALS)
    write_script(f"{TOTALS}\n{change}")
    (reason,) = attempt(method, "job.py").outputs[0].reasons
    assert re.search(f"`t` is not what the method gives.*{words}", reason)
    assert not re.search(r"\d\d", reason)
    assert session.project().ledger.size == 0


def test_the_rule_is_rehearsed_without_the_check():
    with pytest.raises(ScriptRefused, match=r"job.py:4.*does not meet the output rule"):
        agree(COUNTS, rule="opensafely")


def test_constraints_are_counted_without_the_check(monkeypatch):
    monkeypatch.setattr(circuit, "MAX_SHARED_CONSTRAINTS", 3)
    with pytest.raises(ScriptRefused, match="more than 3 constraints"):
        agree(TOTALS)


@pytest.mark.slow("methods")
def test_a_run_fails_if_its_audit_would(monkeypatch):
    method = agree(TOTALS)
    monkeypatch.setattr(
        "zkp_nb.stories.methods.proving.publishing.write_output_file",
        lambda *_, **__: OUT.write_text("sex,pay\nF,1\nM,1\n"),
    )
    done = attempt(method, "job.py")
    assert done.code == 1
    assert "The audit of these outputs fails." in done.trouble


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize("writing", ["to_parquet('out/t.parquet')", "to_csv('out/t.csv.gz')"])
def test_a_binary_file_published_without_its_method_passes_it(writing):
    method = agree(TOTALS, f"t = t.to_frame()\nt.{writing}")
    zkp_in(Path.cwd(), "run", "--publish", "out", "job.py")
    assert not zkp.audit("out", LENIENT, method=method).failures
