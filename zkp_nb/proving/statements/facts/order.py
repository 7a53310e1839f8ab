"""States that a table is sorted."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from zkp_nb.circuits.expressions.columns import distinct
from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.facts.order import Order, Sorted
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.proving.bound_table import BoundTable, records_of, source_of


def longest_order(subject: BoundTable, names: Sequence[str], descending: Sequence[bool]) -> Sorted:
    """States the order by the longest prefix of the columns that holds and fits into one proof.

    Raises as `state_sorted` does for the first column.
    """
    for size in range(len(names), 1, -1):
        with suppress(StatementError):
            found = state_sorted(subject, names[:size], descending[:size])
            found.programs(records_of(subject))
            return found
    return state_sorted(subject, names[:1], descending[:1])


def state_sorted(subject: BoundTable, names: Sequence[str], descending: bool | Sequence[bool]) -> Sorted:
    """States that the rows are in the order of some columns.

    Args:
        descending: one direction for all columns, or one for each.

    Raises:
        StatementFalse: they are not.
        StatementError: a column has no order.
    """
    columns = distinct(source_of(subject), names)
    ways = (descending,) * len(names) if isinstance(descending, bool) else tuple(descending)
    statement = Sorted(inputs=(subject.dataset_id,), columns=tuple(names), descending=ways)
    for column in columns:
        interval(column)
    if wrong := Order(columns, ways).inversions:
        raise StatementFalse(
            f"`{subject.name}` is out of the order of {listed(map(repr, names))} in {count_of(wrong, 'place')}.",
            why="Nulls come last.",
            todo="Sort the frame first.",
        )
    return statement
