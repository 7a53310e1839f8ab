"""Reads the specification that Altair sends to the browser, and aggregates its rows as Vega-Lite does."""

from __future__ import annotations

import statistics
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any, Final

import pandas as pd

from zkp_nb.stories.methods.running.drawings.records import (
    Appearance,
    Drawing,
    DrawnAxis,
    DrawnPoint,
    Paint,
    Unreadable,
    line_drawing,
)
from zkp_nb.stories.methods.running.drawings.summaries import box_values, present, stacks
from zkp_nb.stories.methods.running.drawings.vega_looks import Spec, look_of, paint_of

_MARKS: Final = {"arc": "pie", "boxplot": "box", "circle": "point", "rect": "heatmap", "square": "point"}
_AGGREGATES: Final[Mapping[str, Callable[[Sequence[float]], float]]] = {
    "average": statistics.fmean,
    "max": max,
    "mean": statistics.fmean,
    "median": statistics.median,
    "min": min,
    "sum": sum,
}
_READ_CHANNELS: Final = {"x", "y", "theta", "color", "xOffset", "yOffset", "row", "column"}
_OPACITIES: Final = ("opacity", "fillOpacity")
_COLOURS: Final = ("color", "fill")
_RECOMPUTING: Final = ("extent", "impute", "theta2", "x2", "y2")


def read_specification(spec: Spec, siblings: Sequence[Spec] = ()) -> Drawing:
    """What a chart with one mark shows. `siblings` are the layers of its subplot."""
    if "mark" not in spec or "transform" in spec:
        raise Unreadable("it has layers or transforms")
    mark = _MARKS.get(spec["mark"]["type"], spec["mark"]["type"])
    encoding = spec["encoding"]
    channels = [
        part for entry in encoding.values() for part in (entry if isinstance(entry, list) else [entry])
    ]
    if any(it.keys() & {"bin", "timeUnit"} or it.get("stack") in ("normalize", "center") for it in channels):
        raise Unreadable("the browser changes its numbers")
    axis, measured, coloured = _roles(mark, encoding)
    value = encoding[measured]
    is_aggregate = any("aggregate" in channel for channel in channels)
    splitting = channels if is_aggregate else [it for name, it in encoding.items() if name != "tooltip"]
    fields = [it["field"] for it in splitting if "field" in it and "aggregate" not in it and it is not value]
    groups: dict[tuple[object, ...], list[Any]] = {}
    for row in spec["datasets"][spec["data"]["name"]]:
        groups.setdefault(tuple(row[field] for field in fields), []).append(row)

    def labels_of(row: Mapping[str, object], *names: str) -> tuple[object, ...]:
        return tuple(row[encoding[name]["field"]] for name in names if "field" in encoding.get(name, {}))

    def paint_of_group(rows: Sequence[Mapping[str, object]]) -> Paint:
        published = [
            encoding[name]["field"] for name in (axis, coloured) if "field" in encoding.get(name, {})
        ]
        if len(rows) == 1 and not is_aggregate:
            published.append(value["field"])
        with suppress(Exception):  # A chart is confirmed without its look too.
            return paint_of(spec, rows[0], published, legend)
        return Paint()

    legend = sorted(
        {label for rows in groups.values() for label in labels_of(rows[0], "color")}, key=_rank_of
    )
    points = [
        DrawnPoint(
            0,
            labels_of(rows[0], axis),
            numbers,
            labels_of(rows[0], coloured, f"{axis}Offset")[:1] or None,
            labels_of(rows[0], "row", "column") or None,
            paint=paint_of_group(rows),
        )
        for rows in groups.values()
        for numbers in _values(mark, value, [row.get(value.get("field")) for row in rows])
    ]
    if mark == "pie":
        total = sum(point.values[0] for point in points) or 1
        points = [point._replace(values=(point.values[0] / total,)) for point in points]
    headings = (spec.get("title", ""), spec.get("figure_title", ""))
    titles = [str(title["text"] if isinstance(title, dict) else title) for title in headings]
    position = encoding[axis]
    if isinstance(sort := position.get("sort"), dict):
        if (sort.get("field"), sort.get("op")) != (value.get("field"), value.get("aggregate", "sum")):
            raise Unreadable("it is sorted by numbers that it does not draw")
        position = {**position, "sort": f"-{measured}" if sort.get("order") == "descending" else measured}
    placed = sorted(_placed(points, position), key=lambda point: point.place)
    appearance = Appearance(distortion=_distortion_of(spec))
    for name in encoding.keys() & {"x", "y"}:
        scale = encoding[name].get("scale") or {}
        appearance.axes.add(DrawnAxis(name, scale.get("type", "linear"), bool(scale.get("reverse"))))
    drawing = Drawing(mark, placed, measured == "x", titles=titles, appearance=appearance)
    with suppress(Exception):
        drawing.look = look_of(spec, value, siblings)
    return drawing


