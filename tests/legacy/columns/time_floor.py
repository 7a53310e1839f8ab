"""States that times were floored to a unit."""

from __future__ import annotations

from tests.legacy.columns.one_column import checked
from tests.legacy.columns.time_part import state_time_part
from zkp_nb.legacy.columns.one_column import OneColumn
from zkp_nb.legacy.columns.time_floor import Month, TimeFloor, TimeUnit, times
from zkp_nb.proving.bound_table import BoundTable, source_of


def state_time_floor(
    parent: BoundTable, child: BoundTable, column: str, into: str, unit: TimeUnit | Month
) -> OneColumn:
    """States that a column of the child is the parent's, cut off at the start of a unit. Raises as `checked`."""
    if unit == "month":
        return state_time_part(parent, child, column, into, "month-start")
    times(unit, source_of(parent), column)
    statement = TimeFloor(
        inputs=(parent.dataset_id,), outputs=(child.dataset_id,), column=column, into=into, unit=unit
    )
    return checked(statement, parent, child)
