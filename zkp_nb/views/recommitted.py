"""Shows a frame once, although a change of prover or setup made it be committed again.

A commitment is bound to its trusted setup, so the ledger has one dataset for each setup. Only the owner's vault
tells that they have the same content.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from zkp_nb.verification.auditing.versions import split_version

if TYPE_CHECKING:
    from zkp_nb.formats.records import DatasetRecord
    from zkp_nb.proving.project import Project
    from zkp_nb.views.graph import Node


def merge_recommitted(
    nodes: Sequence[Node], records: Mapping[str, DatasetRecord], project: Project
) -> list[Node]:
    """The nodes, with each earlier commitment of a frame merged into its latest one.

    If the two have different origins, merging would hide a step or claim one. Then both stay, and the earlier
    one is labelled.
    """
    by_id = {node.id: node for node in nodes}
    latest = _latest_commitments({key: records[key] for key in by_id if key in records}, project)
    merged: dict[str, str] = {}

    def parents_of(node: Node) -> tuple[str, ...]:
        return tuple(dict.fromkeys(merged.get(parent, parent) for parent in node.parents))

    def origin_of(node: Node) -> object:
        return node.state, node.kind, node.unlinked, parents_of(node)

    for earlier_id, latest_id in latest.items():
        earlier = by_id[earlier_id]
        current = by_id[latest_id]
        if origin_of(earlier) != origin_of(current):
            by_id[earlier_id] = replace(earlier, name=f"{earlier.name} (other setup)")
            continue
        merged[earlier_id] = latest_id
        sentences = [earlier.sentence, *earlier.facts]
        known = {current.sentence, *current.facts}
        facts = (f"Under another trusted setup: {text}" for text in sentences if text not in known)
        by_id[latest_id] = replace(current, facts=(*current.facts, *facts))
    return [replace(node, parents=parents_of(node)) for node in by_id.values() if node.id not in merged]


def _latest_commitments(records: Mapping[str, DatasetRecord], project: Project) -> dict[str, str]:
    """For each dataset that was later committed under another setup, the id of its latest commitment."""
    frames = {
        key: (split_version(record.name)[0], digest)
        for key, record in records.items()
        if (digest := project._digest_of(key))
    }
    newest = {frame: key for key, frame in frames.items()}
    return {
        key: newest[frame]
        for key, frame in frames.items()
        if records[key].srs_id != records[newest[frame]].srs_id
    }
