"""The data check shared by statements that calculate one column from another."""

from __future__ import annotations

from zkp_nb.legacy.columns.one_column import OneColumn
from zkp_nb.proving.bound_table import BoundTable, records_of, source_of
from zkp_nb.proving.statements.gadgets.equations import check_follows


def checked(statement: OneColumn, parent: BoundTable, child: BoundTable, *witnesses: BoundTable) -> OneColumn:
    """The statement, if it holds.

    Raises:
        StatementFalse: it does not.
        StatementError: it does not fit the tables.
    """
    statement.programs(records_of(parent, child, *witnesses))
    source, output = source_of(parent), source_of(child)
    check_follows(parent, child, {statement.into: statement.wrong(*statement.sides(source, output))})
    return statement
