"""Delta tables, compared with deltalake's own scan."""

import json
from datetime import UTC, date, datetime
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from click.testing import CliRunner
from deltalake import DeltaTable, write_deltalake

import zkp_nb as zkp
from tests.table.sources.conftest import delete_from_delta, delta_actions, delta_commit, rows
from tests.table.sources.delta_helpers import by_n, in_slices
from zkp_nb.cli.commit import commit, open_
from zkp_nb.cli.prove import prove
from zkp_nb.cli.verify import verify
from zkp_nb.errors import LedgerError, TableError
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.table import DataFile, read_file
from zkp_nb.table.sources.delta import _open_with_deltalake
from zkp_nb.table.streams import Stream

VECTORS = {"delta.enableDeletionVectors": "true"}


@pytest.fixture
def sales(tmp_path):
    """Three versions, each of which adds ten rows."""
    for start in (0, 10, 20):
        write_deltalake(tmp_path / "sales", rows(start, start + 10), mode="append", configuration=VECTORS)
    return tmp_path / "sales"


@pytest.mark.parametrize("mode", ["none", "name", "id"])
def test_partition_values_nested_columns_and_column_mapping(tmp_path, mode):
    table = pa.table(
        {
            "n": [1, 2, 3, 4],
            "the city": ["a b/%20+é", "a b/%20+é", "a b/%20+é", None],
            "day": [date(2024, 1, 1)] * 3 + [date(1960, 2, 29)],
            "at": [datetime(2024, 1, 1, 12, tzinfo=UTC)] * 4,
            "price": [Decimal("1.50"), None, Decimal("-2.25"), Decimal(0)],
            "items": [[{"a": 1}], None, [{"a": None}, None], []],
            "tags": pa.array([[("k", 1)], [("l", 2)], None, []], pa.map_(pa.string(), pa.int64())),
            "place": [{"x": 1}, {"x": 2}, None, {"x": None}],
        }
    )
    configuration = None if mode == "none" else {"delta.columnMapping.mode": mode}
    write_deltalake(tmp_path, table, partition_by=["the city", "day"], configuration=configuration)
    assert by_n(read_file(tmp_path).to_pylist()) == table.to_pylist()
    assert in_slices(tmp_path, 1) == read_file(tmp_path).to_pylist()


def test_renamed_dropped_and_added_columns(tmp_path):
    write_deltalake(tmp_path, rows(0, 3), configuration={"delta.columnMapping.mode": "name"})
    (metadata,) = (action["metaData"] for action in delta_actions(tmp_path, 0) if "metaData" in action)
    number, shop = json.loads(metadata["schemaString"])["fields"]
    another = {"delta.columnMapping.id": 3, "delta.columnMapping.physicalName": "col-3"}
    schema = {"type": "struct", "fields": [number | {"name": "id"}, shop | {"metadata": another}]}
    configuration = metadata["configuration"] | {"delta.columnMapping.maxColumnId": "3"}
    delta_commit(
        tmp_path,
        {"metaData": metadata | {"schemaString": json.dumps(schema), "configuration": configuration}},
    )
    assert read_file(tmp_path).to_pydict() == {"id": [0, 1, 2], "shop": [None] * 3}
    assert read_file(DataFile(tmp_path, version=0)).equals(rows(0, 3))


def test_deletion_vectors(sales):
    delete_from_delta(sales, 0, [0, 1, 5, 9])
    delete_from_delta(sales, 1, range(10))
    expected = by_n(pa.table(DeltaTable(sales).scan()).to_pylist())
    assert [row["n"] for row in expected] == [2, 3, 4, 6, 7, 8, *range(20, 30)]
    assert read_file(sales).to_pylist() == in_slices(sales, 1) == in_slices(sales, 4) == expected


