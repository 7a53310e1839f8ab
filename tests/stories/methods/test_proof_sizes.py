"""The sizes that a handover checks are those of the prover's circuit."""

from pathlib import Path

import pandas as pd

import zkp_nb as zkp
from zkp_nb.proving.evaluation.plans import bind_frames
from zkp_nb.proving.project.outputs import fit_plan
from zkp_nb.proving.statements.plans.settings import strict_plans
from zkp_nb.stories.methods.checks.rehearsal import _claim_of
from zkp_nb.stories.methods.checks.review.reviewing import traced_evaluation
from zkp_nb.stories.methods.checks.sizing.evaluated import proof_sizes

SCRIPT = """\
import pandas as pd
staff = pd.read_csv("staff.csv")
pd.DataFrame({"people": [len(staff)]}).to_csv("people.csv")
twice = pd.concat([staff, staff], ignore_index=True)
chosen = twice[twice["name"].str.strip().str.len() > 6]
pay = chosen.groupby("desk", as_index=False)["pay"].sum()
hours = chosen.groupby("team", as_index=False)["hours"].sum()
pay.merge(hours, left_on="desk", right_on="team").to_csv("both.csv")
"""


def test_a_plan_that_is_proven_alone_counts_its_repeated_steps(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    staff = pd.DataFrame({"name": [f"Name {row}" for row in range(900)], "pay": range(900)})
    staff = staff.assign(hours=staff.pay % 40, desk=staff.pay % 2, team=staff.pay % 3)
    staff.to_csv("staff.csv", index=False)
    Path("job.py").write_text(SCRIPT)
    method = zkp.make_method("job.py", check=False)
    tables = bind_frames({"staff": staff})
    evaluated = traced_evaluation(method, tables).evaluated(method.outputs)["both"]
    plan, sources, output = _claim_of("both", evaluated.result, tables)
    with strict_plans():
        witnesses = fit_plan(plan, sources, output.table).evaluate(output.table).witnesses
    needed = max(table.n_rows for table in witnesses)
    assert max(evaluated.lowered.lowering.table_sizes()) < needed
    assert max(proof_sizes(method, evaluated, tables)) == needed
