"""Pads a table to a public number of rows (docs/specification/padding.md)."""

from __future__ import annotations

from collections.abc import Container
from dataclasses import replace
from typing import Final

import numpy as np

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column, Part
from zkp_nb.formats.cells.types import MAX_SCALE, ColumnType
from zkp_nb.formats.datasets import PRESENT
from zkp_nb.table.table import Table

_MIN_BUCKET: Final = 256
_SCALE_STEP: Final = 4


def bucket_of(rows: int, max_rows: int) -> int:
    """The next power of two from 256, or `max_rows` if that is less and holds the rows."""
    return max(rows, min(max(_MIN_BUCKET, 1 << (rows - 1).bit_length()), max_rows))


def pad(table: Table, rows: int) -> Table:
    """Appends rows of nulls, and the column that tells them apart. Every other column becomes nullable.

    Raises:
        TableError: it has a column of that name, or is on Dask workers.
    """
    if PRESENT in table.names:
        raise TableError(f"A table with a column {PRESENT!r} cannot be padded.", todo="Rename the column.")
    if table.is_remote:
        raise TableError("A table on Dask workers cannot be padded.", todo="Pass frame.compute().")

    def extend(part: Part) -> Part:
        filler = np.full((rows - table.n_rows, *part.cells.shape[1:]), part.label == "null", part.cells.dtype)
        return Part(part.label, np.concatenate([part.cells, filler]))

    columns = (
        Column(column.name, column.type, True, tuple(map(extend, column.as_nullable().parts)), column.texts)
        for column in table.columns
    )
    marker = Column.of(PRESENT, ColumnType("bool"), [np.arange(rows) < table.n_rows], None)
    return Table(rows, (*columns, marker))


def unpad(table: Table) -> Table:
    """The values that `pad` was given."""
    rows = np.flatnonzero(table.column(PRESENT).data[0])
    return Table(len(rows), tuple(column.take(rows) for column in table.columns[:-1]))


def coarsen_scales(table: Table, declared: Container[str]) -> Table:
    """Rounds inferred scales up to a multiple of four, since a single value can decide them."""
    types = {
        name: replace(type_, scale=min(type_.scale + -type_.scale % _SCALE_STEP, MAX_SCALE))
        for name, type_ in table.types().items()
        if type_.scale and not type_.rounded and name not in declared
    }
    return table.aligned(types)
