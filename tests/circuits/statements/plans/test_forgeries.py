"""False results with the best witness for each: exactly one constraint fails, so the test notices its absence."""

from __future__ import annotations

from datetime import date

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed, edited
from tests.circuits.statements.plans import checking
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import (
    J,
    K,
    S,
    T,
    U,
    X,
    Y,
    cases,
    check,
    grouped,
    number,
    proven,
    select,
)
from zkp_nb.circuits.plans.constraints import Balance, IsZero, Nonnegative, Zero
from zkp_nb.errors import ProofRejected, StatementFalse
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.table import Column as TableColumn
from zkp_nb.table import ColumnType, Table, from_frame, to_ints
from zkp_nb.verification.verifiers import verify_all

ROWS = {"t": table(k=[1, 1, 2], x=[10, 20, 30])}


def where(function, *args):
    return op.Filter(input=T, predicate=call(function, *args))


def join(how):
    return op.Join(how=how, left=T, right=U, on=call("=", K, J))


def first(limit, *keys):
    return select(op.Sort(input=T, keys=tuple(op.SortKey(expr=each) for each in keys), limit=limit), x=X)


@cases(
    row_let_in=([10, 20, 30], {"is_nonnegative 0": {0: 1}}, Nonnegative),
    row_at_the_bound_left_out=([30], {"is_nonnegative 0": {1: 0}}, Nonnegative),
    row_of_weight_two=([20, 30, 30], {"is_nonnegative 0": {2: 2}}, Zero),
    output_row_dropped=([20], {}, Balance),
    output_row_repeated=([20, 30, 30], {}, Balance),
    output_cell_changed=([20, 31], {}, Balance),
)
def test_comparison(false, lies, kind):
    check(select(where(">=", X, number(20)), x=X), ROWS, table(x=[20, 30]), table(x=false), lies, kind)


@pytest.mark.parametrize(
    ("cells", "lies", "violated"),
    [
        ([20, 30, 30], {}, []),
        ([20, 30, 10], {}, [Zero]),
        ([20, 30, None], {}, [Zero]),
        ([20, 30, 10], {"is_nonnegative 0": {2: 1}}, [Nonnegative]),
    ],
    ids=["true", "false", "null", "false taken for true"],
)
def test_a_checked_condition(cells, lies, violated):
    plan, keys = select(T, k=call("checked", call(">=", X, number(20)), K)), [1, 1, 2]
    assert Forger(plan, {"t": table(k=keys, x=cells)}, table(k=keys), lies, version=2).violated() == violated


def test_a_number_is_not_taken_for_a_null_string():
    plan = select(T, k=call("is_null", call("coalesce", X, S)))
    for cells, violated in (([None, None], []), ([None, 7], [Zero])):
        rows = table(x=pd.array(cells, "Int64"), s=["a", None])
        assert Forger(plan, {"t": rows}, table(k=[False, True]), version=2).violated() == violated


@pytest.mark.parametrize(
    ("time", "day", "holds"),
    [("00:00", 2, True), ("00:00", 1, False), ("00:01", 2, False), ("01:00", 2, False)],
    ids=["local midnight", "the day in UTC", "after midnight", "midnight in UTC"],
)
def test_a_zoned_time_is_a_date_only_at_local_midnight(time, day, holds):
    def frames(time, day):
        moment = pd.Timestamp(f"2024-01-02 {time}", tz="Europe/Paris")
        return pd.DataFrame({"x": [moment]}), pd.DataFrame({"x": [date(2024, 1, day)]})

    plan, (midnight, same_day) = select(T, x=X), frames("00:00", 2)
    choices = checking.check(plan, {"t": midnight}, same_day).choices
    rows, days = map(from_frame, frames(time, day))
    assert (Forger(plan, {"t": rows}, days, (), choices, version=2).violated() == []) == holds


def test_an_empty_result():
    empty = Table(0, (TableColumn.of("x", ColumnType.integer(), [np.zeros(0, np.int64)], None),))
    for bound, violated in ((31, []), (30, [Zero])):
        assert Forger(select(where(">=", X, number(bound)), x=X), ROWS, empty).violated() == violated


