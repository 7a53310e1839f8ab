"""Draws the steps of a method as a graph from its sources to its outputs. All labels come from the plans."""

from __future__ import annotations

import base64
from collections.abc import Callable, Collection, Sequence
from html import escape
from typing import Final, NamedTuple

from zkp_nb.circuits.wording import count_of
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Column, columns_of
from zkp_nb.util.text import printable
from zkp_nb.views.layout import Point, laid_out
from zkp_nb.views.markup import Content, element
from zkp_nb.views.picture import fitted, svg_document

_SIZE: Final = 124, 46
_GAP: Final = 26
_MAX_STEPS: Final = 150
_FITTING_WIDTH: Final = 1100
"""A picture of up to this many pixels is scaled to its card. A wider one runs downwards if that is narrower."""


class Step(NamedTuple):
    """A node. `inputs` are the positions of earlier ones."""

    title: str
    detail: str
    inputs: tuple[int, ...]
    is_table: bool = False


def graph_steps(method: Method) -> list[Step]:
    """The sources, operators and outputs. Mere selections of columns are left out, and shared steps appear once."""
    steps = [Step(name, "source", (), is_table=True) for name in method.sources]
    sources = {name: position for position, name in enumerate(method.sources)}
    columns = {column for source in method.sources.values() for column in source.columns}
    positions: dict[op.Plan, int] = {}

    def add(operator: op.Plan, inputs: Collection[int]) -> int:
        if isinstance(operator, op.Scan):
            return sources[operator.table]
        if isinstance(operator, op.Predict):
            inputs = [*inputs, sources[operator.model]]
        if operator not in positions:
            if label := _label(operator, columns):
                steps.append(Step(*label, tuple(dict.fromkeys(inputs))))
            positions[operator] = len(steps) - 1 if label else min(inputs)
        return positions[operator]

    for name, template in method.outputs.items():
        last = op.fold(template.plan, add)[template.plan]
        steps.append(Step(name, "output", (last,), is_table=True))
    return steps


def _label(operator: op.Plan, columns: set[str]) -> tuple[str, str] | None:
    read = ", ".join(sorted(columns.intersection(columns_of(*op.expressions_of(operator)))))
    match operator:
        case op.Project():
            computed = [column for column in operator.columns if not isinstance(column.expr, Column)]
            return ("Compute", count_of(len(computed), "column")) if computed else None
        case op.Filter():
            return None if operator.predicate == TRUE else ("Filter", read)
        case op.Aggregate():
            keys = sorted(columns.intersection(columns_of(*(key.expr for key in operator.keys))))
            return (
                ("Group", f"by {', '.join(keys)}" if keys else "") if operator.keys else ("Summarise", read)
            )
        case op.Sort(limit=limit) if limit:
            return f"Keep {limit:,}", read
        case op.Union():
            return "Stack rows", ""
    return type(operator).__name__, read


def method_graph(method: Method) -> Content:
    """Returns the picture as an image, which untrusted notebooks keep. Without QuickJS there is none."""
    steps = graph_steps(method)
    edges = tuple((source, position) for position, step in enumerate(steps) for source in step.inputs)
    if len(steps) > _MAX_STEPS or len(edges) > 2 * _MAX_STEPS:
        return element("p", f"Its {len(steps):,} steps are too many for a graph.", class_="zkp-quiet")
    try:
        layout = laid_out(len(steps), edges, _SIZE, _GAP)
    except ImportError:
        return None
    size: tuple[int, int] = _SIZE
    is_down = False
    if layout.width > _FITTING_WIDTH:
        # A layout runs along x, so one that runs downwards has x and y exchanged.
        turned = laid_out(len(steps), edges, _SIZE[::-1], _GAP)
        if turned.height < layout.width:
            layout = turned
            size = _SIZE[::-1]
            is_down = True
    place = ("{1} {0}" if is_down else "{0} {1}").format
    width, height = (layout.height, layout.width) if is_down else (layout.width, layout.height)
    arrows = "".join(
        _arrow(layout.corners[source], layout.corners[target], route, size, place)
        for (source, target), route in zip(edges, layout.routes, strict=True)
    )
    boxes = "".join(_box(step, place(*corner)) for step, corner in zip(steps, layout.corners, strict=True))
    svg = svg_document(width, height, f'<g class="zkp-edge zkp-step">{arrows}</g>{boxes}')
    image = element(
        "img",
        alt=f"The steps as a graph: {', '.join(step.title for step in steps)}",
        src=f"data:image/svg+xml;base64,{base64.b64encode(svg.encode()).decode()}",
    )
    return element("div", image, class_="zkp-wide" + " zkp-fitted" * (width <= _FITTING_WIDTH), tabindex="0")


def _box(step: Step, corner: str) -> str:
    room = _SIZE[0] - 16
    title = escape(fitted(printable(step.title), room, size=14))
    detail = escape(fitted(printable(step.detail), room, size=11))
    return (
        f'<g class="zkp-{"committed" if step.is_table else "step"}" transform="translate({corner})">'
        f'<rect class="zkp-box" width="{_SIZE[0]}" height="{_SIZE[1]}" rx="{0 if step.is_table else 8}"/>'
        f'<text class="zkp-name" x="10" y="{20 if detail else 28}">{title}</text>'
        f'<text class="zkp-foot" x="10" y="36">{detail}</text></g>'
    )


def _arrow(
    parent: Point,
    child: Point,
    route: Sequence[Point],
    size: Point,
    at: Callable[[float, float], str],
) -> str:
    """An edge from a parent to its child, which runs straight past the nodes of the layers between them."""
    sign = 1 if child[0] > parent[0] else -1
    (x, y), (end, height) = _side(parent, sign, size), _side(child, -sign, size)
    path = f"M{at(x, y)}"
    for centre, lane in route:
        near = centre - sign * size[0] // 2
        path += f"{_bend((x, y), (near, lane), at)} L{at(near + sign * size[0], lane)}"
        x, y = near + sign * size[0], lane
    back = end - sign * 9
    return (
        f'<path d="{path}{_bend((x, y), (end - sign * 8, height), at)}"/>'
        f'<path class="zkp-tip" d="M{at(end, height)} L{at(back, height - 4.5)} L{at(back, height + 4.5)} z"/>'
    )


def _side(corner: Point, sign: int, size: Point) -> Point:
    return corner[0] + (size[0] if sign > 0 else 0), corner[1] + size[1] // 2


def _bend(start: Point, end: Point, at: Callable[[float, float], str]) -> str:
    half = (end[0] - start[0]) // 2
    return f" C{at(start[0] + half, start[1])} {at(end[0] - half, end[1])} {at(*end)}"
