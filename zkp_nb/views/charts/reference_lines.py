"""Draws reference lines. Their words are in the legend, where they cannot cover a mark.

Only a line at a typed value is dotted, and its entry says so after the author's words.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from typing import Final

from zkp_nb.formats.methods.looks import LabelFormat
from zkp_nb.verification.output_files.shown_charts import ReferenceLine, ShownChart
from zkp_nb.views.charts.axes import Axis
from zkp_nb.views.charts.colours import Palette
from zkp_nb.views.charts.frame import Frame
from zkp_nb.views.charts.svg import Drawing, one_line, shape, shortened, text, text_width
from zkp_nb.views.markup import Element

_TYPED: Final = "(typed, not proven)"
_ROW_HEIGHT: Final = 18
_SAMPLE: Final = 22


def line_values(chart: ShownChart, *, on_values: bool) -> list[float]:
    """The numbers that the axis of its values, or that of its positions, must hold for its lines."""
    return [line.value for line in chart.lines if chart.is_on_values(line.axis) == on_values]


def is_baseline(chart: ShownChart, line: ReferenceLine) -> bool:
    """Whether it only marks zero, and so states no figure."""
    return line.is_typed and not (line.value or line.label) and chart.can_have_rule(line.axis)


def reference_shapes(chart: ShownChart, frame: Frame, palette: Palette) -> Iterator[Element]:
    """Yields the lines across the frame."""
    for line in chart.lines:
        is_on_values = chart.is_on_values(line.axis)
        axis = frame.value if is_on_values else frame.position
        if not (axis.can_show(line.value) and axis.low <= line.value <= axis.high):
            continue
        if is_on_values:
            segment = frame.line(frame.position.low, frame.position.high, line.value, line.value, "reference")
        else:
            segment = frame.line(line.value, line.value, frame.value.low, frame.value.high, "reference")
        yield shape("g", segment, **_paint(chart, line, palette))


def line_legend(chart: ShownChart, frame: Frame, palette: Palette, width: int) -> Drawing:
    """An entry for each line, with its value."""
    shapes = []
    lines = [line for line in chart.lines if not is_baseline(chart, line)]
    for row, line in enumerate(lines):
        y = 10 + row * _ROW_HEIGHT
        axis = frame.value if chart.is_on_values(line.axis) else frame.position
        value = _value_text(chart, line, axis)
        ending = f"{value} {_TYPED}".strip() if line.is_typed else value
        label = (
            shortened(one_line(line.label), width - _SAMPLE - 16 - text_width(ending)) if line.label else ""
        )
        separator = (": " if value else " ") if label else ""
        shapes.append(shape("line", x1=2, x2=_SAMPLE, y1=y, y2=y, **_paint(chart, line, palette)))
        shapes.append(text(label + separator + ending, _SAMPLE + 6, y, "start"))
    return Drawing(shapes, len(lines) * _ROW_HEIGHT + 2 if lines else 0)


def _paint(chart: ShownChart, line: ReferenceLine, palette: Palette) -> Mapping[str, str]:
    paint = {"stroke": palette.of_line(line.stroke), "stroke_width": "1.6"}
    if is_baseline(chart, line):
        return paint | {"stroke_width": "1"}
    if line.is_typed:
        return paint | {"stroke_dasharray": "0.1 5", "stroke_linecap": "round", "stroke_width": "2.2"}
    return paint | ({"stroke_dasharray": "7 4"} if line.stroke.dashes else {})


def _value_text(chart: ShownChart, line: ReferenceLine, axis: Axis) -> str:
    if axis.is_category:
        return ""
    if not chart.can_have_rule(line.axis):
        return str(datetime.fromtimestamp(line.value, UTC))[:19].removesuffix(" 00:00:00")
    if line.is_typed and line.value % 1 == 0 and not axis.unit and abs(line.value) < 10_000:
        return LabelFormat().text(line.value)  # It may be a year.
    return axis.label(line.value)
