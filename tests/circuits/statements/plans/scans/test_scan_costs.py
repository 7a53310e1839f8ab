"""What aggregates of many rows cost and disclose. Nothing is proven."""

from contextlib import nullcontext
from typing import NamedTuple

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.plans import building as b
from tests.stories.methods.conftest import method_from
from zkp_nb.circuits.plans.constraints import Balance, IsZero, Nonnegative
from zkp_nb.circuits.plans.statement import PlanStatement, table_fields
from zkp_nb.formats.plan.operators import Union
from zkp_nb.proving.bound_table import BoundTable, records_of, uncommitted
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan
from zkp_nb.proving.project.outputs import _with_public_types
from zkp_nb.proving.statements.plans.settings import (
    max_proof,
    publishing_values,
    strict_plans,
    withholding_choices,
)
from zkp_nb.proving.statements.plans.statement import Evaluation, evaluated
from zkp_nb.table.padding import pad
from zkp_nb.verification.disclosure.choices import describe_circuit_leaks

pytestmark = pytest.mark.slow("circuits")

ROWS = 1 << 17
"""More rows change no count for each row, and add little to a proof."""

PAY_GAP = """
pay = staff[~staff.on_leave].groupby("sex").hourly.agg(["mean", "median"])
gaps = [(1 - pay.loc["F", name] / pay.loc["M", name]) * 100 for name in ("mean", "median")]
out = pd.DataFrame({"measure": ["mean", "median"], "percent": gaps}).round(1)
"""
COUNTS = """
out = staff.groupby(["team", "sex"]).size().reset_index(name="n")
out["n"] = (out["n"].where(out["n"] > 7) / 5).round() * 5
"""
TOTALS = "out = staff.groupby('team').yearly.agg(['count', 'sum'])"
BRANCHES = """
totals = [staff[(staff.team == team) & (staff.age > 40)].yearly.sum() for team in "abcde"]
out = pd.DataFrame({"total": totals})
"""
RANGES = """
out = zkp.sql(
    "SELECT sum(yearly * grade) AS total FROM staff "
    "WHERE day BETWEEN 300 AND 700 AND age BETWEEN 30 AND 40 AND grade < 5"
)
"""
RANGES_IN_PANDAS = """
kept = staff[staff.day.between(300, 700) & staff.age.between(30, 40) & (staff.grade < 5)]
out = pd.DataFrame({"total": [(kept.yearly * kept.grade).sum()]})
"""
LARGEST = "out = pd.DataFrame({'n': [staff.groupby('age').size().max()]})"


def staff_table(rows):
    random = np.random.default_rng(0)
    limits = {"age": 60, "grade": 10, "day": 2500, "yearly": 10**7}
    return pd.DataFrame({name: random.integers(0, limit, rows) for name, limit in limits.items()}).assign(
        sex=random.choice([*"FM"], rows),
        team=random.choice([*"abcde"], rows),
        hourly=random.integers(1000, 30_000, rows) / 100,
        on_leave=random.random(rows) < 0.05,
    )


class Cost(NamedTuple):
    """Fractions and witness cells are those of each source row. An inverse counts as a cell."""

    fractions: int
    cells: int
    proofs: list[int]
    disclosed: str


@pytest.fixture(scope="module")
def staff():
    return bind_frames({"staff": staff_table(ROWS)})["staff"]


@pytest.fixture
def cost_of(tmp_path, staff):
    def measure(code, *, is_padded=False):
        staff_table(200).to_parquet(tmp_path / "staff.parquet")
        plan = method_from(tmp_path, f"staff = pd.read_parquet('staff.parquet')\n{code}").outputs["out"].plan
        source = staff
        if is_padded:
            table = pad(staff.table, ROWS)
            record = uncommitted(table, "staff").record.model_copy(update={"version": 6})
            source = BoundTable(record.id, record, table)
        output = uncommitted(
            _with_public_types(evaluate_plan(plan, {"staff": source}).table, [source]), "out"
        )
        with strict_plans(), publishing_values(), withholding_choices() if is_padded else nullcontext():
            circuit, ordered_by = evaluated(plan, {"staff": source}, output)
        evaluation = Evaluation.of(circuit, ordered_by, output.source, max_proof())
        witnesses = [uncommitted(table, "witness") for table in evaluation.witnesses]
        statement = PlanStatement(
            inputs=(source.dataset_id,),
            outputs=(output.dataset_id,),
            witnesses=tuple(table.dataset_id for table in witnesses),
            plan=plan,
            **table_fields(plan, {"staff": source.source}, output.source) | evaluation.fields,
        )
        records = records_of(source, output, *witnesses)
        inverses = sum(isinstance(it, IsZero) and it.rows == ROWS for it in circuit.constraints)
        return Cost(
            sum(map(count_fractions, circuit.constraints)),
            len(circuit.witness_types.get(ROWS, ())) + inverses,
            [program.proof_bytes for program in statement.programs(records)],
            "\n".join(
                describe_circuit_leaks(statement, records, {key: it.name for key, it in records.items()})
            ),
        )

    return measure


