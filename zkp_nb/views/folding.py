"""Folds the intermediate tables and earlier versions of a frame into its last version."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from typing import Final

from zkp_nb.views.graph import Graph, Node
from zkp_nb.views.superseded import frame_name

FOLD_ABOVE: Final = 20
"""A graph of more nodes opens folded."""

_WORST_FIRST: Final = ("failed", "asserted", "pending", "weak", "proven")


def folded_graph(graph: Graph) -> Graph:
    """Returns the graph without the nodes that only lead to a later version of the same frame.

    Sources, and nodes with facts or several children, stay. A node takes the worst state of those that it absorbs,
    so folding never hides an asserted step.
    """
    children = Counter(parent for parent, _ in graph.edges)
    absorbed_by = {
        graph.nodes[parent].id: graph.nodes[child].id
        for parent, child in graph.edges
        # The log's order also rules out cycles, which a stranger's asserted entries could form.
        if parent < child and children[parent] == 1 and _is_earlier(graph.nodes[parent], graph.nodes[child])
    }
    nodes: dict[str, Node] = {}
    for node in graph.nodes:
        earlier = [
            nodes.pop(each) for each in dict.fromkeys(node.parents) if absorbed_by.get(each) == node.id
        ]
        nodes[node.id] = _merged(earlier, node) if earlier else node
    return replace(graph, nodes=tuple(nodes.values()))


def opening_graph(graph: Graph) -> Graph:
    """Returns the graph as it is first shown."""
    return folded_graph(graph) if len(graph.nodes) > FOLD_ABOVE else graph


def _is_earlier(parent: Node, child: Node) -> bool:
    same_frame = frame_name(parent) == frame_name(child)
    return same_frame and not parent.facts and {parent.state, child.state} <= {*_WORST_FIRST}


def _merged(earlier: list[Node], node: Node) -> Node:
    steps, gone = [*earlier, node], {each.id for each in earlier}
    return replace(
        node,
        state=min((each.state for each in steps), key=_WORST_FIRST.index),
        sentence="\n".join(each.sentence for each in steps),
        outline=tuple(line for step in steps for line in step.outline or [step.sentence])
        if any(step.outline for step in steps)
        else (),
        parents=tuple(
            dict.fromkeys(parent for each in steps for parent in each.parents if parent not in gone)
        ),
        dev=any(each.dev for each in steps),
        kind=", ".join(dict.fromkeys(kind for each in steps for kind in each.kind.split(", ") if kind)),
        absorbed=tuple(name for each in earlier for name in (*each.absorbed, each.name)),
    )
