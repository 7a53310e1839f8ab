"""A query beyond memory is refused, and does not abort the interpreter."""

import subprocess
import sys

import polars as pl
import pytest

import zkp_nb as zkp
from zkp_nb.errors import OutOfMemory
from zkp_nb.util.memory import left_by_cgroups

pytestmark = pytest.mark.slow("workflows")

ROWS = 3_000
TABLES = {
    "a": pl.DataFrame({"x": range(ROWS), "k": [1] * ROWS}),
    "b": pl.DataFrame({"y": range(ROWS), "j": [1] * ROWS}),
}


@pytest.fixture
def little_memory(monkeypatch):
    monkeypatch.setattr("zkp_nb.frontends.sql.memory.available_memory", lambda: 48 * 2**20)


@pytest.mark.parametrize(
    "query",
    [
        "SELECT * FROM a CROSS JOIN b",
        "SELECT x, y FROM a, b",
        "SELECT x, y FROM a, b WHERE k = j AND x >= 0",
        "SELECT x, y FROM a JOIN b ON a.k = b.j ORDER BY y",
        "SELECT * FROM a LEFT JOIN b ON a.k = b.j",
        "SELECT p.x, q.x AS z FROM a p JOIN a q USING (k)",
        "SELECT x, y, COUNT(*) AS n FROM a CROSS JOIN b GROUP BY x, y",
        "SELECT MEDIAN(x + y) AS m FROM a CROSS JOIN b",
        "SELECT * FROM (SELECT x, y FROM a CROSS JOIN b) t WHERE x > 1",
        "WITH p AS (SELECT * FROM a), q AS (SELECT x, y FROM p JOIN b ON p.k = b.j) SELECT * FROM q",
        "SELECT x FROM a UNION ALL SELECT x FROM a CROSS JOIN b",
        "SELECT x, y FROM a JOIN b ON even(k) = even(j)",  # only DuckDB runs it
    ],
)
def test_too_many_rows_are_refused(little_memory, query):
    with pytest.raises(OutOfMemory, match="do not fit in memory"):
        zkp.sql(query, **TABLES)


@pytest.mark.parametrize(
    ("query", "rows"),
    [
        ("SELECT * FROM a JOIN b ON a.x = b.y", ROWS),
        ("SELECT * FROM a, b WHERE x = y AND k = j", ROWS),
        ("SELECT * FROM a CROSS JOIN b WHERE x < 2", 2 * ROWS),
        ("SELECT * FROM a CROSS JOIN b LIMIT 5", 5),
        ("SELECT b.y FROM a, b, a c WHERE a.x = c.x AND b.y = c.x", ROWS),
        ("SELECT x, y FROM a JOIN b ON even(x * 2) = even(y * 2)", ROWS),
        ("SELECT SUM(x + y) AS s FROM a CROSS JOIN b", 1),
        ("SELECT x, COUNT(*) AS n FROM a JOIN b ON a.k = b.j GROUP BY x", ROWS),
        ("WITH m AS (SELECT MAX(y) AS top FROM b) SELECT * FROM a CROSS JOIN m", ROWS),
    ],
)
def test_joins_that_fit_run(little_memory, query, rows):
    assert len(zkp.sql(query, **TABLES)) == rows


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux enforces RLIMIT_AS")
def test_the_address_space_limit_counts(monkeypatch):
    monkeypatch.setenv("POLARS_MAX_THREADS", "1")
    code = """
import resource, polars as pl, psutil, zkp_nb as zkp
small = pl.DataFrame({"x": range(10)})
zkp.sql("SELECT * FROM a CROSS JOIN b", a=small, b=small)
limit = psutil.Process().memory_info().vms + 2**30
resource.setrlimit(resource.RLIMIT_AS, (limit, limit))
large = pl.DataFrame({"x": range(10_000)})
try:
    zkp.sql("SELECT * FROM a CROSS JOIN b", a=large, b=large)
except zkp.ZkpError as error:
    print(error.what)
"""
    run = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert "do not fit in memory" in run.stdout


@pytest.mark.parametrize(
    ("membership", "folder", "limit", "usage", "cache"),
    [
        ("0::/jobs/own", "jobs", "memory.max", "memory.current", "inactive_file"),
        (
            "4:memory:/jobs/own",
            "memory/jobs",
            "memory.limit_in_bytes",
            "memory.usage_in_bytes",
            "total_inactive_file",
        ),
    ],
)
def test_the_limit_of_a_parent_cgroup_counts(tmp_path, membership, folder, limit, usage, cache):
    (tmp_path / folder / "own").mkdir(parents=True)
    for name, text in {limit: "1000", usage: "700", "memory.stat": f"{cache} 100"}.items():
        (tmp_path / folder / name).write_text(text)
    (tmp_path / "cgroup").write_text(f"1:cpu:/other\n{membership}\n")
    assert [*left_by_cgroups(tmp_path, tmp_path / "cgroup")] == [400]


def test_pairs_beyond_memory_leave_the_step_asserted(notebook, monkeypatch):
    monkeypatch.setattr("zkp_nb.circuits.plans.joins.available_memory", lambda: 2**16)
    notebook.set(a=TABLES["a"].head(40), b=TABLES["b"].head(40), zkp=zkp)
    notebook.run("out = zkp.sql('SELECT SUM(x * y) AS s FROM a JOIN b ON a.k = b.j')")
    receipt = notebook.run("out.zkp.prove()")
    assert receipt.status == "asserted"
    assert "free memory" in receipt.file.entry.reason