def count_fractions(constraint):
    if isinstance(constraint, Balance):
        return sum(side.rows == ROWS for side in constraint.summed_sides)
    return (
        -(-constraint.width // 16) if isinstance(constraint, Nonnegative) and constraint.rows == ROWS else 0
    )


@pytest.mark.parametrize(
    ("code", "fractions", "cells", "most_bytes"),
    [(PAY_GAP, 4, 3, 5376), (BRANCHES, 3, 11, 4096), (RANGES, 4, 6, 2048)],
    ids=["pay gap", "five filters", "three ranges"],
)
def test_the_cost_of_a_row(cost_of, code, fractions, cells, most_bytes):
    cost = cost_of(code)
    assert (cost.fractions, cost.cells) == (fractions, cells)
    assert sum(cost.proofs) <= most_bytes


def test_the_windows_of_its_factors_show_that_a_product_in_pandas_does_not_overflow(cost_of):
    """SQL needs no check, since its integers do not wrap around."""
    checked = cost_of(RANGES_IN_PANDAS)
    assert checked.fractions == cost_of(RANGES).fractions
    assert sum(checked.proofs) <= 2048


def test_a_published_count_and_sum_is_one_short_proof(cost_of):
    assert cost_of(TOTALS)[:3] == (3, 0, [960])


@pytest.mark.parametrize(
    "code",
    [
        "out = zkp.sql('SELECT max(grade) AS m FROM staff')",
        "out = zkp.sql('SELECT count(*) AS n FROM staff WHERE age > 20 AND grade > 2 AND grade < 7')",
        "out = zkp.sql('SELECT count(*) AS n FROM (SELECT grade FROM staff GROUP BY grade)')",
        "out = staff.groupby('grade').age.agg(['count', 'sum'])",
    ],
    ids=["maximum", "ranges", "hidden groups", "few values"],
)
def test_a_short_proof_is_not_traded_for_speed(cost_of, code):
    cost = cost_of(code)
    assert len(cost.proofs) == 1
    assert cost.proofs[0] <= 1024
    assert "combinations" not in cost.disclosed


def test_two_lookups_are_not_worth_a_table(cost_of):
    assert cost_of("out = staff.groupby('grade').age.mean()").fractions == 3


def test_suppressed_counts_of_a_padded_table(cost_of):
    assert cost_of(COUNTS, is_padded=True) == (1, 1, [1376], "")


@pytest.mark.parametrize(
    ("code", "fractions"),
    [(PAY_GAP, 4), (RANGES, 8), (RANGES_IN_PANDAS, 8)],
    ids=["pay gap", "three ranges", "three ranges in pandas"],
)
def test_capped_proofs_take_no_table(cost_of, monkeypatch, code, fractions):
    monkeypatch.setenv("ZKP_NB_MAX_PROOF_BYTES", "2048")
    cost = cost_of(code)
    assert cost.fractions == fractions
    assert max(cost.proofs) <= 2048


def test_the_bounds_are_disclosed(cost_of):
    assert "groups by it and any further keys is between 17 and 256" in cost_of(LARGEST).disclosed
    assert "257 to 4,096 combinations" in cost_of(BRANCHES).disclosed


def test_withheld_bounds_follow_from_the_types_alone(cost_of):
    by_age, by_flag = (cost_of(LARGEST.replace("age", key), is_padded=True) for key in ("age", "on_leave"))
    assert (by_age.disclosed, by_flag.disclosed) == ("", "")
    assert by_flag.fractions == 1 < by_age.fractions


def test_the_setup_for_withheld_bounds_is_foreseen():
    groups, tables = b.grouped(b.T, [b.K]), bind_frames({"t": pd.DataFrame({"k": [1, 2] * 2100})})
    plan = b.select(Union(inputs=(groups, groups)), b.K)
    assert [evaluate_plan(plan, tables, hides_groups=hides).most_rows for hides in (False, True)] == [
        32,
        8400,
    ]
