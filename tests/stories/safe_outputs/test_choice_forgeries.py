"""A prover that sets `withholds_choices`, and lies in a witness column, in a choice or in the result."""

from contextlib import suppress
from dataclasses import replace
from decimal import Decimal, localcontext
from itertools import product

import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.float_forgeries_helpers import (
    GADGETS,
    LIES,
    Liar,
    is_within_bound,
    value_of,
)
from zkp_nb.circuits.plans.circuit import DEFAULT_WIDTH, Circuit
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.errors import StatementError
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.bound_table import records_of, uncommitted
from zkp_nb.proving.statements.plans.settings import withholding_choices
from zkp_nb.proving.statements.plans.statement import evaluated, state_plan

VALUES = pd.DataFrame({"x": [1 / 3, 7 / 3, 22 / 7]})
RESULTS = {
    "avg(x)": (VALUES.x.mean(), VALUES.x.mean() * (1 + 3e-9)),
    "sum(floor(10 / (x + 1)) * 2) > 99": (False, True),
    "count(DISTINCT x * 3)": (3, 2),
}
"""A true and a false result."""


def liar_of(honest, tables, choices, lie=None):
    liar = Liar(tables, choices, honest.width, lie, honest)
    liar.withhold_choices(1, 1)
    return liar


@pytest.mark.parametrize("name", ["decode", "divide", "divide-approximation", "sqrt", "round_even", "floor"])
def test_no_lie_moves_a_value_beyond_its_error_bound(name):
    expr, cells, truth = GADGETS[name]
    table = committed(pd.DataFrame({"x": cells, "y": [1.5] * 3}))
    with localcontext(prec=200):
        truths = [truth(Decimal(cell), Decimal("1.5")) for cell in cells]
    honest = Circuit(DEFAULT_WIDTH, tables={table.dataset_id: table.table}, version=3)
    honest.withhold_choices(1, 1)
    value_of(honest, table, expr)
    plain, harmful = liar_of(honest, [table], honest.choices), 0
    assert is_within_bound(*value_of(plain, table, expr), truths)
    assert not plain.is_caught()
    columns = [at for at, wire in enumerate(plain.wires) if wire.rows == 3]
    for lie in product(columns, range(3), LIES[:3]):
        liar = liar_of(honest, [table], honest.choices, lie)
        if not is_within_bound(*value_of(liar, table, expr), truths):
            harmful += 1
            assert liar.is_caught(), lie
    assert harmful


@pytest.mark.parametrize("measure", RESULTS)
def test_no_nearby_choice_proves_a_false_result(measure):
    plan, table = plan_of(f"SELECT {measure} r FROM t", {"t": ["x"]}), committed(VALUES, "t")
    true, false = (committed(pd.DataFrame({"r": [value]}), "result") for value in RESULTS[measure])
    with withholding_choices():
        honest, _ = evaluated(plan, {"t": table}, true)
    assert honest.withholds_choices

    def is_proven(output, choices):
        """With the tolerances that the honest prover states."""
        liar = liar_of(honest, [table, output], choices)
        Lowering(liar, plan, {"t": table.source}, output.source).run()
        return leeway_of(liar).terms() == leeway_of(honest).terms() and not liar.is_caught()

    assert is_proven(true, honest.choices)
    assert not is_proven(false, honest.choices)
    for at, change in product(range(len(honest.choices)), (-4, -1, 1, 4)):
        choices = [*honest.choices]
        choices[at] += change
        with suppress(StatementError):
            assert not is_proven(false, choices), choices


def test_the_field_cannot_be_dropped_or_moved_to_a_released_version():
    table, witnesses = committed(VALUES, "t"), []

    def commit(witness, name):
        witnesses.append(uncommitted(witness, name, table))
        return witnesses[-1]

    output = replace(committed(1 / VALUES, "result"), commit=commit)
    with withholding_choices():
        statement = state_plan(plan_of("SELECT 1 / x AS x FROM t", {"t": ["x"]}), {"t": table}, output)
    records = records_of(table, output, *witnesses)
    assert statement.tasks(Builder(records))
    with pytest.raises(StatementError):
        statement.model_copy(update={"withholds_choices": False}).tasks(Builder(records))
    with pytest.raises(StatementError):
        PlanStatement(**dict(statement) | {"version": 2})
