"""Whether a plan determines the order of its rows, and where the order of its inputs matters."""

from __future__ import annotations

import pytest

from tests.circuits.statements.plans.building import (
    J,
    K,
    M,
    P,
    Q,
    T,
    U,
    X,
    Y,
    by,
    grouped,
    joined,
    measure,
    number,
    ordered,
    select,
    where,
    window,
)
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import call
from zkp_nb.formats.plan.positions import has_total_order, position_dependence

SCHEMAS = {"t": ["k", "x"], "u": ["j", "y"]}
ON = call("=", K, J)
TOTALS = grouped(U, [J], measure("sum", Y))


def stacked(*tags):
    return op.Union(inputs=tuple(select(T, X, P, k=number(each)) for each in tags))


@pytest.mark.parametrize(
    ("plan", "is_total"),
    [
        (T, False),
        (grouped(T, [], measure("count")), True),
        (ordered(T, X), False),
        (select(ordered(T, X), X), True),
        (ordered(where(T, ">", X, K), X, P), True),
        (ordered(select(T, X, p=call("%", P, number(2))), P), False),
        (ordered(TOTALS, J), True),
        (ordered(TOTALS, M), False),
        (ordered(grouped(T, [K], measure("min", P)), M), True),
        (ordered(window(T, [K], measure("row_number", order=by(X))), M), False),
        (ordered(window(T, [K], measure("row_number", order=by(X))), K, M), True),
        (ordered(joined(T, U, ON), P), False),
        (ordered(joined(T, U, ON, "full"), P, Q), True),
        (ordered(joined(T, TOTALS, ON, "left"), P), True),
        (ordered(joined(T, TOTALS, ON, "right"), P), False),
        (ordered(stacked(0, 1), P), False),
        (ordered(stacked(0, 1), K, P), True),
        (ordered(stacked(1, 1), K, P), False),
    ],
)
def test_total_order(plan, is_total):
    assert has_total_order(plan, SCHEMAS) is is_total


def test_only_proven_keys_count():
    assert not has_total_order(ordered(T, X, P), SCHEMAS, keys=1)


@pytest.mark.parametrize(
    ("plan", "content", "order"),
    [
        (select(ordered(T, P), X), "", "t"),
        (ordered(T, X), "t", ""),
        (select(ordered(T, P, limit=2), X), "t", "t"),
        (select(ordered(joined(T, U, ON), P, Q), X, Y), "", "tu"),
        (select(joined(T, U, call("=", K, Q), "semi"), X), "u", ""),
        (select(window(T, [], measure("lag", X, order=by(P), offset=1)), X), "", ""),
        (select(window(T, [], measure("lag", X, order=by(P), offset=1)), M), "t", ""),
        (grouped(T, [K], measure("first", X, order=by(P))), "t", ""),
        (op.Union(inputs=(select(T, X), select(U, Q))), "u", ""),
    ],
)
def test_position_dependence(plan, content, order):
    assert position_dependence(plan, SCHEMAS) == ({*content}, {*order})


def test_nested_joins_take_bounded_work():
    plan = T
    for at in range(40):  # Without a bound, the scan would be looked at 2^40 times.
        plan = joined(plan, grouped(U, [], measure("count", name=f"n{at}")), call("=", X, number(at)))
    assert not has_total_order(ordered(plan, K), {"t": ("k", "x"), "u": ("j", "y")})
