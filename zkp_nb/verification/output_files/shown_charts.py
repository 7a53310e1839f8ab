"""What a chart draws, given its description and its proven table. Views and the self-check both start from this."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from itertools import pairwise, product
from typing import Final, Literal, NamedTuple, TypeAlias

from zkp_nb.errors import TableError
from zkp_nb.formats.methods.charts import Chart, Role, Scale
from zkp_nb.formats.methods.looks import MAX_LINES, Look, Stroke
from zkp_nb.verification.output_files.grid import Cell, Time, is_number

MAX_POINTS: Final = 20_000
NULL_LABEL: Final = "NaN"
ROW_NUMBER: Final = "#"
"""Starts the label of a bar or slice that the script gives only a place, such as `#0` for the first."""

_MAX_NAME: Final = 100
_WHOLE_FLOAT: Final = re.compile(r"(-?[0-9]+)\.0+")

AxisKind: TypeAlias = Literal["category", "number", "time"]
_Label: TypeAlias = tuple[Cell, ...]


class Point(NamedTuple):
    """A bar, bin, box, slice, cell of a heat map, or point of a line.

    Attributes:
        panel, series: indexes into those of the chart.
        position: an index into its categories, a number, or a time in seconds since 1970.
        values: one, or those of a box. None is a gap.
        end: that of a bin.
        cell: the row and the value column of its first value in the table. An empty bin has none.
        colour: the author's, if it is not that of its series.
    """

    panel: int
    series: int
    position: float
    values: tuple[float | None, ...]
    end: float | None = None
    cell: tuple[int, int] | None = None
    colour: str | None = None


class ReferenceLine(NamedTuple):
    """A line across a chart. Its `axis` and `value` are as in `TypedLine`."""

    axis: Literal["x", "y"]
    value: float
    label: str
    stroke: Stroke
    is_typed: bool


@dataclass(frozen=True)
class ShownChart:
    """A chart with its labels in their order. Without series or panels, it has one whose label is empty.

    The rows of a heat map are its categories, and the columns its series. A line joins its points in their order.
    No text is escaped. It has a stroke for each series, or none.
    """

    description: Chart
    axis_kind: AxisKind
    categories: Sequence[str]
    series: Sequence[str]
    panels: Sequence[str]
    points: Sequence[Point]
    strokes: Sequence[Stroke] = ()
    lines: Sequence[ReferenceLine] = ()

    @property
    def look(self) -> Look:
        """The author's, or else the default."""
        return self.description.look or Look()

    def is_on_values(self, axis: str) -> bool:
        """Whether `x` or `y` is the axis of its values."""
        return (axis == "x") == self.description.is_horizontal

    def can_have_rule(self, axis: str) -> bool:
        """Whether a proven number has a place on its `x` or `y` axis."""
        has_axes = self.description.mark not in ("pie", "heatmap")
        return has_axes and (self.is_on_values(axis) or self.axis_kind == "number")


def shown_chart(chart: Chart, headings: Sequence[str], rows: Sequence[Sequence[Cell]]) -> ShownChart:
    """The chart of a table, given the headings of its value columns, and its rows with their labels first.

    Raises:
        TableError: the table does not fit the description, or has too many points.
    """
    width = len(chart.roles)
    has_its_values = chart.is_wide or len(headings) in ((3, 5) if chart.mark == "box" else (1,))
    if not has_its_values or any(len(row) != width + len(headings) for row in rows):
        raise TableError("A chart does not fit the columns of its table.")
    _limit_points(len(rows) * len(headings))

    def labels_of(role: Role) -> list[_Label]:
        return [
            tuple(cell for cell, own in zip(row, chart.roles, strict=False) if own == role) for row in rows
        ]

    positions = labels_of("position")
    ends = labels_of("end")
    kind = _axis_kind(chart, positions)
    categories, places = _arrange(positions, chart.position, chart.skips_null)
    series, series_places = _arrange(labels_of("series"), chart.series, chart.skips_null)
    panels, panel_places = _arrange(labels_of("panel"), chart.panel, chart.skips_null)
    points: list[Point] = []
    for number, row in enumerate(rows):
        position = places[number] if kind == "category" else _coordinate(positions[number][0])
        if position is None or (chart.skips_null and None in row[:width]):
            continue
        values = tuple(map(_number, row[width:]))
        end = _number(ends[number][0]) if ends[number] else None
        point = Point(panel_places[number], series_places[number], position, values, end, (number, 0))
        if chart.is_wide:
            points += (
                point._replace(series=column, values=(value,), cell=(number, column))
                for column, value in enumerate(values)
            )
        else:
            points.append(point)
    if chart.mark == "pie" and any((point.values[0] or 0) < 0 for point in points):
        raise TableError("A slice of a pie is negative.")
    if chart.skips_null and chart.mark in ("line", "area"):
        # The order of such rows is that of their labels' first appearance, and not that of the line.
        points = [point for point in points if None not in point.values]
        points.sort(key=lambda point: point.position)
    # A short table must not make a view draw long lists of labels many times.
    _limit_points(len(panels) * (len(categories) + len(series)))
    shown = ShownChart(
        chart,
        kind,
        _with_names(categories, chart.position) if kind == "category" else [],
        _with_names(headings if chart.is_wide else series, chart.series) or [""],
        panels or [""],
        _with_empty_bins(chart, points) if chart.mark == "histogram" else points,
    )
    return _with_look(shown)


