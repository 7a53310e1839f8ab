"""Sorted rows: the next row's value is at least this one's."""

from __future__ import annotations

import numpy as np
import pandas as pd
import pytest

from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims

from ..forging import forged, write_numbers
from ..frames import Case, committed, edited

FRAME = pd.DataFrame(
    {
        "a": [-5, 2, 2, 9],
        "b": [3.5, 2.25, None, None],
        "flag": [True, True, False, False],
        "ratio": [0.1 + 0.2, 1 / 3, 5, np.inf],
        "name": list("abcd"),
    }
)


@pytest.mark.usefixtures("wide_limbs")
@pytest.mark.parametrize(
    ("column", "descending", "size"),
    [("a", False, 768), ("b", True, 992), ("flag", True, 576), ("ratio", False, 768)],
)
def test_sorted(column: str, descending: bool, size: int) -> None:
    case = Case(claims.sorted_by(column, descending=descending), committed(FRAME, "t"))
    assert case.sizes == [size]
    way = "descending" if descending else "ascending"
    assert case.sentence == f"The rows of `t` are in {way} order of {column}, nulls last."
    assert case.holds()


@pytest.mark.parametrize("rows", [1, 2, 1024, 1030])
def test_tables_of_few_and_of_many_rows(rows: int) -> None:
    assert Case(claims.sorted_by("x"), committed(pd.DataFrame({"x": np.arange(rows) // 3}))).holds()


@pytest.mark.parametrize(
    ("values", "places"), [([1, 3, 2], "1 place"), ([3, 2, 1], "2 places"), ([1, None, 2], "1 place")]
)
def test_out_of_order(values: list[int | None], places: str) -> None:
    with pytest.raises(StatementFalse, match=f"`table` is out of the order of 'x' in {places}"):
        claims.sorted_by("x").state(committed(pd.DataFrame({"x": pd.array(values, dtype="Int64")})))


def test_an_edited_row_is_refused() -> None:
    subject = committed(FRAME)
    case = Case(claims.sorted_by("a"), subject)
    tables = {subject.dataset_id: edited(subject, "a", "value", 2, 1)}
    assert case.violations(case.witness(), tables)


def test_a_step_that_leads_to_another_row_than_the_next_is_refused() -> None:
    case = Case(claims.sorted_by("a"), committed(FRAME))
    assert "sum 0" in case.cheated(lambda aux: write_numbers(aux, 0, {0: 8}))


TABLE = pd.DataFrame({"shop": [1, 1, 1, 2, 2], "day": [7, 7, 3, 9, 8], "id": [1, 2, 9, 4, 3]})
WAYS = [False, True, False]


@pytest.mark.parametrize(
    ("columns", "ways"),
    [
        (["shop", "day"], [False, True]),
        (["shop", "day", "id"], WAYS),
        (["a", "flag"], [True, False]),
        (["flag", "a"], [False, False]),
        (["when", "a"], [True, True]),
    ],
)
def test_several_columns(columns: list[str], ways: list[bool]) -> None:
    values = {"a": [3, None, 1, None, 2], "flag": [True, False, True, None, None]}
    when = pd.to_datetime(["2025-01-02", "2025-01-01", "2025-01-02", "2025-01-01", "2025-01-01"])
    frame = TABLE.assign(
        a=pd.array(values["a"], "Int16"), flag=pd.array(values["flag"], "boolean"), when=when
    )
    ordered = frame.sort_values(columns, ascending=[not way for way in ways])
    case = Case(claims.sorted_by(*columns, descending=ways), committed(ordered, widths={"a": 16}))
    assert case.holds()
    assert case.sentence.count(", then ") == len(columns) - 1
    with pytest.raises(StatementFalse, match="out of the order of"):
        claims.sorted_by(*columns, descending=ways).state(committed(ordered[::-1]))


@pytest.mark.parametrize(
    ("row", "column", "value"), [(1, "id", 0), (2, "day", 8), (3, "shop", 0), (0, "day", 6), (4, "shop", 1)]
)
def test_a_row_in_the_wrong_place_is_refused(row: int, column: str, value: int) -> None:
    subject = committed(TABLE)
    case = Case(claims.sorted_by(*TABLE, descending=WAYS), subject)
    assert forged(case, (subject, column, "value", row, value))


@pytest.mark.parametrize("levels", [[2, 0, 0, 1, 0], [2, 1, 1, 1, 0], [2, 1, 3, 1, 0], [0, 1, 0, 1, 0]])
def test_a_row_goes_up_where_it_first_differs(levels: list[int]) -> None:
    """A prover who names another number of the row, or none, and passes it on as the next row's."""
    case = Case(claims.sorted_by(*TABLE, descending=WAYS), committed(TABLE))

    def cheat(aux: dict[str, list[int]]) -> None:
        aux["level"], aux["level above"] = levels, [0, *levels[:-1]]

    assert case.cheated(cheat)


def test_ways_are_as_many_as_columns() -> None:
    with pytest.raises(StatementError, match="number of sort directions"):
        claims.sorted_by("a", "b", descending=[True]).state(committed(FRAME))


def test_a_null_before_a_value_is_refused() -> None:
    subject = committed(FRAME)
    case = Case(claims.sorted_by("b", descending=True), subject)
    table = edited(subject, "b", "null", 0, True)
    found = case.violations(case.witness(), {subject.dataset_id: table})
    assert [each for each in found if each.startswith("constraint")]


def test_text_has_no_order() -> None:
    with pytest.raises(StatementError, match="too wide to compare"):
        claims.sorted_by("name").state(committed(FRAME))


def test_a_single_row_is_in_order() -> None:
    """Nothing is looked up then, and the proof has a layout all the same."""
    subject = committed(pd.DataFrame({"x": [1]}))
    (layout,) = claims.sorted_by("x").state(subject).layouts({subject.dataset_id: subject.record})
    assert layout.tasks == (0,)
