"""Running maximum and minimum within groups: `cummax` or `cummin` of `groupby(...)`.

For each row, a witness table holds the result of the previous row with the same key, passed along the key's
chain (`chains`). A row's result is the more extreme of that and its own value; for the first row of a key it
is its own value.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Annotated, ClassVar

from pydantic import Field

from zkp_nb.circuits.expressions.columns import Name, get_columns
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds
from zkp_nb.circuits.expressions.resolved import interval
from zkp_nb.circuits.gadgets.distinct import require_distinct_keys
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.gadgets.matching import not_null_bit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import SourceColumn, common_unit_factors
from zkp_nb.circuits.statement import Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.legacy.gadgets.chains import ChainPayload, Chains
from zkp_nb.legacy.witness import no_witness


@register
class ExtremeInGroups(Statement):
    """The rows of the input in the same order, with the greatest value of a column up to each row with the same key.

    Attributes:
        by: key columns; rows with a null in one of them belong to no group, and are null in the column.
        column: of the input, without nulls.
        into: of the output; all others are the input's.
        greatest: else the least.
        witnesses: a table with every key once, and one with what stands before each row.
    """

    kind: ClassVar[str] = "extreme-in-groups"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 2)
    row_order = RowOrder.READ

    by: Annotated[tuple[Name, ...], Field(min_length=1, max_length=4)]
    column: Name
    into: Name
    greatest: bool

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        which = "greatest" if self.greatest else "least"
        return (
            f"{output} has the rows of {source} in the same order, with {quoted(self.into)} = the {which} "
            f"{quoted(self.column)} up to this row, among rows of the same {listed(map(quoted, self.by))}; null where "
            "a key is."
        )

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        return {self.into: tables[self.inputs[0]][self.column]}

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self._each_once, self._by_row, self._further, self._in_order]

    def _each_once(self, builder: Builder) -> None:
        keys = builder.table(self.witnesses[0])
        require_distinct_keys(builder, keys, keys.columns)

    def _by_row(self, builder: Builder) -> None:
        """A row's result is its own value or the previous result. If its key is null, it has no result."""
        sides = _Sides(self, builder)
        output = sides.ours.source
        equations = Equations(builder, sides.theirs.source, output)
        equations.copy_unchanged({self.into})
        equations.close()
        there = not_null_bit(builder, sides.keys)
        builder.require(sides.theirs.source, builder.null(sides.theirs))
        builder.require(output, builder.null(sides.ours) - builder.negate(there))
        builder.require(output, there * (sides.above(sides.theirs) * sides.above(sides.before)))
        if any(key.nullable for key in sides.keys):
            equations = Equations(builder, sides.theirs.source, output)
            equations.require_null(sides.ours)
            equations.close(builder.negate(there))

    def _further(self, builder: Builder) -> None:
        """Neither the row's value nor the previous result is more extreme. The result equals one, so the distances
        are summed.
        """
        sides = _Sides(self, builder)
        low, high = interval(sides.theirs)
        above = sides.above(sides.theirs) + sides.above(sides.before)
        builder.nonnegative(
            sides.ours.source,
            above if self.greatest else 0 - above,
            (high - low).bit_length(),
            not_null_bit(builder, sides.keys),
        )

    def _in_order(self, builder: Builder) -> None:
        """Each row passes its result to the next row with its key. The first row's result is its own value."""
        sides, known = _Sides(self, builder), builder.table(self.witnesses[0])
        chains = Chains(sides.keys, forward=False)

        def told(alpha: Expr) -> ChainPayload:
            (value,) = builder.powers(alpha, 1)
            # What the last row says is for nobody to compare.
            last = builder.aux(known, "last", no_witness)
            return ChainPayload([(value, sides.ours.cell())], [(value, sides.before.cell())], value * last)

        named = chains.compile(builder, known, told)
        first = not_null_bit(builder, sides.keys) - named
        builder.require(sides.ours.source, first * sides.above(sides.theirs))


class _Sides:
    """The columns of the statement."""

    def __init__(self, statement: ExtremeInGroups, builder: Builder) -> None:
        self._builder = builder
        source, output, hidden = (
            builder.table(each) for each in (*statement.inputs, *statement.outputs, statement.witnesses[1])
        )
        self.keys = get_columns(output, statement.by)
        self.theirs, self.ours = source.column(statement.column), output.column(statement.into)
        (self.before, *others) = hidden.columns
        if statement.into in statement.by:
            raise StatementError("The output column cannot be one of the group keys.")
        if others or self.before.nullable or hidden.extent != output.extent:
            raise StatementError(
                "The witness table of the statement does not have the rows and columns that it needs."
            )
        if len({*common_unit_factors([self.ours, self.theirs, self.before])}) > 1:
            raise StatementError(
                f"Column {self.ours.name!r} has other digits than {self.theirs.name!r}.",
                todo="Change its type in a step of its own: cast.",
            )

    def above(self, column: SourceColumn) -> Expr:
        """How far each row's extreme is above a column."""
        above = self._builder.operand("above", [(1, self.ours.cell()), (-1, column.cell())])
        self._builder.set_values(above, no_witness)
        return above
