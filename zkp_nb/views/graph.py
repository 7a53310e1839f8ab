"""The provenance graph of a project.

Logged steps come from the ledger, pending ones from tracking, publications from the project's folder, and the user's
own words from the vault.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from pathlib import PurePath
from typing import TYPE_CHECKING

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.util.collector import collecting_rarely
from zkp_nb.util.graphs import reachable
from zkp_nb.util.text import printable
from zkp_nb.verification.actions.labels import NOT_PROVEN
from zkp_nb.verification.trust import FORGEABLE
from zkp_nb.views.graph_log import MAX_ENTRIES as MAX_ENTRIES
from zkp_nb.views.graph_log import logged_graph, reason_of
from zkp_nb.views.graph_nodes import HOW_TO_REQUEST as HOW_TO_REQUEST
from zkp_nb.views.graph_nodes import Graph as Graph
from zkp_nb.views.graph_nodes import Node as Node
from zkp_nb.views.graph_nodes import State as State
from zkp_nb.views.graph_nodes import StepFacts
from zkp_nb.views.graph_nodes import unlinked_words as unlinked_words
from zkp_nb.views.recommitted import merge_recommitted
from zkp_nb.views.superseded import superseded_ids
from zkp_nb.views.words import OWN_SETUP, shown_origin

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.versions import Version
    from zkp_nb.proving.project import Project
    from zkp_nb.proving.project.publications import PublicationRecord
    from zkp_nb.proving.vault.step_notes import StepNote


@collecting_rarely()
def graph_of(
    project: Project,
    versions: Sequence[Version] = (),
    about: str | None = None,
    run_start: int | None = None,
    *,
    notebook: str = "",
    renumbered: Callable[[StepNote], StepNote] = lambda note: note,
) -> Graph:
    """Returns the graph of a project.

    Args:
        versions: what tracking has seen; those that are pending or failed are shown too.
        about: a dataset id, to show only what it came from and what came from it.
        run_start: the size of the log when tracking began; None if it has not.
        notebook: the path of the notebook that shows it.
        renumbered: gives a note the number that its cell has now.
    """
    logged = logged_graph(project, about)
    unfinished = {
        dataset
        for version in versions
        if version.state == "pending" and version.dataset is None
        for dataset in project.ids_of(version.digest)
    }
    # A table whose proof is still being made has a record already, and is no source.
    nodes = [
        node
        for node in logged.nodes
        if node.parents or logged._children[node.id] or node.id not in unfinished
    ]
    origins = {
        setup: shown_origin(project.origin_of_setup(setup), [setup]) for setup in {*logged._setups.values()}
    }
    nodes = [_as_known_here(node, project, notebook, origins[logged._setups[node.id]]) for node in nodes]
    nodes += _on_the_way(versions, {node.id for node in nodes})
    nodes = [_with_present_cell(node, renumbered) for node in nodes]
    publications = project._publications()
    nodes = _with_publications(nodes, publications, project)
    if about is None:
        published = {source.dataset for record in publications for source in record.sources.values()}
        nodes = merge_recommitted(nodes, logged._setups, published, project)
    else:
        nodes = _around(nodes, about)
    earlier = {node.id for node in nodes if node.id != about and _is_earlier(node, run_start, project)}
    hidden = superseded_ids(nodes, earlier, {*map(_name, versions)}, notebook)
    shown = tuple(node for node in nodes if node.id not in hidden)
    met_again = {version.dataset.id for version in versions if version.dataset}
    of_this_run = frozenset(node.id for node in shown if node.id not in earlier or node.id in met_again)
    return Graph(
        shown, logged.unreadable, logged.complete, len(hidden), notebook,
        _of_this_run=None if run_start is None and about is None else of_this_run,
    )  # fmt: skip


def _as_known_here(node: Node, project: Project, notebook: str, origin: str) -> Node:
    """A logged node with what only this machine knows: the maker of its setup, and what the vault has."""
    note = project._step_notes.get(node.id, notebook)
    signers = reason = None
    if node.state != "proven" and project._digest_of(node.id):
        signers = None if node.parents else project._signers_of(node.id)
        reason = None if node.entry is None else reason_of(project, node.entry)
    is_forgeable = node.state != "asserted" and origin in (*FORGEABLE, OWN_SETUP)
    return replace(
        node, dev=is_forgeable, is_draft=origin == OWN_SETUP, _note=note, _signers=signers, _reason=reason
    )


def _with_present_cell(node: Node, renumbered: Callable[[StepNote], StepNote]) -> Node:
    note = node._note and renumbered(node._note)
    return node if note is node._note else replace(node, _note=note)


def _is_earlier(node: Node, run_start: int | None, project: Project) -> bool:
    """Whether this project committed a node before the present run."""
    index = node._step.record_index
    if index is None or (run_start is not None and index >= run_start):
        return False
    return node._note is not None or project._digest_of(node.id) is not None


def _with_publications(
    nodes: Sequence[Node], publications: Sequence[PublicationRecord], project: Project
) -> list[Node]:
    """The nodes, and one for each publication of their datasets. Prepared data become asserted steps.

    A publication whose file a later one has replaced is left out, unless a register still serves it.
    """
    by_id = {node.id: node for node in nodes}
    latest = {(publication.result, publication.link): publication for publication in publications}
    for publication in latest.values():
        sources = publication.sources
        if not any(source.dataset in by_id for source in sources.values()):
            continue
        for source in sources.values():
            node = by_id.get(source.dataset)
            step = source.prepared
            if node and not step and not node._note:
                by_id[node.id] = replace(node, _note=project._step_notes.of_file(source.file))
            # A frame of `%zkp_commit` without inputs is a source, and tracking may have logged a step.
            if step and node and node.state == "committed" and (step.inputs or not step.is_committed):
                by_id[node.id] = replace(
                    node,
                    state="asserted",
                    sentence=printable(f"It is prepared in cell {step.cell} of {fence(publication.title)}."),
                    parents=tuple(sources[name].dataset for name in step.inputs),
                    dev=False,
                    _step=node._step._replace(labels=(NOT_PROVEN,), has_open_rows=True),
                )
        place = publication.link or PurePath(publication.result).name
        node_id = f"publication-{publication.reference}"
        by_id[node_id] = Node(
            id=node_id,
            name=printable(f"{publication.title} (publication)"),
            rows=None,
            columns=(),
            state="proven",
            sentence=printable(f"Its results are computed from {listed(map(fence, sources))}: {place}"),
            parents=tuple(source.dataset for source in sources.values()),
            kind="publish",
            dev=publication.is_draft,
            is_draft=publication.is_draft,
            _step=StepFacts(labels=("Published",), logged_at=publication.time),
        )
    return list(by_id.values())


def _on_the_way(versions: Sequence[Version], known: Collection[str]) -> list[Node]:
    """Nodes for the versions that tracking has seen but not logged."""
    names = {id(each): _name(each) for each in versions}
    sentences = {
        "pending": "Being looked at.",
        "deferred": "{}",
        "failed": "No proof was made. {}",
    }
    states = {version: version.state for version in versions}
    return [
        Node(
            id=_name(each),
            name=printable(each.name),
            rows=None,
            columns=(),
            state="failed" if state == "failed" else "pending",
            is_deferred=state == "deferred",
            sentence=printable(sentences[state].format(each.trouble).strip()),
            parents=tuple(names[id(parent)] for parent in each.parents if id(parent) in names),
            _note=each.note,
        )
        for each, state in states.items()
        if state in sentences and _name(each) not in known
    ]


def _name(version: Version) -> str:
    return version.dataset.id if version.dataset is not None else f"on-the-way-{id(version):x}"


def _around(nodes: Sequence[Node], about: str) -> list[Node]:
    """A dataset with its ancestors and descendants."""
    by_id = {node.id: node for node in nodes}
    children: dict[str, list[str]] = {node.id: [] for node in nodes}
    for node in nodes:
        for parent in node.parents:
            children.setdefault(parent, []).append(node.id)

    kept = reachable([about], lambda each: by_id[each].parents if each in by_id else ())
    kept |= reachable([about], lambda each: children.get(each, ()))
    return [node for node in nodes if node.id in kept]
