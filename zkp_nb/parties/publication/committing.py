"""Commits an author's tables before the method is final, so that the method can name its datasets.

An article's id then fixes its data. Without that, an author could sign a second table for the same article, and answer
a question from it.
"""

from __future__ import annotations

from collections.abc import Mapping

from zkp_nb.formats.methods.document import Method
from zkp_nb.parties.custody.handover import commit_read_table
from zkp_nb.progress import Progress
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.kept_datasets import KeptDataset
from zkp_nb.proving.project.source_files import ReadTable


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


def with_dataset_ids(method: Method, datasets: Mapping[str, KeptDataset]) -> Method:
    """The method in which each source accepts only its dataset."""
    sources = {
        name: source.model_copy(update={"dataset": datasets[name].record.id})
        for name, source in method.sources.items()
    }
    return method._with_fields(sources=sources)
