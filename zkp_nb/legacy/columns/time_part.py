"""Parts of times: the hour, minute or second of a timestamp, the day of the week or of the year, and year, quarter,
month and day; and the start of the month.

A witness table holds the number of whole units elapsed at each time; the remainder is less than one unit.
That number is `length * q + part`, or a day of the calendar (`calendar`).
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Annotated, ClassVar, Final, NamedTuple, Self, get_args
from typing import Literal as OneOf

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, range_bound
from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import StatementError
from zkp_nb.legacy.columns.calendar import FIRST, DatePart, MonthStart, of_calendar, part_of_days
from zkp_nb.legacy.columns.one_column import OneColumn, keep_nulls
from zkp_nb.legacy.witness import no_witness

TimePart = OneOf["year", "quarter", "month", "day", "yearday", "weekday", "hour", "minute", "second"]


class _Cycle(NamedTuple):
    """After `length` units a part begins anew, where that is so; `offset` is that of 1970-01-01T00:00."""

    unit: int
    length: int
    offset: int


_DAY: Final = 86_400
# In seconds.
_CYCLES: Final[dict[TimePart | MonthStart, _Cycle]] = {
    "weekday": _Cycle(_DAY, 7, 3),
    "hour": _Cycle(3_600, 24, 0),
    "minute": _Cycle(60, 60, 0),
    "second": _Cycle(1, 60, 0),
    **dict.fromkeys((*get_args(DatePart), *get_args(MonthStart)), _Cycle(_DAY, 0, -FIRST)),
}


@register
class PartOfTime(OneColumn):
    """A part of a date, or of a timestamp without zone or in UTC; nulls stay.

    Attributes:
        part: which one.
        first: what its least value is called; 1 only of days of the week, which begin on Monday.
    """

    kind: ClassVar[str] = "time-part"
    row_order = RowOrder.KEPT

    part: TimePart | MonthStart
    first: Annotated[int, Field(ge=0, le=1)]

    @model_validator(mode="after")
    def _counts(self) -> Self:
        if self.first and self.part != "weekday":
            raise StatementError(
                f"Only weekdays can be numbered from another start than 0, not the {self.part}."
            )
        if len(self.witnesses) != 1:
            raise StatementError("The statement about a part of a time needs exactly one witness table.")
        return self

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source, output = (tables[each] for each in (*self.inputs, *self.outputs))
        # Times are multiplied by constants of 64 bits at most.
        return {self.into: range_bound(output.source.column(self.into), source.cells(self.column) * 2**64)}

    def rule(self, names: Mapping[str, str]) -> str:
        days = {
            "weekday": f"day of the week (Monday is {self.first})",
            "day": "day of the month",
            "yearday": "day of the year",
            "month-start": "start of the month",
        }
        return f"the {days.get(self.part, self.part)} of {quoted(self.column)}"

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn]:
        theirs, ours = column_with(self.part, source, self.column), output.column(self.into)
        if self.part == "month-start":
            if ours.type.kind != "date" and ours.family != theirs.family:
                raise StatementError(
                    f"Column {ours.name!r} is {ours.type.describe()}, which holds no months."
                )
        elif ours.type.kind != "int":
            raise StatementError(f"Column {ours.name!r} is {ours.type.describe()}, and no {self.part}.")
        return theirs, ours

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self.compile, self._part]

    def follow(self, builder: Builder, theirs: SourceColumn, ours: SourceColumn) -> None:
        """Less than a unit is left."""
        source, cycle = theirs.source, _in_cells(theirs, self.part)
        x, null = builder.value(theirs)
        keep_nulls(builder, theirs, ours)
        rest = x - (self._passed(builder) - cycle.offset) * cycle.unit
        builder.require_within(source, rest, 0, cycle.unit - 1, builder.negate(null))

    def _part(self, builder: Builder) -> None:
        """The part is what whole cycles leave of the units."""
        theirs, ours = self.sides(*(builder.table(each) for each in (*self.inputs, *self.outputs)))
        source, (unit, length, _) = theirs.source, _in_cells(theirs, self.part)
        _, null = builder.value(theirs)
        present, y = builder.negate(null), builder.column(ours)
        if of_calendar(self.part):
            each = self._each(ours)
            value = y if each == 1 else y * builder.inverse(builder.constant(each))
            part_of_days(builder, source, self._passed(builder), self.part, value, present)
            return
        builder.require_within(source, y, self.first, self.first + length - 1, present)
        low, high = (each // (unit * length) for each in interval(theirs))
        cycles = (self._passed(builder) - y + self.first) * builder.inverse(builder.constant(length))
        width = (high + 1 - low).bit_length()
        builder.nonnegative(
            source,
            cycles - low,
            width,
            present,
            no_witness,
        )

    def _passed(self, builder: Builder) -> Expr:
        columns = builder.table(self.witnesses[0]).columns
        if len(columns) != 1 or columns[0].nullable:
            raise StatementError("The witness table must have one column, the elapsed units.")
        return builder.column(columns[0])

    def _each(self, ours: SourceColumn) -> int:
        """What 1 of the part is in cells: a start is a day, and the output may count seconds."""
        return _in_cells(ours, self.part).unit if self.part == "month-start" else 1


def column_with(part: TimePart | MonthStart, source: Source, name: str) -> SourceColumn:
    """The column of that name, if its values have that part.

    Raises:
        StatementError: they have not.
    """
    column = source.column(name)
    if column.type.kind != "timestamp" and not (column.type.kind == "date" and _CYCLES[part].unit == _DAY):
        raise StatementError(f"Column {name!r} is {column.type.describe()}, which has no {part}.")
    if column.type.zone not in (None, "UTC"):
        raise StatementError(
            f"Column {name!r} has the zone {column.type.zone}, whose UTC offsets proofs do not support.",
            todo="Commit the local times: dt.tz_localize(None).",
        )
    return column


def _in_cells(column: SourceColumn, part: TimePart | MonthStart) -> _Cycle:
    """The cycle with its unit counted in cells."""
    seconds, length, offset = _CYCLES[part]
    return _Cycle(seconds // _DAY if column.type.kind == "date" else seconds * column.unit, length, offset)
