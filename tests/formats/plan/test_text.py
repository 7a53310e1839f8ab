"""Plans of dataframe front ends read like the query that a person would write."""

from __future__ import annotations

import duckdb
import pytest

from tests.circuits.statements.plans.building import (
    K,
    M,
    P,
    T,
    X,
    Y,
    by,
    grouped,
    joined,
    measure,
    number,
    ordered,
    select,
    string,
    where,
    window,
)
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Column, Opaque, call
from zkp_nb.formats.plan.text import describe

ROWID, OTHER = Column(name="rowid"), Column(name="k#2")
LEFT, RIGHT = select(T, K, X, P), select(T, **{"k#2": K, "y": X})
POSITIVE = select(where(T, ">", X, number(0)), X)
CENTERED = select(window(T, [], measure("avg", X)), K, P, x=call("-", X, M))


@pytest.mark.parametrize(
    ("plan", "text"),
    [
        (
            select(ordered(where(LEFT, ">", X, K), P, limit=2, offset=1), X),
            "SELECT x FROM t WHERE x > k ORDER BY rowid LIMIT 2 OFFSET 1",
        ),
        (
            select(ordered(joined(T, RIGHT, call("=", K, OTHER), "left"), P), X, Y),
            "SELECT t.x, t_2.x AS y FROM t LEFT JOIN t AS t_2 ON t.k = t_2.k ORDER BY t.rowid",
        ),
        (
            select(window(CENTERED, [K], measure("lag", K, name="y", order=by(P), offset=-1)), X, Y),
            "SELECT x - avg(x) OVER () AS x, lead(k) OVER (PARTITION BY k ORDER BY rowid) AS y FROM t",
        ),
        (
            select(where(window(T, [K], measure("row_number", order=by(P))), "=", M, number(1)), X),
            "SELECT x FROM t QUALIFY row_number() OVER (PARTITION BY k ORDER BY rowid) = 1",
        ),
        (
            op.Union(inputs=(POSITIVE, POSITIVE)),
            "WITH t_rows AS (SELECT x FROM t WHERE x > 0) SELECT * FROM t_rows UNION ALL SELECT * FROM t_rows",
        ),
        (
            select(T, ROWID, P),
            "SELECT rowid, p FROM (SELECT *, row_number() OVER () - 1 AS p FROM t)",
        ),
    ],
)
def test_the_text(plan, text):
    assert describe(plan, {"t": "t"}) == text


def test_a_column_called_rowid_is_not_taken_for_the_row_number():
    text = describe(select(ordered(T, P), X), {"t": "t"}, has_rowid=True)
    assert text == "SELECT x FROM (SELECT *, row_number() OVER () - 1 AS p FROM t) ORDER BY p"


def test_numbered_columns_get_names_that_no_table_has():
    median = measure("quantile", X, name="quantile_x#2", fraction="0.5")
    plan = select(joined(T, grouped(T, [], median), TRUE), y=call("coalesce", X, Column(name=median.name)))
    assert describe(plan, {"t": "t"}) == (
        "SELECT coalesce(t.x, t_statistics.median_x) AS y FROM t, (SELECT median(x) AS median_x FROM t) AS t_statistics"
    )
    assert "AS median_x_2 " in describe(plan, {"t": "t"}, columns=["x", "y", "Median_X"])


def test_a_real_column_keeps_a_name_that_looks_numbered():
    plan = select(T, **{"y#1": OTHER})
    for columns in ([], ["k#2", "y#1"]):
        assert describe(plan, {"t": "t"}, columns=columns) == 'SELECT "k#2" AS "y#1" FROM t'


def test_whitespace_is_an_escape_string():
    blank = " \t\n\r\x0b\x0c\xa0"
    text = describe(select(T, y=string(blank)), {"t": "t"})
    assert "chr(9)" not in text
    assert duckdb.sql(f"WITH t AS (SELECT 1) {text}").fetchall() == [(blank,)]


def test_unproven_columns_and_tables_without_columns_parse():
    assert duckdb.extract_statements(describe(select(T, y=Opaque()), {"t": "t"}))
    text = describe(select(op.Union(inputs=(grouped(T, []),) * 2), y=number(1)), {"t": "t"})
    assert duckdb.sql(text.replace("FROM t ", "FROM range(3) ")).fetchall() == [(1,), (1,)]
