"""The bins of a histogram. As in numpy, each includes its start, and the last one also its end."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import numpy as np
import pandas as pd

_MAX_LOG_ROWS: Final = 25

HAS_AUTOMATIC_RULE: Final = np.lib.NumpyVersion(np.__version__) >= "2.3.0"
"""Earlier versions of numpy choose the number of bins in another way than `automatic_count`."""


def equal_bin_starts(values: pd.Series[float], count: float) -> pd.Series[float]:
    """The start of each value's bin, with so many bins from the least value to the greatest."""
    least = values.min()
    span = values.max() - least
    span = span + (span == 0)
    numbers = ((values - least) * count // span).clip(upper=count - 1)
    return (least + numbers * span / count).round(6)


def listed_bin_starts(values: pd.Series[float], edges: Sequence[float]) -> pd.Series[float]:
    """The start of each value's bin, or null if it is in none."""
    starts = values * 0 + edges[0]
    for edge in edges[1:-1]:
        starts = starts.mask(values >= edge, edge)
    return starts.where(values.between(edges[0], edges[-1]))


def automatic_count(values: pd.Series[float]) -> float:
    """The number of bins for `bins="auto"`."""
    rows = values.count()
    sturges = 1 + sum((rows > 2**power) * 1 for power in range(_MAX_LOG_ROWS))
    most = _ceiling(2 * rows**0.5)
    spread = values.quantile(0.75) - values.quantile(0.25)
    has_no_spread = (spread == 0) * 1
    ratio = (values.max() - values.min()) / (2 * spread + has_no_spread)
    freedman_diaconis = _ceiling(ratio * rows ** (1 / 3)) + has_no_spread * most
    return _greater(sturges, -_greater(-freedman_diaconis, -most))


def _ceiling(number: float) -> float:
    return -(-number // 1)


def _greater(first: float, second: float) -> float:
    """`max` would branch on the data."""
    return first + (second > first) * (second - first)
