"""Lets a tracked step prove as much as `prove()` alone would, also after a restart.

Tracking makes a step of each cell, and a step sees only what its parents have committed. That can be too little:
after `paid = staff.dropna()`, the labels that `paid.reset_index()` turns into a column follow only from `staff`.
Such a frame is proven from its sources instead.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from zkp_nb.circuits.statement import parse
from zkp_nb.formats.records import ProofEntry
from zkp_nb.notebook.code.literals import read_written
from zkp_nb.notebook.derivations import FromCode
from zkp_nb.notebook.shell import script_arguments
from zkp_nb.notebook.tracking.versions import Version
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.project.row_order import tables_with_unproven_order
from zkp_nb.proving.project.step import Step
from zkp_nb.util.graphs import reachable

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.scheduling import Job
    from zkp_nb.progress import Progress
    from zkp_nb.proving.project import Project
    from zkp_nb.receipt import Dataset, Receipt


def sources_behind(version: Version, project: Project) -> dict[VariableAt, Dataset]:
    """The earliest frames that variables held on the way to a version; empty if these are just its parents."""

    def held_parents(child: Version) -> list[Version]:
        # What a cell read from a file and changed at once was in no variable, so no other cell's code can start there.
        return [*child.parents] if all(parent.variables for parent in child.parents) else []

    ancestors = reachable(held_parents(version), held_parents)
    sources = {ancestor for ancestor in ancestors if not held_parents(ancestor)}
    if sources == {*version.parents}:
        return {}
    datasets: dict[VariableAt, Dataset] = {}
    for source in sources:
        if source.dataset is None or source.dataset.id not in project.workspace.tables:
            return {}
        datasets |= dict.fromkeys(source.variables, source.dataset)
    return dict(sorted(datasets.items()))


def prove_from_sources(
    job: Job, code: FromCode, project: Project, name: str, progress: Progress | None
) -> Receipt | None:
    """Proves a tracked frame in one step from `sources_behind`, if that is exact."""
    sources = sources_behind(job.version, project)
    derivation = replace(code, parents={at: dataset.id for at, dataset in sources.items()})
    written = read_written(job.variable.name, code.cells, code.variables, sources, script_arguments())
    parents = [*{dataset.id: dataset for dataset in sources.values()}.values()]
    with project.workspace.tables.step_scope():
        step = Step(project.workspace, job.frame, name, parents, (), (), written, progress)
        if step.why_inexact(derivation):
            return None
        return step.prove_derivation(derivation, (), job.version.code)


def restore_order_plan(
    job: Job, code: FromCode | None, project: Project, dataset: Dataset, receipt: Receipt
) -> None:
    """Reads the code of a tracked step that is logged already, if only that code can still prove its row order."""
    workspace, entry = project.workspace, receipt.file.entry
    if code is None or not isinstance(entry, ProofEntry) or dataset.id in workspace.deferred:
        return
    statement = parse(entry.statement)
    if statement.is_plan or not all(table in workspace.tables for table in statement.inputs):
        return
    if dataset.id in tables_with_unproven_order(project.ledger, [dataset.id], {}):
        parents = [workspace.tables[table].record for table in statement.inputs]
        with workspace.tables.step_scope():
            step = Step(workspace, job.frame, dataset.name, parents, (), (), job.written, None)
            step.restore_order_plan(replace(code, max_seconds=None), dataset.id)
