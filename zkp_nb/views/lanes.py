"""Lays out the provenance graph like a history of commits: a row for each step, and lanes beside them for the edges.

A notebook is mostly one long chain, which layers of boxes could fit on a screen only by shrinking them. Rows keep
their size, and each has room for words. A frame passes its lane on to its *heir*, the child with the longest line of
descendants, so the main line is straight. Earlier children branch off that lane, and later ones off a side lane:

    ■      customers
    ●      df
    ├─●    totals
    ●      train
"""

from __future__ import annotations

import heapq
from collections.abc import Mapping, Sequence
from itertools import count
from typing import NamedTuple

from zkp_nb.views.graph_nodes import Graph, Node, frame_name, is_displayed


class Row(NamedTuple):
    """A node's place.

    Attributes:
        lane: from 0 at the left.
        trunks: for each child's id, the lane in which its edge runs down.
        joins: what it shares with the row above: "versions" of a variable, a "split", or "" for nothing.
    """

    node: Node
    lane: int
    trunks: Mapping[str, int]
    joins: str


def rows_of(graph: Graph, splits: Mapping[str, str]) -> list[Row]:
    """Returns the rows from top to bottom. Parents come before their children, and otherwise cells keep their order.

    Args:
        splits: see `GraphWords.splits`.
    """
    nodes = _ordered(graph, splits)
    position = {node.id: number for number, node in enumerate(nodes)}
    depth: dict[str, int] = {}
    for node in reversed(nodes):
        depth[node.id] = 1 + max((depth.get(child, 0) for child in graph._children[node.id]), default=0)
    busy_until: list[int] = []
    inherited: dict[str, int] = {}
    rows: list[Row] = []

    def free_lane(row: int, first: int = 0) -> int:
        return next(lane for lane in count(first) if lane == len(busy_until) or busy_until[lane] < row)

    for number, node in enumerate(nodes):
        lane = inherited[node.id] if node.id in inherited else free_lane(number)
        children = sorted(
            (it for it in graph._children[node.id] if position[it] > number), key=position.__getitem__
        )
        heir = max(reversed(children), key=depth.__getitem__, default=node.id)
        busy_until[lane : lane + 1] = [position[heir]]
        inherited[heir] = min(lane, inherited.get(heir, lane))
        trunks = dict.fromkeys(children, lane)
        if later := [child for child in children if position[child] > position[heir]]:
            side = free_lane(number, lane + 1)
            busy_until[side : side + 1] = [position[later[-1]]]
            inherited[later[-1]] = min(side, inherited.get(later[-1], side))
            trunks |= dict.fromkeys(later, side)
        rows.append(Row(node, lane, trunks, _link(nodes[number - 1], node, splits) if number else ""))
    return rows


def _link(above: Node, node: Node, splits: Mapping[str, str]) -> str:
    if node.id in splits or above.id in splits:
        return "split" if splits.get(node.id) == splits.get(above.id) else ""
    is_version = above.id in node.parents and frame_name(above) == frame_name(node) and not is_displayed(node)
    return "versions" if is_version else ""


def _ordered(graph: Graph, splits: Mapping[str, str]) -> list[Node]:
    ranks = {node.id: _rank(node, position) for position, node in enumerate(graph.nodes)}
    missing = dict.fromkeys(ranks, 0)
    for _, number in graph.edges:
        missing[graph.nodes[number].id] += 1
    parts: dict[str, list[str]] = {}
    for key in sorted(splits, key=lambda part: (graph._by_id[part].parents, -(graph._by_id[part].rows or 0))):
        parts.setdefault(splits[key], []).append(key)
    ready = sorted((ranks[key], key) for key in ranks if not missing[key])
    placed: dict[str, Node] = {}

    def first_ready(keys: Sequence[str]) -> str | None:
        return next((key for key in keys if not missing[key] and key not in placed), None)

    following: str | None = None
    while len(placed) < len(ranks):
        # Nothing is ready only in a cycle, which asserted entries can form.
        key = following or (
            heapq.heappop(ready)[1] if ready else next(it for it in ranks if it not in placed)
        )
        if key in placed:
            continue
        if key in splits and not following:
            first = first_ready(parts[splits[key]]) or key
            heapq.heappush(ready, (ranks[key], key))
            key = first
        node = placed[key] = graph._by_id[key]
        for child in graph._children[key]:
            missing[child] -= 1
            if not missing[child]:
                heapq.heappush(ready, (ranks[child], child))
        versions = [child for child in graph._children[key] if _link(node, graph._by_id[child], splits)]
        following = first_ready(parts[splits[key]] if key in splits else versions)
    return [*placed.values()]


def _rank(node: Node, position: int) -> tuple[str, int, int]:
    """When it was made. Tracking logs cheap steps first, so the cells say more than the log."""
    note = node._note
    time = note.time if note else node._step.logged_at
    return time[: len("2000-01-01T00:00:00")], (note.cell or 0) if note else 0, position
