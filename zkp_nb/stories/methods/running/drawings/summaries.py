"""The statistics that a browser computes from the rows of a chart."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, Literal

import numpy as np


def is_quantity(label: object) -> bool:
    """Whether it is a number, and no flag."""
    return isinstance(label, int | float) and not isinstance(label, bool)


def present(values: Iterable[Any]) -> list[float]:
    """The values that are not missing."""
    return [float(value) for value in values if value is not None]


def stacks(numbers: Sequence[float]) -> list[float]:
    """How far bars with the same label reach on each side of zero."""
    return [sum(number for number in numbers if number > 0), sum(number for number in numbers if number < 0)]


def box_values(numbers: Sequence[float], method: Literal["hazen", "linear"]) -> tuple[float, ...]:
    """The quartiles, and the ends of Tukey's whiskers."""
    lower, median, upper = map(float, np.quantile(numbers, [0.25, 0.5, 0.75], method=method))
    margin = 1.5 * (upper - lower)
    inside = [number for number in numbers if lower - margin <= number <= upper + margin]
    return lower, median, upper, min(lower, *inside), max(upper, *inside)
