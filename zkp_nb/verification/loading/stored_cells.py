"""Converts a value of a Parquet file to its cells in a record's type, as `table` does with whole columns."""

from __future__ import annotations

import math
import struct
from fractions import Fraction
from typing import Any, Final

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.encoding import exact_scaled_int_bound
from zkp_nb.formats.cells.types import UNITS, ColumnType
from zkp_nb.util.float_codes import code_of
from zkp_nb.verification.loading.schemas import StoredType

_DAY: Final = 86_400
_NUMBERS: Final = ("int", "float", "decimal")
_MAX_FLOAT_DECIMALS: Final = 60


def cells_of(value: Any, stored: StoredType, type_: ColumnType) -> tuple[int, ...]:
    """Returns the cell of each part of a value that is not null.

    Raises:
        ValueError: the type does not hold it.
    """
    if type_.is_hashed:
        if stored.kind != type_.kind:
            raise ValueError("it is of another kind")
        try:
            cells = type_.encode_scalar(value.decode() if stored.kind == "text" else value)
        except TableError:
            raise ValueError("it is too long") from None
        return cells if isinstance(cells, tuple) else (cells,)
    cell = _cell(value, stored, type_)
    low, high = type_.interval() or (cell, cell)
    if cell != int(cell) or not low <= cell <= high:
        raise ValueError("it has no exact cell")
    return (int(cell),)


def _cell(value: Any, stored: StoredType, type_: ColumnType) -> int | Fraction:
    if stored.kind in _NUMBERS and type_.kind in ("int", "decimal", "float64"):
        return _number_cell(value, stored, type_)
    if stored.kind == type_.kind and type_.kind in ("bool", "date"):
        return int(value)
    if type_.unit and stored.kind == "date" and type_.kind == "timestamp" and not type_.zone:
        return int(value) * _DAY * UNITS[type_.unit]
    kind = "duration" if stored.kind == "time" else stored.kind
    if type_.unit and kind == type_.kind and bool(stored.zone) == bool(type_.zone):
        return Fraction(value * UNITS[type_.unit], UNITS[stored.unit])
    raise ValueError("it is of another kind")


def _number_cell(value: Any, stored: StoredType, type_: ColumnType) -> int | Fraction:
    scale = type_.scale or 0
    if stored.kind == "int" and not _fits_its_width(value, stored):
        raise ValueError("libraries cut it to its width")
    if stored.kind != "float":
        if type_.kind != "float64" and not type_.rounded:
            return Fraction(value * 10**scale, 10**stored.scale)
        if abs(value) >= exact_scaled_int_bound(stored.scale):
            raise ValueError("no float holds it")
        value /= 10.0**stored.scale
    elif stored.bits == 32:
        value = _as_printed(value)
    if type_.kind == "float64":
        return code_of(value + 0.0)
    scaled = value * 10.0**scale
    if not abs(scaled) < exact_scaled_int_bound(scale):
        raise ValueError("it has too many digits")
    cell: int = round(scaled)
    if not type_.rounded and cell / 10.0**scale != value:
        raise ValueError("it is no decimal of this scale")
    return cell


def _fits_its_width(value: int, stored: StoredType) -> bool:
    low = -(1 << stored.bits - 1) if stored.is_signed else 0
    return low <= value < low + (1 << stored.bits)


def _as_printed(value: float) -> float:
    """Returns the decimal with the fewest digits after the point that is the same float of 32 bits."""
    if not math.isfinite(value):
        return value
    candidates = (round(value, digits) for digits in range(_MAX_FLOAT_DECIMALS))
    return next(near for near in candidates if struct.unpack("f", struct.pack("f", near))[0] == value)
