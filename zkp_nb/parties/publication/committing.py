"""Commits an author's tables before the method is final, so that the method can name its datasets.

An article's id then fixes its data. Without that, an author could sign a second table for the same article, and answer
a question from it.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import closing
from dataclasses import replace
from pathlib import Path

from zkp_nb.formats.methods.document import Method
from zkp_nb.parties.custody.handover import source_dataset
from zkp_nb.progress import Progress
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.kept_datasets import KeptDataset
from zkp_nb.proving.project.output_rules import padding_for
from zkp_nb.proving.project.source_files import read_checked_source
from zkp_nb.table.files import data_file
from zkp_nb.util.connection import current_connection, using_connection


def commit_sources(
    method: Method,
    files: Mapping[str, Path],
    kept: Mapping[str, KeptDataset],
    folder: Path,
    progress: Progress | None,
) -> dict[str, KeptDataset]:
    """Returns the dataset of each source. Nothing is sent to a server.

    Args:
        kept: the sources that have a dataset already.
        folder: the place for a temporary project.
    """
    datasets = dict(kept)
    if datasets.keys() == files.keys():
        return datasets
    offline = replace(current_connection(), server="", prover="local")
    with (
        using_connection(offline),
        closing(Project.open(folder)) as project,
        padding_for(method, project.workspace.gate),
    ):
        # Kept datasets come first, so that new ones encode their strings alike.
        for name in sorted(files, key=lambda name: name not in kept):
            table = read_checked_source(data_file(files[name]), method, name)
            record = source_dataset(project, name, table, kept.get(name), progress).record
            seed = project.workspace.tables[project.workspace.resolve(record)].seed
            datasets[name] = KeptDataset(record, seed)
    return datasets


def with_dataset_ids(method: Method, datasets: Mapping[str, KeptDataset]) -> Method:
    """The method in which each source accepts only its dataset."""
    sources = {
        name: source.model_copy(update={"dataset": datasets[name].record.id})
        for name, source in method.sources.items()
    }
    return method._with_fields(sources=sources)
