"""A cache of numeric columns from an earlier read of the same data.

A frame is read again for every claim about it. Comparing its numbers with the cached ones takes a fraction of
the time of a copy, and no memory.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Final
from weakref import WeakKeyDictionary

import numpy as np

from zkp_nb.table.cells import Cells, blocks, float_values
from zkp_nb.table.columns import Column

_FEWEST: Final = 1 << 16
"""Rows from which on a column is looked for."""

_read: Final[WeakKeyDictionary[Column, np.dtype[np.generic]]] = WeakKeyDictionary()
"""What was read, and what the values were before."""


def same_cells(a: Cells, b: Cells) -> bool:
    """Whether two vectors of the same kind hold the same cells."""
    return a is b or (len(a) == len(b) and _agree(a, b))


def read(name: str, values: Sequence[Cells], null: Cells | None, convert: Callable[[], Column]) -> Column:
    """A column of numbers: one that is at hand and was made of the same values, or a new one.

    Args:
        values: vectors of one type, one after another; anything where null.
        null: which rows are; None where none is.
        convert: makes the column.
    """
    rows, dtype = sum(map(len, values)), values[0].dtype
    if rows < _FEWEST:
        return convert()
    for column, of in list(_read.items()):
        if of == dtype and len(column.data[0]) == rows and _holds(column, values, null):
            return column if column.name == name else replace(column, name=name)
    column = convert()
    if column.nullable == (null is not None):  # NaN is null too, but not marked as such
        _read[column] = dtype
    return column


def _holds(column: Column, values: Sequence[Cells], null: Cells | None) -> bool:
    if column.nullable != (null is not None):
        return False
    if null is not None and not same_cells(column.part("null").cells, null):
        return False
    cells, scale, at = column.data[0], column.type.scale, 0
    dtype = values[0].dtype

    def value_of(cells: Cells) -> Cells:
        # What was read from floats gives the same floats again (`have_scale`); integers have no scale.
        found = (
            float_values(cells) if column.type.kind == "float64" else cells / 10.0**scale if scale else cells
        )
        return found.astype(dtype, copy=False) if dtype.kind == "f" else found

    for part in values:
        if part.dtype == np.uint64:
            part = part.view(cells.dtype)  # int64 where all of them fit in
        rows = slice(at, at + len(part))
        if not _agree(cells[rows], part, value_of, None if null is None else null[rows]):
            return False
        at += len(part)
    return True


def _agree(
    cells: Cells,
    values: Cells,
    value_of: Callable[[Cells], Cells] = lambda cells: cells,
    null: Cells | None = None,
) -> bool:
    def agree(block: slice) -> bool:
        same = value_of(cells[block]) == values[block]
        return bool((same if null is None else same | null[block]).all())

    # Most columns differ in the first block.
    return all(map(agree, blocks(len(cells))))
