"""Tables from libraries that export Arrow: DuckDB or Ibis queries, Hugging Face datasets, and streams."""

from __future__ import annotations

import os
from typing import Any, Final

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.util.modules import imported

_EXPORTS: Final = ("__arrow_c_stream__", "__arrow_c_array__")
_BATCH: Final = 65_536
"""Rows per requested batch."""


def is_of(obj: object, library: str, *names: str) -> bool:
    """Whether it is an instance of such a class of a library that the user has imported."""
    module = imported(library)
    classes = (getattr(module, name, None) for name in names)
    return any(isinstance(cls, type) and isinstance(obj, cls) for cls in classes)


def is_table_object(obj: object) -> bool:
    """Whether it is a table of deltalake or pyiceberg."""
    return is_of(obj, "deltalake", "DeltaTable") or is_of(obj, "pyiceberg.table", "Table")


def is_stored(obj: object) -> bool:
    """Whether it names files: a path, an address, or a table of deltalake or pyiceberg."""
    return isinstance(obj, (str, os.PathLike)) or is_table_object(obj)


def is_streamed(obj: object) -> bool:
    """Whether its rows are read in batches if they are many: files, a lazy query, or either in a `Stream`."""
    return (
        is_stored(obj)
        or is_of(obj, "zkp_nb.table.streams", "Stream", "Files")
        or is_of(obj, "polars", "LazyFrame")
        or is_of(obj, "duckdb", "DuckDBPyRelation")
    )


def exports_table(obj: object) -> bool:
    """Whether the object exports Arrow tables. No data is read."""
    if _is_on_disk(obj) or _is_of_hugging_face(obj):
        return True
    # A single column is exported, too, and has a type of its own.
    is_column = hasattr(type(obj), "dtype") or isinstance(obj, (pa.ChunkedArray, pa.Array))
    return not isinstance(obj, type) and not is_column and any(hasattr(type(obj), name) for name in _EXPORTS)


def exported(obj: Any) -> pa.Table:
    """Reads all rows of an object that exports Arrow tables.

    Raises:
        TableError: they cannot be read, or were read before.
    """
    try:
        if _is_of_hugging_face(obj):
            batches = list(obj.with_format("arrow").iter(_BATCH))
            table = pa.concat_tables(batches, promote_options="default") if batches else pa.table({})
        else:
            table = obj.to_table() if _is_on_disk(obj) else pa.table(obj)
    except Exception as error:  # noqa: BLE001 - a query of any library may fail in any way
        raise TableError(
            f"The {type(obj).__name__} could not be read as an Arrow table.",
            why=f"Reading it ends with {type(error).__name__}.",
            todo="Convert it to a pandas or polars DataFrame.",
        ) from None
    if not table.num_rows and hasattr(type(obj), "read_all"):
        raise TableError(
            f"The {type(obj).__name__} has no rows, or was already consumed.",
            why="A stream can be read once.",
            todo="Keep what it has: table = stream.read_all().",
        )
    return table


def _is_on_disk(obj: object) -> bool:
    return is_of(obj, "pyarrow.dataset", "Dataset", "Scanner")


def _is_of_hugging_face(obj: object) -> bool:
    return is_of(obj, "datasets", "Dataset", "IterableDataset")
