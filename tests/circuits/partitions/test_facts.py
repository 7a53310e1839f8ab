"""Facts about a partitioned dataset with nothing declared, compared with those about the same table in memory."""

from __future__ import annotations

from contextlib import closing
from fractions import Fraction

import duckdb
import numpy as np
import pandera.pandas as pandera
import pyarrow as pa
import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.circuits.partitions.conftest import in_partitions, sales_table
from zkp_nb.circuits.programs.usage import Property
from zkp_nb.circuits.statement import parse
from zkp_nb.cli.audit import audit as audit_command
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.partitions import surveys
from zkp_nb.proving.statements.plans import fixed_point

pytestmark = pytest.mark.slow("circuits", one_in=4)

ROWS = 20


def measurements_table() -> pa.Table:
    """In the first partition `x` looks like decimals, `y` is constant, and `late` has no value."""
    rows, table = np.arange(ROWS), sales_table(5)
    x = np.where(rows < 10, rows / 4 - 1, (rows - 14.5) * 100 / 7)
    x[[3, 12]], x[13] = np.nan, 1e-300
    columns = {
        "x": x,
        "y": np.where(rows < 10, 1, np.sqrt(rows)),
        "late": pa.array([None if row < 10 else row % 3 for row in range(ROWS)]),
        "wild": np.where(rows == 17, -np.inf, rows / 3),
        "huge": rows * 1e13 / 3 + 0.25,
        "arm": rows % 2,
        "guess": rows // 7 % 2,
        "empty": pa.nulls(ROWS, pa.int64()),
    }
    return pa.table({**{name: table[name] for name in ("units", "price", "city", "bonus", "day")}, **columns})


@pytest.fixture(scope="module")
def large(tmp_path_factory):
    with closing(Project(tmp_path_factory.mktemp("facts") / "project")) as project:
        yield project, project.commit(in_partitions(measurements_table()), "t")


@pytest.fixture(scope="module")
def small(tmp_path_factory):
    """The same rows as one table, which takes the types of the partitions."""
    with closing(Project(tmp_path_factory.mktemp("facts") / "project")) as project:
        yield project, project.commit(measurements_table(), "t", widths={"units": 32, "city": 0})


def stated(held, *claims):
    project, dataset = held
    with project.dry_run() as dry:
        return dry.prove(dataset, claims)


SCHEMA = pandera.DataFrameSchema(
    {
        "units": pandera.Column(int, pandera.Check.gt(-10), unique=True),
        "city": pandera.Column(str, pandera.Check.isin(["Oslo", "Rome"]), nullable=True),
    }
)

EXACT = [
    zkp.sum("x", "units", "y"),
    zkp.mean("x"),
    zkp.min_max("x", "wild"),
    zkp.between("x", -100, 64.3),
    zkp.share("x > 0.1 or wild < 0"),
    zkp.count("late", "arm == 1"),
    zkp.value_counts("y"),
    zkp.median("x"),
    zkp.quantile("late", 0, 0.3, 1, method="nearest-rank"),
    zkp.quantile("wild", 0, 0.9),
    zkp.median("day"),
    zkp.histogram("x", [-50, 0, 0.25, 50]),
    zkp.histogram("bonus", [3.5, 10, 20]),
    zkp.conforms(),
    zkp.conforms({"units": (-9, 40), "city": ["Oslo", "Rome"], "arm": [*range(8)], "x": {"high": 65}}),
    zkp.conforms(SCHEMA),
    zkp.contains({"city": None, "arm": 0}, {"city": "Oslo", "arm": 1}),
    zkp.lacks(units=1000),
    zkp.profile("units", "city", "empty"),
    zkp.sum_between("price", 100, 1000),
    zkp.mean_between("units", -3.5, 40),
    zkp.group_rates("city", "bonus > 10"),
    zkp.group_extremes("arm", "late"),
    zkp.group_extremes("city", ["late", "y"]),
    zkp.weighted_mean("bonus", "price", "late"),
    zkp.skewness("late"),
    zkp.kurtosis("price", bias=True),
    zkp.covariance("late", "bonus", "units"),
    zkp.correlation("late", "price"),
    zkp.prediction_errors("price", "bonus", absolute=True),
    zkp.regression("price", on=["late", "units"]),
    zkp.t_test("bonus", by="city"),
    zkp.accuracy("arm", "guess"),
    zkp.chi_squared("city", "late"),
]


@pytest.mark.slow("circuits", one_in=12)
@pytest.mark.parametrize("claim", EXACT, ids=repr)
def test_a_fact_reads_as_for_one_table(large, small, claim, monkeypatch):
    monkeypatch.setattr(fixed_point, "DIRECT_ROWS", 1)
    # One table takes a copy for floats that lie far apart.
    table = measurements_table().to_pandas().assign(x=lambda frame: frame.x.replace(1e-300, 0))
    if claim.text.startswith(("sum('x'", "mean('x'")):
        with small[0].dry_run() as dry:
            expected = dry.prove(table, [claim], name="t").sentence.replace("t, version 2", "t")
        assert stated(large, claim).sentence == expected
        return
    found, expected = stated(large, claim), stated(small, claim)
    assert found.sentence == expected.sentence
    assert found.results.to_dict() == expected.results.to_dict()
    assert not any(result.rounding for result in found.results)


