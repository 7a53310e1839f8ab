"""Keeps the graph of a ledger in the project's folder, so that a new kernel shows it without reading every step.

The file holds nothing but what the ledger says. It is used only while the ledger has not grown, and only by the
release that wrote it.
"""

from __future__ import annotations

import json
from contextlib import suppress
from dataclasses import fields
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.formats.documents import sha256_hex
from zkp_nb.ledger.listing import Unreadable, listing
from zkp_nb.util.files import write_private
from zkp_nb.util.version import package_version
from zkp_nb.views.graph_nodes import ColumnOrigin, Graph, Node, StepFacts

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project

_FILE: Final = ".graph.tmp"
"""Backups skip files of such names."""

_MIN_NODES: Final = 10
"""A smaller graph is read at once anyway."""

_FIELDS: Final = tuple(field.name for field in fields(Node) if not field.name.startswith("_"))


def save_graph(project: Project, size: int, graph: Graph) -> None:
    """Keeps the graph of the first entries of a project's ledger, if its folder can be written."""
    if len(graph.nodes) < _MIN_NODES:
        return
    nodes = [[node._step, *(getattr(node, name) for name in _FIELDS)] for node in graph.nodes]
    content = json.dumps([nodes, graph.unreadable, graph.complete, graph._setups]).encode()
    with suppress(OSError):
        if project.folder.is_dir():
            write_private(project.folder / _FILE, [_checksum(project, size, content), b"\n", content])


def load_graph(project: Project, size: int) -> Graph | None:
    """Returns the kept graph; None if there is none, or if it is damaged or of other entries."""
    try:
        checksum, _, content = (project.folder / _FILE).read_bytes().partition(b"\n")
    except OSError:
        return None
    if not size or checksum != _checksum(project, size, content):
        return None
    nodes, unreadable, complete, setups = json.loads(content)
    return Graph(tuple(map(_node, nodes)), unreadable, complete, _setups=setups)


def _checksum(project: Project, size: int, content: bytes) -> bytes:
    """Covers all that the content depends on. A restored ledger may have the same size, but not the same last entry."""
    last = listing(project.ledger, size - 1, 1, lambda logged: sha256_hex(logged.entry.canonical()))
    shape = package_version(), _FIELDS, StepFacts._fields, ColumnOrigin._fields
    key = [shape, project.ledger_id, size, [None if isinstance(it, Unreadable) else it for it in last]]
    return sha256_hex(json.dumps(key).encode() + content).encode()


def _node(values: list[Any]) -> Node:
    step, *others = _as_tuples(values)
    facts = StepFacts(*step)
    columns = tuple(ColumnOrigin(*column) for column in facts.columns)
    return Node(**dict(zip(_FIELDS, others, strict=True)), _step=facts._replace(columns=columns))


def _as_tuples(values: list[Any]) -> tuple[Any, ...]:
    return tuple([_as_tuples(value) if type(value) is list else value for value in values])
