"""Reads the colours, number formats, reference lines and layout of matplotlib's artists."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Final

import numpy as np
from matplotlib import colormaps
from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.axis import Axis
from matplotlib.collections import Collection
from matplotlib.colors import Normalize, to_hex, to_rgba_array
from matplotlib.container import BarContainer
from matplotlib.lines import Line2D
from matplotlib.patches import Patch
from matplotlib.ticker import LogFormatter, NullFormatter, ScalarFormatter

from zkp_nb.formats.methods.looks import Dashes, Gradient
from zkp_nb.stories.compiler.conventions.colours import stops_of
from zkp_nb.stories.methods.running.drawings.number_formats import Labels, labels_of
from zkp_nb.stories.methods.running.drawings.records import (
    Drawing,
    DrawnLook,
    Paint,
    Subplot,
    figure_number,
    line_drawing,
)

_DASHES: Final[Mapping[str, Dashes]] = {"--": "dashed", "-.": "dashed", ":": "dotted"}


def paints_of(artist: object) -> list[Paint]:
    """One for an artist, or one for each point of a collection. A shape without a filling has that of its edge."""
    dashes: Dashes = ""
    colours: Any = []
    if isinstance(artist, Line2D):
        dashes = _DASHES.get(str(artist.get_linestyle()), "")
        colours = to_rgba_array(artist.get_color(), artist.get_alpha())
    elif isinstance(artist, Patch | Collection):
        colours = to_rgba_array(artist.get_facecolor())
        if not colours[:, 3].any():
            colours = to_rgba_array(artist.get_edgecolor())
    return [Paint(to_hex(colour), float(colour[3]), dashes) for colour in colours] or [Paint()]


def look_of(
    all_axes: Sequence[Axes], marks: Sequence[Artist], drawing: Drawing, options: Mapping[str, object]
) -> DrawnLook:
    """The look of a call's chart, given the options of that call."""
    look = DrawnLook(has_hatching=any(isinstance(mark, Patch) and mark.get_hatch() for mark in marks))
    if not all_axes:
        return look
    first = all_axes[0]
    texts = [text.get_text() for axes in all_axes for text in axes.texts if text.get_visible()]
    values = [point.values[0] for point in drawing.points]
    if drawing.mark == "pie":
        texts = [text for text in texts if text.endswith("%")]
    elif drawing.mark == "heatmap":
        look.gradient = _gradient_of(marks[0], values, options)
    else:
        # The labels of one call are not told from those of another on the same axes.
        containers = (bars for axes in all_axes for bars in axes.containers if isinstance(bars, BarContainer))
        values += (float(value) for bars in containers for value in np.asarray(bars.datavalues).ravel())
        look.ticks = _ticks_of(first.xaxis if drawing.is_horizontal else first.yaxis)
    look.labels = labels_of(texts, values)
    if len(all_axes) == 1:
        look.subplot = _subplot_of(first)
    return look


def _ticks_of(axis: Axis) -> Labels:
    formatter = axis.get_major_formatter()
    if isinstance(formatter, ScalarFormatter | LogFormatter | NullFormatter):
        return Labels(True)
    places = list(map(float, axis.get_majorticklocs()))
    texts = formatter.format_ticks(places)
    is_paired = all(labels_of([text], [place]).are_values for text, place in zip(texts, places, strict=True))
    return labels_of(texts, places) if is_paired else Labels(False)


def _gradient_of(mesh: Any, values: Sequence[float], options: Mapping[str, object]) -> Gradient | None:
    """Its limits are passed on only if the call gives them, since the library takes others from the data."""
    if type(mesh.norm) is not Normalize or not np.isfinite(values).any():
        return None
    limits = (options.get("vmin"), options.get("vmax"))
    reach = tuple(float(limit) for limit in limits if isinstance(limit, int | float) and np.isfinite(limit))
    centre = options.get("center")
    if not isinstance(centre, int | float):
        return Gradient(stops=stops_of(mesh.cmap), reach=reach)
    # seaborn has cut the colour map to the range of the data.
    whole = options.get("cmap") or "icefire"
    if isinstance(whole, list):
        return None
    stops = stops_of(colormaps[whole] if isinstance(whole, str) else whole)
    return Gradient(stops=stops, reach=reach, centre=float(centre))


def _subplot_of(axes: Axes) -> Subplot | None:
    place = axes.get_subplotspec()
    if place is None:
        return None
    place = place.get_topmost_subplotspec()
    rows, columns, start, _ = place.get_geometry()
    if rows * columns == 1:
        return None
    return Subplot(figure_number(axes.figure), start, columns // len(place.colspan))


def read_lines(function: str, result: Any, options: Mapping[str, object]) -> list[Drawing]:
    """The reference lines that a call has just drawn."""
    axes = ["y" if function == "axhline" else "x"]
    lines = [result]
    if function == "refline":
        axes = [axis for axis in "xy" if options.get(axis) is not None]
        lines = list(result.axes.flat[0].lines)[-len(axes) :]
    return [
        line_drawing(axis, line.get_xydata()[0][int(axis == "y")], paints_of(line)[0])
        for axis, line in zip(axes, lines, strict=True)
    ]