@cases(
    unequal_row_let_in=([10, 20], {"is_zero 0": {0: 1}}, IsZero),
    equal_row_left_out=([10], {"is_zero 0": [1, 0, 0]}, IsZero),
    result_that_is_no_bit=([20, 20], {"is_zero 0": {1: 2}}, IsZero),
)
def test_equality(false, lies, kind):
    check(select(where("=", X, number(20)), x=X), ROWS, table(x=[20]), table(x=false), lies, kind)


@cases(
    null_taken_for_zero=([0, 1], {"stored 0": [1, 1]}, Zero),
)
def test_null_in_a_condition(false, lies, kind):
    inputs = {"t": table(k=[0, 1], x=[None, 5])}
    check(select(where(">=", X, number(0)), k=K), inputs, table(k=[1]), table(k=false), lies, kind)


@pytest.mark.parametrize(
    ("plan", "choices"),
    [
        (where("=", S, Literal(type="string", value="a")), ()),
        (op.Join(how="semi", left=T, right=U, on=call("=", S, J)), ()),
    ],
    ids=["equality", "join"],
)
def test_strings_with_equal_heads_are_not_equal(plan, choices):
    honest, plan, result = table(s=["a", "b"], x=[10, 20]), select(plan, x=X), table(x=[10])
    tail = to_ints(honest.column("s").data[1])[0]
    colliding = edited(committed(honest), "s", "tail", 0, tail + 1)
    for rows, violated in ((honest, []), (colliding, [Zero])):
        assert Forger(plan, {"t": rows, "u": table(j=["a"])}, result, choices=choices).violated() == violated


@cases(
    too_small=([0, 2, 4], {"divide 0": {0: 0}}, Nonnegative),
    too_large=([2, 2, 4], {"divide 0": {0: 2}}, Nonnegative),
)
def test_quotient(false, lies, kind):
    plan = select(T, q=call("floor", call("/", X, number(7))))
    check(plan, ROWS, table(q=[1, 2, 4]), table(q=false), lies, kind)


@cases(
    divided_in_the_field=([0, 6, 2], {"divide 0": {0: 10 * pow(7, -1, FIELD_MODULUS)}}, Nonnegative),
    as_large_as_the_divisor=([10, 6, 2], {"divide 0": {0: 0}}, Nonnegative),
)
def test_remainder(false, lies, kind):
    check(select(T, r=call("%", X, number(7))), ROWS, table(r=[3, 6, 2]), table(r=false), lies, kind)


@cases(
    split=(
        {"k": [1, 1, 2], "m": [10, 20, 30]},
        {"subset 0": [1] * 3, "total 0": [1] * 3, "total 1": [10, 20]},
        Nonnegative,
    ),
    dropped=({"k": [1], "m": [30]}, {"subset 0": {2: 0}}, Balance),
    amount_moved=({"k": [1, 2], "m": [31, 29]}, {"total 1": [31, 0, 29]}, Balance),
)
def test_groups(false, lies, kind):
    check(grouped(T, "sum"), ROWS, table(k=[1, 2], m=[30, 30]), table(**false), lies, kind)


@cases(of_a_row_that_was_filtered_out=({"k": [1, 2], "m": [30, 0]}, {"subset 0": {2: 1}}, Zero))
def test_empty_group(false, lies, kind):
    check(grouped(where("<", X, number(30)), "sum"), ROWS, table(k=[1], m=[30]), table(**false), lies, kind)


@cases(
    with_no_gap=([1, 1, 1], {}, Zero),
    with_a_negative_gap=([1, 1, 1], {"prefix_ties 0": {0: -1}}, Nonnegative),
)
def test_split_group_of_two_keys(false, lies, kind):
    plan, inputs = (
        select(grouped(T, "count", None, (K, X)), m=Column(name="m")),
        {"t": table(k=[1] * 3, x=[5, 5, 6])},
    )
    check(
        plan, inputs, table(m=[2, 1]), table(m=false), {"subset 0": [1] * 3, "total 0": [1] * 3} | lies, kind
    )


@cases(value_counted_twice=([3], {"subset 0": [1] * 3, "total 1": [1] * 3}, Nonnegative))
def test_distinct(false, lies, kind):
    check(grouped(T, "count", K, (), distinct=True), ROWS, table(m=[2]), table(m=false), lies, kind)


