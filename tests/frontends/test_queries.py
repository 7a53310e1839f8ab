"""Queries that analysts write daily give the same table in DuckDB and as a plan."""

# ruff: noqa: E501 - one query is one line

import pytest

from tests.frontends.following import Followed
from tests.notebook.sql_helpers import SHOP

DAILY = """
SELECT * FROM sales WHERE price > 100
SELECT id, city, price FROM sales WHERE city = 'Kyiv' AND price BETWEEN 50 AND 150
SELECT id, price FROM sales WHERE NOT (city = 'Lviv' OR quantity > 5)
SELECT id, price FROM sales WHERE city IN ('Lviv', 'Odesa') AND discount IS NOT NULL
SELECT id FROM sales WHERE discount <> 4 AND price NOT IN (5, 6)
SELECT * FROM sales WHERE EXTRACT(year FROM day) = 2024 AND EXTRACT(month FROM day) = 2
SELECT * FROM sales WHERE MONTH(day) = 2 AND ABS(price - quantity) > 50
SELECT id, price * quantity AS total FROM sales
SELECT id, city AS town, ROUND(paid * 1.2, 2) AS gross FROM sales
SELECT id, price / NULLIF(quantity, 0) AS unit FROM sales
SELECT id, COALESCE(discount, 0) AS discount FROM sales
SELECT id, CASE WHEN price > 150 THEN 'high' WHEN price > 60 THEN 'middle' ELSE 'low' END AS band FROM sales
SELECT id, CASE WHEN quantity > 3 THEN price * 2 ELSE price END AS fee FROM sales
SELECT id, day::DATE AS day, DATE_DIFF('day', day, DATE '2024-12-31') AS age FROM sales
SELECT DISTINCT city, quantity FROM sales ORDER BY city
SELECT city, AVG(price) AS price FROM sales WHERE quantity > 2 GROUP BY city
SELECT city, COUNT(*), SUM(price), MAX(paid) FROM sales GROUP BY city
SELECT city, COUNT(discount) AS discounts, MIN(price) AS low FROM sales GROUP BY city ORDER BY low
SELECT customer, SUM(price * quantity) AS revenue FROM sales GROUP BY customer HAVING COUNT(*) > 7
SELECT customer, SUM(price) AS total FROM sales GROUP BY customer ORDER BY total DESC LIMIT 10
SELECT COUNT(*) AS n, SUM(price) AS total, AVG(paid) AS mean FROM sales
SELECT DATE_TRUNC('month', day) AS month, SUM(price) AS total FROM sales GROUP BY 1 ORDER BY 1
SELECT EXTRACT(month FROM day) AS month, city, COUNT(*) AS n FROM sales GROUP BY month, city
SELECT city, COUNT(DISTINCT customer) AS customers FROM sales GROUP BY city
SELECT city, SUM(CASE WHEN price > 100 THEN 1 ELSE 0 END) AS dear, COUNT(*) AS n FROM sales GROUP BY city
SELECT city, COUNT(*) FILTER (WHERE returned) AS back, SUM(price) / SUM(quantity) AS unit FROM sales GROUP BY city
SELECT city, MEDIAN(price) AS middle FROM sales GROUP BY city
SELECT city, COUNT(*) * 100.0 / SUM(COUNT(*)) OVER () AS share FROM sales GROUP BY city
SELECT s.id, s.price, c.name FROM sales s JOIN customers c ON s.customer = c.id
SELECT s.*, c.name, c.zone FROM sales s LEFT JOIN customers c ON s.customer = c.id
SELECT c.zone, SUM(s.price) AS total FROM sales s, customers c WHERE s.customer = c.id GROUP BY c.zone
SELECT c.name, COUNT(s.id) AS n FROM customers c LEFT JOIN sales s ON s.customer = c.id GROUP BY c.name
SELECT s.id, c.name FROM sales s JOIN (SELECT * FROM customers WHERE zone = 'north') c ON s.customer = c.id
SELECT s.* FROM sales s LEFT JOIN customers c ON s.customer = c.id WHERE c.id IS NULL
SELECT * FROM sales s WHERE EXISTS (SELECT 1 FROM customers c WHERE c.id = s.customer)
SELECT * FROM sales WHERE customer IN (SELECT id FROM customers WHERE zone = 'north')
SELECT * FROM customers WHERE id IN (SELECT customer FROM sales WHERE price > 190)
SELECT * FROM sales WHERE price > (SELECT AVG(price) FROM sales)
SELECT * FROM sales s WHERE price > (SELECT AVG(price) FROM sales t WHERE t.city = s.city)
SELECT * FROM sales ORDER BY price DESC LIMIT 10
SELECT * FROM early UNION ALL SELECT * FROM late
SELECT * FROM sales EXCEPT SELECT * FROM early
WITH dear AS (SELECT * FROM sales WHERE price > 100) SELECT city, COUNT(*) AS n FROM dear GROUP BY city
WITH best AS (SELECT customer, MAX(price) AS top FROM sales GROUP BY customer) SELECT s.id, s.price, b.top FROM sales s JOIN best b USING (customer)
SELECT * FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY city ORDER BY paid DESC) AS nth FROM sales) WHERE nth <= 3
SELECT * FROM sales QUALIFY ROW_NUMBER() OVER (PARTITION BY customer ORDER BY day DESC) = 1
SELECT id, price, RANK() OVER (ORDER BY price DESC) AS place FROM sales
SELECT id, price, price - LAG(price) OVER (ORDER BY day) AS change FROM sales
SELECT id, price, SUM(price) OVER (ORDER BY paid) AS so_far FROM sales
SELECT id, price, SUM(price) OVER (PARTITION BY city) AS total FROM sales
SELECT id, AVG(price) OVER (ORDER BY day ROWS BETWEEN 6 PRECEDING AND CURRENT ROW) AS smooth FROM sales
SELECT id, NTILE(4) OVER (ORDER BY price DESC) AS quarter FROM sales
SELECT id, FIRST_VALUE(price) OVER (PARTITION BY city ORDER BY id) AS first FROM sales
SELECT CAST(day AS DATE) AS date, COUNT(*) AS n FROM sales GROUP BY date
SELECT id, DATE_DIFF('second', TIMESTAMP '2024-01-01', day) AS wait FROM sales
SELECT id, LN(price) AS l, PERCENT_RANK() OVER (ORDER BY price) AS part FROM sales
SELECT name, UPPER(zone) || '-' || id AS label FROM customers WHERE name LIKE '%r 1_' ORDER BY label DESC LIMIT 4 OFFSET 2
SELECT customer FROM early INTERSECT ALL SELECT customer FROM late
SELECT l.id, e.price FROM late l ASOF LEFT JOIN early e ON l.city = e.city AND l.day > e.day
SELECT city, STDDEV(price), CORR(price, quantity), ARG_MAX(id, day) FROM sales GROUP BY city
SELECT id, price + 1 FROM sales LIMIT 5
""".strip().splitlines()


@pytest.fixture(scope="module")
def frames():
    variables = {}
    exec(SHOP.replace("n = 240", "n = 120"), variables)  # noqa: S102
    return {name: variables[name] for name in ("sales", "customers", "early", "late")}


@pytest.mark.slow("workflows", one_in=8)
@pytest.mark.parametrize("query", DAILY, ids=range(len(DAILY)))
def test_daily_queries_are_exact(frames, query):
    used = {name: each for name, each in frames.items() if f" {name}" in query}
    assert Followed(f"import duckdb\nduckdb.sql({query!r}).df()", used).fit().unproven == {}
