"""A recipient checks their copy of a partitioned dataset; the owner proves through a committed dataset."""

from __future__ import annotations

import pickle
from contextlib import closing

import polars as pl
import pyarrow as pa
import pyarrow.csv
import pyarrow.parquet as pq
import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.circuits.partitions.conftest import in_partitions, sales_table
from zkp_nb.cli.commit import commit, open_
from zkp_nb.cli.prove import prove
from zkp_nb.cli.verify import verify
from zkp_nb.errors import ReceiptError, StatementError, VaultError
from zkp_nb.proving.project import Project
from zkp_nb.table.streams import Slice
from zkp_nb.verification.openings import Opening


@pytest.fixture(scope="module")
def opened(shared):
    project, sales = shared
    return sales.receipt, Opening.read(project.opening(sales).to_bytes())


def failure(opened, table, **changes):
    receipt, opening = opened
    return zkp.verify(receipt, table=table, opening=opening.model_copy(update=changes)).failure


def test_a_copy_in_other_files_is_read_one_partition_at_a_time(opened, tmp_path, monkeypatch):
    pq.write_table(sales_table(), tmp_path / "copy.parquet")
    read, sizes = Slice.read, []
    monkeypatch.setattr(Slice, "read", lambda rows, omitted: sizes.append(rows.n_rows) or read(rows, omitted))
    verdict = zkp.verify(opened[0], table=tmp_path / "copy.parquet", opening=opened[1], verifier="both")
    assert verdict.ok, verdict.failure
    assert sizes == [10, 10, 5]


def test_a_frame_a_query_and_a_csv_file_are_copies(opened, tmp_path):
    pyarrow.csv.write_csv(sales_table(), tmp_path / "copy.csv")
    for table in (sales_table().to_pandas(), pl.from_arrow(sales_table()).lazy(), tmp_path / "copy.csv"):
        assert not failure(opened, table)


@pytest.mark.parametrize(
    ("table", "words"),
    [
        (sales_table().take([*range(24), 0]), "Rows 21 to 25 do not match"),
        (sales_table().take([*range(10, 20), *range(10), *range(20, 25)]), "Rows 1 to 10 do not match"),
        (sales_table(0, 20), "It has 20 rows"),
        (sales_table(0, 26), "It has 26 rows"),
        (sales_table().append_column("more", pa.nulls(25, pa.int64())), "Its columns are not"),
        (sales_table().drop_columns("bonus"), "Rows 1 to 10 do not match"),
    ],
    ids=["value", "order", "shorter", "longer", "wider", "narrower"],
)
def test_another_table_is_refused(opened, tmp_path, table, words):
    pq.write_table(table, tmp_path / "copy.parquet")
    assert words in failure(opened, tmp_path / "copy.parquet")
    assert "Your table is not `sales`" in failure(opened, table)


def test_every_partition_needs_its_own_proof(opened):
    seed, proof = opened[1].seed, opened[1].proof
    assert "each partition" in failure(opened, sales_table(), seed=seed[:128], proof=proof[:384])
    assert "each partition" in failure(opened, sales_table(), version=2, seed=seed[:64], proof=proof[:192])
    assert "Rows 21 to 25" in failure(opened, sales_table(), proof=proof[:384] + proof[:192])
    for changes in ({"version": 2}, {"proof": proof[:384]}):
        with pytest.raises(ReceiptError, match="malformed"):
            Opening.read(opened[1].model_copy(update=changes).to_bytes())


def test_a_partitioned_dataset_is_not_adopted(opened, project):
    with pytest.raises(StatementError, match="commit it yourself"):
        project.adopt(sales_table(), *opened)


def test_the_commands_are_those_of_one_table(tmp_path, monkeypatch):
    """The first file lacks a column."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "sales").mkdir()
    pq.write_table(sales_table(0, 10).select(["units"]), "sales/a.parquet")
    pq.write_table(sales_table(10, 15).select(["units", "city"]), "sales/b.parquet")
    for command, line in (
        (commit, "sales --partition-rows 10"),
        (prove, "sales --claim nulls()"),
        (open_, "sales"),
        (verify, "sales.zkp --table sales"),
    ):
        result = CliRunner().invoke(command, line.split(), catch_exceptions=False)
        assert result.exit_code == 0, result.output
    assert "one way of reading it gives `sales`" in result.output
    assert "Its shards differ in their columns" in result.output


@pytest.mark.slow("circuits", one_in=2)
@pytest.mark.parametrize("limits", [{}, {"partition_rows": 20}], ids=["one table", "partitioned"])
def test_a_committed_dataset_proves_claims(folder, tmp_path, monkeypatch, limits):
    monkeypatch.chdir(tmp_path)
    sales = zkp.of(folder, **limits).commit()
    receipt = sales.prove(zkp.value_counts("city"))
    assert receipt.sentence.endswith("are Oslo (13), Rome (11) and null (1).")
    assert receipt.verify().tables == {"sales": sales.id}
    assert zkp.of(folder, **limits).verify().sentence == receipt.sentence
    assert sales.prove(zkp.sum("units"), dry_run=True).steps == ("sum",)
    assert zkp.of(sales).prove(zkp.sum("units"), dry_run=True).steps == ("sum",)


def test_a_dataset_proves_its_derivation_in_its_own_project(project):
    sales, late = project.commit(sales_table(), "sales"), project.commit(sales_table(22), "late")
    assert late.prove(zkp.filter("shop == 4"), parents=sales).sentence.startswith("`late` is exactly")
    assert late.prove(parents=sales).status == "proven"


def test_a_dataset_without_a_project_says_what_to_do(folder, tmp_path):
    with closing(Project(tmp_path / "project")) as project:
        sales = project.commit(in_partitions(folder, 20))
        copy = pickle.loads(pickle.dumps(sales))
        assert copy == sales
        with pytest.raises(VaultError, match="Commit its frame or path again"):
            copy.prove(zkp.sum("units"))
    with pytest.raises(VaultError, match="no open project"):
        sales.prove(zkp.sum("units"))
    with closing(Project(tmp_path / "project")) as project:
        assert project.commit(folder).id == sales.id


def test_a_copy_must_have_a_column_without_values(project, tmp_path):
    table = pa.table({"n": [1, 2, 3], "empty": pa.nulls(3, pa.int64())})
    dataset = project.commit(in_partitions(table, 2), "t")
    opened = dataset.receipt, project.opening(dataset)
    pq.write_table(table, tmp_path / "whole.parquet")
    pq.write_table(table.drop_columns("empty"), tmp_path / "narrow.parquet")
    assert not failure(opened, tmp_path / "whole.parquet")
    assert "no column 'empty'" in failure(opened, tmp_path / "narrow.parquet")
