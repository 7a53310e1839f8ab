"""Forged witnesses of ordered windows, quantiles and offsets."""

from __future__ import annotations

import numpy as np
import pytest

from tests.circuits.statements.frames import committed, edited
from tests.circuits.statements.plans.building import (
    K,
    M,
    P,
    S,
    T,
    X,
    Y,
    by,
    grouped,
    measure,
    number,
    ordered,
    select,
    where,
    window,
)
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import cases, check, proven
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, Zero
from zkp_nb.circuits.plans.numbering import Numbering
from zkp_nb.formats.plan.expressions import TRUE, Unsupported
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.table import to_ints
from zkp_nb.verification.verifiers import verify_all

_ = None
ROWS = {"t": table(k=[1, 2, 1, 1, 1], x=[30, 5, _, 10, 20], y=[4, 9, 2, 2, 1])}
DISTINCT = {"t": table(k=[1, 1, 2], x=[20, 10, 30])}


def in_place(function, arg=X, partition=(K,), order=(P,), **options):
    return select(ordered(window(T, partition, measure(function, arg, order=by(*order), **options)), P), M)


WINDOWS = {
    "rank": (in_place("rank", None, order=[Y]), [4, 1, 2, 2, 1]),
    "dense_rank": (in_place("dense_rank", None, order=[Y]), [3, 1, 2, 2, 1]),
    "lag": (in_place("lag", offset=1), [_, _, 30, _, 10]),
    "lead": (in_place("lag", offset=-2), [10, _, 20, _, _]),
    "moving_sum": (in_place("sum", frame=(1, 0)), [30, 5, 30, 10, 30]),
    "moving_min": (in_place("min", partition=(), frame=(1, 1)), [5, 5, 5, 10, 10]),
    "running_max": (in_place("max", frame=(0, None)), [30, 5, 20, 20, 20]),
    "fill": (in_place("last", frame=(None, 0)), [30, 5, 30, 10, 20]),
    "first": (in_place("first", order=[Y]), [20, 5, 20, 20, 20]),
    "median": (in_place("quantile", fraction="0.5"), [20, 5, 20, 20, 20]),
}


@pytest.mark.parametrize(("plan", "cells"), WINDOWS.values(), ids=list(WINDOWS))
def test_no_single_cell_of_the_witness_is_free(plan, cells):
    """A lie, with all later columns computed from it, is harmless or is noticed without a look at the output."""
    honest = Forger(plan, ROWS, table(m=cells))
    assert honest.violated() == []
    for name, wire in honest.columns_by_name.items():
        row = min(3, wire.rows - 1)
        cell = int(honest.cells(wire)[row])
        forger = Forger(plan, ROWS, table(m=cells), {name: {row: cell ^ 1}})
        assert not forger.violated() or forger.violated(with_output=False), name


@pytest.mark.parametrize(
    ("sequence", "false", "kind"), [([0, 1, 2], [1, 2, 1], Nonnegative), ([1, 2, 0], [1, 1, 1], Nonnegative)],
    ids=["in_another_order", "partition_split"],
)  # fmt: skip
def test_numbering_in_a_wrong_sequence(sequence, false, kind, monkeypatch):
    plan = in_place("row_number", None, order=[X])
    assert Forger(plan, DISTINCT, table(m=[2, 1, 1])).violated() == []
    monkeypatch.setattr(Numbering, "sequence", np.array(sequence))
    assert Forger(plan, DISTINCT, table(m=false)).violated() == [kind]


@cases(
    shifted=([3, 2, 4], {"__init__ 0": [3, 2, 4]}, Balance),
    repeated=([1, 1, 2], {"__init__ 0": [1, 1, 2]}, Balance),
    two_first_rows=([1, 2, 3], {"__init__ 0": [1, 2, 3], "_lag_column 0": [0, 0, 1]}, Balance),
)
def test_places(false, lies, kind):
    check(in_place("row_number", None, (), [X]), DISTINCT, table(m=[2, 1, 3]), table(m=false), lies, kind)


