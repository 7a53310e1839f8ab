"""Queries in a notebook: run, proven and verified."""

from __future__ import annotations

import ast
from typing import TYPE_CHECKING

import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.notebook.sql_helpers import SHOP
from zkp_nb.errors import StatementError
from zkp_nb.notebook.session import reveal
from zkp_nb.notebook.sql.calls import with_tables
from zkp_nb.notebook.tracking.tracker import tracker

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook

pytestmark = pytest.mark.slow("workflows", one_in=6)


@pytest.fixture
def shop(notebook: Notebook) -> Notebook:
    """Sales, early and late ones among them, and customers; none is committed."""
    notebook.run(SHOP)
    return notebook


def proven(notebook: Notebook, cell: str) -> list[str]:
    """What is proven of the steps with which a cell makes `out`; its tables are committed before."""
    for table in ("sales", "customers", "early", "late"):
        if table in cell:
            notebook.run(f"{table}.zkp.commit(quiet=True)")
    notebook.run(cell)
    return notebook.proven("out.zkp.prove(quiet=True)")


def assert_said(found: list[str], said: list[str]) -> None:
    """The parts stand in what is proven, in that order."""
    text = "\n".join(found)
    for part in said:
        assert part in text, found
        text = text.partition(part)[2]


@pytest.mark.parametrize(
    ("cell", "said"),
    [
        ("out = duckdb.query('SELECT id FROM sales WHERE price > 150').to_df()", "price > 150"),
        ("query = 'SELECT id FROM sales WHERE price > 150'\nout = duckdb.sql(query).pl()", "price > 150"),
        ("least = 120\nout = duckdb.sql(f'SELECT id FROM sales WHERE price > {least}').df()", "price > 120"),
        (
            "least = -120\nout = duckdb.sql(f'SELECT id FROM sales WHERE -price < {least}').df()\nleast = 7",
            "-price < -120",
        ),
        (
            "con = duckdb.connect()\ncon.register('shop', sales)\n"
            "out = con.execute('SELECT city, SUM(price) FROM shop WHERE quantity > ? GROUP BY city', [3]).df()",
            "quantity > 3",
        ),
        (
            "con = duckdb.connect()\ncon.execute('CREATE TABLE dear AS SELECT * FROM sales WHERE price > 100')\n"
            "out = con.execute('SELECT city, COUNT(*) AS n FROM dear GROUP BY city').fetchdf()",
            "price > 100",
        ),
        (
            "out = pl.sql('SELECT id, price - quantity AS rest FROM sales', eager=True)",
            "price - quantity AS rest",
        ),
        (
            "shop = pl.SQLContext(t=pl.from_pandas(sales), eager=True)\n"
            "out = shop.execute('SELECT city, AVG(price) FROM t GROUP BY city')",
            "avg(price)",
        ),
        ("out = pl.from_pandas(sales).sql('SELECT DISTINCT city FROM self')", "SELECT DISTINCT city"),
        (
            "out = zkp.sql('SELECT city, COUNT(*) AS n FROM t GROUP BY city', t=sales)",
            "count(*) AS n",
        ),
        ("%%zkp_sql out\nSELECT id, price * 2 AS twice\nFROM sales", "price * 2 AS twice"),
    ],
)
def test_queries_are_read_wherever_they_run(shop: Notebook, cell: str, said: str) -> None:
    shop.run("sales.zkp.commit(quiet=True)")
    assert_said(proven(shop, cell), [said])


def test_tables_of_a_query_need_not_be_committed(shop: Notebook) -> None:
    receipt = shop.run("zkp.sql('SELECT id, name FROM customers WHERE id > 20').zkp.prove(quiet=True)")
    assert receipt.verify().valid
    assert "id > 20" in receipt.sentence


def test_the_receipt_of_a_query_in_the_code_confirms_it(shop: Notebook) -> None:
    query = "SELECT customer, SUM(price) AS total FROM early GROUP BY customer ORDER BY total DESC LIMIT 3"
    shop.run(f"early.zkp.commit(quiet=True)\nout = duckdb.sql({query!r}).df()")
    receipt = shop.run("out.zkp.prove(quiet=True)")
    assert receipt.sentence.count("ORDER BY") == 1
    assert receipt.verify(query=query).exact
    assert not receipt.verify(query=query.replace("3", "4")).valid


def test_a_cte_may_be_named_like_its_table(shop: Notebook) -> None:
    query = "WITH sales AS (SELECT * FROM sales WHERE price > 100) SELECT * FROM sales WHERE quantity * 2 > 4"
    assert_said(proven(shop, f"out = zkp.sql({query!r})"), ["price > 100"])


def test_a_result_is_of_the_kind_of_its_tables(shop: Notebook) -> None:
    shop.run("few = pl.from_pandas(customers)")
    assert isinstance(shop.run("zkp.sql('SELECT name FROM few')"), pl.DataFrame)
    shop.run("class Sales(pd.DataFrame): pass")
    assert type(shop.run("zkp.sql('SELECT id FROM t', t=Sales(sales))")) is pd.DataFrame
    assert isinstance(shop.run("zkp.sql('SELECT name FROM t', t=few.to_arrow())"), pa.Table)
    found = shop.run("zkp.sql('SELECT id, discount, NOT returned AS kept FROM sales')")
    assert found.dtypes.astype(str).to_dict() == {"id": "int64", "discount": "Int64", "kept": "bool"}
    assert found.discount.isna().sum() == 27


