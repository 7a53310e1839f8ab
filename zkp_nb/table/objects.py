"""Columns of Python objects, inspected value by value.

Arrow's own inference silently alters strings next to bytes, dates next to datetimes, and zoned next to naive times.
"""

from __future__ import annotations

import datetime as dt
from collections.abc import Iterable, Sequence, Set
from decimal import Decimal
from functools import cache
from typing import Any, Final
from uuid import UUID

import numpy as np
import pyarrow as pa
import pyarrow.types as pt

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.scalars import is_null
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.table.arrow import column_from_arrow, too_long, unsupported
from zkp_nb.table.exports import is_of
from zkp_nb.table.extensions import converted
from zkp_nb.table.mixed import mixed_column
from zkp_nb.table.natural import no_rows
from zkp_nb.table.nested import is_nested, nested_column

_ARROW: Final = {
    "text": "large_string",
    "bytes": "large_binary",
    "bool": "bool_",
    "float": "float64",
    "date": "date32",
}
"""Functions of pyarrow that give the type."""


def canonical(name: str, data: pa.ChunkedArray[Any] | Column) -> Column:
    """The column of some Arrow data, in its natural type.

    Raises:
        TableError: the data has no column type.
    """
    if isinstance(data, Column):
        return data
    if not len(data):
        return no_rows(name, ColumnType.integer())
    data = converted(name, data)
    return (nested_column if is_nested(data.type) else column_from_arrow)(name, data)


def object_column(name: Any, objects: Iterable[Any]) -> pa.ChunkedArray[Any] | Column:
    """Arrow data of objects of one kind; a column of type `mixed` of objects of several.

    Raises:
        TableError: an object is of no kind that can be committed.
    """
    values = committed_values(objects)
    kinds = {_kind(cls) for cls in set(map(type, values)) if cls is not type(None)}
    if (data := _of_one_kind(name, values, kinds)) is not None:
        return data
    places: dict[tuple[str, bool], list[int]] = {}
    for row, value in enumerate(values):
        if value is not None:
            places.setdefault((_kind(type(value)), _is_zoned(value)), []).append(row)
    groups = (
        (rows, canonical(name, _group(name, [values[row] for row in rows], kind, zoned)))
        for (kind, zoned), rows in places.items()
    )
    return mixed_column(name, len(values), groups)


def committed_values(objects: Iterable[Any]) -> list[Any]:
    """None for every kind of null, and strings for UUIDs and for the periods and intervals of pandas."""
    values = list(objects)
    if _are_plain(values):
        return values
    values = [None if is_null(value) else value for value in values]
    samples = {type(value): value for value in values}
    written = {
        cls
        for cls, value in samples.items()
        if isinstance(value, UUID) or is_of(value, "pandas", "Period", "Interval")
    }
    return [str(value) if type(value) in written else value for value in values] if written else values


def _are_plain(values: list[Any]) -> bool:
    """Whether all values are committed as they are, as those of Parquet's decimals and dates; checked at C speed."""
    classes = set(map(type, values)) - {type(None)}
    if classes == {Decimal}:
        return not any(map(Decimal.is_nan, filter(None, values)))
    return classes <= {bool, int, str, bytes, dt.date, dt.datetime, dt.time, dt.timedelta}


def _of_one_kind(name: Any, values: list[Any], kinds: set[str]) -> pa.ChunkedArray[Any] | None:
    """None where no one type holds all values exactly."""
    if kinds <= {"int"} or (kinds <= {"int", "duration"} and all(map(_is_count, values))):
        return _integers(name, values)
    if kinds == {"decimal"} or kinds == {"decimal", "int"}:
        return _decimals(
            name, [Decimal(int(v)) if _is_int(v) else v for v in values] if "int" in kinds else values
        )
    if kinds == {"float", "int"} and all(
        v is None or abs(v) <= 2**53 or isinstance(v, float) for v in values
    ):
        kinds = {"float"}
    if len(kinds) > 1:
        return None
    (kind,) = kinds
    if kind in ("timestamp", "duration"):
        return _times(name, values)
    if kind == "time":
        return _times_of_day(name, values)
    if kind in ("list", "record"):
        return _nested(name, values)
    if kind not in _ARROW:
        raise TableError(
            f"Column {name!r} holds Python objects of type {kind}, which cannot be committed.",
            todo=f"Convert them to strings: df[{name!r}].map(str).",
        )
    try:
        return pa.chunked_array([pa.array(values, getattr(pa, _ARROW[kind])())])
    except UnicodeEncodeError:
        raise TableError(
            f"Column {name!r} holds text with half of a surrogate pair, which is not UTF-8.",
            todo="Decode its source with the right encoding.",
        ) from None
    except pa.ArrowException, TypeError, ValueError, OverflowError:
        raise unsupported(name, kind) from None


def _group(name: Any, values: list[Any], kind: str, zoned: bool) -> pa.ChunkedArray[Any]:
    """The values of one kind in a mixed column; zoned timestamps in UTC."""
    if zoned and kind == "timestamp":
        values = [value.astimezone(dt.UTC) for value in values]
    data = _of_one_kind(name, values, {kind})
    if data is None:
        raise unsupported(name, kind)
    return data