def _with_look(chart: ShownChart) -> ShownChart:
    look = chart.look
    description = chart.description
    strokes = look.strokes if len(look.strokes) == len(chart.series) else ()
    points = list(chart.points)
    for accent in look.accents:
        if accent.point < len(points):
            points[accent.point] = points[accent.point]._replace(colour=accent.colour)
    lines = [
        ReferenceLine(line.axis, line.value, line.label, Stroke(colour=line.colour), is_typed=True)
        for line in look.lines
    ]
    if description.mark == "rule":
        if len(points) != 1:
            raise TableError("A reference line does not have one value.")
        axis: Literal["x", "y"] = "x" if description.is_horizontal else "y"
        stroke = strokes[0] if strokes else Stroke()
        value = points[0].values[0]
        lines = (
            [] if value is None else [ReferenceLine(axis, value, description.title, stroke, is_typed=False)]
        )
    return replace(chart, points=points, strokes=strokes, lines=lines)


def overlay(first: ShownChart, second: ShownChart) -> ShownChart | None:
    """Two consecutive charts as one, if the author drew them on the same axes and one chart can hold both."""

    def frame_of(chart: ShownChart) -> tuple[object, ...]:
        own = chart.description
        return (
            own.axes,
            own.mark,
            own.is_horizontal,
            own.steps,
            chart.axis_kind,
            chart.categories,
            chart.panels,
        )

    description = first.description
    lines = [*first.lines, *(line for line in second.lines if line not in first.lines)]
    if len(lines) > 2 * MAX_LINES:
        return None
    if "rule" in (description.mark, second.description.mark):
        plot, rule = (second, first) if description.mark == "rule" else (first, second)
        fits = plot.description.mark == "rule" or all(plot.can_have_rule(line.axis) for line in rule.lines)
        # Without a number, a line belongs to the chart before it.
        is_together = description.axes == second.description.axes and (description.axes or rule is second)
        return replace(plot, lines=lines) if is_together and fits else None
    if not description.axes or frame_of(first) != frame_of(second) or description.mark in ("pie", "heatmap"):
        return None
    has_own_stack = second.description.stacking == "stacked" and len(second.series) > 1
    leaves_stack = description.stacking == "stacked" and second.description.stacking != "stacked"
    if has_own_stack or leaves_stack or len(first.points) + len(second.points) > MAX_POINTS:
        return None
    omitted = tuple(sorted({*description.omitted, *second.description.omitted}))
    moved = [point._replace(series=point.series + len(first.series)) for point in second.points]
    return replace(
        first,
        description=second.description.model_copy(update={"omitted": omitted}),
        series=[*first.series, *second.series],
        points=[*first.points, *moved],
        strokes=[*_all_strokes(first), *_all_strokes(second)],
        lines=lines,
    )


def _all_strokes(chart: ShownChart) -> Sequence[Stroke]:
    return chart.strokes or [Stroke()] * len(chart.series)


def _limit_points(count: float) -> None:
    if count > MAX_POINTS:
        raise TableError(f"A chart has more than {MAX_POINTS:,} points.", todo="Draw fewer groups.")


def _axis_kind(chart: Chart, positions: Sequence[_Label]) -> AxisKind:
    cells = [cell for label in positions for cell in label if cell is not None]
    if chart.is_continuous and all(map(is_number, cells)):
        return "number"
    if chart.mark == "histogram":
        raise TableError("The bins of a histogram are not numbers.")
    return "time" if chart.is_continuous and all(isinstance(cell, Time) for cell in cells) else "category"


