"""States absolute values."""

from __future__ import annotations

from tests.legacy.columns.one_column import checked
from zkp_nb.legacy.columns.abs import Abs
from zkp_nb.legacy.columns.one_column import OneColumn
from zkp_nb.proving.bound_table import BoundTable


def state_magnitude(parent: BoundTable, child: BoundTable, column: str, into: str) -> OneColumn:
    """States that a column of the child is the parent's without its sign. Raises as `checked`."""
    statement = Abs(inputs=(parent.dataset_id,), outputs=(child.dataset_id,), column=column, into=into)
    return checked(statement, parent, child)
