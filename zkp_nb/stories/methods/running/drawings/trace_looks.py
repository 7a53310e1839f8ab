"""Reads the colours, number formats, reference lines and layout of a figure of plotly."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from zkp_nb.formats.methods.looks import MAX_STOPS, Dashes, Gradient, mixed
from zkp_nb.stories.compiler.conventions.colours import css_colour
from zkp_nb.stories.methods.running.drawings.number_formats import Labels, d3_format, template_format
from zkp_nb.stories.methods.running.drawings.records import (
    Drawing,
    DrawnLook,
    Paint,
    Subplot,
    figure_number,
    line_drawing,
)


def paints_of(trace: Any, labels: Sequence[object]) -> dict[object, Paint]:
    """The paint of each label of a trace."""
    properties = trace.to_plotly_json()
    marker = properties.get("marker", {})
    line = properties.get("line", {})
    colours = line.get("color", marker.get("color", marker.get("colors")))
    if colours is None or isinstance(colours, str):
        return dict.fromkeys(labels, Paint(css_colour(colours), dashes=_dashes_of(line)))
    if len(set(labels)) < len(labels):  # The colours would tell of single rows.
        return {}
    return {label: Paint(css_colour(colour)) for label, colour in zip(labels, colours, strict=False)}


def _dashes_of(line: Mapping[str, object]) -> Dashes:
    dash = line.get("dash", "solid")
    return "" if dash == "solid" else "dotted" if dash == "dot" else "dashed"


def look_of(traces: Sequence[Any], layout: Any, value_axis: Mapping[str, Any], measured: str) -> DrawnLook:
    """The look of some traces, whose values are on the axis `measured`."""
    first = traces[0]
    properties = first.to_plotly_json()
    look = DrawnLook(has_hatching=bool(properties.get("marker", {}).get("pattern", {}).get("shape")))
    template = properties.get("texttemplate")
    if "text" in properties:
        texts_are_values = all(
            np.array_equal(trace.text, trace[measured]) for trace in traces if measured in trace
        )
        look.labels = Labels(texts_are_values and first.type == "bar", template_format(template))
    elif template:
        label_format = template_format(template)
        look.labels = Labels(
            bool(label_format) or template in ("%{x}", "%{y}", "%{z}", "%{value}"), label_format
        )
    if spec := value_axis.get("tickformat"):
        tick_format = d3_format(spec, f"{value_axis.get('tickprefix', '')}{value_axis.get('ticksuffix', '')}")
        look.ticks = Labels(bool(tick_format), tick_format)
    if first.type == "heatmap":
        look.gradient = _gradient_of(layout.coloraxis.to_plotly_json())
    look.subplot = _subplot_of(traces, layout)
    return look


def _gradient_of(axis: Mapping[str, Any]) -> Gradient | None:
    scale = [(float(place), css_colour(colour)) for place, colour in axis.get("colorscale", ())]
    places = [place for place, _ in scale]
    colours = [colour for _, colour in scale if colour]
    if len(colours) < max(len(scale), 2):
        return None
    stops = []
    for index in np.interp(np.linspace(0, 1, MAX_STOPS), places, range(len(places))):
        below = min(int(index), len(colours) - 2)
        stops.append(mixed(colours[below], colours[below + 1], float(index) - below))
    return Gradient(
        stops=tuple(stops[::-1] if axis.get("reversescale") else stops),
        reach=tuple(float(axis[name]) for name in ("cmin", "cmax") if name in axis),
        centre=float(axis["cmid"]) if "cmid" in axis else None,
    )


def _subplot_of(traces: Sequence[Any], layout: Any) -> Subplot | None:
    """The place of a trace in a figure of `make_subplots`, which numbers its axes row by row."""
    first = traces[0]
    all_axes = [layout[name] for name in layout if name.startswith("xaxis")]
    if len(traces) > 1 or len(all_axes) < 2 or "xaxis" not in first or first.parent is None:
        return None
    columns = len({axis.domain for axis in all_axes})
    return Subplot(figure_number(first.parent), int((first.xaxis or "x")[1:] or 1), columns)


def read_line(function: str, figure: Any) -> list[Drawing]:
    """The reference line that a call has just added."""
    axis = "y" if function == "add_hline" else "x"
    shape = figure.layout.shapes[-1].to_plotly_json()
    line = shape.get("line", {})
    return [
        line_drawing(axis, shape[f"{axis}0"], Paint(css_colour(line.get("color")), dashes=_dashes_of(line)))
    ]
