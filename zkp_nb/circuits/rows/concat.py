"""Concatenated tables, and tables with appended rows.

If order is claimed, the row number, counted across the tables, is part of a row's fingerprint. So tables of
different depth can be compared, although their cells are at different positions.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import product
from typing import Annotated, ClassVar, Self

from pydantic import Field, model_validator

from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import Records, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError

MAX_TABLES = 8
"""The maximum number of tables that one proof concatenates."""


class Together(Statement):
    """A statement about an output made of whole rows of its inputs.

    Attributes:
        columns: the output's, in its order, where an input has more; else None.
    """

    columns: Annotated[tuple[str, ...], Field(min_length=1)] | None = None

    def tables(self, builder: Builder) -> tuple[list[list[SourceColumn]], list[SourceColumn]]:
        """The compared columns of each input, and of the output.

        Raises:
            StatementError: the tables have other columns than the statement says.
        """
        sources, output = [builder.table(each) for each in self.inputs], builder.table(self.outputs[0])
        if self.columns != column_subset(sources, output.names):
            raise StatementError("The statement names other columns than its tables have.")
        return [same_named_columns(source, output) for source in sources], list(output.columns)

    def kept_text(self) -> str:
        """For sentences: nothing, or which columns make up a row."""
        return "" if self.columns is None else f", reduced to {listed(map(quoted, self.columns))}"


def same_named_columns(source: Source, output: Source) -> list[SourceColumn]:
    """The input's columns that have the names of the output's, in the output's order."""
    return [source.column(name) for name in output.names]


def column_subset(sources: Sequence[Source], names: Sequence[str]) -> tuple[str, ...] | None:
    """The value of `columns` for an output with these column names: None if no input has other columns.

    Raises:
        StatementError: an input lacks one of them.
    """
    for source, name in product(sources, names):
        source.column(name)
    return None if all(len(source.names) == len(names) for source in sources) else tuple(names)


class FromSeveral(Statement):
    """A statement about one output that was made of 2 to 8 inputs."""

    shape: ClassVar[tuple[int, int, int] | None] = None

    @model_validator(mode="after")
    def _check_tables(self) -> Self:
        if not 2 <= len(self.inputs) <= MAX_TABLES or len(self.outputs) != 1 or self.witnesses:
            raise StatementError(f"A statement of kind {self.kind!r} names the wrong number of datasets.")
        return self


class Several(FromSeveral, Together):
    """A statement about an output that has the rows of its inputs."""

    strength: ClassVar[int] = 15


def check_rows(sources: Sequence[Source], output: Source) -> None:
    """Rejects an output whose row count is not the sum of the inputs' row counts."""
    if sum(source.extent.rows for source in sources) != output.extent.rows:
        raise StatementError("The output does not have as many rows as the inputs together.")


@register
class Concat(Several):
    """The output has the rows of all inputs, with the same multiplicities.

    Attributes:
        ordered: the rows of the first input come first, in their order, then those of the second, and so on.
    """

    kind: ClassVar[str] = "concat"
    row_order = RowOrder.STACKED
    commutes_with_rounding = True

    ordered: bool

    def sentence(self, names: Mapping[str, str]) -> str:
        output, sources = name_of(names, self.outputs[0]), [name_of(names, each) for each in self.inputs]
        if self.ordered:
            parts = ", then those of ".join(sources)
            return f"{output} has the rows of {parts}{self.kept_text()}, in the same order."
        return f"{output} has exactly the rows of {listed(sources)} together{self.kept_text()}, in any order."

    def compile(self, builder: Builder) -> None:
        inputs, output = self.tables(builder)
        check_rows([columns[0].source for columns in inputs], output[0].source)
        family = builder.family()
        *lefts, right = builder.copies([*inputs, output], family.alpha)
        before = 0
        for columns, value in zip(inputs, lefts, strict=True):
            source = columns[0].source
            family.left(source, self._tag_row(builder, source, value, before))
            before += source.extent.rows
        family.right(output[0].source, self._tag_row(builder, output[0].source, right, 0))

    def _tag_row(self, builder: Builder, source: Source, value: Expr, before: int) -> Expr:
        return value + row_position_term(builder, source, before) if self.ordered else value


@register
class Append(Together):
    """The output begins with the rows of the input in their order; what follows is new."""

    kind: ClassVar[str] = "append"
    strength: ClassVar[int] = 35
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.KEPT
    commutes_with_rounding = True

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        return (
            f"{output} begins with the rows of {source}{self.kept_text()}, in the same order; "
            "rows were only appended, and nothing is proven about them."
        )

    @property
    def may_add_rows(self) -> bool:
        return True

    def freedoms(self, records: Records, names: Mapping[str, str]) -> Iterator[Freedom]:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        yield Freedom(Cause.ROWS, f"{output} may have rows that did not come from {source}.")

    def compile(self, builder: Builder) -> None:
        (old,), new = self.tables(builder)
        before, after = old[0].source, new[0].source
        if before.extent.rows > after.extent.rows:
            raise StatementError("The output has fewer rows than the input.")
        family = builder.family()
        left, right = builder.copies([old, new], family.alpha)
        family.left(before, left + row_position_term(builder, before, 0))
        family.right(
            after, right + row_position_term(builder, after, 0), builder.first(after, before.extent.rows)
        )


def row_position_term(builder: Builder, source: Source, before: int) -> Expr:
    """The term that adds a row's position to its fingerprint: delta * (index + before)."""
    return builder.challenge("order/delta") * (builder.index(source) + before)
