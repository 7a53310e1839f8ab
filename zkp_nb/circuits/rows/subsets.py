"""Row relations between tables: same rows, a subset of the rows, and a split into parts."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, ClassVar, Final

from pydantic import Field

from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.compare import Mask, hash_rows, selection_mask
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import Records, Statement, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import ColumnMissing, StatementError

MAX_SPLIT: Final = 6
"""The maximum number of parts of a split. `Folds` allows more."""

NOT_RANDOM: Final = "The assignment is not proven to be random"
SPLIT_LIMITS: Final = f"{NOT_RANDOM}, and duplicate rows can be in different parts."
"""The caveat in the sentence of every split."""


class RowsStatement(Statement):
    """A statement that compares whole rows.

    Attributes:
        columns: the compared columns, if the output lacks some of the input's; in the
            output's order.
    """

    columns: Annotated[tuple[str, ...], Field(min_length=1)] | None = None

    def rows(self, builder: Builder) -> tuple[list[SourceColumn], list[list[SourceColumn]]]:
        """The compared columns of the input and of each output.

        Raises:
            StatementError: the tables have other columns than the statement says.
        """
        (source,) = (builder.table(each) for each in self.inputs)
        outputs = [builder.table(each) for each in self.outputs]
        columns = compared_columns(source, outputs)
        if self.columns != columns:
            raise StatementError("The statement names other columns than its tables have.")
        names = outputs[0].names
        return [source.column(name) for name in names], [
            [out.column(name) for name in names] for out in outputs
        ]

    def kept_text(self) -> str:
        """For sentences: nothing, or which columns make up a row."""
        return "" if self.columns is None else f", reduced to {listed(map(quoted, self.columns))},"


def compared_columns(source: Source, outputs: Sequence[Source]) -> tuple[str, ...] | None:
    """The parameter `columns`: None where all tables have the same columns, in whatever order.

    Raises:
        StatementError: an output has a column that the input lacks, or not those of the other outputs.
    """
    names = outputs[0].names
    try:
        for name in names:
            source.column(name)
    except ColumnMissing as error:
        error.todo = (
            "Rows are compared by columns of the same names. Rename and add columns in a frame after this one, or "
            "leave the claim out: prove() finds several steps."
        )
        raise
    for output in outputs[1:]:
        if set(output.names) != set(names):
            raise StatementError(
                f"`{outputs[0].record.name}` and `{output.record.name}` do not have the same columns."
            )
    return None if set(names) == set(source.names) else names


@register
class SameRows(RowsStatement):
    """The output has the rows of the input, with the same multiplicities, in any order."""

    kind: ClassVar[str] = "same-rows"
    strength: ClassVar[int] = 20
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.OPEN
    commutes_with_rounding = True

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        return f"{output} has exactly the rows of {source}{self.kept_text()} in any order."

    def compile(self, builder: Builder) -> None:
        require_row_partition(builder, *self.rows(builder))


@register
class RowsOf(RowsStatement):
    """The output is a sub-multiset of the input's rows."""

    kind: ClassVar[str] = "rows-of"
    strength: ClassVar[int] = 40
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.OPEN
    commutes_with_rounding = True

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        return f"Every row of {output} is a row of {source}{self.kept_text()} used at most once."

    def freedoms(self, records: Records, names: Mapping[str, str]) -> Iterator[Freedom]:
        if records[self.outputs[0]].n_rows < records[self.inputs[0]].n_rows:
            output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
            why = f"Which rows of {source} are in {output} is not proven: the prover could pick them."
            yield Freedom(Cause.ROWS, why)

    def compile(self, builder: Builder) -> None:
        columns, (output,) = self.rows(builder)
        family = builder.family()
        left, right = builder.copies([columns, output], family.alpha)
        keep = builder.bit(columns[0].source, "keep", lambda: _selection(columns, output))
        family.left(columns[0].source, left, keep)
        family.right(output[0].source, right)


class Splitting(RowsStatement):
    """A statement that divides the rows of the input among its outputs in a way that the prover chooses."""

    def freedoms(self, records: Records, names: Mapping[str, str]) -> Iterator[Freedom]:
        source, parts = name_of(names, self.inputs[0]), listed(name_of(names, part) for part in self.outputs)
        why = f"How the rows of {source} are split into {parts} is not proven: the prover could pick them."
        yield Freedom(Cause.SPLIT, why)


@register
class Split(Splitting):
    """Each row of the input is in exactly one of the outputs."""

    kind: ClassVar[str] = "split"
    strength: ClassVar[int] = 30
    shape: ClassVar[tuple[int, int, int] | None] = (1, 2, MAX_SPLIT)
    row_order = RowOrder.OPEN
    commutes_with_rounding = True

    def sentence(self, names: Mapping[str, str]) -> str:
        parts = listed(name_of(names, each) for each in self.outputs)
        source = name_of(names, self.inputs[0])
        whole = f"{source}{self.kept_text()}"
        return (
            f"Each row of {whole} is in exactly one of {parts}, and they have no other rows. {SPLIT_LIMITS}"
        )

    def compile(self, builder: Builder) -> None:
        require_row_partition(builder, *self.rows(builder))


def require_row_partition(
    builder: Builder, columns: list[SourceColumn], outputs: list[list[SourceColumn]]
) -> None:
    """The rows of the input are those of the outputs together."""
    family = builder.family()
    left, *rights = builder.copies([columns, *outputs], family.alpha)
    family.left(columns[0].source, left)
    for output, right in zip(outputs, rights, strict=True):
        family.right(output[0].source, right)


def _selection(columns: list[SourceColumn], output: list[SourceColumn]) -> Mask:
    keep = selection_mask(*hash_rows([columns, output]))
    assert keep is not None
    return keep
