"""Reads from the ledger and the vault what a card says of a frame's trail. It verifies no proof.

The steps are graded by the code that grades a reader's receipts, so the card and the saved trail agree.
"""

from __future__ import annotations

from collections.abc import Container, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import rows_text
from zkp_nb.formats.records import DatasetEntry
from zkp_nb.notebook.noting import note_of
from zkp_nb.proving.project.flaws import why_flawed
from zkp_nb.proving.project.ledger_trails import LedgerTrail, derived_ids, read_trail
from zkp_nb.proving.project.read_back import why_new_source
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.disclosure.small_groups import is_parameter_table
from zkp_nb.verification.provenance import Table
from zkp_nb.verification.trails.authors_share import AuthorsShare
from zkp_nb.verification.trails.flaws import Flaw, table_flaws
from zkp_nb.verification.trails.grading import grade_trail, sources_of
from zkp_nb.verification.trails.holding import what_is_proven
from zkp_nb.verification.trails.step_counts import Draw, count_steps, draw_of
from zkp_nb.views.notebook_now import NotebookNow, Outdated
from zkp_nb.views.signers import is_signers_setup, signers_by_source
from zkp_nb.views.trail_summary import TrailLink, TrailSource, TrailSummary

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project
    from zkp_nb.receipt import Receipt

_OF_AN_EARLIER_RUN: Final = Outdated("this card is of an earlier run. Run its cell again.", "")


def summarize_trail(project: Project, receipt: Receipt, notebook: NotebookNow) -> TrailSummary:
    """Returns the trail of the tables that a receipt derives, commits, or states a fact about.

    Raises:
        LedgerError: the ledger cannot be read.
    """
    subjects = _subjects(receipt)
    trail = read_trail(project.workspace, subjects)
    # A fact about floats is stated about a rounded copy.
    for at, table in enumerate(subjects):
        if trail.trace.records[table].made_for_a_proof and table in trail.trace.order.origins:
            subjects[at] = trail.trace.order.origins[table].inputs[0]
    summary = _summary(project, trail, subjects, notebook)
    discarded = [frame for frame in subjects if notebook.why_discarded(frame)]
    return replace(summary, outdated=dict.fromkeys(discarded, _OF_AN_EARLIER_RUN) | dict(summary.outdated))


def summarize_frames(
    project: Project,
    frames: Sequence[str],
    notebook: NotebookNow,
    flawed: Container[str] | None = None,
) -> TrailSummary:
    """Returns the trail of some datasets, given their ids. Raises `LedgerError` if the ledger cannot be read.

    Args:
        flawed: the tables whose steps a reader finds flawed, since a delivery may have stronger steps than the ledger.
    """
    return _summary(project, read_trail(project.workspace, frames), frames, notebook, flawed)


def graded_steps(project: Project, frames: Sequence[str]) -> dict[str, tuple[TrailLink | None, Draw | None]]:
    """Returns, by the id of each of some datasets, what is wrong with the step to it and what that has drawn."""
    trail = read_trail(project.workspace, frames)
    flaws = table_flaws(trail.trace, trail.trace.tables)
    links = {frame: _link(project, trail, flaws[frame]) for frame in frames if frame in flaws}
    draws = {table.id: draw_of(table, trail.trace.records) for table in trail.trace.tables}
    return {frame: (links.get(frame), draws.get(frame)) for frame in frames}


