"""Long tables made wide."""

from __future__ import annotations

from typing import Any

import pandas as pd
import polars as pl
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from zkp_nb.circuits.groups.unstacking import MAX_CELLS
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable

from ..forging import claimed, forged
from ..frames import Case, committed

LONG = pd.DataFrame(
    {
        "shop": [1, 1, 2, 3, 3],
        "month": ["jan", "feb", "jan", "feb", "mar"],
        "price": [1.5, 2.25, 0, 4, 5],
    }
)
MANY = pd.DataFrame([(k, m, 10 * k + m) for k in range(4) for m in range(7) if (k + m) % 3], columns=[*"kmv"])


def widened(long: pd.DataFrame, by: str, across: str, value: str, **words: Any) -> Case:
    wide = long.pivot(index=by, columns=across, values=value).reset_index()
    wide.columns = pd.Index([words.get("columns", {}).get(each, str(each)) for each in wide.columns])
    claim = claims.unstack(by, across, value, **words)
    return Case(claim, committed(wide, "out", [committed(long, "in")]))


def output_of(case: Case) -> BoundTable:
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    return output


@pytest.mark.usefixtures("wide_limbs")
def test_a_wide_table() -> None:
    case = widened(LONG, "shop", "month", "price")
    assert case.sizes == [864, 864]
    assert case.sentence == (
        "`out` has one row for each shop of `in`, with its price for each month: feb, jan and mar; null where it has "
        "none."
    )
    assert case.holds()


def test_more_columns_than_a_proof_has_room_for() -> None:
    case = widened(MANY, "k", "m", "v")
    assert len(case.programs) > 1
    assert case.holds()


def test_texts_and_other_names() -> None:
    texts = LONG.assign(price=LONG.price.map(str))
    assert widened(texts, "shop", "month", "price").holds()
    case = widened(LONG, "shop", "month", "price", columns={"jan": "first", "feb": "second", "mar": "third"})
    assert "first for jan, second for feb and third for mar" in case.sentence
    assert case.holds()


@pytest.mark.parametrize("columns", [2, 14])
def test_a_table_without_gaps(columns: int) -> None:
    long = pd.DataFrame([(k, m, k * m) for k in range(3) for m in range(columns)], columns=[*"kmv"])
    assert widened(long, "k", "m", "v").holds()


def test_polars() -> None:
    frame = pl.DataFrame({"k": ["a", "b", "a"], "m": [1, 2, 2], "v": [3, 4, 5]})
    wide = frame.pivot("m", index="k", values="v")
    assert Case(claims.unstack("k", "m", "v"), committed(wide, "out", [committed(frame, "in")])).holds()


@pytest.mark.parametrize(
    "edits",
    [
        [("jan", "value", 0, 151)],  # another value
        [("jan", "value", 0, 225), ("feb", "value", 0, 150)],  # in each other's columns
        [("jan", "null", 0, 1), ("jan", "value", 0, 0)],  # left out
        [("jan", "value", 2, 700)],  # beside a null, where whoever adds up the column finds it
        [("mar", "null", 0, 0), ("mar", "value", 0, 500), ("mar", "null", 2, 1), ("mar", "value", 2, 0)],
        [("jan", "null", 1, 1)],  # a row without a value
        [("shop", "value", 0, 2)],
        [("shop", "value", 1, 77)],
    ],
)
def test_another_table_is_refused(edits: list[tuple[str, str, int, int]]) -> None:
    case = widened(LONG, "shop", "month", "price")
    output = output_of(case)
    assert case.holds()
    assert forged(case, *((output, *edit) for edit in edits))


def test_two_rows_do_not_share_a_cell() -> None:
    long = pd.DataFrame([(0, 1, 10), (0, 2, 20), (0, 3, 30), (1, 1, 40)], columns=[*"kmv"])
    case = widened(long, "k", "m", "v")
    output, (source,) = output_of(case), (case.subjects[each] for each in case.statement.inputs)
    # The third row is one of the second column, whose cell holds the sum of both, and 1 less the rows for its null.
    edits = [(source, "m", "value", 2, 2), (output, "3", "null", 0, 1), (output, "3", "value", 0, 0)]
    refused = forged(case, *edits, (output, "2", "value", 0, 50), (output, "2", "null", 0, -1))
    assert len(refused) == 1  # that it is no null
    assert refused[0].startswith("constraint")


def test_a_key_without_a_value_has_no_row() -> None:
    case = widened(LONG, "shop", "month", "price")
    (program,) = [
        at for at, each in enumerate(case.programs) if "inverse/values" in {a.label for a in each.aux}
    ]
    assert case.cheated(lambda aux: aux["inverse/values"].__setitem__(0, 0), program)


def test_values_that_have_no_column_are_refused() -> None:
    case = widened(LONG, "shop", "month", "price")
    cells = case.statement.cells  # type: ignore[attr-defined]
    assert claimed(case, cells=(*cells[:2], cells[2].model_copy(update={"value": "may"})))
    with pytest.raises(StatementError, match="named twice"):
        claimed(case, cells=(*cells[:2], cells[2].model_copy(update={"value": "feb"})))
    with pytest.raises(StatementError, match="named twice"):
        claimed(case, value="month")


def test_what_is_not_claimed() -> None:
    wide = LONG.pivot(index="shop", columns="month", values="price").reset_index()
    source, claim = committed(LONG, "in"), claims.unstack("shop", "month", "price")
    with pytest.raises(StatementFalse, match="lacks 1 value and has 1 value too many"):
        claim.state(committed(wide.assign(jan=[1, 0, None]), "out", [source]))
    with pytest.raises(StatementFalse, match="lacks 2 values"):
        claim.state(committed(wide.drop(columns="jan"), "out", [source]))
    empty = pd.DataFrame({"shop": [9], "feb": [None], "jan": [None], "mar": [None]})
    more = committed(pd.concat([wide, empty]), "out", [source])
    with pytest.raises(StatementFalse, match="repeats 0 keys and has 1 row without a value"):
        claim.state(more)
    gaps = committed(LONG.assign(price=[1.5, None, 0, 4, 5]), "in")
    with pytest.raises(StatementError, match="Column 'price' of `in` has nulls"):
        claim.state(committed(wide, "out", [gaps]))
    many = pd.DataFrame({"k": 1, "m": range(MAX_CELLS + 1), "v": 1})
    with pytest.raises(StatementError, match="1 to 100 columns"):
        widened(many, "k", "m", "v")


@settings(max_examples=15, deadline=None)
@given(
    st.dictionaries(
        st.tuples(st.integers(0, 3), st.integers(0, 4)), st.integers(-9, 9), min_size=1, max_size=12
    )
)
def test_random_tables_agree_with_polars(cells: dict[tuple[int, int], int]) -> None:
    rows = [(k, m, v) for (k, m), v in cells.items()]
    frame = pl.DataFrame(rows, {"k": pl.Int64, "m": pl.Int64, "v": pl.Int64}, orient="row")
    wide = frame.pivot("m", index="k", values="v")
    assert Case(claims.unstack("k", "m", "v"), committed(wide, "out", [committed(frame, "in")])).holds()
