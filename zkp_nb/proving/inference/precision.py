"""Tables whose calculated floats are rounded, as few quotients have a last digit.

What was rounded is another value, and a little noise is gone with the last digits. Statements that say to be about
rounded numbers, as that of a quotient does, hold all the same; "the same rows" would not.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from typing import Final

from zkp_nb.circuits.groups.pivoting import Pivot
from zkp_nb.circuits.groups.unstacking import Unstack
from zkp_nb.circuits.joins.left import JoinColumns
from zkp_nb.circuits.programs.compare import Mask
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, TableError
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.types import MAX_SCALE
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.table import Table
from zkp_nb.table.rounding import as_floats, lost

_SPOILT: Final = 3
"""Digits that a result has less than the rounded column that it comes of."""


def rounded_where_said(
    table: Table, parents: Sequence[BoundTable], stated: Callable[[Table], Sequence[Statement]]
) -> Table:
    """The table, with floats rounded that none of its parents has, where only that proves how they were calculated.

    Args:
        stated: the statements that hold of a table, from a parent on; may raise StatementError and TableError.
    """
    known = {digest for parent in parents for digest in parent.table.column_digests}
    columns = zip(table.columns, table.column_digests, strict=True)
    floats = {
        each.name
        for each, digest in columns
        if each.type.kind == "float64" and digest not in known and not _taken(each, parents)
    }
    if floats:
        with suppress(StatementError, TableError):
            if stated(table):
                return table
        as_before = {
            column.name: column.type
            for parent in parents
            for column in parent.table.columns
            if column.type.rounded and column.name in floats
        }
        for most in _digits(parents):
            with suppress(StatementError, TableError):
                rounded = table.rounded(floats, most, as_before if most == MAX_SCALE else {})
                if _said(stated(rounded), rounded, floats, parents):
                    return rounded
    return table


def _taken(column: Column, parents: Sequence[BoundTable]) -> bool:
    """Whether all values of a column of floats are those of a parent's of that name, as where rows were chosen."""
    codes = column.data[0] if column.null is None else column.data[0][~column.null]
    named = (each for parent in parents for each in parent.table.columns if each.name == column.name)
    return any(each.type == column.type and vectors.known(each.data[0], codes).all() for each in named)


def _digits(parents: Sequence[BoundTable]) -> Sequence[int]:
    """To how many digits results are rounded at most; fewer where they come of rounded columns, whose last digits tell
    nothing.
    """
    types = {column.type for parent in parents for column in parent.table.columns}
    scales = {each.scale for each in types if each.rounded and each.scale}
    return (MAX_SCALE, *(scale - _SPOILT for scale in sorted(scales, reverse=True) if scale > _SPOILT))


def _said(
    statements: Sequence[Statement], table: Table, names: Collection[str], parents: Sequence[BoundTable]
) -> bool:
    """Whether the statements, of which the last one leads to the table, say which of the named columns are rounded;
    others are so in the parents already.
    """
    statements = [each for each in statements if each.outputs]  # the others are facts, of what was committed
    if not statements:
        return False
    said = set[str]()
    for statement in statements:
        said |= statement.rounds | _made_of(statement, said)
    for column in table.select(names).columns:
        rows = lost(column)
        if rows.any() and column.name not in said and not _of_a_parent(column, rows, parents):
            return False
    return True


def _of_a_parent(column: Column, rows: Mask, parents: Sequence[BoundTable]) -> bool:
    """Whether these rows have values of a parent's column of that name, rounded as there; others may be beside."""
    codes = as_floats(column)[rows]
    named = (parent.table.column(column.name) for parent in parents if column.name in parent.table.names)
    return any(each.type == column.type and vectors.known(as_floats(each), codes).all() for each in named)


def _made_of(statement: Statement, said: Collection[str]) -> set[str]:
    """The columns that a statement makes of rounded ones, or gives another name."""
    match statement.claimed:
        case JoinColumns(right=taken):
            return {each.name for each in taken if each.column in said}
        case Pivot(column=column, cells=cells) if column in said:
            return {each.into for each in cells}
        case Unstack(value=value, cells=cells) if value in said:
            return {each.into for each in cells}
    return set()
