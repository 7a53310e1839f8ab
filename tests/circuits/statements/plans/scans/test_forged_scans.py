"""False aggregates of many rows, each with a witness that breaks a single constraint."""

import numpy as np
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans import building as b
from tests.circuits.statements.plans.building import K, M, T, X, number, select
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.scans.tiny import as_many_rows
from zkp_nb.circuits.plans import gates
from zkp_nb.circuits.plans.conditions import UnmetCondition
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, Zero
from zkp_nb.circuits.plans.scans import groups, quantiles
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import call
from zkp_nb.proving.statements.plans.statement import evaluated

ROWS = table(k=[1, 1, 1, 1, 2, 2], x=[10, 20, 40, 60, 10, 10])
SUMS = b.grouped(T, [K], b.measure("sum", X))


@pytest.fixture(autouse=True)
def many_rows(monkeypatch):
    monkeypatch.setattr(gates, "_WORTHWHILE", ())  # Gates would hide which constraint fails.
    with as_many_rows(bounds=(4,), tables=()):
        yield


def honest(plan, result, rows=ROWS):
    circuit, _ = evaluated(plan, {"t": committed(rows, "t")}, committed(result, "result"), 4)
    assert Forger(plan, {"t": rows}, result, (), circuit.choices, 4).violated() == []
    return circuit


@pytest.mark.parametrize(
    ("count", "numbers", "lies", "kind"),
    [
        pytest.param(3, [0, 0, 1, 1, 2, 2], {}, Nonnegative, id="a key twice"),
        pytest.param(1, [0, 0, 0, 0, 0, 0], {}, Balance, id="two keys as one"),
        pytest.param(1, None, {"_place_heads 0": {1: 0}}, Balance, id="a dead group with rows"),
        pytest.param(
            3, None, {"_place_heads 0": {2: 1}, "_place_heads 1": {2: 7}}, Nonnegative, id="an empty group"
        ),
    ],
)
def test_hidden_groups(monkeypatch, count, numbers, lies, kind):
    plan = b.grouped(SUMS, [], b.measure("count"))
    circuit = honest(plan, table(m=[2]))
    assert 6 not in circuit.witness_types
    if numbers:
        monkeypatch.setattr(groups, "key_ranks", lambda _: [np.array(numbers)])
    assert Forger(plan, {"t": ROWS}, table(m=[count]), lies, circuit.choices, 4).violated() == [kind]


LOWER, UPPER, PIVOT = "neighbouring_values 0", "neighbouring_values 1", "neighbouring_values 4"


@pytest.mark.parametrize(
    ("median", "low", "marked", "lies", "kind"),
    [
        pytest.param(15, [0], [0, 1], {}, Balance, id="too few low rows"),
        pytest.param(25, [0, 1], [0, 2], {}, Nonnegative, id="a low row above its pivot"),
        pytest.param(40, [0, 1], [1, 3], {}, Nonnegative, id="a high row below its pivot"),
        pytest.param(35, [2, 3], [3, 0], {}, Nonnegative, id="the parts exchanged"),
        pytest.param(31, [0, 1], [1, 2], {LOWER: [22], PIVOT: [22, 22]}, Zero, id="a pivot that no row has"),
        pytest.param(
            29, [0, 1], [1, 2], {UPPER: [38], PIVOT: {2: 38, 3: 38}, "neighbouring_values 3": {2: 0}}, Balance,
            id="a part without a mark",
        ),
        pytest.param(31, [0, 1], [1, 2], {LOWER: [22]}, Balance, id="another pivot than the rows have"),
        pytest.param(25, [0, 1], [1, 2], {LOWER: [10], PIVOT: [10, 20]}, Balance, id="a pivot for each row"),
    ],
)  # fmt: skip
def test_median(monkeypatch, median, low, marked, lies, kind):
    plan = b.grouped(b.where(T, "=", K, number(1)), [], b.measure("quantile", X, fraction="0.5"))
    choices = honest(plan, table(m=[30])).choices
    split = quantiles._Split(np.isin(range(6), low), np.isin(range(6), marked), np.array([marked]).T)
    monkeypatch.setattr(quantiles, "_split_groups", lambda *_: split)
    assert Forger(plan, {"t": ROWS}, table(m=[median]), lies, choices, 4).violated() == [kind]