def _is_count(value: object) -> bool:
    """Whether numpy takes it for an integer, as it does nanosecond timedeltas. Stored digests depend on that."""
    return isinstance(value.item() if isinstance(value, np.generic) else value, (int, type(None)))


def _is_zoned(value: object) -> bool:
    return isinstance(value, (dt.datetime, dt.time)) and value.utcoffset() is not None


def _times(name: Any, values: list[Any]) -> pa.ChunkedArray[Any] | None:
    """Datetimes or timedeltas; None where zones differ. Arrow alone would drop the nanoseconds of pandas."""
    zones = {getattr(value, "tzinfo", None) for value in values if value is not None}
    try:
        if set(map(type, values)) <= {dt.datetime, dt.timedelta, type(None)} and zones == {None}:
            return pa.chunked_array([pa.array(values)])
        import pandas as pd

        inferred = pd.Series(values, dtype=object).infer_objects()
        return pa.chunked_array([pa.array(inferred)]) if inferred.dtype.kind in "mM" else None
    except pa.ArrowException, TypeError, ValueError, OverflowError:
        raise unsupported(name, "time") from None


def _times_of_day(name: Any, values: list[Any]) -> pa.ChunkedArray[Any]:
    if any(value is not None and value.tzinfo is not None for value in values):
        raise TableError(
            f"Column {name!r} holds times of day with a time zone, which cannot be committed.",
            todo=f"Convert them to strings: df[{name!r}].map(str).",
        )
    return pa.chunked_array([pa.array(values, pa.time64("us"))])


def _nested(name: Any, values: list[Any]) -> pa.ChunkedArray[Any]:
    """Lists or records, each with parts of one kind."""
    values = [each.tolist() if isinstance(each, np.ndarray) and each.ndim > 1 else each for each in values]
    try:
        data = pa.array(values, from_pandas=True)
    except pa.ArrowException, TypeError, ValueError, OverflowError:
        data = None
    if data is None or not _is_kept(values, pa.list_(data.type)):
        raise TableError(
            f"Column {name!r} holds lists or records whose parts are of different kinds.",
            todo=f"Convert them to text: df[{name!r}].map(json.dumps).",
        )
    return pa.chunked_array([data])


def _is_kept(value: Any, type_: Any) -> bool:
    """Whether Arrow's conversion to this type preserves the value.

    Arrow coerces between bytes and strings (also in field names), turns sets into lists in arbitrary order, and
    ignores the mask of a masked array.
    """
    if value is None:
        return True
    if pt.is_list(type_):
        if isinstance(value, (Set, np.ma.MaskedArray)):
            return False
        inner = type_.value_type
        return _is_number(inner) or all(_is_kept(each, inner) for each in value)
    if pt.is_struct(type_):
        return all(isinstance(key, str) for key in value) and all(
            _is_kept(value.get(field.name), field.type) for field in type_
        )
    if pt.is_string(type_) or pt.is_binary(type_):
        return isinstance(value, str if pt.is_string(type_) else (bytes, bytearray, memoryview))
    return True


def _is_number(type_: Any) -> bool:
    return pt.is_primitive(type_) or pt.is_null(type_)


def _kind(cls: type) -> str:
    """What the values of a Python class are; the class's own name where they are nothing known."""
    return next((kind for classes, kind in _kinds() if issubclass(cls, classes)), cls.__name__)


@cache
def _kinds() -> Sequence[tuple[tuple[type, ...], str]]:
    # The first that fits counts: to Python, bool and timedelta64 are integers, and datetime is a date.
    return (
        ((bool, np.bool_), "bool"),
        ((dt.timedelta, np.timedelta64), "duration"),
        ((int, np.integer), "int"),
        ((float, np.floating), "float"),
        ((str,), "text"),
        ((bytes, bytearray, memoryview), "bytes"),
        ((Decimal,), "decimal"),
        ((dt.datetime, np.datetime64), "timestamp"),
        ((dt.date,), "date"),
        ((dt.time,), "time"),
        ((list, tuple, np.ndarray), "list"),
        ((dict,), "record"),
    )


def _integers(name: Any, values: list[Any]) -> pa.ChunkedArray[Any]:
    for type_ in (pa.int64(), pa.uint64(), pa.decimal128(38, 0)):
        try:
            return pa.chunked_array([pa.array(values, type_)])
        except pa.ArrowException, OverflowError:
            continue
    raise too_long(name)


def _decimals(name: Any, values: list[Any]) -> pa.ChunkedArray[Any]:
    if any(map(Decimal.is_infinite, filter(None, values))):
        raise TableError(
            f"Column {name!r} holds infinite decimals.", todo="Remove them, or convert it to float."
        )
    try:
        data = pa.array(values)
    except pa.ArrowException, OverflowError:
        raise too_long(name) from None
    return pa.chunked_array([data])


def _is_int(value: object) -> bool:
    return isinstance(value, (int, np.integer))
