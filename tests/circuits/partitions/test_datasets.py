"""Reading, committing, appending and resuming; and what the rest of the product does with partitions."""

from __future__ import annotations

import pickle
from decimal import Decimal

import duckdb
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.circuits.partitions.conftest import ROWS, in_partitions, sales_table
from tests.circuits.partitions.datasets_helpers import Counting
from tests.server.conftest import JWT_SECRET, serving, token
from tests.server.conftest import one_openapi_document as one_openapi_document
from zkp_nb.cli.audit import audit
from zkp_nb.cli.commit import commit
from zkp_nb.cli.prove import prove
from zkp_nb.errors import StatementError, TableError
from zkp_nb.notebook import session
from zkp_nb.notebook.reporting import lineage_receipts
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.partitions.tables import load_table
from zkp_nb.server import Settings, create_app
from zkp_nb.table import ColumnType
from zkp_nb.table.files import data_file, read_file
from zkp_nb.table.streams import Files, Stream

UNITS = sum(sales_table()["units"].to_pylist())


def types_of(dataset):
    return {it.name: (ColumnType.from_json(it.type).describe(), it.nullable) for it in dataset.record.columns}


def test_all_partitions_have_one_schema(shared):
    project, sales = shared
    assert [each.n_rows for each in sales.record.partitions] == [10, 10, 5]
    assert types_of(sales) == {
        "shop": ("int16", False),
        "units": ("int32", False),
        "price": ("decimal(2)", False),
        "city": ("text", True),
        "bonus": ("int64", True),
        "day": ("date", False),
    }
    verdict = zkp.verify(sales.receipt.to_bytes())
    assert (verdict.ok, verdict.sentence) == (
        True,
        "`sales` is committed: 25 rows in 3 partitions, 6 columns.",
    )
    partition = project.workspace.streams.commit_partitioned(project.workspace, sales, None, None).partitions[
        2
    ]
    assert load_table(pickle.loads(pickle.dumps(partition))).table.n_rows == 5


def test_partitions_are_the_rows_of_the_whole_table(tmp_path):
    frame = pd.DataFrame({"x": range(11)}, pd.RangeIndex(100, 122, 2, name="id"))
    for year in (2020, 2021):
        (tmp_path / f"year={year}").mkdir()
        frame.to_parquet(tmp_path / f"year={year}" / "rows.parquet", row_group_size=4)
    slices = Files.of(in_partitions(tmp_path, 5), data_file(tmp_path)).cut()
    assert [row for each in slices for row in each.read().to_pylist()] == read_file(tmp_path).to_pylist()


def test_declared_types_hold_for_later_proofs(project, tmp_path):
    pq.write_table(pa.table({"x": [1.0, 2.0, 1 / 3], "n": [1, 2, 3]}), path := tmp_path / "x.parquet")
    dataset = project.commit(in_partitions(path, 2), "thirds", scales={"x": 2}, widths={"n": 8})
    assert types_of(dataset) == {"x": ("decimal(2, rounded)", False), "n": ("int8", False)}
    path.touch()
    verdict = project.prove(path, [zkp.sum("x")]).verify()
    assert verdict.tables == {"thirds": dataset.id}
    assert verdict.sentence.startswith(
        "The sum of x in `thirds` is 3.33. `thirds` was committed with x rounded"
    )


def test_strings_cannot_be_packed(project, tmp_path):
    pq.write_table(pa.table({"s": ["a", "b", "c"]}), path := tmp_path / "s.parquet")
    with pytest.raises(TableError, match="cannot be packed"):
        project.commit(in_partitions(path, 2), "strings", widths={"s": 8})


def test_files_may_differ_in_columns_and_types(project, tmp_path):
    (folder := tmp_path / "mixed").mkdir()
    pq.write_table(pa.table({"x": [2**62, 1]}), folder / "a.parquet")
    pq.write_table(pa.table({"x": [Decimal("0.5")] * 2, "y": ["a", "b"]}), folder / "b.parquet")
    assert types_of(project.commit(in_partitions(folder, 2))) == {
        "x": ("decimal(1, int128)", False),
        "y": ("text", True),
    }
    pq.write_table(pa.table({"x": ["a", "b"]}), folder / "c.parquet")
    with pytest.raises(TableError, match=r"Column 'x' is .* in some rows and"):
        project.commit(in_partitions(folder, 2))


