"""Reads from the ledger and the vault what a card says of a frame's trail. It verifies no proof.

The steps are graded by the code that grades a reader's receipts, so the card and the saved trail agree.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Sequence
from itertools import chain
from typing import TYPE_CHECKING

from zkp_nb.circuits.wording import rows_text
from zkp_nb.formats.records import AssertedEntry, DatasetEntry, DatasetRecord, ProofEntry
from zkp_nb.notebook.noting import note_of
from zkp_nb.proving.project.read_back import why_new_source
from zkp_nb.proving.project.weakness import why_weak
from zkp_nb.util.graphs import reachable
from zkp_nb.verification.disclosure.small_groups import is_parameter_table
from zkp_nb.verification.edges import ProvenanceEdge, entry_edges, order_edges
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.trails.course import authors_share
from zkp_nb.views.trail_summary import TrailLink, TrailSource, TrailSummary

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project
    from zkp_nb.receipt import Receipt

Entries = dict[int, ProofEntry | AssertedEntry]
"""By their index in the log."""


def summarize_trail(project: Project, receipt: Receipt) -> TrailSummary:
    """Returns the trail of the tables that a receipt derives, commits, or states a fact about.

    Raises:
        LedgerError: the ledger cannot be read.
    """
    subjects = _subjects(receipt)
    entries, records = _read_ancestry(project, subjects, receipt.datasets[0].srs_id)
    trace = _trace_of(entries, records)
    tables = {table.id: table for table in trace._with_ancestors(trace.order, subjects)}
    # A fact about floats is stated about a rounded copy.
    copies = [table for table in subjects if records[table].made_for_a_proof and tables[table].parents]
    for copy in copies:
        subjects[subjects.index(copy)] = tables.pop(copy).parents[0]
    # The other parts of a split are no steps on the way to the first.
    counted = tables.keys() - subjects[1:]
    steps = [table for table in tables.values() if table.steps and table.id in counted]
    gaps = [table for table in steps if not all(map(_settles_rows, table.steps))]
    inexact = [table for table in steps if table.grade != "proven"]
    is_exact = not gaps and (not inexact or all(_has_proven_columns(trace, tables, id_) for id_ in subjects))
    first = next(iter(gaps or inexact), None)
    sources = tuple(_source(project, table) for table in tables.values() if not table.steps)
    typed_rows = ""
    if is_exact and any(source.signers for source in sources):
        typed_rows, _ = authors_share(trace, [step for table in steps for step in table.steps])
    return TrailSummary(
        {table: records[table].name for table in subjects},
        sources,
        Counter("weak" if table in gaps and table.grade == "proven" else table.grade for table in steps),
        _link(project, first, entries) if first else None,
        is_exact,
        typed_rows,
    )


def _outputs(entry: ProofEntry | AssertedEntry) -> list[str]:
    """The tables that an entry derives. Its statement is not parsed, since most entries are not on the trail."""
    named = entry.named()
    return [table for table in named["outputs"] if table not in named["inputs"]]


def _subjects(receipt: Receipt) -> list[str]:
    entry = receipt.file.entry
    if isinstance(entry, DatasetEntry):
        return [entry.record.id]
    records = receipt.file.records()
    outputs = [table for table in _outputs(entry) if not records[table].made_for_a_proof]
    named = entry.named()
    return outputs or [*(named["inputs"] or named["outputs"])[:1]]


def _read_ancestry(
    project: Project, subjects: Sequence[str], srs_id: str
) -> tuple[Entries, dict[str, DatasetRecord]]:
    """The steps that lead to some tables and the facts about their ancestors, with the records that they name."""
    entries: Entries = {}
    records: dict[str, DatasetRecord] = {}
    signed = project._setups.signed_datasets()
    steps_to = defaultdict[str, Entries](dict)

    def parents(table: str) -> list[str]:
        return [parent for entry in steps_to[table].values() for parent in entry.named()["inputs"]]

    def counts(entry: ProofEntry | AssertedEntry) -> bool:
        """As in a saved trail, a signed table is a source, and a signer's own entries are ignored."""
        outputs = _outputs(entry)
        leads_to_signed = bool(outputs) and all(table in signed for table in outputs)
        return not leads_to_signed and project._setups.may_rely_on(entry, srs_id)

    asked: set[str] = set()
    waiting = [*subjects]
    while waiting:
        lineage = project.ledger.lineage(waiting)
        asked.update(waiting)
        for logged in lineage.entries:
            if isinstance(entry := logged.entry, DatasetEntry):
                records[entry.record.id] = entry.record
            elif isinstance(entry, ProofEntry | AssertedEntry) and counts(entry):
                entries[logged.index] = entry
                for table in _outputs(entry):
                    steps_to[table][logged.index] = entry
        ancestors = reachable(subjects, parents)
        # A long trail takes several answers, each of which goes on where the last one ended.
        ends = (table for table in ancestors - asked if not steps_to[table])
        waiting = [] if lineage.complete else sorted(ends)
    wanted = {index: entry for index, entry in sorted(entries.items()) if _is_on_trail(entry, ancestors)}
    named = chain(subjects, *(ids for entry in wanted.values() for ids in entry.named().values()))
    return wanted, {table: records.get(table) or project.ledger.dataset(table) for table in named}


