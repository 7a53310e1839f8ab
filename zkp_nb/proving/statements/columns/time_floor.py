"""States that times were floored to a unit."""

from __future__ import annotations

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.columns.one_column import OneColumn
from zkp_nb.circuits.columns.time_floor import Month, TimeFloor, TimeUnit, Unit, starts, times
from zkp_nb.circuits.columns.time_part import parts
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.statements.columns.one_column import checked
from zkp_nb.proving.statements.columns.time_part import state_time_part


def started(source: Source, name: str, unit: TimeUnit | Month, *, dates: bool) -> npt.NDArray[np.int64]:
    """Each time cut off at the start of a unit, as a time, or as a date; any number where it is null."""
    column = times(unit, source, name)
    if unit == "month":
        return parts(column, "month-start") * (1 if dates else Unit.of("day", column).length)
    return starts(column, unit, dates=dates)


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
