"""Totals of groups beside each of their rows."""

from __future__ import annotations

import pandas as pd
import polars as pl
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.bound_table import BoundTable

from ..forging import claimed, forged, witness_of
from ..frames import Case, committed

FRAME = pd.DataFrame(
    {"g": ["a", "b", "a", "c", "b", "a"], "k": [1, 1, 1, 2, 2, 1], "x": [5, -3, 8, 2**40, 1, 0]}
)
GAPS = FRAME.assign(g=["a", None, "a", "c", None, "a"])


def totalled(frame: pd.DataFrame = FRAME, by: str | list[str] = "g", function: str = "sum") -> Case:
    total = frame.groupby(by).x.transform(function).convert_dtypes()
    child = committed(frame.assign(t=total), "out", [committed(frame, "in")])
    return Case(claims.with_totals(by, t=("x", function)), child)


def output(case: Case) -> BoundTable:
    return case.subjects[case.statement.outputs[0]]


@pytest.mark.parametrize("function", ["sum", "count", "min", "max"])
@pytest.mark.parametrize("by", ["g", ["g", "k"]])
def test_totals_of_groups(function: str, by: str | list[str]) -> None:
    case = totalled(by=by, function=function)
    assert max(case.sizes) <= 1024
    assert case.holds()


def test_what_is_said() -> None:
    case = totalled(by=["g", "k"])
    assert case.sentence == (
        "`out` has the rows of `in` in the same order, with t = sum of x over all rows of the same g and k; "
        "null where a key is."
    )
    assert witness_of(case).table.n_rows == 4


def test_several_totals_share_the_groups() -> None:
    groups = FRAME.groupby("g").x
    child = FRAME.assign(total=groups.transform("sum"), n=groups.transform("size"))
    claim = claims.with_totals("g", total=("x", "sum"), n="size")
    case = Case(claim, committed(child, "out", [committed(FRAME, "in")]))
    assert case.holds()
    assert len(case.sizes) == 2


def test_rows_without_a_key_have_no_totals() -> None:
    case = totalled(GAPS)
    assert case.holds()
    for row, part, value in ((1, "null", False), (4, "value", 3), (0, "null", True)):
        assert forged(case, (output(case), "t", part, row, value))


@pytest.mark.parametrize("row", range(6))
def test_another_total_is_refused(row: int) -> None:
    case = totalled()
    assert forged(case, (output(case), "t", "value", row, 4))


def test_another_total_of_a_whole_group_is_refused() -> None:
    """The rows and the table of groups agree, and are both wrong."""
    case = totalled()
    groups = witness_of(case)
    at = int(groups.table.column("t").data[0].tolist().index(13))
    edits = [(output(case), "t", "value", row, 14) for row in (0, 2, 5)]
    assert forged(case, *edits, (groups, "t", "value", at, 14))


def test_other_columns_are_carried() -> None:
    case = totalled()
    assert forged(case, (output(case), "x", "value", 3, 7))
    assert forged(case, (output(case), "g", "tail", 3, 7))


def test_other_rules_are_refused() -> None:
    assert claimed(totalled(by=["g", "k"]), by=("k", "g")) == []
    assert claimed(totalled(by="k"), aggregates=totalled(by="k", function="max").statement.aggregates)  # type: ignore[attr-defined]


def test_what_is_not_claimed() -> None:
    parent = committed(FRAME, "in")
    wrong = committed(FRAME.assign(t=[13, -2, 13, 2**40, -2, 12]), "out", [parent])
    with pytest.raises(StatementFalse, match="1 value of column 't'"):
        Case(claims.with_totals("g", t=("x", "sum")), wrong)
    wrong = committed(FRAME.assign(t=[14, -2, 14, 2**40, -2, 14]), "out", [parent])
    with pytest.raises(StatementFalse, match="not the sum of x"):
        Case(claims.with_totals("g", t=("x", "sum")), wrong)
    means = committed(FRAME.assign(t=FRAME.groupby("g").x.transform("mean")), "out", [parent])
    with pytest.raises(StatementError, match="cannot hold an exact aggregate"):
        Case(claims.with_totals("g", t=("x", "mean")), means)
    right = committed(FRAME.assign(t=[13, -2, 13, 2**40, -2, 13]), "out", [parent])
    with pytest.raises(StatementError, match="no project to commit"):
        claims.with_totals("g", t=("x", "sum")).state(right)
    keyless = FRAME.assign(g=pd.Series([None] * 6, dtype="string"))
    child = committed(
        keyless.assign(t=pd.Series([None] * 6, dtype="Int64")), "out", [committed(keyless, "in")]
    )
    with pytest.raises(StatementError, match="no groups"):
        Case(claims.with_totals("g", t=("x", "sum")), child)
    fewer = committed(FRAME.assign(t=[13, -2, 13, 2**40, -2, 13])[1:], "out", [parent])
    with pytest.raises(StatementError, match="has 5 rows and `in` has 6 rows"):
        Case(claims.with_totals("g", t=("x", "sum")), fewer)


@settings(max_examples=20, deadline=None)
@given(st.lists(st.tuples(st.integers(0, 3), st.integers(-(2**40), 2**40)), min_size=1, max_size=8))
def test_random_values_agree_with_polars(rows: list[tuple[int, int]]) -> None:
    frame = pl.DataFrame(rows, schema=["g", "x"], orient="row")
    child = frame.with_columns(t=pl.col("x").sum().over("g"), n=pl.len().over("g"))
    claim = claims.with_totals("g", t=("x", "sum"), n="size")
    assert Case(claim, committed(child, "out", [committed(frame, "in")])).holds()
