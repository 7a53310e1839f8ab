"""Words the cards on a page again when the notebook's state has changed for their frames."""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from contextlib import suppress
from dataclasses import asdict
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from zkp_nb.errors import ZkpError
from zkp_nb.notebook.trail_reading import summarize_trail
from zkp_nb.proving.project.signatures import signatures_revision
from zkp_nb.views.card_trail import CardTrail, card_trail

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project
    from zkp_nb.views.graph_nodes import Graph
    from zkp_nb.views.notebook_now import NotebookNow
    from zkp_nb.views.trail_summary import TrailSummary

MAX_CARDS: Final = 200
"""Further cards stay as their cells have shown them."""


class CardKey(NamedTuple):
    """The fields of `CardTrail` by which a page names a card."""

    ledger: str
    entry: int
    has_facts: bool


class _Worded(NamedTuple):
    summary: TrailSummary
    trail: CardTrail
    basis: Hashable


class LiveCards:
    """The cards of one page."""

    def __init__(self) -> None:
        self._keys: list[CardKey] = []
        self._worded: dict[CardKey, _Worded] = {}

    def follow(self, cards: Iterable[object]) -> None:
        """Takes the keys of the cards that the page has now."""
        keys = []
        for card in cards:
            match card:
                case [str(ledger), int(entry), bool(has_facts)] if entry >= 0:
                    keys.append(CardKey(ledger, entry, has_facts))
        self._keys = keys[:MAX_CARDS]

    def trails(self, project: Project, notebook: NotebookNow, graph: Graph) -> list[dict[str, Any]]:
        """Returns the `CardTrail` of each card of this project's ledger, as JSON."""
        revision = signatures_revision(project.folder)
        worded = {}
        for key in self._keys:
            if key.ledger != project.ledger_id or graph.is_server_away:
                continue
            known = self._worded.get(key)
            if known and known.basis == (revision, _basis(known.summary, notebook, graph)):
                worded[key] = known
                continue
            with suppress(ZkpError):  # A restored ledger may lack the entry.
                receipt = project.receipt(key.entry)
                summary = summarize_trail(project, receipt, notebook)
                trail = card_trail(receipt, summary, has_facts=key.has_facts)
                worded[key] = _Worded(summary, trail, (revision, _basis(summary, notebook, graph)))
        self._worded = worded
        return [asdict(card.trail) for card in worded.values()]


def _basis(summary: TrailSummary, notebook: NotebookNow, graph: Graph) -> Hashable:
    """What the state says of the tables on a trail. Reading and grading the trail costs far more."""
    outdated = notebook.outdated_among(summary.parents)
    frames = [(outdated.get(frame), bool(notebook.why_discarded(frame))) for frame in summary.frames]
    nodes = filter(None, map(graph._by_id.get, summary.parents))
    steps = [(node.state, node.parents, node.unlinked, node._variable, node._note) for node in nodes]
    return *frames, *steps
