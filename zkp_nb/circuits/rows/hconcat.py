"""Horizontal concatenation of tables of equal length: `pd.concat([a, b], axis=1)`, `a.join(b)` with
default indexes, `a["x"] = b["x"]`.
"""

from __future__ import annotations

from collections.abc import Collection, Container, Mapping
from itertools import groupby
from typing import Annotated, ClassVar, Self

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.rows.concat import FromSeveral
from zkp_nb.circuits.statement import DocumentModel, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, renaming_text
from zkp_nb.errors import StatementError


class Taken(DocumentModel):
    """An output column, and the input column that it copies; inputs are numbered from 0."""

    input: Annotated[int, Field(ge=0)]
    column: Name
    into: Name

    def __str__(self) -> str:
        return renaming_text(self.into, self.column)


@register
class SideBySide(FromSeveral):
    """Row m of the output has columns of row m of each input.

    Attributes:
        columns: every column of the output, in its order.
    """

    kind: ClassVar[str] = "side-by-side"
    strength: ClassVar[int] = 14
    row_order = RowOrder.ALIGNED

    columns: tuple[Taken, ...]

    @model_validator(mode="after")
    def _check_inputs(self) -> Self:
        if {each.input for each in self.columns} != {*range(len(self.inputs))}:
            raise StatementError(
                "An input contributes no column to the output, or a column comes from a table that is not an input."
            )
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        output, sources = name_of(names, self.outputs[0]), [name_of(names, each) for each in self.inputs]
        columns = (
            f"{listed(map(str, some))} of {sources[at]}"
            for at, some in groupby(self.columns, lambda taken: taken.input)
        )
        return (
            f"{output} has the rows of {listed(sources)} side by side, in the same order, with the columns "
            f"{'; '.join(columns)}."
        )

    def used_columns(self, exact: Container[str]) -> Collection[str]:
        return {each.column for each in self.columns if each.into in exact}

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        return {each.into: tables[self.inputs[each.input]][each.column] for each in self.columns}

    def compile(self, builder: Builder) -> None:
        output = builder.table(self.outputs[0])
        if output.names != tuple(each.into for each in self.columns):
            raise StatementError("The statement names other columns than its output has.")
        sides = [Equations(builder, builder.table(each), output) for each in self.inputs]
        for ours, taken in zip(output.columns, self.columns, strict=True):
            sides[0].equal(ours, sides[taken.input].source.column(taken.column))
        sides[0].close()