def test_no_partition_needs_to_have_the_values_of_a_fact(project, tmp_path):
    pq.write_table(
        pa.table({"a": [1, None, 3, None], "b": [None, None, 5, 9]}), path := tmp_path / "x.parquet"
    )
    with project.dry_run() as dry:
        results = dry.prove(in_partitions(path, 2), [zkp.variance("a", "b")]).results
    assert (results["variance", "a"], results["variance", "b"]) == (2, 8)


@pytest.mark.slow("circuits")
def test_an_append_commits_and_type_checks_only_new_rows(project, folder):
    before = project.commit(in_partitions(folder))
    first = project.prove(before, [zkp.sum("shop")])
    assert project.commit(in_partitions(folder)).id == before.id == project.dataset(folder).id
    assert [each.status for each in project.history(folder)] == ["committed", "proven"]
    assert "25 rows in partitions (2 of 10, 1 of 5)" in str(first.disclosed)
    pq.write_table(sales_table(ROWS, ROWS + 3), folder / "c.parquet")
    after = project.commit(in_partitions(folder))
    assert after.record.partitions[:3] == before.record.partitions
    assert [each.n_rows for each in after.record.partitions] == [10, 10, 5, 3]
    second = project.prove(after, [zkp.sum("shop")])
    assert second.verify().results["sum"] == first.results["sum"] + 12
    assert [it.type_proofs for it in second.file.entry.parts[:3]] == [
        it.type_proofs for it in first.file.entry.parts[:3]
    ]


def test_equal_partitions_of_two_datasets_look_different(project, folder):
    one, other = (
        project.commit(in_partitions(folder), name).record.partitions[0] for name in ("one", "other")
    )
    assert one.columns[0].commitments != other.columns[0].commitments


def test_a_changed_file_is_noticed(project, folder):
    sales = project.commit(in_partitions(folder))
    pq.write_table(sales_table(1, 8), folder / "a.parquet")
    with pytest.raises(TableError, match="has changed since it was committed"):
        project.prove(sales, [zkp.sum("units")])
    again = project.commit(in_partitions(folder))
    assert [a == b for a, b in zip(sales.record.partitions, again.record.partitions, strict=True)] == [
        False,
        True,
        True,
    ]


def test_interrupted_work_resumes_in_a_new_process(tmp_path, folder):
    def attempt(prover):
        project = Project(tmp_path / "project", prover)
        try:
            return project.prove(in_partitions(folder), [zkp.nulls("city")])
        finally:
            project.close()

    provers = [Counting("partition"), Counting("rows-checksum"), Counting(), Counting()]
    for prover in provers[:2]:
        with pytest.raises(KeyboardInterrupt):
            attempt(prover)
    receipt = attempt(provers[2])
    assert receipt.verify().ok
    assert [(it.done.count("partition"), it.done.count("rows-checksum")) for it in provers[:3]] == [
        (2, 0),
        (1, 2),
        (0, 1),
    ]
    assert (attempt(provers[3]).index, provers[3].done) == (receipt.index, [])


@pytest.mark.slow("circuits")
def test_an_output_in_memory_is_logged_only_with_its_proof(tmp_path, folder):
    def attempt(prover, total):
        result = pa.table({"total": [total]})
        claim = zkp.query("SELECT sum(units) AS total FROM sales")
        project = Project(tmp_path / "project", prover)
        try:
            project.prove(result, [claim], name="result", parents=in_partitions(folder))
        except (KeyboardInterrupt, StatementError) as error:
            assert project.dataset(result) is None
            return type(error)
        else:
            assert project.dataset(result).name == "result"
            return project.receipt(project.ledger.size - 1)
        finally:
            project.close()

    assert attempt(Counting(), UNITS + 1) is zkp.errors.StatementFalse
    assert attempt(Counting("rows-checksum"), UNITS) is KeyboardInterrupt
    assert attempt(resumed := Counting(), UNITS).verify().exact
    assert resumed.done.count("rows-checksum") == 1  # of three partitions


