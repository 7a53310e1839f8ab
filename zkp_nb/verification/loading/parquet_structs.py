"""The structs of parquet.thrift, with every field whose type a library may assume without looking."""

from __future__ import annotations

from typing import Final

from zkp_nb.verification.loading.thrift import BINARY, BOOL, DOUBLE, I8, I16, I32, I64, Definition, FieldType


def _numbered(**fields: FieldType) -> Definition:
    """Returns the definition of a struct whose fields have the numbers 1, 2, 3 and so on."""
    return dict(enumerate(fields.items(), 1))


_TIME: Final = _numbered(is_utc=BOOL, unit=_numbered(ms={}, us={}, ns={}))
_LOGICAL_TYPE: Final = _numbered(
    string={}, map={}, list={}, enum={}, decimal=_numbered(scale=I32, precision=I32), date={}, time=_TIME,
    timestamp=_TIME, interval={}, integer=_numbered(bits=I8, is_signed=BOOL), null={}, json={}, bson={}, uuid={},
    float16={}, variant=_numbered(version=I8), geometry=_numbered(crs=BINARY),
    geography=_numbered(crs=BINARY, algorithm=I32),
)  # fmt: skip
_SCHEMA_ELEMENT: Final = _numbered(
    type=I32, type_length=I32, repetition_type=I32, name=BINARY, num_children=I32, converted_type=I32, scale=I32,
    precision=I32, field_id=I32, logical_type=_LOGICAL_TYPE,
)  # fmt: skip
_KEY_VALUE: Final = _numbered(key=BINARY, value=BINARY)
_STATISTICS: Final = _numbered(
    max=BINARY, min=BINARY, null_count=I64, distinct_count=I64, max_value=BINARY, min_value=BINARY,
    is_max_value_exact=BOOL, is_min_value_exact=BOOL, nan_count=I64,
)  # fmt: skip
_BOX: Final = _numbered(
    **dict.fromkeys(("xmin", "xmax", "ymin", "ymax", "zmin", "zmax", "mmin", "mmax"), DOUBLE)
)
_COLUMN_METADATA: Final = _numbered(
    type=I32, encodings=[I32], path_in_schema=[BINARY], codec=I32, num_values=I64, total_uncompressed_size=I64,
    total_compressed_size=I64, key_value_metadata=[_KEY_VALUE], data_page_offset=I64, index_page_offset=I64,
    dictionary_page_offset=I64, statistics=_STATISTICS,
    encoding_stats=[_numbered(page_type=I32, encoding=I32, count=I32)], bloom_filter_offset=I64,
    bloom_filter_length=I32, size_statistics=_numbered(data_bytes=I64, repetitions=[I64], definitions=[I64]),
    geospatial_statistics=_numbered(bbox=_BOX, types=[I32]),
)  # fmt: skip
_COLUMN_CHUNK: Final = _numbered(
    file_path=BINARY, file_offset=I64, meta_data=_COLUMN_METADATA, offset_index_offset=I64, offset_index_length=I32,
    column_index_offset=I64, column_index_length=I32, crypto_metadata={}, encrypted_column_metadata=BINARY,
)  # fmt: skip
_ROW_GROUP: Final = _numbered(
    columns=[_COLUMN_CHUNK], total_byte_size=I64, num_rows=I64,
    sorting_columns=[_numbered(column_idx=I32, descending=BOOL, nulls_first=BOOL)], file_offset=I64,
    total_compressed_size=I64, ordinal=I16,
)  # fmt: skip

FILE_METADATA: Final = _numbered(
    version=I32, schema=[_SCHEMA_ELEMENT], num_rows=I64, row_groups=[_ROW_GROUP], key_value_metadata=[_KEY_VALUE],
    created_by=BINARY, column_orders=[_numbered(type_order={}, total_order={})], encryption_algorithm={},
    footer_signing_key_metadata=BINARY,
)  # fmt: skip

_DATA_PAGE: Final = _numbered(
    num_values=I32, encoding=I32, definition_level_encoding=I32, repetition_level_encoding=I32,
    statistics=_STATISTICS,
)  # fmt: skip
_DATA_PAGE_V2: Final = _numbered(
    num_values=I32, num_nulls=I32, num_rows=I32, encoding=I32, definition_levels_byte_length=I32,
    repetition_levels_byte_length=I32, is_compressed=BOOL, statistics=_STATISTICS,
)  # fmt: skip

PAGE_HEADER: Final = _numbered(
    type=I32, uncompressed_page_size=I32, compressed_page_size=I32, crc=I32, data_page_header=_DATA_PAGE,
    index_page_header={}, dictionary_page_header=_numbered(num_values=I32, encoding=I32, is_sorted=BOOL),
    data_page_header_v2=_DATA_PAGE_V2,
)  # fmt: skip
