"""Writes a frame as the Parquet file of a delivery: its committed columns, and nothing else."""

from __future__ import annotations

from typing import Any, Final

import pyarrow as pa
import pyarrow.parquet as pq

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.table.frames import at_hand, named_columns

_PLAIN_TYPES: Final[dict[pa.DataType, pa.DataType]] = {
    pa.string_view(): pa.large_string(),
    pa.binary_view(): pa.large_binary(),
}


def parquet_of(frame: object) -> bytes:
    """Returns a file without row numbers, unused categories or attributes, any of which could tell of other rows.

    Raises:
        TableError: Parquet cannot hold one of its columns.
    """
    columns: dict[str, Any] = {
        name: _plain_values(name, values) for name, values in named_columns(at_hand(frame))
    }
    table = pa.table(columns)
    sink = pa.BufferOutputStream()
    pq.write_table(table.replace_schema_metadata(_pandas_metadata(table)), sink, compression="snappy")
    return sink.getvalue().to_pybytes()


def _plain_values(name: str, values: Any) -> Any:
    if isinstance(values, Column):
        raise TableError(
            f"Column {name!r} holds Python objects of several kinds, which a Parquet file cannot hold.",
            todo="Convert it to one type, as with astype(str), and deliver that frame.",
        )
    if pa.types.is_dictionary(values.type):
        chunks = [_without_views(chunk.dictionary).take(chunk.indices) for chunk in values.chunks]
        value_type: Any = _PLAIN_TYPES.get(values.type.value_type, values.type.value_type)
        return pa.chunked_array(chunks, value_type)
    return _without_views(values)


def _without_views(values: Any) -> Any:
    """polars exports strings as views, which older readers lack."""
    return values.cast(_PLAIN_TYPES[values.type]) if values.type in _PLAIN_TYPES else values


def _pandas_metadata(table: pa.Table) -> dict[Any, Any] | None:
    """Without it, pandas would load integers with nulls as floats, and round the large ones."""
    integers = [field for field in table.schema if pa.types.is_integer(field.type)]
    dtypes = {
        field.name: str(field.type).replace("u", "U").replace("int", "Int")
        for field in integers
        if table[field.name].null_count
    }
    if not dtypes:
        return None
    empty = table.slice(0, 0).to_pandas()
    return pa.Schema.from_pandas(empty.astype(dtypes), preserve_index=False).metadata
