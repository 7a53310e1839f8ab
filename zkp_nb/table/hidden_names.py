"""Columns whose name is a private value are committed as `hidden 1`, `hidden 2` and so on (docs/disclosure.md)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from zkp_nb.formats.cells.hidden_names import HIDDEN_NAME
from zkp_nb.table.table import Table


def hidden_name(number: int) -> str:
    """What a record calls a column whose name is private."""
    return f"hidden {number}"


def is_hidden(name: str) -> bool:
    """Whether a name is of that form."""
    return HIDDEN_NAME.fullmatch(name) is not None


def renamed(table: Table, names: Mapping[str, str]) -> Table:
    """The table with some columns under other names."""
    columns = (replace(each, name=names[each.name]) if each.name in names else each for each in table.columns)
    return Table(table.n_rows, tuple(columns)) if names else table


def as_recorded(table: Table, names: Sequence[str]) -> Table:
    """The table with the column names of a record, in the record's order; unchanged if it cannot be that table.

    The columns that the record does not name are its hidden ones, in the same order.
    """
    ours, theirs = {*table.names}, {*names}
    real = [name for name in table.names if name not in theirs]
    hidden = [name for name in names if name not in ours]
    if table.names == tuple(names) or len(real) != len(hidden) or not all(map(is_hidden, hidden)):
        return table
    return renamed(table, dict(zip(real, hidden, strict=True))).select(names)
