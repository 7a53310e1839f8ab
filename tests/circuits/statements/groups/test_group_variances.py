"""Sample variances of groups, rounded."""

from __future__ import annotations

from decimal import Decimal

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.table import to_ints

from ..forging import claimed, forged
from ..frames import Case, committed
from ..model import R

LOANS = pd.DataFrame(
    {
        "state": ["CA", "NY", "CA", "TX", "CA", "NY", "NY", "TX"],
        "income": [100.25, None, 50.5, -3, 7, 20, 21, -3],
        "paid": [True, False, True, True, False, False, True, True],
    }
)


def case_of(frame: pd.DataFrame, column: str = "income", digits: int = 3, by: str = "state") -> Case:
    parent = committed(frame, "loans")
    found = frame.groupby(by)[column].var().round(digits).reset_index(name="v")
    return Case(claims.grouped(by, v=(column, "var")), committed(found, "spreads", [parent]))


def output_of(case: Case) -> BoundTable:
    return case.subjects[case.statement.outputs[0]]


@pytest.mark.usefixtures("wide_limbs")
def test_variances_of_numbers_with_nulls() -> None:
    case = case_of(LOANS)
    assert case.holds()
    assert max(case.sizes) <= 1024
    assert case.sentence == (
        "`spreads` has one row for each state of `loans` that is not null, with v = sample variance of income rounded "
        "to the nearest multiple of 0.001 (ties either way)."
    )


@settings(max_examples=30, deadline=None)
@given(
    st.lists(st.tuples(st.integers(0, 3), st.integers(-99_999, 99_999)), min_size=1, max_size=12),
    st.integers(0, 4),
)
def test_as_pandas_rounds(rows: list[tuple[int, int]], digits: int) -> None:
    rows = [*rows, *((key, value + 1) for key, value in rows)]  # no group has one value alone
    frame = pd.DataFrame(rows, columns=["k", "x"]).assign(x=lambda d: d.x / 100)
    assert case_of(frame, "x", digits, "k").holds()


def test_numbers_whose_squares_take_more_than_64_bits() -> None:
    frame = pd.DataFrame({"k": [1, 1, 2, 2], "x": [2**40, 2**40 + 6, -(2**40), 4 - 2**40]})
    assert case_of(frame, "x", 0, "k").holds()


def test_other_variances_are_refused() -> None:
    case = case_of(LOANS)
    output = output_of(case)
    for row, variance in enumerate(output.table.column("v").data[0].tolist()):
        for other in (variance + 1, variance - 1, -variance - 1):
            assert forged(case, (output, "v", "value", row, other)), (row, other)
    # Exactly the variance, modulo r, and no number of the column's type: that of 0, 0 and 1 is a third.
    thirds = case_of(pd.DataFrame({"k": [1, 1, 1], "x": [0, 0, 1]}), "x", 3, "k")
    assert thirds.holds()
    assert forged(thirds, (output_of(thirds), "v", "value", 0, 1000 * pow(3, -1, R) % R))
    assert forged(case, (output, "state", "head", 0, 5))
    changed = [each.model_copy(update={"digits": 4}) for each in case.statement.aggregates]  # type: ignore[attr-defined]
    assert claimed(case, aggregates=tuple(changed))


def hidden_of(case: Case) -> BoundTable:
    return case.subjects[case.statement.witnesses[-1]]


