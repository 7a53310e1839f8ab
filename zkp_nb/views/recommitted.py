"""Shows a frame once, although a change of prover or setup made it be committed again.

A commitment is bound to its trusted setup, so the ledger has one dataset for each setup. Only the owner's vault
tells that they have the same content.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.views.graph_nodes import Node, with_merged_parents

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project


def merge_recommitted(
    nodes: Sequence[Node], setups: Mapping[str, str], published: Collection[str], project: Project
) -> list[Node]:
    """Returns the nodes, with each earlier commitment of a frame merged into its latest one.

    If the two have different origins, merging would hide a step or claim one. Then both stay, and the earlier
    one is labelled.

    Args:
        setups: the id of each dataset's trusted setup.
        published: the sources of publications. Each is merged with a source of equal content, whatever its name.
    """
    if len({*setups.values()}) < 2 and not published:
        return [*nodes]
    by_id = {node.id: node for node in nodes}
    digests = {
        node.id: digest for node in nodes if node.id in setups and (digest := project._digest_of(node.id))
    }
    merged: dict[str, str] = {}

    def origin_of(node: Node) -> object:
        return node.state, node.kind, node.unlinked, with_merged_parents(node, merged).parents

    sources = {digests[key]: key for key in digests if key not in published and not by_id[key].parents}
    latest = _latest_commitments(by_id, digests, setups)
    for key in digests:
        if key in published and not by_id[key].parents and digests[key] in sources:
            latest = {earlier: later for earlier, later in latest.items() if later != key}
            latest[key] = latest.get(sources[digests[key]], sources[digests[key]])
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
        by_id[latest_id] = replace(
            current, facts=(*current.facts, *facts), _note=current._note or earlier._note
        )
    return [with_merged_parents(node, merged) for node in by_id.values() if node.id not in merged]


def _latest_commitments(
    nodes: Mapping[str, Node], digests: Mapping[str, bytes], setups: Mapping[str, str]
) -> dict[str, str]:
    """For each dataset that was later committed under another setup, the id of its latest commitment."""
    frames = {key: (split_version(nodes[key].name)[0], digest) for key, digest in digests.items()}
    newest = {frame: key for key, frame in frames.items()}
    return {key: newest[frame] for key, frame in frames.items() if setups[key] != setups[newest[frame]]}
