"""The circuits of subqueries and grouping sets give DuckDB's rows, on tables with nulls and duplicates."""

# ruff: noqa: E501 - one query is one line

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.plans.checking import check, run
from zkp_nb.errors import StatementFalse
from zkp_nb.frontends.sql import plan_of
from zkp_nb.verification.differences import duckdb_differences

T = {"k": [1, 1, 2, None, 2, 3], "a": [1, 1, None, 2, 0, 3], "s": ["p", "p", "q", None, "q", "r"]}
U = {"x": [1, 1, 2, None, 0], "y": [1, 2, None, 2, 0]}
FRAMES = {"t": pd.DataFrame(T).convert_dtypes(), "u": pd.DataFrame(U).convert_dtypes()}
KINDS = {"t": {"k": "int", "a": "int", "s": "text"}, "u": {"x": "int", "y": "int"}}
SCHEMAS = {name: [*columns] for name, columns in KINDS.items()}

QUERIES = """
select k, s, count(*), avg(a), grouping(k, s) from t group by cube (k, s)
select k, count(*), sum(a) from t where a > 9 group by rollup (k)
select a, a in (select x from u), a not in (select x from u where y = k), a in (select x from u where y > k) from t
select a, a < any (select x from u), a >= all (select x from u where y = k), a <> any (select x from u where y = k) from t
select a, (select distinct s from t q where q.k = t.a), (select y from u where x = 0), (select y from u where x = 9) from t
select a, (select count(*) from u where y < a), (select sum(x * a) from u) from t
select a, (select x from u where y <= a order by x desc, y limit 1) from t
select a, (select count(*) from (select x from u where y = a union select k)) from t
select a, (select count(*) from u full join (select y z from u where y > a) on z = x) from t
select a, n from t left join lateral (select count(*) n from u where y < a) on n > 1
select a, word from t join (values (1, 'one'), (2, null), (1, 'one')) c(i, word) on a = i
select a, (k, a) in (select x, y from u) from t
select k, (select count(*) from u where x < max(a)) from t group by k
select a, x from t full join u on exists (from u v where v.y = a and v.x = u.y)
select a, i from t join range(6) r(i) on i = a + 3
select count(*) from t where (case when a > 0 then '2024-02-29 10:00:00' when a = 0 then '2024-03-01' end)::date = '2024-02-29'
select k, mode(s), mode(a order by a) from t group by k
select (date '2024-02-28' + a::int)::varchar from t
select count(*) from t where a < '12345678901234567890123'::hugeint
select (select count(*) from t), (select max(x) from u), 3
""".strip().splitlines()


@pytest.mark.slow("circuits", one_in=4)
@pytest.mark.parametrize("query", QUERIES)
def test_the_circuit_gives_the_rows_of_the_query(query):
    check(plan_of(query, SCHEMAS, KINDS), FRAMES, run(query, FRAMES))


@pytest.mark.parametrize("value", [1, 2, None])
def test_a_scalar_subquery_with_several_rows_has_no_result(value):
    plan = plan_of("select (select y from u where x = a) as y from t where s = 'p'", SCHEMAS, KINDS)
    with pytest.raises(StatementFalse):
        check(plan, FRAMES, pd.DataFrame({"y": [value] * 2}, dtype="Int64"))


def test_a_string_in_another_format_does_not_pass_for_null():
    plan = plan_of("select count(s::date) as n from t", SCHEMAS, KINDS)
    with pytest.raises(StatementFalse):
        check(plan, {"t": FRAMES["t"].assign(s="2024/01/02")}, pd.DataFrame({"n": [0]}))


def test_a_cast_to_a_date_may_decide_a_condition():
    query = "select k from t where s::date > '2024-01-01'"
    assert duckdb_differences(query, plan_of(query, SCHEMAS, KINDS), SCHEMAS, ["k"], floats=False) == []


def test_only_the_rows_that_read_a_scalar_subquery_need_a_single_one():
    query = "select (select y from u where x = a) as y from t where a <> 1"
    check(plan_of(query, SCHEMAS, KINDS), FRAMES, run(query, FRAMES))


@pytest.mark.slow("circuits")
def test_a_proof_is_accepted_by_both_verifiers_and_confirms_the_query(project):
    query = (
        "select k, count(*) as n from t where a > (select y from u where x = 0)"
        " and (select count(*) from u where y < a) > 0 group by rollup (k)"
    )
    for name, frame in FRAMES.items():
        project.commit(frame, name)
    receipt = project.prove(run(query, FRAMES), [zkp.query(query, **FRAMES)])
    verdict = receipt.verify(query=query, verifier="both")
    assert verdict.exact, verdict.failure
    assert not receipt.verify(query=query.replace("y < a", "y <= a")).valid
