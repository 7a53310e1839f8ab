"""Joins that keep the rows of the right table that have no match."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import numpy as np
import pandas as pd
import polars as pl
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from zkp_nb.circuits.programs.sources import data_of
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving import claims
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.statements.gadgets import matching
from zkp_nb.table import ColumnType, Table
from zkp_nb.table.natural import cast

from ..forging import claimed, forged
from ..frames import Case, committed, edited

ORDERS = pd.DataFrame({"k": [1, 1, 2, 3, 3, 5], "x": [1, 2, 3, 4, 5, 6]})
CUSTOMERS = pd.DataFrame({"k": [1, 2, 4, 9], "w": [1.5, 2, 4, 9]})
NAMED = CUSTOMERS.rename(columns={"k": "id"})
KNOWN = ORDERS[ORDERS.k < 3]
GAPS = pd.DataFrame(
    {"k": pd.array([1, 1, None, 3, None], "Int64"), "x": pd.array([1, 2, 3, 4, None], "Int64")}
)
CLAIMS = {"right": claims.right_join, "outer": claims.outer_join}


def joined(how: str, left: Any = ORDERS, right: Any = CUSTOMERS, on: str = "k", child: Any = None) -> Case:
    """The parent is the table in which keys repeat."""
    if child is None:
        child = left.merge(right, left_on="k", right_on=on, how=how)
    parent, other = committed(left, "orders"), committed(right, "customers")
    return Case(CLAIMS[how](other, "k", on), committed(child, "out", [parent], aligned=False), other)


def tables(case: Case) -> tuple[BoundTable, ...]:
    """Left, right, output, and hidden ones."""
    statement = case.statement
    return tuple(
        case.subjects[each] for each in (*statement.inputs, *statement.outputs, *statement.witnesses)
    )


@pytest.mark.usefixtures("wide_limbs")
def test_a_right_join() -> None:
    case = joined("right")
    assert max(case.sizes) <= 1024
    assert case.sentence == (
        "`out` is the right join of `orders` with `customers` on k, a key of `customers`: each row of `orders` whose "
        "key occurs there, with w of the row that has its key; and each row of `customers` whose key does not occur in "
        "`orders`, with its key in k and nulls for what else `orders` has. Rows are in any order."
    )
    assert case.holds()
    assert len(tables(case)) == 5


@pytest.mark.usefixtures("wide_limbs")
def test_an_outer_join() -> None:
    case = joined("outer")
    assert (
        "each row of `orders`, with w of the row that has its key, or nulls where there is none;"
        in case.sentence
    )
    assert case.holds()
    assert len(tables(case)) == 4


@pytest.mark.parametrize("how", ["right", "outer"])
def test_no_table_is_hidden_where_all_left_rows_match(how: str) -> None:
    for right, on in ((CUSTOMERS, "k"), (NAMED, "id")):
        case = joined(how, KNOWN, right, on)
        assert len(tables(case)) == 3
        assert case.holds()


@pytest.mark.parametrize(
    ("how", "words"),
    [
        ("right", "each row of `orders` whose key occurs there, reduced to k and x, with w of the row"),
        ("outer", "each row of `orders`, reduced to k and x, with w of the row"),
    ],
)
def test_the_sentence_says_which_columns_are_left(how: str, words: str) -> None:
    left = ORDERS.assign(fraud=1)
    child = left.merge(CUSTOMERS, on="k", how=how).drop(columns="fraud")  # type: ignore[call-overload]
    case = joined(how, left, child=child)
    assert words in case.sentence
    assert case.holds()
    with pytest.raises(StatementError, match="whether its output has all columns"):
        claimed(case, reduced=False)
    with pytest.raises(StatementError, match="whether its output has all columns"):
        claimed(joined(how), reduced=True)


@pytest.mark.parametrize("how", ["right", "outer"])
def test_both_keys_may_stay(how: str) -> None:
    case = joined(how, right=NAMED, on="id")
    assert "with id and w of the row" in case.sentence
    assert case.holds()


@pytest.mark.usefixtures("wide_limbs")
def test_both_keys_may_stay_where_some_rows_have_none() -> None:
    """As `how="full"` of polars and `left_on` and `right_on` of pandas have it."""
    texts = GAPS.assign(k=GAPS.k.astype("string")), NAMED.assign(id=NAMED.id.astype("string"))
    for left, right in ((GAPS, NAMED), texts):
        case = joined("outer", left, right, "id")
        assert case.holds()
        assert max(case.sizes) <= 1024
    pair = pl.from_pandas(GAPS), pl.from_pandas(NAMED)
    child = pair[0].join(pair[1], left_on="k", right_on="id", how="full")
    assert joined("outer", *pair, "id", child).holds()


def test_rows_without_a_key_hold_nothing_of_the_right_table() -> None:
    case = joined("outer", GAPS, NAMED, "id")
    _, _, output, *_ = tables(case)
    held = {
        (column.name, part.label): part.cells.tolist()
        for column in output.table.columns
        for part in column.parts
    }
    for (column, part), cells in held.items():
        for row, cell in enumerate(cells):
            value = not cell if part == "null" else int(cell) + 1
            assert forged(case, (output, column, part, row, value)), (column, part, row)
    # A customer without orders is moved to an order without a customer, and leaves a row of nulls, as one order is.
    order = held["x", "value"].index(3)
    alone = held["id", "value"].index(9)
    empty = [(output, name, "null", alone, True) for name in ("id", "w")]
    empty += [(output, name, "value", alone, 0) for name in ("id", "w")]
    moved = [(output, name, "null", order, False) for name in ("id", "w")]
    moved += [(output, name, "value", order, held[name, "value"][alone]) for name in ("id", "w")]
    assert forged(case, *empty, *moved)


def test_nothing_is_committed_for_a_join_that_does_not_fit() -> None:
    left = GAPS.assign(j=GAPS.k)
    right = CUSTOMERS.assign(j=CUSTOMERS.k)
    child = left.merge(right, on=["k", "j"], how="outer")
    other, made = committed(right, "customers"), []

    def commit(table: Table, name: str) -> BoundTable:
        made.append(name)
        return committed(table, name)

    output = committed(child, "out", [committed(left, "orders")], aligned=False)
    with pytest.raises(StatementError, match="has no room for them"):
        claims.outer_join(other, ["k", "j"]).state(replace(output, commit=commit, resolve=lambda _: other))
    assert made == []


def test_a_join_is_the_same_the_other_way_round() -> None:
    for how, claim, kind in (
        ("left", claims.left_join, "right-join"),
        ("inner", claims.inner_join, "inner-join"),
    ):
        child = CUSTOMERS.merge(ORDERS, on="k", how=how)  # type: ignore[call-overload]
        parent, other = committed(CUSTOMERS, "customers"), committed(ORDERS, "orders")
        case = Case(claim(other, "k"), committed(child, "out", [parent], aligned=False), other)
        assert case.statement.kind == kind
        assert case.holds()


def test_a_key_of_polars_under_the_name_that_the_right_table_has() -> None:
    child = pl.from_pandas(NAMED).join(pl.from_pandas(ORDERS), left_on="id", right_on="k", how="left")
    case = joined("right", right=NAMED, on="id", child=child)
    assert "each row of `orders` (id = k) whose key occurs there" in case.sentence
    assert case.holds()


def test_where_every_row_has_a_match_it_is_a_plain_join() -> None:
    right = CUSTOMERS.head(2)
    assert joined("right", right=right).statement.kind == "inner-join"
    assert joined("outer", right=right).statement.kind == "left-join"


@pytest.mark.parametrize("how", ["right", "outer"])
@pytest.mark.parametrize("left", [ORDERS, KNOWN], ids=["some", "all"])
@pytest.mark.parametrize(("right", "on"), [(CUSTOMERS, "k"), (NAMED, "id")], ids=["one key", "two keys"])
def test_an_edited_cell_is_refused(how: str, left: pd.DataFrame, right: pd.DataFrame, on: str) -> None:
    case = joined(how, left, right, on)
    _, _, output, *_ = tables(case)
    for column in output.table.columns:
        for row in range(output.table.n_rows):
            for part in column.parts:
                value = not part.cells[row] if part.label == "null" else int(part.cells[row]) + 1
                assert forged(case, (output, column.name, part.label, row, value)), (column.name, row)


@pytest.mark.parametrize("how", ["right", "outer"])
@pytest.mark.parametrize("left", [ORDERS, KNOWN], ids=["some", "all"])
def test_the_prover_cannot_choose_what_has_no_match(how: str, left: pd.DataFrame) -> None:
    case = joined(how, left)
    tried = 0
    for label in ("alone", "matches", "inverse/matches"):
        for row in (0, 1, -1):
            for value in (0, 1, 2):
                tells: list[bool] = []

                def change(aux: dict[str, list[int]]) -> None:
                    # What stands for the inverse of 0 says nothing.
                    counts = label != "inverse/matches" or aux["matches"][row] != 0  # noqa: B023
                    tells.append(counts and aux[label][row] != value)  # noqa: B023
                    aux[label][row] = value  # noqa: B023

                refused = case.cheated(change, len(case.programs) - 1)
                assert bool(refused) == tells[0], (label, row, value)
                tried += tells[0]
    assert tried >= 12


def test_a_match_that_is_denied_is_refused() -> None:
    """An order of customer 1 becomes one of customer 4, whom the output shows without orders."""
    for how in ("right", "outer"):
        for left in (ORDERS, KNOWN):
            case = joined(how, left)
            assert forged(case, (tables(case)[0], "k", "value", 0, 4))


def test_a_left_row_is_not_left_out_of_a_right_join() -> None:
    case = joined("right")
    orders, _, _, keys, found = tables(case)
    # The order of customer 3, whom nobody knows, is one of customer 2, and is said to have no match.
    assert forged(case, (orders, "k", "value", 3, 2))
    assert forged(case, (found, "found", "value", 3, True))
    for said in (False, 2):
        assert forged(case, (found, "found", "value", 0, said))
    side = keys.table.column("side").data[0].tolist()
    for row, mark in enumerate(side):
        assert forged(case, (keys, "side", "value", row, not mark))


@pytest.mark.parametrize("how", ["right", "outer"])
def test_a_key_that_neither_table_has_adds_no_row(how: str) -> None:
    """The hidden table of keys has one more, without the mark, and the output a row for it that stands alone."""
    # Its `w` may be null, so that the row can be equal to the hidden one but for the mark.
    case = joined(how, right=CUSTOMERS.assign(w=[1.5, 2, 4, None]))
    _, _, output, keys, *found = tables(case)
    more = {}
    for subject, column in ((output, "k"), (keys, keys.table.names[0])):
        longer = subject.table.take(np.append(np.arange(subject.table.n_rows), 0))
        held = BoundTable(subject.dataset_id, subject.record, longer)
        more[subject.dataset_id] = committed(edited(held, column, "value", -1, 7), subject.record.name)
    for old, new in more.items():
        case.records[new.dataset_id], case.tables[new.dataset_id] = new.record, new.table
        for column, part in (("x", "value"), ("x", "null"), ("w", "value"), ("w", "null")):
            if old == output.dataset_id:
                held = BoundTable(new.dataset_id, new.record, case.tables[new.dataset_id])
                case.tables[new.dataset_id] = edited(held, column, part, -1, part == "null")
    case.statement = case.statement.model_copy(
        update={
            "outputs": (more[output.dataset_id].dataset_id,),
            "witnesses": (more[keys.dataset_id].dataset_id, *(each.dataset_id for each in found)),
        }
    )

    def alone(aux: dict[str, list[int]]) -> None:
        aux["alone"][-1], aux["matches"][-1], aux["inverse/matches"][-1] = 1, 0, 0

    assert case.cheated(alone, len(case.programs) - 1)


def test_right_keys_that_repeat_or_are_null_are_refused() -> None:
    nullable = CUSTOMERS.assign(k=CUSTOMERS.k.astype("Int64"))
    for how in ("right", "outer"):
        for left in (ORDERS, KNOWN):
            case = joined(how, left, nullable)
            right = tables(case)[1]
            assert forged(case, (right, "k", "value", 2, 9))
        with pytest.raises(StatementError, match="rows without a key"):
            joined(how, right=nullable.assign(k=pd.array([1, None, 4, 9], "Int64")))


def test_keys_that_repeat_in_both_tables() -> None:
    repeated = pd.concat([CUSTOMERS, CUSTOMERS.head(1)])
    assert joined("right", right=repeated).statement.kind == "many-to-many-join"
    with pytest.raises(StatementFalse, match="1 row of `customers` repeats"):
        joined("outer", right=repeated)


def test_another_kind_of_join_is_refused() -> None:
    case = joined("right", KNOWN)
    on = case.statement.left  # type: ignore[attr-defined]
    swapped = [each.model_copy(update={"column": {"k": "x", "x": "k"}[each.column]}) for each in on]
    assert claimed(case, left=tuple(swapped))
    with pytest.raises(StatementError, match="wrong number of witness tables"):
        claimed(case, witnesses=case.statement.inputs[:1])


def test_what_is_not_claimed() -> None:
    for how in ("right", "outer"):
        child = ORDERS.merge(CUSTOMERS, on="k", how=how)  # type: ignore[call-overload]
        with pytest.raises(StatementFalse, match="and this join of `orders` with `customers` has"):
            joined(how, child=child.head(3))
        with pytest.raises(StatementFalse, match="does not have the rows of `orders`"):
            joined(how, child=child.assign(x=child.x + 1))
        with pytest.raises(StatementFalse, match="what `customers` has for its key"):
            joined(how, child=child.assign(w=child.w.where(child.x != 1, 7)))
        with pytest.raises(StatementFalse, match="each row of `customers` that has no match once"):
            joined(how, child=child.assign(w=child.w.where(child.k != 9, 7)))


@settings(max_examples=40, deadline=None)
@given(
    st.lists(st.integers(0, 5) | st.none(), min_size=1, max_size=6),
    st.sets(st.integers(0, 7), min_size=1, max_size=5),
    st.sampled_from(["right", "full"]),
)
def test_random_joins_agree_with_polars(keys: list[int | None], others: set[int], how: Any) -> None:
    left = pl.DataFrame({"k": keys, "x": range(len(keys))}, {"k": pl.Int64, "x": pl.Int64})
    right = pl.DataFrame({"k": sorted(others), "w": range(len(others))})
    child = left.join(right, on="k", how=how, coalesce=True)
    assert joined("outer" if how == "full" else how, left, right, child=child).holds()


def test_a_hidden_table_with_fewer_digits_than_the_left_key(monkeypatch: pytest.MonkeyPatch) -> None:
    """A forger chooses its types. What stands beside the null of a left key is nothing all the same."""
    monkeypatch.setattr(
        matching,
        "_in_one_type",
        lambda columns: [cast(data_of(each), ColumnType.integer()) for each in columns],
    )
    left, right = pd.DataFrame({"k": [100, 300]}), pd.DataFrame({"id": [100, 400], "w": [1, 2]})
    child = left.merge(right, left_on="k", right_on="id", how="right")
    parent, other = committed(left, "orders", scales={"k": 2}), committed(right, "customers")
    output = committed(child, "out", [parent], aligned=False)
    case = Case(claims.right_join(other, "k", "id"), output, other)
    assert case.holds()
    assert forged(case, (output, "k", "value", 1, 396))
