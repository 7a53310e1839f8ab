"""The provenance graph of a project.

Logged steps come from the ledger, pending ones from tracking, publications from the project's folder, and the user's
own words from the vault.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import cache
from itertools import chain
from pathlib import PurePath
from typing import TYPE_CHECKING, Final, cast

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.util.collector import collecting_rarely
from zkp_nb.util.graphs import reachable
from zkp_nb.util.text import printable
from zkp_nb.verification.actions.labels import NOT_PROVEN
from zkp_nb.verification.trust import FORGEABLE
from zkp_nb.views.graph_log import MAX_ENTRIES as MAX_ENTRIES
from zkp_nb.views.graph_log import is_shared, logged_graph, reason_of
from zkp_nb.views.graph_nodes import HOW_TO_REQUEST as HOW_TO_REQUEST
from zkp_nb.views.graph_nodes import Graph as Graph
from zkp_nb.views.graph_nodes import Node as Node
from zkp_nb.views.graph_nodes import State as State
from zkp_nb.views.graph_nodes import StepFacts, columns_of
from zkp_nb.views.graph_nodes import unlinked_words as unlinked_words
from zkp_nb.views.notebook_now import NotebookNow
from zkp_nb.views.recommitted import merge_recommitted
from zkp_nb.views.signers import is_signers_setup, signers_by_source
from zkp_nb.views.words import OWN_SETUP, SIGNERS_SETUP, shown_origin

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.versions import Version
    from zkp_nb.proving.project import Project
    from zkp_nb.proving.project.publications import PublicationRecord
    from zkp_nb.proving.vault.step_notes import StepNote

_UNLOGGED: Final = ("pending", "deferred", "failed")
_WITHOUT_DATASET: Final = "on-the-way-"


@collecting_rarely()
def graph_of(
    project: Project,
    versions: Sequence[Version] = (),
    about: str | None = None,
    notebook: NotebookNow | None = None,
    *,
    whole: bool = False,
) -> Graph:
    """Returns the graph of a notebook as it is now, or of the project if no notebook's frames are known.

    Args:
        versions: what tracking has seen; those that are pending or failed are shown too.
        about: a dataset id, to show only what it came from and what came from it.
        whole: show earlier runs and other notebooks too.
    """
    notebook = notebook or NotebookNow()
    publications = project._publications()
    frames = None if whole or about else notebook.frames
    if frames is not None:
        publications = _publications_of(notebook, publications, project)
        frames = {*frames, *(source.dataset for record in publications for source in record.sources.values())}
    datasets = frames and [frame for frame in frames if not frame.startswith(_WITHOUT_DATASET)]
    logged = logged_graph(project, about, datasets)
    nodes = _with_versions(logged, versions, project)
    if about is not None:
        nodes = _around(nodes, about)
        frames = {about, *(node.id for node in nodes if not _is_left_behind(node, notebook))}
    if frames is not None:
        nodes = _behind(nodes, frames)
    nodes = _as_known_here(nodes, logged, project, notebook)
    nodes = _with_publications(nodes, publications, project)
    if about is None:
        published = {source.dataset for record in publications for source in record.sources.values()}
        nodes = merge_recommitted(nodes, logged._setups, published, project)
    shown = {node.id for node in nodes}
    is_limited = frames is not None and about is None
    return Graph(
        tuple(nodes),
        logged.unreadable,
        logged.complete,
        hides_replaced=is_limited and not shown.issuperset(notebook.replaced),
        is_server_away=logged.is_server_away,
        has_more=is_limited and _has_more(project, shown, logged),
        _notebook=notebook.path,
        _of_this_run=None if frames is None else frozenset(notebook.of_this_run).union([about or ""]),
    )


def node_id(version: Version) -> str:
    """Returns the id of a tracked version's node."""
    return version.dataset.id if version.dataset is not None else f"{_WITHOUT_DATASET}{id(version):x}"


def _has_more(project: Project, shown: Collection[str], logged: Graph) -> bool:
    if is_shared(project):  # Teammates can add to it at any time.
        return True
    others = (node.id for node in logged.nodes)
    return any(table not in shown for table in chain(others, project.newest_ids(len(shown) + 1)))


def _publications_of(
    notebook: NotebookNow, publications: Sequence[PublicationRecord], project: Project
) -> list[PublicationRecord]:
    """Those that were made from a notebook, or from the values of one of its frames."""
    if not publications:
        return []
    digests = {project._digest_of(frame) for frame in notebook.frames or ()} - {None}
    return [
        record
        for record in publications
        if (notebook.path and os.path.normpath(project.folder / notebook.path) == record.notebook)
        or any(project._digest_of(source.dataset) in digests for source in record.sources.values())
    ]


