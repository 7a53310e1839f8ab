"""Reads from the ledger and the vault what a card says of a frame's trail. It verifies no proof.

The steps are graded by the code that grades a reader's receipts, so the card and the saved trail agree.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain
from typing import TYPE_CHECKING

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import rows_text
from zkp_nb.formats.records import AssertedEntry, DatasetEntry, DatasetRecord, ProofEntry
from zkp_nb.notebook.noting import note_of
from zkp_nb.proving.project.flaws import why_flawed
from zkp_nb.proving.project.read_back import why_new_source
from zkp_nb.util.graphs import reachable
from zkp_nb.verification.disclosure.small_groups import is_parameter_table
from zkp_nb.verification.logged_edges import EntryOrder, LoggedEdges
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.trails.course import authors_share
from zkp_nb.verification.trails.grading import Flaw, grade_trail, sources_of, table_flaws
from zkp_nb.views.trail_summary import TrailLink, TrailSource, TrailSummary

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project
    from zkp_nb.receipt import Receipt

Entries = dict[int, ProofEntry | AssertedEntry]
"""By their index in the log."""


@dataclass(frozen=True)
class _LedgerTrail:
    """What the ledger and the trails of colleagues say about some tables.

    Attributes:
        signers: by the id of each signed table.
        colleagues: for the label of each entry of an earlier stretch, the name on its author's key.
    """

    trace: Trace
    signers: Mapping[str, Sequence[str]]
    colleagues: Mapping[str, str]


def summarize_trail(project: Project, receipt: Receipt) -> TrailSummary:
    """Returns the trail of the tables that a receipt derives, commits, or states a fact about.

    Raises:
        LedgerError: the ledger cannot be read.
    """
    subjects = _subjects(receipt)
    trail = _read_trail(project, subjects)
    # A fact about floats is stated about a rounded copy.
    for at, table in enumerate(subjects):
        if trail.trace.records[table].made_for_a_proof and table in trail.trace.order.origins:
            subjects[at] = trail.trace.order.origins[table].inputs[0]
    # The other parts of a split are no steps on the way to the first.
    return _summary(project, trail, subjects, uncounted=subjects[1:])


def summarize_frames(project: Project, frames: Sequence[str]) -> TrailSummary:
    """Returns the trail of some datasets, given their ids. Raises `LedgerError` if the ledger cannot be read."""
    return _summary(project, _read_trail(project, frames), frames)


def flawed_steps(project: Project, frames: Sequence[str]) -> dict[str, TrailLink]:
    """Returns what is wrong with the step to each of some datasets, by id. Exact steps and sources are left out."""
    trail = _read_trail(project, frames)
    flaws = table_flaws(trail.trace, trail.trace.tables)
    return {frame: _link(project, trail, flaws[frame]) for frame in frames if frame in flaws}


def _summary(
    project: Project, trail: _LedgerTrail, frames: Sequence[str], uncounted: Collection[str] = ()
) -> TrailSummary:
    trace = trail.trace
    grade = grade_trail(trace, frames, sources_of(trace, frames, trail.signers))
    sources = tuple(_source(project, trail, table) for table in grade.tables if not table.steps)
    typed_rows = ""
    if not grade.gap and any(source.signers for source in sources):
        typed_rows, _ = authors_share(trace, grade.steps)
    labels = (label for step in grade.steps for label in step.receipts)
    return TrailSummary(
        frames={table.id: table.record.name for table in grade.frames},
        sources=sources,
        counts=Counter(
            grade.of_step(table) for table in grade.tables if table.steps and table.id not in uncounted
        ),
        grade=grade.grade,
        first_link=_link(project, trail, grade.first_flaw) if grade.first_flaw else None,
        typed_rows=typed_rows,
        colleagues=tuple(
            dict.fromkeys(trail.colleagues[label] for label in labels if label in trail.colleagues)
        ),
    )


def _read_trail(project: Project, subjects: Sequence[str]) -> _LedgerTrail:
    setups = project._setups
    entries, records = _read_ancestry(project, subjects)
    signers = {table: setups.signers_of(table) for table in records if setups.signers_of(table)}
    logged: list[LoggedEdges] = []
    colleagues = {}
    for earlier in setups.earlier_trails(records):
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
    return _LedgerTrail(Trace((), records, ordering.names, order), signers, colleagues)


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


def _read_ancestry(project: Project, subjects: Sequence[str]) -> tuple[Entries, dict[str, DatasetRecord]]:
    """The steps that lead to some tables and the facts about their ancestors, with the records that they name."""
    entries: Entries = {}
    records: dict[str, DatasetRecord] = {}
    signed = project._setups.signed_datasets()
    steps_to = defaultdict[str, Entries](dict)

    def parents(table: str) -> list[str]:
        return [parent for entry in steps_to[table].values() for parent in entry.named()["inputs"]]

    def record_of(table: str) -> DatasetRecord:
        if table not in records:
            records[table] = project.ledger.dataset(table)
        return records[table]

    def counts(entry: ProofEntry | AssertedEntry) -> bool:
        """As in a saved trail, a signed table is a source, and a signer's own entries are ignored."""
        outputs = _outputs(entry)
        leads_to_signed = bool(outputs) and all(table in signed for table in outputs)
        named = entry.named()
        table = next(iter(named["outputs"] or named["inputs"]))
        return not leads_to_signed and project._setups.may_rely_on(entry, record_of(table).srs_id)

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
    return wanted, {table: record_of(table) for table in named}


def _is_on_trail(entry: ProofEntry | AssertedEntry, ancestors: Collection[str]) -> bool:
    if outputs := _outputs(entry):
        return any(table in ancestors for table in outputs)
    return all(table in ancestors for table in entry.named()["inputs"])


def _source(project: Project, trail: _LedgerTrail, table: Table) -> TrailSource:
    note = note_of(project, table.id)
    name = note.origin if note and note.files and note.is_as_read else table.name
    notes = [why_new_source(project.workspace, table.id), project._setups.why_unsigned(table.id)]
    size = "a model" if table.model else rows_text(table.record)
    columns = (column.name for column in table.record.columns)
    is_data = not (table.model or is_parameter_table(table.name, table.rows, columns))
    signers = tuple(dict.fromkeys(trail.signers.get(table.id, ())))
    return TrailSource(name, size, signers, tuple(filter(None, notes)), is_data)


def _link(project: Project, trail: _LedgerTrail, flaw: Flaw) -> TrailLink:
    name = trail.trace.names[flaw.table]
    (label,) = flaw.step.receipts
    if colleague := trail.colleagues.get(label):
        remedy = "Ask them for a delivery in which it is exact."
        return TrailLink(name, flaw.grade, f"the stretch of {fence(colleague)}", flaw.cause, remedy)
    note = note_of(project, flaw.table)
    reason = why_flawed(project.workspace, flaw, lambda: project.receipt(int(label)))
    return TrailLink(name, flaw.grade, note.place if note else "", reason.cause, reason.rewrite)
