"""Draws one panel of a chart, with its legend. Panels share their scales, unless they have different bins."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Final

from zkp_nb.formats.methods.charts import Scale
from zkp_nb.formats.methods.looks import Gradient, LabelFormat
from zkp_nb.verification.output_files.shown_charts import ShownChart
from zkp_nb.views.charts.axes import Axis, category_axis, number_axis, time_axis, with_tick_format
from zkp_nb.views.charts.colours import WHITE, Palette, apart_from, ink_on, usable_gradient
from zkp_nb.views.charts.frame import Frame
from zkp_nb.views.charts.marks import Placed, bar_shapes, box_shapes, line_shapes, place_points
from zkp_nb.views.charts.reference_lines import line_legend, line_values, reference_shapes
from zkp_nb.views.charts.svg import (
    LINE_HEIGHT,
    Drawing,
    one_line,
    shape,
    shortened,
    stacked,
    text,
    text_width,
    value_text,
    wrapped,
)
from zkp_nb.views.markup import Content, Element

_HEIGHT: Final = 250
_MAX_HEIGHT: Final = 1_000
_ROW_HEIGHT: Final = 20
_RADIUS: Final = 115
_MAX_KEYS: Final = 60
_SHAPES: Final = {"bar": bar_shapes, "histogram": bar_shapes, "box": box_shapes}

_ONE_SIGN: Final = Gradient(stops=("#f0f4f8", "#104e96"))
_BOTH_SIGNS: Final = Gradient(stops=("#aa242a", "#f0f4f8", "#104e96"), centre=0.0)
_CELL_CONTRAST: Final = 1.08
"""A cell without a value is white."""


def draw_panel(
    chart: ShownChart, panel: int, palette: Palette, width: int, extra_height: float = 0
) -> Drawing:
    """Raises `ValueError` or `ArithmeticError` if the values give no picture, such as a pie of zeros."""
    if chart.description.mark == "pie":
        return _pie(chart, panel, palette, width)
    if chart.description.mark == "heatmap":
        return _heat_map(chart, panel, width, extra_height)
    if chart.description.mark == "histogram":
        own = [point for point in chart.points if point.panel == panel]
        if own and {point.position for point in own} != {point.position for point in chart.points}:
            chart = replace(chart, points=own)
    frame, marks = _plot(chart, panel, palette, width, extra_height)
    legends = stacked(_legend(chart, palette, width), line_legend(chart, frame, palette, width))
    area = frame.around(marks)
    # Legends of different heights would shift the axes of subplots against each other.
    return stacked(area, legends) if chart.look.columns > 1 else stacked(legends, area)


def _plot(
    chart: ShownChart, panel: int, palette: Palette, width: int, extra_height: float
) -> tuple[Frame, Content]:
    description = chart.description
    placed = place_points(chart)
    height = _HEIGHT
    across = width // 70
    right_margin = 0.0
    if description.is_horizontal:
        position = _position_axis(chart, placed, 7)
        value = _value_axis(chart, placed, across)
        right_margin = max(text_width(value.label(level)) for mark in placed for level in mark.levels)
        if position.is_category:
            bars = len(chart.series) if description.stacking == "grouped" else 1
            needs_three_lines = max(map(text_width, chart.categories)) > width * 0.55
            height = _height_of_rows(
                len(chart.categories), max(42 if needs_three_lines else 28, 15 * min(bars, 5))
            )
    else:
        position = _position_axis(chart, placed, across)
        value = _value_axis(chart, placed, 7)
    frame = Frame(
        position,
        value,
        width,
        height + extra_height,
        is_horizontal=description.is_horizontal,
        right_margin=right_margin,
    )
    own = [mark for mark in placed if mark.point.panel == panel]
    shapes = list(_SHAPES.get(description.mark, line_shapes)(chart, own, frame, palette))
    # A line lies over the marks, and under their labels.
    marks = [it for it in shapes if it.tag != "text"]
    labels = [it for it in shapes if it.tag == "text"]
    return frame, [marks, list(reference_shapes(chart, frame, palette)), labels]


def _height_of_rows(count: int, row_height: int) -> int:
    return min(max(count * row_height, 120), _MAX_HEIGHT)


def _position_axis(chart: ShownChart, placed: Sequence[Placed], ticks: int) -> Axis:
    scale = chart.description.position
    ends = [end for mark in placed for end in (mark.start, mark.end)]
    ends += line_values(chart, on_values=False)
    if chart.axis_kind == "category":
        axis = category_axis(chart.categories)._replace(is_reversed=chart.description.is_horizontal)
    elif chart.axis_kind == "time":
        axis = time_axis(ends, ticks)
    else:
        is_whole = all(point.position % 1 == 0 for point in chart.points)
        axis = number_axis(ends, scale, ticks + 1, is_whole=is_whole, may_be_years=True)
    return _with_scale(axis, scale)


def _value_axis(chart: ShownChart, placed: Sequence[Placed], ticks: int) -> Axis:
    scale = chart.description.value
    levels = [level for mark in placed for level in mark.levels]
    if chart.description.mark in ("bar", "histogram", "area"):
        levels.append(0)
    is_whole = all(level % 1 == 0 for level in levels)
    axis = number_axis([*levels, *line_values(chart, on_values=True)], scale, ticks, is_whole=is_whole)
    look = chart.look
    if look.ticks:
        axis = with_tick_format(axis, look.ticks)
    return _with_scale(axis._replace(labels=look.labels), scale)


def _with_scale(axis: Axis, scale: Scale) -> Axis:
    title = one_line(scale.title) + (" (log scale)" if axis.is_log else "")
    return axis._replace(title=title.strip(), is_reversed=axis.is_reversed != scale.is_reversed)


def _legend(chart: ShownChart, palette: Palette, width: int) -> Drawing:
    if chart.series in ([""], [one_line(chart.description.value.title)]):
        return Drawing([], 0)
    _check_keys(len(chart.series))
    title = one_line(chart.description.series.title)
    lines = wrapped(title if title.endswith(("?", ":")) else f"{title}:", width - 10, 3) if title else []
    shapes = [text(line, 2, 10 + row * LINE_HEIGHT, "start") for row, line in enumerate(lines)]
    x = text_width(lines[-1]) + 12 if lines else 2
    y = 10 + max(len(lines) - 1, 0) * LINE_HEIGHT
    has_dashes = chart.description.mark == "line" and any(map(palette.dashes, range(len(chart.series))))
    for series, name in enumerate(chart.series):
        label = shortened(name or f"#{series + 1}", width - 20 - 7 * has_dashes)
        if x + text_width(label) + 16 + 7 * has_dashes > width:
            x = 2
            y += _ROW_HEIGHT
        colour = palette.of_series(series)
        if has_dashes:
            sample = shape(
                "line", x1=x, x2=x + 18, y1=y, y2=y, stroke=colour, stroke_width=2, **palette.dashes(series)
            )
            shapes += [sample, text(label, x + 22, y, "start")]
        else:
            shapes += _key(colour, label, x, y)
        x += text_width(label) + 30 + 7 * has_dashes
    return Drawing(shapes, y + 12)


def _check_keys(count: int) -> None:
    if count > _MAX_KEYS:
        raise ValueError("The legend is too long.")


def _key(colour: str, label: str, x: float, y: float) -> list[Element]:
    return [
        shape("rect", x=x, y=y - 5, width=10, height=10, rx=2, fill=colour),
        text(label, x + 15, y, "start"),
    ]


def _pie(chart: ShownChart, panel: int, palette: Palette, width: int) -> Drawing:
    """The slices run clockwise from the top, in the order of the legend."""
    if any(None in point.values for point in chart.points):
        raise ValueError("Without the blank values, the shares are not known.")
    slices = sorted(
        (int(point.position), point.values[0] or 0, palette.of_point(point))
        for point in chart.points
        if point.panel == panel
    )
    _check_keys(len(slices))
    if len(chart.series) > 1:
        raise ValueError("The values are not the parts of one whole.")
    total = sum(value for _, value, _ in slices)
    own = chart.look.labels
    percent = own if own and own.unit == "share" else LabelFormat(decimals=1, unit="share")
    wedges = []
    keys = []
    start = 0.0
    for row, (category, value, colour) in enumerate(slices):
        share = value / total
        label = percent.text(share)
        # Two arcs, since one cannot be a whole circle.
        corners = ["{:.2f} {:.2f}".format(*_on_circle(start + share * part, _RADIUS)) for part in (0, 0.5, 1)]
        outline = f"A{_RADIUS} {_RADIUS} 0 0 1 ".join(corners)
        wedges.append(shape("path", d=f"M0 0L{outline}Z", fill=colour, class_="gap"))
        if share >= 0.08:
            wedges.append(
                text(label, *_on_circle(start + share / 2, _RADIUS * 0.7), class_=palette.ink(colour))
            )
        y = 10 + row * _ROW_HEIGHT
        keys += _key(colour, shortened(chart.categories[category], width - 110), 20, y)
        keys.append(text(label, width - 20, y, "end"))
        start += share
    disc = shape("g", wedges, transform=f"translate({width // 2} {_RADIUS + 6})")
    return stacked(Drawing([disc], 2 * _RADIUS + 16), Drawing(keys, len(slices) * _ROW_HEIGHT + 4))


def _on_circle(turns: float, radius: float) -> tuple[float, float]:
    return radius * math.sin(turns * math.tau), -radius * math.cos(turns * math.tau)


def _heat_map(chart: ShownChart, panel: int, width: int, extra_height: float) -> Drawing:
    rows = _with_scale(category_axis(chart.categories)._replace(is_reversed=True), chart.description.position)
    columns = _with_scale(category_axis(chart.series), chart.description.series)
    height = _height_of_rows(len(chart.categories), 32) + extra_height
    frame = Frame(rows, columns, width, height, is_horizontal=True)
    cells = [(point, value) for point in chart.points for value in point.values if value is not None]
    low = min(value for _, value in cells)
    high = max(value for _, value in cells)
    gradient = usable_gradient(chart) or (_BOTH_SIGNS if low < 0 < high else _ONE_SIGN)
    span = gradient.span([low, high])
    own = chart.look.labels
    shapes = []
    labels = []
    for point, value in cells:
        if point.panel != panel:
            continue
        box = frame.box(point.position - 0.5, point.position + 0.5, point.series - 0.5, point.series + 0.5)
        colour = _cell_colour(gradient, value, span)
        shapes.append(shape("rect", **box, fill=colour, class_="gap" if box["width"] > 8 else ""))
        label = f"{value:.2f}" if 0.1 <= max(-low, high) <= 1 else value_text(value)
        label = own.text(value) if own else label
        fits = text_width(label) < box["width"] and box["height"] >= 12
        class_ = f"value {ink_on(colour)}"
        labels.append(
            text(label, *frame.point(point.position, point.series), class_=class_) if fits else None
        )
    bar = _colour_bar(
        gradient, span, own.text if own else value_text, one_line(chart.description.value.title), width
    )
    return stacked(bar, frame.around([shapes, labels if all(labels) else None]))


def _cell_colour(gradient: Gradient, value: float, span: tuple[float, float]) -> str:
    return apart_from(gradient.colour_at(value, span), WHITE, _CELL_CONTRAST)


def _colour_bar(
    gradient: Gradient, span: tuple[float, float], spell: Callable[[float], str], title: str, width: int
) -> Drawing:
    steps = 20
    low, high = span
    start = f"{shortened(title, width - 220)}: {spell(low)}" if title else spell(low)
    left = text_width(start) + 8
    shapes = [text(start, 2, 10, "start"), text(spell(high), left + 5 * steps + 7, 10, "start")]
    for step in range(steps):
        colour = _cell_colour(gradient, min(low + (high - low) * step / (steps - 1), high), span)
        shapes.append(shape("rect", x=left + 5 * step, y=5, width=6, height=10, fill=colour))
    return Drawing(shapes, 16)
