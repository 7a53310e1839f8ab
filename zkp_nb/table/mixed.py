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
from zkp_nb.table.texts import Texts

MIXED: Final = ColumnType("mixed")


def mixed_column(name: str, rows: int, groups: Iterable[tuple[Sequence[int], Column]]) -> Column:
    """A column from groups of values of one kind each, with the rows that they are in. Other rows are null."""
    heads, tails, null = np.zeros(rows, np.uint64), np.zeros((rows, 32), np.uint8), np.ones(rows, np.bool_)
    parts = []
    for places, group in groups:
        at = np.asarray(places)
        parts.append(as_mixed(group))
        heads[at], tails[at] = parts[-1].data
        null[at] = False if group.null is None else group.null
    return Column.of(name, MIXED, (heads, tails), null if null.any() else None, _texts_of(parts))


def _texts_of(parts: Sequence[Column]) -> Texts:
    """What a prover needs to open the hashes of all groups."""
    codes: dict[int, bytes] = {}
    for part in parts:
        codes |= getattr(part.texts, "codes", None) or {}
    finders = (getattr(part.texts, "find", None) for part in parts)
    return Texts(
        (text for part in parts for text in part.texts), next(filter(None, finders), None), codes=codes
    )


def as_mixed(column: Column) -> Column:
    """The values of a column of any type as tagged values. Those that are hashed already keep their cells."""
    if column.type.is_hashed:
        return Column.of(column.name, MIXED, column.data, column.null, column.texts)
    codes = _codes(column)
    heads, tails = _hashes(column, codes)
    by_head = {head: code.encode() for head, code in zip(heads.tolist(), codes, strict=True) if head}
    return Column.of(column.name, MIXED, (heads, tails), column.null, Texts(codes=by_head))


def _hashes(column: Column, codes: Sequence[str]) -> tuple[Cells, Bytes]:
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
