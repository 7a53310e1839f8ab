"""Totals of groups, quotients and roots as a change makes them: what stands between two steps, as in `making`.

Few of them have a last digit, so that they are rounded. To how many digits, what is made of them says.
"""

from __future__ import annotations

from collections.abc import Sequence
from fractions import Fraction
from math import isqrt
from typing import TypeAlias

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.expressions.literals import exact_number, number_literal
from zkp_nb.circuits.gadgets.matching import active
from zkp_nb.circuits.groups.medians import HALF, in_order, middle
from zkp_nb.circuits.groups.published import Partition
from zkp_nb.circuits.programs.compare import Mask, hash_rows
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.statements.groups.aggregates import Taken
from zkp_nb.proving.statements.groups.variances import sums_of

_TIMES = ("timestamp", "date", "duration")

Integers: TypeAlias = "npt.NDArray[np.object_]"
"""Python's own: a product may take more than 64 bits."""


def total_beside(
    table: BoundTable, digits: int, *, by: Sequence[str], function: Taken, name: str | None, into: str
) -> Column:
    """What all rows with the same key give, beside each of them; null where the key is.

    Args:
        digits: of a mean, after the point.

    Raises:
        StatementError: the column has no such total, or none in some group.
    """
    grouped, partition = _groups(table, by)
    totals, type_ = _totals(table, grouped, partition, function, name, digits)
    cells = np.zeros(table.table.n_rows, np.int64)
    cells[grouped] = np.array(totals, np.int64)[partition.of]
    return Column.of(into, type_, (cells,), None if grouped.all() else ~grouped)


def _groups(table: BoundTable, by: Sequence[str]) -> tuple[Mask, Partition]:
    """Which rows have a key, and these by it."""
    keys = [source_of(table).column(each) for each in by]
    grouped = active(keys)
    return grouped, Partition(hash_rows([keys])[0][grouped])


def _totals(
    table: BoundTable, grouped: Mask, partition: Partition, function: Taken, name: str | None, digits: int
) -> tuple[list[int], ColumnType]:
    """One for each group of the rows that have a key."""
    counts = partition.sizes()
    if name is None:
        return counts, ColumnType.integer()
    column = table.table.column(name)
    if not grouped.all():
        column = table.table.select([name]).take(grouped).columns[0]
    cells = column.data[0]
    there = np.ones(len(cells), np.bool_) if column.null is None else ~column.null
    if not there.all():
        counts = partition.sums(there.astype(np.int64))
    if function == "count":
        return counts, ColumnType.integer()
    kinds = ("int", "decimal", "bool", *(_TIMES if function in ("min", "max") else ()))
    if column.type.kind not in kinds or column.type.wide:
        raise StatementError(f"Column {column.name!r} has no totals of 64 bits.")
    scale = column.type.scale or 0
    if function == "sum":
        return partition.sums(cells), _number(scale)
    if not all(counts):
        raise StatementError(f"A group has no values in column {column.name!r}.")
    if function == "median" or isinstance(function, Fraction):
        of, values = partition.of[there], cells[there]
        share = function if isinstance(function, Fraction) else HALF
        ends = middle(np.array(counts), values[in_order(of, values)], share)
        parts, found = share.denominator, zip(*(each.tolist() for each in ends), strict=True)
        doubled = [parts * low + rest * (high - low) for low, high, rest in found]
        if share != HALF:
            return _rounded(doubled, [parts * 10**scale] * len(doubled), digits)
        # Halves have a digit more, and what is compared with a median needs it.
        if all(each % 2 == 0 for each in doubled):
            return [each // 2 for each in doubled], _number(scale)
        return [each * 5 for each in doubled], _number(scale + 1)
    if function == "var":
        groups = sums_of(partition, cells, there)
        if not all(each.pairs for each in groups):
            raise StatementError(f"A group has fewer than two values in column {column.name!r}.")
        return _rounded(
            [each.spread for each in groups], [each.pairs * 100**scale for each in groups], digits
        )
    if function == "mean":
        return _rounded(partition.sums(cells), [count * 10**scale for count in counts], digits)
    least = function == "min"
    # What is null is 0, and may lie beyond all values.
    beyond = cells.max() if least else cells.min()
    return partition.extremes(np.where(there, cells, beyond))[0 if least else 1], column.type


def quotient(table: BoundTable, left: str, right: str, into: str, multiply: object, digits: int) -> Column:
    """One column divided by another, times a constant; null where one of them is.

    Args:
        digits: after the point.

    Raises:
        StatementError: a column is no number, or a divisor not above 0.
    """
    above, below = table.table.column(left), table.table.column(right)
    null = np.zeros(table.table.n_rows, np.bool_)
    for column in (above, below):
        if column.type.kind not in ("int", "decimal") or column.type.wide:
            raise StatementError(f"Column {column.name!r} is not divided here.")
        null |= False if column.null is None else column.null
    if not (below.data[0] > 0)[~null].all():
        raise StatementError(f"Column {right!r} holds divisors that are not above 0.")
    factor = exact_number(number_literal(multiply)) * Fraction(10) ** (
        (below.type.scale or 0) - (above.type.scale or 0)
    )
    top = above.data[0].astype(object) * factor.numerator
    bottom = np.where(null, 1, below.data[0]).astype(object) * factor.denominator
    totals, type_ = _rounded(np.where(null, 0, top), bottom, digits)
    return Column.of(into, type_, (np.array(totals, np.int64),), null if null.any() else None)


def root(table: BoundTable, name: str, into: str, digits: int) -> Column:
    """The square root of a column, to so many digits after the point; null where it is.

    Raises:
        StatementError: the column is no number, or one is negative.
    """
    column = table.table.column(name)
    cells = column.data[0]
    if column.type.kind not in ("int", "decimal") or column.type.wide or int(cells.min(initial=0)) < 0:
        raise StatementError(f"Column {name!r} has no roots here.")
    # In half units, of which the nearest whole one is taken.
    unit = 10 ** (column.type.scale or 0)
    halves = [isqrt(4 * cell * 100**digits // unit) for cell in cells.tolist()]
    return Column.of(
        into, _number(digits), (np.array([(each + 1) // 2 for each in halves], np.int64),), column.null
    )


def _rounded(
    above: Sequence[int] | Integers, below: Sequence[int] | Integers, digits: int
) -> tuple[list[int], ColumnType]:
    """Quotients to the nearest of so many digits, ties to even as in numpy."""
    top, bottom = (np.array(each, object) for each in (above, below))
    doubled = 2 * top * 10**digits
    found = (doubled + bottom) // (2 * bottom)
    found -= ((doubled + bottom) % (2 * bottom) == 0) & (found % 2 == 1)
    return list(found), _number(digits)


def _number(digits: int) -> ColumnType:
    return ColumnType.decimal(digits) if digits else ColumnType.integer()