@pytest.mark.parametrize(
    ("query", "what"),
    [
        ("SELECT city frm sales x", "cannot be read, at "),
        ("DROP TABLE sales", "This is no query."),
        ("SELECT 1; SELECT 2", "These are several statements."),
        ("SELECT * FROM nowhere", "no table called 'nowhere'"),
        ("SELECT * FROM n", "'n' is a int, and no table."),
        ("SELECT colour FROM sales", "has a column 'colour'"),
        ("SELECT sales.colour FROM sales", "has a column 'colour'"),
        ("SELECT frobnicate(id) FROM sales", "cannot be run"),
        ("SELECT CAST(city AS INTEGER) FROM sales", "cannot be run"),
    ],
)
def test_mistakes_in_a_query_are_explained(shop: Notebook, query: str, what: str) -> None:
    with pytest.raises(StatementError) as error:
        shop.run(f"zkp.sql({query!r})")
    assert what in error.value.what
    assert error.value.todo or error.value.why
    assert "Kyiv" not in str(error.value)


@pytest.mark.parametrize(
    ("query", "part"),
    [
        ("SELECT city, STRING_AGG(id, ',') AS ids FROM sales GROUP BY city", "GROUP CONCAT"),
        ("SELECT SIN(price) AS l FROM sales", "SIN"),
    ],
)
def test_what_has_no_translation_is_named(shop: Notebook, query: str, part: str) -> None:
    shop.run("sales.zkp.commit(quiet=True)")
    shop.run(f"out = duckdb.sql({query!r}).df()")
    receipt = shop.run("out.zkp.prove(quiet=True)")
    assert receipt.status == "asserted"
    assert f"The query uses {part}" in receipt.file.entry.reason


def test_a_query_is_only_a_hint(shop: Notebook) -> None:
    """What the code says of a result that is another one is not proven."""
    shop.run("sales.zkp.commit(quiet=True)")
    shop.run("out = duckdb.sql('SELECT id, price * 2 AS twice FROM sales').df()")
    shop.shell.user_ns["out"].loc[3, "twice"] += 1
    assert not shop.run("out.zkp.prove(quiet=True)").exact


def test_a_query_without_a_translation_keeps_the_proof_of_its_copies(shop: Notebook) -> None:
    shop.run("sales.zkp.commit(quiet=True)")
    shop.run("out = duckdb.sql('SELECT id, SIN(price) AS l FROM sales').df()")
    receipt = shop.run("out.zkp.prove(quiet=True)")
    assert zkp.trace(receipt).unbroken("out") == ("id",)
    assert "The query uses SIN" in " ".join(receipt.disclosed.withheld)


def test_queries_are_followed_from_cell_to_cell(shop: Notebook) -> None:
    shop.run("%zkp_track on")
    shop.run("dear = duckdb.sql('SELECT * FROM sales WHERE price > 100').df()")
    shop.run("logs = duckdb.sql('SELECT SIN(price) AS l FROM dear').df()")
    shop.run("%zkp_track wait")
    versions = {each.name: each for each in tracker(shop.shell).versions()}
    shop.run("%zkp_track off")
    assert "price > 100" in versions["dear"].receipt.sentence
    assert [each.name for each in versions["logs"].parents] == ["dear"]
    # What is kept with an asserted change is what the user wrote.
    assert "SELECT SIN(price)" in reveal(versions["logs"].receipt).code
    assert "SELECT ...(price) AS l FROM dear" in versions["logs"].receipt.file.entry.code


def test_lines_keep_their_numbers() -> None:
    cell = 'a = 1\nout = duckdb.sql("""\n  SELECT id\n  FROM sales\n""").df()\nb = out'
    (read,) = with_tables([cell])
    assert [each.lineno for each in ast.parse(read).body] == [each.lineno for each in ast.parse(cell).body]
    assert '""", sales)[0])' in read


@pytest.mark.parametrize("join", ["LEFT JOIN quotes ON trades.t > quotes.t", "JOIN quotes USING (t)"])
@pytest.mark.parametrize(("times", "exact"), [([2, 4], True), ([4, 4], False)])
def test_an_asof_join_is_exact_without_ties(notebook, join, times, exact):
    notebook.run(
        "import duckdb, pandas as pd\n"
        f"trades, quotes = pd.DataFrame({{'t': [1, 4, 9]}}), pd.DataFrame({{'t': {times}, 'bid': [7, 8]}})\n"
        "trades.zkp.commit()\nquotes.zkp.commit()"
    )
    query = f"SELECT trades.*, bid FROM trades ASOF {join}"
    notebook.run(f"out = duckdb.sql({query!r}).df()\nreceipt = out.zkp.prove()")
    receipt = notebook.shell.user_ns["receipt"]
    assert receipt.verify().valid
    assert receipt.exact is exact
    assert ("depends on the order of tied rows" in " ".join(receipt.weaknesses)) is not exact
    assert ("is a possible result" in receipt.sentence) is not exact


@pytest.mark.usefixtures("shop")
def test_float_prices_are_cast_to_integers_as_floats():
    prices = pd.DataFrame({"price": [0.5, 1.5, 2.5, 2.99]})
    receipt = zkp.sql("SELECT CAST(price AS INTEGER) AS whole FROM prices", prices=prices).zkp.prove()
    assert receipt.exact
    assert "round_even(price, 0)" in receipt.sentence
