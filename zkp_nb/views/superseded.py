"""Finds the frames of earlier runs that a notebook has replaced, as after a restart of its kernel."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from zkp_nb.util.graphs import reachable
from zkp_nb.views.graph_nodes import Graph, Node, frame_name


def superseded_ids(
    nodes: Sequence[Node], earlier: Collection[str], tracked: Collection[str], notebook: str
) -> set[str]:
    """Returns the earlier nodes that have been replaced, and their descendants. No node loses an ancestor.

    A node is replaced by a tracked one of its name, or by a later run of its cell.

    Args:
        notebook: the path of the running notebook. Those of others replace nothing.
    """
    graph = Graph(tuple(nodes))
    parents = {node.id: node.parents for node in nodes}

    def with_ancestors(keys: Collection[str]) -> set[str]:
        return reachable(keys, lambda key: parents.get(key, ()))

    def is_elsewhere(node: Node) -> bool:
        return bool(notebook and node._note and node._note.notebook not in ("", notebook))

    current = [
        node.id for node in nodes if node.id in tracked or node.id not in earlier or is_elsewhere(node)
    ]
    needed = with_ancestors(current)
    names = {frame_name(node) for node in nodes if node.id in tracked}
    related = _related_ids(graph, with_ancestors(tracked), notebook)
    replaced = [node.id for node in nodes if node.id in related - needed and frame_name(node) in names]
    hidden = reachable(replaced, graph._children.__getitem__)
    # What still derives from the earlier result of a cell has not been replaced.
    rerun = _rerun_ids(nodes) - needed
    return hidden | (rerun - with_ancestors(parents.keys() - rerun - hidden))


def _related_ids(graph: Graph, tracked: Collection[str], notebook: str) -> set[str]:
    """The nodes of this notebook. Where that is not known, those from the tables or files that it reads now."""
    sources = [node for node in graph.nodes if not node.parents]
    files = {node._note.files for node in sources if node.id in tracked and node._note and node._note.files}
    same = [node.id for node in sources if node.id in tracked or (node._note and node._note.files in files)]
    own = {node.id for node in graph.nodes if notebook and node._note and node._note.notebook == notebook}
    return own | reachable(same, graph._children.__getitem__)


def _rerun_ids(nodes: Sequence[Node]) -> set[str]:
    """The nodes whose cell has since given their variable another value."""
    notes = {node.id: node._note for node in nodes if node._note and node._note.cell_id}
    latest: dict[tuple[str, str, str], str] = {}
    for note in sorted(notes.values(), key=lambda note: note.time):
        latest[note.notebook, note.cell_id, note.variable] = note.time
    return {
        key for key, note in notes.items() if note.time < latest[note.notebook, note.cell_id, note.variable]
    }