def test_strings_with_equal_heads_are_not_one_partition():
    honest, plan = table(s=["a", "a"]), in_place("row_number", None, [S])
    colliding = edited(committed(honest), "s", "tail", 0, to_ints(honest.column("s").data[1])[0] + 1)
    for rows, violated in ((honest, []), (colliding, [Zero])):
        assert Forger(plan, {"t": rows}, table(m=[1, 2])).violated() == violated


@cases(
    greater_row_kept=([20, 20, 20], {"running_min 0": [20] * 3, "minimum 0": {1: 1}}, Nonnegative),
)
def test_running_minimum(false, lies, kind):
    plan = in_place("min", partition=(), frame=(None, 0))
    check(plan, DISTINCT, table(m=[20, 10, 10]), table(m=false), lies, kind)


@cases(of_another_row=([10], {"copy_terms 0": [10], "use_counts 0": [0, 1, 0]}, Balance))
def test_quantile(false, lies, kind):
    plan = grouped(T, [], measure("quantile", X, fraction="1"))
    check(plan, DISTINCT, table(m=[30]), table(m=false), lies, kind)


@cases(slot_of_another_row=([20, 10, 20], {"copy_terms 1": {2: 2}, "copy_terms 2": {3: 1}}, Balance))
def test_moving_median(false, lies, kind):
    plan = in_place("quantile", partition=(), frame=(1, 0), fraction="0.5")
    assert Forger(plan, DISTINCT, table(m=[20, 15, 20])).violated() == []
    assert kind in Forger(plan, DISTINCT, table(m=false), lies).violated(with_output=False)


@cases(
    nothing_skipped=([10, 20, 30], {"subset 0": [0, 0, 0]}, Zero),
    another_row_skipped=([10, 30], {"subset 0": [1, 0, 0]}, Nonnegative),
)
def test_offset(false, lies, kind):
    plan = select(where(ordered(T, X, offset=1), "and", TRUE), X)
    check(plan, DISTINCT, table(x=[20, 30]), table(x=false), lies, kind)


@pytest.mark.parametrize(
    ("plan", "results"),
    [
        (grouped(T, [K], measure("first", X)), [{"k": [1, 2], "m": [it, 30]} for it in (10, 20)]),
        (
            select(window(T, [], measure("row_number", order=by(K))), X, M),
            [{"x": [20, 10, 30], "m": it} for it in ([1, 2, 3], [2, 1, 3])],
        ),
        (
            select(where(window(T, [K], measure("row_number")), "=", M, number(1)), X),
            [{"x": [it, 30]} for it in (10, 20)],
        ),
        (select(ordered(T, K, offset=1, limit=1), X), [{"x": [it]} for it in (10, 20)]),
    ],
)
def test_the_output_guides_the_prover_among_ties(plan, results):
    for each in results:
        assert Forger(plan, DISTINCT, table(**each)).violated() == []


@pytest.mark.parametrize(
    ("plan", "reason"),
    [
        (grouped(T, [], measure("rank")), "Only a window"),
        (grouped(T, [], measure("sum", X, frame=(1, 0))), "Only a window"),
        (select(window(T, [], measure("lag", X, frame=(1, 0))), M), "takes no frame"),
        (grouped(T, [], measure("sum", X, offset=1)), "takes no offset"),
        (grouped(T, [], measure("quantile", X, fraction="1.5")), "from 0 to 1"),
        (grouped(T, [], measure("first")), "needs an argument"),
    ],
)
def test_a_measure_that_means_nothing_is_refused(plan, reason):
    with pytest.raises(Unsupported, match=reason):
        evaluated(plan, {"t": committed(DISTINCT["t"])}, committed(table(m=[1]), "result"))


def test_a_window_is_proven(monkeypatch):
    plan, cells = WINDOWS["lag"]
    verify_all(*proven(plan, Forger(plan, ROWS, table(m=cells)), monkeypatch), verifier="both")
