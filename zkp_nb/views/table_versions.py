"""Finds the versions of each table in a graph, and closes them into one row.

A *version* is a table with a proven append from the last one of its name. The closed row is the newest version. It
holds the earlier ones, and the steps that lead from one to the next, such as a search for the rows that are new:

    ■    history                 ■    tuesday
    │ ■  tuesday                 ●    history, 2 versions
    ├─●  new           becomes
    ●─╯  history
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable
from dataclasses import replace

from zkp_nb.util.graphs import reachable
from zkp_nb.views.graph_nodes import Graph, Node


def with_versions(graph: Graph) -> Graph:
    """Returns a graph in which each version of a table knows the others."""
    chains = {version: chain for chain in _chains(graph) for version in chain}
    if not chains:
        return graph
    nodes = (replace(node, _versions=chains[node.id]) if node.id in chains else node for node in graph.nodes)
    return replace(graph, nodes=tuple(nodes))


def closed_versions(graph: Graph, *, with_inputs: bool) -> Graph:
    """Returns a graph from `with_versions`, with one row for the versions of each table.

    Args:
        with_inputs: the row also holds the sources and exact steps that lead nowhere else, such as each day's file.
    """
    holders: dict[str, str] = {}
    for newest in graph.nodes:
        if newest._versions[-1:] != (newest.id,):
            continue
        held = {*newest._versions, *_between(graph, newest._versions)}
        if with_inputs:
            held = _with_inputs(graph, held)
        for key in held:
            holders.setdefault(key, newest.id)
    parts = defaultdict[str, list[Node]](list)
    for node in graph.nodes:
        if holders.get(node.id, node.id) != node.id:
            parts[holders[node.id]].append(node)
    shown = (node for node in graph.nodes if holders.get(node.id, node.id) == node.id)
    rows = (_holding(node, parts[node.id]) if node.id in parts else node for node in shown)
    return replace(graph, nodes=tuple(rows)) if holders else graph


def _chains(graph: Graph) -> list[tuple[str, ...]]:
    """Returns the ids of the versions of each table, the oldest first. A fork ends a chain."""
    successors = defaultdict[str, list[Node]](list)
    for node in graph.nodes:
        if node._step.previous_version in graph._by_id and node.state == "proven":
            successors[node._step.previous_version].append(node)
    following = {
        earlier: later[0].id
        for earlier, later in successors.items()
        if len(later) == 1 and _may_share_row(graph, graph._by_id[earlier], later[0])
    }
    later_versions = {*following.values()}
    chains = []
    for first in following:
        if first in later_versions:
            continue
        chain = [first]
        while chain[-1] in following:
            chain.append(following[chain[-1]])
        chains.append(tuple(chain))
    versions = later_versions.union(following)

    def can_be_closed(chain: tuple[str, ...]) -> bool:
        return all(
            key not in versions and _may_be_hidden(graph._by_id[key]) for key in _between(graph, chain)
        )

    return [*filter(can_be_closed, chains)]


def _may_share_row(graph: Graph, earlier: Node, later: Node) -> bool:
    """Whether one symbol is true of both."""
    earlier_chain = "unbroken" if earlier.state == "committed" else graph.chains.get(earlier.id)
    is_alike = earlier_chain == graph.chains.get(later.id) and bool(earlier.outdated) == bool(later.outdated)
    are_frames = not (earlier._step.is_intermediate or later._step.is_intermediate)
    return is_alike and are_frames and _may_be_hidden(earlier)


def _may_be_hidden(node: Node) -> bool:
    return node.state in ("proven", "committed") and not (node.model or node._step.draw)


def _between(graph: Graph, chain: tuple[str, ...]) -> set[str]:
    """Returns the other tables that come from one version and go into a later one."""
    after = reachable([chain[0]], graph._children.__getitem__)
    return reachable([chain[-1]], lambda key: after.intersection(graph._by_id[key].parents)).difference(chain)


def _with_inputs(graph: Graph, ids: Collection[str]) -> set[str]:
    """Returns some tables, and those that lead only to them."""
    held, waiting = {*ids}, [*ids]
    while waiting:
        for key in graph._by_id[waiting.pop()].parents:
            parent = graph._by_id.get(key)
            if parent is None or key in held or parent._versions or parent.outdated:
                continue
            if _may_be_hidden(parent) and held.issuperset(graph._children[key]):
                held.add(key)
                waiting.append(key)
    return held


def _holding(newest: Node, parts: Iterable[Node]) -> Node:
    folded = [step for part in parts for step in (*part._folded, replace(part, _folded=(), absorbed=()))]
    folded += newest._folded
    inside = {step.id for step in folded}
    parents = (key for step in (*folded, newest) for key in step.parents if key not in inside)
    return replace(
        newest,
        parents=tuple(dict.fromkeys(parents)),
        dev=any(step.dev for step in (*folded, newest)),
        absorbed=tuple(step.name for step in folded),
        _folded=tuple(folded),
    )
