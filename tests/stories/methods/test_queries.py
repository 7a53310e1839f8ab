"""SQL files with several statements."""

from datetime import date, datetime

import polars as pl
import pytest

import zkp_nb as zkp
from tests.stories.methods.running import LENIENT, zkp_in
from zkp_nb.frontends.python.script import Script
from zkp_nb.proving.evaluation.plans import ConditionFailed, evaluate
from zkp_nb.stories.compiler.sql.queries import compile_queries, run_queries
from zkp_nb.stories.methods.evaluation.comparison import compare
from zkp_nb.stories.methods.making.scripts import make_method

DUMMY = pl.DataFrame({"ward": ["a"], "age": [30], "cost": [1.0], "day": [date(2020, 1, 1)]})
REAL = pl.DataFrame(
    {
        "ward": ["b", "c;", "b", None],
        "age": [17, 44, 61, None],
        "cost": [2.5, 3.5, None, 0.25],
        "day": [date(2021, 3, day) for day in (1, 2, 9, 20)],
    }
)
JOB = """-- Steps; then results
DROP TABLE IF EXISTS wards;
CREATE VIEW adults AS SELECT * FROM stays WHERE age >= 18 AND ward != ';'; -- a comment
CREATE OR REPLACE TEMP TABLE "Wards" AS
  WITH known AS (FROM adults) SELECT ward, count(*) AS n FROM known GROUP BY ward ORDER BY ward DESC;
CREATE VIEW limits(least_age) AS SELECT 50;
COPY wards TO 'out/wards.csv' (HEADER, DELIMITER ',');
COPY (SELECT age // 10 AS decade FROM adults ORDER BY 1) TO 'out/decades.parquet' (FORMAT parquet);
WITH old AS (FROM Adults, limits WHERE age > least_age) SELECT count(*) FROM old;
SELECT sum(cost::INT) AS cost FROM STAYS
"""


def script(folder, text, frame=DUMMY):
    frame.write_parquet(folder / "stays.parquet")
    (folder / "job.sql").write_text(text)
    return Script("job.sql", folder, ("stays.parquet",))


@pytest.mark.slow("methods")
def test_each_result_is_duckdbs_on_other_data(tmp_path):
    compiled = compile_queries(job := script(tmp_path, JOB))
    results = run_queries(job, {"stays": REAL})
    assert {name: frame.rows() for name, frame in results.items()} == {
        "wards": [("c;", 1), ("b", 1)], "decades": [(4,), (6,)], "job_1": [(1,)], "job_2": [(6,)],
    }  # fmt: skip
    assert [output.location.line for output in compiled.outputs] == [7, 8, 9, 10]
    assert {18, 50, ";"} <= compiled.constants
    for output in compiled.outputs:
        assert compare(output.template, {"stays": REAL}, results[output.path.stem]) is None
    assert compile_queries(script(tmp_path, JOB, REAL)) == compiled


def test_all_problems_have_their_lines(tmp_path):
    text = """CREATE VIEW bad AS SELECT absent FROM stays;
        CREATE VIEW later AS FROM bad;
        FROM later;
        SELECT age FROM stays;
        DELETE FROM stays;
        SELECT age
        FROM stays WHERE (;
        COPY stays TO 'a.csv' (HEADER false)"""
    compiled = compile_queries(script(tmp_path, text))
    assert [[it.location.line for it in output.problems] for output in compiled.outputs] == [
        [1],
        [],
        [6],
        [5, 8],
    ]
    assert "line 7" in compiled.outputs[2].problems[0].cause
    assert str(compiled.outputs[3].problems[0]).startswith("job.sql:5: This DELETE")


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("statement", "kept"),
    [
        ("SELECT sin(age) FROM stays", ["job_1", "job_3"]),
        ("DESCRIBE stays", ["job_1", "job_2"]),
        ("UPDATE other SET age = 1", ["job_1", "job_2"]),
        ("UPDATE stays SET age = 1", ["job_1"]),
        ("WITH old AS (SELECT 50) DELETE FROM stays WHERE age > (FROM old)", ["job_1"]),
        ("DELETE FROM main.stays", ["job_1"]),
        ("CREATE OR REPLACE VIEW v AS FROM stays WHERE age > 50", ["job_1"]),
        ("SET default_order = 'DESC'", ["job_1"]),
    ],
)
def test_a_statement_costs_only_the_results_that_it_may_change(tmp_path, statement, kept):
    text = f"CREATE VIEW v AS FROM stays; SELECT min(age) FROM v;\n{statement};\nSELECT max(age) FROM v"
    method, report, _ = make_method(script(tmp_path, text), check=False)
    assert [*method.outputs] == kept
    assert "job.sql:2" in report[0]


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("FROM stays WHERE '2019-01-01' IN (day, '2019-01-01 00:00:00')", "CAST the strings"),
        ("FROM stays WHERE '2019-01-01' BETWEEN '2019-01-01 00:00:00' AND day", "CAST the strings"),
        ("FROM stays WHERE coalesce(day, '2019-01-01') = '2019-01-01 12:00:00'", "as a date"),
        ("CREATE VIEW v AS FROM stays ORDER BY age; FROM v LIMIT 1", "ORDER BY of its own"),
        ("CREATE TABLE stays AS FROM stays WHERE age > 1; FROM stays", "new name"),
        ("CREATE VIEW v AS FROM stays", "no result"),
        ("COPY stays TO 'stays.parquet'", "replace its source"),
        ("COPY stays TO 'x/job.csv'; FROM stays", "Two results"),
        ("COPY stays TO 'a.json'", ".csv or .parquet"),
        ("FROM read_csv('stays.csv')", "NAME=FILE"),
        ("SELECT 'a FROM stays", "not closed"),
    ],
)
def test_refusals(tmp_path, text, cause):
    compiled = compile_queries(script(tmp_path, text))
    assert cause in str((compiled.problems or compiled.outputs[0].problems)[0])


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    "value", ["age // 10", "age::INT", "ward || age", "day::DATE", "day - DATE '2020-01-01'"]
)
def test_a_type_that_matters_is_a_condition(tmp_path, value):
    job = script(tmp_path, f"SELECT {value} AS x FROM stays; SELECT max(age) AS a, max(day) AS d FROM stays")
    typed, general = (output.template for output in compile_queries(job).outputs)
    wider = {"stays": REAL.with_columns(age=1.5, day=datetime(2020, 1, 2, 12))}
    assert compare(typed, {"stays": REAL}, run_queries(job, {"stays": REAL})["job_1"]) is None
    assert evaluate(general, wider)["a"].tolist() == [1.5]
    with pytest.raises(ConditionFailed):
        evaluate(typed, wider)


@pytest.mark.slow("methods")
@pytest.mark.parametrize("options", [["--method", "job.method"], ["--publish", "out"], []])
def test_a_run_proves_every_result(tmp_path, options):
    script(tmp_path, JOB)
    if options:
        zkp_in(tmp_path, "method", "make", "job.sql", "stays.parquet")
    script(tmp_path, JOB, REAL)
    zkp_in(tmp_path, "run", *options, "--out", "out", "job.sql", "stays.parquet")
    assert len([*tmp_path.glob("out/*.zkp")]) == 4
    if options:
        audit = zkp.audit(tmp_path / "out", LENIENT, method=tmp_path / "job.method")
        assert audit.ok, audit
