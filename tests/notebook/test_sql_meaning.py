"""The frame that `zkp.sql` returns is the result of the query's plan."""

from decimal import Decimal

import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.circuits.statements.plans.checking import check
from zkp_nb.errors import ColumnMissing, StatementError
from zkp_nb.frontends.sql import plan_of
from zkp_nb.frontends.sql.categories import with_category_order
from zkp_nb.notebook.sql.running import queried
from zkp_nb.table import from_frame

pytestmark = pytest.mark.slow("workflows")

T = pd.DataFrame({
    "N": [1, 2, 4],
    "views": [2, 0, 8],
    "price": [1.75, 2.5, 19.99],
    "cost": [Decimal("0.15"), Decimal("3.00"), Decimal("7.00")],
    "s": ["é%b", "ab", None],
    "nothing": pd.Series([None] * 3, dtype="string"),
    "ts": pd.to_datetime(["2024-06-01 18:00", "2024-06-01 21:00", "2024-06-02 09:00"]).tz_localize("America/New_York"),
    "risk": pd.Categorical(["low", "high", "medium"], ["low", "medium", "high"], ordered=True),
})  # fmt: skip
KINDS = {"t": {column.name: column.type.kind for column in from_frame(T).columns}}
SCHEMAS = {"t": [*T.columns]}


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("SELECT CAST(price - 0.01 AS INTEGER) FROM t", [2, 2, 20]),
        ("SELECT round(cost / 6) FROM t", [0, 1, 1]),
        ("SELECT N::HUGEINT FROM t", [1, 2, 4]),
        ("SELECT N + col0 FROM t, (VALUES (1), ('20')) WHERE N = 1 ORDER BY 1", [2, 21]),
        ("SELECT log(2, N) FROM t", [0, 1, 2]),
        ("SELECT N / views FROM t", [0.5, None, 0.5]),
        ("SELECT count(N % views) FROM t", [2]),
        ("SELECT N / cost FROM t", pytest.approx([1 / 0.15, 2 / 3, 4 / 7], rel=1e-12)),
        ("SELECT strpos(s, 'b') FROM t", [3, 2, None]),
        ("SELECT N FROM t WHERE s LIKE '%!%%' ESCAPE '!'", [1]),
        ("SELECT coalesce(upper(nothing), 'none') FROM t", ["none"] * 3),
        ("SELECT count(*) FROM t WHERE nothing = 'x'", [0]),
        ("SELECT sum(N), CAST(ts AS DATE) AS day FROM t GROUP BY 2 ORDER BY 2", [3, 4]),
        ("SELECT sum(N) FROM t WHERE ts >= '2024-06-02'", [4]),
        ("SELECT sum(N) FROM t WHERE ts < DATE '2024-06-02'", [3]),
        ("SELECT max(risk) FROM t", ["high"]),
        ("SELECT N FROM (SELECT N, risk AS r FROM t) x WHERE r > 'low' ORDER BY r", [4, 2]),
        ("SELECT greatest(risk, 'medium') FROM t", ["medium", "high", "medium"]),
    ],
)
def test_the_result_is_that_of_the_plan(query, expected):
    result = zkp.sql(query, t=T)
    assert pl.from_pandas(result).to_series().to_list() == expected
    plan = plan_of(query, SCHEMAS, KINDS)
    check(with_category_order(plan, SCHEMAS, queried(result).orders()), {"t": T}, result)


@pytest.mark.parametrize(
    ("clauses", "expected"), [("ORDER BY sum(a) NULLS LAST LIMIT 1", [2]), ("HAVING sum(a) > 4", [1])]
)
def test_a_sum_of_ordered_categories_is_a_plain_number(clauses, expected):
    frame = pd.DataFrame({"k": [1, 1, 2, 3], "a": pd.Categorical([3, 2, 1, 2], [3, 2, 1], ordered=True)})
    assert zkp.sql(f"SELECT k FROM t GROUP BY k {clauses}", t=frame).k.tolist() == expected


def test_numbers_do_not_pass_for_a_column_of_nulls():
    plan = plan_of("SELECT count(*) FROM t WHERE nothing = 'x'", SCHEMAS, KINDS)
    with pytest.raises(StatementError, match="compares or combines"):
        check(plan, {"t": T.assign(nothing=pd.array([None, 1, None]))}, pd.DataFrame({"n": [0]}))


def test_a_local_constant_is_not_read_in_utc():
    plan = plan_of("SELECT sum(N) FROM t WHERE ts >= '2024-06-02'", SCHEMAS, KINDS)
    with pytest.raises(StatementError):
        check(plan, {"t": T}, pd.DataFrame({"n": [6]}))


def test_both_verifiers_accept_local_days_and_a_column_of_nulls(project):
    query = """SELECT CAST(ts AS DATE) AS day, coalesce(upper(nothing), 'none') AS s
        FROM t WHERE ts >= '2024-06-01 20:00'"""
    rows = T[["ts", "nothing"]]
    project.commit(rows, "t")
    receipt = project.prove(zkp.sql(query, t=rows), [zkp.query(query, t=rows)], name="days")
    assert receipt.exact
    assert zkp.verify(receipt.to_bytes(), verifier="both").ok


def test_the_end_of_a_day_is_not_read_as_null():
    times = pa.array([80, None, 86_400], pa.int32()).view(pa.time32("s"))
    assert pa.table(zkp.sql("SELECT count(d) AS n FROM t", t=pa.table({"d": times[:2]})))[
        "n"
    ].to_pylist() == [1]
    with pytest.raises(StatementError, match="end of a day"):
        zkp.sql("SELECT count(d) FROM t", t=pa.table({"d": times.cast(pa.time64("us"))}))


def test_names_are_resolved_as_in_duckdb():
    assert [*zkp.sql("SELECT * EXCLUDE (n) FROM T", t=T[["N", "s"]])] == ["s"]
    assert [*zkp.sql("SELECT * FROM a JOIN b USING (N)", a=T[["N"]], b=T[["N", "s"]])] == ["N", "s"]
    with pytest.raises(ColumnMissing):
        zkp.sql("SELECT * EXCLUDE (m) FROM t", t=T)


def test_the_dialect_of_polars_stays():
    assert zkp.sql("SELECT N FROM t ORDER BY s DESC", t=T).N.tolist() == [4, 1, 2]
    assert zkp.sql("SELECT sum(N) OVER (ORDER BY views) FROM t", t=T).N.tolist() == [3, 2, 7]


def test_labels_that_were_not_written_stay_private(notebook):
    notebook.set(t=T[["N", "risk"]], zkp=zkp)
    notebook.run("out = zkp.sql('SELECT N FROM t ORDER BY risk LIMIT 1')")
    receipt = notebook.run("out.zkp.prove()")
    assert receipt.status == "proven"
    assert "medium" not in receipt.file.entry.canonical().decode()