@cases(
    smaller_row=([10, 30], {"subset 1": [1, 0]}, Nonnegative),
    sum_of_two_rows=([30, 30], {"subset 1": [1, 1]}, Zero),
    value_of_no_row=([25, 30], {"total 2": {0: 25}}, Balance),
    other_bound_for_the_larger_row=([10, 30], {"subset 1": [1, 0], "copy_terms 0": {1: -20}}, Balance),
)
def test_maximum(false, lies, kind):
    check(grouped(T, "max"), ROWS, table(k=[1, 2], m=[20, 30]), table(k=[1, 2], m=false), lies, kind)


@cases(total_of_another_partition=([2, 1, 1], {"copy_terms 0": {1: 1}, "use_counts 0": [1, 0, 2]}, Balance))
def test_window(false, lies, kind):
    window = op.Window(input=T, partition=(K,), measures=(op.Measure(name="m", function="count"),))
    check(select(window, m=Column(name="m")), ROWS, table(m=[2, 2, 1]), table(m=false), lies, kind)


FIRST_ROW_FOR_ALL = {"neighbour 0": [1] * 3, "neighbour 3": [7] * 3, "use_counts 0": [3, 0]}
END = 4


@cases(
    partner_denied=([7, None, None], {"prefix_ties 0": {2: 0}}, Nonnegative),
    partner_hidden_behind_its_neighbour=(
        [7, None, None],
        FIRST_ROW_FOR_ALL | {"neighbour 1": [3] * 3},
        Nonnegative,
    ),
    partner_left_out_of_the_chain=([7, None, None], FIRST_ROW_FOR_ALL | {"chain 0": [END] * 2}, Balance),
    neighbour_taken_for_a_partner=([7, 7, 9], {"prefix_ties 0": {1: 1}}, Zero),
    cell_of_the_partner_changed=([8, None, 9], {"neighbour 3": {0: 8}}, Balance),
)
def test_join_by_lookup(false, lies, kind):
    inputs = {"t": table(k=[1, 2, 3]), "u": table(j=[1, 3], y=[7, 9])}
    check(select(join("left"), y=Y), inputs, table(y=[7, None, 9]), table(y=false), lies, kind, [1])


REPEATED = {"t": table(k=[1, 2]), "u": table(j=[1, 1, 2], y=[7, 8, 9])}


def test_repeated_keys_cannot_be_joined_by_lookup():
    forger = Forger(select(join("left"), y=Y), REPEATED, table(y=[8, 9]), choices=[1])
    assert forger.violated() == [Nonnegative]


@cases(
    dropped=([7, 9], {"pairs 0": {1: 0}, "use_counts 1": {1: 0}}, Balance),
    dropped_and_not_counted=([7, 9], {"total 0": {0: 1}}, Balance),
    repeated=(
        [7, 7, 9],
        {"copy_terms 2": {1: 0}, "copy_terms 3": {1: 7}, "use_counts 1": [2, 0, 1]},
        Nonnegative,
    ),
    repeated_under_another_number=([7, 7, 9], {"copy_terms 3": {1: 7}, "use_counts 1": [2, 0, 1]}, Balance),
    of_unequal_keys=(
        [7, 9, 9],
        {"copy_terms 2": {1: 2}, "copy_terms 3": {1: 9}, "use_counts 1": [1, 0, 2]},
        Balance,
    ),
)
def test_join_by_pairs(false, lies, kind):
    check(select(join("inner"), y=Y), REPEATED, table(y=[7, 8, 9]), table(y=false), lies, kind, [0, 2])


@cases(partner_denied=([1, 2], {"prefix_ties 0": {0: 0}}, Nonnegative))
def test_anti_join(false, lies, kind):
    inputs = {"t": table(k=[1, 2]), "u": table(j=[1, 1])}
    check(join("anti"), inputs, table(k=[2]), table(k=false), lies, kind)


@cases(
    row_dropped=([1, 2], {"union 0": {2: 0}}, Balance),
    row_replaced=([1, 2, 2], {"concat 0": {2: 2}}, Balance),
)
def test_union(false, lies, kind):
    inputs = {"t": table(k=[1, 2]), "u": table(j=[3])}
    check(op.Union(inputs=(T, U)), inputs, table(k=[1, 2, 3]), table(k=false), lies, kind)


