"""What data scientists write every day, of several frames: read in their code, and proven step by step."""

from __future__ import annotations

import pytest

from tests.notebook.conftest import Notebook

FRAMES = """
import numpy as np, pandas as pd
n = 240
orders = pd.DataFrame({
    "id": range(n),
    "customer": [i * 7 % 40 for i in range(n)],
    "kind": [("apple pie", "bean", "corn")[i * 5 // 3 % 3] for i in range(n)],
    "price": [100 + i * 37 % 211 for i in range(n)],
    "items": [i * 5 % 4 for i in range(n)],
    "new": [i % 5 == 0 for i in range(n)],
    "month": [1 + i * 11 % 4 for i in range(n)],
    "at": pd.Timestamp("2024-01-01") + pd.to_timedelta([i * 17_123 for i in range(n)], unit="s"),
})
customers = pd.DataFrame({
    "number": range(35),
    "zone": [("north", "south")[i % 2] for i in range(35)],
    "since": pd.Timestamp("2020-03-01") + pd.to_timedelta([i * 9 for i in range(35)], unit="D"),
})
answers = pd.DataFrame({
    "id": range(60),
    "q1": [1 + i % 5 for i in range(60)],
    "q2": [None if i % 7 == 3 else 1 + i * 3 % 5 for i in range(60)],
    "q3": [1 + i * i % 5 for i in range(60)],
})
questions = ["q1", "q2", "q3"]
"""

PUBLISH_VALUES = "import zkp_nb\nzkp_nb.set_disclosure(publish='values')\n"
"""For steps whose statement has the value of a single row."""


@pytest.fixture
def frames(notebook: Notebook) -> Notebook:
    return notebook.begin(FRAMES, "orders", "customers", "answers")


