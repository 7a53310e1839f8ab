"""Queries that have several operations are proven as one plan."""

from __future__ import annotations

import pytest

import zkp_nb as zkp
from zkp_nb.errors import StatementFalse
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.tracker import tracker

SHOP = """
import duckdb, pandas as pd, zkp_nb as zkp
sales = pd.DataFrame({
    "shop": [1, 1, 2, 2, 3, None, 3, 1],
    "price": [9.5, 20.25, 7.0, 31.75, 12.0, 5.5, 48.0, 17.0],
})
shops = pd.DataFrame({"id": [1, 2, 3], "owner": ["Okafor", "Lindqvist", "Moreau"], "least": [9, 8, 11]})
"""

ABOVE = "SELECT owner, AVG(price) AS mean FROM sales, shops WHERE shop <= id AND price > least + 0.25 GROUP BY owner"
NEARER = "SELECT price, least FROM sales JOIN shops ON price < least"


@pytest.fixture
def shop(notebook):
    return notebook.begin(SHOP, "sales", "shops")


def test_a_query_in_the_notebook_is_one_exact_step(shop):
    shop.run(f"out = duckdb.sql({ABOVE!r}).df()")
    receipt = shop.run("%zkp_prove out")
    assert (receipt.file.entry.statement["kind"], receipt.exact) == ("plan", True)
    assert "`mean` to within 1e-9 relative" in receipt.sentence
    assert "price > least + 0.25" in receipt.sentence
    assert b"Okafor" not in receipt.to_bytes()
    for verifier in ("native", "reference"):
        verdict = zkp.verify(receipt, verifier=verifier)
        assert verdict.ok
        assert not verdict.assumptions
    assert {each.n_rows for each in receipt.file.records().values()} == {8, 3, 1, 64, 16}


def test_tracking_proves_it(shop):
    shop.run("%zkp_track on --log-all")
    shop.run(f"out = duckdb.sql({NEARER!r}).df()")
    shop.run("%zkp_track wait")
    (version,) = (each for each in tracker(shop.shell).versions() if each.name == "out")
    shop.run("%zkp_track off")
    assert version.receipt.exact
    assert "price < least" in version.receipt.sentence


def test_a_changed_result_is_not_proven(shop):
    shop.run(f"out = duckdb.sql({ABOVE!r}).df()")
    shop.shell.user_ns["out"].loc[0, "mean"] += 1e-6
    assert not shop.run("%zkp_prove out").exact
    with pytest.raises(StatementFalse):
        shop.run(f"pd.DataFrame({{'price': [1], 'least': [9]}}).zkp.prove(zkp.query({NEARER!r}))")


def test_a_cell_value_in_the_text_of_a_query_stays_private(shop):
    shop.run("who = shops.owner[1]")
    shop.run(f"out = duckdb.sql(f\"{NEARER} AND owner = '{{who}}'\").df()")
    receipt = shop.run("%zkp_prove out")
    assert receipt.exact
    assert "out: constants" in receipt.sentence
    assert b"Lindqvist" not in receipt.to_bytes()


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("query", "is_exact"),
    [
        ("SELECT price + 1 AS p FROM sales WHERE price > 8 LIMIT 2", False),
        ("SELECT p FROM (SELECT price + 1 AS p, 0 AS k FROM sales) ORDER BY k LIMIT 2", False),
        ("SELECT price, row_number() OVER (PARTITION BY shop) AS n FROM sales", False),
        ("SELECT shop FROM sales GROUP BY shop ORDER BY count(*) DESC LIMIT 1", True),
        ("SELECT sum(price) AS total FROM sales LIMIT 1", True),
        ("SELECT shop FROM sales EXCEPT ALL SELECT id FROM shops", True),
    ],
)
def test_rows_without_an_order_are_the_provers_choice(shop, query, is_exact):
    shop.run(f"out = duckdb.sql({query!r}).df()")
    with session.project().dry_run() as dry:
        frames = {name: shop.shell.user_ns[name] for name in ("sales", "shops") if name in query}
        assert dry.prove(shop.shell.user_ns["out"], [zkp.query(query, **frames)]).exact == is_exact


def test_an_empty_result(shop):
    shop.run(f"out = duckdb.sql('{NEARER} - 100').df()")
    receipt = shop.run("%zkp_prove out")
    assert (receipt.file.entry.statement["kind"], receipt.exact) == ("plan", True)
    assert receipt.verify()
