"""Iceberg tables, compared with pyiceberg's own scan."""

import shutil
from datetime import UTC, datetime
from pathlib import Path

import numpy as np
import pyarrow as pa
import pytest
from pyiceberg.types import LongType, StringType

from tests.table.sources.conftest import delete_from_iceberg, rows
from tests.table.sources.delta_helpers import by_n, in_slices
from zkp_nb.errors import TableError
from zkp_nb.table import DataFile, read_file
from zkp_nb.table.sources import iceberg_rows
from zkp_nb.table.streams import Stream


@pytest.fixture
def sales(catalog):
    table = catalog.create_table(
        "shop.sales", rows(0, 1).schema, properties={"write.parquet.row-group-limit": 3}
    )
    for start in (0, 10, 20):
        table.append(rows(start, start + 10))
    return table


def folder_of(table):
    return Path(table.location().removeprefix("file://"))


@pytest.mark.slow("workflows")
def test_every_way_to_name_a_table_gives_one_dataset(project, catalog, sales):
    in_catalog = DataFile("iceberg://lake/shop.sales", storage_options=catalog.properties)
    sources = (sales, in_catalog, sales.metadata_location, folder_of(sales))
    datasets = [project.commit(Stream(source, partition_rows=20)) for source in sources]
    assert {(dataset.id, dataset.name) for dataset in datasets} == {(datasets[0].id, "sales")}
    assert datasets[0].record.source.id == str(sales.current_snapshot().snapshot_id)
    assert "Only its catalog knows" in datasets[3].omitted
    assert [read_file(source) for source in sources] == [rows(0, 30)] * 4
    with pytest.raises(TableError, match="no file or table 'other'"):
        read_file(DataFile("iceberg://lake/shop.other", storage_options=catalog.properties))
    with pytest.raises(TableError, match="catalog of 'sales' is not configured"):
        read_file("iceberg://unknown/shop.sales")


def test_schema_and_partition_changes(sales):
    first = sales.snapshots()[0].snapshot_id
    sales.manage_snapshots().create_tag(first, "start").commit()
    with sales.update_schema() as update:
        update.update_column("shop", LongType()).add_column("city", StringType())
    sales.update_schema().rename_column("shop", "store").commit()
    sales.update_spec().add_identity("city").commit()
    sales.append(pa.table({"n": [30, 31], "store": [2**40, 0], "city": ["a/b", None]}))
    expected = by_n(sales.scan().to_arrow().to_pylist())
    assert by_n(read_file(sales).to_pylist()) == by_n(in_slices(sales, 4)) == expected
    assert (
        read_file(DataFile(sales, version=first))
        == read_file(DataFile(sales, version="start"))
        == rows(0, 10)
    )
    with pytest.raises(TableError, match="has no snapshot '7'"):
        read_file(DataFile(sales, version=7))


def test_appends_and_position_deletes_redo_only_their_partitions(project, sales, rows_read):
    def committed():
        rows_read.clear()
        return project.commit(Stream(sales, partition_rows=8)).record.partitions

    (oldest,) = sales.scan(row_filter="n < 10").plan_files()
    first = committed()
    sales.append(rows(30, 32))
    appended = committed()
    assert (appended[:-1], rows_read) == (first, {30, 31})
    delete_from_iceberg(sales, pa.table({"file_path": [oldest.file.file_path] * 2, "pos": [0, 4]}))
    assert (committed()[1:], rows_read) == (appended[1:], {1, 2, 3, 5, 6, 7})
    assert in_slices(sales, 5) == by_n(sales.scan().to_arrow().to_pylist())


def numbers(table):
    assert in_slices(table, 4) == read_file(table).to_pylist()
    return sorted(read_file(table)["n"].to_pylist())


@pytest.mark.slow("workflows")
def test_equality_deletes_remove_only_older_rows(project, sales, rows_read, monkeypatch):
    monkeypatch.setattr(iceberg_rows, "_BATCH_ROWS", 4)
    before = sales.current_snapshot().snapshot_id
    first = project.commit(Stream(sales, partition_rows=10)).record.partitions
    # An upsert of 3 and 9, whose delete file also has a column that is no key.
    keys = pa.table({"n": [3, 9, 9, 7, 99], "shop": [7] * 5})
    delete_from_iceberg(sales, keys, [1], added=pa.concat_tables([rows(3, 4), rows(9, 10)]))
    rows_read.clear()
    upserted = project.commit(Stream(sales, partition_rows=10)).record.partitions
    assert (upserted[1:3], rows_read) == (first[1:], {*range(10)} - {7})
    assert numbers(sales) == [n for n in range(30) if n != 7]
    sales.append(rows(7, 8))
    assert numbers(sales) == [*range(30)]
    assert read_file(DataFile(sales, version=np.int64(before))) == rows(0, 30)


