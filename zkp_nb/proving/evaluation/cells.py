"""Reads the cells of a result from the witness of its circuit."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import date, timedelta
from decimal import Decimal
from fractions import Fraction
from typing import Final, TypeAlias

import numpy as np
import pandas as pd

from zkp_nb.circuits.plans.circuit import WIDTHS
from zkp_nb.circuits.plans.floats.decoding import floats_of
from zkp_nb.circuits.plans.floats.reals import error_of, nearest_floats
from zkp_nb.circuits.plans.floats.tolerances import Imprecise, ilog10
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.encodings import memory_of
from zkp_nb.circuits.plans.terms import ONE
from zkp_nb.circuits.plans.values import DAY, EPOCH, Value, kind_name
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.precision import TOLERANCE

Cell: TypeAlias = bool | int | Decimal | float | str | date | timedelta | None

_MAX_DIGITS: Final = 38
"""Of a decimal column."""


def cells_by_row(rows: Rows, value: Value) -> dict[int, Cell]:
    """The cells that are not null. Integers and decimals are exact, and any other number is a float."""
    present = rows.where(value.present)
    numbers = np.flatnonzero(present.mask).tolist()
    return dict(zip(numbers, _decode(present, value), strict=True)) if numbers else {}


def _decode(rows: Rows, value: Value) -> Sequence[Cell]:
    if value.kind == "text":
        texts, places = memory_of(rows, value).texts_of(rows, value)
        return [texts[place].decode() for place in places]
    numbers = rows.values(value.number)[rows.mask].tolist()
    match value.kind:
        case "bool":
            return [*map(bool, numbers)]
        case "number" if value.divisor == ONE and (decimals := _decimals(numbers, value.unit)):
            return decimals
        case "number" | "real":
            floats = [*map(float, nearest_floats(rows, value)[rows.mask])]
            if value.approximation and (error := error_of(value)):
                if rows.circuit.width == WIDTHS[0] and 8 * error > 10.0**TOLERANCE * (
                    1 + min(map(abs, floats))
                ):
                    raise Imprecise
                # Later digits are noise.
                return [
                    round(number, -ilog10(error)) if abs(number) > float(error) else 0.0 for number in floats
                ]
            return floats
        case "float64":
            return [*map(float, floats_of(rows, value.number)[rows.mask])]
        case "time" if value.divisor == ONE and value.unit == DAY:
            return [*map(_date, numbers)]
        case "time" | "zoned time" | "duration":
            counts = map(Fraction, numbers, rows.values(value.divisor)[rows.mask].tolist())
            return [_time(count * value.unit, value) for count in counts]
    raise Unsupported(
        f"An output with {kind_name(value)} cannot be published.", todo="Leave that column out."
    )


def _decimals(numbers: Sequence[int], unit: Fraction) -> Sequence[int | Decimal]:
    """The multiples of a unit; none if no decimal column holds them."""
    scale = next((scale for scale in range(_MAX_DIGITS) if 10**scale % unit.denominator == 0), None)
    if scale is None:
        return []
    factor = int(unit * 10**scale)
    largest = max(map(abs, numbers)) * factor
    if not scale and largest < 2**63:
        return [number * factor for number in numbers]
    return [Decimal(f"{number * factor}e-{scale}") for number in numbers] if largest < 10**_MAX_DIGITS else []


def _date(days: int) -> date:
    try:
        return EPOCH.date() + timedelta(days)
    except OverflowError:
        raise Unsupported(
            "A date outside the years 1 to 9999 cannot be published.",
            todo="Correct such dates in the data, or filter them out in the script.",
        ) from None


def _time(seconds: Fraction, value: Value) -> pd.Timestamp | pd.Timedelta:
    is_coarse = (seconds * 10**6).denominator == 1
    count = round(seconds * (10**6 if is_coarse else 10**9))
    if value.kind == "duration":
        return pd.Timedelta(count, unit="us" if is_coarse else "ns")
    return pd.Timestamp(count, unit="us" if is_coarse else "ns", tz=value.zone)
