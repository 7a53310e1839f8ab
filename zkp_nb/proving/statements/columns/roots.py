"""States rounded square roots."""

from __future__ import annotations

from zkp_nb.circuits.columns.one_column import OneColumn
from zkp_nb.circuits.columns.roots import Root
from zkp_nb.circuits.expressions.rounding import MAX_DIGITS
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.statements.columns.one_column import checked


def state_root(parent: BoundTable, child: BoundTable, column: str, into: str, digits: int) -> OneColumn:
    """States that a column of the child is the square root of the parent's, rounded. Raises as `checked`."""
    if type(digits) is not int or not 0 <= digits <= MAX_DIGITS:
        raise StatementError(f"`digits` must be an integer from 0 to {MAX_DIGITS}.")
    statement = Root(
        inputs=(parent.dataset_id,), outputs=(child.dataset_id,), column=column, into=into, digits=digits
    )
    return checked(statement, parent, child)