def test_no_variance_is_negative() -> None:
    """Cells that are no numbers have such a variance: modulo r there is a root of -1/2."""
    case = case_of(pd.DataFrame({"k": [1, 1], "x": [5, 7]}), "x", 0, "k")
    source, output = case.subjects[case.statement.inputs[0]], output_of(case)
    # Powers of 5 are all numbers modulo r: this is a root of -1, and (1 + i) / 2 is one of i / 2.
    i = pow(5, (R - 1) // 4, R)
    root = (1 + i) * pow(2, -1, R) * pow(5, (R - 1) // 8, R) % R
    cells = [(source, "x", "value", 0, root), (source, "x", "value", 1, R - root)]
    assert 2 * root**2 % R - R == -1
    told = [
        (hidden_of(case), name, "value", 0, value)
        for name, value in (("sum0", 0), ("low0", -1), ("high0", 0))
    ]
    assert forged(case, *cells, *told, (output, "v", "value", 0, -1))


@pytest.mark.parametrize("name", ["number0", "sum0", "low0", "high0"])
def test_the_hidden_sums_are_those_of_the_rows(name: str) -> None:
    case = case_of(LOANS)
    hidden = hidden_of(case)
    for row in range(3):
        value = to_ints(hidden.table.column(name).data[0])[row]
        for other in (value + 1, value - 1):
            assert forged(case, (hidden, name, "value", row, other)), row


def test_a_hidden_table_of_another_form_is_refused() -> None:
    case = case_of(LOANS)
    for other, words in (
        (case.statement.inputs[0], "does not have the columns"),
        (committed(hidden_of(case).table.take(np.arange(2)), "shorter"), "tables of different size"),
    ):
        if isinstance(other, BoundTable):
            case.records[other.dataset_id] = other.record
        named = other.dataset_id if isinstance(other, BoundTable) else other
        with pytest.raises(StatementError, match=words):
            case.statement.model_copy(update={"witnesses": (named,)}).programs(case.records)
    with pytest.raises(StatementError, match="variances one"):
        claimed(case, witnesses=())


def test_variances_and_medians_have_tables_of_their_own() -> None:
    frame = pd.DataFrame({"k": [1, 1, 2, 2], "x": [5, 7, 1, 3], "y": [2, 4, 9, 1]})
    totals = {"mid": ("x", "median"), "a": ("x", "var"), "b": ("y", "var")}
    found = frame.groupby("k").agg(**totals).reset_index()
    case = Case(claims.grouped("k", **totals), committed(found.astype("int64"), "out", [committed(frame)]))
    assert len(case.statement.witnesses) == 3
    assert case.holds()


def test_of_one_value_every_variance_would_do() -> None:
    """Nothing divided by nothing would be anything."""
    frame = pd.DataFrame({"k": [1, 1, 2, 2], "x": [5, 7, 1.5, 3]})
    case = case_of(frame, "x", 1, "k")
    source = case.subjects[case.statement.inputs[0]]
    assert not forged(case, (source, "x", "value", 0, 50))
    assert forged(case, (source, "k", "value", 3, 1), (output_of(case), "v", "value", 0, 40))
    alone = committed(pd.DataFrame({"k": [1, 2], "v": [2, 0.1]}), "v", [committed(frame.head(3), "in")])
    with pytest.raises(StatementError, match="fewer than two values in column 'x'"):
        claims.grouped("k", v=("x", "var")).state(alone)


def test_what_is_no_variance_is_said() -> None:
    parent = committed(LOANS, "loans")
    found = LOANS.groupby("state").income.var(ddof=0).round(2).reset_index()
    with pytest.raises(
        StatementFalse, match="2 values of 'income' in `v` are not the sample variance of income"
    ):
        claims.grouped("state", income=("income", "var")).state(committed(found, "v", [parent]))
    floats = committed(found.assign(income=np.sqrt([2, 3, 5])), "v", [parent], aligned=False)
    with pytest.raises(StatementError, match="cannot hold an exact aggregate"):
        claims.grouped("state", income=("income", "var")).state(floats)


def test_numbers_beyond_64_bits_are_refused() -> None:
    parent = committed(pd.DataFrame({"k": [1, 1], "x": [Decimal("1e30"), Decimal(1)]}), "loans")
    child = committed(pd.DataFrame({"k": [1], "v": [0.5]}), "v", [parent])
    with pytest.raises(StatementError, match="too wide to compare"):
        claims.grouped("k", v=("x", "var")).state(child)
