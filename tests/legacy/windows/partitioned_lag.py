"""States a shift by several rows within groups."""

from __future__ import annotations

from collections.abc import Sequence

from tests.legacy.columns.one_column import checked
from zkp_nb.legacy.columns.one_column import OneColumn
from zkp_nb.legacy.windows.partitioned_lag import PlaceLag
from zkp_nb.proving.bound_table import BoundTable


def state_place_lag(
    parent: BoundTable, child: BoundTable, by: Sequence[str], place: str, column: str, into: str, periods: int
) -> OneColumn:
    """States that a column of the child holds the values of rows some positions earlier. Raises as `checked`."""
    statement = PlaceLag(
        inputs=(parent.dataset_id,),
        outputs=(child.dataset_id,),
        column=column,
        into=into,
        by=tuple(by),
        place=place,
        periods=periods,
    )
    return checked(statement, parent, child)
