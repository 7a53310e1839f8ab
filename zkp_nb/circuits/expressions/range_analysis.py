"""Range analysis: the bounds that proofs imply for the values of calculated columns.

Equations are proven modulo r. The compiler sees one statement and its column types, and rejects it if values
of these types could overflow. Entries of format version 1 do not prove that a calculated cell is of its type,
so their values can grow from step to step until they exceed r, and then a false sum has a proof. Given all
steps, this module propagates the bounds through them.

Bounds refer to the values that sentences state, not to cells: half of 3 is 3/2, whichever cell encodes it.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import reduce
from math import gcd, lcm
from operator import or_
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.formats.cells.encoding import FIELD_MODULUS

if TYPE_CHECKING:
    from zkp_nb.circuits.statement import Statement

_DAY: Final = 86_400

_LIMBS: Final = 21
"""Bits by which a range check may be wider than requested, because it is rounded up to whole limbs."""

_NEAR: Final = 1 << 86
"""Strict upper bound on a range-checked difference."""

_WIDEST: Final = 66
"""The widest range check of a 64-bit value: three limbs of 22 bits."""

Found = Mapping[str | None, "ValueBound"]
"""Bounds by column name. The key None is for intermediate values, which are in no column."""


@dataclass(frozen=True)
class ValueBound:
    """A bound on some values: each is an integer divided by `unit` and by a divisor specific to its row.

    Attributes:
        largest: the greatest absolute value of the integers.
        divisor: the greatest divisor that a row can have; 1 if there is none.
    """

    largest: int
    unit: int = 1
    divisor: int = 1

    def __add__(self, other: ValueBound) -> ValueBound:
        unit = lcm(self.unit, other.unit)
        ours = self.largest * (unit // self.unit) * other.divisor
        theirs = other.largest * (unit // other.unit) * self.divisor
        return ValueBound(ours + theirs, unit, self.divisor * other.divisor)

    def __mul__(self, other: ValueBound | int) -> ValueBound:
        if isinstance(other, int):
            return ValueBound(self.largest * abs(other), self.unit, self.divisor)
        return ValueBound(self.largest * other.largest, self.unit * other.unit, self.divisor * other.divisor)

    def __or__(self, other: ValueBound) -> ValueBound:
        """The bound on values that satisfy either bound."""
        unit = lcm(self.unit, other.unit)
        largest = max(each.largest * (unit // each.unit) for each in (self, other))
        return ValueBound(largest, unit, max(self.divisor, other.divisor))

    def tighten(self, other: ValueBound) -> ValueBound:
        """The tighter of two bounds on the same values."""
        return other if self.exceeds(other) else self

    def exceeds(self, other: ValueBound) -> bool:
        """Whether this bound allows larger values, a finer unit or larger divisors than `other`."""
        finer = self.divisor > other.divisor or self.unit > other.unit
        return finer or self.largest * other.unit > other.largest * self.unit

    def sum_over(self, rows: int) -> ValueBound:
        """The bound on sums over that many rows. Fractions with arbitrary divisors can sum to anything modulo r."""
        return self * (rows if self.divisor == 1 else FIELD_MODULUS)

    @property
    def can_overflow(self) -> bool:
        """Whether these values can overflow.

        Two of them may differ by r units and so appear equal, or by nearly r and so appear in the wrong order, because
        range checks also hold only modulo r.
        """
        return (self + self).largest >= FIELD_MODULUS - _NEAR


class TableBounds:
    """Bounds on the values of a table, by column.

    Args:
        found: the known bounds; other columns have the bounds of their types.
    """

    def __init__(self, source: Source, bounds: Mapping[str, ValueBound] | None = None) -> None:
        self.source = source
        self.rows = source.extent.rows
        self._found = {} if bounds is None else dict(bounds)

    def __getitem__(self, name: str) -> ValueBound:
        return self._found.get(name) or type_bound(self.source.column(name))

    def __contains__(self, name: str) -> bool:
        return self.source.has_column(name)

    @property
    def exceeds_types(self) -> bool:
        """Whether a column may hold more than its type allows."""
        return any(self[column.name].exceeds(type_bound(column)) for column in self.source.columns)

    def cells(self, name: str) -> ValueBound:
        """The bound on the cells of a column, which are its values in multiples of its unit."""
        bound, unit = self[name], self.source.column(name).unit
        common = gcd(bound.unit, unit)
        return ValueBound(bound.largest * (unit // common), bound.unit // common, bound.divisor)

    def total(self, *names: str, result: str) -> ValueBound:
        """A bound on the difference between the sum of a column, or of a product of columns, and the stated result."""
        product = reduce(ValueBound.__mul__, map(self.cells, names))
        return product.sum_over(self.rows) + ValueBound(unscaled_magnitude(result))

    def narrow(self, bounds: Mapping[str, ValueBound]) -> TableBounds:
        """A copy with the tighter bounds that are proven for some columns."""
        nearer = {name: self[name].tighten(each) for name, each in bounds.items()}
        return TableBounds(self.source, self._found | nearer)

    def widen(self, other: TableBounds) -> TableBounds:
        """A copy widened to cover the bounds of `other`; the object itself if they are no wider."""
        further = {
            name: self[name] | other[name] for name in self.source.names if other[name].exceeds(self[name])
        }
        return TableBounds(self.source, self._found | further) if further else self


def unscaled_magnitude(result: str) -> int:
    """The absolute value of a stated result as a cell. The result is written with the full scale of its column."""
    return int(re.sub(r"[^0-9]", "", result))


def type_bound(column: SourceColumn) -> ValueBound:
    """The bound that a column's type implies; hashes are not numbers."""
    return cell_bound(column, *(column.type.interval() or (0, 0)))


