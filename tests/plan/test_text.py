"""Plans of dataframe front ends read like the query that a person would write."""

from __future__ import annotations

import pytest

from tests.statements.plans.building import (
    K,
    M,
    P,
    T,
    X,
    Y,
    by,
    joined,
    measure,
    number,
    ordered,
    select,
    where,
    window,
)
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, call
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
            "WITH step1 AS (SELECT x FROM t WHERE x > 0) SELECT * FROM step1 UNION ALL SELECT * FROM step1",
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
