"""Shared by statements about single columns: published values as cells, and access to the prover's data."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from zkp_nb.circuits.expressions.literals import Literal, literal, value_of
from zkp_nb.circuits.expressions.resolved import Member, interval, parts_of
from zkp_nb.circuits.programs.compare import Mask
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.circuits.programs.witness import words
from zkp_nb.errors import StatementError, TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import Cells, to_ints, wide_from_ints
from zkp_nb.util.arrays import np, npt


def cell_of(document: object, column: SourceColumn) -> int:
    """The cell of a value in a statement, which the column's type must hold.

    Raises:
        StatementError: it is not written as a value of that type is, or cells of the type have no order.
    """
    if type(document) is int and document in column.plain:
        return document
    low, high = interval(column)
    cell = member_of(document, column)
    if not isinstance(cell, int) or not low <= cell <= high:
        raise StatementError(f"A value of the statement cannot stand in column {column.name!r}.")
    return cell


def member_of(document: object, column: SourceColumn) -> Member:
    """The cell of a value in a statement, or (head, tail) where it is hashed.

    Raises:
        StatementError: it is not written as a value of that type is.
    """
    if type(document) is int and document in column.plain:
        return document  # as what follows finds, too; lists have many of them
    try:
        return column.type.encode_scalar(value_of(document, column.type))
    except TableError as error:
        raise StatementError(error.what, why=error.why, todo=error.todo) from None


def slots(columns: Sequence[SourceColumn], members: Sequence[Sequence[int] | None]) -> tuple[int, ...]:
    """A public row as its fingerprint takes it, power by power: of each column the parts of its cell, None for
    null, and whether it is null."""
    cells: list[int] = []
    for column, member in zip(columns, members, strict=True):
        cells += (*[0] * len(column.parts), 1) if member is None else (*member, 0)
    return tuple(cells)


def document_of(value: object, column: SourceColumn) -> Literal:
    """A constant that a user gave, as statements write it; a StatementError where the type has none such."""
    try:
        return literal(value, column.type)
    except TableError as error:
        raise StatementError(
            f"Column {column.name!r}: {error.what}", why=error.why, todo=error.todo
        ) from None


def published(cell: int, column: SourceColumn) -> Literal:
    """A cell of the column as statements write it.

    Raises:
        StatementError: it is a time that ISO 8601 has no form for here.
    """
    value = column.type.decode(cell)
    if isinstance(value, np.datetime64):
        raise StatementError(
            f"Column {column.name!r} holds times finer than a microsecond, or out of the calendar, which statements "
            "do not write.",
            todo=f'Round it before it is committed: df["{column.name}"].dt.round("1us").',
        )
    return document_of(value, column)


def data_of(column: SourceColumn) -> Column:
    """The column's cells; needs the data."""
    assert column.source.table is not None
    return column.source.table.columns[column.number]


def cells_of(column: SourceColumn) -> Cells:
    """The one vector of a column that is not hashed; of one that is, its heads."""
    return data_of(column).data[0]


def present_of(column: SourceColumn) -> Mask:
    """Which rows are not null."""
    null = data_of(column).null
    return np.ones(column.source.extent.rows, np.bool_) if null is None else ~null


def holding(column: SourceColumn, member: Member | None) -> Mask:
    """Where a column holds a constant, or null."""
    if member is None:
        return ~present_of(column)
    found = present_of(column)
    for vector, cell in zip(data_of(column).data, parts_of(member), strict=True):
        found = found & equal_to(vector, cell)
    return found


def marked(rows: int, places: npt.NDArray[Any] | slice) -> Mask:
    """A bit for each row, set at the places."""
    bits = np.zeros(rows, np.bool_)
    bits[places] = True
    return bits


def equal_to(vector: Cells, cell: int) -> Mask:
    """Which cells are that number."""
    if vector.ndim == 2:
        found: Mask = (vector == wide_from_ints([cell])).all(axis=1)
        return found
    same: Mask = words(vector) == np.uint64(cell % 2**64)
    return same


def numbers(column: SourceColumn, factor: int, terms: int = 1) -> npt.NDArray[Any]:
    """Cells times a factor, of which sums of that many terms are exact."""
    cells = cells_of(column)
    largest = max(-int(cells.min(initial=0)), int(cells.max(initial=0)))
    small = cells.ndim == 1 and (largest * factor * terms).bit_length() < 63
    return (cells.astype(np.int64) if small else np.array(to_ints(cells), object)) * factor


Members = tuple[tuple[int, ...] | None, ...]


def key_members(by: Sequence[SourceColumn], key: Sequence[Any]) -> Members:
    """The cells of a published key, None for null.

    Raises:
        StatementError: it is no key of these columns.
    """
    if len(key) != len(by):
        raise StatementError("A group of the statement has another key than its columns.")
    found: list[tuple[int, ...] | None] = []
    for value, column in zip(key, by, strict=True):
        if value is None:
            if not column.nullable:
                raise StatementError(
                    f"Column {column.name!r} is not nullable, but the statement names a null in it."
                )
            found.append(None)
            continue
        member = member_of(value, column)
        found.append(parts_of(member))
    return tuple(found)