def cell_bound(column: SourceColumn, *ends: int) -> ValueBound:
    """The bound of a column whose cells lie between these values."""
    # Timestamps are measured in seconds. So are dates, because they can be cast to timestamps.
    return ValueBound(max(map(abs, ends)) * (_DAY if column.type.kind == "date" else 1), column.unit)


def max_accepted_magnitude(low: int, high: int) -> int:
    """The largest absolute value that a program accepts as lying from `low` to `high`, for at most 64 bits."""
    return max(abs(low), abs(high)) + (1 << min((high - low).bit_length() + _LIMBS, _WIDEST))


def range_bound(column: SourceColumn, equation: ValueBound, largest: int | None = None) -> ValueBound:
    """The bound of a calculated column whose cells are proven to lie in a range.

    Args:
        equation: the bound of its equation; if that overflows, a value within the range may still be false.
        largest: the maximum that the range allows; by default that of the column's type. A forger may declare
            a type that is looser than the proven range.
    """
    if equation.can_overflow:
        return equation
    return cell_bound(
        column, max_accepted_magnitude(*(column.type.interval() or (0, 0))) if largest is None else largest
    )


def union_bound(*bounds: ValueBound) -> ValueBound:
    """The bound on values that may satisfy any of these bounds."""
    return reduce(or_, bounds)


def distance(one: TableBounds, names: Sequence[str], other: TableBounds, others: Sequence[str]) -> ValueBound:
    """The greatest distance between compared values of two tables, in the finer of their units."""
    return union_bound(
        *(
            one[name]
            + other[another]
            + ValueBound(0, lcm(one.source.column(name).unit, other.source.column(another).unit))
            for name, another in zip(names, others, strict=True)
        )
    )


def propagate(
    statement: Statement, tables: Mapping[str, TableBounds]
) -> tuple[dict[str, TableBounds], list[str | None]]:
    """Propagates bounds through a proven statement.

    Args:
        tables: the bounds of every input, and those that the types of every output imply, by dataset id.

    Returns:
        The bounds of each output, and the columns that may have overflowed (None for values in no column).
        Such columns then get the bounds of their types, so an overflow is reported once.
    """
    bounds = statement.value_bounds(tables)
    inputs = [tables[each] for each in statement.inputs]
    overflowing = [name for name, each in bounds.items() if each.can_overflow]
    outputs = {}
    for dataset in statement.outputs:
        output, columns = tables[dataset], {}
        for name in output.source.names:
            carried = [table[name] for table in inputs if name in table]
            # A column for which the statement gives no bound is copied from the inputs, so their bounds apply.
            anything = (table[other] for table in inputs for other in table.source.names)
            reach = bounds[name] if name in bounds else union_bound(*(carried or anything), output[name])
            if (reach | output[name]).can_overflow:
                overflowing.append(name)
            else:
                columns[name] = reach
        outputs[dataset] = TableBounds(output.source, columns)
    return outputs, list(dict.fromkeys(overflowing))
