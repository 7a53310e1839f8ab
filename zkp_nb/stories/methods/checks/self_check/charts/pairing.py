"""Pairs each point that a reader would see with the one that the library has drawn."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

import pandas as pd

from zkp_nb.stories.methods.checks.self_check.charts.labels import find_label, is_label, text_of
from zkp_nb.stories.methods.checks.self_check.shown_frames import ShownDifferently
from zkp_nb.stories.methods.running.drawings.records import Drawing, DrawnPoint
from zkp_nb.verification.output_files.shown_charts import Point, ShownChart

_LAST_DECIMAL: Final = 2e-6
_START_AT_ZERO: Final = ("bar", "histogram", "pie")


class Pair(NamedTuple):
    """A point of the method, and the library's."""

    own: Point
    drawn: DrawnPoint


def is_close(own: float | None, drawn: float) -> bool:
    """Whether a published number, which has six decimals, is a drawn one."""
    if own is None:
        return not math.isfinite(drawn)
    return math.isclose(own, drawn, rel_tol=1e-9, abs_tol=_LAST_DECIMAL)


def is_blank(values: Sequence[float | None], mark: str) -> bool:
    """Whether a point with these values leaves no trace in the picture."""
    return all(
        value is None or not math.isfinite(value) or (not value and mark in _START_AT_ZERO)
        for value in values
    )


def pair_points(chart: ShownChart, drawing: Drawing) -> Iterator[Pair]:
    """Yields the pairs in the library's order. Raises `ShownDifferently` if a visible point has no partner."""
    description = chart.description
    free: dict[tuple[int | None, int | None], list[Point]] = {}
    for point in chart.points:
        free.setdefault((point.panel, point.series), []).append(point)
    rows = Counter[tuple[int | None, int | None]]()
    for drawn in drawing.points:
        panel = find_label(chart.panels, drawn.panel) if "panel" in description.roles else 0
        group = panel, _series_of(chart, drawn)
        row = rows[group]
        rows[group] += 1
        if is_blank(drawn.values, description.mark) or math.isnan(drawn.place):
            continue
        points = free.get(group, [])
        # The next point usually is the partner, which saves searching a long line.
        following = [point for point in points[:1] if is_close(point.values[0], drawn.values[0])]
        candidates = _at_position(chart, following, drawn, row) or _at_position(chart, points, drawn, row)
        if not candidates:
            labels = (
                text_of(label) for label in (drawn.panel, drawn.series, drawn.label) if label is not None
            )
            raise ShownDifferently(
                f"the library draws {drawn.values[0]:g} at {[*labels]}, and the method does not"
            )
        own = min(candidates, key=lambda point: not is_close(point.values[0], drawn.values[0]))
        free[group].remove(own)
        yield Pair(own, drawn)
    for point in (point for points in free.values() for point in points):
        if not is_blank(point.values, description.mark):
            label = chart.categories[int(point.position)] if chart.categories else point.position
            raise ShownDifferently(
                f"the method has {point.values[0]} at {label!r}, which the library does not draw"
            )


def _series_of(chart: ShownChart, drawn: DrawnPoint) -> int | None:
    description = chart.description
    if not description.is_wide and "series" not in description.roles:
        return 0
    if drawn.series is None:
        return drawn.number if len(chart.series) > 1 else 0
    if description.mark == "heatmap" and description.series.names:
        return drawn.number
    return find_label(chart.series, drawn.series)


def _at_position(chart: ShownChart, points: Sequence[Point], drawn: DrawnPoint, row: int) -> list[Point]:
    description = chart.description
    if description.mark == "histogram":
        start, end = drawn.extent or (math.nan, math.nan)
        return [
            it
            for it in points
            if it.position - _LAST_DECIMAL <= start and end <= (it.end or 0) + _LAST_DECIMAL
        ]
    if chart.axis_kind != "category":
        return [point for point in points if _has_coordinate(point, drawn)]
    if description.position.order == "rows" and row < len(chart.categories):
        label = chart.categories[row]
        # A chart that omits the author's ticks, or the legend of its slices, keeps its proven labels.
        omission = "annotations" if description.mark == "pie" and drawn.label is None else "tick formats"
        has_name = drawn.name is not None and omission not in description.omitted
        is_unnamed = "position" not in description.roles or (drawn.label is None and not has_name)
        is_renamed = description.mark == "heatmap" and bool(description.position.names)
        if is_unnamed or is_renamed or is_label(label, drawn.label) or is_label(label, drawn.name or ""):
            return [point for point in points if point.position == row]
    place = find_label(chart.categories, drawn.label) if "position" in description.roles else 0
    return [point for point in points if point.position == place]


def _has_coordinate(point: Point, drawn: DrawnPoint) -> bool:
    label = drawn.label
    if isinstance(label, pd.Period):
        return label.start_time.timestamp() <= point.position <= label.end_time.timestamp()
    if isinstance(label, pd.Timestamp):
        return abs(label.timestamp() - point.position) < 1e-2
    if isinstance(label, int | float) and is_close(point.position, label):
        return True
    return is_close(point.position, drawn.place) or bool(
        drawn.extent and is_close(point.position, drawn.extent[0])
    )
