"""What test_rule_forgeries.py shares with other tests."""

from contextlib import closing

import duckdb
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.formats.output_rules.rewriting import Rewrite, split_plan_and_rule
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.formats.plan import operators as op
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.project.output_rules import fit_with_rule
from zkp_nb.proving.statements.plans.statement import evaluation_of
from zkp_nb.table import from_frame

PEOPLE = {
    "id": range(31),
    "k": [1] * 20 + [2] * 8 + [3] * 3,
    "x": range(100, 131),
    "flag": [1] * 31,
    "lone": [5] + [0] * 30,
    "edge": [100, 62] + [1] * 29,  # 90% of the first group
    "over": [100, -63] + [1] * 29,
    "tied": [82, 82] + [1] * 29,
}
FRAMES = {"t": pd.DataFrame(PEOPLE), "u": pd.DataFrame({"j": [3, 3, 3, 1], "y": [1, 2, 3, 4]})}
SCHEMAS = {name: [*frame] for name, frame in FRAMES.items()}
RULE = OutputRule(7, 5, 90)
ROUNDED = "round(count(*) / 5) * 5"
SAFE = f"CASE WHEN count(*) > 7 THEN {ROUNDED} END"
LARGE = "GROUP BY k HAVING count(*) > 7"


def plan_and_result(query):
    with duckdb.connect() as database:
        for name, frame in FRAMES.items():
            database.register(name, frame)
        return plan_of(query, SCHEMAS), database.sql(query).pl()


@pytest.fixture
def check(tmp_path):
    """Evaluates the constraints of a query under a rule, without making a proof."""

    def check(query, rule=RULE, change=lambda plan: plan):
        plan, result = plan_and_result(query)
        plan = change(plan)
        tables = {
            name: project.workspace.tables.bound_table(project.commit(FRAMES[name], name).id)
            for name in op.tables_of(plan)
        }
        output = uncommitted(from_frame(result), "out", tables["t"])
        evaluation_of(plan, tables, output)
        fit_with_rule(plan, rule, SCHEMAS, "out", lambda checked: evaluation_of(checked, tables, output))
        return split_plan_and_rule(Rewrite(plan, rule, SCHEMAS).plan, SCHEMAS) == (plan, rule)

    with closing(zkp.Project.open(tmp_path / "owner")) as project:
        yield check
