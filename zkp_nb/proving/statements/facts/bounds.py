"""States that all values of a column lie between two bounds."""

from __future__ import annotations

from zkp_nb.circuits.expressions.literals import literal
from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.facts.bounds import Between, bounds_of
from zkp_nb.circuits.wording import count_of
from zkp_nb.errors import StatementError, StatementFalse, TableError
from zkp_nb.proving.bound_table import BoundTable, source_of


def state_between(subject: BoundTable, name: str, low: object, high: object) -> Between:
    """States bounds of a column.

    Raises:
        StatementFalse: a value lies outside.
        StatementError: the column has no such bounds.
    """
    subject.check_order([name])
    column = source_of(subject).column(name)
    interval(column)
    try:
        sides = [None if side is None else literal(side, column.type) for side in (low, high)]
    except TableError as error:
        raise StatementError(error.what, why=error.why, todo=error.todo) from None
    statement = Between(inputs=(subject.dataset_id,), column=name, low=sides[0], high=sides[1])
    least, greatest = bounds_of(column, *sides)
    data = subject.table.columns[column.number]
    outside = (data.data[0] < least) | (data.data[0] > greatest)
    if data.null is not None:
        outside &= ~data.null
    count = int(outside.sum())
    if count:
        bounds = [
            f"{word} {side}" for word, side in zip(("below", "above"), sides, strict=True) if side is not None
        ]
        raise StatementFalse(
            f"{count_of(count, 'value')} of column {name!r} of `{subject.name}` "
            f"{'is' if count == 1 else 'are'} {' or '.join(bounds)}.",
            todo="Claim wider bounds, or leave these rows out first.",
        )
    return statement
