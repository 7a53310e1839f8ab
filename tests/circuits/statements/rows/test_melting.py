"""Wide tables made long."""

from __future__ import annotations

import itertools
from typing import Any

import numpy as np
import pandas as pd
import polars as pl
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from zkp_nb.circuits.programs import positional
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable

from ..forging import claimed, forged
from ..frames import Case, committed

WIDE = pd.DataFrame({"id": [1, 2, 3], "q1": [1, 2, None], "q2": [0.25, 5, 7], "note": ["a", None, "c"]})
PARENT = committed(WIDE, "wide")


def melted(frame: pd.DataFrame, *names: str, parent: BoundTable = PARENT, **words: Any) -> Case:
    return Case(claims.melt(*names, **words), committed(frame, "long", [parent]))


def output_of(case: Case) -> BoundTable:
    return case.subjects[case.statement.outputs[0]]


def many(columns: int) -> tuple[pd.DataFrame, BoundTable]:
    """A table with that many columns beside a key, all of them different."""
    frame = pd.DataFrame({"id": range(4)} | {f"c{at}": np.arange(4) + 10 * at for at in range(columns)})
    return frame, committed(frame, "wide")


def test_columns_become_rows() -> None:
    case = melted(WIDE.melt("id", ["q1", "q2"], "q", "v"), "q", "v")
    assert case.sizes == [544]
    assert case.sentence == (
        "`long` has each row of `wide` once for each of the columns q1 and q2, with id, the column's name as q and "
        "its value as v, column after column in the same order."
    )
    assert case.holds()


def test_rows_in_another_order_are_claimed_without_it() -> None:
    case = melted(WIDE.melt("id", ["q1", "q2"]).sort_values("id"))
    assert case.sentence.endswith(", in any order.")
    assert case.holds()
    assert claimed(case, ordered=True)


def test_texts_and_no_other_columns() -> None:
    assert melted(WIDE.melt(value_vars=["note"])).holds()
    two = WIDE.assign(more=["x", "y", None])
    assert melted(two.melt("q2", ["note", "more"]), parent=committed(two, "wide")).holds()


def test_columns_that_are_called_something_else() -> None:
    frame = pd.DataFrame({"id": [1, 2], "2019": [5, 6], "2020": [7, 8], "other": [0, 0]})
    parent = committed(frame, "wide")
    long = frame.melt("id", ["2019", "2020"], "year")
    case = melted(long.assign(year=long.year.astype(int)), "year", parent=parent)
    assert "each of the columns `2019` and `2020`, with id" in case.sentence
    assert case.holds()
    named = long.assign(year=long.year.map({"2019": "y19", "2020": "y20"}))
    case = melted(named, "year", parent=parent, labels={"2019": "y19", "2020": "y20"})
    assert "`2019` (called y19) and `2020` (called y20)" in case.sentence
    assert case.holds()


@pytest.mark.parametrize(("columns", "unordered"), [(8, [992]), (9, [992, 672]), (17, [992, 992, 736])])
def test_many_columns_take_several_proofs_unless_they_are_in_order(
    columns: int, unordered: list[int]
) -> None:
    frame, parent = many(columns)
    for order, sizes in ((1, [544]), (-1, unordered)):
        case = melted(frame.melt("id")[::order], parent=parent)
        assert case.sizes == sizes
        assert case.holds()


@pytest.mark.parametrize(
    ("column", "part", "value"),
    [
        ("id", "value", 3),
        ("variable", "head", 1),
        ("variable", "tail", 1),
        ("value", "value", 7),
        ("value", "null", True),
    ],
)
def test_an_edited_row_is_refused(column: str, part: str, value: int | bool) -> None:
    for order in (1, -1):
        case = melted(WIDE.melt("id", ["q1", "q2"])[::order])
        assert forged(case, (output_of(case), column, part, 1, value))


def test_a_null_is_no_zero() -> None:
    case = melted(WIDE.melt("id", ["q1", "q2"]))
    assert forged(case, (output_of(case), "value", "null", 2, False))


def test_rows_exchanged_between_places_are_refused_where_order_is_claimed() -> None:
    frame, parent = many(9)
    # Rows 0 and 1 are of the first column, 4 of the second; 32 is of the ninth, which has a proof of its own.
    for place in (1, 4, 32):
        long = frame.melt("id")
        rows = np.arange(len(long))
        rows[[0, place]] = place, 0
        case = melted(long.iloc[rows], parent=parent)
        assert case.holds()
        assert claimed(case, ordered=True)


