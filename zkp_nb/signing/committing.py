"""Commits the tables of an author's publication without logging them, for the author or for a signer."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager, nullcontext
from dataclasses import replace
from pathlib import Path

from zkp_nb.formats.methods.document import type_family
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.progress import Progress
from zkp_nb.proving.disclosure.policy import Policy
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.kept_datasets import KeptDataset
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.verification.openings import Opening


def commit_tables(
    project: Project,
    tables: Mapping[str, ReadTable],
    kept: Mapping[str, KeptDataset],
    progress: Progress | None,
) -> dict[str, KeptDataset]:
    """Returns the dataset of each table, by its name. Nothing is logged.

    Args:
        kept: the tables that have a dataset already.
    """
    datasets = dict(kept)
    loaded = project.workspace.tables
    loaded.packs_sources = True  # The checks of the method assumed that, whichever prover there is.
    with loaded.step_scope():
        # Kept datasets come first, so that new ones encode their strings alike.
        for name, dataset in kept.items():
            loaded.restore(tables[name].cells, dataset, with_step=True)
        for name, table in tables.items():
            if name not in kept:
                record, _ = commit_read_table(project, name, table, progress, with_step=True)
                datasets[name] = KeptDataset(record, loaded[record.id].seed)
    return datasets


@contextmanager
def offline_project(folder: Path, *, is_padded: bool) -> Iterator[Project]:
    """Yields a temporary project under the setup in use, which contacts no server and ignores the user's settings."""
    with closing(Project(folder)) as project:
        project.policy = Policy(outputs_only=is_padded)
        yield project


def opening_of(
    project: Project, table: ReadTable, dataset: KeptDataset, progress: Progress | None
) -> Opening:
    """Returns the proof that a dataset has the values of a table."""
    project.workspace.tables.restore(table.cells, dataset)
    return project.opening(project.workspace.recorder.dataset(dataset.record), progress)


def commit_read_table(
    project: Project, name: str, table: ReadTable, progress: Progress | None, *, with_step: bool = False
) -> tuple[DatasetRecord, float | None]:
    """Commits a table with the label of its reading. The result and `with_step` are those of `tables.commit`."""
    workspace, label = project.workspace, table.reading.library.label if table.reading.library else ""
    content = workspace.tables.read(table.frame, converted=table.cells)
    # An earlier commitment of the same values may have given an empty column another type.
    kinds = {column.name: type_family(column.type.kind) for column in content.table.columns}
    retyped = {it: table.cells.column(it).type for it, _ in table.reading.families.items() - kinds.items()}
    known = [dataset for dataset in content.known if dataset.record.reading == label]
    content = replace(
        content, table=content.table.aligned(retyped), known=known, reading=label, lookalike=None
    )
    content = workspace.hide_private_names(content, [], Written(header=True))
    with workspace.gate.releasing() if project.policy.outputs_only else nullcontext():
        padded = workspace.tables.apply_padding_policy(content)
        return workspace.tables.commit(padded, name, None, progress, with_step=with_step)
