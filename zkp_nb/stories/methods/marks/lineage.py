"""Works out which rows of which table each prepared row came from, for the privacy review."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from pathlib import Path

import numpy as np
import pandas as pd

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.stories.compiler.compilation import Compilation, SourceFile
from zkp_nb.stories.compiler.prepared.tables import ROW_LABEL
from zkp_nb.stories.methods.checks.review.prepared_rows import Lineage
from zkp_nb.table import Table, from_frame
from zkp_nb.table.recorded.names import source_names


def lineages_of(
    compilation: Compilation, sources: Collection[str]
) -> tuple[dict[str, Table], dict[str, Lineage]]:
    """The tables that only unproven steps read, and the lineage of each prepared table among those and the sources."""
    files = {name: compilation.sources[name] for name in sources}
    inputs = {path for file in files.values() if file._prepared for path in file._prepared.inputs}
    unread = {}
    for file in (*compilation.sources.values(), *compilation._unread):
        is_new = file.path in inputs and all(file.path != other.path for other in files.values())
        if is_new and not _adds_columns(file):
            (name,) = source_names([(file.path, "")], files)
            files[name] = file
            unread[name] = from_frame(file.frame)
    names: dict[Path, str] = {file.path: name for name, file in reversed(files.items())}
    steps = {name: file._prepared for name, file in files.items() if file._prepared}
    lineages = {}
    for name in sorted(steps, key=lambda name: (steps[name].statement.cell, steps[name].statement.line)):
        step = steps[name]
        ancestors = [names[path] for path in step.inputs if path in names]
        ancestors = [other for other in ancestors if other != name and not _adds_columns(files[other])]
        # The tables of one statement, such as the parts of a split, are not each other's ancestors.
        ancestors = [
            other for other in ancestors if other not in steps or steps[other].statement != step.statement
        ]
        lineages[name] = Lineage(ancestors, step.adds_columns)
        for other in ancestors:
            rows = _matching_rows(_in_pandas(files[name]), _in_pandas(files[other]))
            if rows is not None:
                lineages[name] = Lineage(ancestors, step.adds_columns, other, rows)
                break
    return unread, lineages


def _adds_columns(file: SourceFile) -> bool:
    return bool(file._prepared and file._prepared.adds_columns)


def _in_pandas(file: SourceFile) -> pd.DataFrame:
    assert file.frame is not None
    return file.frame if isinstance(file.frame, pd.DataFrame) else file.frame.to_pandas()


def _matching_rows(own: pd.DataFrame, parent: pd.DataFrame) -> Places | None:
    """The parent's row for each row, if most of the varying columns that both have agree under that guess."""
    if not (own.columns.is_unique and parent.columns.is_unique):
        return None
    shared = [name for name in own.columns if name in parent.columns and name != ROW_LABEL]
    shared = [name for name in shared if own[name].nunique() > 1]
    for rows in _guesses(own, parent):
        agreeing = sum(_are_equal(own[name], parent[name].iloc[rows]) for name in shared)
        if 2 * agreeing > len(shared):
            return rows
    return None


def _guesses(own: pd.DataFrame, parent: pd.DataFrame) -> Iterator[Places]:
    if ROW_LABEL in own.columns:
        index = pd.Index(parent[ROW_LABEL]) if ROW_LABEL in parent.columns else parent.index
        if index.is_unique:
            rows = index.get_indexer(pd.Index(own[ROW_LABEL]))
            if (rows >= 0).all():
                yield rows.astype(np.int64)
    if len(own) == len(parent):
        yield np.arange(len(own))


def _are_equal(first: pd.Series, second: pd.Series) -> bool:
    """Whatever their types, since a step may turn integers into floats or strings into categories."""
    ours, theirs = (
        pd.Series(np.where(column.isna(), np.array(None), column.astype(object)))
        for column in (first, second)
    )
    return bool(((ours == theirs) | (ours.isna() & theirs.isna())).all())