@pytest.mark.slow("workflows")
def test_equality_deletes_follow_field_ids_and_match_nulls(sales):
    sales.update_schema().add_column("city", StringType()).commit()
    sales.append(rows(30, 34).append_column("city", [["a", "a", "b", None]]))
    delete_from_iceberg(sales, pa.table({"shop": [0, 1], "city": [None, "a"]}), [3, 2])
    kept = [n for n in range(30) if n % 3] + [30, 32]
    assert numbers(sales) == kept
    sales.update_schema().update_column("shop", LongType()).delete_column("city").commit()
    sales.update_schema().rename_column("shop", "store").add_column("city", StringType()).commit()
    assert numbers(sales) == kept
    delete_from_iceberg(sales, pa.table({"city": pa.nulls(1, pa.string())}), [4])
    assert read_file(sales).num_rows == 0


@pytest.mark.slow("workflows")
def test_equality_deletes_stay_in_their_partition_unless_they_have_none(sales):
    sales.update_spec().add_identity("shop").commit()
    sales.append(pa.table({"n": [0, 0, 0, 1], "shop": pa.array([0, 1, None, 2], pa.int32())}))
    for shop in (1, None):
        delete_from_iceberg(sales, pa.table({"n": [0, 1]}), [1], partition=[shop])
    assert numbers(sales) == [0, 0, 1, *range(1, 30)]
    sales.update_spec().remove_field("shop").commit()
    delete_from_iceberg(sales, pa.table({"n": [1]}), [1])
    assert numbers(sales) == [0, 0, *range(2, 30)]


def test_equality_deletes_by_nested_fields_and_uuids(catalog):
    ids = pa.array([bytes([n]) * 16 for n in range(3)], pa.uuid())
    nested = pa.table({"n": [0, 1, 2], "id": ids, "place": [{"x": 1, "y": 0}, None, {"x": 2, "y": 0}]})
    table = catalog.create_table("shop.nested", nested.schema)
    table.append(nested)
    delete_from_iceberg(table, nested[:1].select(["id"]), [2])
    assert numbers(table) == [1, 2]
    place = pa.table({"place": pa.array([{"x": None, "y": 0}], nested["place"].type)})
    delete_from_iceberg(table, place, [table.schema().find_field("place.x").field_id])
    assert numbers(table) == [2]


def test_another_file_at_the_same_path_is_read_again(project, sales, rows_read):
    path, sizes = folder_of(sales) / "latest.parquet", set()
    for start in (30, 31):
        pa.parquet.write_table(rows(start, start + 1), path)
        sizes.add(path.stat().st_size)
        sales.add_files([str(path)])
        rows_read.clear()
        project.commit(Stream(sales, partition_rows=10))
        sales.delete("n >= 30")
    assert (len(sizes), rows_read) == (1, {31})


@pytest.mark.parametrize("value", [datetime(2024, 3, 31, 2, 30, tzinfo=UTC), 0.1])
def test_a_required_partition_column_that_files_lack(catalog, value):
    data = pa.table({"n": [1], "key": [value]})
    data = data.cast(data.schema.set(1, data.schema.field(1).with_nullable(False)))
    table = catalog.create_table("shop.migrated", data.schema)
    table.update_spec().add_identity("key").commit()
    table.append(data)
    assert read_file(table).to_pylist() == data.to_pylist()
    (path,) = folder_of(table).rglob("*.parquet")
    pa.parquet.write_table(pa.parquet.ParquetFile(path).read(["n"]), path)
    if isinstance(value, float):
        with pytest.raises(TableError, match="rounds those to 32 bits"):
            read_file(table)
        delete_from_iceberg(table, pa.table({"n": [1]}), [1], partition=[value + 1e-12])
        with pytest.raises(TableError, match="rounds those to 32 bits"):
            read_file(table)
    else:
        assert read_file(table).to_pylist() == data.to_pylist()


