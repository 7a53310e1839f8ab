"""Random plans over random tables with nulls: DuckDB's result is accepted, and refused once a cell is changed."""

from __future__ import annotations

import os
import random

import pandas as pd
import pytest

from tests.circuits.statements.plans.checking import check, run
from tests.circuits.statements.plans.random_plans_helpers import Draw
from zkp_nb.circuits.plans import joins, lowering
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.text import describe

SEEDS = range(1000 if os.environ.get("ZKP_NB_DEEP") else 90)


def changed(result: pd.DataFrame, draw: random.Random) -> pd.DataFrame:
    """One cell is null that was not, or has a value that no result has; an empty result gets a row."""
    result = (
        result.astype(object).where(result.notna(), None)
        if len(result)
        else result.reindex([0]).astype(object)
    )
    row, column = draw.randrange(len(result)), draw.randrange(result.shape[1])
    cell = result.iloc[row, column]
    is_number = isinstance(cell, (int, float)) and not isinstance(cell, bool)
    result.iloc[row, column] = cell + 1 if is_number else 12345 if pd.isna(cell) else None
    return result


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_random_plan(seed, monkeypatch):
    for module in (joins, lowering) if seed % 2 else ():
        monkeypatch.setattr(module, "SMALL", 0)  # The strategies for large tables.
    draw = Draw(seed)
    plan, _ = draw.plan(1 + seed % 5, is_top=True)
    result = run(describe(plan, {"x": "x", "y": "y"}), draw.frames)
    check(plan, draw.frames, result)
    with pytest.raises(StatementError):
        check(plan, draw.frames, changed(result, draw.random))
