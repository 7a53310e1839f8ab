"""Square roots, rounded: `np.sqrt(df.area)`.

In units of its last digit, `q` is the nearest root if the number lies between the squares of `q - 1/2` and `q
+ 1/2`. For `q = 0` the lower bound is 0 instead.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from fractions import Fraction
from functools import partial
from math import isqrt
from typing import Annotated, ClassVar, NamedTuple

from pydantic import Field

from zkp_nb.circuits.expressions.range_analysis import (
    Found,
    TableBounds,
    ValueBound,
    max_accepted_magnitude,
    range_bound,
)
from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.expressions.rounding import MAX_DIGITS, check_exact, rule_text
from zkp_nb.circuits.freedom import Bound, half_unit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.ranges import MAX_WIDTH
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import Records, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.legacy.columns.one_column import OneColumn, keep_nulls
from zkp_nb.legacy.witness import no_witness


class _Factors(NamedTuple):
    """The number, in squares of the root's last digit, is `front x / over`; the root, in last digits, `step y`."""

    front: int
    over: int
    step: int


@register
class Root(OneColumn):
    """The square root of a number that is not negative; nulls stay.

    Attributes:
        digits: to which it is rounded, after the point; a value just between two may go either way.
    """

    kind: ClassVar[str] = "root"
    row_order = RowOrder.KEPT

    digits: Annotated[int, Field(ge=0, le=MAX_DIGITS)]

    @property
    def rounds(self) -> frozenset[str]:
        return frozenset({self.into})

    def bounds(self, records: Records) -> Mapping[str, Bound]:
        unit = Source(self.inputs[0], records[self.inputs[0]]).column(self.column).unit
        # The square of a tie is an odd number of quarters.
        has_ties = Fraction(100**self.digits, unit).denominator % 4 == 0
        return {self.into: half_unit(self.digits)} if has_ties else {}

    def rule(self, names: Mapping[str, str]) -> str:
        return f"the square root of {quoted(self.column)} {rule_text('nearest', self.digits)}"

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn]:
        theirs, ours = source.column(self.column), output.column(self.into)
        check_exact(theirs)
        check_exact(ours, self.digits)
        self._factors(theirs, ours)
        return theirs, ours

    def _factors(self, theirs: SourceColumn, ours: SourceColumn) -> _Factors:
        """How the cells of both are compared.

        Raises:
            StatementError: a column is wider than 64 bits, or has more digits than fit.
        """
        square = Fraction(100**self.digits, theirs.unit)
        step = Fraction(10**self.digits, ours.unit)
        if step.denominator != 1:
            raise StatementError(f"Column {ours.name!r} has more digits than are claimed.")
        factors = _Factors(square.numerator, square.denominator, step.numerator)
        largest = [max(map(abs, interval(each))) for each in (theirs, ours)]
        if (
            max(factors.front * largest[0], factors.over * (factors.step * largest[1] + 1) ** 2)
            > FIELD_MODULUS >> 8
        ):
            raise StatementError(
                f"The root of {quoted(theirs.name)} has too many digits for a proof.",
                todo="Round it to fewer.",
            )
        return factors

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source, output = (tables[each] for each in (*self.inputs, *self.outputs))
        theirs, ours = self.sides(source.source, output.source)
        front, over, step = self._factors(theirs, ours)
        square = over * (step * max_accepted_magnitude(0, self._largest(theirs, ours)) + 1) ** 2
        return {self.into: range_bound(ours, source.cells(self.column) * front + ValueBound(square))}

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self.compile, partial(self._distance, 1), partial(self._distance, -1)]

    def follow(self, builder: Builder, theirs: SourceColumn, ours: SourceColumn) -> None:
        """The root is null with the number, and not negative, where its distances do not say so by themselves."""
        keep_nulls(builder, theirs, ours)
        _, over, step = self._factors(theirs, ours)
        if (over, step) != (1, 1):
            present = builder.negate(builder.null(theirs))
            width = self._largest(theirs, ours).bit_length()
            builder.nonnegative(theirs.source, builder.column(ours), width, present)

    def _distance(self, sign: int, builder: Builder) -> None:
        """The number is not above the square of the upper end, or not below that of the lower one."""
        theirs, ours = self.sides(*(builder.table(each) for each in (*self.inputs, *self.outputs)))
        front, over, step = self._factors(theirs, ours)
        source = theirs.source
        x, null = builder.value(theirs)
        y = builder.column(ours)
        root = step * y
        # Half of a last digit squared is a quarter, of which whole numbers know the next one inwards.
        distance = ((root + sign) * root * over - x * front) * sign + sign * over // 4
        if sign < 0:
            zero = builder.bit(source, "zero", no_witness)
            builder.require(source, zero * y)
            distance = distance - zero * (-over // 4)
        builder.nonnegative(source, distance, self._width(theirs, ours), builder.negate(null))

    def _largest(self, theirs: SourceColumn, ours: SourceColumn) -> int:
        """The greatest root that the types allow."""
        front, over, step = self._factors(theirs, ours)
        twice = isqrt(4 * front * interval(theirs)[1] // over) + 1
        return min(interval(ours)[1], twice // (2 * step))

    def _width(self, theirs: SourceColumn, ours: SourceColumn) -> int:
        """Bits of both distances, which add up to twice the root."""
        _, over, step = self._factors(theirs, ours)
        return min(MAX_WIDTH, (over * (2 * step * self._largest(theirs, ours) + 1)).bit_length())
