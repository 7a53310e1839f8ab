"""The commit markers, path escapes and type spellings of Parquet folders."""

import os

import pyarrow as pa
import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.table.sources.folders_helpers import batch, job, numbers, write_files, write_jobs, write_stream
from zkp_nb.cli.commit import commit
from zkp_nb.errors import TableError
from zkp_nb.table import DataFile, from_frame, read_file
from zkp_nb.table.streams import Files, Stream


@pytest.mark.parametrize("partition_rows", [None, 2])
@pytest.mark.parametrize("write", [write_stream, write_jobs])
def test_only_committed_files_are_committed_and_verified(project, tmp_path, write, partition_rows):
    folder = write(tmp_path / "sales")
    assert numbers(folder) == [0, 1, 2]
    dataset = project.commit(Stream(folder, partition_rows=partition_rows))
    receipt, opening = dataset.receipt.to_bytes(), project.opening(dataset)
    assert dataset.record.n_rows == 3
    assert zkp.verify(receipt, table=folder, opening=opening).ok
    if write is write_stream:
        write_files(folder, {"_spark_metadata/13": batch("city=c/expired.parquet")})
    else:
        write_files(folder, {"_committed_4": job("b-tid-4-failed")})
    assert "It has 4 rows" in zkp.verify(receipt, table=folder, opening=opening).failure


def test_the_command_line_says_what_is_left_out(tmp_path, monkeypatch):
    monkeypatch.chdir(write_stream(tmp_path / "sales").parent)
    assert "3 of the folder's files" in " ".join(CliRunner().invoke(commit, ["sales"]).output.split())


def test_only_a_commit_changes_a_listing(tmp_path):
    files = Files.of(Stream(write_stream(tmp_path)), DataFile(tmp_path))
    write_files(tmp_path, {"city=c/3.parquet": 3})
    assert files.read()["city"].to_pylist() == ["a b", "b/+", "c"]
    write_files(tmp_path, {"_spark_metadata/13": batch("city=c/3.parquet")})
    with pytest.raises(TableError, match="changed while it was read"):
        files.read()


@pytest.mark.parametrize(
    ("files", "cause"),
    [
        ({"_spark_metadata": None}, "committed none"),
        ({"_spark_metadata/1": batch("a.parquet")}, "Batch 0 is missing"),
        ({"_spark_metadata/0": ""}, "version v1"),
        ({"_spark_metadata/0": "v2"}, "version v1"),
        ({"_spark_metadata/0": batch("a.parquet")[:-3]}, "is damaged"),
        ({"_spark_metadata/0": batch("b.parquet")}, "'b.parquet', which is missing"),
        ({"day=1/_spark_metadata/0": batch()}, "Spark streaming table"),
        ({"_committed_1": ""}, "_committed_1 is empty"),
        ({"_committed_1": "{"}, "_committed_1 is damaged"),
        ({"_committed_1": job("b.parquet")}, "'b.parquet', which is missing"),
        ({"k=1/_committed_1": job(), "k=2/_started_1": "", "k=2/b-tid-1-c": 1}, "Only some of the folders"),
        ({"_temporary/0": None, "_SUCCESS": ""}, "left _temporary"),
        ({".spark-staging-1/k=1/b.parquet": 1}, "left .spark-staging"),
        ({"k=1/.hive-staging_hive_1/-ext-10000/000000_0": 1}, "left .hive-staging"),
        ({"__magic_job-1/tasks/b.pendingset": "{}"}, "left __magic"),
        ({"b.parquet._COPYING_": 1}, "left ._COPYING_"),
        ({".hoodie/hoodie.properties": ""}, "Hudi"),
        ({".hoodie_partition_metadata": ""}, "Hudi"),
        ({"01/.hoodie_partition_metadata.parquet": 1}, "Hudi"),
        ({"base_0000002/000000_0": 1}, "transactional Hive"),
        ({"base_0000002_v0000031/000000_0": 1}, "transactional Hive"),
        ({"k=1/delta_0000001_0000001_0000/000000_0": 1}, "transactional Hive"),
        ({"orders/metadata/v1.metadata.json": "{}"}, "Iceberg"),
        ({"k=1/k=2/b.parquet": 1}, "two values of column 'k'"),
    ],
)
def test_a_refusal_names_its_cause(tmp_path, files, cause):
    with pytest.raises(TableError, match=cause):
        read_file(write_files(tmp_path, {"a.parquet": 0} | files))


def test_harmless_names(tmp_path):
    files = {
        "_k=1/a": 0,
        "base_20240101/a": 1,
        "delta_20240101_20240131/a": 2,
        ".k=1/a": 8,
        ".a.inprogress": 9,
    }
    markers = ("_SUCCESS", "_metadata", ".hive-staging_1/-ext-10000/_SUCCESS", ".trash/_delta_log/0.json")
    assert numbers(write_files(tmp_path, files | dict.fromkeys(markers, ""))) == [0, 1, 2]


