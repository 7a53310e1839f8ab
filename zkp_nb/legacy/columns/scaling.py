"""Numbers scaled by public constants and rounded by a stated rule, row by row; remainders of a division.

Let `N` be the exact value times a public divisor `T`. The rounded value is the integer `q` for which `N - T
q` lies in a stated interval. Modulo r some q satisfies this for any difference, so q is also proven to lie in
the range that the types allow; `T` times that range stays far below r.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction
from functools import partial
from math import lcm
from typing import Annotated, ClassVar

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.literals import exact_number
from zkp_nb.circuits.expressions.range_analysis import (
    Found,
    TableBounds,
    ValueBound,
    max_accepted_magnitude,
    range_bound,
)
from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.expressions.rounding import Rule, Scaled, can_tie, check_exact
from zkp_nb.circuits.freedom import Bound, half_unit
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.ranges import MAX_WIDTH
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import Records, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.legacy.witness import no_witness


@dataclass(frozen=True)
class Division:
    """What is claimed, in cells: `0 <= front * x + shift - divisor * q <= most`, with `q` in `[low, high]`.

    Attributes:
        step: of a rounded value `y = step * q`; of a remainder `step * y = front * x - divisor * q`.
    """

    theirs: SourceColumn
    ours: SourceColumn
    rule: Rule
    front: int
    shift: int
    divisor: int
    step: int
    most: int
    low: int
    high: int

    @property
    def width(self) -> int:
        """Bits of the interval of q."""
        return (self.high - self.low).bit_length()


@register
class Scaling(Statement):
    """Columns of the output are columns of the input, scaled and rounded; nulls stay, other columns are carried.

    Attributes:
        columns: what is calculated. The output has all columns of the input, and those.
    """

    kind: ClassVar[str] = "scaled"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT

    columns: Annotated[tuple[Scaled, ...], Field(min_length=1, max_length=64)]

    @model_validator(mode="after")
    def _each_once(self) -> Scaling:
        if len({each.into for each in self.columns}) != len(self.columns):
            raise StatementError("A column is calculated twice.")
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        return f"{output} has the rows of {source} in the same order, with {listed(map(str, self.columns))}."

    @property
    def rounds(self) -> frozenset[str]:
        return frozenset(each.into for each in self.columns if each.is_nearest)

    def bounds(self, records: Records) -> Mapping[str, Bound]:
        source, found = Source(self.inputs[0], records[self.inputs[0]]), {}
        for scaled in self.columns:
            units = Fraction(10) ** scaled.digits / exact_number(scaled.divide)
            factor = exact_number(scaled.multiply) * units / source.column(scaled.column).unit
            if scaled.rule == "nearest" and can_tie(factor, exact_number(scaled.add) * units):
                found[scaled.into] = half_unit(scaled.digits)
        return found

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source, output = (tables[each] for each in (*self.inputs, *self.outputs))
        found: dict[str | None, ValueBound] = {}
        for at, each in enumerate(self.columns):
            division = self.division(source.source, output.source, at)
            quotient = max_accepted_magnitude(division.low, division.high)
            rest = abs(division.shift) + division.most + division.divisor * quotient
            equation = source.cells(each.column) * division.front + ValueBound(rest)
            largest = division.most // division.step if each.rule == "remainder" else division.step * quotient
            found[each.into] = range_bound(division.ours, equation, largest)
        return found

    def tasks(self, builder: Builder) -> Sequence[Task]:
        pairs = [(partial(self._left_over, at), partial(self._whole, at)) for at in range(len(self.columns))]
        return [task for pair in pairs for task in pair]

    def _left_over(self, at: int, builder: Builder) -> None:
        """What the quotient leaves, or the remainder, lies in its interval; other columns are carried."""
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        division = self.division(source, output, at)
        equations = Equations(builder, source, output)
        if at == 0:
            equations.copy_unchanged({each.into for each in self.columns})
        equations.require_same_nulls(division.ours, division.theirs)
        equations.close()
        x, y, present = self._values(builder, division)
        if division.rule == "remainder":
            # Not step * y: that y is a whole number of cells is part of the claim.
            builder.require_within(source, y, 0, division.most // division.step, present)
            return
        q = _quotient(builder, division, y)
        rest = x * division.front + division.shift - q * division.divisor
        builder.set_values(rest, no_witness)
        builder.require_within(source, rest, 0, division.most, present)

    def _whole(self, at: int, builder: Builder) -> None:
        """The quotient is a small integer: how small matters little, as the rest leaves it one value."""
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        division = self.division(source, output, at)
        x, y, present = self._values(builder, division)
        if division.rule == "remainder":
            q = builder.aux(source, f"quotient/{at}", no_witness)
            builder.require(source, x * division.front - q * division.divisor - y * division.step)
        else:
            q = _quotient(builder, division, y)
        builder.nonnegative(
            source,
            q - division.low,
            division.width,
            present,
            no_witness,
        )

    @staticmethod
    def _values(builder: Builder, division: Division) -> tuple[Expr, Expr, Expr]:
        """Both columns, and the bit of the rows that are not null."""
        x, null = builder.value(division.theirs)
        y = builder.column(division.ours)
        builder.require(division.theirs.source, null * y)
        return x, y, builder.negate(null)

    def division(self, source: Source, output: Source, at: int) -> Division:
        """What is claimed of the column of that number, in cells.

        Raises:
            StatementError: the columns are no numbers of at most 64 bits, or the constants are too large.
        """
        each = self.columns[at]
        theirs, ours = source.column(each.column), output.column(each.into)
        check_exact(theirs)
        check_exact(ours, None if each.rule == "remainder" else each.digits)
        m, a, d = (exact_number(every) for every in (each.multiply, each.add, each.divide))
        if each.rule == "remainder":
            # x, y and the divisor as multiples of one unit.
            unit = lcm(theirs.unit, ours.unit, d.denominator)
            front, shift, divisor, step = unit // theirs.unit, 0, int(d * unit), unit // ours.unit
            most = divisor - 1
        else:
            m, a = (every * Fraction(10) ** each.digits / d for every in (m / theirs.unit, a))
            divisor = lcm(m.denominator, a.denominator)
            front, shift, most = int(m * divisor), int(a * divisor), divisor - 1
            if each.rule == "up":
                shift += divisor - 1
            elif each.rule == "nearest":
                front, shift, divisor = 2 * front, 2 * shift + divisor, 2 * divisor
                most = divisor
            # All values may happen to need fewer digits than are claimed: then one of their cells is several q.
            step, several = (Fraction(ours.unit) / Fraction(10) ** each.digits).as_integer_ratio()
            divisor *= several
        ends = sorted(front * bound + shift for bound in interval(theirs))
        low, high = -((most - ends[0]) // divisor), ends[1] // divisor
        if each.rule != "remainder":
            # An honest y lies within its type.
            least, greatest = interval(ours)
            low, high = max(low, -(-least // step)), min(high, greatest // step)
            if low > high:
                raise StatementError(f"Column {ours.name!r} cannot hold what is claimed of it.")
        division = Division(theirs, ours, each.rule, front, shift, divisor, step, most, low, high)
        largest = max(divisor << division.width, -ends[0], ends[1])
        if max(division.width, most.bit_length()) > MAX_WIDTH or largest > FIELD_MODULUS >> 8:
            raise StatementError(
                f"The constants for {quoted(each.into)} are too large, or have too many digits, for a proof.",
                todo="Round them, or declare a smaller width for the column.",
            )
        return division


def _quotient(builder: Builder, division: Division, y: Expr) -> Expr:
    return y if division.step == 1 else y * builder.inverse(builder.constant(division.step))
