"""A prover that lies about floats: in a witness column, in a public choice, or in the result."""

from __future__ import annotations

from dataclasses import replace
from decimal import Decimal, localcontext
from fractions import Fraction
from itertools import product

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.float_forgeries_helpers import (
    GADGETS,
    LIES,
    THIRD,
    Liar,
    forged,
    is_within_bound,
    value_of,
)
from tests.circuits.statements.plans.floats_helpers import INF, SCAN, X, Y, f, project
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.floats import exponentials, functions
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Unsupported
from zkp_nb.proving.bound_table import records_of, uncommitted
from zkp_nb.proving.statements.plans.statement import state_plan


@pytest.mark.parametrize("name", GADGETS)
def test_no_lie_in_a_witness_column_moves_a_value_beyond_its_error_bound(name):
    expr, x, truth = GADGETS[name]
    table = committed(pd.DataFrame({"x": x, "y": [1.5] * 3}))
    with localcontext(prec=800 if name in ("decode", "flush", "subnormal", "infinite") else 60):
        truths = [truth(Decimal(each), Decimal("1.5")) for each in x]
    honest = Circuit(64, tables={table.dataset_id: table.table})
    assert is_within_bound(*value_of(honest, table, expr), truths)
    plain = Liar([table], honest.choices, honest=honest)
    value_of(plain, table, expr)
    assert not plain.is_caught()
    columns = [at for at, wire in enumerate(plain.wires) if wire.rows == 3]
    harmful = 0
    for count, (column, row) in enumerate(product(columns, range(3))):
        for lie in (LIES[count % 2], LIES[2 + count % 3]):
            liar = Liar([table], honest.choices, lie=(column, row, lie), honest=honest)
            if not is_within_bound(*value_of(liar, table, expr), truths):
                harmful += 1
                assert liar.is_caught(), (column, row)
    assert harmful


def test_the_table_and_the_cubic_are_as_precise_as_stated():
    cubic, worst = exponentials._CUBIC, 0
    with localcontext(prec=40):
        for (piece, middle), v in product(exponentials._exp2_table(), (-(2**41), 2**40, 2**41 - 1)):
            found = middle * sum(each * v**n for n, each in enumerate(cubic))
            true = 2 ** (Decimal(piece * 2**42 + 2**41 + v) / 2**52)
            worst = max(worst, abs(Fraction(found, 2**230) / Fraction(true) - 1))
    assert exponentials.POWER_ERROR / 4 < worst < exponentials.POWER_ERROR


VALUES = np.array([1 / 3, 7 / 3, 22 / 7])
MEAN = op.Aggregate(input=SCAN, measures=(op.Measure(name="r", function="avg", arg=X),))


@pytest.mark.parametrize("sign", [1, -1])
@pytest.mark.parametrize(
    ("plan", "true"),
    [(project(r=f("*", X, X)), VALUES**2), (project(r=f("ln", X)), np.log(VALUES)), (MEAN, [VALUES.mean()])],
)
def test_a_result_just_outside_its_tolerance_has_no_proof(plan, true, sign):
    true = np.array(true)
    inside = forged(plan, {"x": VALUES}, {"r": true}, {"r": true + sign * 0.49e-9})
    assert (leeway_of(inside).tolerances, inside.violated()) == ({"r": -9}, [])
    assert forged(plan, {"x": VALUES}, {"r": true}, {"r": true + sign * 1.001e-9}).violated()


@pytest.mark.parametrize(("looser", "holds"), [(4, True), (5, False), (300, False)])
def test_a_tolerance_is_at_most_a_hundred_thousandth_of_the_column(looser, holds):
    true = {"r": VALUES**2}
    liar = forged(
        project(r=f("*", X, X)), {"x": VALUES}, true, true, lambda it: [*it[:-2], it[-2] + looser, it[-1]]
    )
    assert leeway_of(liar).tolerances == {"r": looser - 9}
    assert liar.is_caught() != holds


def test_an_infinity_is_not_the_largest_value_of_a_column():
    x = np.append(VALUES, INF)
    true = {"r": x * 3}
    liar = forged(project(r=f("*", X, 3)), {"x": x}, true, true, lambda it: [*it[:-2], it[-2] + 20, it[-1]])
    picked = next(wire for wire in reversed(liar.wires) if wire.rows == 4)
    liar._cells[picked] = np.array([0, 0, 0, 1])
    assert liar.is_caught()


def test_a_loose_magnitude_of_an_input_does_not_loosen_the_claim():
    """With its window far too high, every value counts as 0, and the error bound says so."""
    true = {"r": VALUES * 1.1}
    with pytest.raises(StatementError, match="useful tolerance"):
        forged(
            project(r=f("*", X, 1.1)), {"x": VALUES}, true, true, lambda it: [it[0] + 10, it[1], 1, *it[3:]]
        )


