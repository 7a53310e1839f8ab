"""The order of a frame's categories, which a committed column does not have."""

from __future__ import annotations

from typing import Any

import pyarrow as pa

from zkp_nb.table.exports import is_of
from zkp_nb.table.frames import is_pandas


def ordered_categories(frame: Any) -> dict[str, list[object]]:
    """The labels of each column of ordered categories. Intervals and periods are committed as strings."""
    if is_pandas(frame):
        return {
            str(name): [*map(str, dtype.categories)] if has_intervals(dtype) else dtype.categories.tolist()
            for name, dtype in getattr(frame.dtypes, "items", tuple)()
            if getattr(dtype, "ordered", False)
        }
    if is_of(frame, "polars", "DataFrame", "LazyFrame"):
        schema = frame.collect_schema()
        return {
            name: dtype.categories.to_list()
            for name, dtype in schema.items()
            if is_of(dtype, "polars", "Enum")
        }
    if isinstance(frame, (pa.Table, pa.RecordBatch)):
        ordered = (field.name for field in frame.schema if getattr(field.type, "ordered", False))
        columns: dict[str, Any] = {name: pa.table(frame)[name].combine_chunks() for name in ordered}
        return {name: column.dictionary.to_pylist() for name, column in columns.items()}
    return {}


def has_intervals(dtype: Any) -> bool:
    """Whether the categories of a pandas dtype are intervals or periods."""
    return type(getattr(dtype, "categories", None)).__name__ in ("IntervalIndex", "PeriodIndex")
