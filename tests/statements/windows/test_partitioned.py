"""Values of other rows with the same key."""

from __future__ import annotations

from itertools import product
from typing import Any

import pandas as pd
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import zkp_nb as zkp
from tests.legacy import claims
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim

from ..forging import claimed, witness_of, write_numbers
from ..forging import forged as forged_cells
from ..frames import Case, committed, edited

SALES = pd.DataFrame(
    {
        "shop": ["a", "b", "a", "a", "c", "b", "a"],
        "price": [5, 7, 1, -9, 4, 4, 2],
        "city": ["x", None, "y", "z", "x", "y", None],
        "at": pd.to_datetime([5, 9, 5, 3600, 4, 20, 7201], unit="s"),
        "late": [True, False, False, True, True, True, True],
    }
)
SHOPS = SALES.groupby("shop")
FUNCTIONS: list[tuple[Claim, Any, str]] = [
    (claims.lag("price", within="shop", into="new"), SHOPS.price.shift(), "price of the row before"),
    (claims.lag("price", -1, within="shop", into="new"), SHOPS.price.shift(-1), "price of the row after"),
    (claims.lag("city", within=["shop"], into="new"), SHOPS.city.shift(), "city of the row before"),
    (
        claims.difference("price", within="shop", into="new"),
        SHOPS.price.diff(),
        "price less that of the row before",
    ),
    (
        claims.difference("at", within="shop", into="new"),
        SHOPS["at"].diff(),
        "at less that of the row before",
    ),
    (
        claims.running_sum("price", within="shop", into="new"),
        SHOPS.price.cumsum(),
        "the sum of price up to this row",
    ),
    (
        claims.running_sum("late", within="shop", into="new"),
        SHOPS.late.cumsum(),
        "the sum of late up to this row",
    ),
    (claims.running_count("shop", into="new"), SHOPS.cumcount(), "the number of rows before"),
    (
        claims.ffill("city", within="shop", into="new"),
        SHOPS.city.ffill(),
        "city, or where that is null the last one before it",
    ),
    (
        claims.bfill("city", within="shop", into="new"),
        SHOPS.city.bfill(),
        "city, or where that is null the next one after it",
    ),
]


def case_of(claim: Claim, column: Any) -> tuple[Case, Any]:
    parent = committed(SALES)
    child = committed(SALES.assign(new=column), "child", [parent])
    return Case(claim, child), child


@pytest.mark.parametrize(("claim", "column", "sentence"), FUNCTIONS, ids=[each[2] for each in FUNCTIONS])
def test_what_pandas_makes_of_groups(claim: Claim, column: Any, sentence: str) -> None:
    case, child = case_of(claim, column)
    assert case.sentence == (
        "`child` has the rows of `table` in the same order, with new = "
        f"{sentence}, among rows of the same shop; null where a key is."
    )
    assert len(case.sizes) == (3 if sentence.startswith("city, or") else 2)
    assert max(case.sizes) <= 1024
    assert case.holds()
    part = "head" if sentence.startswith("city") else "value"
    for row in range(7):
        other = edited(child, "new", part, row, 77)
        assert case.violations(case.witness(), {child.dataset_id: other})


@pytest.mark.slow("circuits")
@settings(max_examples=40, deadline=None)
@given(
    st.lists(
        st.tuples(st.sampled_from([None, 1, 2, 3]), st.integers(0, 1), st.integers(-4, 4)),
        min_size=2,
        max_size=9,
    ).filter(lambda rows: any(key is not None for key, _, _ in rows))
)
def test_random_groups(rows: list[tuple[int | None, int, int]]) -> None:
    frame = pd.DataFrame(rows, columns=["k", "l", "x"]).astype({"k": "Int64"})
    parent = committed(frame, widths={"l": 8})
    keys = frame.groupby(["k", "l"])
    for claim, column in (
        (claims.lag("x", within=["k", "l"], into="new"), keys.x.shift()),
        (claims.lag("x", -1, within=["k", "l"], into="new"), keys.x.shift(-1)),
        (claims.running_sum("x", within=["k", "l"], into="new"), keys.x.cumsum()),
    ):
        child = committed(frame.assign(new=column.astype("Int64")), "child", [parent], nullable=["new"])
        assert Case(claim, child).holds()


@settings(max_examples=40, deadline=None)
@given(
    st.lists(
        st.tuples(st.sampled_from([None, 1, 2]), st.sampled_from([None, None, 0, 7, -3])),
        min_size=2,
        max_size=9,
    ).filter(lambda rows: any(key is not None for key, _ in rows) and any(x is None for _, x in rows))
)
def test_random_gaps(rows: list[tuple[int | None, int | None]]) -> None:
    frame = pd.DataFrame(rows, columns=["k", "x"]).astype("Int64")
    parent = committed(frame)
    groups = frame.groupby("k").x
    for claim, column in (
        (claims.ffill("x", within="k"), groups.ffill()),
        (claims.bfill("x", within="k"), groups.bfill()),
    ):
        child = committed(frame.assign(x=column), "child", [parent], nullable=["x"])
        assert Case(claim, child).holds()


