"""The prover's side of `circuits.expressions.values`."""

from __future__ import annotations

from typing import Final

from zkp_nb.circuits.expressions.values import cells_of, data_of, present_of
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells.encoding import Cells, to_ints
from zkp_nb.formats.cells.vectors import taken

COMMON: Final = 10
"""Rows that hold a value, at least, for a statement to name it where neither the user nor the code does."""


def value_at(column: SourceColumn, row: int) -> object:
    """The value in a row that is not null.

    Raises:
        StatementError: it is text or bytes that nobody has seen.
    """
    data = data_of(column)
    cells = tuple(to_ints(vector[row : row + 1])[0] for vector in data.data)
    if not column.type.is_hashed:
        return column.type.decode(cells[0])
    for text in data.fitting_texts():
        if column.type.encode_scalar(text) == cells:
            return text
    raise StatementError(f"Column {column.name!r} has too many different values to name one.")


def some_values(column: SourceColumn) -> Cells:
    """The cells that are not null, at least one.

    Raises:
        StatementFalse: all are null.
    """
    cells = taken(cells_of(column), present_of(column))
    if not len(cells):
        raise StatementFalse(
            f"Column {column.name!r} of `{column.source.record.name}` has no values.",
            why="All of it is null.",
        )
    return cells
