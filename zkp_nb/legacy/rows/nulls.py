"""Null handling: dropping rows that have nulls, or filling nulls with constants."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Any, ClassVar

from pydantic import Field

from zkp_nb.circuits.expressions.columns import Name, get_columns
from zkp_nb.circuits.expressions.resolved import parts_of
from zkp_nb.circuits.expressions.values import member_of
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.naming import safe_repr
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.sources import SourceColumn, common_unit_factors
from zkp_nb.circuits.statement import DocumentModel, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted


class Filled(DocumentModel):
    """A column, and the constant that replaces its nulls."""

    column: Name
    value: Any


@register
class FillNulls(Statement):
    """Row m of the output is row m of the input, with constants in place of the nulls of some columns.

    Attributes:
        filled: the columns, with their constants in the form of the output's types.
    """

    kind: ClassVar[str] = "fill-nulls"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT
    commutes_with_rounding = True

    filled: Annotated[tuple[Filled, ...], Field(min_length=1)]

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        values = listed(f"{safe_repr(each.value)} in {quoted(each.column)}" for each in self.filled)
        return f"{output} has the rows of {source} in the same order, with nulls replaced by {values}."

    def compile(self, builder: Builder) -> None:
        source, output = builder.table(self.inputs[0]), builder.table(self.outputs[0])
        equations = Equations(builder, source, output)
        names = [each.column for each in self.filled]
        for each, theirs in zip(self.filled, get_columns(source, names), strict=True):
            _fill(equations, builder, theirs, output.column(each.column), each.value)
        equations.copy_unchanged(names)
        equations.close()


def _fill(
    equations: Equations, builder: Builder, theirs: SourceColumn, ours: SourceColumn, value: object
) -> None:
    """out = x + c u, and u x = 0: what stands beside a null is no value."""
    member = member_of(value, ours)
    left, right = common_unit_factors([ours, theirs])
    null = builder.null(theirs)
    for part, cell in zip(ours.parts, parts_of(member), strict=True):
        if theirs.null is not None:
            builder.require(theirs.source, null * builder.column(theirs, part))
        terms = [(left, ours.cell(part)), (-right, theirs.cell(part))]
        equations.add([*terms, *([(-left * cell, theirs.null)] if theirs.null else [])])
    equations.require_not_null(ours)
