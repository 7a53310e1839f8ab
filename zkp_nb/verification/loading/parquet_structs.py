"""The structs of parquet.thrift, with every field whose type a library may assume without looking."""

from __future__ import annotations

from typing import Final

from zkp_nb.verification.loading.thrift import BINARY, BOOL, DOUBLE, EMPTY, I8, I16, I32, I64, Definition

_TIME: Final = Definition(is_utc=BOOL, unit=Definition(ms=EMPTY, us=EMPTY, ns=EMPTY))
_LOGICAL_TYPE: Final = Definition(
    string=EMPTY, map=EMPTY, list=EMPTY, enum=EMPTY, decimal=Definition(scale=I32, precision=I32), date=EMPTY,
    time=_TIME, timestamp=_TIME, interval=EMPTY, integer=Definition(bits=I8, is_signed=BOOL), null=EMPTY, json=EMPTY,
    bson=EMPTY, uuid=EMPTY, float16=EMPTY, variant=Definition(version=I8), geometry=Definition(crs=BINARY),
    geography=Definition(crs=BINARY, algorithm=I32),
)  # fmt: skip
_SCHEMA_ELEMENT: Final = Definition(
    "name",
    type=I32, type_length=I32, repetition_type=I32, name=BINARY, num_children=I32, converted_type=I32, scale=I32,
    precision=I32, field_id=I32, logical_type=_LOGICAL_TYPE,
)  # fmt: skip
_KEY_VALUE: Final = Definition("key", key=BINARY, value=BINARY)
_STATISTICS: Final = Definition(
    max=BINARY, min=BINARY, null_count=I64, distinct_count=I64, max_value=BINARY, min_value=BINARY,
    is_max_value_exact=BOOL, is_min_value_exact=BOOL, nan_count=I64,
)  # fmt: skip
_BOX: Final = Definition(
    **dict.fromkeys(("xmin", "xmax", "ymin", "ymax", "zmin", "zmax", "mmin", "mmax"), DOUBLE)
)
_ENCODING_COUNT: Final = Definition("page_type encoding count", page_type=I32, encoding=I32, count=I32)
_COLUMN_METADATA: Final = Definition(
    "type encodings path_in_schema codec num_values total_uncompressed_size total_compressed_size data_page_offset",
    type=I32, encodings=[I32], path_in_schema=[BINARY], codec=I32, num_values=I64, total_uncompressed_size=I64,
    total_compressed_size=I64, key_value_metadata=[_KEY_VALUE], data_page_offset=I64, index_page_offset=I64,
    dictionary_page_offset=I64, statistics=_STATISTICS,
    encoding_stats=[_ENCODING_COUNT], bloom_filter_offset=I64,
    bloom_filter_length=I32, size_statistics=Definition(data_bytes=I64, repetitions=[I64], definitions=[I64]),
    geospatial_statistics=Definition(bbox=_BOX, types=[I32]),
)  # fmt: skip
_COLUMN_CHUNK: Final = Definition(
    "file_offset meta_data",
    file_path=BINARY, file_offset=I64, meta_data=_COLUMN_METADATA, offset_index_offset=I64, offset_index_length=I32,
    column_index_offset=I64, column_index_length=I32, crypto_metadata=EMPTY, encrypted_column_metadata=BINARY,
)  # fmt: skip
_SORTING: Final = Definition("column descending nulls_first", column=I32, descending=BOOL, nulls_first=BOOL)
_ROW_GROUP: Final = Definition(
    "columns total_byte_size num_rows",
    columns=[_COLUMN_CHUNK], total_byte_size=I64, num_rows=I64,
    sorting_columns=[_SORTING], file_offset=I64,
    total_compressed_size=I64, ordinal=I16,
)  # fmt: skip
_COLUMN_ORDER: Final = Definition(type_order=EMPTY, total_order=EMPTY, int96_order=EMPTY)

FILE_METADATA: Final = Definition(
    "version schema num_rows row_groups",
    version=I32, schema=[_SCHEMA_ELEMENT], num_rows=I64, row_groups=[_ROW_GROUP], key_value_metadata=[_KEY_VALUE],
    created_by=BINARY, column_orders=[_COLUMN_ORDER], encryption_algorithm=EMPTY,
    footer_signing_key_metadata=BINARY,
)  # fmt: skip

_DATA_PAGE: Final = Definition(
    "num_values encoding definition_level_encoding repetition_level_encoding",
    num_values=I32, encoding=I32, definition_level_encoding=I32, repetition_level_encoding=I32,
    statistics=_STATISTICS,
)  # fmt: skip
_DATA_PAGE_V2: Final = Definition(
    "num_values num_nulls num_rows encoding definition_levels_byte_length repetition_levels_byte_length",
    num_values=I32, num_nulls=I32, num_rows=I32, encoding=I32, definition_levels_byte_length=I32,
    repetition_levels_byte_length=I32, is_compressed=BOOL, statistics=_STATISTICS,
)  # fmt: skip

PAGE_HEADER: Final = Definition(
    "type uncompressed_page_size compressed_page_size",
    type=I32, uncompressed_page_size=I32, compressed_page_size=I32, crc=I32, data_page_header=_DATA_PAGE,
    index_page_header=EMPTY, dictionary_page_header=Definition(num_values=I32, encoding=I32, is_sorted=BOOL),
    data_page_header_v2=_DATA_PAGE_V2,
)  # fmt: skip

COLUMN_INDEX: Final = Definition(
    "null_pages min_values max_values boundary_order",
    null_pages=[BOOL], min_values=[BINARY], max_values=[BINARY], boundary_order=I32, null_counts=[I64],
    repetitions=[I64], definitions=[I64], nan_counts=[I64],
)  # fmt: skip

_PAGE_LOCATION: Final = Definition("offset size first_row", offset=I64, size=I32, first_row=I64)
OFFSET_INDEX: Final = Definition("page_locations", page_locations=[_PAGE_LOCATION], data_bytes=[I64])

BLOOM_FILTER_HEADER: Final = Definition(
    "n_bytes algorithm hash compression",
    n_bytes=I32, algorithm=Definition(block=EMPTY), hash=Definition(xxhash=EMPTY),
    compression=Definition(uncompressed=EMPTY),
)  # fmt: skip
