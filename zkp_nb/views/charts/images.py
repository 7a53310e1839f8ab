"""Makes a chart into `img` elements."""

from __future__ import annotations

import base64
import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from zkp_nb.verification.output_files.shown_charts import ShownChart
from zkp_nb.views.charts.colours import Palette
from zkp_nb.views.charts.plots import draw_panel
from zkp_nb.views.charts.svg import STYLE, Drawing, one_line, shape, stacked, text, wrapped
from zkp_nb.views.markup import Content, Element, element, to_html

_WIDE: Final = 680
_NARROW: Final = 330
_THIRD: Final = 246
_BY_WIDTH: Final = "@media(max-width:500px){#wide{display:none}#narrow{display:inline}}"
"""An image holds a layout for phones too, since an untrusted notebook cannot choose between two images."""

_LEVELS: Final = re.compile(r"\('([^']*(?:', '[^']*)+)'\)")
_TITLE_SCALE: Final = 1.56
_KINDS: Final = {"histogram": "Histogram", "box": "Box plot", "heatmap": "Heat map", "point": "Scatter plot"}


def drawing_cost(chart: ShownChart) -> int:
    """The work of drawing it, in points. Laying out ten letters costs about as much as one."""
    letters = sum(len(label) + 10 for label in (*chart.categories, *chart.series))
    return len(chart.panels) * (200 + len(chart.points) + 50 * len(chart.lines) + letters // 10)


def chart_images(chart: ShownChart, headroom: float = 0) -> list[Element]:
    """An image for each panel, or none if the values give no picture. They lack the chart's `shared_titles`.

    Args:
        headroom: the least height of the titles, which keeps subplots level with each other.
    """
    if all(None in point.values for point in chart.points) or chart.description.mark == "rule":
        return []
    chart = replace(
        chart, categories=[*map(one_line, chart.categories)], series=[*map(_series_name, chart.series)]
    )
    try:
        return [_panel_image(chart, panel, headroom) for panel in range(len(chart.panels))]
    except ValueError, ArithmeticError, OSError:
        return []


def shared_titles(chart: ShownChart) -> list[str]:
    """The titles that stand once above all its panels, or above all subplots of its figure."""
    description = chart.description
    titles = []
    if len(chart.panels) > 1:
        titles = [description.figure_title, description.title]
    elif chart.look.figure:
        titles = [description.figure_title]
    return list(dict.fromkeys(filter(None, map(one_line, titles))))


def title_image(titles: Sequence[str]) -> Element:
    """Shared titles. Like all words of a chart they are in an image, where they cannot pass for our own."""
    drawings = {width: _heading(titles, width) for width in (_WIDE, _NARROW)}
    height = max(drawing.height for drawing in drawings.values())
    return _image(
        {width: drawing.shapes for width, drawing in drawings.items()}, height, "", ". ".join(titles)
    )


def headroom_of(chart: ShownChart) -> float:
    """The height of its own titles, if it stands beside other subplots."""
    return _heading(_titles(chart, 0), _widths_of(chart)[0]).height if chart.look.columns > 1 else 0


def _widths_of(chart: ShownChart) -> list[int]:
    mark = chart.description.mark
    columns = chart.look.columns
    if columns == 3 and mark != "heatmap":
        return [_THIRD]
    return [_NARROW] if mark == "pie" or len(chart.panels) > 1 or columns > 1 else [_WIDE, _NARROW]


def _series_name(heading: str) -> str:
    """A heading of several levels is stored as `('pay', 'F')`, and drawn as `pay, F`."""
    return _LEVELS.sub(lambda levels: levels[1].replace("', '", ", "), one_line(heading))


def _panel_image(chart: ShownChart, panel: int, headroom: float) -> Element:
    titles = _titles(chart, panel)
    palette = Palette(chart)

    def draw(width: int, extra_height: float = 0) -> Drawing:
        heading = _heading(titles, width)
        heading = heading._replace(height=max(heading.height, headroom))
        return stacked(heading, draw_panel(chart, panel, palette, width, extra_height))

    mark = chart.description.mark
    drawings = {width: draw(width) for width in _widths_of(chart)}
    height = max(drawing.height for drawing in drawings.values())
    layouts = {
        width: drawing.shapes if drawing.height == height else draw(width, height - drawing.height).shapes
        for width, drawing in drawings.items()
    }
    alternative = ". ".join([_KINDS.get(mark, f"{mark.title()} chart"), *titles, "Its table follows."])
    return _image(layouts, height, palette.night_style(), alternative)


def _image(layouts: Mapping[int, Content], height: float, night_style: str, alternative: str) -> Element:
    """An image with the shapes for each width. The first is its own."""
    first = next(iter(layouts))
    pictures = [
        element(
            "svg",
            shapes,
            id="wide" if width == _WIDE else "narrow",
            display="inline" if width == first else "none",
            viewBox=f"0 0 {width} {math.ceil(height)}",
            preserveAspectRatio="xMinYMid",
        )
        for width, shapes in layouts.items()
    ]
    # With its own background, it stays legible where the page and the system differ in their colour scheme.
    background = element("rect", width="100%", height="100%", rx="4", class_="back")
    style = element("style", STYLE, night_style, _BY_WIDTH)
    image = shape(
        "svg", style, background, pictures, xmlns="http://www.w3.org/2000/svg", height=math.ceil(height)
    )
    return shape(
        "img",
        class_="zkp-chart",
        src=f"data:image/svg+xml;base64,{base64.b64encode(to_html(image).encode()).decode()}",
        alt=alternative,
        width=first,
        height=math.ceil(height),
    )


def _titles(chart: ShownChart, panel: int) -> list[str]:
    description = chart.description
    name = chart.panels[panel]
    if name and description.panel.title:
        name = f"{description.panel.title} = {name}"
    shared = shared_titles(chart)
    titles = [
        title for title in map(one_line, (description.figure_title, description.title)) if title not in shared
    ]
    return list(dict.fromkeys(filter(None, [*titles, one_line(name)])))


def _heading(titles: Sequence[str], width: int) -> Drawing:
    lines = [line for title in titles for line in wrapped(title, width / _TITLE_SCALE, 4)]
    shapes = [text(line, 2, 13 + 19 * row, "start", "title") for row, line in enumerate(lines)]
    return Drawing(shapes, 19 * len(lines) + 8 if lines else 0)
