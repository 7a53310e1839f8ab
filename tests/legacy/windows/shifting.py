"""States window functions over a whole table: shifts, fills and running sums."""

from __future__ import annotations

from tests.legacy.columns.one_column import checked
from zkp_nb.errors import StatementError
from zkp_nb.legacy.columns.one_column import OneColumn
from zkp_nb.legacy.windows.shifting import MAX_PERIODS, FillAlong, RunningSum, Shift
from zkp_nb.proving.bound_table import BoundTable


def state_shift(
    parent: BoundTable, child: BoundTable, column: str, into: str, periods: int, *, difference: bool
) -> OneColumn:
    """States that a column of the child is a shifted one of the parent, or the difference to it.

    Raises as `checked`.
    """
    if type(periods) is not int or abs(periods) > MAX_PERIODS:
        raise StatementError(
            f"`periods` must be a whole number of rows, at most {MAX_PERIODS:,} in either direction."
        )
    statement = Shift(
        inputs=(parent.dataset_id,),
        outputs=(child.dataset_id,),
        column=column,
        into=into,
        periods=periods,
        difference=difference,
    )
    return checked(statement, parent, child)


def state_fill_along(
    parent: BoundTable, child: BoundTable, column: str, into: str, *, forward: bool
) -> OneColumn:
    """States that nulls of a column of the parent are filled from other rows. Raises as `checked`."""
    statement = FillAlong(
        inputs=(parent.dataset_id,), outputs=(child.dataset_id,), column=column, into=into, forward=forward
    )
    return checked(statement, parent, child)


def state_running_sum(
    parent: BoundTable, child: BoundTable, column: str, into: str, window: int | None, *, whole: bool
) -> OneColumn:
    """States that a column of the child is a running sum of a column of the parent. Raises as `checked`."""
    if window is not None and (type(window) is not int or not 1 <= window <= MAX_PERIODS):
        raise StatementError(f"`window` must be a whole number of rows from 1 to {MAX_PERIODS:,}.")
    statement = RunningSum(
        inputs=(parent.dataset_id,),
        outputs=(child.dataset_id,),
        column=column,
        into=into,
        window=window,
        whole=whole and window is not None and window > 1,
    )
    return checked(statement, parent, child)
