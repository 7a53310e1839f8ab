"""Queries that analysts write daily: run, proven and verified."""

from __future__ import annotations

import ast
from typing import TYPE_CHECKING

import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

from zkp_nb.errors import StatementError
from zkp_nb.notebook.session import reveal
from zkp_nb.notebook.sql.calls import in_python
from zkp_nb.notebook.tracking import tracker

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook

SHOP = """
import duckdb, numpy as np, pandas as pd, polars as pl, zkp_nb as zkp
n = 240
sales = pd.DataFrame({
    "id": range(n),
    "customer": [i * 7 % 31 for i in range(n)],
    "city": [("Lviv", "Kyiv", "Odesa")[i * i % 7 % 3] for i in range(n)],
    "price": [5 + i * 37 % 211 for i in range(n)],
    "quantity": [1 + i * 5 % 7 for i in range(n)],
    "paid": [round(3.25 + i * 0.73 % 90, 2) for i in range(n)],
    "discount": pd.array([None if i % 9 == 4 else i % 13 for i in range(n)], dtype="Int64"),
    "returned": [i % 6 == 1 for i in range(n)],
    "day": pd.date_range("2024-01-03 08:00", periods=n, freq="11h"),
})
customers = pd.DataFrame({
    "id": range(3, 33),
    "name": [f"customer {i}" for i in range(30)],
    "zone": [("north", "south")[i % 2] for i in range(30)],
})
early, late = sales.head(100).copy(), sales.tail(90).copy()
"""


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


