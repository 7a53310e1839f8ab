"""Makes a chart into `img` elements."""

from __future__ import annotations

import base64
import math
import re
from dataclasses import replace
from typing import Final

from zkp_nb.verification.output_files.shown_charts import ShownChart
from zkp_nb.views.charts.plots import draw_panel
from zkp_nb.views.charts.svg import STYLE, Drawing, one_line, shape, stacked, text, wrapped
from zkp_nb.views.markup import Element, element, to_html

_WIDE: Final = 680
_NARROW: Final = 330
_BY_WIDTH: Final = "@media(max-width:500px){#wide{display:none}#narrow{display:inline}}"
"""An image holds a layout for phones too, since an untrusted notebook cannot choose between two images."""

_LEVELS: Final = re.compile(r"\('([^']*(?:', '[^']*)+)'\)")
_TITLE_SCALE: Final = 1.34
_KINDS: Final = {"histogram": "Histogram", "box": "Box plot", "heatmap": "Heat map", "point": "Scatter plot"}


def drawing_cost(chart: ShownChart) -> int:
    """The work of drawing it, in points. Laying out ten letters costs about as much as one."""
    letters = sum(len(label) + 10 for label in (*chart.categories, *chart.series))
    return len(chart.panels) * (200 + len(chart.points) + letters // 10)


def chart_images(chart: ShownChart) -> list[Element]:
    """An image for each panel, or none if the values give no picture."""
    if all(None in point.values for point in chart.points):
        return []
    chart = replace(
        chart, categories=[*map(one_line, chart.categories)], series=[*map(_series_name, chart.series)]
    )
    try:
        return [_panel_image(chart, panel) for panel in range(len(chart.panels))]
    except (ValueError, ArithmeticError):
        return []


def _series_name(heading: str) -> str:
    """A heading of several levels is stored as `('pay', 'F')`, and drawn as `pay, F`."""
    return _LEVELS.sub(lambda levels: levels[1].replace("', '", ", "), one_line(heading))


def _panel_image(chart: ShownChart, panel: int) -> Element:
    titles = _titles(chart, panel)

    def draw(width: int, extra_height: float = 0) -> Drawing:
        return stacked(_heading(titles, width), draw_panel(chart, panel, width, extra_height))

    mark = chart.description.mark
    widths = [_NARROW] if mark == "pie" or len(chart.panels) > 1 else [_WIDE, _NARROW]
    drawings = {width: draw(width) for width in widths}
    height = max(drawing.height for drawing in drawings.values())
    layouts = []
    for width, drawing in drawings.items():
        shapes = drawing.shapes if drawing.height == height else draw(width, height - drawing.height).shapes
        layout = element(
            "svg",
            shapes,
            id="wide" if width == _WIDE else "narrow",
            display="inline" if width == widths[0] else "none",
            viewBox=f"0 0 {width} {math.ceil(height)}",
            preserveAspectRatio="xMinYMid",
        )
        layouts.append(layout)
    # With its own background, it stays legible where the page and the system differ in their colour scheme.
    background = element("rect", width="100%", height="100%", rx="4", class_="back")
    style = element("style", STYLE, _BY_WIDTH)
    image = shape(
        "svg", style, background, layouts, xmlns="http://www.w3.org/2000/svg", height=math.ceil(height)
    )
    return shape(
        "img",
        class_="zkp-chart",
        src=f"data:image/svg+xml;base64,{base64.b64encode(to_html(image).encode()).decode()}",
        alt=". ".join([_KINDS.get(mark, f"{mark.title()} chart"), *titles, "Its table follows."]),
        width=widths[0],
        height=math.ceil(height),
    )


def _titles(chart: ShownChart, panel: int) -> list[str]:
    description = chart.description
    name = chart.panels[panel]
    if name and description.panel.title:
        name = f"{description.panel.title} = {name}"
    titles = map(one_line, (description.figure_title, description.title, name))
    return [*dict.fromkeys(filter(None, titles))]


def _heading(titles: list[str], width: int) -> Drawing:
    lines = [line for title in titles for line in wrapped(title, width / _TITLE_SCALE, 4)]
    shapes = [text(line, 2, 13 + 19 * row, "start", "title") for row, line in enumerate(lines)]
    return Drawing(shapes, 19 * len(lines) + 8 if lines else 0)
