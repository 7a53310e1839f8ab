"""The common part of statements that calculate one output column from one input column."""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import name_of, quoted


class OneColumn(Statement):
    """A column of the output that follows from one of the input; all other columns are carried.

    Attributes:
        column: of the input.
        into: of the output.
    """

    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)

    column: Name
    into: Name

    def rule(self, names: Mapping[str, str]) -> str:
        """What the column is."""
        raise NotImplementedError

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        return f"{output} has the rows of {source} in the same order, with {quoted(self.into)} = {self.rule(names)}."

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn]:
        """Both columns.

        Raises:
            StatementError: they do not fit the statement.
        """
        raise NotImplementedError

    def compile(self, builder: Builder) -> None:
        source, output = (builder.table(each) for each in (*self.inputs, *self.outputs))
        theirs, ours = self.sides(source, output)
        equations = Equations(builder, source, output)
        equations.copy_unchanged({self.into})
        self.follow(builder, theirs, ours)
        equations.close()

    def follow(self, builder: Builder, theirs: SourceColumn, ours: SourceColumn) -> None:
        """Says what the column is to the builder."""
        raise NotImplementedError


def keep_nulls(builder: Builder, theirs: SourceColumn, ours: SourceColumn) -> None:
    """The output's column is null where the input's is, and its cells are 0 there."""
    if theirs.nullable or ours.nullable:
        null = builder.null(theirs)
        builder.require(theirs.source, builder.null(ours) - null)
        builder.require(theirs.source, null * builder.column(ours))
