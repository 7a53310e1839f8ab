"""Reads the steps that lead to some tables from a project's ledger, in the form that the reader's grading takes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain
from typing import TYPE_CHECKING

from zkp_nb.formats.records import AssertedEntry, DatasetEntry, DatasetRecord, ProofEntry
from zkp_nb.util.graphs import reachable
from zkp_nb.verification.logged_edges import EntryOrder, LoggedEdges
from zkp_nb.verification.provenance import Trace

if TYPE_CHECKING:
    from zkp_nb.proving.project.workspace import Workspace

Entries = dict[int, ProofEntry | AssertedEntry]
"""By their index in the log."""


@dataclass(frozen=True)
class LedgerTrail:
    """What the ledger and the trails of colleagues say about some tables.

    Attributes:
        signers: by the id of each signed table.
        colleagues: for the label of each entry of an earlier stretch, the name on its author's key.
    """

    trace: Trace
    signers: Mapping[str, Sequence[str]]
    colleagues: Mapping[str, str]


def read_trail(workspace: Workspace, subjects: Sequence[str]) -> LedgerTrail:
    """Returns the steps that lead to some datasets, given their ids. Raises `LedgerError` if they cannot be read."""
    setups = workspace.tables.setups
    entries, records = _read_ancestry(workspace, subjects)
    signers = {table: keys for table in records if (keys := setups.signed.signers_of(table))}
    logged: list[LoggedEdges] = []
    colleagues = {}
    for earlier in setups.signed.earlier_trails(records):
        for author, edges in earlier.edges:
            logged.append(edges)
            records |= edges.records
            colleagues[edges.label] = author
        for statement in earlier.chain.statements:
            signers.setdefault(statement.dataset, []).append(statement.domain or statement.key_name)
    for index, entry in entries.items():
        named = {table: records[table] for tables in entry.named().values() for table in tables}
        logged.append(LoggedEdges(str(index), entry, named))
    ordering = EntryOrder()
    order = ordering.of(logged, records)
    return LedgerTrail(Trace((), records, ordering.names, order), signers, colleagues)


def derived_ids(entry: ProofEntry | AssertedEntry) -> list[str]:
    """The tables that an entry derives. Its statement is not parsed, since most entries are not on the trail."""
    named = entry.named()
    return [table for table in named["outputs"] if table not in named["inputs"]]


def _read_ancestry(workspace: Workspace, subjects: Sequence[str]) -> tuple[Entries, dict[str, DatasetRecord]]:
    """The steps that lead to some tables and the facts about their ancestors, with the records that they name."""
    ledger = workspace.ledger
    entries: Entries = {}
    records: dict[str, DatasetRecord] = {}
    signed = workspace.tables.setups.signed.by_id()
    steps_to = defaultdict[str, Entries](dict)

    def parents(table: str) -> list[str]:
        return [parent for entry in steps_to[table].values() for parent in entry.named()["inputs"]]

    def record_of(table: str) -> DatasetRecord:
        if table not in records:
            records[table] = ledger.dataset(table)
        return records[table]

    def counts(entry: ProofEntry | AssertedEntry) -> bool:
        """As in a saved trail, a signed table is a source, and a signer's own entries are ignored."""
        outputs = derived_ids(entry)
        leads_to_signed = bool(outputs) and all(table in signed for table in outputs)
        named = entry.named()
        table = next(iter(named["outputs"] or named["inputs"]))
        return not leads_to_signed and workspace.tables.setups.signed.may_rely_on(
            entry, record_of(table).srs_id
        )

    for logged in ledger._ancestry(subjects).entries:
        if isinstance(entry := logged.entry, DatasetEntry):
            records[entry.record.id] = entry.record
        elif isinstance(entry, ProofEntry | AssertedEntry) and counts(entry):
            entries[logged.index] = entry
            for table in derived_ids(entry):
                steps_to[table][logged.index] = entry
    ancestors = reachable(subjects, parents)
    wanted = {index: entry for index, entry in sorted(entries.items()) if _is_on_trail(entry, ancestors)}
    named = chain(subjects, *(ids for entry in wanted.values() for ids in entry.named().values()))
    return wanted, {table: record_of(table) for table in named}


def _is_on_trail(entry: ProofEntry | AssertedEntry, ancestors: Collection[str]) -> bool:
    if outputs := derived_ids(entry):
        return any(table in ancestors for table in outputs)
    return all(table in ancestors for table in entry.named()["inputs"])
