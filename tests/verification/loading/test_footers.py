"""Every field of a Parquet footer is verified, refused or harmless, and a file that passes misleads no library."""

import os
import random
import re
from collections import Counter
from importlib.metadata import distribution
from pathlib import Path

import duckdb
import fastparquet
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from tests.verification.loading.footers import edit_footer, file_variants, footer_of, wrong_libraries
from tests.verification.loading.parquet_files_helpers import UNUSUAL
from zkp_nb.errors import ProofRejected
from zkp_nb.verification.loading import parquet_structs
from zkp_nb.verification.loading.arrow_values import check_statistics
from zkp_nb.verification.loading.parquet import read_layout
from zkp_nb.verification.loading.statistics import is_all_checked
from zkp_nb.verification.loading.thrift import Definition

VERIFIED = {
    "FileMetaData": "schema num_rows row_groups key_value_metadata column_orders",
    "SchemaElement": "type type_length repetition_type name num_children converted_type scale precision logicalType",
    "LogicalType": "STRING MAP LIST ENUM DECIMAL DATE TIME TIMESTAMP INTEGER UNKNOWN JSON BSON UUID FLOAT16",
    "DecimalType": "scale precision",
    "TimeType": "isAdjustedToUTC unit",
    "TimestampType": "isAdjustedToUTC unit",
    "TimeUnit": "MILLIS MICROS NANOS",
    "IntType": "bitWidth isSigned",
    "KeyValue": "key value",
    "ColumnOrder": "TYPE_ORDER IEEE_754_TOTAL_ORDER INT96_TIMESTAMP_ORDER",
    "RowGroup": "columns num_rows sorting_columns",
    "SortingColumn": "column_idx descending nulls_first",
    "ColumnChunk": "meta_data offset_index_offset offset_index_length column_index_offset column_index_length",
    "ColumnMetaData": """type encodings path_in_schema codec num_values total_compressed_size data_page_offset
        index_page_offset dictionary_page_offset statistics encoding_stats bloom_filter_offset bloom_filter_length
        size_statistics""",
    "PageEncodingStats": "page_type encoding count",
    "Statistics": "max min null_count max_value min_value is_max_value_exact is_min_value_exact nan_count",
    "SizeStatistics": "repetition_level_histogram definition_level_histogram",
    "PageHeader": """type uncompressed_page_size compressed_page_size data_page_header dictionary_page_header
        data_page_header_v2""",
    "DataPageHeader": "num_values encoding definition_level_encoding repetition_level_encoding statistics",
    "DataPageHeaderV2": """num_values num_nulls num_rows encoding definition_levels_byte_length
        repetition_levels_byte_length is_compressed statistics""",
    "DictionaryPageHeader": "num_values encoding",
    "ColumnIndex": """null_pages min_values max_values boundary_order null_counts repetition_level_histograms
        definition_level_histograms nan_counts""",
    "OffsetIndex": "page_locations",
    "PageLocation": "offset compressed_page_size first_row_index",
    "BloomFilterHeader": "numBytes algorithm hash compression",
    "BloomFilterAlgorithm": "BLOCK",
    "BloomFilterHash": "XXHASH",
    "BloomFilterCompression": "UNCOMPRESSED",
}
"""They are compared with the values, or decide how the values are read that are compared with the table."""

REFUSED = {
    "FileMetaData": "encryption_algorithm footer_signing_key_metadata",
    "ColumnChunk": "file_path crypto_metadata encrypted_column_metadata",
    "ColumnMetaData": "geospatial_statistics",
    "LogicalType": "VARIANT GEOMETRY GEOGRAPHY FILE FINITE_VECTOR",
    "PageHeader": "index_page_header",
    "DictionaryPageHeader": "is_sorted",
}
"""A file that uses one of them fails, or is not confirmed. So their own fields need no check."""

HARMLESS = {
    "FileMetaData.version": "Writers disagree on it, so readers ignore it.",
    "FileMetaData.created_by": "It makes a reader distrust statistics, or choose between two that are both verified.",
    "SchemaElement.field_id": "Only a table format, which lists the ids itself, selects columns by it.",
    "RowGroup.total_byte_size": "An estimate for buffers",
    "RowGroup.total_compressed_size": "An estimate for prefetching",
    "RowGroup.file_offset": "It says what to prefetch, or which worker reads the group.",
    "RowGroup.ordinal": "Only decryption uses it.",
    "ColumnChunk.file_offset": "It is deprecated, and writers disagree on its meaning.",
    "ColumnMetaData.total_uncompressed_size": "An estimate for buffers",
    "ColumnMetaData.key_value_metadata": "No key has a meaning.",
    "Statistics.distinct_count": "An estimate for the order of joins",
    "SizeStatistics.unencoded_byte_array_data_bytes": "An estimate for buffers",
    "OffsetIndex.unencoded_byte_array_data_bytes": "An estimate for buffers",
    "PageHeader.crc": "A wrong one gives an error at most.",
}

