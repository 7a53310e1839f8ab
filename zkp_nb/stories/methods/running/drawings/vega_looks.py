"""Reads the colours, number formats and parts of a specification of Altair."""

from __future__ import annotations

import ast
import operator
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, Final, TypeAlias

from zkp_nb.formats.methods.looks import MAX_STOPS, Gradient
from zkp_nb.stories.compiler.conventions.colours import css_colour, named_stops
from zkp_nb.stories.methods.running.drawings.number_formats import Labels, d3_format
from zkp_nb.stories.methods.running.drawings.records import DrawnLook, Paint

Spec: TypeAlias = Mapping[str, Any]

_CONCATS: Final = ("hconcat", "vconcat", "concat")
_TABLEAU: Final = (
    "#4c78a8", "#f58518", "#e45756", "#72b7b2", "#54a24b", "#eeca3b", "#b279a2", "#ff9da6", "#9d755d", "#bab0ac",
)  # fmt: skip
_TEST: Final = re.compile(r"\(?datum(?:\.(\w+)|\['([^']+)'\]) (===?|!==?|[<>]=?) ('[^']*'|-?[0-9.]+)\)?")
_OPERATORS: Final[Mapping[str, Callable[[Any, Any], bool]]] = {
    "==": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}


def subplots_in(spec: Spec) -> Iterator[list[Spec]]:
    """Yields the layers of each subplot, each with what it inherits."""
    name = next((name for name in ("layer", *_CONCATS) if name in spec), None)
    if name is None:
        yield [spec]
        return
    shared = {key: spec[key] for key in ("data", "datasets", "config", "transform") if key in spec}
    subplots: list[list[Spec]] = []
    for part in spec[name]:
        own = {**shared, **part, "encoding": {**spec.get("encoding", {}), **part.get("encoding", {})}}
        if "title" in spec:
            own["title" if name == "layer" else "figure_title"] = spec["title"]
        if "figure_title" in spec:
            own["figure_title"] = spec["figure_title"]
        subplots += subplots_in(own)
    if name == "layer":
        yield [layer for layers in subplots for layer in layers]
    else:
        yield from subplots


def columns_in(spec: Spec) -> int:
    """How many subplots its widest row has."""
    if "vconcat" in spec:
        return max(map(columns_in, spec["vconcat"]))
    return int(spec.get("columns", len(spec.get("hconcat", spec.get("concat", [spec])))))


def paint_of(
    spec: Spec, row: Mapping[str, object], published: Sequence[str], labels: Sequence[object]
) -> Paint:
    """That of the mark of a row.

    Args:
        published: the fields whose value in that row the chart shows. No other may decide a colour.
        labels: all values of the field that gives the colours, in the order of the legend.
    """
    mark = spec["mark"]
    channel = spec["encoding"].get("color", {})
    colour = channel.get("value", mark.get("color", mark.get("fill", mark.get("stroke"))))
    scale = channel.get("scale") or {}
    if "condition" in channel:
        holds = _holds(channel["condition"], row, published)
        colour = None if holds is None else channel["condition"].get("value") if holds else colour
    elif "field" in channel:
        colours = scale.get("range") or _scheme_colours(scale.get("scheme", "tableau10"))
        domain = list(scale.get("domain", labels))
        is_listed = (
            isinstance(colours, list) and channel["field"] in published and row[channel["field"]] in domain
        )
        colour = (
            colours[domain.index(row[channel["field"]]) % len(colours)] if is_listed and colours else None
        )
    return Paint(css_colour(colour), dashes="dashed" if mark.get("strokeDash") else "")


def _scheme_colours(scheme: object) -> list[str]:
    """The colours of a scheme for categories, which matplotlib has under the same name."""
    if scheme == "tableau10":
        return list(_TABLEAU)
    name = "tab10" if scheme == "category10" else scheme
    colours = list(dict.fromkeys(named_stops(name))) if isinstance(name, str) else []
    return colours if len(colours) < MAX_STOPS else []


def _holds(condition: object, row: Mapping[str, object], published: Sequence[str]) -> bool | None:
    """Whether a row meets a comparison with a constant. None for any other condition."""
    test = _TEST.fullmatch(str(condition.get("test"))) if isinstance(condition, dict) else None
    if not test or (test[1] or test[2]) not in published:
        return None
    try:
        return _OPERATORS[test[3][:2]](row[test[1] or test[2]], ast.literal_eval(test[4]))
    except SyntaxError, TypeError:
        return None


def look_of(spec: Spec, value: Spec, siblings: Sequence[Spec]) -> DrawnLook:
    """The look of a chart, given the channel of its values and the other layers of its subplot."""
    look = DrawnLook()
    if tick_spec := (value.get("axis") or {}).get("format"):
        tick_format = d3_format(tick_spec)
        look.ticks = Labels(bool(tick_format), tick_format)
    texts = [layer["encoding"].get("text", {}) for layer in siblings if layer["mark"]["type"] == "text"]
    if texts:
        are_values = all(text.get(key) == value.get(key) for text in texts for key in ("field", "aggregate"))
        look.labels = Labels(are_values, d3_format(texts[0].get("format")))
    scheme = (value.get("scale") or {}).get("scheme")
    if spec["mark"]["type"] == "rect" and isinstance(scheme, str) and (stops := named_stops(scheme)):
        look.gradient = Gradient(stops=stops)
    return look
