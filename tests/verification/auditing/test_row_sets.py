"""Two sets of rows are called disjoint only if no row can meet both conditions."""

import operator
from itertools import product

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from zkp_nb.formats.plan.expressions import Literal
from zkp_nb.verification.flow.row_sets import are_disjoint, contains, copied_column, may_repeat
from zkp_nb.verification.flow.symbols import NO, Kind, Rows, Symbol, literal_of, number_of

ALL = Rows(Symbol(Kind.SOURCE, table="table"))
A, B = (Symbol(Kind.COLUMN, name=name, rows=ALL) for name in "ab")
SIGNS = {
    "<": operator.lt,
    "<=": operator.le,
    "=": operator.eq,
    "!=": operator.ne,
    ">=": operator.ge,
    ">": operator.gt,
}
VALUES = (None, -0.5, 0, 0.5, 1, 1.5, 2, 2.5)


def call(function, *args):
    return Symbol(function, tuple(number_of(arg) if isinstance(arg, int) else arg for arg in args))


def value_of(symbol, row):
    if symbol.kind == Kind.COLUMN:
        return row[symbol.name]
    if symbol.literal:
        return symbol.literal.as_python()
    args = [value_of(arg, row) for arg in symbol.args]
    if symbol.kind == "coalesce":
        return args[1] if args[0] is None else args[0]
    if symbol.kind == Kind.WITHOUT:
        return not all(args)
    if symbol.kind in ("and", "or") and (decisive := symbol.kind == "or") in args:
        return decisive
    if None in args:
        return None
    others = {"and": all, "or": any, "not": lambda args: not args[0], "in": lambda args: args[0] in args[1:]}
    return others[symbol.kind](args) if symbol.kind in others else SIGNS[symbol.kind](*args)


columns, numbers = st.sampled_from([A, B]), st.integers(0, 2)
conditions = st.recursive(
    st.builds(call, st.sampled_from([*SIGNS]), columns, numbers | columns)
    | st.builds(call, st.just("in"), columns, numbers, numbers),
    lambda inner: (
        st.builds(call, st.sampled_from(["and", "or", Kind.WITHOUT]), inner, inner)
        | st.builds(call, st.just("not"), inner)
        | st.builds(call, st.just("coalesce"), inner, st.just(NO))
    ),
    max_leaves=4,
)


@settings(max_examples=1500, deadline=None)
@given(conditions, conditions)
def test_no_row_is_in_two_sets_that_are_called_disjoint(one, other):
    rows = (dict(zip("ab", values, strict=True)) for values in product(VALUES, repeat=2))
    if are_disjoint(ALL.where(one), ALL.where(other)):
        assert not any(value_of(one, row) and value_of(other, row) for row in rows)


def literal(kind, value):
    return literal_of(Literal(type=kind, value=value))


@pytest.mark.parametrize(
    ("one", "other", "is_shown"),
    [
        (call("<", A, 3), call(">=", A, 3), True),
        (call("<", A, 3), call(">", A, 7), True),
        (call("<", A, B), call(">=", A, B), True),
        (call("in", A, 1, 2), call("not", call("coalesce", call("in", A, 1, 2), NO)), True),
        (call("=", A, literal("string", "north")), call("=", A, literal("string", "west")), True),
        (call("<", A, literal("date", "2026-01-01")), call(">=", A, literal("date", "2027-01-01")), True),
        (call("<=", A, 3), call(">=", A, 3), False),
        (call("<", A, 3), call(">=", B, 3), False),
        # A float column may take both for one number, and a time column both for one day.
        (call("<=", A, literal("number", "0.1")), call(">=", A, literal("number", "0.10000000001")), False),
        (
            call("=", A, literal("string", "2027-01-01")),
            call("=", A, literal("string", "2027-01-01 00:00")),
            False,
        ),
    ],
)
def test_which_filters_exclude_each_other(one, other, is_shown):
    assert are_disjoint(ALL.where(one), ALL.where(other)) is is_shown


@pytest.mark.slow("workflows")
def test_rows_that_are_split_and_stacked_again_and_again_are_followed_in_bounded_work():
    rows, value = ALL, A
    for _ in range(700):
        low, high = rows.where(call("<", value, 3)), rows.where(call(">=", value, 3))
        rows = Rows(Symbol(Kind.UNION, (low.symbol, high.symbol)))
        value = Symbol(Kind.STACKED, (value, value), rows=rows)
    assert copied_column(value) == A
    assert may_repeat(rows), "Beyond the limit, nothing is shown."
    assert not are_disjoint(rows, ALL.where(call("<", B, 0)))
    assert not contains(ALL.where(call("<", B, 0)), rows)
