"""A method decides every tie in an order, by one rule."""

from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.alone_helpers import OUT, adopt, agree, folder, publish  # noqa: F401
from tests.stories.methods.running import LENIENT, zkp_in
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.expressions import rewrite
from zkp_nb.formats.plan.tie_breaks import with_tie_breaks, without_tie_breaks
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.evaluation.plans import evaluate
from zkp_nb.proving.planner.templates import whole_plan

STAFF = pd.DataFrame({"team": [*"dcbaadcba"], "pay": [5, 7, 7, 1, 2, 3, 3, 4, 7]})
WRITE = "t[['team']].to_csv('out/t.csv', index=False)"
POLARS = "import polars as pl\nrows = pl.read_csv('staff.csv')\nt = rows.{}.to_pandas()"
SQL = "import duckdb\nt = duckdb.sql('{}').df()"
JOBS = {
    "rows": ("t = staff.sort_values('pay', ascending=False).head(2)", "cb"),
    "last rows": ("t = staff.sort_values('pay').tail(2)", "ba"),
    "groups": ("t = staff.groupby('team', as_index=False).size().sort_values('size').head(2)", "bc"),
    "counts": ("t = staff.team.value_counts().head(3).reset_index()", "adc"),
    "no limit": ("t = staff.team.value_counts().reset_index()", "adcb"),
    "two sorts": ("t = staff.sort_values('team').sort_values('pay', ascending=False).head(2)", "ab"),
    "polars": (POLARS.format("group_by('team').len().sort('len', descending=True).head(3)"), "abc"),
    "polars top": (POLARS.format("group_by('team').len().top_k(2, by='len').sort('team')"), "ab"),
    "sql": (SQL.format("SELECT team, avg(pay) FROM staff GROUP BY team ORDER BY count(*) LIMIT 2"), "bc"),
    "sql window": (
        SQL.format("SELECT team FROM staff QUALIFY row_number() OVER (ORDER BY pay DESC) < 3 ORDER BY team"),
        "ab",
    ),
}


@pytest.fixture(autouse=True)
def staff(folder):  # noqa: F811
    STAFF.to_csv("staff.csv", index=False)


@pytest.mark.slow("methods")
@pytest.mark.parametrize("job", JOBS)
def test_a_run_publishes_the_order_of_the_method(job):
    code, teams = JOBS[job]
    method = agree(code, WRITE)
    assert "".join(evaluate(method.outputs["t"], {"staff": STAFF}).team) == teams
    adopt(method)
    publish(method, "job.py")
    assert "".join(pd.read_csv(OUT).team) == teams


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize("teams", ["acd", "adb"])
def test_another_order_of_the_ties_has_no_proof_that_passes(teams, prove_plan):
    method = agree(JOBS["counts"][0], "t[['team']].to_csv('out/out.csv', index=False)")
    plan, out = method.outputs["out"].plan, pd.DataFrame({"team": [*teams]})
    with pytest.raises(zkp.ZkpError):
        prove_plan(plan, out, staff=STAFF)
    receipt = prove_plan(without_tie_breaks(plan), out, staff=STAFF)
    audit = zkp.audit(receipt, {"allow": LENIENT["allow"] | {"weak": True}}, method=method)
    assert any("first step that differs" in finding.detail for finding in audit.failures)


@pytest.mark.slow("methods")
@pytest.mark.parametrize("job", ["groups", "no limit"])
def test_a_script_published_by_itself_passes_methods_of_both_versions(job):
    method = agree(JOBS[job][0], WRITE)
    old = Method(
        version=1,
        name="old",
        sources={"staff": MethodSource(columns=method.sources["staff"].columns)},
        outputs={"t": Template(plan=without_tie_breaks(method.outputs["t"].plan))},
    )
    zkp_in(Path.cwd(), "run", "--publish", "out/t.csv", "job.py")
    for agreed in (method, old):
        assert not zkp.audit(Path("out"), LENIENT, method=agreed).failures


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(("team", "is_reversed"), [("a", False), ("c", True)])
def test_a_prover_cannot_pick_the_tie_break_of_a_query_or_an_old_method(team, is_reversed, prove_plan):
    def choose(node):
        return (
            node.model_copy(update={"descending": is_reversed})
            if getattr(node, "breaks_ties", False)
            else node
        )

    query, schemas = "SELECT team FROM staff ORDER BY pay DESC LIMIT 1", {"staff": [*STAFF]}
    plan = whole_plan(plan_of(query, schemas), schemas)
    source = MethodSource(columns={"team": "string", "pay": "number"})
    old = Method(version=1, name="old", sources={"staff": source}, outputs={"out": Template(plan=plan)})
    receipt = prove_plan(
        rewrite(with_tie_breaks(plan, schemas), choose), pd.DataFrame({"team": [team]}), staff=STAFF
    )
    verdicts = zkp.verify(receipt, query=query).ok, zkp.audit(receipt, LENIENT, method=old).ok
    assert verdicts == (not is_reversed, not is_reversed)
