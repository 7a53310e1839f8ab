"""Joins in which keys repeat in both tables."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import numpy as np
import pandas as pd
import pytest

from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.inference.origin import strongest

from ..forging import claimed, forged
from ..frames import Case, committed

LEFT = pd.DataFrame({"id": [1, 1, 2, 3, 3, 3, 5], "x": [1, 2, 3, 4, 4, 6, 7]})
RIGHT = pd.DataFrame({"id": [1, 1, 2, 3, 3, 9], "y": [10, 20, 30, 40, 50, 60], "t": list("abcdee")})


def joined(
    how: str, left: pd.DataFrame = LEFT, right: pd.DataFrame = RIGHT, child: pd.DataFrame | None = None
) -> Case:
    claim = claims.left_join if how == "left" else claims.inner_join
    parent, other = committed(left, "left"), committed(right, "right")
    result = left.merge(right, on="id", how=how) if child is None else child  # type: ignore[call-overload]
    return Case(claim(other, "id"), committed(result.convert_dtypes(), "out", [parent, other]), other)


def parts(case: Case) -> tuple[BoundTable, BoundTable, BoundTable, BoundTable]:
    """The output, the table of keys, and the numbers of the right rows and of the output's."""
    found = [*case.statement.outputs, *case.statement.witnesses]
    output, keys, rows, pairs = (case.subjects[each] for each in found)
    return output, keys, rows, pairs


@pytest.mark.parametrize("how", ["inner", "left"])
def test_every_pair_is_there(how: str) -> None:
    case = joined(how)
    assert case.statement.kind == "many-to-many-join"
    assert case.holds()
    assert max(case.sizes) <= 1024
    rest = "and no other rows" if how == "inner" else "and each other row of `left` once, with nulls"
    assert case.sentence == (
        f"`out` is the {how} join of `left` with `right` on id: each row of `left` with y and t of every row that has "
        f"its key, in any order, {rest}."
    )


@pytest.mark.parametrize("how", ["inner", "left"])
def test_keys_of_text_and_rows_without_a_key(how: str) -> None:
    names = {1: "one", 2: "two", 3: "three", 5: "five", 9: "nine"}
    left, right = (frame.assign(id=frame.id.map(names)) for frame in (LEFT, RIGHT))
    left.loc[2, "id"] = None
    assert joined(how, left, right).holds()
    # pandas lets nulls match each other, and no proof says that.
    right.loc[2, "id"] = None
    with pytest.raises(StatementError):
        joined(how, left, right)


@pytest.mark.parametrize("how", ["inner", "left"])
def test_a_pair_in_place_of_another_is_refused(how: str) -> None:
    """Rows 0 to 3 are those of key 1: both left rows with both right ones."""
    case = joined(how)
    output, _, _, pairs = parts(case)
    # (1, 10) twice, and (1, 20) not at all.
    head, tail = (cells[0] for cells in output.table.column("t").data)
    twice = [(output, "y", "value", 1, 10), (output, "t", "head", 1, head), (output, "t", "tail", 1, tail)]
    assert forged(case, *twice)
    first = [(pairs, "number", "value", 1, 0), (pairs, "last", "value", 1, False)]
    assert forged(case, *twice, *first)
    # Without one that would follow.
    assert forged(case, *twice, first[0])
    assert forged(case, *twice, *first, (pairs, "last", "value", 0, True), (pairs, "last", "value", 1, True))


def test_equal_rows_are_there_as_often() -> None:
    """Two left rows of key 3 are the same."""
    case = joined("inner")
    assert forged(case, (case.subjects[case.statement.inputs[0]], "x", "value", 4, 6))


@pytest.mark.parametrize("how", ["inner", "left"])
def test_where_every_left_row_has_a_match_keys_have_no_mark(how: str) -> None:
    case = joined(how, LEFT.iloc[:6])
    _, keys, _, _ = parts(case)
    assert keys.table.names == ("key0",)
    assert case.holds()
    left, right = (case.subjects[each] for each in case.statement.inputs)
    assert forged(case, (left, "id", "value", 2, 9))
    assert forged(case, (right, "id", "value", 2, 9))


def test_a_right_row_apart_from_the_others_is_refused() -> None:
    """The second row of key 2 is no pair's: it is another one with the number 0, or follows the last, or none."""
    case = joined("inner")
    _, keys, rows, _ = parts(case)
    right = case.subjects[case.statement.inputs[1]]
    more = (right, "id", "value", 5, 2)
    spare = keys.table.column("key0").data[0].tolist().index(9)
    assert forged(case, more, (keys, "key0", "value", spare, 2))
    for number in (1, -1):
        for last in (True, False):
            assert forged(case, more, (rows, "number", "value", 5, number), (rows, "last", "value", 5, last))


@pytest.mark.parametrize("how", ["inner", "left"])
def test_a_missing_pair_is_refused(how: str) -> None:
    """The statement of a join is about tables that have one more row with a key."""
    case = joined(how)
    right = case.subjects[case.statement.inputs[1]]
    assert forged(case, (right, "id", "value", 5, 2))
    left = case.subjects[case.statement.inputs[0]]
    assert forged(case, (left, "id", "value", 6, 2))


def test_a_key_cannot_be_there_twice_to_count_less() -> None:
    """3 twice in the table of keys, with the left rows beside the one and the right rows beside the other."""
    case = joined("inner")
    _, keys, _, _ = parts(case)
    row = keys.table.column("key0").data[0].tolist().index(5)
    assert forged(case, (keys, "key0", "value", row, 3))
    assert forged(case, (keys, "side", "value", row, True))


def test_left_rows_without_a_match_are_those() -> None:
    case = joined("left")
    output, _, _, pairs = parts(case)
    (row,) = np.flatnonzero(pairs.table.column("alone").data[0]).tolist()
    assert forged(case, (output, "x", "value", row, 3), (output, "id", "value", row, 2))
    assert forged(case, (pairs, "alone", "value", row, False))
    assert forged(case, (pairs, "alone", "value", 0, True))
    assert forged(case, (output, "y", "value", row, 10), (output, "y", "null", row, False))


def test_an_inner_join_is_no_left_join() -> None:
    case = joined("left")
    with pytest.raises(StatementError):
        claimed(case, keeps_left=False)


@pytest.mark.parametrize(
    "change",
    [lambda out: out.iloc[1:], lambda out: pd.concat([out, out.iloc[:1]]), lambda out: out.assign(y=10)],
)
def test_what_is_no_such_join(change: Any) -> None:
    with pytest.raises(StatementFalse):
        joined("inner", child=change(LEFT.merge(RIGHT)))


@pytest.mark.parametrize("how", ["inner", "left", "right"])
def test_found_from_the_data(how: str) -> None:
    left, right = committed(LEFT, "left"), committed(RIGHT, "right")
    result = LEFT.merge(RIGHT, on="id", how=how).convert_dtypes()  # type: ignore[call-overload]
    out = committed(result, "out", [left, right])
    found = strongest(replace(out, commit=committed))
    assert found.kind == "many-to-many-join"
