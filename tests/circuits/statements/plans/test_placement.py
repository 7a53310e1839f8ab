"""Row numbers, results that stay in place, empty inputs, shared subplans and public tables."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import (
    J,
    K,
    P,
    S,
    T,
    U,
    X,
    Y,
    grouped,
    joined,
    measure,
    number,
    ordered,
    select,
    string,
    where,
)
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import cases, check, proven
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, Zero
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.errors import ProofRejected, StatementFalse
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Opaque, call
from zkp_nb.proving.bound_table import records_of
from zkp_nb.proving.statements.plans.statement import evaluated, state_plan
from zkp_nb.table import Column as TableColumn
from zkp_nb.table import ColumnType, Table
from zkp_nb.verification.verifiers import verify_all

ROWS = {"t": table(k=[1, 1, 2], x=[30, 20, 10], s=["a", None, "c"])}
IN_PLACE = select(ordered(T, P), K, S, y=call("+", X, P))
KEPT = select(ordered(where(T, "=", K, number(1)), P), X)


def empty(*names):
    cells = [np.zeros(0, np.int64)]
    return Table(0, tuple(TableColumn.of(name, ColumnType.integer(), cells, None) for name in names))


def in_place(**changed):
    return table(**{"k": [1, 1, 2], "s": ["a", None, "c"], "y": [30, 21, 12]} | changed)


def test_a_result_in_place_is_one_constraint_without_a_witness():
    forger = Forger(IN_PLACE, ROWS, in_place())
    assert (len(forger.constraints), forger.witness_types, forger.violated()) == (1, {}, [])


@pytest.mark.parametrize(
    "changed",
    [{"k": [1, 2, 1]}, {"s": ["a", "b", "c"]}, {"y": [21, 30, 12]}, {"k": [1, 1, 3], "y": [30, 21, 11]}],
)
def test_a_changed_cell_in_place(changed):
    assert Forger(IN_PLACE, ROWS, in_place(**changed)).violated() == [Zero]
    with pytest.raises(StatementFalse):
        evaluated(IN_PLACE, {"t": committed(ROWS["t"])}, committed(in_place(**changed), "result"))


def test_a_dropped_row_cannot_stay_in_place():
    assert Forger(KEPT, ROWS, table(x=[30, 20, 10])).violated() == [Zero]


@cases(
    swapped=([20, 30], {"copy_terms 0": [1, 0]}, Nonnegative),
    swapped_under_the_right_numbers=([20, 30], {}, Balance),
)
def test_a_filter_keeps_the_order(false, lies, kind):
    check(KEPT, ROWS, table(x=[30, 20]), table(x=false), lies, kind)


@pytest.mark.parametrize(
    ("plan", "result", "relied"),
    [
        (IN_PLACE, in_place(), {"x"}),
        (select(ordered(T, P), X, y=call("neg", X)), table(x=[30, 20, 10], y=[-30, -20, -10]), {"x"}),
        (KEPT, table(x=[30, 20]), {"k"}),
        (select(ordered(T, X), X, K), table(x=[10, 20, 30], k=[2, 1, 1]), {"x"}),
    ],
)
def test_only_columns_that_are_computed_with_need_a_type_proof(plan, result, relied):
    subjects = [committed(ROWS["t"], "t"), committed(result, "result")]

    def commit(witness, name):
        subjects.append(committed(witness, name))
        return subjects[-1]

    statement = state_plan(plan, {"t": subjects[0]}, replace(subjects[1], commit=commit))
    builder = Builder(records_of(*subjects))
    for task in statement.tasks(builder):
        task(builder.new_draft())
    assert {each.column for each in builder.usage.relied if each.dataset not in statement.witnesses} == relied


@pytest.mark.parametrize(("offset", "limit", "kept"), [(0, 2, [30, 20]), (1, 1, [20]), (1, None, [20, 10])])
def test_a_slice_by_position(offset, limit, kept):
    plan = select(ordered(T, P, offset=offset, limit=limit), X)
    assert Forger(plan, ROWS, table(x=kept)).violated() == []
    assert Forger(plan, ROWS, table(x=[10, *kept[1:]])).violated() == [Balance]


def test_a_subplan_that_is_used_twice_is_lowered_once():
    def size(second):
        plan = op.Union(inputs=(select(first, X), select(second, K)))
        forger = Forger(plan, ROWS, table(x=[30, 20, 1, 1]))
        assert forger.violated() == []
        return len(forger.constraints)

    first = ordered(T, K, limit=2)
    assert size(first) < size(ordered(T, K, K, limit=2))


NOTHING = {"t": table(k=[1, 2]), "u": empty("j", "y")}


@pytest.mark.parametrize(
    ("plan", "true", "false"),
    [
        (select(U, Y), empty("y"), table(y=[0])),
        (grouped(U, [], measure("count")), table(m=[0]), table(m=[1])),
        (grouped(U, [J], measure("max", Y)), empty("j", "m"), table(j=[0], m=[0])),
        (op.Union(inputs=(select(T, K), select(U, Y))), table(k=[1, 2]), table(k=[1, 2, 0])),
        (select(joined(T, U, call("=", K, J), "anti"), K), table(k=[1, 2]), table(k=[1])),
        (select(ordered(T, P, offset=2), K), empty("k"), table(k=[2])),
    ],
)
def test_empty_inputs_and_outputs(plan, true, false):
    tables = {name: committed(NOTHING[name], name) for name in op.tables_of(plan)}
    choices = evaluated(plan, tables, committed(true, "result"))[0].choices
    assert Forger(plan, NOTHING, true, choices=choices).violated() == []
    assert Forger(plan, NOTHING, false, choices=choices).violated() != []


@pytest.mark.parametrize(
    ("plan", "inputs", "result"),
    [
        (IN_PLACE, ROWS, in_place()),
        (select(ordered(T, P), y=Opaque()), ROWS, table(y=[5, 6, 7])),
        (grouped(U, [], measure("count")), {"u": NOTHING["u"]}, table(m=[0])),
        (select(U, Y), {"u": NOTHING["u"]}, empty("y")),
        (grouped(T, [K]), ROWS, table(k=[1, 2])),
    ],
)
def test_it_is_proven(plan, inputs, result, monkeypatch):
    verify_all(*proven(plan, Forger(plan, inputs, result), monkeypatch), verifier="native")


def test_an_empty_table_keeps_the_kinds_of_its_columns():
    rows = table(x=[0.1 / 3], s=["a"])
    columns = (TableColumn.of(it.name, it.type, [part[:0] for part in it.data], None) for it in rows.columns)
    nothing = Table(0, tuple(columns))
    plan = grouped(where(T, "=", S, string("a")), [], measure("count", call("*", X, X)))
    evaluated(plan, {"t": committed(nothing)}, committed(table(m=[0]), "result"))
    with pytest.raises(StatementFalse):
        evaluated(plan, {"t": committed(nothing)}, committed(table(m=[1]), "result"))


def test_errors_that_cancel_in_a_sum_have_no_proof(monkeypatch):
    forger = Forger(IN_PLACE, ROWS, in_place(k=[1, 1, 3], y=[30, 21, 11]))
    with pytest.raises((StatementFalse, ProofRejected)):
        verify_all(*proven(IN_PLACE, forger, monkeypatch), verifier="native")