def test_an_unused_upper_pivot_is_the_lower_one():
    plan, rows = b.grouped(T, [], b.measure("quantile", X, fraction="0.5")), table(x=[1, 2, 9])
    choices = honest(plan, table(m=[2]), rows).choices
    assert Forger(plan, {"t": rows}, table(m=[2]), {UPPER: [5], PIVOT: {2: 5}}, choices, 4).violated() == [
        Zero
    ]


@pytest.mark.parametrize(
    ("total", "lies", "kinds"),
    [
        pytest.param(100, {"is_nonnegative 0": {1: 0}}, [Nonnegative], id="a false comparison"),
        pytest.param(140, {"_total 0": {1: 2}}, [Balance], id="a false count"),
        pytest.param(
            100, {"is_nonnegative 0": {1: 0}, "__init__ 1": {1: 10}}, [Balance], id="a combination left out"
        ),
        pytest.param(
            150, {"__init__ 0": {4: 1}, "__init__ 1": {4: 30}, "_total 0": {4: 1}}, [Balance],
            id="an invented combination",
        ),
    ],
)  # fmt: skip
def test_combinations(total, lies, kinds):
    plan = b.grouped(b.where(T, ">=", X, number(20)), [], b.measure("sum", X))
    claimed = {"total 0": [2 if total < 120 else 4], "total 1": [total]}
    with as_many_rows(tables=(5,)):
        choices = honest(plan, table(m=[120])).choices
        assert Forger(plan, {"t": ROWS}, table(m=[total]), lies | claimed, choices, 4).violated() == kinds


def test_a_spare_combination_cannot_give_a_range_check_a_negative_weight():
    """The constraint that makes the weight a bit reads k, which has too many values to move with it."""
    rows = table(k=range(8), x=[1, 9] * 4)
    plan = b.grouped(
        b.where(select(b.where(T, "!=", K, number(0)), X), ">=", X, number(5)), [], b.measure("count")
    )
    with as_many_rows(tables=(5,)):
        choices = honest(plan, table(m=[4]), rows).choices
        lies = {"__init__ 0": {4: 2}}
        assert Forger(plan, {"t": rows}, table(m=[4]), lies, choices, 4).violated() == [Zero]


IS_FIRST = call("=", K, number(1))
FIRST_SUM = op.Filter(input=SUMS, predicate=IS_FIRST)


def test_a_filter_on_keys_puts_the_groups_in_the_space_of_the_output():
    assert 4 not in honest(FIRST_SUM, table(k=[1], m=[130])).witness_types


@pytest.mark.parametrize(
    "plan",
    [
        op.Filter(input=SUMS, predicate=call("checked", IS_FIRST, IS_FIRST)),
        op.Filter(input=select(SUMS, K, m=call("checked", call(">", M, number(20)), M)), predicate=IS_FIRST),
        op.Filter(
            input=b.grouped(T, [K], b.measure("sum", call("checked", IS_FIRST, X))), predicate=IS_FIRST
        ),
    ],
    ids=["the filter itself", "on the groups", "on the rows"],
)
def test_a_condition_binds_on_the_groups_that_a_filter_drops(plan):
    with pytest.raises(UnmetCondition):
        honest(plan, table(k=[1], m=[130]))


def test_a_window_sees_the_groups_that_a_filter_drops():
    plan = op.Filter(input=b.window(SUMS, [], b.measure("sum", M, "all")), predicate=IS_FIRST)
    assert 4 in honest(plan, table(k=[1], m=[130], all=[150])).witness_types
