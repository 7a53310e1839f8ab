"""Columns that mix kinds of values, such as numbers and "n/a": each value is hashed with a tag for its kind.

The encoding is specified in docs/specification/cells.md.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from fractions import Fraction
from math import isinf
from typing import Final

import numpy as np

from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import HASH_TAGS, Bytes, Cells, float_values, to_ints
from zkp_nb.formats.cells.types import UNITS, ColumnType
from zkp_nb.formats.cells.vectors import hash_values

MIXED: Final = ColumnType("mixed")


def mixed_column(name: str, rows: int, groups: Iterable[tuple[Sequence[int], Column]]) -> Column:
    """A column from groups of values of one kind each, with the rows that they are in. Other rows are null."""
    heads, tails, null = np.zeros(rows, np.uint64), np.zeros((rows, 32), np.uint8), np.ones(rows, np.bool_)
    texts: tuple[str, ...] = ()
    for places, group in groups:
        at = np.asarray(places)
        heads[at], tails[at] = as_mixed(group).data
        null[at] = False if group.null is None else group.null
        texts += group.texts
    return Column.of(name, MIXED, (heads, tails), null if null.any() else None, texts)


def as_mixed(column: Column) -> Column:
    """The values of a column of any type as tagged values. Those that are hashed already keep their cells."""
    cells = column.data if column.type.is_hashed else _hashes(column)
    return Column.of(column.name, MIXED, cells, column.null, column.texts)


def _hashes(column: Column) -> tuple[Cells, Bytes]:
    codes = _codes(column)
    ends = np.cumsum([0, *map(len, codes)], dtype=np.int64)
    data = np.frombuffer("".join(codes).encode(), np.uint8)
    return hash_values(HASH_TAGS["value"], data, ends, column.null)


def _codes(column: Column) -> list[str]:
    """For each row its kind and its exact value, in ASCII."""
    type_ = column.type
    if type_.kind == "float64":
        values = np.nan_to_num(float_values(column.data[0]), posinf=np.inf, neginf=-np.inf)
        return [f"number {_float(each)}" for each in values.tolist()]
    cells = to_ints(column.data[0])
    if type_.kind in ("int", "decimal"):
        unit = 10 ** (type_.scale or 0)
        return [f"number {Fraction(each, unit)}" for each in cells]
    kind = "instant" if type_.zone else type_.kind
    factor = UNITS["ns"] // UNITS[type_.unit] if type_.unit else 1
    return [f"{kind} {each * factor}" for each in cells]


def _float(value: float) -> object:
    """A float as the number that it prints as; a whole one as itself."""
    if isinf(value):
        return value
    return int(value) if value.is_integer() else Fraction(repr(value))
