"""Cells as text, exactly and without data libraries (docs/specification/receipts.md, "Published values")."""

from __future__ import annotations

import math
import re
from datetime import UTC, datetime, timedelta
from fractions import Fraction
from typing import Final

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.types import UNITS, ColumnType
from zkp_nb.util.float_codes import code_of

_EPOCH: Final = datetime(1970, 1, 1)
_DAY: Final = 86_400
_NUMBER: Final = re.compile(r"-?\d{1,400}(\.\d{1,400})?([eE][+-]?\d{1,3})?", re.ASCII)
_TIME: Final = re.compile(
    r"(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d:\d\d)(\.\d{1,9})?(Z|[+-]\d\d:?\d\d)?)?", re.ASCII
)
_DURATION: Final = re.compile(r"(?:(-?\d{1,15}) days ?\+?)?(?:(\d\d):(\d\d):(\d\d(?:\.\d{1,9})?))?", re.ASCII)


def format_cell(type_: ColumnType, cell: int) -> str:
    """The canonical text of a cell that is no hash. A timestamp with a zone is written in UTC.

    Raises:
        OverflowError: a date is outside the years 1 to 9999.
    """
    if type_.kind == "date":
        return (_EPOCH + timedelta(days=cell)).date().isoformat()
    if type_.unit is None:
        return format(type_.decode(cell), "f" if type_.kind == "decimal" else "").lower()
    seconds, rest = divmod(cell, UNITS[type_.unit])
    fraction = f".{rest * 10**9 // UNITS[type_.unit]:09}".rstrip("0") if rest else ""
    if type_.kind == "timestamp":
        return f"{_EPOCH + timedelta(seconds=seconds)}{fraction}{'Z' if type_.zone else ''}"
    days, seconds = divmod(seconds, _DAY)
    return f"{days} days {'+' if days < 0 else ''}{_EPOCH + timedelta(seconds=seconds):%H:%M:%S}{fraction}"


def parse_cells(type_: ColumnType, text: str) -> tuple[int, ...] | None:
    """The cell of each part of a value, from its canonical text or as pandas and polars write it.

    None if the text is not exactly a value of the type. Only a type of rounded floats rounds.
    """
    try:
        if type_.kind == "text":
            cells = type_.encode_scalar(text)
            return cells if isinstance(cells, tuple) else (cells,)
        cell, interval = _parse_cell(type_, text), type_.interval()
    except TableError, ValueError, OverflowError:
        return None
    if cell is None or interval is None or cell.denominator != 1 or not interval[0] <= cell <= interval[1]:
        return None
    return (int(cell),)


def _parse_cell(type_: ColumnType, text: str) -> Fraction | int | None:
    match type_.kind:
        case "bool":
            return {"false": 0, "true": 1}.get(text.lower())
        case "int" | "decimal" if _NUMBER.fullmatch(text):
            scaled = Fraction(text) * Fraction(10) ** (type_.scale or 0)
            return round(scaled) if type_.rounded else scaled
        case "float64" if text in ("inf", "-inf") or (_NUMBER.fullmatch(text) and math.isfinite(float(text))):
            return code_of(float(text) + 0.0)
        case "date" | "timestamp" if (parts := _TIME.fullmatch(text)) and bool(parts[4]) == bool(type_.zone):
            time = datetime.fromisoformat(f"{parts[1]}T{parts[2] or '00:00'}{parts[4] or 'Z'}")
            seconds = (time - _EPOCH.replace(tzinfo=UTC)) // timedelta(seconds=1) + Fraction(parts[3] or 0)
            return seconds * UNITS[type_.unit] if type_.unit else seconds / _DAY
        case "duration" if text and type_.unit and (parts := _DURATION.fullmatch(text)):
            days, hours, minutes, seconds = map(Fraction, parts.groups("0"))
            return (days * _DAY + hours * 3600 + minutes * 60 + seconds) * UNITS[type_.unit]
    return None
