"""Checks that a real table has what a method took from the shape of its dummy data."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import numpy as np

from zkp_nb.circuits.wording import listed, quoted
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.plan.number_uses import MAX_SMALL_FACTOR, SourceColumn, number_uses
from zkp_nb.proving.planner.sources import Layout
from zkp_nb.table.index import index_columns
from zkp_nb.table.recorded.columns import names_in
from zkp_nb.table.recorded.dtypes import dtype_name, query_types, series_in

_INT64_LIMIT: Final = 2.0**63
_TERMS: Final = 5
"""Of a sum or difference. With more room, times in nanoseconds would be refused."""


def schema_difference(method: Method, name: str, frame: object) -> str:
    """Why a frame from the method's reader cannot be this source, as a sentence. Empty if it can.

    It is asked about many generated tables, so it judges an overflow by a bound alone.
    """
    errors = _schema_errors(method, name, frame, "The table", is_exact=False)
    return next((error.what for error in errors), "")


def check_schema(method: Method, name: str, frame: object, file_name: str) -> None:
    """Raises `MethodError` if a frame from the method's reader cannot be this source."""
    for error in _schema_errors(method, name, frame, file_name, is_exact=True):
        raise error


def check_header(source: MethodSource, frame: object, file_name: str) -> None:
    """As `check_schema`, for a frame from another reader than the script's."""
    for error in _header_errors(source, frame, file_name):
        raise error


def _schema_errors(
    method: Method, name: str, frame: object, file_name: str, *, is_exact: bool
) -> Iterator[MethodError]:
    source = method.sources[name]
    yield from _header_errors(source, frame, file_name)
    yield from _type_errors(source, frame, file_name)
    if source.reading:
        yield from _overflow_errors(method, name, frame, file_name, is_exact=is_exact)
    if source.is_numbered and not Layout.of(frame).numbered:
        yield MethodError(
            f"{file_name} stores an index other than 0, 1, 2, ..., unlike the dummy data of the method.",
            why="pandas matches rows by their index labels, so the script could give other results.",
            todo="Save the table again after `reset_index(drop=True)`.",
        )


def _header_errors(source: MethodSource, frame: object, file_name: str) -> Iterator[MethodError]:
    if not (source.header or source.absent):
        return
    difference = source.header_difference([*dict.fromkeys([*names_in(frame), *index_columns(frame)])])
    if not difference:
        return
    if source.header:
        why = "The analysis uses the table as a whole, as `dropna()` or `head()` do, so every column can matter."
        todo = f"Give the file exactly these columns, in this order: {', '.join(map(quoted, source.header))}."
    else:
        why = "The script uses that name for something else."
        todo = "Rename or remove that column."
    yield MethodError(
        f"{file_name} {difference}, unlike the dummy data of the method.",
        why=why,
        todo=f"{todo} Or make the method again with dummy data that have the file's columns.",
    )


def _type_errors(source: MethodSource, frame: object, file_name: str) -> Iterator[MethodError]:
    for column, actual in _actual_types(source, frame):
        allowed = source.dtypes[column]
        if actual in (*allowed, ""):
            continue
        what = f"Column {quoted(column)} of {file_name} is read as {actual}, "
        what += f"but the method needs {listed(allowed, 'or')}."
        if actual.startswith("category"):
            yield MethodError(
                what,
                why="The order of the categories, and those that no row has, can change the results.",
                todo="Give the column the categories of the dummy data. If those are sorted, remove the unused ones. "
                "Or save the column as text in both files, and make the method again.",
            )
        else:
            yield MethodError(
                what,
                why="The results can depend on the type: an integer is written as 2 and a float as 2.0, and narrow "
                "types round or overflow. pandas reads integers as floats if a cell is empty.",
                todo="Correct the file, or make the method again with dummy data in which the column has this type.",
            )


def _actual_types(source: MethodSource, frame: object) -> Iterator[tuple[str, str]]:
    if not source.dtypes:
        return
    if source.reading is None:
        yield from (pair for pair in query_types(frame).items() if pair[0] in source.dtypes)
        return
    for column, series in series_in(frame).items():
        if column in source.dtypes and (source.columns.get(column) == "number" or series.count()):
            yield column, dtype_name(series)


def _overflow_errors(
    method: Method, name: str, frame: object, file_name: str, *, is_exact: bool
) -> Iterator[MethodError]:
    for column, series in series_in(frame).items():
        is_integer = "int64" in str(series.dtype).lower()
        if not (is_integer and column in method.sources[name].columns and series.count()):
            continue
        largest = max(abs(float(series.min())), abs(float(series.max())))
        if largest * len(series) * _TERMS * MAX_SMALL_FACTOR < _INT64_LIMIT:
            continue
        plans = (plan for template in method.outputs.values() for plan in template.plans)
        uses = number_uses(plans, {name: [column]})[SourceColumn(name, column)]
        # Earlier agreements must keep taking `(end - start).sum()` of such times.
        is_summed = "sum" in uses and (method.version > 2 or "-" not in uses)
        bound = np.nansum(np.abs((series * 1.0).to_numpy())) if is_summed else largest
        growth = _TERMS if uses & {"+", "-"} else 1
        if "*" in uses:
            growth *= MAX_SMALL_FACTOR
        if ("sum" in uses or growth > 1) and bound * growth >= _INT64_LIMIT:
            from zkp_nb.proving.project.overflow import fits_int64  # It imports the circuits.

            is_signed = str(series.dtype).lower().startswith("int")
            if is_exact and is_signed and fits_int64(method, SourceColumn(name, column), frame):
                continue
            yield MethodError(
                f"Column {quoted(column)} of {file_name} has integers that are too large to compute with.",
                why="The script's 64-bit integers could overflow, unlike the numbers of the method.",
                todo="Correct the file, or make the method again with a script that reads the column as floats.",
            )