ROUNDED = [
    zkp.std("x", "units", "y"),
    zkp.mean("huge"),
    zkp.group_by("city", ["x", "bonus"]),
    zkp.correlation("y", "x"),
    zkp.prediction_errors("x", "price", absolute=True),
    zkp.regression("y", on="x"),
    zkp.sum_between("y", 47.1, 47.95),
]


@pytest.mark.parametrize("claim", ROUNDED, ids=repr)
def test_floats_are_rounded_as_in_the_copy_of_one_table(large, small, claim):
    found, expected = stated(large, claim), stated(small, claim)
    in_copy = expected.results.to_dict()
    assert found.results.to_dict() == {name.replace(" as decimals", ""): in_copy[name] for name in in_copy}
    assert "is first rounded to a multiple of" in found.sentence
    assert any("follows from its largest magnitude" in line for line in found.disclosed.properties)
    assert all("is first rounded to a multiple of" in result.sentence for result in found.disclosed.results)
    assert {result.rounding for result in found.results} == {
        parse(found.file.entry.statement).parts[0].rounding
    }


@pytest.mark.slow("circuits")
def test_both_verifiers_accept_floats_and_hidden_totals(large):
    project, dataset = large
    receipt = project.prove(dataset, [zkp.mean("x"), zkp.variance("y"), zkp.median("late")])
    verdict = zkp.verify(receipt.to_bytes(), verifier="both")
    assert verdict.exact, verdict.failure
    values = [value for value in measurements_table()["x"].to_pylist() if not np.isnan(value)]
    mean, _, _ = verdict.results.statements[0].parts
    assert abs(Fraction(mean.columns[0].sum) - sum(map(Fraction, values))) <= Fraction(51, 10**12)
    assert verdict.results["variance"] == pytest.approx(np.var(measurements_table()["y"], ddof=1), rel=1e-10)
    # The number of values that equal the median stays hidden.
    assert receipt.file.entry.parts[-1].statement["parameters"]["listed"] is None


@pytest.mark.slow("circuits")
def test_every_exact_fact_has_a_proof(large):
    project, dataset = large
    verdict = zkp.verify(project.prove(dataset, EXACT[11:]).to_bytes())
    assert verdict.exact, verdict.failure


@pytest.mark.parametrize(
    ("claim", "error", "words"),
    [
        (zkp.sum("wild"), StatementError, "infinite values"),
        (zkp.std("wild"), StatementError, "infinite values"),
        (zkp.mean("empty"), StatementFalse, "at least 1 row"),
        (zkp.median("empty"), StatementFalse, "no values"),
        (zkp.maximum("empty"), StatementFalse, "no values"),
        (zkp.median("city"), StatementError, "too wide to compare"),
        (zkp.quantile("x", 2), StatementError, "between 0 and 1"),
        (zkp.variance("x", ddof=2), StatementError, "ddof"),
        (zkp.conforms({"x": {"high": 0, "nullable": False}}), StatementFalse, "2 checks fail"),
        (zkp.conforms({"city": ["Oslo"]}), StatementFalse, "9 values of column 'city'"),
        (zkp.conforms({"city": [["Oslo"]]}), StatementError, "Column 'city'"),
        (zkp.contains(units=1000), StatementFalse, "is not in"),
        (zkp.lacks(late=2), StatementFalse, "is in"),
        (zkp.sum_between("x", 0, 1), StatementFalse, "not between"),
        (zkp.t_test("units", by="late"), StatementFalse, "3 groups"),
        (zkp.value_counts("arm", (value for value in [0])), StatementFalse, "not among"),
        (zkp.group_by("y", "y"), StatementError, "no keys"),
        (zkp.group_extremes("arm", ["late", "bonus"]), StatementError, "one of these columns at a time"),
        (zkp.kurtosis("x"), StatementError, "smaller (width or )?scale"),
    ],
    ids=lambda value: getattr(value, "text", ""),
)
def test_a_refusal_names_its_cause(large, claim, error, words):
    with pytest.raises(error, match=words):
        stated(large, claim)


def test_a_schema_without_bounds_still_proves_the_types(large):
    receipt, record = stated(large, zkp.conforms({"x": None, "day": None})), large[1].record
    part = receipt.file.entry.parts[0]
    records = receipt.file.records() | {each.id: each for each in (*record.partitions, *part.records)}
    relied = parse(part.statement).type_usage(records, part.layouts).relied
    assert all(Property.IN_RANGE in relied.of(record.partitions[0].id, name) for name in ("x", "day"))


def test_a_profile_leaves_out_a_deviation_that_fits_no_total(project):
    table = pa.table({"hash": [2**63 - 1 - row for row in range(4)], "n": [1, 1, 3, 5]})
    sentence = stated((project, project.commit(in_partitions(table, 2), "t")), zkp.profile()).sentence
    assert "standard deviation of n in" in sentence
    assert "No value of hash occurs twice" in sentence


