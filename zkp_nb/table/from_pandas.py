"""pandas DataFrames and Series to Arrow columns."""

from __future__ import annotations

from typing import Any, Final

import numpy as np
import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.table.arrow import unsupported
from zkp_nb.table.index import has_row_labels, level_names, name_text
from zkp_nb.table.objects import committed_values, object_column

_WRITTEN: Final = ("PeriodDtype", "IntervalDtype")
"""Periods and intervals, which only pandas has. They are committed as the strings that it prints."""


def pandas_columns(frame: Any) -> list[tuple[Any, pa.ChunkedArray[Any] | Column]]:
    """Names and data of the columns in order, then of the levels of the index that are committed.

    Raises:
        TableError: a column cannot be committed.
    """
    return [(name, _column(name, series)) for name, series in _series(frame)]


def pandas_column(frame: Any, name: str) -> Any:
    """The column that is committed under a name, with its values as they are committed.

    Raises:
        KeyError: there is none.
    """
    series = dict(_series(frame))[name]
    if _is_written(series):
        return _written(series).astype(object)
    if series.dtype == object and _text(series) is None:
        return type(series)(committed_values(series), series.index, object)
    return series


def untyped_columns(frame: Any) -> set[str]:
    """Names of the columns whose dtype allows values of several kinds."""
    return {name for name, series in _series(frame) if _value_dtype(series).name == "object"}


def _series(frame: Any) -> list[tuple[Any, Any]]:
    columns = [(name_text(name), series) for name, series in frame.items()]
    if has_row_labels(frame):
        return columns
    names = level_names(frame.index.names, {name for name, _ in columns})
    return columns + [(name, _level(frame.index, at)) for at, name in enumerate(names)]


def _level(index: Any, at: int) -> Any:
    # Not get_level_values(at): that prefers a level whose name is this number.
    alone = index.set_names([None] * index.nlevels).get_level_values(at)
    return alone.to_series(index=index)


def _value_dtype(series: Any) -> Any:
    """The dtype, or that of the categories."""
    return getattr(getattr(series.dtype, "categories", None), "dtype", series.dtype)


def _column(name: Any, series: Any) -> pa.ChunkedArray[Any] | Column:
    values = _value_dtype(series)
    if _is_written(series):
        return _exported(name, _written(series))
    if type(values).__name__ == "SparseDtype":
        raise TableError(
            f"Column {name!r} of type {values} cannot be committed as it is.",
            todo=f"Make it dense first: df[{name!r}].sparse.to_dense().",
        )
    if values.name != "object":
        return _exported(name, series)
    series = series.astype(object)
    text = _text(series)  # the common case needs no look at single values
    return object_column(name, series.tolist()) if text is None else text


def _is_written(series: Any) -> bool:
    return type(_value_dtype(series)).__name__ in _WRITTEN


def _written(series: Any) -> Any:
    """Periods or intervals as texts."""
    return series.astype("category").cat.rename_categories(str)


def _exported(name: Any, series: Any) -> pa.ChunkedArray[Any]:
    try:
        data = _without_nulls(series) or pa.array(series, from_pandas=True)
    except pa.ArrowException, TypeError, ValueError, OverflowError:
        raise unsupported(name, str(series.dtype)) from None
    return data if isinstance(data, pa.ChunkedArray) else pa.chunked_array([data])


def _without_nulls(series: Any) -> pa.Array[Any] | None:
    """NumPy's floats or times if none is null, which NumPy finds out many times faster than Arrow."""
    dtype = series.dtype
    if (
        not isinstance(dtype, np.dtype)
        or dtype.kind not in "fmM"
        or dtype.itemsize != 8
        or not dtype.isnative
    ):
        return None
    values = np.ascontiguousarray(series.to_numpy())
    words = values.view(np.int64)
    if np.isnan(values).any() if dtype.kind == "f" else words.min(initial=0) == -(2**63):
        return None
    return pa.Array.from_buffers(pa.from_numpy_dtype(dtype), len(words), [None, pa.py_buffer(words.data)])


def _text(series: Any) -> pa.ChunkedArray[Any] | None:
    """A column of nothing but text and nulls, else None."""
    from pandas.api.types import infer_dtype

    if infer_dtype(series, skipna=True) != "string":
        return None
    try:
        return pa.chunked_array([pa.array(series.to_numpy(), pa.large_string(), from_pandas=True)])
    except pa.ArrowException, UnicodeEncodeError, TypeError:
        return None