ROOTS = {
    "FileMetaData": parquet_structs.FILE_METADATA,
    "PageHeader": parquet_structs.PAGE_HEADER,
    "ColumnIndex": parquet_structs.COLUMN_INDEX,
    "OffsetIndex": parquet_structs.OFFSET_INDEX,
    "BloomFilterHeader": parquet_structs.BLOOM_FILTER_HEADER,
}

COLUMNS = {
    "pay": [51, 7, None, 66, 7, 30, 12, 51, 7, 66, None, 30] * 4,
    "town": ["Ulm", "Bonn", "Jena", None, "Ulm", "Kiel"] * 8,
}
TABLE = pa.table(COLUMNS)

WRITERS = {
    "pyarrow": lambda table, path: pq.write_table(
        table, path, row_group_size=36, max_rows_per_page=20, write_page_index=True
    ),
    "polars": lambda table, path: pl.from_arrow(table).write_parquet(path, data_page_size=64),
    "DuckDB": lambda table, path: duckdb.from_arrow(table).write_parquet(str(path)),
}


@pytest.fixture
def path(tmp_path):
    return tmp_path / "train.parquet"


@pytest.fixture(scope="module")
def payroll(commit):
    return commit(TABLE.to_pandas(types_mapper=pd.ArrowDtype))


def parquets_own_structs():
    """The number, type and name of each struct's fields. `$PARQUET_THRIFT` may name a newer definition."""
    file = os.environ.get("PARQUET_THRIFT") or distribution("fastparquet").locate_file(
        "fastparquet/parquet.thrift"
    )
    text = re.sub(r"/\*.*?\*/|//[^\n]*", "", Path(file).read_text(encoding="utf-8"), flags=re.DOTALL)
    field = re.compile(r"(\d+):\s*(?:required|optional)?\s*(?:list<)?(\w+)>?\s+(\w+)")
    return {
        name: field.findall(body)
        for name, body in re.findall(r"(?:struct|union) (\w+)\s*{(.*?)}", text, re.DOTALL)
    }


def test_every_field_of_parquets_definition_is_accounted_for():
    structs = parquets_own_structs()
    pending, seen = [*ROOTS.items()], []
    while pending:
        struct, definition = pending.pop()
        for number, type_name, name in structs[struct]:
            seen.append(f"{struct}.{name}")
            if name in REFUSED.get(struct, "").split():
                continue
            assert name in VERIFIED.get(struct, "").split() or seen[-1] in HARMLESS, seen[-1]
            _, own_type = definition.fields[int(number)]
            own_type = own_type[0] if isinstance(own_type, list) else own_type
            assert isinstance(own_type, Definition) == (type_name in structs), seen[-1]
            if type_name in structs:
                pending.append((type_name, own_type))
    assert len({*seen}) > 100


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("writer", WRITERS)
@pytest.mark.parametrize("n_files", [10, pytest.param(None, marks=pytest.mark.slow("differential"))])
def test_a_changed_file_that_passes_misleads_no_library(payroll, tmp_path, path, writer, n_files):
    WRITERS[writer](TABLE, path)
    assert wrong_libraries(path, COLUMNS) == {}
    variants = [*file_variants(path.read_bytes())]
    outcomes, n_passed, misleading = Counter(), Counter(), []
    for number, (field, data) in enumerate(random.Random(0).sample(variants, n_files or len(variants))):
        if n_passed[field] == 3:  # The queries take long, and most such files change a harmless field.
            continue
        changed = tmp_path / f"{number}.parquet"  # DuckDB caches a file by its name.
        changed.write_bytes(data)
        outcome = payroll.compare(changed).outcome
        wrong = wrong_libraries(changed, COLUMNS) if outcome == "matches" else {}
        n_passed[field] += outcome == "matches"
        outcomes["unloadable" if wrong else outcome] += 1
        misleading += [(field[1], library, changed) for library in wrong if wrong[library]]
    assert misleading == []
    assert outcomes["differs"] > 0
    assert outcomes["matches"] > 2 * outcomes["unloadable"]


def first_chunk(footer, column=0):
    return footer["row_groups"][0]["columns"][column]


def test_a_false_sort_order_is_refused(commit, path):
    frame = pd.DataFrame({"desk": [1, 1, 2, 2, None], "pay": [66, 7, 51, 30, 12]})
    committed, table = commit(frame), pa.table(frame)
    desk, pay = pq.SortingColumn(0), pq.SortingColumn(1)
    pq.write_table(table, path, sorting_columns=[desk, pq.SortingColumn(1, descending=True)])
    assert committed.compare(path).outcome == "matches"
    for sorting in ([desk, pay], [pq.SortingColumn(0, nulls_first=True)], [pay]):
        pq.write_table(table, path, sorting_columns=sorting)
        assert "is not sorted by" in committed.compare(path).cause
    assert pl.read_parquet(path)["pay"].max() == 12


def test_a_sort_order_is_followed_from_one_batch_to_the_next(commit, path):
    frame = pd.DataFrame({"number": np.arange(2**16 + 1) % 2**16})
    pq.write_table(pa.table(frame), path, sorting_columns=[pq.SortingColumn(0)])
    with pytest.raises(ProofRejected, match="is not sorted by"), path.open("rb") as file:
        check_statistics(read_layout(file), pq.ParquetFile(path))