def test_another_column_is_false() -> None:
    for claim, column, _ in FUNCTIONS:
        wrong = column.copy()
        other = {"i": 50, "f": 50, "m": pd.Timedelta("50s")}
        wrong.iloc[3] = other.get(getattr(wrong.dtype, "kind", "O"), "w")
        with pytest.raises(StatementFalse, match=r"[12] values? of column 'new'"):
            case_of(claim, wrong)


# -- cheating ---------------------------------------------------------------------------------------


def forged(claim: Claim, column: Any, lie: Any) -> tuple[Case, Any]:
    """A case whose column is another one."""
    case, child = case_of(claim, column)
    other = committed(SALES.assign(new=lie), "child", child.parents)
    put(case, child, other)
    return case, other


def put(case: Case, honest: BoundTable, other: BoundTable) -> None:
    """Another table in place of one that the statement names."""
    case.records[honest.dataset_id] = other.record
    case.tables[honest.dataset_id] = other.table


def test_a_row_further_up_is_not_the_row_before() -> None:
    # Row 6 names row 2 in place of row 3, which then nobody names.
    claim, column, _ = FUNCTIONS[0]
    lie = column.copy()
    lie.iloc[6] = 1
    case, _ = forged(claim, column, lie)

    def cheat(aux: dict[str, list[int]]) -> None:
        write_numbers(aux, 0, {6: 3})
        aux["named"][3] = 0

    assert case.cheated(cheat, part=-1)


def test_a_group_cannot_begin_twice() -> None:
    claim, column, _ = FUNCTIONS[0]
    lie = column.copy()
    lie.iloc[3] = None
    case, _ = forged(claim, column, lie)

    def cheat(aux: dict[str, list[int]]) -> None:
        # Row 3 names the table of keys, as row 0 does.
        write_numbers(aux, 0, {3: 3})
        aux["named"][2] = 0

    assert case.cheated(cheat, part=-1)


def test_no_row_names_one_after_it() -> None:
    # A circle of rows 2 and 3 beside the chain 0, 6.
    claim, column, _ = FUNCTIONS[0]
    lie = column.copy()
    lie.iloc[2], lie.iloc[6] = -9, 5
    case, _ = forged(claim, column, lie)

    def cheat(aux: dict[str, list[int]]) -> None:
        write_numbers(aux, 0, {2: -2, 3: 0, 6: 5})

    found = case.cheated(cheat, part=-1)
    assert found
    assert all(each.startswith("sum") for each in found)


@pytest.mark.parametrize("marked", [False, True])
def test_a_key_stands_once_in_the_table_of_keys(marked: bool) -> None:
    # Row 1 names a second row of that table, as if a group began there.
    frame = pd.DataFrame({"k": [1, 1], "x": [5, 7]})
    parent = committed(frame)
    child, other = (
        committed(frame.assign(new=pd.array(new, "Int64")), "child", [parent], nullable=["new"])
        for new in ([None, 5], [None, None])
    )
    case = Case(claims.lag("x", within="k", into="new"), child)
    keys = committed(frame[["k"]], "keys", nullable=["k"])
    put(case, child, other)
    put(case, witness_of(case), keys)
    if marked:
        case.tables[witness_of(case).dataset_id] = edited(keys, "k", "null", 1, value=True)

    def cheat(aux: dict[str, list[int]]) -> None:
        write_numbers(aux, 0, {1: 1})
        aux["named"][0] = 0

    # Rows with a null may be there twice, and no row names one.
    repeated, left_over = case.cheated(lambda _: None, part=0), case.cheated(cheat, part=-1)
    assert (bool(repeated), bool(left_over)) == (not marked, marked)


@pytest.mark.parametrize(("named", "refused"), [(1, "sum"), (2, "constraint")])
def test_no_value_is_taken_twice(named: int, refused: str) -> None:
    # Rows 1 and 3 take that of row 0. Nothing but the sum says that `given` is 0 or 1.
    frame = pd.DataFrame({"k": [1, 1, 1, 1], "x": pd.array([5, None, 7, None], "Int64")})
    parent = committed(frame)
    child, other = (
        committed(frame.assign(x=pd.array(x, "Int64")), "child", [parent], nullable=["x"])
        for x in ([5, 5, 7, 7], [5, 5, 7, 5])
    )
    case = Case(claims.ffill("x", within="k"), child)
    put(case, child, other)

    def cheat(aux: dict[str, list[int]]) -> None:
        write_numbers(aux, 0, {3: 2})
        aux.update(given=[2, 0, 0, 0], named=[named, 1, 0, 0])

    found = case.cheated(cheat, part=-1)
    assert found
    assert all(each.startswith(refused) for each in found)


