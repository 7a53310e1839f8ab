"""What test_compact_floats.py shares with other tests."""

from __future__ import annotations

from zkp_nb.table import Column, Table


def with_cells(table, cells):
    (column,) = table.columns
    return Table(table.n_rows, (Column.of(column.name, column.type, [cells], column.null),))
