"""Edge cases that random plans seldom reach give DuckDB's result, and real proofs."""

from datetime import datetime

import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.circuits.differential.choices import Choices
from tests.circuits.differential.comparison import Verdict, compare, duckdb_result
from tests.circuits.differential.generator import Case
from tests.circuits.statements.plans.scans.tiny import as_many_rows
from zkp_nb.circuits.plans.scans import combinations
from zkp_nb.table.streams import Stream

pytestmark = pytest.mark.slow("circuits")

TABLE = pa.table(
    {
        "k": [1, 1, 1, 1, 1, 0, 0, None, None, 3],
        "s": ["b", "b", "a", "a", "a", "", None, None, "b", "b"],
        "i": [5, 5, 5, -2, 9, 7, None, 0, 4, None],
        "w": [2**63 - 1, -(2**63), 0, 0, 2, 4, 6, 8, 10, 12],
        "f": [1 / 3, -1e9, 0.0, 2.5, 2.5, None, 1.0, 7.0, 8.0, -0.5],
        "at": [datetime(2020, 1, day) for day in range(1, 11)],
    }
)

QUERIES = [
    "SELECT k, quantile_cont(i, 0) a, quantile_cont(i, 0.3) b, quantile_cont(i, 1) c FROM t GROUP BY k",
    'SELECT k, median(DISTINCT i) a, median(w) b, median(f) c, median("at") d FROM t GROUP BY k',
    "SELECT k, median(7) a, median(i + NULL) b, sum(0) c, max(i + NULL) d FROM t GROUP BY k",
    "SELECT s, median(i / k) a FROM t WHERE k > 0 GROUP BY s",
    "SELECT median(i) a, count(*) b FROM t WHERE i > 100",
    "SELECT count(*) a, max(m) b FROM (SELECT median(i) m FROM t WHERE i > 100 GROUP BY s)",
    "SELECT count(*) a FROM (SELECT i, median(i) OVER (PARTITION BY k) m FROM t) WHERE i >= m",
    "SELECT s, count(*) + 1 n FROM t GROUP BY s ORDER BY s DESC NULLS FIRST",
    "SELECT s, k, n + 1 m FROM (SELECT s, k, count(*) n FROM t GROUP BY s, k) WHERE s <> 'a' AND k < 3 ORDER BY k",
    "SELECT s, count(*) n FROM t GROUP BY s HAVING upper(s) = 'A'",
    "SELECT s, count(*) n FROM t GROUP BY s HAVING s = 'z'",
    "SELECT sum(i * n) a FROM t JOIN (SELECT k, count(*) n FROM t GROUP BY k) USING (k)",
]


@pytest.mark.parametrize("query", QUERIES, ids=range(len(QUERIES)))
def test_the_result_is_that_of_duckdb(query):
    runs = [Choices(gadgets="scans"), Choices(gadgets="scans", defaults="taken", columns="nullable")]
    comparison = compare(Case(query, {"t": TABLE}), runs)
    assert comparison.verdict is Verdict.AGREES, str(comparison)
    assert {outcome.grade for outcome in comparison.outcomes.values()} == {"exact"}


@pytest.mark.slow("circuits")
@pytest.mark.parametrize("query", QUERIES, ids=range(len(QUERIES)))
def test_a_real_proof_of_many_rows_verifies(project, query):
    table = pa.concat_tables([TABLE] * 821)
    receipt = project.prove(duckdb_result(Case(query, {"t": table}))[0], [zkp.query(query, t=table)])
    assert receipt.results.statements[-1].version == 5
    assert zkp.verify(receipt.to_bytes(), verifier="reference").exact


@pytest.mark.slow("circuits")
def test_a_real_proof_of_hundreds_of_counts_verifies(project):
    table = pa.table({"k": [*range(200)] * 41})
    counts = ", ".join(f"count(*) FILTER (k > {bound}) AS n{bound}" for bound in range(260))
    query = f"SELECT {counts} FROM t WHERE k > 0"
    receipt = project.prove(duckdb_result(Case(query, {"t": table}))[0], [zkp.query(query, t=table)])
    assert "at most 256 combinations" in str(receipt.disclosed)
    assert zkp.verify(receipt.to_bytes()).exact


def test_values_that_the_sample_misses_stay_out_of_the_table(monkeypatch):
    monkeypatch.setattr(combinations, "_SAMPLE", 2)
    case = Case("SELECT count(*) n FROM t WHERE k > 0 AND w > 0", {"t": TABLE})
    assert compare(case, [Choices(gadgets="scans")]).verdict is Verdict.AGREES


def test_many_totals_of_partitions_keep_the_version_of_their_parts(project):
    table = project.commit(Stream(pa.table({"k": [3, 1, 3, 2]}), partition_rows=2), "t")
    claim = zkp.query("SELECT max(n) AS n FROM (SELECT count(*) AS n FROM t GROUP BY k)")
    with as_many_rows():
        receipt = project.prove(pa.table({"n": [2]}), [claim], name="result", parents=table)
    assert zkp.verify(receipt.to_bytes()).exact