def test_a_row_of_one_proof_in_place_of_one_of_another_is_refused() -> None:
    frame, parent = many(9)
    case = melted(frame.melt("id")[::-1], parent=parent)
    output = output_of(case)
    # The first row and the last are of columns in different proofs: the one becomes another copy of the other.
    copy = [
        (output, column, part.label, 0, part.cells[-1])
        for column in ("id", "variable", "value")
        for part in output.table.column(column).parts
    ]
    assert forged(case, *copy)


def test_which_rows_are_of_which_columns_the_prover_cannot_choose() -> None:
    frame, parent = many(9)
    case = melted(frame.melt("id")[::-1], parent=parent)
    # The first row is one of the first proof's, the last is not.
    for row, bit in ((0, 0), (0, 2), (-1, 1)):
        assert case.cheated(lambda aux, row=row, bit=bit: aux["melted/0"].__setitem__(row, bit))  # type: ignore[misc]


def test_other_columns_are_refused() -> None:
    case = melted(WIDE.melt("id", ["q1", "q2"]))
    first, second = case.statement.melted  # type: ignore[attr-defined]
    swapped = (first.model_copy(update={"label": "q2"}), second.model_copy(update={"label": "q1"}))
    assert claimed(case, melted=swapped)
    with pytest.raises(StatementError, match="distinct labels"):
        claimed(case, melted=(first, first))
    with pytest.raises(StatementError, match="once for each column"):
        claimed(case, melted=(first,))
    with pytest.raises(StatementError, match="names other columns"):
        claimed(case, kept=())
    with pytest.raises(StatementError, match="distinct labels"):
        claimed(case, value="variable", kept=("id", "value"))


def test_what_is_not_claimed() -> None:
    long = WIDE.melt("id", ["q1", "q2"])
    with pytest.raises(StatementFalse, match="1 row of `long` does not hold what `wide` has in the column"):
        melted(long.assign(value=[1, 2, None, 0.25, 5, 8]))
    with pytest.raises(StatementFalse, match="has 5 rows, and not 3 for each of 2 columns"):
        melted(long.dropna())
    with pytest.raises(StatementFalse, match="holds other values than names of columns"):
        melted(long.replace({"variable": {"q1": "q9"}}))
    with pytest.raises(StatementFalse, match="holds other values than names of columns"):
        melted(long.assign(variable=["q1", None, "q1", "q2", "q2", "q2"]))
    with pytest.raises(StatementError, match="Cells of different types"):
        melted(long.assign(value=["a", "b", "c", "d", "e", "f"]))


@settings(max_examples=25, deadline=None)
@given(
    st.lists(st.tuples(*[st.none() | st.integers(-3, 3)] * 4), min_size=1, max_size=5),
    st.permutations(range(4)),
    st.integers(1, 4),
    st.booleans(),
)
def test_random_tables_agree_with_polars(
    rows: list[tuple[int | None, ...]], places: list[int], size: int, shuffled: bool
) -> None:
    names = ["a", "b", "c", "d"]
    frame = pl.DataFrame(rows, dict.fromkeys(names, pl.Int64), orient="row")
    on = [names[at] for at in places][:size]
    long = frame.unpivot(on, index=[name for name in names if name not in on])
    if shuffled:
        long = long.sample(fraction=1, shuffle=True, seed=1)
    assert Case(claims.melt(), committed(long, "long", [committed(frame, "wide")])).holds()


@pytest.mark.parametrize("bits", [0, 1, 2])
def test_places_are_told_apart_in_all_blocks(monkeypatch: pytest.MonkeyPatch, bits: int) -> None:
    """With blocks of few places: rows of one that are those of another, in the same place there, are refused."""
    monkeypatch.setattr(positional, "_LEAST_BITS", bits)
    monkeypatch.setattr(positional, "_MORE_BITS", 10)
    frame, parent = many(3)
    long = frame.melt("id")
    case = melted(long, parent=parent)
    assert case.holds()
    for first, second in itertools.combinations(range(len(long)), 2):
        rows = np.arange(len(long))
        rows[[first, second]] = second, first
        swapped = melted(long.iloc[rows], parent=parent)
        assert claimed(swapped, ordered=True), (first, second)
    output = output_of(case)
    for row in range(len(long)):
        assert forged(case, (output, "value", "value", row, 99))
        assert forged(case, (parent, "id", "value", row % 4, 99))
