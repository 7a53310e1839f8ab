"""Columns that say whether another table has the key of each row."""

from __future__ import annotations

from typing import Any

import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.bound_table import BoundTable

from ..forging import claimed, forged, witness_of
from ..frames import Case, committed, edited

ORDERS = pd.DataFrame({"id": [4, 1, 1, 7, 2], "who": ["a", "b", "c", None, "a"], "x": [5, 6, 7, 8, 9]})
PEOPLE = pd.DataFrame({"id": [1, 1, 9, 2], "name": ["a", None, "z", "a"]})
KNOWN = [False, True, True, False, True]


def flagged(column: Any, on: Any = "id", other_on: Any = None, **words: Any) -> tuple[Case, BoundTable]:
    parent, other = committed(ORDERS, "orders"), committed(PEOPLE, "people")
    child = committed(ORDERS.assign(flag=column), "child", [parent])
    return Case(claims.flag_known("flag", other, on, other_on, **words), child, other), child


@pytest.mark.usefixtures("wide_limbs")
@pytest.mark.parametrize("anti", [False, True])
@pytest.mark.parametrize("kind", ["bool", "int64"])
def test_flags_say_whether_a_key_occurs(anti: bool, kind: str) -> None:
    case, _ = flagged(pd.Series([each != anti for each in KNOWN], dtype=kind), anti=anti)
    how = "does not occur" if anti else "occurs"
    assert case.sentence == (
        f"`child` has the rows of `orders` in the same order, with flag = whether id {how} in `people`; "
        "a null occurs nowhere."
    )
    assert case.sizes == [768, 960]
    assert case.holds()
    assert witness_of(case).table.n_rows == 5


def test_null_keys_occur_nowhere() -> None:
    case, _ = flagged([True, False, False, False, True], "who", "name")
    assert "whether `who` = name occurs in `people`" in case.sentence
    assert case.holds()
    assert flagged([False, True, True, True, False], "who", "name", anti=True)[0].holds()
    # As polars has them.
    for anti in (False, True):
        told = pd.array([each != anti for each in (True, False, False, False, True)], "boolean")
        told[3] = None
        case, child = flagged(told, "who", "name", anti=anti)
        assert case.sentence.endswith("; null where a key is.")
        assert case.holds()
        for row, part, value in ((3, "null", 0), (3, "value", 1), (0, "null", 1)):
            assert forged(case, (child, "flag", part, row, value))


@settings(max_examples=40, deadline=None)
@given(
    st.lists(st.sampled_from([None, 1, 2, 3]), min_size=1, max_size=6),
    st.lists(st.sampled_from([None, 2, 3, 4]), min_size=1, max_size=6),
    st.booleans(),
)
def test_random_keys(ours: list[int | None], theirs: list[int | None], anti: bool) -> None:
    frame, other = (pd.DataFrame({"k": pd.array(each, "Int64")}) for each in (ours, theirs))
    parent, right = committed(frame), committed(other, "other")
    told = [(each is not None and each in theirs) != anti for each in ours]
    child = committed(frame.assign(known=told), "child", [parent])
    claim = claims.flag_known("known", right, "k", anti=anti)
    if {*ours, *theirs} == {None}:
        with pytest.raises(StatementError, match="Every key of both tables is null"):
            Case(claim, child, right)
    else:
        assert Case(claim, child, right).holds()


def test_another_flag_is_false() -> None:
    with pytest.raises(StatementFalse, match="1 value of column 'flag'"):
        flagged([False, True, True, True, True])
    with pytest.raises(StatementFalse, match="5 values of column 'flag'"):
        flagged(KNOWN, anti=True)
    with pytest.raises(StatementError, match="text, and not true or false"):
        flagged(["a"] * 5)
    with pytest.raises(StatementError, match="has no column 'who'"):
        flagged(KNOWN, "who")


# -- cheating ---------------------------------------------------------------------------------------


@pytest.mark.parametrize("anti", [False, True])
@pytest.mark.parametrize("row", [0, 4])
def test_no_flag_can_be_another_one(anti: bool, row: int) -> None:
    case, child = flagged([each != anti for each in KNOWN], anti=anti)
    keys, lie = witness_of(case), not KNOWN[row]
    at = keys.table.column("key0").data[0].tolist().index(ORDERS.id[row])
    assert forged(case, (child, "flag", "value", row, int(lie != anti)))

    def refused() -> list[str]:
        return [each for part in range(2) for each in case.cheated(cheat, part)]

    def cheat(aux: dict[str, list[int]]) -> None:
        if "found" in aux:
            aux["found"][row] = lie

    # No such key has that mark.
    case.tables[child.dataset_id] = edited(child, "flag", "value", row, int(lie != anti))
    assert refused()
    # Nor can it get that.
    case.tables[keys.dataset_id] = edited(keys, "side", "value", at, lie)
    assert refused()

    def cheat_more(aux: dict[str, list[int]]) -> None:
        cheat(aux)
        if "number" in aux:
            aux["number"][at] = aux["inverse/number"][at] = int(lie)

    found = [each for part in range(2) for each in case.cheated(cheat_more, part)]
    assert found
    assert all(each.startswith("sum") for each in found)


def test_a_key_cannot_be_there_with_both_marks() -> None:
    case, child = flagged(KNOWN)
    keys = witness_of(case)
    at = keys.table.column("key0").data[0].tolist().index(7)
    assert forged(case, (child, "flag", "value", 1, 0), (keys, "key0", "value", at, 1))


def test_other_columns_stay() -> None:
    case, child = flagged(KNOWN)
    assert forged(case, (child, "x", "value", 2, 8))
    assert claimed(case, anti=True)
