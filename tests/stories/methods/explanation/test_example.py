"""The README's pay gap as its approver sees it, and the worked example."""

import re
import shutil
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.compiler.conftest import DUMMY
from tests.stories.compiler.conftest import job as job
from tests.stories.methods.explanation.conftest import method_of, text_of
from zkp_nb.cli import run
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.explanation.outline import explain_outputs
from zkp_nb.stories.methods.checks.example import worked_example

DOCS = Path(__file__).parents[4] / "docs"


def test_the_pay_gap_reads_in_six_sentences_and_has_an_example(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(shutil.copytree(DOCS / "examples/pay_gap/union", tmp_path / "union"))
    assert run(["method", "make", "--no-check", "--example", "example.html", "pay_gap.py"]) == 0
    method = zkp.Method.read("pay_gap.method")
    assert len(explain_outputs(method)["gaps"].sentences) <= 6
    assert not re.search("CASE|max|part|position", text_of(method))
    printed = re.search(r"Output gaps:\n(  .*\n)+", capsys.readouterr().out)[0]
    assert printed in (DOCS / "methods.md").read_text("utf-8")

    assert run(["method", "show", "--steps", "pay_gap.method"]) == 0
    assert "\n  ".join(method.steps["gaps"]) in capsys.readouterr().out

    page = re.sub("(<[^>]*>)+", "|", Path("example.html").read_text("utf-8"))
    staff = pd.read_csv("payroll.csv").query("not on_leave")
    women, men = staff.groupby("sex").hourly_pay.mean()
    gap = (1 - women / men) * 100
    for text in (
        f"[staff]|{len(staff)}|",
        f"|{women:.10g}|",
        f"[mean_gap]|{gap:.10g}|",
        f"mean pay gap|{gap:.1f}|",
    ):
        assert text in page
    assert "The script (not proven)" in page
    assert "employee" not in page  # The method does not read that column.
    for private in ("17.48", "as a percentage"):
        assert private in page
        assert private not in Path("pay_gap.method").read_text("utf-8")


def test_the_example_shows_values_of_rows_beside_their_operands(job):
    made = job.make("df['cost'] = df.pay * df.hours\nout = df.pivot_table('cost', 'team', 'sex', 'max')")
    _, costs, groups, *_ = worked_example(made.method, made.dummies)
    assert costs.heads == ("`pay`", "`hours`", "[cost]")
    assert costs.rows == [(row.pay, row.hours, row.pay * row.hours) for row in DUMMY.head(8).itertuples()]
    assert len(groups.heads) == 3


def test_a_finished_method_has_no_example(tmp_path):
    with pytest.raises(MethodError, match="Leave out example="):
        zkp.agree(method_of("SELECT pay FROM staff"), by="Union", out=tmp_path / "a", example="a.html")
