"""Draws tables of results: large figures, tables with bars, a histogram, a confusion matrix.

Charts are HTML and CSS, because untrusted notebooks drop SVG. Where the style sheet is dropped too, the numbers stay.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from datetime import date, timedelta
from decimal import Context
from fractions import Fraction
from typing import Final

from zkp_nb.circuits.expressions.number_format import MEASURE_DIGITS, percent_of
from zkp_nb.circuits.wording import listed, quoted, value_text
from zkp_nb.verification.results import ResultTable, Value
from zkp_nb.views.markup import Content, Element, element, folded, prose, table

MAX_ROWS: Final = 12
"""Rows, or columns of a cross table, that are shown unfolded."""

MAX_FOLDED: Final = 200
"""Further rows that are shown on request."""

_PERCENT: Final = frozenset(
    {"accuracy", "precision", "recall", "f1", "share", "rate", "rate_ratio", "rate_difference"}
    | {"selection_rate", "true_positive_rate", "false_positive_rate"}
)
_BARS: Final = ("rate", "share", "rows")
"""The first of these metrics that a grouped table has is drawn as bars."""

_IMPLIED_BY: Final = {"variance": "std", "population_variance": "population_std", "sum": "std", "mse": "rmse"}
"""Metrics that are hidden if the related metric precedes them."""

_SKIPPED_ROWS: Final = ("below", "above", "nulls")
_PROFILE_ORDER: Final = ("count", "nulls", "mean", "std", "min", "p25", "median", "p75", "max")
_LABELS: Final = {
    **{each: each.upper() for each in ("auc", "rmse", "mae", "mse", "f1")},
    **{"r2": "R²", "chi_squared": "χ²", "p_value": "p-value"},
}


def figure(results: ResultTable) -> Content:
    """Returns the chart or table that suits these results."""
    if results.across:
        return _matrix(results)
    if results.index == ("bin",):
        return _histogram(results)
    if len(results.keys) == 1 and not results.results[0].group:
        return _tiles(results)
    return _rows(results)


def inline_figures(results: ResultTable, limit: int) -> list[Content]:
    """Returns the first few values as words: those of a whole table, or one for each group."""
    figures: list[Content]
    if results.results[0].group:
        metrics = [*map(str, results.columns)]
        kinds = [metric.partition("(")[0] for metric in metrics]
        main = next((kinds.index(kind) for kind in ("rate", "mean", "share") if kind in kinds), 0)
        figures = [
            [
                f"{_label(metrics[main])} " if position == 0 else None,
                element("b", number_text(row[main], metrics[main])),
                f" for {_row_name(results.index, key)}",
            ]
            for position, (key, row) in enumerate(zip(results.keys, results.cells, strict=True))
        ]
    else:
        figures = [
            [
                f"{_row_name(results.index, key)}: " if len(results.keys) > 1 else None,
                f"{_label(results.columns[at])} ",
                element("b", number_text(row[at], str(results.columns[at]))),
            ]
            for key, row in zip(results.keys, results.cells, strict=True)
            for at in _shown(results)
            if row[at] or results.columns[at] not in _hidden_if_zero(results)
        ]
    words: list[Content] = [["; " if at else None, shown] for at, shown in enumerate(figures[:limit])]
    return [*words, f"; and {len(figures) - limit:,} more"] if len(figures) > limit else words


def number_text(value: Value, metric: str = "") -> str:
    """Returns a value for display. Floats are rounded; the sentence and `results` have all digits."""
    if value is None:
        return "–"
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, int):
        return f"{value:,}"
    if not isinstance(value, float) or not math.isfinite(value):
        return _key_text(value)
    if metric in _PERCENT:
        return percent_of(*Fraction(value).as_integer_ratio()).removeprefix("about ").replace(" ", "")
    if value and not 1e-4 <= abs(value) < 1e15:
        return f"{value:.3g}"
    digits = max(MEASURE_DIGITS, len(str(int(abs(value)))))
    return f"{Context(prec=digits).create_decimal(repr(value)).normalize():,f}"


def _key_text(key: Value) -> str:
    if isinstance(key, date | timedelta):
        return str(key)
    return "null" if key is None else value_text(key.hex() if isinstance(key, bytes) else key)


def _label(heading: Value) -> str:
    metric, bracket, columns = str(heading).partition("(")
    return _LABELS.get(metric, metric.replace("_", " ")) + bracket + columns


def _shown(results: ResultTable) -> list[int]:
    """The positions of the columns that are worth showing."""
    names = results.columns
    return [at for at, name in enumerate(names) if _IMPLIED_BY.get(str(name)) not in names[:at]]


def _hidden_if_zero(results: ResultTable) -> tuple[str, ...]:
    return _SKIPPED_ROWS if results.results[0].kind in ("histogram", "confusion") else ()


def _tiles(results: ResultTable) -> Element | None:
    (row,), first, quiet = results.cells, results.results[0], _hidden_if_zero(results)
    tiles = [
        element(
            "span",
            element("b", number_text(row[at], str(results.columns[at]))),
            " ",
            element("span", _label(results.columns[at])),
            " ",
            class_="zkp-tile",
        )
        for at in _shown(results)
        if row[at] or results.columns[at] not in quiet
    ]
    about = [listed(map(quoted, first.columns))] if first.columns else []
    about += [first.condition] if first.condition else []
    return (
        element(
            "div",
            element("span", prose(", ".join(about)), " ", class_="zkp-about"),
            tiles,
            class_="zkp-tiles",
        )
        if tiles
        else None
    )


def _rows(results: ResultTable) -> Content:
    names, shown, first = results.columns, _shown(results), results.results[0]
    bars = next((names.index(each) for each in _BARS if each in names and first.group), None)
    if "nulls" in names and not first.group:
        order = {name: at for at, name in enumerate(_PROFILE_ORDER)}
        shown.sort(key=lambda at: order.get(str(names[at]), len(order)))
    sizes = [] if bars is None else [_size(row[bars]) for row in results.cells]
    rows: list[Sequence[Content]] = []
    for number, (key, row) in enumerate(zip(results.keys, results.cells, strict=True)):
        cells = [number_text(row[at], str(names[at])) for at in shown]
        bar = [_bar("width", sizes[number], max(sizes))] if sizes else []
        rows.append([_row_name(results.index, key), *cells, *bar])
    heads = [", ".join(results.index), *(_label(names[at]) for at in shown), *([""] if sizes else [])]
    return _limited(_caption(results), heads, rows)


def _row_name(index: Sequence[str], key: Sequence[Value]) -> str:
    # These keys are labels that we generate, not cell values, so they are not quoted.
    ours = ("column", "condition", "table", "term", "bin")
    words = (str(each) if name in ours else _key_text(each) for name, each in zip(index, key, strict=True))
    return ", ".join(words)


def _caption(results: ResultTable) -> Content:
    first = results.results[0]
    if not first.group:
        return "Statistics"
    about = {each.columns for each in results.results}
    words = f"{listed(map(quoted, first.columns))} by" if len(about) == 1 and first.columns else "By"
    words += f" {listed(quoted(name) for name, _ in first.group)}"
    return prose(f"{words}, for {first.condition}" if first.condition else words)


def _limited(caption: Content, heads: Sequence[Content], rows: Sequence[Sequence[Content]]) -> Content:
    def part(some: Sequence[Sequence[Content]]) -> Element:
        return element("div", table(caption, heads, some, "zkp-numbers"), class_="zkp-scroll")

    if len(rows) <= MAX_ROWS + 2:
        return part(rows)
    rest, beyond = rows[MAX_ROWS : MAX_ROWS + MAX_FOLDED], len(rows) - MAX_ROWS - MAX_FOLDED
    note = element("p", f"And {beyond:,} more; zkp verify --json lists all.", class_="zkp-quiet")
    more = folded(f"{len(rows) - MAX_ROWS:,} more rows", part(rest), note if beyond > 0 else None)
    return [part(rows[:MAX_ROWS]), more]


def _size(value: Value) -> float:
    return float(value) if isinstance(value, int | float) else 0.0


def _bar(extent: str, size: float, largest: float) -> Element:
    share = 100 * size / largest if largest else 0
    bar = element("span", style=f"{extent}: {max(share, 1 if size else 0):.1f}%")
    return element("span", bar, class_=f"zkp-bar-{extent}")


def _histogram(results: ResultTable) -> Content:
    bins = [(str(key), _size(row[0])) for (key,), row in zip(results.keys, results.cells, strict=True)]
    if len(bins) > MAX_FOLDED:
        return _rows(results)
    largest = max(size for _, size in bins)
    columns = (
        element("span", _bar("height", size, largest), title=f"{name}: {size:,.0f}") for name, size in bins
    )
    low, high = bins[0][0][1:].partition(", ")[0], bins[-1][0][:-1].rpartition(", ")[2]
    axis = (element("span", each, " ") for each in (low, f"{len(bins)} bins, highest {largest:,.0f}", high))
    return [
        element("div", columns, class_="zkp-histogram"),
        element("div", axis, class_="zkp-axis"),
        folded("Counts", _rows(results)),
    ]


def _matrix(results: ResultTable) -> Content:
    largest = max(_size(each) for row in results.cells for each in row)

    def cell(value: Value) -> Element:
        level = math.ceil(4 * _size(value) / largest) if largest else 0
        return element("span", number_text(value), class_=f"zkp-heat zkp-heat-{level}")

    heads = ["", *map(_key_text, results.columns[:MAX_ROWS])]
    rows = [
        [_row_name(results.index, key), *map(cell, row[:MAX_ROWS])]
        for key, row in zip(results.keys[:MAX_ROWS], results.cells, strict=False)
    ]
    caption = f"{quoted(results.index[-1])} (rows) by {quoted(results.across)} (columns)"
    if max(len(results.keys), len(results.columns)) > MAX_ROWS:
        caption += f", the first {MAX_ROWS} of {len(results.keys):,} × {len(results.columns):,}"
    return element("div", table(prose(caption), heads, rows, "zkp-numbers zkp-matrix"), class_="zkp-scroll")