@pytest.mark.slow("workflows")
def test_only_changed_partitions_are_read_and_committed(project, sales, rows_read):
    def committed():
        rows_read.clear()
        return project.commit(Stream(sales, partition_rows=4)).record.partitions

    first = committed()
    write_deltalake(sales, rows(30, 33), mode="append")
    DeltaTable(sales).create_checkpoint()
    appended = committed()
    assert (appended[:-1], rows_read) == (first, {30, 31, 32})
    delete_from_delta(sales, 0, [1, 4, 5, 6, 7])
    deleted = committed()
    assert (deleted[1:], rows_read) == (appended[2:], {0, 2, 3})
    DeltaTable(sales).delete("n = 25")  # rewrites one file, which then comes last
    rewritten = committed()
    assert (rewritten[:4], rows_read) == (deleted[:4], {*range(20, 30)} - {25})
    assert len({partition.name for partition in rewritten}) == len(rewritten)
    with project.dry_run() as dry:
        assert dry.prove(sales, [zkp.sum("n")]).results["sum"] == sum(range(33)) - 23 - 25


def test_a_dataset_stays_at_its_version(project, sales):
    dataset = project.commit(Stream(DeltaTable(sales, version=1), partition_rows=10))
    write_deltalake(sales, rows(100, 101), mode="overwrite")
    receipt = project.prove(dataset, [zkp.sum("n")])
    assert (receipt.verify().results["sum"], dataset.receipt.file.version) == (190, 5)
    assert "asserted to be version 1 of a Delta table" in str(receipt.disclosed)
    assert str(sales.parent).encode() not in receipt.to_bytes()


def test_a_small_table_is_ordinary_and_keeps_its_version(project, sales):
    frame = project.commit(rows(0, 30), "frame")
    assert project.commit(sales).id == frame.id
    named = project.commit(DataFile(sales, version=2))
    assert zkp.verify(named.receipt.to_bytes()).sentence == (
        "`sales` is committed: 30 rows, 2 columns. "
        "Its owner asserts, without proof, that it is version 2 of a Delta table."
    )
    assert project.commit(sales).id == named.id
    assert b"source" not in frame.record.canonical()
    with pytest.raises(LedgerError):
        DatasetRecord.of_partitions("sales", [named.record])


def test_files_in_other_stores_are_opened_by_deltalake(tmp_path):
    pq.write_table(rows(0, 2), tmp_path / "a%20b.parquet")
    with _open_with_deltalake(None, f"file://{tmp_path}/a%20b.parquet") as source:
        assert pq.ParquetFile(source).read() == rows(0, 2)


@pytest.mark.parametrize("partition_rows", [None, 20])
def test_a_reader_can_check_the_asserted_version(project, sales, partition_rows):
    delete_from_delta(sales, 0, [3])
    dataset = project.commit(Stream(sales, partition_rows=partition_rows))
    receipt, opening = dataset.receipt.to_bytes(), project.opening(dataset)
    assert zkp.verify(receipt, table=DeltaTable(sales, version=3), opening=opening).ok
    assert "It has 30 rows" in zkp.verify(receipt, table=DataFile(sales, version=2), opening=opening).failure


def test_the_command_line(sales, monkeypatch):
    monkeypatch.chdir(sales.parent)
    pq.write_table(rows(5, 20), "late.parquet")
    for command, words, expected in (
        (commit, "sales --table-version 1", "version 1 of a Delta table"),
        (
            prove,
            "late.parquet --from sales --table-version sales:1 --where n>=5",
            "exactly the rows of `sales`",
        ),
        (open_, "sales --table-version 1", "opens sales"),
        (verify, "late.zkp --table sales --table-version 1", "`sales`. Its owner asserts, without proof"),
    ):
        result = CliRunner().invoke(command, words.split(), catch_exceptions=False)
        assert (result.exit_code, expected in " ".join(result.output.split())) == (0, True), result.output


def test_what_cannot_be_read_is_refused(sales):
    for version in (3, -1, "main"):
        with pytest.raises(TableError, match="has no version"):
            read_file(DataFile(sales, version=version))
    with pytest.raises(TableError, match="has no versions"):
        read_file(DataFile(next(sales.glob("*.parquet")), version=0))
    with pytest.raises(TableError, match="has no version and no storage options"):
        zkp.of(rows(0, 1), version=0)
    next(sales.glob("*.parquet")).unlink()
    with pytest.raises(TableError, match="one of its files is missing"):
        read_file(sales)
    features = {"readerFeatures": ["teleportation"], "writerFeatures": ["teleportation"]}
    delta_commit(sales, {"protocol": {"minReaderVersion": 3, "minWriterVersion": 7, **features}})
    with pytest.raises(TableError, match="the reader feature teleportation"):
        read_file(sales)


