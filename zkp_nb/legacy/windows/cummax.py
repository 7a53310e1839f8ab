"""Running maximum and minimum: `cummax` and `cummin`.

Each row's result is the greater of its own value and the previous row's result.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import ClassVar

from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds
from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn, common_unit_factors
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import quoted
from zkp_nb.legacy.columns.one_column import OneColumn, keep_nulls
from zkp_nb.legacy.windows.shifting import meet
from zkp_nb.legacy.witness import no_witness


@register
class RunningExtreme(OneColumn):
    """The running maximum or minimum of a column; null where the row's own value is null.

    Attributes:
        greatest: else the least.
    """

    kind: ClassVar[str] = "running-extreme"
    row_order = RowOrder.READ

    greatest: bool

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        return {self.into: tables[self.inputs[0]][self.column]}

    def rule(self, names: Mapping[str, str]) -> str:
        column = quoted(self.column)
        which = "greatest" if self.greatest else "least"
        return f"the {which} {column} of all rows up to this one, null where {column} is"

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn]:
        theirs, ours = source.column(self.column), output.column(self.into)
        interval(theirs)
        common_unit_factors([ours, theirs])
        return theirs, ours

    def tasks(self, builder: Builder) -> Sequence[Task]:
        theirs, _ = self._sides(builder)
        return [self._kept, self._so_far, *([self._not_beyond] if theirs.nullable else [])]

    def _sides(self, builder: Builder) -> tuple[SourceColumn, SourceColumn]:
        return self.sides(*(builder.table(each) for each in (*self.inputs, *self.outputs)))

    def _kept(self, builder: Builder) -> None:
        """All other columns stay, and so do nulls."""
        theirs, ours = self._sides(builder)
        equations = Equations(builder, theirs.source, ours.source)
        equations.copy_unchanged({self.into})
        keep_nulls(builder, theirs, ours)
        equations.close()

    def _so_far(self, builder: Builder) -> None:
        """Each row's result is its own value or the previous result, and its distance from the other is
        non-negative.
        """
        theirs, ours = self._sides(builder)
        source, sign = theirs.source, 1 if self.greatest else -1
        # No value is further from the extreme: a null counts as it, and so does what is before the first row.
        neutral = _neutral(theirs, greatest=self.greatest)
        left, right = common_unit_factors([ours, theirs])
        factor = builder.constant(left) if right == 1 else left * builder.inverse(builder.constant(right))
        if theirs.nullable:
            x, null = builder.value(theirs)
            found = builder.aux(source, "so far", no_witness)
            above = (found - x - null * neutral) * sign
            builder.require(source, builder.negate(null) * (builder.column(ours) * left - found * right))
        else:
            found = builder.column(ours) * factor
            above = builder.operand("above", [(factor * sign, ours.cell()), (-sign, theirs.cell())])
        low, high = interval(theirs)
        far = builder.number(source, (high - low).bit_length(), 1, no_witness)
        builder.require(source, above * (far - above))
        before = found - (far - above) * sign
        # Without nulls the first row has its own value, and nothing stands for none.
        builder.require(source, builder.first(source, 1) * (before - neutral if theirs.nullable else above))
        if source.extent.rows > 1:
            meet(builder, source, found, before, 1)

    def _not_beyond(self, builder: Builder) -> None:
        """No value is further from the extreme than what stands for none: a cell that is not of its type could be."""
        theirs, _ = self._sides(builder)
        x, null = builder.value(theirs)
        low, high = interval(theirs)
        neutral = _neutral(theirs, greatest=self.greatest)
        beyond = x - neutral if self.greatest else neutral - x
        builder.nonnegative(theirs.source, beyond, (high - low).bit_length(), builder.negate(null))


def _neutral(column: SourceColumn, *, greatest: bool) -> int:
    return interval(column)[0 if greatest else 1]
