"""`check_method` on methods that are written by hand, so that they can be wrong."""

import itertools
import json
import time
from unittest.mock import patch

import pandas as pd
import pytest

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.template import Template
from zkp_nb.frontends.python.script import Location, Script
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.planner.templates import whole_plan
from zkp_nb.stories.compiler.compilation import Compilation
from zkp_nb.stories.methods.checks.report import Outcome
from zkp_nb.stories.methods.checks.self_check import check_method, search
from zkp_nb.stories.methods.checks.self_check.generation import Generator

STAFF = pd.DataFrame({"sex": [*"FM"] * 10, "pay": range(20, 40), "day": ["2024-03-01", "2024-03-02"] * 10})
STAFF["code"] = ["7", "none"] * 10
COUNT = "SELECT count(*) AS n FROM staff"
AT_MOST_ONE_ZERO = "SELECT count(*) + coalesce((SELECT pay FROM staff WHERE pay = 0), 0) AS n FROM staff"
WRITE = "pd.DataFrame({'n': [n]}).to_csv('out.csv', index=False)"


@pytest.fixture
def check(tmp_path, shared_worker):
    def run(code, query=COUNT, write=WRITE, read="pd.read_csv('staff.csv')", script="job.py", **compiled):
        STAFF.to_csv(tmp_path / "staff.csv", index=False)
        cells = [f"import pandas as pd, polars as pl\ndf = {read}; n = len(df)", code, write]
        notebook = json.dumps({"cells": [{"cell_type": "code", "source": cell} for cell in cells]})
        (tmp_path / script).write_text(
            {"job.py": "\n".join(cells), "job.ipynb": notebook, "out.sql": code}[script]
        )
        schemas = {"staff": [*STAFF]}
        method = Method(
            name="job",
            sources={"staff": MethodSource(columns={"sex": "string", "pay": "number"})},
            outputs={"out": Template(plan=whole_plan(plan_of(query, schemas), schemas))},
        )
        return check_method(method, Script(script, tmp_path, ("staff.csv",)), Compilation(**compiled))

    return run


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    "count",
    [
        "df.pay.count()",
        "df.pay.astype(bool).sum()",
        "n - (df.pay > df.pay.round()).sum()",
        "n - (df.pay == 7777).sum()",
        "n - (df.sex == 'unknown').sum()",
        "n - (df.sex.nunique() < 2)",
        "n - (df.sex > 'я').sum()",
        "n - df.code.str.startswith('0').sum()",
        "n - (df.sex.value_counts() == 1).sum()",
        "n - (pd.to_datetime(df.day).dt.month.nunique() > 1)",
    ],
)
def test_it_finds_what_the_dummy_data_hide(check, count):
    (difference,) = check(f"n = {count}").differences
    assert difference.table.startswith("a table with")
    assert "row 1, column n" in difference.cause


@pytest.mark.slow("methods")
@pytest.mark.parametrize("read", ["pd.read_csv('staff.csv')", "pl.scan_csv('staff.csv').collect()"])
def test_the_example_is_the_row_at_the_threshold(check, read):
    (difference,) = check("n = (df['pay'] <= 11.5).sum()", f"{COUNT} WHERE pay < 11.5", read=read).differences
    assert difference.example[0] == "staff, 1 row:"
    assert difference.example[-1].endswith(",11.5")


@pytest.mark.slow("methods")
def test_a_right_method_passes_and_names_the_branch_that_never_ran(check):
    rare, never = Location("job.py", 4), Location("job.py", 6)
    report = check("if df.pay.hasnans:\n  pass\nif n < 0:\n  pass", branches=frozenset({rare, never}))
    assert (report.differences, report.unreached) == ((), (never,))
    assert report.outcomes == {"out": {Outcome.SAME: 24}}


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "code", ["assert df.pay.min() > 0", "if df.pay.hasnans: raise SystemExit", "df.sex.value_counts()['F']"]
)
def test_a_script_that_stops_differs_unless_its_line_may_fail(check, code):
    assert "at job.py:3 without writing it" in check(code).differences[0].cause
    report = check(code, fallible=frozenset({Location("job.py", 3)}))
    assert not report.differences
    assert "job.py:3" in report.notes[-1]


@pytest.mark.slow("methods")
def test_an_accident_in_a_library_is_a_note(check):
    report = check("pd.qcut(df.pay, 4)")
    assert not report.differences
    assert "ValueError" in report.notes[-1]


