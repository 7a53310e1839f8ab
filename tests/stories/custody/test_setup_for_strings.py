import pandas as pd

from tests.compatibility.plan_cases import T, select
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan
from zkp_nb.proving.statements.plans.settings import strict_plans
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.table import from_frame


def test_the_rows_that_string_functions_need_are_foreseen():
    tables = bind_frames({"t": pd.DataFrame({"s": [f"note {row:030}" for row in range(20)]})})
    plan = select(T, out="(length (upper s))")
    result = evaluate_plan(plan, tables, runs_deferred=True)
    with strict_plans():
        circuit, _ = evaluated(plan, tables, uncommitted(from_frame(result.table), "out"))
    assert evaluate_plan(plan, tables).most_rows < result.most_rows == max(circuit.witness_types)
