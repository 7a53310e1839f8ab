"""Commits the tables of an author's publication without logging them, for the author or for a signer."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from pathlib import Path

from zkp_nb.parties.custody.handover import commit_read_table
from zkp_nb.progress import Progress
from zkp_nb.proving.disclosure.policy import Policy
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
