"""Absolute values: `df.error.abs()`.

`|x|` is the only non-negative number with the same square as `x`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar

from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds
from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.sources import Source, SourceColumn, common_unit_factors
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import StatementError
from zkp_nb.legacy.columns.one_column import OneColumn, keep_nulls

_KINDS = ("int", "decimal", "duration")


@register
class Abs(OneColumn):
    """The absolute value of a number; nulls stay null."""

    kind: ClassVar[str] = "magnitude"
    row_order = RowOrder.KEPT

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        return {self.into: tables[self.inputs[0]][self.column]}

    def rule(self, names: Mapping[str, str]) -> str:
        return f"abs({quoted(self.column)})"

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn]:
        theirs, ours = source.column(self.column), output.column(self.into)
        for column in (theirs, ours):
            if column.type.kind not in _KINDS:
                raise StatementError(
                    f"Column {column.name!r} is {column.type.describe()}, and has no sign.",
                    todo=column.exactness_advice()
                    if column.type.kind == "float64"
                    else "Name a column of numbers.",
                )
        return theirs, ours

    def follow(self, builder: Builder, theirs: SourceColumn, ours: SourceColumn) -> None:
        source, (front, back) = theirs.source, common_unit_factors([theirs, ours])
        x, null = builder.value(theirs)
        keep_nulls(builder, theirs, ours)
        y = builder.column(ours)
        builder.require(source, (front * x - back * y) * (front * x + back * y))
        builder.nonnegative(source, y, interval(ours)[1].bit_length(), builder.negate(null))
