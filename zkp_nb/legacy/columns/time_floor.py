"""Times floored to their week, day, hour, minute or second: `when.dt.floor("D")`, `when.dt.date`.

The part removed is less than one unit, and the result is a whole number of units. Months differ in length, so
the start of a month is handled in `time_part`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar, Final, NamedTuple
from typing import Literal as OneOf

from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, ValueBound
from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import StatementError
from zkp_nb.legacy.columns.one_column import OneColumn, keep_nulls
from zkp_nb.legacy.columns.time_part import column_with
from zkp_nb.legacy.witness import no_witness

TimeUnit = OneOf["week", "day", "hour", "minute", "second"]
Month = OneOf["month"]

_DAY: Final = 86_400
_SECONDS: Final[Mapping[TimeUnit, int]] = {
    "week": 7 * _DAY, "day": _DAY, "hour": 3_600, "minute": 60, "second": 1,
}  # fmt: skip
_SINCE_MONDAY: Final = 3 * _DAY
"""Weeks begin on Monday, and 1970-01-01 was a Thursday."""


class Unit(NamedTuple):
    """A unit of time in cells of a column, and how much of one had passed at 1970-01-01T00:00."""

    length: int
    offset: int

    @classmethod
    def of(cls, unit: TimeUnit, column: SourceColumn) -> Unit:
        seconds = _SECONDS[unit], _SINCE_MONDAY if unit == "week" else 0
        return cls(*(each // _DAY if column.type.kind == "date" else each * column.unit for each in seconds))


@register
class TimeFloor(OneColumn):
    """A timestamp floored to the start of a unit; nulls stay null.

    Attributes:
        unit: days may be dates in the output.
    """

    kind: ClassVar[str] = "time-floor"
    row_order = RowOrder.KEPT

    unit: TimeUnit

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source = tables[self.inputs[0]]
        # Times are multiplied by constants of 64 bits at most, and cut off by less than a unit.
        equation = source.cells(self.column) * 2**64
        return {
            self.into: equation
            if equation.can_overflow
            else source[self.column] + ValueBound(_SECONDS[self.unit])
        }

    def rule(self, names: Mapping[str, str]) -> str:
        unit = "week (a Monday)" if self.unit == "week" else self.unit
        return f"the start of the {unit} of {quoted(self.column)}"

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn]:
        theirs, ours = times(self.unit, source, self.column), output.column(self.into)
        if ours.family != theirs.family and not (ours.type.kind == "date" and self.unit in ("week", "day")):
            raise StatementError(
                f"Column {ours.name!r} is {ours.type.describe()}, which holds no {self.unit}s."
            )
        return theirs, ours

    def follow(self, builder: Builder, theirs: SourceColumn, ours: SourceColumn) -> None:
        source, before, after = theirs.source, Unit.of(self.unit, theirs), Unit.of(self.unit, ours)
        x, null = builder.value(theirs)
        keep_nulls(builder, theirs, ours)
        y, present = builder.column(ours), builder.negate(null)
        # In the finer of both units, of which a date is a whole number.
        finer = max(before.length, after.length)
        rest = (finer // before.length) * x - (finer // after.length) * y
        builder.require_within(source, rest, 0, finer - 1, present)
        low, high = ((each + before.offset) // before.length for each in interval(theirs))
        start = y + after.offset if after.offset else y
        units: Expr = start if after.length == 1 else start * builder.inverse(builder.constant(after.length))
        width = (high - low).bit_length()
        builder.nonnegative(
            source,
            units - low,
            width,
            present,
            no_witness,
        )


def times(unit: TimeUnit | Month, source: Source, name: str) -> SourceColumn:
    """The column of that name, if it holds times; a date has a week and a month, too."""
    return column_with(
        "month" if unit == "month" else "weekday" if unit == "week" else "second", source, name
    )