def test_a_margin_does_not_reach_rows_that_are_clear_of_the_boundary():
    x = np.array([3.0, 10.0, 2.0])
    plan, true = project(r=f(">", f("*", X, 1.1), 3.3)), {"r": x * 1.1 > 3.3}
    assert not forged(plan, {"x": x}, true, true).violated()
    for row in (1, 2):
        liar = forged(plan, {"x": x}, true, {"r": true["r"] ^ (np.arange(3) == row)})
        positive, negative = [wire for wire in liar.wires if wire.rows == 3][:2]
        for zero in (0, 1):
            liar._cells[positive] = (true["r"] ^ (np.arange(3) == row)).astype(np.int64)
            liar._cells[negative] = (1 - liar._cells[positive]) * (1 - zero * (np.arange(3) == row))
            assert liar.is_caught()


def test_a_statement_cannot_understate_its_tolerance():
    table, made = committed(pd.DataFrame({"x": VALUES}), "t"), []

    def commit(witness, name):
        made.append(uncommitted(witness, name, table))
        return made[-1]

    output = committed(pd.DataFrame({"r": VALUES**2}), "result")
    output = type(output)(output.dataset_id, output.record, output.table, commit=commit)
    statement = state_plan(project(r=f("*", X, X)), {"t": table}, output)
    assert "is the result (r to within 1e-9 relative)" in statement.sentence({})
    understated = [(("r", -12, statement.floats.relative[0][2]),), (("r", -9, -20),), ()]
    for terms in (None, *(statement.floats.model_copy(update={"relative": it}) for it in understated)):
        with pytest.raises(StatementError, match="do not fit its plan"):
            statement.model_copy(update={"floats": terms}).circuit(Builder(records_of(table, output, *made)))


@pytest.mark.parametrize("lie", [1, -1])
def test_zero_is_no_boundary_of_a_truncation(monkeypatch, lie):
    x = np.array([0.3, lie * -1e-20, THIRD])
    plan, true = project(r=f("trunc", f("*", X, 100))), np.trunc(x * 100)
    honest = forged(plan, {"x": x}, {"r": true}, {"r": true})
    assert ({*leeway_of(honest).margins}, honest.violated()) == ({"rounding"}, [])
    claimed, guide = true + np.array([0, lie, 0]), functions._emulate
    monkeypatch.setattr(
        functions, "_emulate", lambda rows, *call: guide(rows, *call) if rows.circuit.proving else claimed
    )
    assert forged(plan, {"x": x}, {"r": true}, {"r": claimed}).violated()


def sentence_of(plan, frame, result):
    table, output = committed(pd.DataFrame(frame), "t"), committed(pd.DataFrame(result), "result")
    output = replace(output, commit=lambda witness, name: uncommitted(witness, name, table))
    return state_plan(plan, {"t": table}, output).sentence({})


def test_a_cast_to_float32_that_is_not_carried_out_is_not_called_exact():
    assert not (VALUES.astype(np.float32) == VALUES).any()
    sentence = sentence_of(project(r=f("=", f("to_float32", X), X)), {"x": VALUES}, {"r": [True] * 3})
    assert "is the result (casts to FLOAT are taken not to round, except for constants) of" in sentence
    assert "is exactly" in sentence_of(
        project(r=f(">", X, f("to_float32", 0.1))), {"x": VALUES}, {"r": [True] * 3}
    )
    with pytest.raises(Unsupported, match="too large"):
        sentence_of(project(r=f("<", X, f("to_float32", 10**39))), {"x": VALUES}, {"r": [True] * 3})


def test_a_margin_may_be_wider_than_the_step_of_a_rounding():
    x = np.array([0.3, THIRD, 5e13])
    sentence = sentence_of(project(r=f("floor", f("*", X, 100))), {"x": x}, {"r": np.floor(x * 100)})
    assert "a number may be off by up to 1,000 before it is rounded" in sentence


def test_an_approximated_duration_does_not_pass_for_an_exact_one():
    """A third of a second is less than an hour, so it is its own remainder."""
    frame = {"x": pd.to_timedelta([1], "s"), "y": pd.to_timedelta([1], "h"), "n": [3]}
    third = f("/", X, Column(name="n"))
    with pytest.raises(Unsupported, match="only be approximated"):
        sentence_of(project(r=f("=", f("%", third, Y), third)), frame, {"r": [False]})


def test_an_infinity_minus_itself_is_not_zero():
    plan, frame = project(r=f("-", X, X)), {"x": [INF, THIRD]}
    sentence_of(plan, frame, {"r": [np.nan, 0]})
    with pytest.raises(StatementError):
        sentence_of(plan, frame, {"r": [0, 0]})
