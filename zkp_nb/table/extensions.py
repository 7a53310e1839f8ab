"""Arrow types that have no column type of their own, converted to one that has."""

from __future__ import annotations

import json
from itertools import compress
from typing import Any, Final
from uuid import UUID

import pyarrow as pa
import pyarrow.types as pt

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.scalars import is_null

_NAME: Final = b"ARROW:extension:name"
_PARAMETERS: Final = b"ARROW:extension:metadata"
_PERIOD: Final = "pandas.period"
_INTERVAL: Final = "pandas.interval"


def converted(name: str, data: pa.ChunkedArray[Any], metadata: Any = None) -> pa.ChunkedArray[Any]:
    """Times of day as durations since midnight; UUIDs, JSON and periods as strings. Other data is unchanged.

    Args:
        metadata: of the column's field. It names the extension type where no library has registered that.

    Raises:
        TableError: the column holds periods that cannot be read.
    """
    type_: Any = data.type
    if pt.is_time(type_):
        counts = data.cast(pa.int32() if pt.is_time32(type_) else pa.int64())
        return counts.cast(pa.int64()).cast(pa.duration(type_.unit))
    if metadata and metadata.get(_NAME) == _PERIOD.encode() and pt.is_int64(type_):
        return _periods(name, data, metadata.get(_PARAMETERS, b""))
    if not isinstance(type_, pa.BaseExtensionType):
        return data
    chunks: list[Any] = data.chunks
    storage_type: Any = type_.storage_type
    stored: pa.ChunkedArray[Any] = pa.chunked_array([chunk.storage for chunk in chunks], storage_type)
    match type_.extension_name:
        case "arrow.uuid":
            values: list[Any] = stored.to_pylist()
            return pa.chunked_array([[each and str(UUID(bytes=each)) for each in values]], pa.large_string())
        case "arrow.json":
            return stored
        case "arrow.bool8":
            return stored.cast(pa.bool_())
        case extension if extension == _PERIOD:
            return _periods(name, stored, data.type.__arrow_ext_serialize__())
    return data


def with_interval_strings(table: pa.Table) -> pa.Table:
    """A table that pandas wrote, with its intervals as the strings that they are in a frame, and not as records."""
    for at, field in enumerate(table.schema):
        type_: Any = field.type
        if getattr(type_, "extension_name", None) == _INTERVAL:
            parameters = type_.__arrow_ext_serialize__()
        elif field.metadata and field.metadata.get(_NAME) == _INTERVAL.encode():
            parameters = field.metadata.get(_PARAMETERS, b"")
        else:
            continue
        table = table.set_column(at, field.name, _intervals(field.name, table.column(at), parameters))
    return table


def _intervals(name: str, bounds: pa.ChunkedArray[Any], parameters: bytes) -> pa.ChunkedArray[Any]:
    pd = _pandas(name, "intervals")
    rows: list[Any] = bounds.to_pylist()
    try:
        closed = json.loads(parameters)["closed"]
        known = [row is not None and not is_null(row["left"]) for row in rows]
        left, right = ([row[side] for row in compress(rows, known)] for side in ("left", "right"))
        texts = map(str, pd.IntervalIndex.from_arrays(left, right, closed))
        return pa.chunked_array([[next(texts) if each else None for each in known]], pa.large_string())
    except ValueError, KeyError, TypeError:
        raise _unreadable(name, "intervals") from None


def _periods(name: str, ordinals: pa.ChunkedArray[Any], parameters: bytes) -> pa.ChunkedArray[Any]:
    """The strings that pandas prints for its periods: only pandas knows the calendar of each frequency."""
    pd = _pandas(name, "periods")
    coded: Any = ordinals.combine_chunks().dictionary_encode()
    try:
        frequency = json.loads(parameters)["freq"]
        periods = [pd.Period(ordinal=each, freq=frequency) for each in coded.dictionary.to_pylist()]
        texts = pa.array([None if each is pd.NaT else str(each) for each in periods], pa.large_string())
    except ValueError, KeyError, TypeError, OverflowError:
        raise _unreadable(name, "periods") from None
    return pa.chunked_array([texts.take(coded.indices)])


def _pandas(name: str, what: str) -> Any:
    try:
        import pandas as pd
    except ImportError:
        raise TableError(
            f"Column {name!r} holds {what} of pandas, which is not installed.",
            todo="Install it: pip install pandas.",
        ) from None
    return pd


def _unreadable(name: str, what: str) -> TableError:
    return TableError(
        f"Column {name!r} holds {what} that this version of pandas cannot read.",
        todo=f"Write them as strings: df[{name!r}].astype(str).",
    )
