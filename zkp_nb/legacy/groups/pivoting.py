"""Pivot tables: one row for each key, one column for each value of another column, and aggregates in the
cells.

A witness table has the parent's rows and the pivot's columns: in each row the amount is in the column of the
row's value, and the other columns are 0. Grouping it by the key gives the pivot table.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Annotated, ClassVar

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name, get_columns
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, ValueBound
from zkp_nb.circuits.expressions.resolved import MAX_MEMBERS
from zkp_nb.circuits.expressions.values import member_of
from zkp_nb.circuits.gadgets.distinct import require_distinct_keys
from zkp_nb.circuits.gadgets.matching import not_null_bit
from zkp_nb.circuits.groups.cells import Across, Function, pivot_unit_factors
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.circuits.statement import Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted, value_text
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.legacy.columns.one_hot import text_number, text_value
from zkp_nb.legacy.witness import no_witness


@register
class Pivot(Statement):
    """The output has one row for each key, and an aggregate for each value of another column.

    Attributes:
        by: key columns, of the same names in both tables.
        across: the column whose values became columns. Rows with a null in it, or in the key, are left out.
        function: `sum` of a column, `count` of its values that are not null, or `size`, the number of rows.
        column: None for `size`.
        cells: the other columns of the output, 1 to 12. There are no other values.
    """

    kind: ClassVar[str] = "pivot"
    strength: ClassVar[int] = 24
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.OPEN

    by: Annotated[tuple[Name, ...], Field(min_length=1, max_length=4)]
    across: Name
    function: Function
    column: Name | None
    cells: Annotated[tuple[Across, ...], Field(min_length=1, max_length=MAX_MEMBERS)]

    @model_validator(mode="after")
    def _formed(self) -> Pivot:
        if (self.column is None) != (self.function == "size") or len(self.witnesses) != 1:
            raise StatementError(
                "A pivot table must sum a column or count rows, and needs exactly one witness table."
            )
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        what = (
            "the number of rows" if self.column is None else f"the {self.function} of {quoted(self.column)}"
        )
        cells = listed(
            quoted(each.into) + ("" if each.into == str(each.value) else f" for {value_text(each.value)}")
            for each in self.cells
        )
        return (
            f"{output} has one row for each {listed(map(quoted, self.by))} of {source} that is not null and has a "
            f"{quoted(self.across)}, with {what} for each {quoted(self.across)}: {cells}; there are no others, nulls "
            "aside."
        )

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source = tables[self.inputs[0]]
        added = self.column is not None and self.function == "sum"
        total = source[str(self.column)].sum_over(source.rows) if added else ValueBound(source.rows)
        return {each.into: total for each in self.cells}

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self._distinct, self._spread, self._totals]

    def _distinct(self, builder: Builder) -> None:
        keys = _Sides(self, builder).keys
        require_distinct_keys(builder, keys[0].source, keys)
        for column in keys:
            builder.require(column.source, builder.null(column))

    def _spread(self, builder: Builder) -> None:
        """In each row the witness table has the amount in the column of the row's value, and 0 in the others."""
        sides = _Sides(self, builder)
        powers = builder.powers(builder.challenge("pivot/omega"), len(sides.hidden))
        terms = [(power, column.cell()) for power, column in zip(powers, sides.hidden, strict=True)]
        spread, amount = builder.operand("spread", terms), sides.amount(builder)
        value, tie = text_value(builder, sides.across), builder.challenge("pivot/epsilon")
        there = builder.negate(builder.null(sides.across))
        product = there
        for power, member in zip(powers, sides.members, strict=True):
            product = product * (value - text_number(builder, member) + tie * (spread - power * amount))
        builder.require(sides.across.source, product)
        # A row without a value is left out, whatever it has here.

    def _totals(self, builder: Builder) -> None:
        sides = _Sides(self, builder)
        source, output = sides.across.source, sides.keys[0].source
        family = builder.family()
        theirs, ours = builder.fingerprints([sides.by, sides.keys], family.alpha)
        rows = builder.aux(output, "rows", no_witness)
        inverse = builder.aux(output, "inverse/rows", no_witness)
        builder.require(output, rows * inverse - 1)
        powers = builder.powers(builder.challenge("group/delta"), 1 + len(sides.hidden))[1:]
        amounts = [
            (power * unit, column.cell())
            for power, column, (unit, _) in zip(powers, sides.hidden, sides.units, strict=True)
        ]
        totals = [
            (power * unit, column.cell())
            for power, column, (_, unit) in zip(powers, sides.totals, sides.units, strict=True)
        ]
        there = not_null_bit(builder, [*sides.by, sides.across])
        family.tally(source, theirs, there * (1 + builder.operand("amounts", amounts)), left=True)
        family.tally(output, ours, rows + builder.operand("totals", totals), left=False)


class _Sides:
    """The tables of a pivot, column by column."""

    def __init__(self, statement: Pivot, builder: Builder) -> None:
        source, output = (builder.table(each) for each in (*statement.inputs, *statement.outputs))
        hidden = builder.table(statement.witnesses[0])
        names = [*statement.by, *(each.into for each in statement.cells)]
        if sorted(names) != sorted(output.names):
            raise StatementError("The statement does not say of each column of its output what it holds.")
        self.by = get_columns(source, statement.by)
        self.keys = get_columns(output, statement.by)
        self.across = source.column(statement.across)
        self.column = None if statement.column is None else source.column(statement.column)
        self.function = statement.function
        self.totals = [output.column(each.into) for each in statement.cells]
        self.members = [member_of(each.value, self.across) for each in statement.cells]
        self.units = [pivot_unit_factors(self.function, self.column, total) for total in self.totals]
        self.hidden = list(hidden.columns)
        if len(set(self.members)) != len(self.members):
            raise StatementError("A value is named twice.")
        if hidden.extent != source.extent or len(self.hidden) != len(self.totals):
            raise StatementError(
                "The witness table of the statement does not have the rows and columns that it needs."
            )
        for column in self.hidden:
            if column.nullable or column.type != hidden_type(self.function, self.column):
                raise StatementError("The witness table of the statement has columns of another type.")

    def amount(self, builder: Builder) -> Expr:
        """What a row adds to its column."""
        if self.column is None:
            return builder.constant(1)
        if self.function == "count":
            return builder.negate(builder.null(self.column))
        return builder.value(self.column)[0]


def hidden_type(function: Function, column: SourceColumn | None) -> ColumnType:
    return ColumnType("bool") if function != "sum" or column is None else column.type