@pytest.mark.parametrize(
    ("cell", "said"),
    [
        # Texts: those that satisfy a test, or that do not.
        ("out = orders[orders.kind.str.contains('PIE|bean', case=False)]", ["with kind != 'corn'"]),
        (
            "out = orders.assign(pie=np.where(orders.kind.str.endswith('pie'), 'yes', 'no'))",
            ["pie = whether kind == 'apple pie'", "True by 'yes'"],
        ),
        # What another frame has for each value.
        (
            "out = orders.assign(zone=orders.customer.map(customers.set_index('number')['zone']))",
            ["left join of `orders` with `customers` on customer = `number`"],
        ),
        (
            "since = dict(zip(customers.number, customers.since))\n"
            "out = orders.assign(days=(orders['at'] - orders.customer.map(since)).dt.days)",
            [
                "with days = `since` of the row that has its key",
                "days = at - days",
                "seconds(days)",
                "days / 86400 rounded down",
            ],
        ),
        (
            "out = orders.assign(n=orders.kind.map(orders.kind.value_counts()))",
            ["n = count of kind over all rows"],
        ),
        # Totals of a row, in which nulls count for nothing.
        (
            "out = answers.assign(score=answers[questions].mean(axis=1).round(2))",
            [
                "q2 where q2 is not null, else 0",
                "",
                "whether q2 is not null",
                "",
                "rounded to the nearest multiple of 0.01",
                "",
            ],
        ),
        (
            "out = answers.assign(high=(answers[['q1', 'q3']] >= 4).sum(axis=1))",
            ["whether q1 >= 4", "q3 >= 4", ""],
        ),
        # Sessions, and runs of the same value.
        (
            "out = orders.assign(session=orders.new.cumsum())",
            ["session = the sum of new of all rows up to this one"],
        ),
        (
            "out = orders.assign(run=(orders.kind != orders.kind.shift()).cumsum())",
            ["kind of 1 row before", "run = whether kind != run", "the sum of run of all rows"],
        ),
        # Divisors that are 0.
        (
            "out = orders.assign(each=np.where(orders['items'] > 0, orders.price / orders['items'], 0))",
            ["items where items > 0, else null", "price / `each`", "where items > 0, else 0"],
        ),
        (
            "out = orders.assign(each=(orders.price / orders['items'].replace(0, np.nan)).fillna(0).round(1))",
            ["`each` = items", "0 by null", "price / `each`", "nulls replaced by 0"],
        ),
        # Columns and groups in variables.
        (
            "off = orders.price - 150\nout = orders.assign(far=off.abs())",
            ["far = price - 150", "far = far without its sign"],
        ),
        (
            "kinds = orders.groupby('kind')\nout = orders.assign(share=orders.price / kinds.price.transform('sum'))",
            ["share = sum of price over all rows of the same kind", "share = price / share"],
        ),
        # Rows that a frame's chosen rows, groups, places or times tell.
        (
            "out = orders[~orders.customer.isin(customers.loc[customers.zone == 'north', 'number'])]",
            ["with zone == 'north'", "whose customer = `number` does not occur in"],
        ),
        (
            "out = orders.groupby('customer').filter(lambda rows: rows['price'].max() > 300)",
            [
                "chosen = max of price over all rows of the same customer",
                "whether chosen > 300",
                "with chosen",
            ],
        ),
        (
            "out = orders.loc[orders.groupby('customer')['price'].idxmax()]",
            [
                "the rank of price among rows of the same customer",
                "with `place in group` == 1, reduced to id",
            ],
        ),
        (
            "out = orders.iloc[10:50]",
            ["is rows 11 to 50 of `orders`, in the same order (any 40 rows, unless"],
        ),
        (
            "out = orders.set_index('at').loc['2024-01-20':'2024-01'].reset_index()",
            ["with at >= '2024-01-20T00:00:00' and at < '2024-02-01T00:00:00'"],
        ),
        (
            PUBLISH_VALUES + "out = orders[orders['at'] >= orders['at'].max() - pd.DateOffset(months=1)]",
            ["with at >= '2024-01-17T"],
        ),
        (
            "hour = orders['at'].dt.hour\nout = orders[(hour >= 8) & (hour < 18)]",
            ["the hour of at", "", "the hour of at", "", "chosen = whether", "with chosen"],
        ),
        # Totals of groups.
        (
            "out = orders.groupby('customer').agg(kind=('kind', 'first'), n=('id', 'size')).reset_index()",
            [
                "n = the number of rows",
                "the number of rows before",
                "",
                "",
                "with kind of the row that has its key",
            ],
        ),
        (
            "out = orders.groupby('customer').agg(corn=('kind', lambda kind: (kind == 'corn').any())).reset_index()",
            ["whether kind == 'corn'", "corn = sum of corn", "corn = whether corn > 0"],
        ),
        (
            "out = orders.kind.value_counts(normalize=True).mul(100).round(1).rename_axis('k').reset_index(name='pct')",
            ["pct = the number of rows", "pct = (pct * 100) / 240 rounded", "k = kind and pct", ""],
        ),
        (
            "out = orders.pivot_table(index='customer', columns='month', values='price', aggfunc='sum', fill_value=0)\n"
            "out = out.add_prefix('m').reset_index()",
            ["the sum of price for each month: m1 for 1, m2 for 2, m3 for 3 and m4 for 4"],
        ),
        (
            "out = orders.groupby('kind').price.sum().reset_index()\nout.columns = ['what', 'total']",
            ["price = sum of price", "`what` = kind and total = price"],
        ),
        (
            "out = orders.resample('6h', on='at').price.sum().reset_index()",
            [
                "the hour of at",
                "the remainder of",
                "the start of the hour of at",
                "timedelta(seconds=`at, part 2` * 3600)",
                "price = sum of price",
            ],
        ),
    ],
)
def test_idioms(frames: Notebook, cell: str, said: list[str]) -> None:
    frames.assert_said(cell, said)


def test_what_few_rows_hold_is_not_told(frames: Notebook) -> None:
    """The values that satisfy a test of texts stand in the statement."""
    frames.run("orders['name'] = ['Ann'] * 3 + ['Bob'] * 237\n%zkp_commit orders")
    frames.run("out = orders[orders.name.str.startswith('A')]")
    (sentence,) = frames.proven("%zkp_prove out")
    assert "Ann" not in sentence
    assert "Bob" not in sentence