def _number(cell: Cell) -> float | None:
    if isinstance(cell, str | Time):
        raise TableError("A value of a chart is not a number.")
    return float(cell) if cell is not None and math.isfinite(cell) else None


def _coordinate(cell: Cell) -> float | None:
    if not isinstance(cell, Time):
        return _number(cell)
    try:
        return (cell.value - Time("1970-01-01").value).total_seconds()
    except ValueError:
        raise TableError("A time of a chart is out of range.") from None


def _label_text(label: _Label) -> str:
    texts = (
        NULL_LABEL if cell is None else cell.text if isinstance(cell, Time) else str(cell) for cell in label
    )
    return ", ".join(texts)


def _sort_key(label: _Label) -> list[tuple[int, float | Decimal, str]]:
    return [
        (0, cell, "")
        if isinstance(cell, int | float | Decimal)
        else (1 + (cell is None), 0, _label_text((cell,)))
        for cell in label
    ]


def _arrange(labels: Sequence[_Label], scale: Scale, skips_null: bool) -> tuple[list[str], list[int]]:
    """The texts of a scale in their order, and the place of each row among them."""
    if scale.order == "rows":
        texts = [_label_text(label) if label else f"{ROW_NUMBER}{row}" for row, label in enumerate(labels)]
        return texts, [*range(len(labels))]
    distinct = [label for label in dict.fromkeys(labels) if not (skips_null and None in label)]
    if scale.order == "ascending":
        distinct.sort(key=_sort_key)
    texts = [*scale.listed]
    free = {text: place for place, text in enumerate(texts)}
    places = {}
    for label in distinct:
        text = _label_text(label)
        # Whether a column holds 2 or 2.0 can depend on its missing values.
        whole = _WHOLE_FLOAT.fullmatch(text) if all(map(is_number, label)) else None
        places[label] = free.pop(whole[1] if whole else text, len(texts))
        if places[label] == len(texts):
            texts.append(text)
    return texts, [places.get(label, 0) for label in labels]


def _with_names(labels: Sequence[str], scale: Scale) -> list[str]:
    """The author names labels by their place, which the data may change. So a name never hides a proven label."""
    if len(scale.names) != len(labels):
        return [*labels]
    names = map(_short_name, scale.names)
    return [
        name if label in ("", name, f"{ROW_NUMBER}{place}") else f"{name} ({label})" if name else label
        for place, (name, label) in enumerate(zip(names, labels, strict=True))
    ]


def _short_name(name: str) -> str:
    """A view cuts long texts, so a padded name would push its proven label out."""
    words = " ".join(name.split())
    return words if len(words) <= _MAX_NAME else f"{words[: _MAX_NAME - 1]}…"


def _with_empty_bins(chart: Chart, points: Sequence[Point]) -> list[Point]:
    """The table lists only the bins that have values. Each panel has its own."""
    filled = {(point.panel, point.series, point.position, point.end): point for point in points}
    if len(filled) < len(points):
        raise TableError("A histogram has the same bin twice.")
    panels: dict[int, list[Point]] = {}
    for point in points:
        panels.setdefault(point.panel, []).append(point)
    complete: list[Point] = []
    for panel, own in panels.items():
        bins = {*pairwise(chart.edges), *map(_edges_of, own)}
        bins.update(_gaps_between(sorted(bins)))
        all_series = sorted({point.series for point in own})
        _limit_points(len(complete) + len(all_series) * len(bins))
        for series, (start, end) in product(all_series, sorted(bins)):
            complete.append(filled.get((panel, series, start, end), Point(panel, series, start, (0.0,), end)))
    return complete


def _edges_of(point: Point) -> tuple[float, float]:
    if point.end is None or point.end <= point.position:
        raise TableError("A bin of a histogram has no width.")
    return point.position, point.end


def _gaps_between(bins: Sequence[tuple[float, float]]) -> Iterator[tuple[float, float]]:
    total = 0.0
    for (start, end), (following, _) in pairwise(bins):
        widths = max((following - end) / (end - start), 0)
        total += widths
        _limit_points(total if math.isfinite(total) else math.inf)
        if count := round(widths):
            yield from pairwise(end + (following - end) * step / count for step in range(count + 1))
