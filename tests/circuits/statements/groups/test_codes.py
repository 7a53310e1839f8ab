"""Numbers in place of keys."""

from __future__ import annotations

from typing import Any

import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.inference.origin import strongest

from ..forging import forged, witness_of
from ..frames import Case, committed, edited

ORDERS = pd.DataFrame({"city": ["x", "y", "x", "z", "y"], "n": [7, 1, 7, 7, 1], "v": [1, 2, 3, 4, 5]})


def coded(column: Any, by: Any = "city", frame: pd.DataFrame = ORDERS) -> tuple[Case, BoundTable]:
    child = committed(frame.assign(code=column), "child", [committed(frame)])
    return Case(claims.codes(by, into="code"), child), child


@pytest.mark.usefixtures("wide_limbs")
def test_codes_number_the_different_keys() -> None:
    case, _ = coded(pd.factorize(ORDERS.city)[0])
    assert case.sentence == (
        "`child` has the rows of `table` in the same order, with code = a number for each different city, "
        "in any order; -1 where a key is null."
    )
    assert case.sizes == [768, 672]
    assert case.holds()
    assert witness_of(case).table.n_rows == 3
    # In any order, and of several columns.
    assert coded([2, 0, 2, 1, 0])[0].holds()
    assert coded(ORDERS.groupby(["n", "city"]).ngroup(), ["city", "n"])[0].holds()


def test_codes_may_replace_the_key() -> None:
    child = committed(ORDERS.assign(city=[0, 1, 0, 2, 1]), "child", [committed(ORDERS)], aligned=False)
    assert Case(claims.codes("city", into="city"), child).holds()


@settings(max_examples=40, deadline=None)
@given(
    st.lists(st.sampled_from([None, 5, 6, 7]), min_size=1, max_size=8).filter(
        lambda keys: any(key is not None for key in keys)
    )
)
def test_null_keys_have_no_number(keys: list[int | None]) -> None:
    frame = pd.DataFrame({"k": pd.array(keys, "Int64")})
    for codes in (frame.k.astype("category").cat.codes, frame.groupby("k").ngroup().astype("Int64")):
        case, child = coded(codes.where(codes.notna()), "k", frame)
        assert case.holds()
        for row, key in enumerate(keys):
            if key is None:
                assert forged(case, (child, "code", "value", row, 1))


@pytest.mark.parametrize(
    "wrong",
    [
        [0, 1, 0, 1, 1],  # one number for two keys
        [0, 1, 3, 2, 1],  # two for one
        [1, 2, 1, 3, 2],
        [0, 1, 0, -1, 1],
    ],
)
def test_other_numbers_are_false(wrong: list[int]) -> None:
    with pytest.raises(StatementFalse, match="column 'code'"):
        coded(wrong)


def test_what_has_no_numbers() -> None:
    with pytest.raises(StatementError, match="is not an integer column"):
        coded(list("abacb"))
    with pytest.raises(StatementError, match="has a null in k"):
        coded([-1, -1], "k", pd.DataFrame({"k": pd.array([None, None], "Int64")}))


def test_nothing_is_found_where_every_key_is_null() -> None:
    frame = pd.DataFrame({"k": [None, None], "x": [1, 2]})
    child = committed(frame.assign(c=[-1, -1]), "child", [committed(frame, "parent")])
    assert strongest(child, [claims.codes("k", into="c")]) is None


# -- cheating ---------------------------------------------------------------------------------------


def test_two_keys_never_have_one_number() -> None:
    case, child = coded([0, 1, 0, 2, 1])
    for row, value in ((3, 0), (3, 1), (0, 2), (0, 3), (0, -1)):
        assert forged(case, (child, "code", "value", row, value))


def test_no_key_is_numbered_twice() -> None:
    """The table of keys has one of them twice, so that each of its rows finds its number."""
    frame = pd.DataFrame({"k": [5, 6, 5]})
    case, child = coded([0, 1, 0], "k", frame)
    keys = witness_of(case)
    more = committed(pd.DataFrame({"k": [5, 6, 5]}), "more")
    case.subjects[more.dataset_id] = more
    case.records[more.dataset_id], case.tables[more.dataset_id] = more.record, more.table
    case.statement = case.statement.model_copy(update={"witnesses": (more.dataset_id,)})
    case.tables[child.dataset_id] = edited(child, "code", "value", 2, 2)
    assert keys.table.n_rows == 2
    found = case.violations(case.witness())
    assert found
    assert all(each.startswith("sum") for each in found)