def _summary(
    project: Project,
    trail: LedgerTrail,
    frames: Sequence[str],
    notebook: NotebookNow,
    flawed: Container[str] | None = None,
) -> TrailSummary:
    trace = trail.trace
    grade = grade_trail(trace, frames, sources_of(trace, frames, trail.signers))
    parents = {table.id: table.parents for table in grade.tables}
    outdated = {it: why for it, why in notebook.outdated_among(parents).items() if it in frames}
    sources = tuple(
        _source(project, trail, table, is_signed_since=bool(outdated) and table.id in notebook.signed_since)
        for table in grade.tables
        if not table.steps
    )
    typed_rows = ""
    if any(source.signers for source in sources):
        typed_rows = AuthorsShare(trace, grade).typed_rows
    counts = grade.counts
    # A reader sees these as tables that nobody has signed. Only the vault knows that they are no sources.
    unknown = [source.unknown_origin for source in sources if source.unknown_origin]
    counts.update(link.grade for link in unknown)
    flaws = filter(None, (grade.first_flaw, *grade.reaching_flaws))
    first = next((flaw for flaw in flaws if flawed is None or flaw.table in flawed), None)
    links = [_link(project, trail, first)] if first else []
    labels = (label for step in grade.steps for label in step.receipts)
    signers = signers_by_source(project, (source.id for source in sources))
    received = (it for it in grade.tables if it.steps and it.steps[-1].receipts[0] in trail.colleagues)
    return TrailSummary(
        frames={
            table.id: notebook.names.get(table.id) or split_version(table.record.name)[0]
            for table in grade.frames
        },
        sources=sources,
        counts=counts,
        grade="asserted" if unknown else grade.grade,
        first_link=next(iter([*unknown, *links]), None),
        holds="" if unknown else what_is_proven(grade),
        typed_rows=typed_rows,
        colleagues=tuple(
            dict.fromkeys(trail.colleagues[label] for label in labels if label in trail.colleagues)
        ),
        received_steps=count_steps((grade.of_step(it), grade.draws[it.id]) for it in received).total(),
        size="a model" if grade.frames[0].model else rows_text(grade.frames[0].record),
        outdated=outdated,
        parents=parents,
        signers=tuple(dict.fromkeys(signer for source in sources for signer in signers.get(source.id, ()))),
        is_under_signers_setup=is_signers_setup(project, grade.frames[0].record.srs_id),
    )


def _subjects(receipt: Receipt) -> list[str]:
    entry = receipt.file.entry
    if isinstance(entry, DatasetEntry):
        return [entry.record.id]
    records = receipt.file.records()
    outputs = [table for table in derived_ids(entry) if not records[table].made_for_a_proof]
    named = entry.named()
    return outputs or [*(named["inputs"] or named["outputs"])[:1]]


def _source(project: Project, trail: LedgerTrail, table: Table, *, is_signed_since: bool) -> TrailSource:
    note = note_of(project, table.id)
    name = note.origin if note and note.files and note.is_as_read else table.name
    notes = [why_new_source(project.workspace, table.id)]
    if not is_signed_since:  # Otherwise its frames are out of date, which names the cell.
        notes.append(project._setups.why_unsigned(table.id))
    size = "a model" if table.model else rows_text(table.record)
    columns = (column.name for column in table.record.columns)
    is_data = not (table.model or is_parameter_table(table.name, table.rows, columns))
    signers = tuple(dict.fromkeys(trail.signers.get(table.id, ())))
    if note and not signers and (doubt := project._step_notes.doubt_about(table.id)):
        link = TrailLink(table.name, "asserted", note.place, doubt.cause, doubt.rewrite, note.cell_id)
        return TrailSource(name, size, is_data=False, id=table.id, unknown_origin=link)
    basis = note.source_text if note and is_data and not signers else ""
    if basis and note and note.is_doubtful:
        notes.append(f"{fence(table.name)} begins the trail. {basis}")
        basis = ""
    remarks = tuple(filter(None, notes))
    return TrailSource(
        name, size, signers, remarks, is_data, basis, table.id, is_signed_since=is_signed_since
    )


def _link(project: Project, trail: LedgerTrail, flaw: Flaw) -> TrailLink:
    name = trail.trace.names[flaw.table]
    (label,) = flaw.step.receipts
    if colleague := trail.colleagues.get(label):
        remedy = "Ask them for a delivery in which it is exact."
        return TrailLink(name, flaw.grade, f"the stretch of {fence(colleague)}", flaw.cause, remedy)
    note = note_of(project, flaw.table)
    reason = why_flawed(project.workspace, flaw, lambda: project.receipt(int(label)))
    place, cell_id = (note.place, note.cell_id) if note else ("", "")
    return TrailLink(name, flaw.grade, place, reason.cause, reason.rewrite, cell_id)