def test_quantiles_take_several_rounds_of_few_bins(large, small, monkeypatch):
    monkeypatch.setattr(surveys, "_BINS", 2)
    claim = zkp.quantile("units", 0.1, 0.33, 0.5, 0.8)
    assert stated(large, claim).sentence == stated(small, claim).sentence


def result_of(sql):
    """NaN counts as null."""
    table = pa.Table.from_pandas(measurements_table().to_pandas())
    connection = duckdb.connect(config={"threads": 1})  # for the same order of rows in every call
    connection.register("t", table)
    connection.register("u", pa.table({"k": range(-9, 41)}))
    return pa.table(connection.sql(sql))


@pytest.mark.slow("circuits")
@pytest.mark.parametrize(
    "sql",
    [
        "SELECT arm, SUM(x) AS total, AVG(y) AS mean FROM t GROUP BY arm",
        "SELECT SUM(wild) AS total, MAX(x) AS top FROM t WHERE wild > 0",
    ],
)
def test_a_query_adds_up_floats(large, sql):
    project, dataset = large
    receipt = project.prove(result_of(sql), [zkp.query(sql)], name="sums", parents=dataset)
    verdict = zkp.verify(receipt.to_bytes(), query=sql, verifier="both" if "WHERE" in sql else "native")
    assert verdict.exact, verdict.failure
    assert "to within 1e-9 relative" in verdict.sentence
    assert any("the unit of a sum of floats" in line for line in receipt.disclosed.properties)


@pytest.mark.slow("circuits")
def test_an_audit_bounds_the_error_of_a_sum_of_floats(large, tmp_path):
    (project, dataset), sql = large, "SELECT SUM(y) AS s FROM t"
    project.prove(result_of(sql), [zkp.query(sql)], name="sum", parents=dataset).save(tmp_path / "sum")

    def precision(limit):
        (tmp_path / "policy.toml").write_text(
            f'[tables.t]\nid = "{dataset.id}"\n[tables.sum]\nfrom = ["t"]\nmax_relative_error = {limit}'
        )
        audit = zkp.audit(tmp_path / "sum.zkp", policy=tmp_path / "policy.toml")
        return [finding.ok for finding in audit.findings if finding.rule == "precision"]

    assert (precision("1e-8"), precision("1e-12")) == ([True], [False])


def test_a_wrong_or_infinite_sum_of_floats_is_refused(large):
    project, dataset = large
    result = result_of("SELECT SUM(x) * 1.001 AS s FROM t")
    with pytest.raises(StatementFalse):
        project.prove(result, [zkp.query("SELECT SUM(x) AS s FROM t")], parents=dataset)
    with pytest.raises(StatementError, match="Filter them out"):
        project.prove(result, [zkp.query("SELECT SUM(wild) AS s FROM t")], parents=dataset)


@pytest.mark.parametrize(
    ("claim", "names"),
    [
        (zkp.determines("units", "arm"), {" k": " units", " v ": " arm "}),
    ],
    ids=lambda value: getattr(value, "text", ""),
)
def test_the_query_that_a_refusal_suggests_is_proven(large, claim, names):
    with pytest.raises(StatementError, match="cannot be proven about a partitioned") as refusal:
        stated(large, claim)
    sql = refusal.value.todo.partition(": ")[2].removesuffix(".")
    for placeholder, name in names.items():
        sql = sql.replace(placeholder, name)
    with large[0].dry_run() as dry:
        keys = dry.commit(pa.table({"k": range(-9, 41)}), "u")
        receipt = dry.prove(result_of(sql), [zkp.query(sql)], name="result", parents=[large[1], keys])
    assert receipt.sentence.endswith("`result` has no rows.") == ("no rows" in refusal.value.todo)


@pytest.mark.slow("circuits")
def test_a_policy_must_accept_the_rounding(large, tmp_path):
    project, dataset = large
    project.prove(dataset, [zkp.mean("x"), zkp.variance("y"), zkp.median("late")]).save(tmp_path / "facts")

    def findings(lines):
        (tmp_path / "policy.toml").write_text(
            f'[tables.t]\nid = "{dataset.id}"\n[[claims]]\nkind = "variance"\ntables = ["t"]\n{lines}'
        )
        audit = zkp.audit(tmp_path / "facts.zkp", policy=tmp_path / "policy.toml")
        return [finding for finding in audit.findings if finding.rule == "claim"]

    (refused,), (accepted,) = findings(""), findings("rounding = 1e-11")
    assert not refused.ok
    assert "fact whose floats are rounded to 1e-11" in refused.detail
    assert accepted.ok
    options = [str(tmp_path / "facts.zkp"), "--report", str(tmp_path / "report.html")]
    CliRunner().invoke(audit_command, options, catch_exceptions=False)
    assert "is first rounded to a multiple of" in (tmp_path / "report.html").read_text("utf-8")
