"""A condition binds on exactly the input rows of its operator that reach it, whatever the prover does."""

import pandas as pd
import pytest

from tests.circuits.statements.plans import building as b
from tests.circuits.statements.plans.building import J, K, M, T, U, X, Y, number, select
from tests.circuits.statements.plans.checking import check
from tests.circuits.statements.plans.forger import Forger, table
from zkp_nb.circuits.plans.conditions import UnmetCondition
from zkp_nb.circuits.plans.constraints import Nonnegative, Zero
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Opaque, Unsupported, call

IS_FIRST, IS_LARGE = call("=", K, number(1)), call(">=", X, number(20))
FIRST = op.Filter(input=T, predicate=IS_FIRST)


def checked(value, condition=IS_LARGE):
    return call("checked", condition, value)


def guarded(rows, least=20):
    lowest = b.grouped(T, [], b.measure("min", X))
    return b.joined(rows, select(b.where(lowest, "checked", call(">=", M, number(least)), TRUE)), TRUE)


# A plan, its result for k = 1, 2, null, and the rows on which x must be large.
CASES = {
    "then": (select(T, k=call("case", IS_FIRST, checked(K), K)), [1, 2, None], {0}),
    "else": (select(T, k=call("case", IS_FIRST, K, checked(K))), [1, 2, None], {1, 2}),
    "first test": (select(T, k=call("case", checked(IS_FIRST), K, K)), [1, 2, None], {0, 1, 2}),
    "later test": (select(T, k=call("case", IS_FIRST, K, checked(TRUE), K, K)), [1, 2, None], {1, 2}),
    "both branches": (select(T, k=call("case", IS_FIRST, checked(K), checked(K))), [1, 2, None], {0, 1, 2}),
    "nested": (
        select(T, k=call("case", IS_FIRST, K, call("case", call("is_null", K), checked(K), K))),
        [1, 2, None],
        {2},
    ),
    "after a filter": (select(op.Filter(input=FIRST, predicate=checked(TRUE)), K), [1], {0}),
    "before a filter": (
        select(b.where(b.where(T, "checked", IS_LARGE, TRUE), "=", K, number(1)), K),
        [1],
        {0, 1, 2},
    ),
    "unread column": (select(select(FIRST, K, y=checked(X)), K), [1], {0}),
    "unread measure": (select(b.grouped(FIRST, [K], b.measure("sum", checked(X))), K), [1], {0}),
    "after a limit": (select(b.ordered(T, K, limit=1), k=checked(K)), [1], {0}),
    "guard": (select(guarded(FIRST), K), [1], {0, 1, 2}),
    "after a join": (
        select(b.where(b.joined(T, U, call("=", K, J)), "checked", IS_LARGE, TRUE), K),
        [1],
        {0},
    ),
    "in a join": (select(b.joined(T, U, call("=", checked(K), J)), K), [1], {0, 1, 2}),
}


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("small", range(4))
@pytest.mark.parametrize("case", CASES)
def test_a_condition_binds_on_its_rows_only(case, small):
    plan, result, bound = CASES[case]
    cells = [10 if row == small else 30 for row in range(3)]
    inputs = {"t": table(k=[1, 2, None], x=cells), "u": table(j=[1, 7])}
    frames = {
        "t": pd.DataFrame({"k": pd.array([1, 2, None]), "x": [30] * 3}),
        "u": pd.DataFrame({"j": [1, 7]}),
    }
    output = pd.DataFrame({"k": pd.array(result)})
    choices = check(plan, frames, output).choices
    read = {name: inputs[name] for name in op.tables_of(plan)}
    forger = Forger(plan, read, table(k=result), choices=choices, version=4)
    assert forger.violated() == [Zero] * (small in bound)
    if small in bound:
        with pytest.raises(UnmetCondition, match=r"plan on (k and x|x|m)"):
            check(plan, frames | {"t": frames["t"].assign(x=cells)}, output)


@pytest.mark.parametrize(
    "lie", [{"is_nonnegative 0": {0: 0}}, {"is_nonnegative 1": {0: 1}}], ids=["branch", "test"]
)
def test_neither_the_branch_nor_the_condition_can_be_forged(lie):
    plan = select(T, k=call("case", call(">=", K, number(1)), checked(K), K))
    choices = check(
        plan, {"t": pd.DataFrame({"k": [1, 0], "x": [30, 10]})}, pd.DataFrame({"k": [1, 0]})
    ).choices
    forger = Forger(plan, {"t": table(k=[1, 0], x=[10, 10])}, table(k=[1, 0]), lie, choices, version=4)
    assert forger.violated() == [Nonnegative]


@pytest.mark.parametrize(
    ("cells", "value", "result"),
    [
        ([1, 2], call("/", Y, number(3)), [1 / 3, 2 / 3]),
        (["a", None], Y, ["a", None]),
        ([2**0.5, 1e300], Y, [2**0.5, 1e300]),
        ([1, 2], b.string("pass"), ["pass", "pass"]),
    ],
)
def test_a_value_is_lowered_as_if_it_had_no_check(cells, value, result):
    frames, output = {"t": pd.DataFrame({"y": cells})}, pd.DataFrame({"v": result})
    plain, other = (check(select(T, v=expr), frames, output) for expr in (value, checked(value, TRUE)))
    assert (plain.version, other.version) == (3, 4)
    for part in ("witness_types", "choices", "copied"):
        assert getattr(plain, part) == getattr(other, part)


def test_guards_do_not_count_as_joined_tables():
    plan = T
    for least in range(30):
        plan = guarded(plan, least)
    frame = pd.DataFrame({"x": [29, 40]})
    check(select(plan, X), {"t": frame}, frame)
    with pytest.raises(UnmetCondition):
        check(select(plan, X), {"t": frame - 1}, frame - 1)


def test_ties_keep_their_numbers_when_two_limits_differ_only_in_a_check():
    limits = [b.ordered(T, key, limit=1) for key in (X, checked(X), K)]
    frame = pd.DataFrame({"k": [1, 1], "x": [20, 30]})
    circuit = check(select(op.Union(inputs=(*limits,)), X), {"t": frame}, pd.DataFrame({"x": [20] * 3}))
    assert circuit.settled_ties == (0, 1)


@pytest.mark.parametrize("value", [Opaque(), call("quantize", X, number(0), b.string("nearest"))])
def test_a_check_or_a_guard_cannot_hide_that_a_column_is_open(value):
    for plan in (select(T, x=checked(value)), guarded(select(T, x=value))):
        with pytest.raises(Unsupported):
            Forger(plan, {"t": table(x=[20])}, table(x=[20]), version=4)
