"""Rounds calculated floats, which are not exact decimals, to the nearest decimal with a few digits.

Cells are exact, and so are the sums and quotients in proofs; a float that results from division or addition
is not. A column's type records that it is rounded (docs/specification/cells.md).
"""

from __future__ import annotations

from dataclasses import replace
from typing import Final

import numpy as np
import numpy.typing as npt

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import (
    Cells,
    exact_scaled_int_bound,
    float_codes,
    float_values,
    row_blocks,
)
from zkp_nb.formats.cells.rounding import largest_magnitude, rounding_advice, scale_for_significant_digits
from zkp_nb.formats.cells.types import MAX_SCALE, ColumnType

_SURE: Final = 13
"""Significant digits that stay correct after a few float operations, enough to recover `price * 1.19` exactly."""


def fitting(column: Column, most: int = MAX_SCALE) -> ColumnType:
    """The rounded type for a column of floats: the scale of its values without floating-point noise, or else `DIGITS`
    significant digits, with at most `most` decimal places. It has 32 bits if they suffice, which makes proofs faster.
    """
    values = float_values(column.data[0])
    values = values[np.isfinite(values)]  # drop nulls and infinities
    scale = scale_for_significant_digits(values, _SURE)
    cells, last = _nearest(values, scale), scale
    while last and cells is not None and not (cells % 10).any():
        cells, last = cells // 10, last - 1
    if last > scale - 3:
        last = scale_for_significant_digits(values)
    last = min(last, most)
    return ColumnType.rounded_to(last, 32 if largest_magnitude(values) * 10**last < 2**31 - 1 else 64)


def rounded(column: Column, target: ColumnType) -> Column:
    """Numbers as the nearest decimals.

    Raises:
        TableError: the column has other values, or some that are infinite, have more digits than a float, or do not fit
            the type.
    """
    if column.type.kind not in ("int", "decimal", "float64") or column.type.wide:
        raise TableError(f"Column {column.name!r} is {column.type.describe()}, which cannot be rounded.")
    codes, null, scale = as_floats(column), column.null, target.scale or 0
    values = float_values(codes)
    values = values if null is None else np.where(null, 0.0, values)
    found = _nearest(values, scale)
    if found is not None and values.any() and not found.any():
        raise TableError(
            f"Every number of column {column.name!r} is 0 when rounded to {scale} digits after the point.",
            todo=rounding_advice(column.name, codes),
        )
    if found is None:
        raise TableError(
            f"Column {column.name!r} holds numbers that have no {scale} digits after the point.",
            why="A float has 15 digits in all.",
            todo=rounding_advice(column.name, codes),
        )
    target.check_range(column.name, int(found.min()), int(found.max()))
    return replace(Column.of(column.name, target, (found,), null), floats=codes)


def as_floats(column: Column) -> Cells:
    """The float codes of a numeric column of at most 64 bits, before any rounding; 0 where null."""
    if column.type.kind == "float64":
        return column.data[0]
    if column.floats is not None:
        return column.floats
    codes = float_codes(column.data[0] / 10.0 ** (column.type.scale or 0))
    return codes if column.null is None else np.where(column.null, np.uint64(0), codes)


def lost(column: Column) -> npt.NDArray[np.bool_]:
    """The rows in which rounding removed more than floating-point noise."""
    if column.floats is None:
        return np.zeros(column.rows, np.bool_)
    values = float_values(column.floats)
    there = np.isfinite(values)
    committed = column.data[0] / 10.0 ** (column.type.scale or 0)
    difference = values - committed
    error = np.abs(difference)
    found: npt.NDArray[np.bool_] = there & (error > largest_magnitude(values[there]) / 10**_SURE)
    return found


def _nearest(values: npt.NDArray[np.float64], scale: int) -> Cells | None:
    """`rint(values * 10^scale)`; None if a result is infinite or exceeds the precision of floats."""
    cells, factor = np.empty(len(values), np.int64), 10.0**scale
    for block in row_blocks(len(values)):
        scaled = np.rint(values[block] * factor)
        if np.abs(scaled).max(initial=0) >= exact_scaled_int_bound(scale):
            return None
        cells[block] = scaled
    return cells