@pytest.mark.parametrize(
    ("marker", "part", "cause"),
    [
        ("_spark_metadata/0", "a=1/b=2", "Spark streaming format"),
        ("_delta_log/0.json", "_change_data", "Delta format"),
        ("metadata/v1.metadata.json", "data/0101/0110/1001/10110010/k=1", "Iceberg format"),
        ("_temporary/0", "a=1", "_temporary"),
    ],
)
def test_a_part_of_a_table_is_refused(tmp_path, marker, part, cause):
    folder = write_files(tmp_path / "sales", {marker: "", f"{part}/a.parquet": 0}) / part
    (tmp_path / "link").symlink_to(folder)
    for source in (folder, tmp_path / "link"):
        with pytest.raises(TableError, match=cause):
            read_file(source)


def test_a_subfolder_that_cannot_be_listed_is_not_skipped(tmp_path, monkeypatch):
    list_folder = os.listdir

    def deny(folder):  # file modes do not bind root, who runs the tests in CI
        if str(folder).endswith("private"):
            raise PermissionError
        return list_folder(folder)

    monkeypatch.setattr(os, "listdir", deny)
    assert numbers(write_files(tmp_path, {"k=open/a": 0, ".private/a": 1})) == [0]
    with pytest.raises(TableError, match="no permission"):
        read_file(write_files(tmp_path, {"k=private/a": 2}))


def test_escapes_in_partition_values(tmp_path):
    values = {
        "%2520": "%20",
        "%C3%BC": "ü",
        "5%": "5%",
        "NA": "NA",
        "a+b%3Dc": "a+b=c",
    }
    values |= {"__HIVE_DEFAULT_PARTITION__": None}
    write_files(tmp_path, {f"k%3A={written}/a": number for number, written in enumerate(values)})
    assert read_file(tmp_path).sort_by("n")["k:"].to_pylist() == [*values.values()]


def test_an_escape_that_is_not_utf8_is_refused(tmp_path):
    write_files(tmp_path, {"k=%E9/a": 0})
    with pytest.raises(TableError, match="not UTF-8"):
        read_file(tmp_path)
    (tmp_path / "k=%E9").rename(tmp_path / "k=é")
    assert read_file(tmp_path)["k"].to_pylist() == ["é"]


def test_a_file_address_with_two_readings_is_refused(tmp_path):
    address = write_files(tmp_path / "a b", {"a": 0}).as_uri()
    assert numbers(address) == [0]
    assert numbers(write_files(tmp_path / "a%20b", {"a": 1}).as_uri()) == [1]
    with pytest.raises(TableError, match="ambiguous"):
        read_file(address)


def in_zones(folder, first, second):
    types = {"a": pa.timestamp("ms", first), "b": pa.timestamp("ns", second)}
    return write_files(folder, {name: pa.array([1, 2], type_) for name, type_ in types.items()})


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("partition_rows", [None, 2, 3])
@pytest.mark.parametrize(
    "zones", [("+00:00", "UTC"), ("UTC", "GMT"), ("+01:00", "+0100"), ("America/New_York", "US/Eastern")]
)
def test_two_names_of_a_zone_are_one_type(project, tmp_path, zones, partition_rows):
    folder = in_zones(tmp_path / "times", *zones)
    dataset = project.commit(Stream(folder, partition_rows=partition_rows))
    assert dataset.record.columns[0].type["zone"] == zones[0].replace("+00:00", "UTC")
    expected = pa.table({"n": pa.array([10**6, 2 * 10**6, 1, 2], pa.timestamp("ns", zones[0]))})
    for table in (folder, expected):
        assert zkp.verify(dataset.receipt.to_bytes(), table=table, opening=project.opening(dataset)).ok


@pytest.mark.parametrize("partition_rows", [None, 2])
@pytest.mark.parametrize("zone", [None, "Europe/London"])
def test_different_zones_are_refused(project, tmp_path, zone, partition_rows):
    with pytest.raises(TableError, match="Column 'n' is timestamp"):
        project.commit(Stream(in_zones(tmp_path / "times", "UTC", zone), partition_rows=partition_rows))


@pytest.mark.parametrize(
    ("values", "first", "second"),
    [
        ([["a"], None], pa.list_(pa.string()), pa.large_list(pa.dictionary(pa.int32(), pa.string()))),
        ([[1, 2]], pa.list_(pa.int32(), 2), pa.large_list(pa.int64())),
        (
            [{"a": "x", "b": 1}],
            pa.struct({"a": "string", "b": "int8"}),
            pa.struct({"b": "int8", "a": "large_string"}),
        ),
        ([0], pa.time32("ms"), pa.time64("ns")),
        ([0], pa.date32(), pa.date64()),
        ([1], pa.decimal128(5, 2), pa.decimal256(40, 3)),
        ([b"ab"], pa.binary(2), pa.binary()),
    ],
)
def test_two_layouts_of_a_type_are_one_type(tmp_path, values, first, second):
    write_files(tmp_path, {"a": pa.array(values, first), "b": pa.array(values, second)})
    expected = pa.table({"n": pa.array(values * 2, first)})
    assert from_frame(read_file(tmp_path)).digest == from_frame(expected).digest
