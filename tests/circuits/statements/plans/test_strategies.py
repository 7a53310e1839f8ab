"""Forged witnesses of the cheaper strategies for joins, groups, lists and range checks."""

from __future__ import annotations

import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import (
    J,
    K,
    P,
    Q,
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
    where,
)
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import cases, check, proven
from zkp_nb.circuits.plans import lowering
from zkp_nb.circuits.plans.constraints import Balance, IsZero, Nonnegative, Zero
from zkp_nb.circuits.plans.joins import Strategy
from zkp_nb.errors import ProofRejected, StatementError, StatementFalse
from zkp_nb.formats.plan.expressions import NULL, Unsupported, call
from zkp_nb.legacy.plans.version_1 import narrowable, packed_tasks
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.verification.verifiers import verify_all

ON = call("=", K, J)
KEYS = {"t": table(k=[1, 3, 3]), "u": table(j=[1, 3], y=[7, 9])}
FILTERED = select(joined(T, where(U, "=", Y, number(9)), ON, "left"), Y)
CONVERSE = len(Strategy) + Strategy.FOREIGN_KEY


@cases(
    filtered_partner_let_in=([7, 9, 9], {"copy_terms 0": {0: 1}}, Balance),
    partner_denied=([None, None, 9], {"copy_terms 0": {1: 0}}, Balance),
    cell_changed=([None, 8, 9], {"copy_terms 1": {1: 8}}, Balance),
)
def test_foreign_key(false, lies, kind):
    check(FILTERED, KEYS, table(y=[None, 9, 9]), table(y=false), lies, kind, [Strategy.FOREIGN_KEY])


def test_a_dead_row_with_the_same_key_cannot_hide_a_partner():
    inputs = {"t": table(k=[3]), "u": table(j=[3, 3], y=[9, 7])}
    plan = grouped(FILTERED, [], measure("count", Y))
    assert Forger(plan, inputs, table(m=[0]), choices=[Strategy.FOREIGN_KEY]).violated() == [Nonnegative]


@pytest.mark.parametrize("strategy", [Strategy.TOTAL, Strategy.FOREIGN_KEY])
def test_a_row_without_a_partner_cannot_be_looked_up(strategy):
    inputs, plan = KEYS | {"t": table(k=[1, 2])}, select(joined(T, U, ON, "left"), Y)
    assert Forger(plan, inputs, table(y=[7, 0]), choices=[strategy]).violated() == [Balance]


@cases(
    partner_denied=([1, 2], {"_has_pair 0": {0: 0}}, Balance),
    count_taken_for_zero=([1, 2], {"is_zero 0": {0: 1}}, IsZero),
)
def test_right_rows_that_find_their_left_partner(false, lies, kind):
    inputs, plan = {"t": table(k=[1, 2]), "u": table(j=[1, 1])}, select(joined(T, U, ON, "anti"), K)
    check(plan, inputs, table(k=[2]), table(k=false), lies, kind, [CONVERSE])


@pytest.mark.parametrize("how", ["inner", "left", "full"])
def test_a_join_on_row_numbers_needs_no_witness(how):
    plan = select(ordered(joined(T, U, call("=", P, Q), how), P), K, Y)
    inputs = {"t": table(k=[1, 2]), "u": KEYS["u"]}
    circuit, _ = evaluated(
        plan, {name: committed(it, name) for name, it in inputs.items()}, committed(table(k=[1, 2], y=[7, 9]))
    )
    assert (len(circuit.constraints), circuit.witness_types) == (1, {})
    assert Forger(plan, inputs, table(k=[1, 2], y=[9, 7]), choices=circuit.choices).violated() == [Zero]


@cases(
    split=({"k": [1, 1], "m": [1, 3]}, {"total 0": [1, 3]}, Nonnegative),
    of_no_row=(
        {"k": [1, 2], "m": [4, 0]},
        {"copy_terms 0": [1, 2], "chain 0": [2, 3], "_sentinel_key 0": [3]},
        Balance,
    ),
)
def test_groups_in_a_space_of_their_own(false, lies, kind, monkeypatch):
    monkeypatch.setattr(lowering, "SMALL", 0)
    plan, inputs = grouped(T, [K], measure("count")), {"t": table(k=[1] * 4)}
    check(plan, inputs, table(k=[1], m=[4]), table(**false), lies, kind)


MAPPED = select(ordered(T, P), m=call("map", K, *map(number, [1, 10, 3, 30, 5, 50, 7, 70, 9, 90]), NULL))
FORGED_TABLE = {"column 1": {0: 11}}


@cases(
    table_changed=([11, None, 90], FORGED_TABLE, Balance),
    key_denied=([None, None, 90], {"prefix_ties 0": {0: 0}}, Nonnegative),
    neighbour_taken=([10, 10, 90], {"prefix_ties 0": {1: 1}}, Zero),
)
def test_map(false, lies, kind):
    check(MAPPED, {"t": table(k=[1, 2, 9])}, table(m=[10, None, 90]), table(m=false), lies, kind)


def test_a_public_table_is_binding(monkeypatch):
    inputs = {"t": table(k=[1, 2, 9])}
    verify_all(*proven(MAPPED, Forger(MAPPED, inputs, table(m=[10, None, 90])), monkeypatch), verifier="both")
    forger = Forger(MAPPED, inputs, table(m=[11, None, 90]), FORGED_TABLE)
    with pytest.raises((StatementFalse, ProofRejected)):
        verify_all(*proven(MAPPED, forger, monkeypatch), verifier="native")


@pytest.mark.parametrize(("count", "narrow"), [(256, ()), (300, (300,))])
def test_version_1_narrows_only_the_range_checks_of_large_tables(count, narrow):
    plan, rows = (
        grouped(where(T, ">=", X, number(0)), [], measure("count")),
        table(x=[-1] * (count - 1) + [5]),
    )
    circuit, _ = evaluated(plan, {"t": committed(rows)}, committed(table(m=[1]), "result"), 1)
    assert narrowable(circuit) == narrow
    with pytest.raises(StatementError, match="do not fit its plan"):
        packed_tasks(circuit, {}, {}, (256,))


def test_a_key_that_can_wrap_around_the_field_is_not_looked_up():
    huge = call("+", call("*", K, number(10**55)), number("0." + "0" * 5 + "1"))
    plan = select(joined(T, U, call("=", huge, J), "left"), Y)
    with pytest.raises(Unsupported, match="too large"):
        Forger(plan, KEYS, table(y=[7, 9, 9]), choices=[Strategy.FOREIGN_KEY])
