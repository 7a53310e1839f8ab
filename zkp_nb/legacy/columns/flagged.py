"""A boolean column that holds the value of a predicate: `df["late"] = df.landed > df.planned`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import ClassVar

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.formula import Predicate, columns_of, predicate_text
from zkp_nb.circuits.expressions.polynomials import comparison_bound
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds
from zkp_nb.circuits.expressions.resolved import Tree
from zkp_nb.circuits.gadgets.bits import Bits, any_null
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.gadgets.predicate_witness import predicate_tasks
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import Statement, register
from zkp_nb.circuits.traits import Nulls, RowOrder
from zkp_nb.circuits.wording import name_of, quoted
from zkp_nb.errors import StatementError


@register
class Flagged(Statement):
    """The rows of the input in the same order, with a column that is true, or 1, where a predicate holds.

    Attributes:
        into: the column; all others are the input's.
        predicate: its constants in the form of their columns' types.
        unknown: null where a column that the predicate asks is null; else it says what the predicate is there.
        witnesses: none, or one table of bits, as of a filter.
    """

    kind: ClassVar[str] = "flagged"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT
    null_rule = Nulls.FALSE

    into: Name
    predicate: Predicate
    unknown: bool

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        unknown = ", null where one of these is" if self.unknown else ""
        return (
            f"{output} has the rows of {source} in the same order, with {quoted(self.into)} = whether "
            f"{predicate_text(self.predicate)}{unknown}."
        )

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        source, output = (tables[each] for each in (*self.inputs, *self.outputs))
        return {self.into: output[self.into], None: comparison_bound([self.predicate], source)}

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return predicate_tasks(builder, self, [self.predicate], self._written)

    def _written(self, builder: Builder, bits: Bits, tree: Tree) -> None:
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        ours = flag_column(output, self.into, nulls=self.unknown)
        equations = Equations(builder, source, output)
        equations.copy_unchanged({self.into})
        bit = bits.of(tree)
        if self.unknown:
            missing = any_null(builder, asked(source, self.predicate))
            builder.require(output, builder.column(ours, "null") - missing)
            bit = builder.both(bit, builder.negate(missing))
        else:
            equations.require_not_null(ours)
        equations.close()
        builder.require(output, builder.column(ours) - bit)


def flag_column(output: Source, name: str, *, nulls: bool) -> SourceColumn:
    """The column, if it can hold them."""
    column = output.column(name)
    if column.type.kind not in ("bool", "int"):
        raise StatementError(
            f"Column {name!r} is {column.type.describe()}, and not true or false.",
            todo=f"Make it one: df[{name!r}].astype(bool).",
        )
    if nulls and not column.nullable:
        raise StatementError(f"Column {name!r} is not nullable, but its condition can be null.")
    return column


def asked(source: Source, predicate: Predicate) -> list[SourceColumn]:
    """The columns that a predicate names, once each."""
    return [source.column(name) for name in dict.fromkeys(columns_of(predicate))]
