"""Reads how matplotlib presents the marks of a call: their scales, and whether a person can see them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.collections import Collection, PathCollection, QuadMesh
from matplotlib.colors import to_rgba, to_rgba_array
from matplotlib.lines import Line2D
from matplotlib.patches import Patch, Rectangle
from matplotlib.ticker import FixedFormatter, FuncFormatter

from zkp_nb.stories.methods.running.drawings.records import Appearance, DrawnAxis
from zkp_nb.stories.methods.running.drawings.watching import Watch


def appearance_of(watch: Watch, kind: str, marks: Sequence[Artist]) -> Appearance:
    """The appearance of a call's marks, whose kind is such as `bar`."""
    appearance = Appearance(is_split=len(watch.added) > 1)
    for axes in watch.added:
        for name, axis in (("x", axes.xaxis), ("y", axes.yaxis)):
            has_own_ticks = isinstance(axis.get_major_formatter(), FixedFormatter | FuncFormatter)
            appearance.axes.add(DrawnAxis(name, axis.get_scale(), bool(axis.get_inverted()), has_own_ticks))
    if not all(map(_is_shown, watch.added)) or any(map(_is_invisible, marks)):
        appearance.distortion = "a part of it is invisible"
    elif not all(map(_follows_axes, marks)):
        appearance.distortion = "a part of it is not placed by its axes"
    elif kind == "point" and _has_further_variable(watch.plotter):
        appearance.distortion = "its points show a further variable"
    return appearance


def _is_shown(axes: Axes) -> bool:
    return axes.get_visible() and axes.figure.get_visible() and axes in axes.figure.axes


def _is_invisible(mark: Artist) -> bool:
    if not mark.get_visible():
        return True
    if isinstance(mark, Line2D):
        has_line = mark.get_linestyle() != "None" and mark.get_linewidth() > 0
        has_markers = str(mark.get_marker()).strip().lower() not in ("", "none") and mark.get_markersize() > 0
        shows_line = has_line and to_rgba(mark.get_color())[3] > 0
        return mark.get_alpha() == 0 or not (shows_line or has_markers)
    if isinstance(mark, Rectangle) and _is_flat(mark):
        return True
    if isinstance(mark, Patch):
        has_outline = mark.get_linewidth() > 0 and _has_ink(mark.get_edgecolor())
        return not (has_outline or _has_ink(mark.get_facecolor()))
    if isinstance(mark, PathCollection) and not mark.get_sizes().all():
        return True
    if isinstance(mark, Collection) and not isinstance(mark, QuadMesh):
        return not (_has_ink(mark.get_facecolor()) or _has_ink(mark.get_edgecolor()))
    alpha = mark.get_alpha()
    return isinstance(alpha, int | float) and alpha == 0


def _is_flat(bar: Rectangle) -> bool:
    """Whether a bar has a value but no thickness. Its base is sticky along the axis of its value."""
    if bar.sticky_edges.x:
        return bool(bar.get_width()) and not bar.get_height()
    return bool(bar.get_height()) and not bar.get_width()


def _has_ink(colours: Any) -> bool:
    return bool(to_rgba_array(colours)[:, 3].any())


def _follows_axes(mark: Artist) -> bool:
    if isinstance(mark, PathCollection):
        transform = mark.get_offset_transform()
    elif isinstance(mark, Patch):
        transform = mark.get_data_transform()
    else:
        transform = mark.get_transform()
    return mark.axes is not None and transform == mark.axes.transData


def _has_further_variable(plotter: Any) -> bool:
    """Whether the sizes or the shapes of seaborn's points tell more than their places and colours."""
    if plotter is None:
        return False
    rows = plotter.plot_data
    shown = [rows[name] for name in ("x", "y", "hue") if name in plotter.variables]
    styles = [rows[name] for name in ("size", "style") if name in plotter.variables]
    return not all(any(map(style.equals, shown)) for style in styles)
