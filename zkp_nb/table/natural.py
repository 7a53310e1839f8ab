"""The natural form of a column, which depends only on its values, and its conversion to a declared type.

Natural: whole numbers are `int64` (else `uint64`, else a 128-bit `decimal(0)`); numbers that are exact
decimals are `decimal` of the smallest scale that holds them all; other floats are `float64`; times are in
microseconds unless one of them is finer; a null companion exists only where there is a null; a column of
nothing but nulls, or without rows, is `int64`.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any, Final

import numpy as np
import numpy.typing as npt

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import (
    FLOAT_MAX_SCALE,
    Cells,
    exact_scaled_int_bound,
    float_codes,
    float_values,
    have_scale,
    ints_to_field_bytes,
    scale_to_ints_in_place,
    to_ints,
)
from zkp_nb.formats.cells.rounding import rounding_advice
from zkp_nb.formats.cells.types import MAX_SCALE, UNITS, ColumnType
from zkp_nb.formats.cells.zones import zone_rules
from zkp_nb.table.mixed import MIXED, as_mixed
from zkp_nb.table.repacking import as_hashed, as_packed
from zkp_nb.table.rounding import rounded

_I64: Final = (-(2**63), 2**63 - 1)
_PROBE: Final = 4096  # rows checked before the whole column, since most failures show early


def natural(column: Column) -> Column:
    """The same values in their natural type."""
    if not column.rows:
        return no_rows(column.name, ColumnType.integer())
    null = column.null if column.nullable and column.part("null").cells.any() else None
    if null is not None and null.all():
        return empty(column.name, ColumnType.integer(), null)
    if column.type.kind in ("text", "bytes"):
        column = replace(as_hashed(column), name=column.name) if column.type.words else column
        return column.as_non_nullable() if column.nullable and null is None else column
    type_, data = column.type, column.data
    match type_.kind:
        case "int":
            type_, vector = natural_integers(data[0])
            data = (vector,)
        case "decimal":
            assert type_.scale is not None
            cells: Cells | list[int] = to_ints(data[0]) if type_.wide else data[0]
            type_, vector = natural_decimals(column.name, cells, type_.scale)
            data = (vector,)
        case "float64" if _may_be_decimals(data[0], null):
            values = float_values(data[0])
            type_, vector = natural_floats(values if null is None else np.where(null, 0.0, values), null)
            data = (vector,)
        case "timestamp" | "duration":
            type_, vector = natural_times(type_, data[0])
            data = (vector,)
    if type_ == column.type and (null is None) != column.nullable:
        return column
    return Column.of(column.name, type_, data, null, column.texts)


def _may_be_decimals(codes: Cells, null: Cells | None) -> bool:
    """Whether the first floats are decimals of one scale. Otherwise the column need not be decoded."""
    values = float_values(codes[:_PROBE])
    present = values if null is None else values[~null[:_PROBE]]
    return any(have_scale(present, scale) for scale in range(FLOAT_MAX_SCALE + 1))


def natural_integers(cells: Cells) -> tuple[ColumnType, Cells]:
    """int64 where all cells fit (int64 or uint64 in), else uint64."""
    if cells.dtype == np.uint64:
        if int(cells.max()) > _I64[1]:
            return ColumnType.integer(64, signed=False), cells
        cells = cells.view(np.int64)
    return ColumnType.integer(), cells


def natural_decimals(name: str, values: Cells | list[int], scale: int) -> tuple[ColumnType, Cells]:
    """Scaled integers (int64, uint64 or Python's) to the smallest scale and the narrowest store.

    Raises:
        TableError: a value needs more than 128 bits.
    """
    if isinstance(values, list):
        while scale > 0 and all(value % 10 == 0 for value in values):
            values, scale = [value // 10 for value in values], scale - 1
        low, high = min(values), max(values)
        if _I64[0] <= low and high <= _I64[1]:
            return natural_decimals(name, np.array(values, np.int64), scale)
        if scale == 0 and low >= 0 and high < 2**64:
            return natural_integers(np.array(values, np.uint64))
        return ColumnType.decimal(scale, 128), _store(name, values, ColumnType.decimal(scale, 128))
    while scale > 0 and not (values[:_PROBE] % 10).any() and not (values % 10).any():
        values, scale = values // 10, scale - 1
    if scale == 0:
        return natural_integers(values)
    if values.dtype == np.uint64:
        if int(values.max()) > _I64[1]:
            return ColumnType.decimal(scale, 128), ints_to_field_bytes(to_ints(values))
        values = values.view(np.int64)
    return ColumnType.decimal(scale), values


def natural_floats(values: npt.NDArray[np.float64], null: Cells | None) -> tuple[ColumnType, Cells]:
    """Converts floats without NaN (0.0 where null) to int, decimal or float64. May overwrite `values`."""
    for scale in range(FLOAT_MAX_SCALE + 1):
        if have_scale(values[:_PROBE], scale) and have_scale(values, scale):
            type_ = ColumnType.decimal(scale) if scale else ColumnType.integer()
            return type_, scale_to_ints_in_place(values, scale)
    return ColumnType("float64"), _zeroed(float_codes(values), null)


def natural_times(type_: ColumnType, cells: Cells) -> tuple[ColumnType, Cells]:
    """Counts of nanoseconds to microseconds where that is exact; microseconds stay."""
    if type_.unit == "ns" and not (cells[:_PROBE] % 1000).any() and not (cells % 1000).any():
        return ColumnType(type_.kind, unit="us", zone=type_.zone), cells // 1000
    return type_, cells


def empty(name: str, type_: ColumnType, null: Cells) -> Column:
    """A column of nothing but nulls, of any type."""
    n = len(null)
    if type_.is_hashed:
        others = (np.zeros((n, 32), np.uint8) for _ in type_.parts[1:])
        return Column.of(name, type_, (np.zeros(n, np.uint64), *others), null)
    return Column.of(name, type_, (np.zeros(*_layout(type_, n)),), null)


def no_rows(name: str, type_: ColumnType) -> Column:
    """A column of a table without rows, of any type."""
    return empty(name, type_, np.zeros(0, np.bool_)).as_non_nullable()


def cast(column: Column, target: ColumnType) -> Column:
    """The same values in a declared type; the nearest ones where it is a rounded one.

    Raises:
        TableError: a value has no exact cell there; names the column.
    """
    if column.type == target:
        return column
    type_, null = column.type, column.null
    if null is not None and null.all():
        return empty(column.name, target, null)
    if not column.rows:
        return no_rows(column.name, target)
    if target == MIXED:
        return as_mixed(as_hashed(column))
    if type_.kind == target.kind == "text":
        return as_packed(column, target) if target.words else as_hashed(column)
    if target.rounded:
        return rounded(column, target)
    if type_.kind == "float64" and target.kind in ("int", "decimal"):
        column = natural(column)
        if column.type.kind == "float64":
            raise TableError(
                f"Column {column.name!r} holds floats that are no exact decimals of at most 15 digits.",
                why="Cells are exact, and nothing is rounded silently.",
                todo=rounding_advice(column.name, column.data[0]),
            )
    if column.type.kind in ("int", "decimal") and target.kind in ("int", "decimal"):
        cells = _rescaled(column, target)
    elif type_.kind in ("int", "decimal") and target.kind == "float64":
        cells = _zeroed(_as_floats(column, target), null)
    elif (
        type_.kind == target.kind
        and zone_rules(type_.zone) == zone_rules(target.zone)
        and type_.unit
        and target.unit
    ):
        cells = _rescaled(column, target)
    else:
        raise TableError(
            f"Column {column.name!r} is {type_.describe()} and cannot be taken as {target.describe()}.",
            todo="Convert it in the frame, or declare a type that holds its values.",
        )
    return Column.of(column.name, target, (cells,), null)


def _factor(type_: ColumnType) -> int:
    """Cells of a type count units of 1/factor."""
    return UNITS[type_.unit] if type_.unit else int(10 ** (type_.scale or 0))


def _rescaled(column: Column, target: ColumnType) -> Cells:
    cells = column.data[0]
    have, want = _factor(column.type), _factor(target)
    if cells.ndim == 1 and want == have:
        return _store(column.name, cells, target)
    if cells.ndim == 1 and want > have:
        ratio = want // have
        if max(1, -int(cells.min()), int(cells.max())) * ratio <= _I64[1]:
            return _store(column.name, cells.astype(np.int64) * ratio, target)
    values = []
    for value in to_ints(cells):
        scaled, rest = divmod(value * want, have)
        if rest:
            raise TableError(
                f"Column {column.name!r} holds values that are finer than {target.describe()} can hold.",
                why="Cells are exact, and nothing is rounded silently.",
                todo="Round the column in the frame, or declare a larger scale.",
            )
        values.append(scaled)
    return _store(column.name, values, target)


def _as_floats(column: Column, target: ColumnType) -> Cells:
    cells = column.data[0]
    scale = column.type.scale or 0
    # Only values that round-trip exactly: see have_scale.
    exact = cells.ndim == 1 and scale <= FLOAT_MAX_SCALE
    if not exact or max(-int(cells.min()), int(cells.max())) >= exact_scaled_int_bound(scale):
        raise TableError(
            f"Column {column.name!r} holds numbers that {target.describe()} cannot hold exactly.",
            todo="Leave it as it is, or convert it to float in the frame.",
        )
    return float_codes(cells / 10.0**scale)


def _store(name: str, values: Cells | list[int], target: ColumnType) -> Cells:
    """Integers in the vector that a type uses, after a check of its interval."""
    ends = (min(values), max(values)) if isinstance(values, list) else (int(values.min()), int(values.max()))
    target.check_range(name, *ends)
    if target.wide:
        return ints_to_field_bytes(values if isinstance(values, list) else to_ints(values))
    dtype, exact = _layout(target, 1)[1], not isinstance(values, list)
    return values.astype(dtype, copy=False) if exact else np.array(values, dtype)  # type: ignore[union-attr]


def _layout(type_: ColumnType, n: int) -> tuple[int | tuple[int, int], Any]:
    """Shape and dtype of the value part of a type that is not hashed."""
    if type_.wide:
        return (n, 32), np.uint8
    if type_.kind == "bool":
        return n, np.bool_
    # Widths below 64 bits are stored in 64: what the engine reads is the same for all.
    return n, np.uint64 if type_.kind == "float64" or type_.signed is False else np.int64


def _zeroed(cells: Cells, null: Cells | None) -> Cells:
    if null is not None:
        cells[null] = 0
    return cells


def check_scale(name: str, scale: object) -> int:
    """Validates a declared scale."""
    if isinstance(scale, bool) or not isinstance(scale, int) or not 0 <= scale <= MAX_SCALE:
        raise TableError(f"The scale declared for column {name!r} is not an integer from 0 to {MAX_SCALE}.")
    return scale