def _is_on_trail(entry: ProofEntry | AssertedEntry, ancestors: Collection[str]) -> bool:
    if outputs := _outputs(entry):
        return any(table in ancestors for table in outputs)
    return all(table in ancestors for table in entry.named()["inputs"])


def _trace_of(entries: Entries, records: dict[str, DatasetRecord]) -> Trace:
    names = {table: record.name for table, record in records.items()}
    # Finding the proven types compiles each circuit, and they only serve to rule out an overflow.
    for finds_types in (False, True):
        edges = [
            edge
            for entry in entries.values()
            for _, edge in entry_edges(entry, records, names, is_brief=not finds_types)
        ]
        order = order_edges(edges, records, names)
        if not any(step.doubt for step in order.changes):
            break
    return Trace((), records, names, order)


def _settles_rows(step: ProvenanceEdge) -> bool:
    """Whether a step is exact, apart from any columns that it only asserts."""
    return step.proven and not step.open_rows and not step.grows


def _has_proven_columns(trace: Trace, tables: dict[str, Table], subject: str) -> bool:
    steps = (step for table in tables.values() for step in table.steps)
    return len(trace._exact_columns(subject, steps)) == len(trace.records[subject].columns)


def _source(project: Project, table: Table) -> TrailSource:
    note = note_of(project, table.id)
    name = note.origin if note and note.files and note.is_as_read else table.name
    notes = [why_new_source(project.workspace, table.id), project._setups.why_unsigned(table.id)]
    size = "a model" if table.model else rows_text(table.record)
    columns = (column.name for column in table.record.columns)
    is_data = not (table.model or is_parameter_table(table.name, table.rows, columns))
    signers = tuple(project._setups.signers_of(table.id))
    return TrailSource(name, size, signers, tuple(filter(None, notes)), is_data)


def _link(project: Project, table: Table, entries: Entries) -> TrailLink:
    note = note_of(project, table.id)
    place = note.place if note else ""
    step = next(step for step in table.steps if not step.exact or step.grows)
    if step.doubt:
        return TrailLink(table.name, "asserted", place, step.doubt, "")
    if step.exact:
        return TrailLink(table.name, "weak", place, "It adds rows of unknown origin.", "")
    kind = AssertedEntry if step.statement is None else ProofEntry
    index = max(
        index
        for index, entry in entries.items()
        if isinstance(entry, kind) and step.outputs[0] in _outputs(entry)
    )
    reason = why_weak(project.workspace, project.receipt(index))
    return TrailLink(table.name, table.grade, place, reason.cause or step.weakness, reason.rewrite)
