"""Which version of a table a name in a policy means.

The choice depends on the names and the lineage alone, and never on whether a rule passes. So all rules that use a name
are about the same table.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import distinct_names
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.provenance import Trace


def split_version(name: str) -> tuple[str, int]:
    """A table's name without its version, and the number of the version."""
    match = re.fullmatch("(.+), version ([1-9][0-9]{0,8})", name)
    return (match[1], int(match[2])) if match and match[2] != "1" else (name, 1)


def versions_of(name: str, trace: Trace) -> list[str]:
    """The names of the versions of a table that the receipts have, the latest last."""
    names = {table.record.name for table in trace.tables}
    return sorted((found for found in names if split_version(found)[0] == name), key=split_version)


def resolve_version(name: str, trace: Trace, policy_names: Collection[str] = ()) -> str:
    """The name of the latest version, unless that was derived from the first, or the policy tells versions apart."""
    versions = versions_of(name, trace)
    if not versions or any(other != name == split_version(other)[0] for other in policy_names):
        return name
    latest = (table.id for table in trace.tables if table.record.name == versions[-1])
    ancestors = {trace.records[ancestor].name for table in latest for ancestor in trace.above(table)}
    return name if name in ancestors else versions[-1]


def short_names(records: Mapping[str, DatasetRecord]) -> dict[str, str]:
    """Returns names for the tables of a trail, without the versions that their author's project has counted.

    Of several versions in the trail, the first has the plain name, and the others `name #2` and so on.
    """
    versions = defaultdict[str, set[int]](set)
    for record in records.values():
        name, version = split_version(record.name)
        versions[name].add(version)
    names = {}
    for table, record in records.items():
        name, version = split_version(record.name)
        place = sorted(versions[name]).index(version) + 1
        names[table] = f"{name} #{place}" if place > 1 else name
    return distinct_names(names)


class TrailNames(NamedTuple):
    """The ids of a trail's frames and of its sources, by their names without versions."""

    frames: Mapping[str, str]
    sources: Mapping[str, str]


def trail_names(trace: Trace, frames: Collection[str], files: Mapping[str, str]) -> TrailNames:
    """Returns what the names in a policy mean in a trail, so that no other table of a frame's name can meet a rule.

    Args:
        frames: their ids.
        files: the id of each delivered frame, by the name of its file. These names come first.
    """

    def by_name(tables: Collection[str]) -> dict[str, str]:
        return {split_version(trace.records[table].name)[0]: table for table in tables}

    known = [frame for frame in frames if frame in trace.records]
    delivered = {name: frame for name, frame in files.items() if frame in known}
    sources = [source for frame in known for source in trace.roots(frame)]
    return TrailNames(by_name(known) | delivered, by_name(sources))


def version_notes(names: Collection[str], pinned: Collection[str], trace: Trace) -> Iterator[Finding]:
    """Says what each of a policy's names means if that is not plain. `pinned` are the names that have an id."""
    for name in (name for name in names if name not in pinned):
        versions, meant = versions_of(name, trace), resolve_version(name, trace, names)
        if meant != name:
            yield Finding(
                "table", True, f"{fence(name)} means {fence(meant)}, its latest version in the receipts."
            )
        elif name in versions[:-1] and versions[-1] not in names:
            yield Finding(
                "table",
                True,
                f"{fence(name)} means its first version. The policy does not name {fence(versions[-1])}.",
            )