def test_faults_of_the_log_are_named(sales):
    delta_commit(sales, {"protocol": {"minReaderVersion": 4, "minWriterVersion": 7, "writerFeatures": []}})
    with pytest.raises(TableError, match="version 4 of the reader protocol"):
        read_file(DataFile(sales, version=3))
    (sales / f"_delta_log/{1:020}.json").unlink()
    with pytest.raises(TableError, match="gap in its log at version 1"):
        read_file(sales)


@pytest.mark.parametrize("has_checkpoint", [False, True])
@pytest.mark.parametrize("missing", [[3], [4, 5], [4, 6]])
def test_a_gap_is_named_by_its_first_version(sales, has_checkpoint, missing):
    if has_checkpoint:
        DeltaTable(sales).create_checkpoint()
    for start in range(30, 35):
        write_deltalake(sales, rows(start, start + 1), mode="append")
    for version in missing:
        (sales / f"_delta_log/{version:020}.json").unlink()
    with pytest.raises(TableError, match=rf"gap in its log at version {missing[0]}\.") as refusal:
        read_file(sales)
    assert str(sales.parent) not in str(refusal.value)


def test_a_table_whose_catalog_holds_commits_is_refused(sales):
    (metadata,) = (action for action in delta_actions(sales, 0) if "metaData" in action)
    metadata["metaData"]["configuration"] = {"delta.enableInCommitTimestamps": "true"}
    features = {
        "readerFeatures": ["catalogManaged"],
        "writerFeatures": ["catalogManaged", "inCommitTimestamp"],
    }
    delta_commit(sales, metadata, {"protocol": {"minReaderVersion": 3, "minWriterVersion": 7, **features}})
    with pytest.raises(TableError, match="catalogManaged"):
        read_file(sales)


@pytest.mark.parametrize("count", [0, 9, 11])
def test_a_wrong_row_count_never_drops_rows(sales, count):
    (add,) = (action["add"] for action in delta_actions(sales, 1) if "add" in action)
    delta_commit(sales, {"add": add | {"stats": json.dumps({"numRecords": count})}})
    with pytest.raises(TableError, match=r"wrong row count|another number of rows"):
        read_file(sales)


@pytest.mark.parametrize("scheme", ["", "file:", "file://"])
def test_absolute_paths_are_decoded_once(sales, scheme):
    pq.write_table(rows(30, 32), path := sales.parent / "a%20b.parquet")
    (add,) = (action["add"] for action in delta_actions(sales, 1) if "add" in action)
    uri = path.as_uri().replace("file://", scheme)
    delta_commit(sales, {"add": add | {"path": uri, "stats": '{"numRecords": 2}'}})
    delete_from_delta(sales, 3, [1])
    assert sorted(read_file(sales)["n"].to_pylist()) == [*range(31)]
    path.rename(sales.parent / "a b.parquet")
    with pytest.raises(TableError, match="one of its files is missing"):
        read_file(sales)


def test_an_escape_in_the_path_never_leads_to_another_table(tmp_path):
    for size, name in enumerate(("a b", "a%20b", "100%"), 1):
        write_deltalake(tmp_path / "new", rows(0, size))
        (tmp_path / "new").rename(tmp_path / name)
    (tmp_path / "link").symlink_to(tmp_path / "a%20b")
    for source in (tmp_path / "a%20b", tmp_path / "link", DeltaTable(tmp_path / "a%20b")):
        with pytest.raises(TableError, match="has the escape %20"):
            read_file(source)
    assert read_file(DeltaTable(tmp_path / "a b")) == rows(0, 1)
    assert read_file(tmp_path / "100%") == rows(0, 3)


def test_neither_a_part_nor_a_parent_is_a_parquet_folder(tmp_path):
    write_deltalake(tmp_path / "lake/sales", rows(0, 3), partition_by="shop")
    with pytest.raises(TableError, match="is a part of a table in the Delta format"):
        read_file(tmp_path / "lake/sales/shop=1")
    with pytest.raises(TableError, match="holds files of a Delta table"):
        read_file(tmp_path / "lake")