@pytest.mark.slow("methods")
def test_tables_that_fail_a_condition_do_not_count_and_cost_no_run(check, shared_worker):
    with patch.object(shared_worker, "run", wraps=shared_worker.run) as runs:
        report = check("assert (df.pay == 0).sum() <= 1", AT_MOST_ONE_ZERO)
    assert report.outcomes["out"][Outcome.CONDITION]
    assert report.outcomes["out"][Outcome.SAME] == 24
    assert runs.call_count == 1 + 24


@pytest.mark.slow("methods")
def test_a_refused_change_does_not_hide_the_others_in_its_table(check, monkeypatch):
    monkeypatch.setattr(search, "TABLES_BY_SIZE", ((0, 3),))
    (difference,) = check("n -= (df.sex.str.len() == 6).sum()", AT_MOST_ONE_ZERO).differences
    assert difference.table == "a table with new categories"


@pytest.mark.slow("methods")
def test_it_says_so_if_too_few_tables_meet_the_conditions(check, monkeypatch):
    monkeypatch.setattr(search, "TABLES_BY_SIZE", ((0, 4),))
    monkeypatch.setattr(search, "_CASES_PER_TABLE", 1)
    monkeypatch.setattr(Generator, "_has_free_header", lambda *_: False)
    changed = "sex IS DISTINCT FROM (CASE WHEN pay % 2 = 0 THEN 'F' ELSE 'M' END) OR pay IS NULL"
    unique = "(SELECT pay FROM staff GROUP BY pay HAVING count(*) > 1)"
    query = f"SELECT count(*) + 0 * coalesce((SELECT pay FROM staff WHERE {changed}), {unique}, 0) AS n FROM staff"
    report = check("", query)
    compared = report.outcomes["out"][Outcome.SAME]
    assert f"only {compared} of the 4 tables" in report.notes[0]


@pytest.mark.slow("methods")
def test_a_slow_machine_compares_as_many_tables(check, monkeypatch):
    monkeypatch.setattr(time, "process_time", itertools.count(step=1000).__next__)
    assert check("").outcomes == {"out": {Outcome.SAME: 24}}


@pytest.mark.slow("methods")
def test_floats_that_lose_digits_beside_the_largest_integer_are_no_difference(check):
    report = check("n += ((df.pay + 1.0) == df.pay * 1.0).sum()")
    assert report.outcomes["out"][Outcome.TIE]


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("arguments", "cause"),
    [
        ({"code": "1 / 0"}, "ZeroDivisionError"),
        ({"code": "", "write": ""}, "without writing it"),
        ({"code": "", "query": "SELECT count(*) + (SELECT pay FROM staff) AS n FROM staff"}, "Require that"),
    ],
)
def test_a_failure_on_the_dummy_data_has_its_own_cause(check, arguments, cause):
    (difference,) = check(**arguments).differences
    assert difference.table == "the dummy data"
    assert cause in difference.cause


@pytest.mark.slow("methods")
def test_a_print_that_raises_is_a_note(check):
    report = check("print(\n  df.sex.value_counts()['F'])")
    assert not report.differences
    assert "KeyError" in report.notes[0]


@pytest.mark.slow("methods")
def test_a_notebook_is_checked_unless_a_magic_may_matter(check):
    report = check("%matplotlib inline\ndisplay(df)\nassert df.pay.min() > 0", script="job.ipynb")
    assert "cell 2, line 3" in report.differences[0].cause
    with pytest.raises(ZkpError, match="cell 2, line 1: A magic"):
        check("%run other.py", script="job.ipynb")


@pytest.mark.slow("methods")
def test_a_query_keeps_its_types_but_gets_nulls(check):
    halves = "SELECT sum(trunc(pay / 2)) AS n FROM staff"
    assert check("SELECT sum(pay // 2) AS n FROM staff", halves, script="out.sql").outcomes == {
        "out": {Outcome.SAME: 24}
    }
    assert "nulls" in check("SELECT count(pay) AS n FROM staff", script="out.sql").differences[0].table


@pytest.mark.slow("methods")
def test_a_draft_that_an_accident_leaves_behind_is_not_compared(check):
    assert not check("df.to_csv('out.csv'); pd.qcut(df.pay, 4)").differences
