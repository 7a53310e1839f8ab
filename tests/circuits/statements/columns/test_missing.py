"""Rows with nulls dropped."""

from __future__ import annotations

import pandas as pd
import pytest

from zkp_nb.errors import StatementFalse
from zkp_nb.proving import claims

from ..forging import forged
from ..frames import Case, committed

FRAME = pd.DataFrame(
    {
        "k": [1, 2, 3, 4],
        "v": [1.5, None, 2.5, None],
        "s": ["a", "b", None, None],
        "n": pd.array([None, 1, 2, 3], "Int64"),
    }
)
MANY = pd.DataFrame(
    {f"c{at}": pd.array([None if row == at else row for row in range(7)], "Int64") for at in range(6)}
)


def dropped(*columns: str, frame: pd.DataFrame = FRAME) -> Case:
    parent = committed(frame, "all")
    child = frame.dropna(subset=list(columns) or None)
    return Case(claims.drop_nulls(*columns), committed(child, "some", [parent]))


def test_rows_without_nulls_in_one_column() -> None:
    case = dropped("v")
    assert case.sizes == [608]
    assert case.sentence == "`some` is exactly the rows of `all` in which v is not null, in any order."
    assert case.holds()


def test_rows_without_nulls_in_several_columns() -> None:
    case = dropped("v", "s")
    assert case.sizes == [672]
    assert case.sentence.endswith("in which none of v and s is null, in any order.")
    assert case.holds()


def test_many_nullable_columns_take_one_number_of_nulls() -> None:
    case = dropped(frame=MANY)
    assert case.sizes == [736]
    assert case.holds()


@pytest.mark.parametrize("frame", [FRAME[["k", "v"]], MANY])
def test_a_kept_null_or_a_dropped_row_is_refused(frame: pd.DataFrame) -> None:
    parent = committed(frame, "all")
    case = Case(claims.drop_nulls(), committed(frame.dropna(), "some", [parent]))
    name = frame.columns[1]
    # A row that is kept becomes one with a null, in both tables; and the other way round.
    row = int(frame.notna().all(axis=1).to_numpy().argmax())
    assert forged(case, (parent, name, "null", row, True))
    with pytest.raises(StatementFalse, match="lacks 1 row of them"):
        claims.drop_nulls().state(
            committed(frame.dropna().tail(1), "fewer", [parent])
            if len(frame.dropna()) > 1
            else committed(frame.dropna(), "same", [committed(pd.concat([frame, frame]), "twice")])
        )


def test_flags_that_cancel_out_are_refused() -> None:
    """Null flags 1 and -1 in a kept row: their sum is 0, and their combination by powers is not."""
    parent = committed(MANY, "all")
    child = committed(MANY.dropna(), "some", [parent])
    case = Case(claims.drop_nulls(), child)
    row = int(MANY.notna().all(axis=1).to_numpy().argmax())
    edits = [(parent, "c0", "null", row, 1), (parent, "c1", "null", row, -1)]
    found = forged(case, *edits)
    assert [each for each in found if each.startswith("constraint")]


def test_a_flag_that_is_not_boolean_is_refused() -> None:
    case = dropped("v")
    parent = case.subjects[case.statement.inputs[0]]
    assert [each for each in forged(case, (parent, "v", "null", 1, 2)) if each.startswith("constraint")]
