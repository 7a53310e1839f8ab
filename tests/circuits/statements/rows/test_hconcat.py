"""Tables with as many rows, put side by side."""

from __future__ import annotations

import pandas as pd
import pytest

from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.inference.origin import strongest

from ..forging import claimed, forged
from ..frames import Case, committed

A = pd.DataFrame({"id": [1, 2, 3], "name": ["a", None, "c"], "x": [0.5, 1.25, None]})
B = pd.DataFrame({"x": [7, 8, 9], "y": [2.5, None, 4.0]})


def beside(frame: pd.DataFrame) -> Case:
    a, b = committed(A, "a"), committed(B, "b")
    return Case(claims.side_by_side(a, b), committed(frame, "both", [a]), a, b)


BOTH = pd.concat([A, B.rename(columns={"x": "x2"})], axis=1)


def test_columns_of_both_row_by_row() -> None:
    case = beside(BOTH)
    assert case.sizes == [416]
    assert case.sentence == (
        "`both` has the rows of `a` and `b` side by side, in the same order, with the columns id, name and x of `a`; "
        "x2 = x and y of `b`."
    )
    assert case.holds()


@pytest.mark.parametrize(
    ("column", "part", "value"),
    [("id", "value", 9), ("name", "tail", 1), ("x", "null", True), ("x2", "value", 1), ("y", "value", 1)],
)
def test_an_edited_cell_is_refused(column: str, part: str, value: int | bool) -> None:
    case = beside(BOTH)
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    assert forged(case, (output, column, part, 1, value))


def test_rows_of_one_table_that_were_moved_are_refused() -> None:
    case = beside(BOTH)
    (output,) = (case.subjects[each] for each in case.statement.outputs)
    assert forged(case, (output, "x2", "value", 0, 8), (output, "x2", "value", 1, 7))


def test_a_column_of_another_table_is_refused() -> None:
    case = beside(BOTH)
    columns = case.statement.document()["parameters"]["columns"]
    for column in columns:
        if column["into"] == "x2":
            column |= {"input": 0, "column": "id"}
    assert claimed(case, columns=tuple(columns))


def test_what_a_statement_cannot_say() -> None:
    case = beside(BOTH)
    columns = [*case.statement.columns]  # type: ignore[attr-defined]
    without = case.statement.model_copy(update={"columns": tuple(columns[:-1])})
    with pytest.raises(StatementError, match="names other columns"):
        without.programs(case.records)
    with pytest.raises(StatementError, match="contributes no column"):
        beside(A)
    a, longer = committed(A, "a"), committed(pd.concat([B, B]), "longer")
    other = case.statement.model_copy(update={"inputs": (a.dataset_id, longer.dataset_id)})
    with pytest.raises(StatementError, match="6 rows"):
        other.programs({**case.records, a.dataset_id: a.record, longer.dataset_id: longer.record})


def test_rows_in_another_order_are_not_side_by_side() -> None:
    moved = pd.concat([A, B[["y"]][::-1].reset_index(drop=True)], axis=1)
    with pytest.raises(StatementFalse, match="Column 'y' of `both` is no column of `a` or `b`"):
        beside(moved)


def test_the_tables_are_found_in_the_order_of_their_columns() -> None:
    a, b, other = committed(A, "a"), committed(B, "b"), committed(B[["x"]] + 1, "other")
    found = strongest(committed(BOTH[["id", "x2", "y"]], "both", [b, other, a], aligned=False))
    assert found is not None
    assert found.kind == "side-by-side"
    assert found.inputs == (a.dataset_id, b.dataset_id)
