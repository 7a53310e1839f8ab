"""A query is confirmed without a remark only if the result that DuckDB gives satisfies its plan."""

import pandas as pd
import pytest

from tests.circuits.statements.plans.checking import check, run
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.operators import names_of
from zkp_nb.frontends.sql import plan_of
from zkp_nb.verification.differences import duckdb_differences

T = pd.DataFrame(
    {
        "i": range(8),
        "k": pd.array([1, 1, 1, 2, 2, None, 3, 4], "Int64"),
        "a": pd.array([3, -7, 0, 5, 5, None, 1, 2], "Int64"),
        "b": pd.array([2, -2, 0, -4, 0, 1, None, 4], "Int64"),
        "s": ["1", "0x10", "2", "3", "4", "5", "6", "7"],
    }
)
SCHEMAS = {"t": tuple(T)}
KINDS = {"t": {name: "text" if name == "s" else "int" for name in T}}


def remarks(query, nullable=None):
    plan = plan_of(query, SCHEMAS, KINDS)
    nullable = names_of(plan, SCHEMAS) if nullable is None else nullable
    found = duckdb_differences(query, plan, SCHEMAS, nullable, floats=False)
    return " ".join(each for each in found if "real numbers" not in each)


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    "query",
    [
        "select i from t where a / 2 > 1 and a % 2 = 1",
        "select i from t where a / nullif(b, 0) > 0",
        "select i from t where b <> 0 and a / b > 0",
        "select sum(a / b) as x from t where 0 < b",
        "select sum(a / c) as x from (select a, b as c from t where b <= -1)",
        "select sum(case when b = 0 then 0 else a / b end) as x from t",
        "select sum(a / (abs(b) + 1)) as x, sum(a / greatest(b, 1)) as y from t",
        "select k from t group by k having sum(a) / count(*) > 1",
        "select i from t qualify percent_rank() over (partition by k order by i) = 0",
        "select i from t where pow(a, 2) > 4",
        "select i from (select i, a / b as unused from t)",
        "select i from (select i from t order by a) order by i limit 2",
    ],
)
def test_a_query_without_a_difference_has_the_result_of_duckdb(query):
    assert remarks(query) == ""
    check(plan_of(query, SCHEMAS, KINDS), {"t": T}, run(query, {"t": T}))


@pytest.mark.parametrize(
    ("query", "reason"),
    [
        ("select i from t where a / b > 1", "divisor"),
        ("select i from t where b >= 0 and a / b > 1", "divisor"),
        ("select i from t where b <> 1 and a / b > 1", "divisor"),
        ("select i from t where b <> 0 or a / b > 1", "divisor"),
        ("select count(a / b) from t", "divisor"),
        ("select count(x) from (select a as x from t union all select a / b from t)", "divisor"),
        ("select distinct a / b from t", "divisor"),
        ("select coalesce(a / b, 0) from t", "divisor"),
        ("select case when a / b > 1 then 1 else 0 end from t", "divisor"),
        ("select i from t order by a / b", "divisor"),
        ("select a / b as x from t order by x desc limit 1", "divisor"),
        ("select rank() over (order by a / b) from t", "divisor"),
        ("select p.i from t p join t q on p.a / q.b > 1", "divisor"),
        ("select k from t group by k having sum(a) / count(b) > 1", "divisor"),
        ("select k from t group by k having corr(a, b) > 0", "divisor"),
        ("from t qualify (rank() over (order by i) - 1) / (count(*) over () - 1) > 0", "divisor"),
        ("select i from t where pow(a, -1) > 0", "power"),
        ("select i from t where pow(a, 0.5) > 0", "power"),
        ("select sum(try_cast(s as double)) from t", "format"),
        ("select i from (select i from t order by a) limit 1", "ORDER BY"),
        ("with c as (from t order by a) select first(i) from c", "ORDER BY"),
        ("select row_number() over () from (from t order by a limit 3)", "ORDER BY"),
        ("select distinct on (k) i from (from t order by a)", "ORDER BY"),
    ],
)
def test_a_difference_that_reaches_other_cells_is_refused(query, reason):
    with pytest.raises(Unsupported, match=reason):
        remarks(query)


@pytest.mark.parametrize(
    ("query", "remark"),
    [
        ("select k, round(100 * sum(a) / sum(b), 1) as x from t group by k order by x", "null in x"),
        ("select pow(a, -1) as x from t", "power"),
        ("select sum(ln(a)) from t", "raises an error"),
        ("select i from (from t order by a)", "ORDER BY of a subquery"),
    ],
)
def test_a_difference_that_stays_in_place_is_stated(query, remark):
    assert remark in remarks(query)


def test_a_result_without_nulls_had_no_division_by_zero():
    assert remarks("select a / b as x from t", nullable=()) == ""
