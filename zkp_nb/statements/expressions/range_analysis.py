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

from zkp_nb.statements.programs.sources import Source, SourceColumn
from zkp_nb.table.cells import FIELD_MODULUS

if TYPE_CHECKING:
    from zkp_nb.statements.statement import Statement

_DAY: Final = 86_400

_LIMBS: Final = 21
"""Bits by which the range of a sign may be wider than asked for: it ends with a whole limb."""

_NEAR: Final = 1 << 86
"""What a range can take two numbers to be apart is less."""

_WIDEST: Final = 66
"""Bits of three limbs of 22, the widest range of 64."""

Found = Mapping[str | None, "ValueBound"]
"""By column; under None what is calculated on the way and stands in no column."""


@dataclass(frozen=True)
class ValueBound:
    """What is known of some numbers: each is a whole number, divided by `unit` and by a divisor of its own row.

    Attributes:
        largest: the most that the whole numbers can be, without their sign.
        divisor: the greatest divisor that a row can have; 1 where there is none.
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
        """Of numbers that may be one kind or the other."""
        unit = lcm(self.unit, other.unit)
        largest = max(each.largest * (unit // each.unit) for each in (self, other))
        return ValueBound(largest, unit, max(self.divisor, other.divisor))

    def nearer(self, other: ValueBound) -> ValueBound:
        """The lesser of two bounds of the same numbers."""
        return other if self.goes_beyond(other) else self

    def goes_beyond(self, other: ValueBound) -> bool:
        """Whether these numbers may be larger than others, or have more digits after the point, or other fractions."""
        finer = self.divisor > other.divisor or self.unit > other.unit
        return finer or self.largest * other.unit > other.largest * self.unit

    def summed(self, rows: int) -> ValueBound:
        """Of sums over so many rows. Fractions of all kinds add up to anything modulo r."""
        return self * (rows if self.divisor == 1 else FIELD_MODULUS)

    @property
    def comes_round(self) -> bool:
        """Whether two of these numbers can be r apart, in their unit, and so count as equal; or so nearly that the one
        seems to come right behind the other, as what ranges say is said modulo r, too.
        """
        return (self + self).largest >= FIELD_MODULUS - _NEAR


class TableBounds:
    """How far the numbers of a table go, by column.

    Args:
        found: what is known of columns; the others hold what their types say.
    """

    def __init__(self, source: Source, found: Mapping[str, ValueBound] | None = None) -> None:
        self.source = source
        self.rows = source.extent.rows
        self._found = {} if found is None else dict(found)

    def __getitem__(self, name: str) -> ValueBound:
        return self._found.get(name) or typed(self.source.column(name))

    def __contains__(self, name: str) -> bool:
        return name in self.source.names

    @property
    def grown(self) -> bool:
        """Whether a column may hold more than its type allows."""
        return any(self[column.name].goes_beyond(typed(column)) for column in self.source.columns)

    def cells(self, name: str) -> ValueBound:
        """Of the cells of a column, which count its units."""
        found, unit = self[name], self.source.column(name).unit
        common = gcd(found.unit, unit)
        return ValueBound(found.largest * (unit // common), found.unit // common, found.divisor)

    def total(self, *names: str, result: str) -> ValueBound:
        """Of the sum of a column, or of the product of several, and of what a statement says that it is."""
        product = reduce(ValueBound.__mul__, map(self.cells, names))
        return product.summed(self.rows) + ValueBound(decimal_digits(result))

    def narrowed(self, found: Mapping[str, ValueBound]) -> TableBounds:
        """The same where columns are proven to go no further than that."""
        nearer = {name: self[name].nearer(each) for name, each in found.items()}
        return TableBounds(self.source, self._found | nearer)

    def widened(self, other: TableBounds) -> TableBounds:
        """The same table, whose numbers may go as far as `other` says, too; itself where that is no further."""
        further = {
            name: self[name] | other[name]
            for name in self.source.names
            if other[name].goes_beyond(self[name])
        }
        return TableBounds(self.source, self._found | further) if further else self


def decimal_digits(result: str) -> int:
    """A result of a statement, which has all digits of its column, in cells and without its sign."""
    return int(re.sub(r"[^0-9]", "", result))


def typed(column: SourceColumn) -> ValueBound:
    """What a column's type says; hashes are no numbers."""
    return of_cells(column, *(column.type.interval() or (0, 0)))


def of_cells(column: SourceColumn, *ends: int) -> ValueBound:
    """Of a column whose cells lie between these."""
    # Times are seconds, and so are dates, which may become times.
    return ValueBound(max(map(abs, ends)) * (_DAY if column.type.kind == "date" else 1), column.unit)


def in_range(low: int, high: int) -> int:
    """The largest number without its sign that a program takes for one from `low` to `high`, of 64 bits at most."""
    return max(abs(low), abs(high)) + (1 << min((high - low).bit_length() + _LIMBS, _WIDEST))


def ranged(column: SourceColumn, equation: ValueBound, largest: int | None = None) -> ValueBound:
    """Of a calculated column whose cells are proven to lie in a range.

    Args:
        equation: how far its equation can go; where that comes round, a number in its range may be a false one.
        largest: the most that the range allows; by default it is that of the column's type. A forger may declare a
            type that says less than is proven.
    """
    if equation.comes_round:
        return equation
    return of_cells(column, in_range(*(column.type.interval() or (0, 0))) if largest is None else largest)


def of_any(*found: ValueBound) -> ValueBound:
    """Of numbers that may be any of these."""
    return reduce(or_, found)


def distance(one: TableBounds, names: Sequence[str], other: TableBounds, others: Sequence[str]) -> ValueBound:
    """How far values of two tables can be apart that are compared with each other, in the finer of their units."""
    return of_any(
        *(
            one[name]
            + other[another]
            + ValueBound(0, lcm(one.source.column(name).unit, other.source.column(another).unit))
            for name, another in zip(names, others, strict=True)
        )
    )


def follow(
    statement: Statement, tables: Mapping[str, TableBounds]
) -> tuple[dict[str, TableBounds], list[str | None]]:
    """What a proven statement says of how far numbers go.

    Args:
        tables: every input, and every output as its types have it, by dataset id.

    Returns:
        Each output; and the columns whose numbers may have come round, None for numbers that stand in none. From there
        on such columns are taken to be of their types: it is said once.
    """
    found = statement.reaches(tables)
    inputs = [tables[each] for each in statement.inputs]
    passed = [name for name, each in found.items() if each.comes_round]
    outputs = {}
    for each in statement.outputs:
        output, columns = tables[each], {}
        for name in output.source.names:
            carried = [table[name] for table in inputs if name in table]
            # A statement that does not say what a new column holds has not made more of it than there was.
            anything = (table[other] for table in inputs for other in table.source.names)
            reach = found[name] if name in found else of_any(*(carried or anything), output[name])
            if (reach | output[name]).comes_round:
                passed.append(name)
            else:
                columns[name] = reach
        outputs[each] = TableBounds(output.source, columns)
    return outputs, list(dict.fromkeys(passed))