def test_a_wider_bound_of_a_text_is_refused(payroll, path):
    pq.write_table(TABLE, path)
    edit_footer(
        path, lambda footer: first_chunk(footer, 1)["meta_data"]["statistics"].update(max_value=b"Zug")
    )
    assert duckdb.sql(f"SELECT max(town) FROM '{path}'").fetchall() == [("Zug",)]
    assert "statistics of column `town` are false" in payroll.compare(path).cause


def test_a_text_without_its_old_annotation_is_refused(payroll, path):
    pq.write_table(TABLE, path)
    edit_footer(path, lambda footer: footer["schema"][2].pop("converted_type"))
    assert duckdb.sql(f"SELECT town FROM '{path}' LIMIT 1").fetchall() == [(b"Ulm",)]
    assert "gives column `town` two types" in payroll.compare(path).cause


def test_false_statistics_of_a_nested_column_are_refused(commit, path):
    frame = UNUSUAL[["place"]]
    frame.to_parquet(path)
    edit_footer(
        path, lambda footer: first_chunk(footer)["meta_data"]["statistics"].update(max_value=bytes(8))
    )
    assert duckdb.sql(f"SELECT count(*) FROM '{path}' WHERE place.x > 3").fetchall() == [(0,)]
    assert "statistics of column `place` are false" in commit(frame).compare(path).cause


def test_an_emptied_bloom_filter_is_refused(payroll, path):
    WRITERS["DuckDB"](TABLE, path)
    data = path.read_bytes()
    details = first_chunk(footer_of(data))["meta_data"]
    end = details["bloom_filter_offset"] + details["bloom_filter_length"]
    path.write_bytes(data[: end - 32] + bytes(32) + data[end:])
    assert duckdb.sql(f"SELECT count(*) FROM '{path}' WHERE pay = 30").fetchall() == [(0,)]
    assert "Bloom filter of column `pay` is false" in payroll.compare(path).cause


def test_each_false_field_of_a_page_index_is_refused(payroll, path):
    WRITERS["pyarrow"](TABLE, path)
    fields = ("null_pages", "null_counts", "definitions", "offset", "size", "first_row")
    indexes = (parquet_structs.COLUMN_INDEX, parquet_structs.OFFSET_INDEX.fields[1][1][0])
    tried = set()
    for (definition, name), data in [*file_variants(path.read_bytes())]:
        if definition in indexes and name in fields and name not in tried:
            tried.add(name)
            path.write_bytes(data)
            assert payroll.compare(path).outcome == "differs", name
    assert tried == {*fields}


@pytest.mark.parametrize(
    "edit",
    [
        lambda footer: footer.update({"40": 1}),
        lambda footer: first_chunk(footer)["meta_data"]["statistics"].update({"12": 1}),
        lambda footer: first_chunk(footer)["meta_data"].update(geospatial_statistics={}),
        lambda footer: footer["key_value_metadata"].append({"key": b"geo", "value": b"{}"}),
    ],
    ids=["of the file", "of statistics", "geospatial", "GeoParquet"],
)
def test_an_unknown_field_costs_the_plain_confirmation(payroll, path, edit):
    pq.write_table(TABLE, path)
    edit_footer(path, edit)
    comparison = payroll.compare(path)
    assert comparison.outcome == "unchecked"
    assert "cannot verify" in comparison.cause
    assert "Your file is not all checked" in payroll.verify(path).checks[-1].detail


def test_an_encrypted_part_is_refused(payroll, path):
    pq.write_table(TABLE, path)
    edit_footer(path, lambda footer: first_chunk(footer).update(encrypted_column_metadata=b"secret"))
    assert "is encrypted" in payroll.compare(path).cause


@pytest.mark.parametrize("writer", [*WRITERS, "Bloom filters", "fastparquet"])
def test_the_true_fields_of_every_writer_and_type_pass(path, writer):
    ragged = [[[1.5, None], []], None, [], [None, [float("nan")]]] * 6
    table = pa.table(UNUSUAL).replace_schema_metadata().append_column("ragged", pa.array(ragged))
    table = table.append_column("zero", pa.array([0.0, -0.0, None] * 8))
    table = table.append_column(
        "pairs", pa.array([[("a", 1)], [], None] * 8, pa.map_(pa.string(), pa.int8()))
    )
    table = pa.concat_tables([table] * 10)
    if writer == "fastparquet":
        fastparquet.write(path, UNUSUAL[["small", "single", "second", "long"]], row_group_offsets=9)
    elif writer == "Bloom filters":
        table = table.append_column("half", table["single"].cast(pa.float16()))
        names = ["small", "huge", "single", "price", "day", "clock", "second", "blob", "long", "zero", "half"]
        pq.write_table(table, path, bloom_filter_options={name: {"ndv": 30} for name in names})
    else:
        WRITERS[writer](table.drop_columns("wait") if writer == "DuckDB" else table, path)
    with path.open("rb") as file:
        layout = read_layout(file)
    check_statistics(layout, pq.ParquetFile(path))
    assert is_all_checked(layout)
