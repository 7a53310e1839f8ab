"""States rounded square roots."""

from __future__ import annotations

from tests.legacy.columns.one_column import checked
from zkp_nb.circuits.expressions.rounding import MAX_DIGITS
from zkp_nb.errors import StatementError
from zkp_nb.legacy.columns.one_column import OneColumn
from zkp_nb.legacy.columns.roots import Root
from zkp_nb.proving.bound_table import BoundTable


def state_root(parent: BoundTable, child: BoundTable, column: str, into: str, digits: int) -> OneColumn:
    """States that a column of the child is the square root of the parent's, rounded. Raises as `checked`."""
    if type(digits) is not int or not 0 <= digits <= MAX_DIGITS:
        raise StatementError(f"`digits` must be an integer from 0 to {MAX_DIGITS}.")
    statement = Root(
        inputs=(parent.dataset_id,), outputs=(child.dataset_id,), column=column, into=into, digits=digits
    )
    return checked(statement, parent, child)