def test_a_first_row_has_no_difference() -> None:
    # Its price less 0, whatever the table of keys says of it.
    claim, column, _ = FUNCTIONS[3]
    lie = column.copy()
    lie.iloc[0] = 5
    case, _ = forged(claim, column, lie)
    for first in (0, 5, -5):
        assert case.cheated(lambda aux, first=first: aux.update(first=[first, *aux["first"][1:]]), part=-1)


@pytest.mark.parametrize(("claim", "column", "sentence"), FUNCTIONS, ids=[each[2] for each in FUNCTIONS])
def test_rows_without_a_key_are_null(claim: Claim, column: Any, sentence: str) -> None:
    # Row 4 is alone in its group: without a key it changes nothing for the others.
    frame = SALES.assign(shop=SALES.shop.where(SALES.shop != "c"))
    wanted = column.where(frame.shop.notna())
    child = committed(frame.assign(new=wanted), "child", [committed(frame)])
    case = Case(claim, child)
    assert case.holds()
    part = "head" if sentence.startswith("city") else "value"
    for value in (0, 4):
        assert forged_cells(case, (child, "new", "null", 4, False), (child, "new", part, 4, value))
    assert forged_cells(case, (child, "new", part, 4, 4))


@pytest.mark.parametrize(
    "lie",
    [
        # 0 is a value, and no sign that nothing is taken.
        [5, 0, 0, None],
        [5, None, None, None],
        [5, 5, None, None],
        [5, 8, 8, None],
        [5, 5, 4, None],
        # Nothing comes from another group.
        [5, 5, 5, 5],
        [5, 5, 5, 0],
    ],
)
def test_a_gap_is_filled_with_nothing_else(lie: list[int | None]) -> None:
    frame = pd.DataFrame({"k": [1, 1, 1, 2], "x": pd.array([5, None, None, None], "Int64")})
    parent = committed(frame)
    child, other = (
        committed(frame.assign(x=pd.array(each, "Int64")), "child", [parent], nullable=["x"])
        for each in ([5, 5, 5, None], lie)
    )
    case = Case(claims.ffill("x", within="k"), child)
    assert case.holds()
    put(case, child, other)
    # Whatever the prover says is taken.
    for taken, empty in product(product((0, 1), repeat=2), product((0, 1), repeat=2)):
        columns = {"given": [*taken, 0, 0], "empty": [*empty]}
        assert case.cheated(lambda aux, columns=columns: aux.update(columns), part=-1)


def test_what_stands_in_a_cell_without_a_value_is_not_added() -> None:
    # A difference of columns is what is taken: 3 in the empty cell would make 8 of 5.
    frame = pd.DataFrame({"k": [1, 1], "x": pd.array([5, None], "Int64")})
    child = committed(frame.ffill(), "child", [committed(frame)], nullable=["x"])
    case = Case(claims.ffill("x", within="k"), child)
    (parent,) = child.parents
    case.tables[parent.dataset_id] = edited(parent, "x", "value", 1, 3)
    case.tables[child.dataset_id] = edited(child, "x", "value", 1, 8)
    found = case.violations(case.witness())
    assert found
    assert all(each.startswith("constraint") for each in found)


def test_what_is_there_stays_when_gaps_are_filled() -> None:
    frame = pd.DataFrame({"k": [1, 1, 1], "x": pd.array([5, None, 6], "Int64")})
    child = committed(frame.ffill(), "child", [committed(frame)], nullable=["x"])
    case = Case(claims.ffill("x", within="k"), child)
    assert case.holds()
    for edits in ([(0, 7), (1, 7)], [(2, 5)]):
        assert forged_cells(case, *((child, "x", "value", row, value) for row, value in edits))
    assert claimed(case, function="fill-back")


@pytest.mark.parametrize(
    ("claim", "words"),
    [
        (lambda: claims.ffill("price", within="shop"), "has no nulls to fill"),
        (lambda: zkp.lag("price", 2, within="shop"), "only a shift by one row"),
        (lambda: zkp.difference("price", -1, within="shop"), "to the previous row"),
        (lambda: claims.running_sum("city", within="shop"), "is text"),
        (lambda: claims.lag("price", within="missing"), "has no column 'missing'"),
        (lambda: claims.lag("shop", within="shop"), "cannot be one of the group keys"),
    ],
)
def test_what_cannot_be_claimed(claim: Any, words: str) -> None:
    parent = committed(SALES)
    with pytest.raises(StatementError, match=words):
        Case(claim(), committed(SALES, "child", [parent]))
