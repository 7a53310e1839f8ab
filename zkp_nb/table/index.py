"""Which levels of a pandas index are committed, and under which names (docs/specification/cells.md).

A frame and the file that pandas writes of it follow the same rule, so that they are the same table.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Sequence
from contextlib import suppress
from typing import Any, Final

import numpy as np
import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.scalars import is_null
from zkp_nb.table.exports import is_of

_UNNAMED: Final = "__index_level_"
"""Prefix of the fields in which pandas stores a level that has no name, or the name of a column."""


def name_text(name: Any) -> Any:
    """A label of pandas as Arrow writes it: pivot tables have numbers, times and tuples for names."""
    if isinstance(name, tuple):
        return str(tuple(map(name_text, name)))
    return name if is_null(name) or isinstance(name, (str, bytes)) else str(name)


def level_names(levels: Sequence[Any], columns: Collection[Any]) -> list[Any]:
    """Column names for the levels of an index.

    Unnamed levels are called as by `reset_index()`. A name that is taken gets the suffix `_index`.

    Args:
        levels: the name of each level, None where it has none.
        columns: the names of the frame's columns.
    """
    names: list[Any] = []
    for number, level in enumerate(levels):
        name = name_text(level)
        if level is None:
            name = "index" if len(levels) == 1 and "index" not in columns else f"level_{number}"
        while name in columns or name in names:
            name = f"{name}_index"
        names.append(name)
    return names


def has_row_labels(frame: Any) -> bool:
    """Whether the index of a pandas frame or series only labels its rows, and is not committed.

    That is one unnamed level of integers: row numbers, complete or left over from a filter or a sort.
    """
    index = frame.index
    if index.nlevels > 1 or index.name is not None:
        return False
    return bool(index.dtype.kind in "iu" or (not len(index) and index.dtype == object))


def index_columns(frame: Any) -> list[str]:
    """The committed columns that hold the index of a pandas frame, or of an Arrow table that was made from one."""
    if isinstance(frame, pa.Table):
        return [level for level in _stored_levels(frame) if isinstance(level, str)]
    if not is_of(frame, "pandas", "DataFrame") or has_row_labels(frame):
        return []
    return level_names(frame.index.names, [*map(name_text, frame.columns)])


def omitted_index(frame: Any) -> str:
    """A note for the user if a frame has an index that is not committed and is not 0, 1, 2, ...; else "".

    Years or ids in an unnamed index cannot be told from the row numbers that a filter leaves.
    """
    if is_of(frame, "pandas", "DataFrame", "Series"):
        omitted = [frame.index.to_numpy(na_value=-1)] if has_row_labels(frame) and len(frame) else []
    elif isinstance(frame, pa.Table):
        omitted = [frame.column(name).to_numpy() for name in row_label_fields(frame)]
        ranges = [each for each in _stored_levels(frame) if isinstance(each, dict)]
        omitted += [labels for each in ranges if (labels := _range(each, frame.num_rows)) is not None]
    else:
        omitted = []
    if all(np.array_equal(labels, np.arange(len(labels))) for labels in omitted):
        return ""
    return 'The unnamed integer index is not committed. If it holds data, name it: df.rename_axis("id").'


def row_label_fields(table: pa.Table) -> list[str]:
    """The fields in which pandas stored unnamed integer levels of an index."""
    stored = _stored_levels(table)
    return [
        field.name
        for field in table.schema
        if field.name.startswith(_UNNAMED) and field.name in stored and pa.types.is_integer(field.type)
    ]


def with_pandas_index(table: pa.Table) -> pa.Table:
    """A table that pandas wrote, with the index columns that its frame has.

    Raises:
        TableError: the metadata describes a named index that does not fit the table.
    """
    stored = _stored_levels(table)
    described = _metadata(table).get("columns")
    labels = {
        str(each.get("field_name")): each.get("name")
        for each in (described if isinstance(described, list) else ())
        if isinstance(each, dict)
    }
    levels: list[tuple[Any, tuple[pa.Field[Any], Any]]] = []
    for level in stored:
        if isinstance(level, str) and table.column_names.count(level) == 1:
            name = labels.get(level, level)
            name = None if str(name).startswith(_UNNAMED) else name
            levels.append((name, (table.field(level), table.column(level))))
        elif isinstance(level, dict) and (level.get("name") is not None or len(stored) > 1):
            numbers = _range(level, table.num_rows)
            if numbers is None:
                raise TableError(
                    f"The index {level.get('name')!r} that pandas noted in the file does not fit its rows.",
                    why="Rows were added or removed after pandas wrote them.",
                    todo="Write the file again from df.reset_index().",
                )
            levels.append((level.get("name"), (pa.field("", pa.int64()), pa.chunked_array([numbers]))))
    if not levels or (len(stored) == 1 and levels[0][0] is None and row_label_fields(table)):
        return table
    pairs = zip(table.schema, table.columns, strict=True)
    columns = [(field, data) for field, data in pairs if field.name not in stored]
    names = level_names([name for name, _ in levels], {field.name for field, _ in columns})
    columns += [(field.with_name(name), data) for name, (_, (field, data)) in zip(names, levels, strict=True)]
    return pa.table([data for _, data in columns], schema=pa.schema([field for field, _ in columns]))


def with_index_of_rows(table: pa.Table, rows: range, size: int) -> pa.Table:
    """Some rows of a table of that size, with each RangeIndex in the metadata cut to them."""
    metadata = _metadata(table)
    levels = metadata.get("index_columns")
    if levels == [{"kind": "range", "name": None, "start": 0, "stop": size, "step": 1}]:
        return table  # plain row numbers, of which nothing is read or reported
    for level in levels if isinstance(levels, list) else ():
        with suppress(KeyError, TypeError, ValueError, OverflowError):
            if len(numbers := range(level["start"], level["stop"], level["step"])) == size:
                level["start"], level["stop"] = (
                    numbers.start + numbers.step * at for at in (rows.start, rows.stop)
                )
    return table.replace_schema_metadata({b"pandas": json.dumps(metadata).encode()}) if levels else table


def _metadata(table: pa.Table) -> dict[str, Any]:
    try:
        found = json.loads((table.schema.metadata or {}).get(b"pandas", b"{}"))
    except ValueError, RecursionError:
        return {}
    return found if isinstance(found, dict) else {}


def _stored_levels(table: pa.Table) -> list[Any]:
    """For each level the name of its field, or the description of a RangeIndex, which has no field."""
    levels = _metadata(table).get("index_columns")
    return levels if isinstance(levels, list) else []


def _range(level: dict[str, Any], rows: int) -> Any:
    """The values of a RangeIndex; None unless it has that many."""
    try:
        numbers = range(level["start"], level["stop"], level["step"])
        if len(numbers) == rows:
            return numbers.start + numbers.step * np.arange(rows, dtype=np.int64)
    except KeyError, TypeError, ValueError, OverflowError:
        pass
    return None
