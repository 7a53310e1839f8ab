"""The bins of a histogram. As in numpy, each includes its start, and the last one also its end."""

from __future__ import annotations

from dataclasses import replace
from typing import Final, NamedTuple, cast

import numpy as np
import pandas as pd

from zkp_nb.formats.methods.charts import MAX_LISTED
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.stories.compiler.charts.arguments import constant_list, refuse_option
from zkp_nb.stories.compiler.charts.canvas import Plot
from zkp_nb.stories.compiler.charts.statistics import count_rows, transform, with_values
from zkp_nb.stories.compiler.charts.variables import Key, Variables, as_number
from zkp_nb.stories.compiler.conventions.chart_calls import BIN_START

_MAX_LOG_ROWS: Final = 25
_DECIMALS: Final = 6

_HAS_AUTOMATIC_RULE: Final = np.lib.NumpyVersion(np.__version__) >= "2.3.0"
"""Earlier versions of numpy choose the number of bins in another way than `_automatic_count`."""


class Histogram(NamedTuple):
    """The bins that have values. Their start and their end are the last two labels.

    Attributes:
        widths: those of these bins, unrounded.
        edges: all edges, if they do not depend on the data.
    """

    counts: Variables
    widths: Series
    edges: tuple[float, ...] = ()

    def normalized(self, stat: str, *, is_common: bool = False) -> Histogram:
        """With a density, a percentage or a proportion, of all rows or of those of each series and panel."""
        counts = self.counts
        groups = replace(counts, keys=[] if is_common else counts.keys[:-2])
        shares = counts.series(counts.values[0].col) / transform(groups, counts.values[0].col, "sum")
        values = shares / self.widths if stat == "density" else shares * 100 if stat == "percent" else shares
        return self._replace(counts=with_values(counts, stat, values))

    def plot(self, title: str = "", **fields: object) -> Plot:
        """Its plot, with a title for the axis of the bins."""
        plot = self.counts.plot("histogram", is_continuous=True, edges=self.edges, **fields)
        return plot.with_scale("position", title=title)


def histogram(variables: Variables, bins: object, limits: object = None) -> Histogram:
    """Counts values in bins that all groups share.

    Args:
        bins: their number, their edges, `auto`, or `discrete` for one around each whole step from the least value.
    """
    variables = variables.without_nulls(variables.values[0].col, *(key.col for key in variables.keys))
    values = variables.series(as_number(variables.values[0].col))
    edges = constant_list(bins)
    if edges is None and limits is not None:
        match constant_list(limits), bins:
            case [int() | float() as low, int() | float() as high], int() as count if 0 < count < MAX_LISTED:
                edges = [*np.linspace(low, high, count + 1).tolist()]
            case _:
                refuse_option("range")
    if edges is None:
        return _equal_bins(variables, values, bins)
    numbers = [edge for edge in edges if isinstance(edge, int | float) and np.isfinite(edge)]
    if len(numbers) < len(edges) or not 2 <= len(edges) <= MAX_LISTED:
        refuse_option("bins")
    return _listed_bins(variables, values, numbers)


def _equal_bins(variables: Variables, values: Series, bins: object) -> Histogram:
    least = values.min()
    span = values.max() - least
    is_flat = (span == 0) * 1
    rule = bins if isinstance(bins, str) else ""
    if rule == "discrete":
        least = least - 0.5
        count = span = _ceiling(span) + 1
    else:
        if rule == "auto" and _HAS_AUTOMATIC_RULE:
            count = _automatic_count(cast("pd.Series[float]", values)) * (1 - is_flat) + is_flat
        elif isinstance(bins, int) and 0 < bins <= MAX_LISTED:
            count = bins
        else:
            refuse_option("bins")
        least = least - is_flat * 0.5
        span = span + is_flat
    # `bin_errors` finds this formula in the plan.
    counts, numbers = _count_bins(variables, ((values - least) * count // span).clip(upper=count - 1))
    starts = least + numbers * span / count
    ends = least + (numbers + 1) * span / count
    return Histogram(_with_edges(counts, starts, ends), counts.series(c.constant(span / count)))


def _listed_bins(variables: Variables, values: Series, edges: list[float]) -> Histogram:
    variables = variables.filter((~_is_below(values, edges[0]) & ~_is_below(-values, -edges[-1])).col)
    cases = [(_is_below(values, edge).col, c.constant(number)) for number, edge in enumerate(edges[1:-1])]
    last = c.constant(len(cases))
    counts, numbers = _count_bins(variables, variables.series(c.case(cases, last) if cases else last))
    rounded = tuple(round(edge, _DECIMALS) for edge in edges)
    starts = numbers.map(dict(enumerate(rounded[:-1])))
    ends = numbers.map(dict(enumerate(rounded[1:])))
    widths = numbers.map({number: float(f"{width:.12g}") for number, width in enumerate(np.diff(edges))})
    return Histogram(_with_edges(counts, starts, ends), widths, rounded)


def _is_below(values: Series, edge: float) -> Series:
    """Compares with 0.3 in the place of 0.30000000000000004, which would need far wider numbers in the proof."""
    short = float(f"{edge:.14g}")
    is_below: Series = values <= short if short < edge else values < short
    return is_below


def _count_bins(variables: Variables, numbers: Series) -> tuple[Variables, Series]:
    """The counts, group by group, and the number of each one's bin."""
    counts = count_rows(
        replace(variables, keys=[*variables.keys, Key("position", "", numbers.col, "ascending")])
    )
    *groups, bins = counts.keys
    counts = replace(counts, keys=groups)
    if any(key.order == "appearance" for key in groups):
        counts = counts.sort(transform(counts, counts.table.places(), "min").col, bins.col)
    return counts, counts.series(bins.col)


def _with_edges(counts: Variables, starts: Series, ends: Series) -> Variables:
    start = Key("position", BIN_START, starts.round(_DECIMALS).col)
    return replace(counts, keys=[*counts.keys, start, Key("end", "bin to", ends.round(_DECIMALS).col)])


def _automatic_count(values: pd.Series[float]) -> float:
    """The number of bins that numpy chooses for floats."""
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
