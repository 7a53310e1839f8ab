"""Keeps the graph of a ledger in the project's folder, so that a new kernel shows it without reading every step.

The file holds nothing but what the ledger says, and only the release that wrote it uses it. Its lines are a checksum,
the size of the ledger, the graph, and the words of each step. Once the ledger has grown, only the words still hold,
since a new entry can change the grade of an earlier step.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import fields
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from zkp_nb.formats.documents import sha256_hex
from zkp_nb.ledger.listing import Unreadable, listing
from zkp_nb.util.files import write_private
from zkp_nb.util.version import package_version
from zkp_nb.verification.trails.step_counts import Draw
from zkp_nb.views.graph_nodes import ColumnOrigin, Graph, Node, StepFacts

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project

_FILE: Final = ".graph.tmp"
"""Backups skip files of such names."""

_MIN_NODES: Final = 10
"""A smaller graph is read at once anyway."""

_FIELDS: Final = tuple(field.name for field in fields(Node) if not field.name.startswith("_"))


class StepWords(NamedTuple):
    """What an entry says of a step, whatever the other entries say.

    Attributes:
        made: what it says of each table that it derives.
        reason: the sentences on why an asserted step has no proof.
    """

    made: Mapping[str, StepFacts] = {}
    sentence: str = ""
    outline: tuple[str, ...] = ()
    kind: str = ""
    reason: tuple[str, ...] = ()


class KeptGraph:
    """The content of the file. Each part is parsed only on request."""

    def __init__(self, content: bytes) -> None:
        size, self._graph, self._words = content.split(b"\n")
        self.size = int(size)

    def graph(self) -> Graph:
        """Returns the graph of the first `size` entries."""
        nodes, unreadable, complete, setups = json.loads(self._graph)
        return Graph(tuple(map(_node, nodes)), unreadable, complete, _setups=setups)

    def words(self) -> dict[int, StepWords]:
        """Returns the words of each step, by the index of its entry."""
        words = {}
        for index, (made, *others) in json.loads(self._words):
            facts = {table: _facts(values) for table, values in made.items()}
            words[index] = StepWords(facts, *_as_tuples(others))
        return words


def save_graph(project: Project, size: int, graph: Graph, words: Mapping[int, StepWords]) -> None:
    """Keeps the graph of the first entries of a project's ledger, if its folder can be written."""
    if len(graph.nodes) < _MIN_NODES:
        return
    nodes = [[node._step, *(getattr(node, name) for name in _FIELDS)] for node in graph.nodes]
    parts = size, [nodes, graph.unreadable, graph.complete, graph._setups], [*words.items()]
    content = "\n".join(map(json.dumps, parts)).encode()
    with suppress(OSError):
        if project.folder.is_dir():
            write_private(project.folder / _FILE, [_checksum(project, size, content), b"\n", content])


def load_graph(project: Project, size: int) -> KeptGraph | None:
    """Returns what is kept, given the ledger's size; None if nothing is, or if it is damaged or of other entries."""
    try:
        checksum, _, content = (project.folder / _FILE).read_bytes().partition(b"\n")
        kept = KeptGraph(content)
    except OSError, ValueError:
        return None
    is_valid = 0 < kept.size <= size and checksum == _checksum(project, kept.size, content)
    return kept if is_valid else None


def _checksum(project: Project, size: int, content: bytes) -> bytes:
    """Covers all that the content depends on. A restored ledger may have the same size, but not the same last entry."""
    last = listing(project.ledger, size - 1, 1, lambda logged: sha256_hex(logged.entry.canonical()))
    shape = (
        package_version(),
        _FIELDS,
        StepWords._fields,
        StepFacts._fields,
        ColumnOrigin._fields,
        Draw._fields,
    )
    key = [shape, project.ledger_id, size, [None if isinstance(it, Unreadable) else it for it in last]]
    return sha256_hex(json.dumps(key).encode() + content).encode()


def _node(values: list[Any]) -> Node:
    step, *others = values
    return Node(**dict(zip(_FIELDS, _as_tuples(others), strict=True)), _step=_facts(step))


def _facts(values: list[Any]) -> StepFacts:
    facts = StepFacts(*_as_tuples(values))
    columns = tuple(ColumnOrigin(*column) for column in facts.columns)
    return facts._replace(columns=columns, draw=facts.draw and Draw(*facts.draw))


def _as_tuples(values: list[Any]) -> tuple[Any, ...]:
    return tuple([_as_tuples(value) if type(value) is list else value for value in values])
