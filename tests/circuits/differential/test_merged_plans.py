"""Random plans have the same results when they are merged as each has alone."""

from contextlib import suppress

import pytest

from tests.circuits.differential.choices import TYPES
from tests.circuits.differential.generator import Generator
from zkp_nb.errors import ZkpError
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan, read_plans, result_of
from zkp_nb.proving.planner.rewriting import pruned
from zkp_nb.proving.planner.templates import whole_plan


def draw_plans(seed):
    """Some queries on the same tables, each also reduced to single columns, with their results."""
    generator = Generator(seed)
    frames = {name: generator.table() for name in "tu"}
    schemas = {name: frame.column_names for name, frame in frames.items()}
    kinds = {
        name: {field.name: TYPES[field.type].kind for field in frame.schema} for name, frame in frames.items()
    }
    tables = bind_frames(frames)
    results = {}
    for _ in range(5):
        with suppress(ZkpError):
            whole = whole_plan(plan_of(generator.query(), schemas, kinds), schemas)
            for plan in (whole, *(pruned(whole, [column.name], schemas) for column in whole.columns[:2])):
                results[plan] = evaluate_plan(plan, tables)
    return tables, results


@pytest.mark.slow("differential", one_in=36)
@pytest.mark.parametrize("seed", range(48))
def test_merging_changes_no_result(seed):
    tables, alone = draw_plans(seed)
    together = read_plans(
        {plan: plan for plan in alone},
        tables,
        lambda lowered: (result_of(lowered), len(lowered.lowering.members)),
    )
    assert any(members > 1 for _, members in together.values())
    for plan, (result, _) in together.items():
        assert result.columns == alone[plan].columns
        for row, expected in zip(result.table.to_pylist(), alone[plan].table.to_pylist(), strict=True):
            assert row == {
                name: pytest.approx(cell, rel=1e-9, abs=1e-9) if isinstance(cell, float) else cell
                for name, cell in expected.items()
            }
