"""The quotient of two columns, rounded: `df["speed"] = (df.distance / df.hours).round(1)`.

Let `x` and `y` be the cells of dividend and divisor, and `z` that of the rounded quotient. In units of the
last kept digit, the exact quotient is `A x / B y` and the rounded one is `k z`. So `2 A x - 2 B k z y` lies
between `-B y` and `B y`. Its distances from both ends are proven non-negative; their sum is `2 B y`, so no
divisor is negative. That no divisor is 0 is proven by its inverse, or by a range check where 32 bits suffice,
which is faster.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from fractions import Fraction
from typing import Annotated, Any, ClassVar, Final, NamedTuple, Self

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.literals import exact_number
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, max_accepted_magnitude, range_bound
from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.expressions.rounding import MAX_DIGITS, Rounding, check_exact, rule_text
from zkp_nb.circuits.freedom import Bound, half_unit
from zkp_nb.circuits.gadgets.bits import any_null
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.ranges import MAX_WIDTH
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import Records, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.legacy.witness import no_witness

NARROW: Final = 32
HALF: Final = 1 << NARROW - 1


class Ratio(NamedTuple):
    """The columns, and what their cells are multiplied by, as in `Rounding`.

    Attributes:
        width: bits of the distances from both ends.
        low: the least rounded quotient, in cells.
        high: the greatest.
    """

    left: SourceColumn
    right: SourceColumn
    ours: SourceColumn
    front: int
    back: int
    over: int
    width: int
    low: int
    high: int


@register
class Quotient(Statement):
    """The rows of the input in the same order, with a column that is `multiply * left / right`, rounded.

    Attributes:
        left, right: of the input; the divisor is above 0 in every row in which neither is null.
        into: of the output, null where one of them is; all others are the input's.
        multiply: a constant.
        digits: to which it is rounded, after the point; a value just between two may go either way.
        narrow: whether divisors and quotients are so small that 32 bits suffice, which halves the work; everybody sees
            that. Else they take what their types allow.
    """

    kind: ClassVar[str] = "quotient"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT

    left: Name
    right: Name
    into: Name
    multiply: Any
    digits: Annotated[int, Field(ge=0, le=MAX_DIGITS)]
    narrow: bool

    @model_validator(mode="after")
    def _multiplied(self) -> Self:
        exact_number(self.multiply)
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        times = "" if self.multiply == 1 else f" * {self.multiply}"
        return (
            f"{output} has the rows of {source} in the same order, with {quoted(self.into)} = {quoted(self.left)} / "
            f"{quoted(self.right)}{times} {rule_text('nearest', self.digits)}."
        )

    @property
    def rounds(self) -> frozenset[str]:
        return frozenset({self.into})

    def bounds(self, records: Records) -> Mapping[str, Bound]:
        return {self.into: half_unit(self.digits)}

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source, output = (tables[each] for each in (*self.inputs, *self.outputs))
        ratio = self.ratio(source.source, output.source)
        largest = max_accepted_magnitude(ratio.low, ratio.high)
        divisors = ratio.back * largest + ratio.over
        equation = source.cells(self.left) * ratio.front + source.cells(self.right) * divisors
        return {self.into: range_bound(ratio.ours, equation, largest)}

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self._divided, self._above, self._below, self._small]

    def _divided(self, builder: Builder) -> None:
        """No divisor is 0; a quotient is null where a column is, and all other columns are the input's."""
        ratio, missing = self._told(builder)
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        equations = Equations(builder, source, output)
        equations.copy_unchanged({self.into})
        equations.close()
        builder.require(output, builder.null(ratio.ours) - missing)
        builder.require(output, missing * builder.column(ratio.ours))
        present, y = builder.negate(missing), builder.column(ratio.right)
        if self.narrow:
            builder.nonnegative(source, y - 1, NARROW, present)
            return
        inverse = builder.aux(
            source,
            "inverse/divisor",
            no_witness,
        )
        builder.require(source, present * (y * inverse - 1))

    def _above(self, builder: Builder) -> None:
        self._distance(builder, *self._told(builder), 1)

    def _below(self, builder: Builder) -> None:
        self._distance(builder, *self._told(builder), -1)

    def _small(self, builder: Builder) -> None:
        """The quotient lies where its type has it, so that all of this holds among integers."""
        ratio, missing = self._told(builder)
        z, width = builder.column(ratio.ours), (ratio.high - ratio.low).bit_length()
        builder.nonnegative(ratio.ours.source, z - ratio.low, width, builder.negate(missing))

    def _told(self, builder: Builder) -> tuple[Ratio, Expr]:
        """The columns, and the bit of the rows that have no quotient."""
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        ratio = self.ratio(source, output)
        return ratio, any_null(builder, [ratio.left, ratio.right])

    @staticmethod
    def _distance(builder: Builder, ratio: Ratio, missing: Expr, sign: int) -> None:
        x, y, z = (builder.column(each) for each in (ratio.left, ratio.right, ratio.ours))
        between = x * ratio.front - z * y * ratio.back
        distance = y * ratio.over + between * sign
        builder.nonnegative(ratio.left.source, distance, ratio.width, builder.negate(missing))

    def ratio(self, source: Source, output: Source) -> Ratio:
        """What is claimed, in cells.

        Raises:
            StatementError: a column is no number of at most 64 bits, or the constants are too large.
        """
        left, right, ours = source.column(self.left), source.column(self.right), output.column(self.into)
        check_exact(left)
        check_exact(right)
        check_exact(ours, self.digits)
        for column in (left, right, ours):
            if column.type.wide:
                raise StatementError(
                    f"Column {column.name!r} is {column.type.describe()}, and quotients are of at most 64 bits."
                )
        factor = exact_number(self.multiply) * Fraction(10) ** self.digits * right.unit / left.unit
        front, back, over = Rounding.of(factor, self.digits, ours)
        if self.narrow:
            return Ratio(left, right, ours, front, back, over, NARROW, -HALF, HALF - 1)
        # As far as the divisor's type lets them go and proofs have them.
        width = min(MAX_WIDTH, (2 * over * interval(right)[1]).bit_length())
        return Ratio(left, right, ours, front, back, over, width, *interval(ours))
