"""Fits a frame of pandas, polars or Arrow to the columns that a method reads."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from datetime import datetime, timedelta
from typing import Any, Final

import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import MethodError, TableError
from zkp_nb.table import Table, from_frame
from zkp_nb.table.exports import is_of
from zkp_nb.table.index import name_text

_EXAMPLES: Final = {"string": "", "time": datetime(2000, 1, 1), "bool": False, "duration": timedelta(0)}


def names_in(frame: Any) -> list[str]:
    """The committed names of its columns, without its index."""
    return frame.column_names if isinstance(frame, pa.Table) else [*map(name_text, frame.columns)]


def committable_part(frame: Any, needed: Collection[str]) -> Any:
    """The frame without the columns that are not needed and cannot be committed."""
    numbered = enumerate(names_in(frame))
    return _select(
        frame, [at for at, name in numbered if name in needed or _can_commit(_select(frame, [at]))]
    )


def typed_table(frame: object, families: Mapping[str, str]) -> Table:
    """Its table, in which a column of nothing but nulls has the given type family."""
    table = from_frame(frame)
    examples = {
        column.name: [_EXAMPLES[families[column.name]]]
        for column in table.columns
        if families.get(column.name) in _EXAMPLES
        and (column.null.all() if column.null is not None else not table.n_rows)
    }
    return table.aligned(from_frame(pa.table(examples)).types()) if examples else table


def refuse_nan(frame: Any, columns: Collection[str], source: str) -> None:
    """polars and DuckDB take NaN for the largest number, but it is committed as null, as pandas has it."""
    for name in () if is_of(frame, "pandas", "DataFrame") else sorted({*columns} & {*names_in(frame)}):
        if _has_nan(frame[name]):
            raise MethodError(
                f"Column {quoted(name)} of {source} has NaN, which a method would take for a missing value.",
                why="polars and DuckDB do not.",
                todo="Make those cells empty in the file, or read a CSV file with null_values='NaN' in polars.",
            )


def _has_nan(cells: Any) -> bool:
    if isinstance(cells, pa.ChunkedArray):
        return bool(pa.types.is_floating(cells.type) and pc.any(pc.is_nan(cells)).as_py())
    return bool(cells.dtype.is_float() and cells.is_nan().any())


def label_orders(frame: Any) -> dict[str, list[Any]]:
    """The categories of each ordered categorical column of pandas, such as one with the value labels of Stata."""
    types = frame.dtypes.items() if is_of(frame, "pandas", "DataFrame") else ()
    return {name_text(name): [*type_.categories] for name, type_ in types if getattr(type_, "ordered", False)}


def stated_order(labels: list[Any]) -> tuple[str, ...]:
    """An order as `SourceReading.orders` has it."""
    is_ascending = len({*map(type, labels)}) < 2 and labels == sorted(labels)
    return () if is_ascending else tuple(map(str, labels))


def _select(frame: Any, numbers: list[int]) -> Any:
    if isinstance(frame, pa.Table):
        return frame.select(numbers)
    return frame.iloc[:, numbers] if is_of(frame, "pandas", "DataFrame") else frame[:, numbers]


def _can_commit(frame: object) -> bool:
    try:
        from_frame(frame)
    except TableError:
        return False
    return True
