"""Reads the traces of plotly. They hold rows, which this module aggregates as plotly.js does."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final

import numpy as np
import pandas as pd

from zkp_nb.stories.compiler.conventions.colours import css_colour
from zkp_nb.stories.methods.running.drawings.records import (
    Appearance,
    Drawing,
    DrawnAxis,
    DrawnPoint,
    Paint,
    Unreadable,
)
from zkp_nb.stories.methods.running.drawings.summaries import box_values, is_quantity, present, stacks
from zkp_nb.stories.methods.running.drawings.trace_looks import look_of, paints_of

_DATE: Final = re.compile(r"[0-9]{4}-[0-9]{1,2}(-[0-9]{1,2}.*)?")
_FUNCTIONS: Final[Mapping[str, Callable[[Any], Any]]] = {"sum": sum, "avg": np.mean, "min": min, "max": max}
_UNREAD: Final = ("base", "groupnorm", "histnorm", "quartilemethod", "visible")
_RECOMPUTING: Final = {"lowerfence", "q1", "sizemode", "transforms", "transpose", "xperiod", "yperiod"}


def read_traces(traces: Sequence[Any], layout: Any = None) -> Drawing:
    """What some traces show. A trace that is in no figure has no layout."""
    drawing = Drawing(titles=None if layout is None else [layout.title.text or ""])
    categories: dict[object, int] = {}
    for trace in traces:
        if any(name in trace and trace[name] not in (None, "") for name in _UNREAD) or (
            layout and layout.barnorm
        ):
            raise Unreadable("the browser changes its numbers")
        if trace.type in ("pie", "heatmap"):
            drawing.mark = trace.type
            drawing.points += _slices(trace, layout) if trace.type == "pie" else _cells(trace)
            continue
        drawing.mark = _mark_of(trace)
        drawing.is_horizontal = _is_horizontal(trace)
        axis, measured = "yx" if drawing.is_horizontal else "xy"
        labels = [""] * len(trace[measured]) if trace[axis] is None else _items(trace[axis])
        values = [1] * len(labels) if trace[measured] is None else _items(trace[measured])
        listed = (layout and layout[f"{axis}axis"].categoryarray) or ()
        # plotly express lists a vertical axis from its end, so that it reads from the top.
        for label in (*listed[:: -1 if axis == "y" else 1], *labels):
            categories.setdefault(label, len(categories))
        paints = paints_of(trace, labels)
        for label, numbers in _aggregated(trace, labels, values):
            place = (
                label.value
                if isinstance(label, pd.Timestamp)
                else label
                if is_quantity(label)
                else categories[label]
            )
            point = DrawnPoint(place, label, numbers, trace.name or None, _panel_of(trace))
            drawing.points.append(point._replace(paint=paints.get(label, Paint())))
    drawing.series_order = [*dict.fromkeys(point.series for point in drawing.points)]
    drawing.appearance = _appearance_of(traces, layout)
    if layout is not None and traces:
        measured = "x" if drawing.is_horizontal else "y"
        with suppress(Exception):  # A chart is confirmed without its look too.
            drawing.look = look_of(traces, layout, _axes_of(traces[0], layout).get(measured, {}), measured)
    return drawing


def _appearance_of(traces: Sequence[Any], layout: Any) -> Appearance:
    if layout is None:
        return Appearance(distortion="its figure is not known")
    appearance = Appearance()
    for trace in traces:
        appearance.distortion = appearance.distortion or _distortion_of(trace, layout)
        if trace.type in ("bar", "histogram"):
            appearance.is_stacked = layout.barmode in ("stack", "relative")
        for name, axis in _axes_of(trace, layout).items():
            scale = "log" if axis.get("type") == "log" else "linear"
            appearance.axes.add(DrawnAxis(name, scale, "reversed" in str(axis.get("autorange"))))
            appearance.is_split |= "overlaying" in axis
    return appearance


def _axes_of(trace: Any, layout: Any) -> dict[str, dict[str, object]]:
    """The properties of its `x` and `y` axes. A trace names the axis `yaxis2` as `y2`."""
    axes = {}
    for name in "xy":
        if f"{name}axis" in trace:
            key = f"{name}axis" + (trace[f"{name}axis"] or name)[1:]
            axes[name] = layout[key].to_plotly_json() if key in layout else {}
    return axes


def _distortion_of(trace: Any, layout: Any) -> str:
    """Why the browser does not draw the points that `read_traces` gives, or ""."""
    properties = trace.to_plotly_json()
    marker = properties.get("marker", {})
    is_transparent = any(np.any(np.equal(part.get("opacity", 1), 0)) for part in (properties, marker))
    if trace.parent is None or is_transparent or layout.hiddenlabels:
        return "a part of it is invisible"
    if any("labelalias" in axis for axis in _axes_of(trace, layout).values()):
        return "the browser renames its labels"
    if trace.parent.frames or properties.keys() & _RECOMPUTING or properties.get("boxpoints") is False:
        return "the browser changes its numbers"
    if trace.type.startswith("scatter") and np.ndim(marker.get("size")):
        return "its points show a further variable"
    if trace.type == "bar" and layout.barmode == "overlay":
        labels = _items(trace.y if _is_horizontal(trace) else trace.x)
        if len(set(labels)) < len(labels):
            return "its bars cover each other"
    return ""


def _items(vector: Any) -> list[Any]:
    return [None if pd.isna(item) else item for item in pd.Series(vector).tolist()]


def _mark_of(trace: Any) -> str:
    if trace.type in ("bar", "histogram", "box"):
        return "box" if trace.type == "box" else "bar"
    if trace.type not in ("scatter", "scattergl"):
        raise Unreadable("this kind of trace is not read")
    if "stackgroup" in trace and trace.stackgroup:
        return "area"
    return "line" if "lines" in (trace.mode or "lines") else "point"


def _is_horizontal(trace: Any) -> bool:
    return "orientation" in trace and bool(trace.orientation == "h")


def _panel_of(trace: Any) -> tuple[str, ...] | None:
    """The constant fields of its hover text, other than its colour unless that is the only one."""
    fields = (
        field.partition("=")[2] for field in (trace.hovertemplate or "").split("<extra>")[0].split("<br>")
    )
    constants = [field for field in fields if field and "%{" not in field]
    if trace.name in constants and constants[1:]:
        constants.remove(trace.name)
    return tuple(constants) or None


def _aggregated(trace: Any, labels: list[Any], values: list[Any]) -> Iterator[tuple[Any, tuple[float, ...]]]:
    rows = [(label, value) for label, value in zip(labels, values, strict=True) if label is not None]
    if trace.type.startswith("scatter"):
        yield from ((label, (np.nan if value is None else float(value),)) for label, value in rows)
        return
    groups: dict[object, list[object]] = {}
    for label, value in rows:
        groups.setdefault(label, []).append(value)
    for label, group in groups.items():
        if trace.type == "histogram" and (
            is_quantity(label) or _DATE.fullmatch(str(label)) or trace.cumulative.enabled
        ):
            raise Unreadable("the browser chooses its bins")
        if trace.type == "histogram" and trace.histfunc in (None, "count"):
            yield label, (len(group),)
        elif any(isinstance(value, bool) for value in group):
            raise Unreadable("the browser does not take flags for numbers")
        elif not (numbers := present(group)):
            continue
        elif trace.type == "bar":
            yield from ((label, (height,)) for height in stacks(numbers))
        elif trace.type == "box":
            yield label, box_values(numbers, "hazen")
        else:
            yield label, (float(_FUNCTIONS[trace.histfunc](numbers)),)


def _slices(trace: Any, layout: Any) -> Iterator[DrawnPoint]:
    labels = _items(trace.labels)
    sums: dict[object, float] = {}
    for label, value in zip(
        labels, [1] * len(labels) if trace.values is None else _items(trace.values), strict=True
    ):
        if value is not None:
            sums[label] = sums.get(label, 0) + value
    total = sum(sums.values()) or 1
    paints = paints_of(trace, labels)
    if trace.marker.colors is None and layout and layout.piecolorway:
        ranked = sorted(sums, key=lambda label: -sums[label])
        paints = {label: Paint(css_colour(it)) for label, it in zip(ranked, layout.piecolorway, strict=False)}
    for label, value in sums.items():
        if value > 0:
            point = DrawnPoint(-round(value, 9), "null" if label is None else label, (value / total,))
            yield point._replace(paint=paints.get(label, Paint()))


def _cells(trace: Any) -> Iterator[DrawnPoint]:
    cells = np.asarray(trace.z, float)
    rows = range(cells.shape[0]) if trace.y is None else _items(trace.y)
    columns = range(cells.shape[1]) if trace.x is None else _items(trace.x)
    for (row, column), value in np.ndenumerate(cells):
        yield DrawnPoint(
            rows[row] if is_quantity(rows[row]) else row, rows[row], (float(value),), columns[column]
        )
