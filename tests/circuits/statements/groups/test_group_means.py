"""Means of groups that have no last digit, rounded."""

from __future__ import annotations

import numpy as np
import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable

from ..forging import claimed, forged
from ..frames import Case, committed
from ..model import R

LOANS = pd.DataFrame(
    {
        "state": ["CA", "NY", "CA", "TX", "CA", "NY", None],
        "income": [100.25, None, 50.5, -3, 7, 20, 1000],
        "paid": [True, False, True, True, False, False, True],
    }
)


def case_of(frame: pd.DataFrame, column: str = "income", digits: int = 3, by: str = "state") -> Case:
    parent = committed(frame, "loans")
    means = frame.groupby(by)[column].mean().round(digits).reset_index(name="m")
    return Case(claims.grouped(by, m=(column, "mean")), committed(means, "means", [parent]))


def output_of(case: Case) -> BoundTable:
    return case.subjects[case.statement.outputs[0]]


@pytest.mark.usefixtures("wide_limbs")
def test_means_of_numbers_with_nulls() -> None:
    case = case_of(LOANS)
    assert case.holds()
    assert case.sizes == [1024, 704, 864]
    assert case.sentence == (
        "`means` has one row for each state of `loans` that is not null, with m = mean of income rounded to the "
        "nearest multiple of 0.001 (ties either way)."
    )


def test_shares_are_means_of_flags() -> None:
    case = case_of(LOANS, "paid")
    assert case.holds()
    assert output_of(case).table.column("m").data[0].tolist() == [667, 0, 1000]


def test_exact_means_are_said_to_be_so() -> None:
    case = case_of(LOANS.dropna().assign(income=[2, 4, 8, 6, 1]))
    assert "rounded" not in case.sentence
    assert "digits" not in str(case.statement.document())


@settings(max_examples=40, deadline=None)
@given(
    st.lists(st.tuples(st.integers(0, 3), st.integers(-99_999, 99_999)), min_size=1, max_size=12),
    st.integers(0, 4),
)
def test_as_pandas_rounds(rows: list[tuple[int, int]], digits: int) -> None:
    frame = pd.DataFrame(rows, columns=["k", "x"]).assign(x=lambda d: d.x / 100)
    assert case_of(frame, "x", digits, "k").holds()


def test_other_means_are_refused() -> None:
    case = case_of(LOANS)
    output = output_of(case)
    for row, mean in enumerate(output.table.column("m").data[0].tolist()):
        for other in (mean + 1, mean - 1, -mean, 0):
            assert forged(case, (output, "m", "value", row, other)), (row, other)
    # Exactly the mean, modulo r, and no number of the column's type.
    assert forged(case, (output, "m", "value", 0, 157750 * pow(3, -1, R) % R))
    assert forged(case, (output, "state", "head", 0, 5))
    changed = [each.model_copy(update={"digits": 4}) for each in case.statement.aggregates]  # type: ignore[attr-defined]
    assert claimed(case, aggregates=tuple(changed))


def test_a_group_without_values_has_no_mean() -> None:
    """Nothing divided by nothing would be anything."""
    frame = pd.DataFrame({"k": [1, 1, 2], "x": [5, 7, 1.5]})
    case = case_of(frame, "x", 1, "k")
    source = case.subjects[case.statement.inputs[0]]
    assert case.holds()
    assert not forged(case, (source, "x", "value", 0, 50))
    nulls = frame.assign(x=[5, 8, None])
    means = committed(pd.DataFrame({"k": [1, 2], "m": [6.5, 3.3]}), "means", [committed(nulls, "in")])
    with pytest.raises(StatementError, match="A group has no values in column 'x'"):
        claims.grouped("k", m=("x", "mean")).state(means)
    nullable = case_of(frame.assign(x=[5, 8, 1.5]).astype({"x": "Float64"}), "x", 1, "k")
    assert nullable.holds()


def test_what_is_no_mean_is_said() -> None:
    parent = committed(LOANS, "loans")
    means = LOANS.groupby("state").income.mean().round(2).reset_index()
    wrong = committed(means.assign(income=(means.income + 0.01).round(2)), "means", [parent])
    with pytest.raises(
        StatementFalse, match="3 values of 'income' in `means` are not the mean of income rounded to"
    ):
        claims.grouped("state", income=("income", "mean")).state(wrong)
    floats = committed(means.assign(income=np.sqrt([2, 3, 5])), "means", [parent], aligned=False)
    with pytest.raises(StatementError, match="cannot hold an exact aggregate") as caught:
        claims.grouped("state", income=("income", "mean")).state(floats)
    assert "scales=" in caught.value.todo
