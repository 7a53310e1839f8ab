"""Tables of totals: group-by and pivot tables in the forms in which pandas gives them, and what is said of them."""

from __future__ import annotations

import pandas as pd
import pytest

from zkp_nb.errors import StatementFalse
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.inference.totals import state_totals
from zkp_nb.table import Table

from ..frames import committed

A = pd.DataFrame(
    {
        "shop": ["a", "b", "a", "c", "b", "c"],
        "gap": ["a", "b", "a", "c", "b", None],
        "kind": ["x", "y", "y", "x", "y", "x"],
        "x": [1, 2, 3, 4, 5, 6],
        "price": [0, 7, 5, 9, 0, 0],
        **{f"more{at}": range(at, at + 6) for at in range(9)},
    }
)
PIVOT = A.pivot_table(index="shop", columns="kind", values="price", aggfunc="sum", fill_value=0)


def told(frame: pd.DataFrame) -> str:
    parent, child = committed(A, "a"), committed(frame, "child")
    made: list[BoundTable] = []

    def commit(table: Table, name: str) -> BoundTable:
        made.append(committed(table, name))
        return made[-1]

    child = BoundTable(child.dataset_id, child.record, child.table, commit=commit)
    statement = state_totals(parent, child)
    subjects = (parent, child, *made)
    assert statement.programs({each.dataset_id: each.record for each in subjects})
    return statement.sentence({each.dataset_id: each.name for each in subjects})


@pytest.mark.parametrize(
    ("frame", "said"),
    [
        (PIVOT, "with the sum of price for each kind: x and y"),
        # `x` is a column of the parent, too, and no key.
        (PIVOT.reset_index(), "has a kind, with the sum of price for each kind: x and y"),
        (pd.crosstab(A.shop, A.kind), "with the number of rows for each kind: x and y"),
        (A.groupby("shop")[["price"]].sum(), "with price = sum of price"),
        (A.groupby(["shop", "kind"]).size().to_frame("n"), "one row for each shop and kind of `a`"),
        (A.value_counts("shop").to_frame(), "with count = the number of rows"),
        # Groups in which the maximum is the sum: names tell what was meant.
        (A.groupby("shop").price.max().to_frame("max_price"), "with max_price = max of price"),
        (A.groupby("shop").price.sum().to_frame("total"), "with total = sum of price"),
    ],
)
def test_totals_are_found_from_the_data(frame: pd.DataFrame, said: str) -> None:
    assert said in told(frame)


@pytest.mark.parametrize(
    "frame",
    [
        # A median may be the mean, rounded; and who writes a price means no other column.
        A.groupby("shop").x.mean().round().astype(int).reset_index(),
        A.groupby("shop").x.sum().reset_index(name="price"),
        PIVOT.assign(y=PIVOT.x),
        PIVOT.iloc[:2],
        PIVOT[["x"]],
        # A group of nulls is none that statements know.
        A.groupby("gap", dropna=False).price.sum().reset_index(),
        A.groupby("shop").price.median().reset_index().assign(price=lambda d: d.price + 1),
    ],
)
def test_other_totals_are_not_stated(frame: pd.DataFrame) -> None:
    with pytest.raises(StatementFalse):
        told(frame)
