"""Resolves the columns that a statement names, and checks that their types allow the operation."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated, ClassVar, Final

from pydantic import Field

from zkp_nb.circuits.decimals import decimal_number, decimal_text
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.sources import FloatColumn, Source, SourceColumn
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError

SUM_BITS: Final = 253
"""A sum of at most this many bits stays below r."""

Name = Annotated[str, Field(min_length=1)]
Names = Annotated[tuple[Name, ...], Field(min_length=1)]


class Fact(Statement):
    """A statement about columns of its one input, each named in one result."""

    result_fields: ClassVar[frozenset[str]] = frozenset({"columns"})

    def columns_of(self, builder: Builder, names: Sequence[str]) -> tuple[Source, list[SourceColumn]]:
        """The table and the named columns.

        Raises:
            StatementError: there are no names, or a name is unknown or repeated.
        """
        source = builder.table(self.inputs[0])
        return source, distinct(source, names)


def distinct(source: Source, names: Sequence[str]) -> list[SourceColumn]:
    """The named columns.

    Raises:
        StatementError: there are no names, or a name is unknown or repeated.
    """
    if not names or len(set(names)) != len(names):
        raise StatementError("No column is named, or a column is named twice.")
    return [source.column(name) for name in names]


def check_numeric(column: SourceColumn) -> None:
    """Rejects a column that has no exact sum."""
    if column.type.kind == "float64":
        raise FloatColumn(
            column, f"Column {column.name!r} holds floats that are not exact decimals, and has no exact sum."
        )
    if not column.type.numeric:
        raise StatementError(
            f"Column {column.name!r} is {column.type.describe()} and has no sum.",
            todo="Name a column of numbers.",
        )


def check_squares(column: SourceColumn) -> None:
    """Rejects a column whose sum of squares could overflow the field."""
    check_numeric(column)
    bits = column.type.bits or 1
    if column.type.kind == "duration" or 2 * bits + column.source.extent.rows.bit_length() >= SUM_BITS:
        raise StatementError(
            f"Column {column.name!r} is {column.type.describe()}, for which no sum of squares can be proven.",
            todo="Convert it to a number of at most 64 bits.",
        )


def square_cell(text: str, column: SourceColumn) -> int:
    """A sum of squares as an integer, from its text with twice the column's scale."""
    return decimal_number(text, 2 * (column.type.scale or 0))


def square_text(number: int, column: SourceColumn) -> str:
    """The inverse of `square_cell`."""
    return decimal_text(number, 2 * (column.type.scale or 0))
