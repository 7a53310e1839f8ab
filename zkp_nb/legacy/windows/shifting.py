"""Window functions over a whole table: shifts, differences, running and rolling sums, and fills from
neighbouring rows.

Rows are compared together with their row numbers, so a value of row m meets one of row m + k. A running sum
is the previous row's result plus the row's own value; a rolling sum is the difference of two running sums.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Annotated, ClassVar, Self

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import check_numeric
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.sources import Source, SourceColumn, common_unit_factors
from zkp_nb.circuits.rows.concat import row_position_term
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import count_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.legacy.columns.one_column import OneColumn
from zkp_nb.legacy.witness import no_witness

MAX_PERIODS = 2**24


@register
class Shift(OneColumn):
    """The value of the row `periods` before (after, where negative); null where there is no such row.

    Attributes:
        periods: how many rows, not 0.
        difference: the row's own value minus that one, in place of that one.
    """

    kind: ClassVar[str] = "shift"
    row_order = RowOrder.READ

    periods: Annotated[int, Field(ge=-MAX_PERIODS, le=MAX_PERIODS)]
    difference: bool

    @model_validator(mode="after")
    def _shifts(self) -> Self:
        if self.periods == 0:
            raise StatementError("A shift by 0 rows cannot be proven.")
        return self

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        value = tables[self.inputs[0]][self.column]
        return {self.into: value + value if self.difference else value}

    def rule(self, names: Mapping[str, str]) -> str:
        rows = count_of(abs(self.periods), "row")
        other = f"{quoted(self.column)} of {rows} {'before' if self.periods > 0 else 'after'}"
        return f"{quoted(self.column)} minus {other}" if self.difference else other

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn]:
        theirs, ours = source.column(self.column), output.column(self.into)
        if self.difference:
            theirs = as_lengths(theirs)
        if abs(self.periods) >= source.extent.rows:
            raise StatementError(
                f"`{source.record.name}` has {count_of(source.extent.rows, 'row')}, too few to be shifted that far."
            )
        if not ours.nullable:
            raise StatementError(
                f"Column {ours.name!r} is not nullable, but rows with no row to take a value from must be null."
            )
        if self.difference:
            whole(theirs)
        common_unit_factors([ours, theirs], 1 + self.difference)
        return theirs, ours

    def follow(self, builder: Builder, theirs: SourceColumn, ours: SourceColumn) -> None:
        family = builder.family()
        value, other = builder.fingerprints([[ours], [theirs]], family.alpha)
        powers = builder.powers(family.alpha, len(ours.parts) + 1)
        rows, far = theirs.source.extent.rows, abs(self.periods)
        if self.periods > 0:
            there = builder.negate(builder.first(ours.source, far))
            taken, before, after = builder.first(theirs.source, rows - far), 0, far
        else:
            there = builder.first(ours.source, rows - far)
            taken, before, after = builder.negate(builder.first(theirs.source, far)), far, 0
        left = value
        if self.difference:
            # d = x - x': both sides in x', of which the companion is 0.
            units = common_unit_factors([ours, theirs])
            left = builder.column(theirs) * units[1] - builder.column(ours) * units[0]
            builder.require(ours.source, there * builder.null(ours))
        family.left(ours.source, left + row_position_term(builder, ours.source, before), there)
        family.right(theirs.source, other + row_position_term(builder, theirs.source, after), taken)
        # Elsewhere it is null, and its cells 0.
        builder.require(ours.source, builder.negate(there) * (value - powers[-1]))


@register
class RunningSum(OneColumn):
    """The sum of the row's own value and those of rows before.

    Attributes:
        window: of that many rows; None is of all from the first on.
        whole: rows with fewer before them are null, as by default in pandas; else they have the sum of what there is.
    """

    kind: ClassVar[str] = "running-sum"
    row_order = RowOrder.READ

    window: Annotated[int, Field(ge=1, le=MAX_PERIODS)] | None
    whole: bool

    @model_validator(mode="after")
    def _of_a_window(self) -> Self:
        if self.window is None and self.whole:
            raise StatementError("Complete windows are required, but no window size is given.")
        return self

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source = tables[self.inputs[0]]
        return {self.into: source[self.column].sum_over(source.rows)}

    def rule(self, names: Mapping[str, str]) -> str:
        column = quoted(self.column)
        if self.window is None:
            return f"the sum of {column} of all rows up to this one"
        last = f"the sum of {column} of the last {count_of(self.window, 'row')}"
        return f"{last}, null where there are fewer" if self.whole else f"{last}, or of as many as there are"

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn]:
        theirs, ours = as_counted(source.column(self.column)), output.column(self.into)
        whole(theirs)
        whole(ours, nulls=True)
        if self.whole and not ours.nullable:
            raise StatementError(
                f"Column {ours.name!r} is not nullable, but the sums of incomplete windows must be null."
            )
        common_unit_factors([ours, theirs], source.extent.rows)
        if self.window is not None and self.window > source.extent.rows:
            raise StatementError(
                f"`{source.record.name}` has {count_of(source.extent.rows, 'row')}, fewer than the window."
            )
        return theirs, ours

    def follow(self, builder: Builder, theirs: SourceColumn, ours: SourceColumn) -> None:
        source, rows = theirs.source, theirs.source.extent.rows
        left, right = common_unit_factors([ours, theirs])
        x, total = builder.column(theirs) * right, builder.column(ours) * left
        running = total
        if self.window is not None:
            running = builder.aux(source, "running", no_witness)
        builder.require(source, builder.first(source, 1) * (running - x))
        if rows > 1:
            meet(builder, source, running, running - x, 1)
        if self.window is None:
            self._never_null(builder, ours)
            return
        window, gap = self.window, self.window - 1 if self.whole else 0
        if window < rows:
            meet(builder, source, running, running - total, window)
        missing = builder.first(source, gap)
        builder.require(source, (builder.first(source, window) - missing) * (total - running))
        if gap:
            builder.require(source, builder.column(ours, "null") - missing)
            builder.require(source, missing * total)
        else:
            self._never_null(builder, ours)

    @staticmethod
    def _never_null(builder: Builder, ours: SourceColumn) -> None:
        if ours.nullable:
            builder.require(ours.source, builder.column(ours, "null"))


@register
class FillAlong(OneColumn):
    """The row's own value; where that is null, the last one before it, or the next one after it.

    Attributes:
        forward: values go on to the rows after them; else to those before. Where there is none to come, it stays null.
    """

    kind: ClassVar[str] = "fill-along"
    row_order = RowOrder.READ
    commutes_with_rounding = True

    forward: bool

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        return {self.into: tables[self.inputs[0]][self.column]}

    def rule(self, names: Mapping[str, str]) -> str:
        other = "last one before" if self.forward else "next one after"
        return f"{quoted(self.column)}, or where that is null the {other} it"

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn]:
        theirs, ours = source.column(self.column), output.column(self.into)
        if not theirs.nullable:
            raise StatementError(f"Column {theirs.name!r} has no nulls to fill.")
        common_unit_factors([ours, theirs])
        return theirs, ours

    def follow(self, builder: Builder, theirs: SourceColumn, ours: SourceColumn) -> None:
        source, rows = ours.source, ours.source.extent.rows
        family = builder.family()
        value, own = builder.fingerprints([[ours], [theirs]], family.alpha)
        powers = builder.powers(family.alpha, len(ours.parts) + 1)
        null = builder.null(theirs)
        builder.require(source, builder.negate(null) * (value - own))
        # The row that has no neighbour to take a value from.
        end = builder.first(source, 1) if self.forward else builder.negate(builder.first(source, rows - 1))
        builder.require(source, builder.both(null, end) * (value - powers[-1]))
        # Any other null row holds what its neighbour does, which may have taken it from the next one.
        given = builder.bit(source, "given", no_witness)
        taken = builder.both(null, builder.negate(end))
        family.left(source, value + row_position_term(builder, source, int(not self.forward)), taken)
        family.right(source, value + row_position_term(builder, source, int(self.forward)), given)


def meet(builder: Builder, source: Source, before: Expr, after: Expr, far: int) -> None:
    """`after` of each row is `before` of the row that far before it."""
    family = builder.family()
    rows = source.extent.rows
    family.left(source, before + row_position_term(builder, source, far), builder.first(source, rows - far))
    family.right(
        source, after + row_position_term(builder, source, 0), builder.negate(builder.first(source, far))
    )


def as_lengths(column: SourceColumn) -> SourceColumn:
    """Times as offsets from the earliest time, so that their differences are durations."""
    if column.type.kind != "timestamp":
        return column
    return replace(column, type=ColumnType("duration", unit=column.type.unit))


def as_counted(column: SourceColumn) -> SourceColumn:
    """Flags as the numbers 0 and 1, so that their sum says how many are true."""
    return replace(column, type=ColumnType.integer(8)) if column.type.kind == "bool" else column


def whole(column: SourceColumn, *, nulls: bool = False) -> None:
    """Refuses a column that has no sums, or nulls."""
    check_numeric(column)
    if column.type.kind == "bool":
        raise StatementError(f"Column {column.name!r} is bool.", todo="Make it a number first.")
    if column.nullable and not nulls:
        raise StatementError(
            f"Column {column.name!r} has nulls, or can have them.",
            todo="Fill them in a step before, or declare the column without nulls.",
        )
