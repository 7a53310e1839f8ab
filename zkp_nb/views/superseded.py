"""Finds the frames of earlier runs that the running notebook has replaced, as after a restart of its kernel."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING, Final

from zkp_nb.util.graphs import reachable

if TYPE_CHECKING:
    from zkp_nb.views.graph import Node

_SUFFIX: Final = re.compile(r"(, version \d+)?(, step \d+)?$")


def frame_name(node: Node) -> str:
    """Its name without a version or a step."""
    return _SUFFIX.sub("", node.name, 1)


def superseded_ids(nodes: Sequence[Node], earlier: Collection[str], tracked: Collection[str]) -> set[str]:
    """The earlier nodes that have the name of a tracked one, and their descendants. No node loses an ancestor."""
    parents = {node.id: node.parents for node in nodes}
    children: dict[str, list[str]] = {}
    for node in nodes:
        for parent in node.parents:
            children.setdefault(parent, []).append(node.id)
    current = [node.id for node in nodes if node.id in tracked or node.id not in earlier]
    needed = reachable(current, lambda key: parents.get(key, ()))
    names = {frame_name(node) for node in nodes if node.id in tracked}
    replaced = [node.id for node in nodes if node.id not in needed and frame_name(node) in names]
    return reachable(replaced, lambda key: children.get(key, ()))