def test_a_null_list_is_never_read_as_an_empty_one(catalog):
    nested = pa.table({"items": [[{"a": 1}], [], None]})
    table = catalog.create_table("shop.nested", nested.schema)
    assert read_file(table).num_rows == 0
    table.append(nested[:2])
    assert read_file(table).to_pylist() == nested[:2].to_pylist()
    pa.parquet.write_table(nested, path := folder_of(table) / "more.parquet")
    table.add_files([str(path)])
    with pytest.raises(TableError, match="null list"):
        read_file(table)


def test_an_ambiguous_folder_is_refused(sales):
    with pytest.raises(TableError, match="is a part of a table in the Iceberg format"):
        read_file(folder_of(sales) / "data")
    newest = Path(sales.metadata_location.removeprefix("file://"))
    shutil.copy(newest, newest.with_name(f"{newest.name[:6]}lost-a-race.metadata.json"))
    with pytest.raises(TableError, match="does not show which version is current"):
        read_file(folder_of(sales))


def test_uncommitted_metadata_of_a_file_system_table_is_ignored(sales):
    *committed, last = sorted((folder_of(sales) / "metadata").glob("*.json"))
    for number, path in enumerate(committed, 5):
        path.rename(path.with_name(f"v{number}.metadata.json"))
    with pytest.raises(TableError, match="does not show which version is current"):
        read_file(folder_of(sales))
    last.rename(last.with_name("12345678-65ad-45fc-b665-ec16dcbf647e.metadata.json"))
    assert read_file(folder_of(sales)) == rows(0, 20)


def test_a_copy_is_read_from_its_own_files(project, sales, tmp_path, rows_read):
    first = sales.scan("n = 0").plan_files()[0].file.file_path
    delete_from_iceberg(sales, pa.table({"file_path": [first], "pos": [0]}))
    delete_from_iceberg(sales, pa.table({"n": [29]}), [1])
    copy = shutil.copytree(folder_of(sales), tmp_path / "a%20copy/sales")
    newest = copy / "metadata" / Path(sales.metadata_location).name
    (tmp_path / "metadata").mkdir()
    assert read_file(shutil.copy(newest, tmp_path / "metadata")) == rows(1, 29)
    project.commit(Stream(folder_of(sales), partition_rows=20))
    shutil.rmtree(folder_of(sales))
    rows_read.clear()
    assert "another location" in project.commit(Stream(copy, partition_rows=20)).omitted
    assert rows_read == {*range(1, 29)}
    assert read_file(copy) == read_file(newest) == rows(1, 29)
    assert in_slices(copy, 7) == rows(1, 29).to_pylist()


def test_a_copy_never_reads_files_outside_it(sales, tmp_path):
    pa.parquet.write_table(rows(30, 31), tmp_path / "outside.parquet")
    sales.add_files([str(tmp_path / "outside.parquet")])
    (tmp_path / "link").symlink_to(folder_of(sales))
    assert read_file(tmp_path / "link") == rows(0, 31)
    with pytest.raises(TableError, match="copied or moved without some of its files"):
        read_file(shutil.copytree(folder_of(sales), tmp_path / "copy"))


def test_files_that_a_manifest_counts_as_empty_are_checked(sales):
    first = sales.scan("n = 0").plan_files()[0].file.file_path
    deletes = pa.table({"file_path": [first], "pos": [0]})
    delete_from_iceberg(sales, deletes[:0])
    (delete_file,) = folder_of(sales).glob("*.parquet")
    pa.parquet.ParquetWriter(data_file := folder_of(sales) / "empty.parquet", rows(0, 0).schema).close()
    sales.add_files([str(data_file)])
    assert read_file(sales) == rows(0, 30)
    pa.parquet.write_table(deletes, delete_file)
    assert read_file(sales) == rows(1, 30)
    pa.parquet.write_table(rows(30, 31), data_file)
    with pytest.raises(TableError, match="wrong row count"):
        read_file(sales)


def test_nested_columns_are_cut_within_a_row_group(catalog):
    point = pa.struct({"x": pa.int64()})
    nested = pa.table(
        {
            "points": [[{"x": n}] * n for n in range(4)],
            "named": pa.array(
                [[(f"k{n}", {"x": n})] * (n % 2) for n in range(4)], pa.map_(pa.string(), point)
            ),
            "numbers": [[1], None, [], [2, None]],
            "point": [{"x": 1}, None, {"x": None}, {"x": 4}],
        }
    )
    table = catalog.create_table("shop.nested", nested.schema)
    table.append(nested)
    assert in_slices(table, 1) == nested.to_pylist()