def _rank_of(label: object) -> tuple[int, Any]:
    return (1, label) if isinstance(label, int | float) else (0, "") if label is None else (2, str(label))


def read_rule(spec: Spec) -> list[Drawing]:
    """The reference line of a layer of rules, if it has the form of one."""
    channels = {name: it for name, it in spec["encoding"].items() if name != "tooltip" and "value" not in it}
    if channels.keys() not in ({"x"}, {"y"}) or "transform" in spec:
        return []
    ((axis, channel),) = channels.items()
    values = [channel.get("datum")]
    if "datum" not in channel:
        values = [row[channel["field"]] for row in spec["datasets"][spec["data"]["name"]]]
    if "aggregate" in channel:
        values = [_AGGREGATES[channel["aggregate"]](present(values))]
    return [line_drawing(axis, values[0] if len(values) == 1 else None, paint_of(spec, {}, (), ()))]


def _distortion_of(spec: Mapping[str, Any]) -> str:
    """Why the browser does not draw the points that `read_specification` gives, or ""."""
    encoding = spec["encoding"]
    settings = {name: part for name, part in spec.items() if name != "datasets"}
    for name, value in _properties_in(settings):
        is_transparent = name in _OPACITIES and value in (0, {"value": 0})
        if is_transparent or (name in _COLOURS and value in ("transparent", {"value": "transparent"})):
            return "a part of it is invisible"
        if name in _RECOMPUTING or (name == "condition" and "field" in dict(_properties_in(value))):
            return "the browser changes its numbers"
        if name == "labelExpr":
            return "the browser renames its labels"
    for name in encoding.keys() & {"x", "y"}:
        is_discrete = encoding[name].get("type") in ("nominal", "ordinal")
        if is_discrete and "domain" in (encoding[name].get("scale") or {}):
            return "the browser chooses its labels"
    drawn = {encoding[name].get("field") for name in encoding.keys() & _READ_CHANNELS}
    for name in encoding.keys() - _READ_CHANNELS - {"tooltip", "order", "href"}:
        if "field" in encoding[name] and encoding[name]["field"] not in drawn:
            return f"its `{name}` shows a further variable"
    return ""


def _properties_in(part: object) -> Iterator[tuple[str, object]]:
    """Yields the properties at any depth."""
    if isinstance(part, dict):
        for name, value in part.items():
            yield name, value
            yield from _properties_in(value)
    elif isinstance(part, list):
        for item in part:
            yield from _properties_in(item)


def _roles(mark: str, encoding: Mapping[str, Any]) -> tuple[str, str, str]:
    """The channels of the labels, the numbers and the series."""
    if mark in ("pie", "heatmap"):
        return ("color", "theta", "") if mark == "pie" else ("y", "color", "x")
    measured = max(
        "yx", key=lambda name: ("aggregate" in encoding[name], encoding[name]["type"] == "quantitative")
    )
    return "y" if measured == "x" else "x", measured, "color"


def _values(mark: str, channel: Mapping[str, Any], cells: Sequence[object]) -> list[tuple[float, ...]]:
    if channel.get("aggregate") == "count":
        return [(len(cells),)]
    if not (numbers := present(cells)):
        return [(float("nan"),)]
    if "aggregate" in channel:
        return [(_AGGREGATES[channel["aggregate"]](numbers),)]
    if mark == "box":
        return [box_values(numbers, "linear")]
    is_stacked = mark in ("bar", "pie") and channel.get("stack", True)
    return [(number,) for number in (stacks(numbers) if is_stacked else numbers)]


def _placed(points: Sequence[Any], channel: Mapping[str, Any]) -> Iterator[DrawnPoint]:
    """Yields the points with their places on the axis."""
    sort = channel.get("sort", "ascending")
    labels = [
        *dict.fromkeys([*(sort if isinstance(sort, list) else ()), *(point.label[0] for point in points)])
    ]
    if sort in ("ascending", "descending"):
        labels.sort(key=lambda label: (label is not None, label), reverse=sort == "descending")
    for point in points:
        (label,) = point.label
        if sort in ("x", "y", "-x", "-y"):
            total = round(sum(other.values[0] for other in points if other.label == point.label), 9)
            yield point._replace(place=-total if sort[0] == "-" else total)
        elif channel["type"] not in ("quantitative", "temporal"):
            yield point._replace(place=labels.index(label))
        elif label is not None:
            typed = pd.Timestamp(label) if channel["type"] == "temporal" else label
            yield point._replace(place=labels.index(label), label=typed)
