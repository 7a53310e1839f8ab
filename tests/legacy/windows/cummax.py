"""States a running maximum or minimum."""

from __future__ import annotations

from tests.legacy.columns.one_column import checked
from zkp_nb.legacy.columns.one_column import OneColumn
from zkp_nb.legacy.windows.cummax import RunningExtreme
from zkp_nb.proving.bound_table import BoundTable


def state_running_extreme(
    parent: BoundTable, child: BoundTable, column: str, into: str, *, greatest: bool
) -> OneColumn:
    """States that a column of the child is the running maximum or minimum of a column of the parent.

    Raises as `checked`.
    """
    statement = RunningExtreme(
        inputs=(parent.dataset_id,),
        outputs=(child.dataset_id,),
        column=column,
        into=into,
        greatest=greatest,
    )
    return checked(statement, parent, child)