DAILY = [
    (
        "SELECT * FROM sales WHERE price > 100",
        ["exactly the rows of `sales` with price > 100"],
    ),
    (
        "SELECT id, city, price FROM sales WHERE city = 'Kyiv' AND price BETWEEN 50 AND 150",
        ["city == 'Kyiv' and price >= 50 and price <= 150"],
    ),
    (
        "SELECT id, price FROM sales WHERE NOT (city = 'Lviv' OR quantity > 5)",
        ["city != 'Lviv' and quantity <= 5"],
    ),
    (
        "SELECT id, price FROM sales WHERE city IN ('Lviv', 'Odesa') AND discount IS NOT NULL",
        ["city in ['Lviv', 'Odesa'] and discount is not null"],
    ),
    (
        "SELECT id FROM sales WHERE discount <> 4 AND price NOT IN (5, 6)",
        ["discount != 4 and not (price in [5, 6])"],
    ),
    (
        "SELECT * FROM sales WHERE EXTRACT(year FROM day) = 2024 AND EXTRACT(month FROM day) = 2",
        ["day >= '2024-02-01T00:00:00' and day < '2024-03-01T00:00:00'"],
    ),
    (
        "SELECT * FROM sales WHERE MONTH(day) = 2 AND ABS(price - quantity) > 50",
        ["the month of day", "`month of day` == 2 and `abs of price` > 50"],
    ),
    (
        "SELECT id, price * quantity AS total FROM sales",
        ["total = price * quantity"],
    ),
    (
        "SELECT id, city AS town, ROUND(paid * 1.2, 2) AS gross FROM sales",
        ["gross = paid * 1.2", "nearest multiple of 0.01", "town = city"],
    ),
    (
        "SELECT id, price / NULLIF(quantity, 0) AS unit FROM sales",
        ["unit = price / quantity rounded"],
    ),
    (
        "SELECT id, COALESCE(discount, 0) AS discount FROM sales",
        ["nulls replaced by 0 in discount"],
    ),
    (
        "SELECT id, CASE WHEN price > 150 THEN 'high' WHEN price > 60 THEN 'middle' "
        "ELSE 'low' END AS band FROM sales",
        ["low up to 60, middle for (60, 150] and high above 150"],
    ),
    (
        "SELECT id, CASE WHEN quantity > 3 THEN price * 2 ELSE price END AS fee FROM sales",
        ["fee = price * 2 where quantity > 3, else price"],
    ),
    (
        "SELECT id, day::DATE AS day, DATE_DIFF('day', day, DATE '2024-12-31') AS age FROM sales",
        ["day = the start of the day", "age = '2024-12-31T00:00:00' - age", "age / 86400 rounded down"],
    ),
    (
        "SELECT DISTINCT city, quantity FROM sales ORDER BY city",
        ["one row of `sales` for each different city and quantity"],
    ),
    (
        "SELECT city, AVG(price) AS price FROM sales WHERE quantity > 2 GROUP BY city",
        ["quantity > 2", "one row for each city", "price = mean of price"],
    ),
    (
        "SELECT city, COUNT(*), SUM(price), MAX(paid) FROM sales GROUP BY city",
        ["`count_star()` = the number of rows, `sum(price)` = sum of price and `max(paid)` = max of paid"],
    ),
    (
        "SELECT city, COUNT(discount) AS discounts, MIN(price) AS low FROM sales GROUP BY city ORDER BY low",
        ["discounts = count of discount and low = min of price"],
    ),
    (
        "SELECT customer, SUM(price * quantity) AS revenue FROM sales GROUP BY customer HAVING COUNT(*) > 7",
        ["revenue = price * quantity", "revenue = sum of revenue", "`total 1` > 7"],
    ),
    (
        "SELECT customer, SUM(price) AS total FROM sales GROUP BY customer ORDER BY total DESC LIMIT 10",
        ["total = sum of price", "the rank of total, from the greatest value on", "chosen <= 10"],
    ),
    (
        "SELECT COUNT(*) AS n, SUM(price) AS total, AVG(paid) AS mean FROM sales",
        ["`all rows` = 1", "n = the number of rows, total = sum of price and `mean` = mean of paid"],
    ),
    (
        "SELECT DATE_TRUNC('month', day) AS month, SUM(price) AS total FROM sales GROUP BY 1 ORDER BY 1",
        ["month = the start of the month of day", "one row for each month"],
    ),
    (
        "SELECT EXTRACT(month FROM day) AS month, city, COUNT(*) AS n FROM sales GROUP BY month, city",
        ["month = the month of day", "one row for each month and city"],
    ),
    (
        "SELECT city, COUNT(DISTINCT customer) AS customers FROM sales GROUP BY city",
        ["for each different city and customer", "customers = count of customer"],
    ),
    (
        "SELECT city, SUM(CASE WHEN price > 100 THEN 1 "
        "ELSE 0 END) AS dear, COUNT(*) AS n FROM sales GROUP BY city",
        ["dear = whether price > 100", "dear = sum of dear and n = the number of rows"],
    ),
    (
        "SELECT city, COUNT(*) FILTER (WHERE returned) AS back, SUM(price) / SUM(quantity) AS unit "
        "FROM sales GROUP BY city",
        ["back = sum of returned", "unit = unit / `unit, part 2`"],
    ),
    (
        "SELECT city, MEDIAN(price) AS middle FROM sales GROUP BY city",
        ["middle = median of price"],
    ),
    (
        "SELECT city, COUNT(*) * 100.0 / SUM(COUNT(*)) OVER () AS share FROM sales GROUP BY city",
        ["`total 1` = the number of rows", "share = `total 1` / share * 100"],
    ),
    (
        "SELECT s.id, s.price, c.name FROM sales s JOIN customers c ON s.customer = c.id",
        ["the inner join of `sales` with `customers` on customer = id", "id, price and name"],
    ),
    (
        "SELECT s.*, c.name, c.zone FROM sales s LEFT JOIN customers c ON s.customer = c.id",
        ["the left join of `sales` with `customers` on customer = id"],
    ),
    (
        "SELECT c.zone, SUM(s.price) AS total FROM sales s, customers c "
        "WHERE s.customer = c.id GROUP BY c.zone",
        ["the inner join of `sales` with `customers`", "one row for each zone"],
    ),
    (
        "SELECT c.name, COUNT(s.id) AS n FROM customers c LEFT "
        "JOIN sales s ON s.customer = c.id GROUP BY c.name",
        ["the right join of `sales` with `customers`", "n = count of id"],
    ),
    (
        "SELECT s.id, c.name FROM sales s JOIN (SELECT * "
        "FROM customers WHERE zone = 'north') c ON s.customer = c.id",
        [
            "exactly the rows of `customers` with zone == 'north'",
            "the inner join of `sales` with `out, step 1`",
        ],
    ),
    (
        "SELECT s.* FROM sales s LEFT JOIN customers c ON s.customer = c.id WHERE c.id IS NULL",
        ["the rows of `sales` whose customer = id does not occur in `customers`"],
    ),
    (
        "SELECT * FROM sales s WHERE EXISTS (SELECT 1 FROM customers c WHERE c.id = s.customer)",
        ["the rows of `sales` whose customer = id occurs in `customers`"],
    ),
    (
        "SELECT * FROM sales WHERE customer IN (SELECT id FROM customers WHERE zone = 'north')",
        [
            "exactly the rows of `customers` with zone == 'north'",
            "the inner join of `sales` with `out, step 1`",
        ],
    ),
    (
        "SELECT * FROM customers WHERE id IN (SELECT customer FROM sales WHERE price > 190)",
        [
            "exactly the rows of `sales` with price > 190",
            "for each different customer",
            "the inner join of `customers`",
        ],
    ),
    (
        "SELECT * FROM sales WHERE price > (SELECT AVG(price) FROM sales)",
        ["exactly the rows of `sales` with price > 109.79"],
    ),
    (
        "SELECT * FROM sales s WHERE price > (SELECT AVG(price) FROM sales t WHERE t.city = s.city)",
        ["over all rows of the same city", "whether price > chosen"],
    ),
    (
        "SELECT * FROM sales ORDER BY price DESC LIMIT 10",
        ["the rank of price, from the greatest value on", "chosen <= 10"],
    ),
    (
        "SELECT * FROM early UNION ALL SELECT * FROM late",
        ["the rows of `early`, then those of `late`"],
    ),
    (
        "SELECT * FROM sales EXCEPT SELECT * FROM early",
        ["exactly the rows of `sales` that are not rows of `early`"],
    ),
    (
        "WITH dear AS (SELECT * FROM sales WHERE price > 100) "
        "SELECT city, COUNT(*) AS n FROM dear GROUP BY city",
        ["price > 100", "n = the number of rows"],
    ),
    (
        "WITH best AS (SELECT customer, MAX(price) AS top FROM sales GROUP BY customer) "
        "SELECT s.id, s.price, b.top FROM sales s JOIN best b USING (customer)",
        ["top = max of price", "join of `sales` with `out, step 1` on customer"],
    ),
    (
        "SELECT * FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY city ORDER BY paid DESC) AS nth "
        "FROM sales) WHERE nth <= 3",
        ["the rank of paid among rows of the same city, from the greatest value on", "nth <= 3"],
    ),
    (
        "SELECT * FROM sales QUALIFY ROW_NUMBER() OVER (PARTITION BY customer ORDER BY day DESC) = 1",
        ["the rank of day among rows of the same customer", "`window 1` == 1"],
    ),
    (
        "SELECT id, price, RANK() OVER (ORDER BY price DESC) AS place FROM sales",
        ["place = the rank of price", "the least of their ranks"],
    ),
    (
        "SELECT id, price, price - LAG(price) OVER (ORDER BY day) AS change FROM sales",
        ["The rows of `sales` are in ascending order of day", "change = price - change"],
    ),
    (
        "SELECT id, price, SUM(price) OVER (ORDER BY paid) AS so_far FROM sales",
        ["so_far = the sum of price of all rows up to this one", "are in ascending order of paid"],
    ),
    (
        "SELECT id, price, SUM(price) OVER (PARTITION BY city) AS total FROM sales",
        ["total = sum of price over all rows of the same city"],
    ),
    (
        "SELECT id, AVG(price) OVER (ORDER BY day ROWS BETWEEN 6 PRECEDING AND CURRENT ROW) AS smooth "
        "FROM sales",
        ["the sum of price of the last 7 rows"],
    ),
    (
        "SELECT id, NTILE(4) OVER (ORDER BY price DESC) AS quarter FROM sales",
        ["quarter = the rank of price, from the greatest value on", "quarter the bin of quarter: 1 up to"],
    ),
    (
        "SELECT id, FIRST_VALUE(price) OVER (PARTITION BY city ORDER BY id) AS first FROM sales",
        ["the number of rows before", "first = price where `first, place` == 0"],
    ),
    (
        "SELECT CAST(day AS DATE) AS date, COUNT(*) AS n FROM sales GROUP BY date",
        ["date = the start of the day of day", "one row for each date"],
    ),
    (
        "SELECT id, DATE_DIFF('second', TIMESTAMP '2024-01-01', day) AS wait FROM sales",
        ["wait = seconds(day - '2024-01-01T00:00:00')"],
    ),
]
"""Queries, and what has to be proven of their results."""