def _with_versions(logged: Graph, versions: Sequence[Version], project: Project) -> list[Node]:
    """The logged nodes, and one for each version that they lack."""
    unfinished = {
        dataset
        for version in versions
        if version.state == "pending" and version.dataset is None
        for dataset in project.ids_of(version.digest)
    }
    # A table whose proof is still being made has a record already, and is no source.
    # So has one whose step is proven again, as under a signer's setup.
    queued = {node_id(version) for version in versions if version.state == "pending"}
    nodes = [
        replace(node, state="pending") if node.id in queued else node
        for node in logged.nodes
        if node.parents or logged._children[node.id] or node.id not in unfinished
    ]
    known = {node.id for node in nodes}
    missing = (
        version
        for version in versions
        if node_id(version) not in known and (logged.is_server_away or version.state in _UNLOGGED)
    )
    return [*nodes, *(unread_node(version, is_logged=logged.is_server_away) for version in missing)]


def unread_node(version: Version, *, is_logged: bool) -> Node:
    """Returns the node of a version without asking the ledger.

    Args:
        is_logged: its own receipt, if it has one, stands for the ledger's entry. Otherwise it is still pending.
    """
    state = version.state
    sentences = {"deferred": version.trouble, "failed": f"No proof was made. {version.trouble}"}
    receipt, dataset = (version.receipt, version.dataset) if is_logged else (None, None)
    shown = version.grade if receipt and state != "deferred" else "failed" if state == "failed" else "pending"
    return Node(
        id=node_id(version),
        name=printable(version.name),
        rows=dataset.record.n_rows if dataset else None,
        columns=columns_of(dataset.record) if dataset else (),
        state=cast("State", shown),
        is_deferred=state == "deferred",
        sentence=printable(sentences.get(state, receipt.sentence if receipt else "Being looked at.").strip()),
        parents=tuple(map(node_id, version.parents)),
        _step=StepFacts(draw=version.draw),
        _note=version.note,
    )


def _is_left_behind(node: Node, notebook: NotebookNow) -> bool:
    return notebook.is_replaced(node.id) or node._step.is_intermediate


def _behind(nodes: Sequence[Node], frames: Collection[str]) -> list[Node]:
    """Some frames with their ancestors, and the copies of these that were made to prove a fact."""
    parents = {node.id: node.parents for node in nodes}
    kept = reachable(frames, lambda key: parents.get(key, ()))
    copies = (node for node in nodes if node._step.is_intermediate and node.facts)
    kept |= {copy.id for copy in copies if kept.issuperset(copy.parents)}
    return [node for node in nodes if node.id in kept]


def _as_known_here(
    nodes: Sequence[Node], logged: Graph, project: Project, notebook: NotebookNow
) -> list[Node]:
    """The nodes with what only this machine knows: the makers of their setup, their signers, and what the vault has."""
    outdated = notebook.outdated_among({node.id: node.parents for node in nodes})
    signers_of_sources = signers_by_source(project, (node.id for node in nodes))

    @cache
    def origin_of(setup: str | None) -> str:
        if setup is None or logged.is_server_away:
            return ""
        if is_signers_setup(project, setup):
            return SIGNERS_SETUP
        return shown_origin(project.origin_of_setup(setup), [setup])

    def known(node: Node) -> Node:
        note = project._step_notes.get(node.id, notebook.path) or node._note
        note = note and notebook.placed(node.id, note)
        is_only_read = bool(note and note.is_source and node.parents)
        if note and is_only_read:
            note = _of_reading_cell(note)
        is_foreign = node._step.submitter and (is_only_read or not (note or project._digest_of(node.id)))
        signatures = signers_of_sources.get(node.id, ())
        signers = tuple(signer.name for signer in signatures) or None
        reason = None
        if node.state != "proven" and project._digest_of(node.id):
            signers = None if node.parents else project._signers_of(node.id) or signers or ()
            if node.entry is not None and node.state != "pending" and not logged.is_server_away:
                reason = reason_of(project, node.entry)
        why = outdated.get(node.id)
        if node.state == "committed" and not signers and (doubt := project._step_notes.doubt_about(node.id)):
            node, reason = replace(node, state="asserted", sentence="Its origin is unknown."), doubt
        origin = origin_of(logged._setups.get(node.id))
        return replace(
            node,
            dev=node.state != "asserted" and origin in (*FORGEABLE, OWN_SETUP),
            is_draft=origin == OWN_SETUP,
            outdated=printable(why.cause) if why else "",
            _rerun_from=why.cell_id if why else "",
            _colleague=node._step.submitter if is_foreign else "",
            _variable=printable(notebook.names.get(node.id, "")),
            _signatures=signatures,
            _note=note,
            _signers=signers,
            _reason=reason,
        )

    return [*map(known, nodes)]


def _of_reading_cell(note: StepNote) -> StepNote:
    """The note of a frame that this notebook has only read. Its step is somebody else's, and has other code."""
    return replace(note, code="", calls=(), cell=None, first_cell=None, time="", files=(), query="")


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
