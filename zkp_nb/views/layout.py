"""Lays out the graph of a method from left to right with dagre, which QuickJS runs in this process.

Its picture is for viewers without scripts, so the layout cannot be left to a browser.
dagre is vendored in static/, unchanged except for the URL of its source map.

Source: Gansner et al., A Technique for Drawing Directed Graphs (1993), as dagre implements it.
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from functools import cache, lru_cache
from importlib.resources import files
from typing import Any, Final

Point = tuple[int, int]

_OPTIONS: Final = {"rankdir": "LR", "nodesep": 18, "edgesep": 14, "marginx": 14, "marginy": 14}

_EDGE_MARGIN: Final = 4


@dataclass(frozen=True)
class Layout:
    """The positions of nodes and edges, in pixels from the upper left corner.

    Attributes:
        corners: upper left corner of each node, in the order they were given.
        routes: for each edge, the points at which it passes layers between its ends: the middle of the layer,
            and a height at which no node of that layer stands.
        width, height: of the whole picture.
    """

    corners: tuple[Point, ...]
    routes: tuple[tuple[Point, ...], ...]
    width: int
    height: int


@lru_cache(maxsize=16)
def laid_out(nodes: int, edges: tuple[tuple[int, int], ...], size: Point, gap: int = 96) -> Layout:
    """A deterministic layered layout, with few crossings and with edges routed around nodes.

    Args:
        nodes: how many there are.
        edges: pairs of parent and child, numbers of nodes, no pair twice.
        size: width and height of every node.
        gap: between two layers.

    Raises:
        ImportError: QuickJS is not installed.
    """
    if not nodes:
        return Layout((), (), 0, 0)
    width, height = size
    wanted = {
        "nodes": [[str(each), width, height] for each in range(nodes)],
        "edges": [[str(parent), str(child)] for parent, child in edges],
        "options": _OPTIONS | {"ranksep": gap},
    }
    found = json.loads(_engine().get("layout")(json.dumps(wanted)))
    layers = {round(x) for x, _ in found["nodes"]}
    routes = [[(round(x), round(y)) for x, y in points[1:-1]] for points in found["edges"]]
    # dagre's bounds leave out the edges that pass above or below all nodes.
    lanes = [y for route in routes for x, y in route if x in layers]
    down = max([0, *(_EDGE_MARGIN - y for y in lanes)])
    return Layout(
        corners=tuple((round(x) - width // 2, round(y) + down - height // 2) for x, y in found["nodes"]),
        # dagre also adds bend points between layers, where no node is in the way; drop those.
        routes=tuple(tuple((x, y + down) for x, y in route if x in layers) for route in routes),
        width=round(found["width"]),
        height=max([round(found["height"]), *(y + _EDGE_MARGIN for y in lanes)]) + down,
    )


def _engine() -> Any:
    # A context belongs to the thread that made it, and two threads draw. A new one takes about 10 ms.
    import quickjs

    context = quickjs.Context()
    for name in ("layout.js", "dagre.min.js"):
        context.eval(_source(name))
    return context


@cache
def _source(name: str) -> str:
    return (files(__package__) / "static" / name).read_text("utf-8")