@pytest.mark.parametrize(("query", "said"), DAILY)
def test_daily_queries_are_proven(shop: Notebook, query: str, said: list[str]) -> None:
    assert_said(proven(shop, f"out = duckdb.sql({query!r}).df()"), said)


@pytest.mark.parametrize(
    ("cell", "said"),
    [
        ("out = duckdb.query('SELECT id FROM sales WHERE price > 150').to_df()", "price > 150"),
        ("query = 'SELECT id FROM sales WHERE price > 150'\nout = duckdb.sql(query).pl()", "price > 150"),
        ("least = 120\nout = duckdb.sql(f'SELECT id FROM sales WHERE price > {least}').df()", "price > 120"),
        (
            "least = -120\nout = duckdb.sql(f'SELECT id FROM sales WHERE -price < {least}').df()\nleast = 7",
            "0 - price < -120",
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
            "rest = price - quantity",
        ),
        (
            "shop = pl.SQLContext(t=pl.from_pandas(sales), eager=True)\n"
            "out = shop.execute('SELECT city, AVG(price) FROM t GROUP BY city')",
            "price = mean of price",
        ),
        ("out = pl.from_pandas(sales).sql('SELECT DISTINCT city FROM self')", "for each different city"),
        (
            "out = zkp.sql('SELECT city, COUNT(*) AS n FROM t GROUP BY city', t=sales)",
            "n = the number of rows",
        ),
        ("%%zkp_sql out\nSELECT id, price * 2 AS twice\nFROM sales", "twice = price * 2"),
    ],
)
def test_queries_are_read_wherever_they_run(shop: Notebook, cell: str, said: str) -> None:
    shop.run("sales.zkp.commit(quiet=True)")
    assert_said(proven(shop, cell), [said])


