"""Pieces of a table."""

from __future__ import annotations

import pandas as pd
import pytest

from tests.legacy import claims
from zkp_nb.errors import StatementFalse

from ..forging import claimed, forged
from ..frames import Case, committed

TABLE = pd.DataFrame({"id": range(70), "name": ["a", None, "c", "d", "e"] * 14})


def piece(rows: slice, columns: list[str] | None = None) -> Case:
    table = committed(TABLE, "table")
    part = committed(TABLE.iloc[rows][columns or [*TABLE.columns]], "part", [table])
    return Case(claims.slice(rows.start, rows.stop), part, table)


@pytest.mark.parametrize(
    ("rows", "said"),
    [
        (slice(0, 10), "the first 10 rows of `table`"),
        (slice(None, -69), "row 1 of `table`"),
        (slice(10, 50), "rows 11 to 50 of `table`"),
        (slice(-5, None), "rows 66 to 70 of `table`"),
        (slice(0, 70), "the first 70 rows of `table`"),
    ],
)
def test_a_piece_is_told_by_its_places(rows: slice, said: str) -> None:
    case = piece(rows)
    assert case.sentence.startswith(f"`part` is {said}, in the same order (any ")
    assert case.sizes == [544]
    assert case.holds()


def test_columns_can_be_left_out() -> None:
    case = piece(slice(3, 9), ["name"])
    assert case.sentence == (
        "`part` is rows 4 to 9 of `table`, reduced to name, in the same order (any 6 rows, unless the order of "
        "`table` is proven or was fixed first)."
    )
    assert case.holds()


def test_cheats() -> None:
    case = piece(slice(10, 50))
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    assert forged(case, (output, "id", "value", 0, 60))
    assert forged(case, (output, "name", "null", 0, True))
    assert forged(case, (output, "id", "value", 0, 15), (output, "id", "value", 5, 10))  # in another order
    assert claimed(case, start=9, end=49)
    assert claimed(case, start=11, end=51)


def test_what_is_no_piece_is_refused() -> None:
    table = committed(TABLE, "table")
    turned = committed(TABLE.head(10)[::-1], "turned", [table])
    with pytest.raises(StatementFalse, match="10 rows of `turned` are not in the same place"):
        Case(claims.slice(0, 10), turned, table)
    with pytest.raises(StatementFalse, match="has 10 rows, and that piece of `table` has 9"):
        Case(claims.slice(0, 9), turned, table)
