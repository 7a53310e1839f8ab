"""Chooses what a graph shows when it opens, so that the whole way from the sources to the results is in view."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import Final

from zkp_nb.util.graphs import reachable
from zkp_nb.views.graph_nodes import Graph, Node, frame_name, is_displayed
from zkp_nb.views.graph_words import GraphWords
from zkp_nb.views.table_versions import closed_versions, with_versions
from zkp_nb.views.words import A_SCRIPT, OTHER_NOTEBOOK

MAX_ROWS: Final = 24
"""So many rows fit a small laptop's screen. A source takes two."""


def opening_graph(graph: Graph, rows: int = MAX_ROWS, *, has_open_versions: bool = False) -> Graph:
    """Returns the graph as it is first shown.

    Frames that were only displayed are left out, and tables made for a proof join their step. The versions of a table
    are one row, which in a long graph also holds what was appended. While it is still too long, runs of exact steps
    become one row: first those of one variable, then any. A source, a final frame, a step that is not exact and the
    one that dropped the most rows join no such run.
    """
    graph = with_versions(graph)
    looks = {node.id for node in graph.nodes if _is_mere_look(node) and not graph._children[node.id]}
    graph = replace(graph, nodes=tuple(node for node in graph.nodes if node.id not in looks))
    graph = _fold(graph, _is_part_of_step)
    if not has_open_versions:
        closed = closed_versions(graph, with_inputs=False)
        graph = closed if _rows(closed) <= rows else closed_versions(graph, with_inputs=True)
    words = GraphWords(graph)
    kept = {*words.splits, *([words.largest_drop.id] if words.largest_drop else [])}
    kept.update(node.id for node in graph.nodes if node._versions)

    def is_plain(parent: Node, child: Node) -> bool:
        is_exact = parent.state == child.state == "proven" and _standing(parent) == _standing(child)
        return is_exact and not parent.model and parent.id not in kept and child.id not in kept

    def is_version(parent: Node, child: Node) -> bool:
        return is_plain(parent, child) and frame_name(parent) == frame_name(child)

    for may_fold in (is_version, is_plain):
        graph = _fold(graph, may_fold, _rows(graph) - rows)
    return graph


def saved_part(graph: Graph) -> Graph:
    """Returns what a notebook's file may hold: its own frames, and their ancestors without their code and files."""
    own = {node.id for node in graph.nodes if _is_of_notebook(node, graph)}
    nodes = (node if node.id in own else _without_code(node) for node in _with_ancestors(graph, own))
    return replace(graph, nodes=tuple(nodes))


def _is_of_notebook(node: Node, graph: Graph) -> bool:
    """A kernel that nbconvert has started does not know its notebook. Then only the present run is surely its own."""
    note = node._note
    if note and (note.notebook != graph._notebook or note.elsewhere in (OTHER_NOTEBOOK, A_SCRIPT)):
        return False
    if node.kind == "publish":
        return False
    return bool(note and graph._notebook) or graph._of_this_run is None or node.id in graph._of_this_run


def _without_code(node: Node) -> Node:
    note = node._note
    if note is None or not note.elsewhere:
        return replace(node, _note=None)
    elsewhere = A_SCRIPT if note.is_script else OTHER_NOTEBOOK
    return replace(node, _note=type(note)(elsewhere=elsewhere, is_script=note.is_script))


def _with_ancestors(graph: Graph, own: Iterable[str]) -> tuple[Node, ...]:
    shown = reachable(own, lambda key: graph._by_id[key].parents if key in graph._by_id else ())
    # A publication has no note of its own.
    shown |= {
        node.id for node in graph.nodes if node.kind == "publish" and not shown.isdisjoint(node.parents)
    }
    return tuple(node for node in graph.nodes if node.id in shown)


def _standing(node: Node) -> tuple[bool, str]:
    """What the steps of one row must share."""
    return bool(node.outdated), node._colleague or (node._note.elsewhere if node._note else "")


def _is_mere_look(node: Node) -> bool:
    """Whether it was only displayed. Such a result is logged only if it is exact, so a failure is no weak link."""
    return is_displayed(node) and node.state not in ("weak", "asserted")


def _is_part_of_step(parent: Node, child: Node) -> bool:
    return parent._step.is_intermediate and parent.state == "proven"


def _rows(graph: Graph) -> int:
    return sum(2 if node.state == "committed" else 1 for node in graph.nodes)


def _fold(graph: Graph, may_fold: Callable[[Node, Node], bool], most: int | None = None) -> Graph:
    """Folds at most that many nodes into their only child, the earliest first."""
    left = len(graph.nodes) if most is None else most
    if left <= 0:
        return graph
    children = {key: {*ids} for key, ids in graph._children.items()}
    nodes: dict[str, Node] = {}
    for node in graph.nodes:
        # Only nodes that came earlier are folded, which also rules out the cycles that asserted entries can form.
        while left:
            parents = (nodes[key] for key in node.parents if key in nodes and children[key] == {node.id})
            parent = next((parent for parent in parents if may_fold(parent, node)), None)
            if parent is None:
                break
            for grandparent in parent.parents:
                if grandparent in children:
                    children[grandparent] = children[grandparent] - {parent.id} | {node.id}
            node = _merged(nodes.pop(parent.id), node)
            left -= 1
        nodes[node.id] = node
    return replace(graph, nodes=tuple(nodes.values()))


def _merged(parent: Node, node: Node) -> Node:
    parents = (key for own in node.parents for key in (parent.parents if own == parent.id else [own]))
    return replace(
        node,
        parents=tuple(dict.fromkeys(parents)),
        dev=parent.dev or node.dev,
        _partners=(*parent._partners, *node._partners),
        absorbed=(*parent.absorbed, parent.name, *node.absorbed),
        _folded=(*parent._folded, replace(parent, _folded=(), absorbed=()), *node._folded),
    )