def test_tables_of_a_query_need_not_be_committed(shop: Notebook) -> None:
    receipt = shop.run("zkp.sql('SELECT id, name FROM customers WHERE id > 20').zkp.prove(quiet=True)")
    assert receipt.verify()
    assert "exactly the rows of `customers` with id > 20" in receipt.sentence


def test_a_cte_may_be_named_like_its_table(shop: Notebook) -> None:
    query = "WITH sales AS (SELECT * FROM sales WHERE price > 100) SELECT * FROM sales WHERE quantity * 2 > 4"
    assert_said(proven(shop, f"out = zkp.sql({query!r})"), ["exactly the rows of `sales` with price > 100"])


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
        ("SELECT city, STRING_AGG(id, ',') AS ids FROM sales GROUP BY city", "STRING_AGG"),
        ("SELECT id, PERCENT_RANK() OVER (ORDER BY price) AS part FROM sales", "PERCENT_RANK"),
        ("SELECT id, LN(price) AS l FROM sales", "LN"),
    ],
)
def test_what_has_no_translation_is_named(shop: Notebook, query: str, part: str) -> None:
    shop.run("sales.zkp.commit(quiet=True)")
    shop.run(f"out = duckdb.sql({query!r}).df()")
    receipt = shop.run("out.zkp.prove(quiet=True)")
    assert receipt.status == "asserted"
    assert receipt.file.entry.reason == f"No statement of the catalogue covers a part of the query: {part}."


def test_a_query_is_only_a_hint(shop: Notebook) -> None:
    """What the code says of a result that is another one is not proven."""
    shop.run("sales.zkp.commit(quiet=True)")
    shop.run("out = duckdb.sql('SELECT id, price * 2 AS twice FROM sales').df()")
    shop.shell.user_ns["out"].loc[3, "twice"] += 1
    assert shop.run("out.zkp.prove(quiet=True)").status == "asserted"


def test_queries_are_followed_from_cell_to_cell(shop: Notebook) -> None:
    shop.run("%zkp_track on")
    shop.run("dear = duckdb.sql('SELECT * FROM sales WHERE price > 100').df()")
    shop.run("logs = duckdb.sql('SELECT id, LN(price) AS l FROM dear').df()")
    shop.run("%zkp_track wait")
    versions = {each.name: each for each in tracker(shop.shell).versions()}
    shop.run("%zkp_track off")
    assert "price > 100" in versions["dear"].receipt.sentence
    assert [each.name for each in versions["logs"].parents] == ["dear"]
    # What is kept with an asserted change is what the user wrote.
    assert "SELECT id, LN(price)" in reveal(versions["logs"].receipt).code
    assert "SELECT id, ...(price) AS l FROM dear" in versions["logs"].receipt.file.entry.code


def test_lines_keep_their_numbers() -> None:
    cell = 'a = 1\nout = duckdb.sql("""\n  SELECT id\n  FROM sales\n""").df()\nb = out'
    (read,) = in_python([cell], {})
    assert [each.lineno for each in ast.parse(read).body] == [each.lineno for each in ast.parse(cell).body]
    assert "SELECT" not in read
