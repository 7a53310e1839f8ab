"""Bars, bins, boxes, lines, areas and points: where each lies, and its shapes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import groupby, pairwise
from typing import Final, NamedTuple

from zkp_nb.formats.methods.charts import Steps
from zkp_nb.verification.output_files.shown_charts import Point, ShownChart
from zkp_nb.views.charts.colours import Palette
from zkp_nb.views.charts.frame import Frame
from zkp_nb.views.charts.svg import shape, text, text_width
from zkp_nb.views.markup import Element

_BAND_SHARES: Final = {"bar": 0.76, "box": 0.6}
_MAX_UNASKED_LABELS: Final = 24


class Placed(NamedTuple):
    """A point after grouping and stacking. It covers the positions from `start` to `end`, and stands on `base`."""

    point: Point
    start: float
    end: float
    base: float

    @property
    def middle(self) -> float:
        """The position of its centre."""
        return (self.start + self.end) / 2

    @property
    def levels(self) -> list[float]:
        """Where its values lie on their axis. A gap has none."""
        levels = [self.base + value for value in self.point.values if value is not None]
        return levels if len(levels) == len(self.point.values) else []


def place_points(chart: ShownChart) -> list[Placed]:
    """The points of all panels, by series. Positive and negative values have a stack each."""
    description = chart.description
    positions = sorted({point.position for point in chart.points})
    distances = (right - left for left, right in pairwise(positions))
    band = 1 if chart.axis_kind == "category" else min(distances, default=1)
    half = band * _BAND_SHARES.get(description.mark, 0) / 2
    is_grouped = description.stacking == "grouped" and _shares_positions(chart)
    stacks = defaultdict[tuple[int, float, bool], float](float)
    placed = []
    for point in sorted(chart.points, key=lambda point: point.series):
        start = point.position - half
        end = point.position + half if point.end is None else point.end
        if is_grouped:
            width = (end - start) / len(chart.series)
            start += point.series * width
            end = start + width
        value = point.values[0] or 0
        stack = point.panel, point.position, value < 0
        placed.append(Placed(point, start, end, stacks[stack]))
        if description.stacking == "stacked" and description.mark != "box":
            stacks[stack] += value
    return placed


def _shares_positions(chart: ShownChart) -> bool:
    """False if the series only give each bar its own colour."""
    return len({(point.panel, point.position) for point in chart.points}) < len(chart.points)


def bar_shapes(
    chart: ShownChart, placed: Sequence[Placed], frame: Frame, palette: Palette
) -> Iterator[Element]:
    """Yields bars or bins, and their values if there is room."""
    description = chart.description
    is_shared = _shares_positions(chart) or (description.mark == "histogram" and len(chart.series) > 1)
    is_layered = description.stacking == "layered" and is_shared
    is_stacked = description.stacking == "stacked" and is_shared
    labels = []
    for bar in filter(lambda bar: bar.levels, placed):
        box = frame.box(bar.start, bar.end, bar.base, bar.levels[0])
        thickness = "height" if frame.is_horizontal else "width"
        box[thickness] = max(box[thickness], 1)  # One far outlier would make all bars invisible.
        # An outline would hide a thin bar.
        outline = "gap" if min(box["width"], box["height"]) > 4 else ""
        colour = palette.of_point(bar.point)
        paint = {"fill": colour, "fill_opacity": ".55" if is_layered else "1"}
        yield shape("rect", **box, **paint, class_=outline, stroke_width=0.6)
        labels.append(
            _label_inside(bar, box, frame, palette.ink(colour))
            if is_stacked
            else _label_at_end(bar, box, frame)
        )
    is_simple = description.mark == "bar" and len(labels) <= _MAX_UNASKED_LABELS and not is_layered
    if description.has_value_labels or (is_simple and all(labels)):
        yield from filter(None, labels)


def _label_inside(bar: Placed, box: dict[str, float], frame: Frame, ink: str) -> Element | None:
    label = frame.value.label(bar.point.values[0] or 0)
    if text_width(label) > box["width"] or box["height"] < 12:
        return None
    return text(label, box["x"] + box["width"] / 2, box["y"] + box["height"] / 2, class_=f"value {ink}")


def _label_at_end(bar: Placed, box: dict[str, float], frame: Frame) -> Element | None:
    """Always above or to the right, where it cannot meet the labels of an axis."""
    label = frame.value.label(bar.point.values[0] or 0)
    x, y = frame.point(bar.middle, bar.base)
    if frame.is_horizontal:
        return (
            text(label, box["x"] + box["width"] + 4, y, "start", "value halo")
            if box["height"] >= 10
            else None
        )
    return (
        text(label, x, box["y"] - 8, class_="value halo") if text_width(label) <= box["width"] + 2 else None
    )


def box_shapes(_: ShownChart, placed: Sequence[Placed], frame: Frame, palette: Palette) -> Iterator[Element]:
    """Yields boxes with their medians and whiskers."""
    for box in filter(lambda box: box.levels, placed):
        lower, median, upper, *whiskers = box.levels
        half = (box.end - box.start) * 0.45
        sides = box.middle - half, box.middle + half
        for quartile, whisker in zip((lower, upper), whiskers, strict=False):
            yield frame.line(box.middle, box.middle, quartile, whisker, "ink")
            yield frame.line(box.middle - half / 2, box.middle + half / 2, whisker, whisker, "ink")
        colour = palette.of_point(box.point)
        yield shape("rect", **frame.box(*sides, lower, upper), fill=colour, fill_opacity=0.7, stroke=colour)
        yield shape("g", frame.line(*sides, median, median, "ink"), stroke_width=2)


def line_shapes(
    chart: ShownChart, placed: Sequence[Placed], frame: Frame, palette: Palette
) -> Iterator[Element]:
    """Yields lines, areas or points. A missing value breaks a line."""

    def series_if_shown(vertex: Placed) -> int | None:
        is_shown = (
            vertex.levels
            and frame.value.can_show(vertex.levels[0])
            and frame.position.can_show(vertex.middle)
        )
        return vertex.point.series if is_shown else None

    description = chart.description
    for series, group in groupby(placed, series_if_shown):
        if series is None:
            continue
        run = [*group]
        colour = palette.of_series(series)
        tops = [(vertex.middle, vertex.levels[0]) for vertex in run]
        outline = _with_steps(tops, description.steps)
        if description.mark == "area":
            bases = _with_steps([(vertex.middle, vertex.base) for vertex in run], description.steps)
            yield shape(
                "polygon", points=_pixels(outline + bases[::-1], frame), fill=colour, fill_opacity=0.55
            )
        if description.mark != "point":
            pixels = _pixels(outline, frame)
            yield shape(
                "polyline",
                points=pixels,
                fill="none",
                stroke=colour,
                stroke_width=2,
                stroke_linejoin="round",
                **palette.dashes(series),
            )
        if description.mark == "point" or description.has_markers or len(run) == 1:
            for vertex, top in zip(run, tops, strict=True):
                x, y = frame.point(*top)
                yield shape("circle", cx=x, cy=y, r=3.5, fill=palette.of_point(vertex.point))


def _with_steps(vertices: list[tuple[float, float]], steps: Steps) -> list[tuple[float, float]]:
    if not steps:
        return vertices
    corners = vertices[:1]
    for (left, before), (right, after) in pairwise(vertices):
        jump = {"pre": left, "mid": (left + right) / 2, "post": right}[steps]
        corners += [(jump, before), (jump, after), (right, after)]
    return corners


def _pixels(vertices: Sequence[tuple[float, float]], frame: Frame) -> str:
    return " ".join("{:.1f},{:.1f}".format(*frame.point(*vertex)) for vertex in vertices)
