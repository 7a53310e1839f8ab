"""`zkp run --method` runs a script once and untraced, so any code that gives the method's result will do."""

import json

import pytest

import zkp_nb as zkp
from tests.stories.methods.running import LENIENT, zkp_in
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.template import Template
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.planner.templates import canonical_plan, whole_plan

pytestmark = pytest.mark.slow("methods")

READ = "import sys, pandas as pd\nstaff = pd.read_csv('staff.csv')\n"
TOTALS = "totals = staff.groupby('sex').pay.agg(pay='sum', top='max')\n"
WRITE = "totals.to_csv('out/totals.csv', columns=['pay'], index=False)\n"


@pytest.fixture
def run(tmp_path):
    def run_cells(*cells, script="job.py", version=2, code=0):
        schemas = {"staff": ["sex", "pay"]}
        plan = whole_plan(plan_of("SELECT sum(pay) AS pay FROM staff GROUP BY sex", schemas), schemas)
        Method(
            version=version,
            name="job",
            sources={"staff": MethodSource(columns={"sex": "string", "pay": "number"})},
            outputs={"totals": Template(plan=canonical_plan(plan, schemas))},
        ).save(tmp_path / "job.method")
        notebook = {"cells": [{"cell_type": "code", "source": cell} for cell in cells]}
        (tmp_path / script).write_text("".join(cells) if script == "job.py" else json.dumps(notebook))
        printed = zkp_in(tmp_path, "run", "--method", "job.method", script, code=code)
        assert code or zkp.audit(tmp_path / "out", LENIENT, method=tmp_path / "job.method").ok
        return printed

    (tmp_path / "out").mkdir()
    (tmp_path / "staff.csv").write_text("sex,pay\nF,1100\nM,2200\nF,3300\nM,4400\n")
    return run_cells


@pytest.mark.standard
def test_a_notebook_publishes_just_the_written_columns(run):
    cells = "%matplotlib inline", READ, f"%%time\n{TOTALS}", "display(f'tracer: {sys.gettrace()}')", WRITE
    assert run(*cells, script="job.ipynb").count("tracer: None") == 1


def test_another_result_is_refused_by_its_place_without_its_value(run, tmp_path):
    printed = run(READ, TOTALS, "totals.loc['M', 'pay'] += 1\n", WRITE, code=1)
    assert "row 2, column pay" in printed
    assert "660" not in printed
    assert not [*tmp_path.glob("out/*.zkp")]


def test_what_the_script_publishes_keeps_its_receipt(run, tmp_path):
    publish = "totals[['pay']].reset_index(drop=True).zkp.publish('out/totals.csv').save('own.zkp')"
    run(READ, TOTALS, publish)
    assert (tmp_path / "own.zkp").read_bytes() == (tmp_path / "out/totals.csv.zkp").read_bytes()


def test_a_method_of_version_1_is_not_run(run):
    assert "zkp agree" in run(READ, TOTALS, WRITE, version=1, code=1)


def test_an_unknown_magic_is_refused(run):
    assert "cell 2, line 1" in run(READ, "%run other.py", script="job.ipynb", code=1)


def test_a_column_that_may_be_suppressed_is_text_although_nothing_is(tmp_path):
    (tmp_path / "out").mkdir()
    (tmp_path / "staff.csv").write_text("sex,pay\n" + "F,1\nM,2\n" * 7)
    (tmp_path / "job.py").write_text(
        READ + "staff.groupby('sex').pay.count().apply(lambda n: '<=5' if n <= 5 else n).to_csv('out/n.csv')"
    )
    zkp_in(tmp_path, "method", "make", "job.py")
    zkp_in(tmp_path, "run", "--method", "job.method", "job.py")
    assert zkp.audit(tmp_path / "out", LENIENT, method=tmp_path / "job.method").ok
