"""Joins of two partitioned datasets, distinct counts and unique keys, which move rows to buckets."""

from __future__ import annotations

from contextlib import closing
from datetime import date, datetime
from decimal import Decimal

import duckdb
import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.partitions.conftest import in_partitions
from zkp_nb.proving.project import Project

ORDERS = pa.table(
    {
        "id": [11, -12, 13, 14, 15, 2**62, 17],
        "buyer": pa.array([1, 2, None, 2, 5, 1, None], pa.int16()),
        "city": ["Oslo", "Rome", None, "Oslo", "Bern", "Rome", None],
        "amount": [Decimal(text) for text in ("1.50", "2.25", "3.00", "2.25", "9.75", "1.50", "4.00")],
        "day": [date(2024, 1, day) for day in (1, 2, 3, 1, 2, 3, 9)],
        "code": ["a", "b", None, "c", "d", "e", None],
        "weight": [1 / 3, 2 / 3, 1 / 3, 1 / 7, 2 / 3, 1 / 3, 1 / 9],
    }
)
BUYERS = pa.table(
    {
        "number": [Decimal("1.0"), Decimal("2.0"), Decimal("2.5"), None, Decimal("4.0")],
        "home": ["Oslo", "Oslo", "Rome", None, "Riga"],
        "since": [datetime(2024, 1, day, hour) for day, hour in ((1, 0), (2, 0), (3, 5), (9, 0), (1, 0))],
    }
)


def result_of(sql):
    connection = duckdb.connect()
    connection.register("orders", ORDERS)
    connection.register("buyers", BUYERS)
    return pa.table(connection.sql(sql))


def commit_both(project):
    tables = ("orders", ORDERS, 4), ("buyers", BUYERS, 3)
    return [project.commit(in_partitions(table, rows), name) for name, table, rows in tables]


@pytest.fixture(scope="module")
def tables(tmp_path_factory):
    with closing(Project(tmp_path_factory.mktemp("exchanges") / "project")) as project:
        yield project, *commit_both(project)


QUERIES = [
    "SELECT id, home FROM orders JOIN buyers ON buyer = number",
    "SELECT id, number FROM orders LEFT JOIN buyers ON city = home AND amount > 2",
    "SELECT id, number FROM orders FULL JOIN buyers ON buyer = number",
    "SELECT id, weight FROM orders WHERE buyer IN (SELECT number FROM buyers)",
    "SELECT id FROM orders WHERE NOT EXISTS (SELECT 1 FROM buyers WHERE number = buyer)",
    "SELECT id, number FROM orders JOIN buyers ON city IS NOT DISTINCT FROM home",
    "SELECT id, number FROM orders JOIN buyers ON day = since AND buyer + 0 = number",
    "SELECT id FROM orders JOIN buyers ON buyer = number WHERE home LIKE 'O%' AND length(city) + amount > 6",
    "SELECT home, SUM(amount) AS total, MAX(id) AS top FROM orders, buyers WHERE buyer = number GROUP BY home",
    "SELECT COUNT(*) AS n FROM orders a, buyers, orders b WHERE a.buyer = number AND home = b.city",
    "SELECT number, n FROM buyers JOIN (SELECT buyer, COUNT(*) AS n FROM orders GROUP BY buyer) ON buyer = number",
    "SELECT COUNT(DISTINCT city) AS n FROM orders",
    "SELECT COUNT(DISTINCT weight) AS n FROM orders WHERE amount > 100",
    "SELECT city, COUNT(DISTINCT buyer) AS n, COUNT(*) AS m, MIN(day) AS d FROM orders GROUP BY city",
    "SELECT COUNT(DISTINCT day) AS days, SUM(DISTINCT amount) AS total FROM orders",
    "SELECT COUNT(DISTINCT home) AS n FROM orders JOIN buyers ON buyer = number",
]


@pytest.mark.parametrize("sql", QUERIES)
def test_a_query_has_the_result_of_duckdb(tables, sql):
    project, *parents = tables
    receipt = project.prove(result_of(sql), [zkp.query(sql)], parents=parents, name="result")
    verdict = zkp.verify(receipt.to_bytes())
    assert verdict.exact, verdict.failure
    assert receipt.file.version == 5
    assert not [*project.folder.glob("exchange-*")]