@pytest.mark.slow("circuits")
@pytest.mark.parametrize(
    "query", [lambda it: pl.scan_parquet(it / "*.parquet"), lambda it: duckdb.read_parquet(f"{it}/*")]
)
def test_queries_are_written_to_disk_until_the_project_closes(tmp_path, folder, monkeypatch, query):
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    try:
        small = zkp.of(query(folder)).commit("small")
        large = zkp.of(query(folder), partition_rows=20).commit("large")
        assert (small.n_rows, len(small.record.partitions), len(large.record.partitions)) == (ROWS, 0, 2)
        assert zkp.of(large).prove(zkp.nulls("city")).sentence == "In `large` city has 1 null."
        assert len([*(tmp_path / "project").glob("spool-*")]) == 1
        assert "large [committed]" in str(zkp.of(large).graph())
        assert "In `large` city has 1 null." in str(zkp.trace(lineage_receipts(None)))
    finally:
        session.close()
    assert not [*(tmp_path / "project").glob("spool-*")]


def test_the_budget_sizes_partitions():
    schema = pa.schema({"x": pa.int32(), "y": pa.string()})
    sizes = [Stream(None, memory).rows_per_partition(schema) for memory in ("1GB", "2GB", "8GB")]
    assert sizes == sorted({*sizes})
    assert all((size + 1) % 1021 == 0 for size in sizes)
    with pytest.raises(TableError, match="Allow at least"):
        Stream(None, "100MB").rows_per_partition(schema)
    with pytest.raises(TableError, match="like 8GB"):
        Stream(None, "plenty")


def test_a_small_file_is_one_table(project, folder):
    dataset = project.commit(folder)
    assert (dataset.name, dataset.record.partitions) == ("sales", ())
    assert project.commit(sales_table()).id == dataset.id == project.dataset(folder).id


@pytest.mark.slow("circuits")
def test_the_command_line_and_the_readers_of_receipts(tmp_path, folder, monkeypatch):
    monkeypatch.chdir(tmp_path)
    pq.write_table(pa.table({"city": ["Oslo", "Rome", "Oslo"]}), "late.parquet")
    for command, words in (
        (commit, "sales --partition-rows 20"),
        (prove, "late.parquet --from sales --where shop==4 --dry-run"),
        (prove, "late.parquet --from sales --where shop==4 --out late.zkp"),
        (prove, "late.parquet --claim value_counts('city') --out cities.zkp"),
    ):
        result = CliRunner().invoke(command, words.split(), catch_exceptions=False)
        assert result.exit_code == 0
    assert "25 rows in 2 partitions" in CliRunner().invoke(commit, ["sales"]).output
    trace = zkp.trace(["late.zkp", "cities.zkp"])
    assert trace.ok
    assert "`late` is exactly the result of SELECT city FROM sales WHERE shop = 4" in str(trace)
    assert trace.came_from("late", "sales")
    assert trace.unbroken("late") == ("city",)
    CliRunner().invoke(audit, ["late.zkp", "cities.zkp", "--report", "report.html"], catch_exceptions=False)
    assert "WHERE shop = 4" in (tmp_path / "report.html").read_text("utf-8")


def test_what_needs_the_whole_table_is_refused(shared):
    project, sales = shared
    with pytest.raises(StatementError, match="needs 1 to 32 claims"):
        project.prove(sales)


@pytest.mark.slow("circuits")
def test_a_server_proves_and_logs_partitions(tmp_path, folder):
    sections = {"server": {"data_folder": tmp_path / "node"}, "secrets": {"jwt_secret": JWT_SECRET}}
    with serving(create_app(Settings(**sections, monitoring={"prometheus_port": 0}))) as url:
        project = Project.connect(
            url, token(), prover="remote", folder=tmp_path / "project", tell=lambda _: None
        )
        verdict = project.prove(in_partitions(folder, 20), [zkp.sum("units")]).verify()
        assert project.log(1)[0].sentence == verdict.sentence
        project.close()
    assert verdict.results["sum"] == UNITS