LAST_ROW_AS_PIVOT = {"subset 1": [0, 0, 1], "copy_terms 0": [30] * 3, "use_counts 0": [0, 0, 3]}
TWO_PIVOTS = {"subset 1": [0, 1, 1], "copy_terms 0": [20, 20, 30], "use_counts 0": [0, 2, 1]}


@cases(
    row_skipped=([10, 30], {"subset 0": [1, 0, 1]} | LAST_ROW_AS_PIVOT, Nonnegative),
    row_skipped_with_two_pivots=([10, 30], {"subset 0": [1, 0, 1]} | TWO_PIVOTS, Zero),
    row_skipped_with_a_false_pivot=([10, 30], {"subset 0": [1, 0, 1], "copy_terms 0": {2: 30}}, Balance),
    too_few=([10], {"subset 0": [1, 0, 0]}, Zero),
    too_many=([10, 20, 30], {"subset 0": [1, 1, 1]} | LAST_ROW_AS_PIVOT, Nonnegative),
)
def test_limit(false, lies, kind):
    check(first(2, X), ROWS, table(x=[10, 20]), table(x=false), lies, kind)


def test_a_string_whose_order_is_not_proven_does_not_decide_a_tie_at_the_limit():
    inputs = {"t": table(k=[1, 1, 2], s=["a", "b", "c"], x=[10, 20, 30])}
    assert Forger(first(2, K, S), inputs, table(x=[10, 20]), choices=[0]).violated() == []
    assert Forger(first(1, K, S), inputs, table(x=[20]), choices=[0]).violated() == [Zero]


@cases(
    swapped=([20, 10, 30], {}, Nonnegative),
    swapped_with_a_false_successor=([20, 10, 30], {"copy_terms 1": {0: 20}}, Balance),
    swapped_with_false_keys=([20, 10, 30], {"copy_terms 0": [10, 20, 30]}, Balance),
)
def test_order(false, lies, kind):
    check(first(None, X), ROWS, table(x=[10, 20, 30]), table(x=false), lies, kind)


@pytest.mark.parametrize(
    ("type_", "cell", "violated"),
    [
        (ColumnType.rounded_to(1), 12, [Nonnegative]),
        (ColumnType.rounded_to(1), 13, []),
        (ColumnType.rounded_to(1), 14, []),
        (ColumnType.rounded_to(1), 15, [Nonnegative]),
        (ColumnType.decimal(1), 13, [Zero]),
    ],
)
def test_an_average_of_four_thirds(type_, cell, violated):
    result = Table(1, (TableColumn.of("m", type_, [np.array([cell])], None),))
    assert Forger(grouped(T, "avg", K, ()), ROWS, result).violated() == violated


OF_ALL_KINDS = select(where("or", call(">=", X, number(30)), call("=", X, number(20))), x=X)
NARROW = {"t": Table(3, (TableColumn.of("x", ColumnType.integer(8), [np.array([10, 20, 30])], None),))}


def test_an_honest_witness_is_proven(monkeypatch):
    forger = Forger(OF_ALL_KINDS, NARROW, table(x=[20, 30]))
    verify_all(*proven(OF_ALL_KINDS, forger, monkeypatch), verifier="both")


@cases(
    zero=([10, 20, 30], {"stored 0": {0: 1}}, Zero),
    nonnegative=([10, 20, 30], {"is_nonnegative 0": {0: 1}}, Nonnegative),
    is_zero_denied=([30], {"is_zero 0": {1: 0}}, IsZero),
    is_zero_claimed=([10, 20, 30], {"is_zero 0": {0: 1}}, IsZero),
    balance=([20, 31], {}, Balance),
)
def test_a_violated_constraint_has_no_proof(false, lies, kind, monkeypatch):
    forger = Forger(OF_ALL_KINDS, NARROW, table(x=false), lies)
    assert forger.violated() == [kind]
    try:
        proofs = proven(OF_ALL_KINDS, forger, monkeypatch)
    except StatementFalse:
        return
    for verifier in ("native", "reference"):
        with pytest.raises(ProofRejected):
            verify_all(*proofs, verifier=verifier)
