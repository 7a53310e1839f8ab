"""How many decimal places a column of floats can keep, for rounding it and for advice in errors."""

from __future__ import annotations

import json
from typing import Final

from zkp_nb.formats.cells.encoding import (
    FLOAT_MAX_SCALE,
    Cells,
    float_limit,
    float_values,
)
from zkp_nb.formats.cells.types import MAX_SCALE
from zkp_nb.util.arrays import np, npt

DIGITS: Final = 7
"""That the largest number of a column keeps. Errors of floating point are so much smaller that they hardly ever decide
how a number is rounded, and quotients of so few digits take half the time."""


def decimal_places(values: npt.NDArray[np.float64], of_all: int = DIGITS, most: int = FLOAT_MAX_SCALE) -> int:
    """Digits after the point, of so many that the largest number keeps."""
    largest = largest_magnitude(values)
    before = int(np.floor(np.log10(largest))) + 1 if largest else 0
    return min(max(of_all - before, 0), most)


def largest_magnitude(values: npt.NDArray[np.float64]) -> float:
    return float(np.abs(values).max(initial=0))


def how_exact(name: str, codes: Cells | None, digits: int | None = None) -> str:
    """What makes numbers with a last digit of a column of floats.

    Args:
        codes: its cells; None where they are not at hand.
        digits: after the point; by default as many as fit.
    """
    values = float_values(np.zeros(0, np.uint64) if codes is None else codes)
    values = values[~np.isnan(values)]
    infinite = int(np.isinf(values).sum())
    if infinite:
        return f"Replace its {infinite:,} infinite value{'s' if infinite > 1 else ''} by null first."
    if (np.abs(values) >= float_limit(0)).any():
        return "Commit it in a larger unit: so large numbers have too many digits."
    if values.any() and largest_magnitude(values) < 10.0**-MAX_SCALE:
        return f"Commit it in a smaller unit: a scale is at most {MAX_SCALE}."
    scale = decimal_places(values, most=MAX_SCALE) if digits is None else digits
    return f"Commit it rounded: df.zkp.commit(scales={json.dumps({name: scale}, ensure_ascii=False)})."
