"""A prover without its own checks moves one exact cell by one unit of its last digit."""

import io
import math
from decimal import Decimal

import pandas as pd
import pyarrow as pa
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans import forger as forging
from tests.circuits.statements.plans.strict_helpers import check_only_honest_witness_passes
from tests.stories.methods.alone_helpers import folder  # noqa: F401
from tests.stories.methods.exact_jobs.jobs import JOBS, csv_text, draw_people
from tests.stories.methods.exact_jobs.runs_helpers import agreed
from zkp_nb.circuits.plans import output
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate_plan, instantiate
from zkp_nb.proving.statements.plans.settings import strict_plans
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.proving.statements.plans.strict_types import with_strict_types
from zkp_nb.table import ColumnType, from_frame


class Forger(forging.Forger):
    is_strict = property(lambda _: True, lambda *_: None)


def moved_tables(table):
    for number, column in enumerate(table.columns):
        cells = column.to_pylist()
        for row, cell in enumerate(cells):
            for sign in (1, -1) if isinstance(cell, int | float | Decimal) else ():
                if isinstance(cell, float):
                    moved = math.nextafter(cell, sign * math.inf)
                else:
                    moved = cell + (
                        sign if isinstance(cell, int) else Decimal(sign).scaleb(-column.type.scale)
                    )
                yield table.set_column(
                    number, table.column_names[number], pa.array([*cells[:row], moved, *cells[row + 1 :]])
                )


def forgers(job, monkeypatch):
    """The plan, its honest witness, and one for each moved cell, with the honest choices and pairing of rows."""
    tables = bind_frames({"staff": pd.read_csv(io.StringIO(csv_text(draw_people(7))))})
    plan, inputs = instantiate(agreed(job)[0].outputs["t"], tables), {"staff": tables["staff"].table}
    result = evaluate_plan(plan, tables).table
    strings = {field.name: ColumnType.packed(1) for field in result.schema if field.type == pa.string()}
    decimals = {
        field.name: ColumnType.decimal(field.type.scale)
        for field in result.schema
        if pa.types.is_decimal(field.type)
    }
    true = with_strict_types(from_frame(result, types=strings | decimals), plan, tables)
    pairings, match_rows = [], output._match_rows
    monkeypatch.setattr(
        output, "_match_rows", lambda *args: pairings.append(match_rows(*args)) or pairings[-1]
    )
    with strict_plans():
        honest, _ = evaluated(plan, {"staff": committed(inputs["staff"], "staff")}, committed(true, "result"))
    monkeypatch.setattr(output, "_match_rows", lambda *_: pairings[-1])
    claims = (from_frame(table, types=true.types()) for table in (result, *moved_tables(result)))
    witnesses = (Forger(plan, inputs, claim, (), honest.choices, 4, honest.width) for claim in claims)
    return plan, next(witnesses), witnesses


@pytest.mark.parametrize("job", JOBS)
def test_every_moved_cell_breaks_a_constraint(job, monkeypatch):
    _, honest, forged = forgers(job, monkeypatch)
    assert honest.violated() == []
    assert {bool(witness.violated()) for witness in forged} == {True}


@pytest.mark.parametrize("job", JOBS)
def test_both_verifiers_refuse_a_moved_cell(job, monkeypatch):
    plan, honest, forged = forgers(job, monkeypatch)
    check_only_honest_witness_passes(plan, honest, next(forged), monkeypatch, honest_verifier="native")
