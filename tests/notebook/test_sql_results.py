"""`zkp.sql` returns what DuckDB returns: integers do not wrap around, and names have SQL's scopes."""

from __future__ import annotations

from datetime import date, datetime
from decimal import Decimal

import duckdb
import pandas as pd
import polars as pl
import pytest

import zkp_nb as zkp
from zkp_nb.errors import StatementError
from zkp_nb.frontends.sql import database

NARROW = pl.DataFrame({
    "g": ["a", "a", "b"],
    "i": pl.Series([2_000_000_000, 2_000_000_000, -7], dtype=pl.Int32),
    "b": pl.Series([100, -128, None], dtype=pl.Int8),
    "u": pl.Series([1, 2, 3], dtype=pl.UInt32),
    "l": [2**62, 2**62, 5],
    "f": pl.Series([1.5, 2.0, 0.25], dtype=pl.Float32),
    "d": [Decimal("1.50"), Decimal("2.25"), Decimal("0.10")],
    "ts": [datetime(2020, 1, day, 23) for day in (1, 2, 9)],
    "since": [date(2020, 1, day) for day in (1, 2, 3)],
    "until": [date(2020, 1, day) for day in (2, 12, 3)],
})  # fmt: skip


def assert_as_duckdb(query: str) -> None:
    wide = NARROW.with_columns(pl.col("i", "b", "u").cast(pl.Int64))  # DuckDB refuses what overflows
    with duckdb.connect() as connection:
        expected = connection.register("t", wide.to_arrow()).sql(query).fetchall()
    assert zkp.sql(query, t=NARROW).rows() == expected


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize(
    "query",
    [
        "SELECT SUM(i) FROM t",
        "SELECT g, sum(i) AS s, AVG(i + i) AS m FROM t GROUP BY g HAVING SUM(i) > 0",
        "SELECT SUM(i) OVER (PARTITION BY g) FROM t ORDER BY u",
        "SELECT SUM(CASE WHEN u > 0 THEN 2000000000 ELSE 0 END) FROM t",
        "SELECT SUM(l) > 0 FROM t",
        "SELECT SUM(l) FROM t",
        "SELECT i+i AS a, i*u AS m, b*1000 AS c, u-2 AS s, -u AS n, ABS(b) AS p, POW(b, 2) AS q FROM t",
        "SELECT u - -b * 2 AS a, f / -u AS q FROM t WHERE u < 3 AND b > 0",
        "SELECT f * (b + b) AS x, d * (i + i) AS y, 6.0 / -COALESCE(t.u, u) / -(t.u) AS z FROM t WHERE u = 1",
        "SELECT * FROM t WHERE i * 2 > 0",
        "SELECT u FROM t WHERE u - 2 < 0 OR i IN (-7, 1) ORDER BY -u",
        "SELECT u FROM t WHERE i < (SELECT SUM(i) FROM t)",
        "SELECT COUNT(*) - COUNT(b) - 2 AS n FROM t",
        "SELECT EXTRACT(hour FROM ts) * 60 FROM t",
        "SELECT i * 2 AS k, SUM(f * 2) AS s, MAX(ts + INTERVAL '1 day') AS m FROM t GROUP BY i * 2 ORDER BY k",
        "SELECT d + d AS s, d * 2 AS m, i + i AS n FROM t",
        "SELECT SUM(d) AS s, SUM(i) AS n FROM t",
        "SELECT ts - ts AS none, i + i AS n FROM t",
        "SELECT ARRAY_AGG(i + i) FROM t",
        "SELECT * FROM (SELECT SUM(i) AS s FROM t UNION ALL SELECT SUM(u) AS s FROM t) x ORDER BY s",
        "SELECT 'é - *' AS \"a+b\", SUM(i /* + */ -- )\n) AS s FROM t GROUP BY g ORDER BY s",
    ],
)
def test_integers_do_not_wrap_around(query: str) -> None:
    assert_as_duckdb(query)


def test_duckdb_runs_what_polars_cannot() -> None:
    query = "SELECT g, regr_count(u, i) AS n, sum(i) AS s FROM t GROUP BY g ORDER BY g"
    assert_as_duckdb(query)
    assert zkp.sql(query, t=NARROW).schema["s"] == pl.Int64


def test_duckdb_reads_only_the_given_tables(tmp_path) -> None:
    NARROW.write_parquet(file := tmp_path / "other.parquet")
    assert database.execute(f"SELECT * FROM '{file}'", {}) is None
    assert database.execute("SELECT * FROM NARROW", {}) is None


def test_dates_are_subtracted_as_dates() -> None:
    query = "SELECT i + i AS n, until - since AS days FROM t WHERE until - since > INTERVAL '2 days'"
    assert [(n, days.days) for n, days in zkp.sql(query, t=NARROW).rows()] == [(4_000_000_000, 10)]


def test_results_keep_their_types_where_they_fit() -> None:
    result = zkp.sql("SELECT *, u + 1 AS small, f * 2 AS single, i + i AS large FROM t", t=NARROW)
    plain = NARROW.sql("SELECT *, u + 1 AS small, f * 2 AS single FROM self")
    assert dict(result.schema) == dict(plain.schema) | {"large": pl.Int64}
    frame = pd.DataFrame({"x": pd.array([2_000_000_000] * 2, dtype="int32")})
    assert zkp.sql("SELECT SUM(x) FROM t", t=frame).to_dict("list") == {"x": [4_000_000_000]}


def test_what_does_not_fit_is_refused() -> None:
    with pytest.raises(StatementError, match=r"'square'.*does not fit in 64-bit integers"):
        zkp.sql("SELECT l * l AS square FROM t", t=NARROW)
    assert zkp.sql("SELECT SUM(CAST(l * l AS DOUBLE)) FROM t", t=NARROW).item() == 2.0**125
    with pytest.raises(StatementError, match="does not fit the type"):
        zkp.sql("SELECT CAST(i + i AS INTEGER) FROM t", t=NARROW)


@pytest.mark.parametrize(
    "query",
    [
        "WITH t AS (SELECT u FROM t WHERE u > 1) SELECT * FROM t",
        'WITH "T" AS (SELECT u FROM t WHERE u > 1) SELECT t.u FROM t',
        "WITH Big AS (SELECT u FROM t WHERE u > 1) SELECT x.u FROM big x",
        "WITH a AS (SELECT u FROM t), t AS (SELECT u FROM a WHERE u > 2) SELECT u FROM t",
        "WITH a AS (SELECT u FROM t), t AS (SELECT u FROM t WHERE u > 2) SELECT a.u FROM a JOIN t ON a.u = t.u",
        pytest.param(
            "SELECT u FROM (WITH t AS (SELECT u FROM t WHERE u > 2) FROM t) x UNION ALL SELECT u FROM t ORDER BY u",
        ),
    ],
)
def test_a_cte_hides_a_table_only_in_its_scope(query: str) -> None:
    assert_as_duckdb(query)
