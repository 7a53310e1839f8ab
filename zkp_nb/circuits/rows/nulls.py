"""Dropping the rows that have nulls."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import ClassVar, Final

from zkp_nb.circuits.expressions.columns import Names, get_columns
from zkp_nb.circuits.expressions.values import not_null_mask
from zkp_nb.circuits.gadgets.matching import not_null_bit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.programs.witness import vanishing_poly_inverses, words
from zkp_nb.circuits.rows.subsets import RowsStatement
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.util.arrays import np

_SINGLE: Final = 4
"""Nullable columns up to which each null companion is an operand of its own."""


@register
class DropNulls(RowsStatement):
    """The output is the rows of the input in which none of the columns is null, in any order.

    Attributes:
        subset: the columns that are looked at.
    """

    kind: ClassVar[str] = "drop-nulls"
    strength: ClassVar[int] = 28
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.OPEN
    reads_only_nulls = True
    row_local = True

    subset: Names

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        reduced = "" if self.columns is None else f", reduced to {listed(map(quoted, self.columns))}"
        one = len(self.subset) == 1
        complete = (
            f"{quoted(self.subset[0])} is not null"
            if one
            else f"none of {listed(map(quoted, self.subset))} is null"
        )
        return f"{output} is exactly the rows of {source} in which {complete}{reduced}, in any order."

    def compile(self, builder: Builder) -> None:
        columns, (output,) = self.rows(builder)
        source = builder.table(self.inputs[0])
        keep = _no_null_bit(builder, source, get_columns(source, self.subset))
        family = builder.family()
        left, right = builder.copies([columns, output], family.alpha)
        family.left(source, left, keep)
        family.right(output[0].source, right)


def _no_null_bit(builder: Builder, source: Source, columns: Sequence[SourceColumn]) -> Expr:
    """1 where none of the columns is null."""
    nullable = [column for column in columns if column.nullable]
    if len(nullable) <= _SINGLE:
        return not_null_bit(builder, nullable)
    companions = [column.cell("null") for column in nullable]
    keep = builder.bit(source, "complete", lambda: rows_complete(source, nullable))
    number = builder.operand("nulls", [(1, cell) for cell in companions])
    inverse = builder.aux(source, "inverse/nulls", lambda: _null_count_inverses(source, nullable))
    # One random combination shows that all flags are 0, since its challenge is drawn after they are fixed.
    powers = builder.powers(builder.challenge("nulls/beta"), len(companions))
    any_null = builder.operand("nulls", list(zip(powers, companions, strict=True)))
    builder.require(source, keep * any_null)
    builder.require(source, (1 - keep) * (number * inverse - 1))
    return keep


def _nulls_per_row(source: Source, columns: Sequence[SourceColumn]) -> Cells:
    total: Cells = np.zeros(source.extent.rows, np.int64)
    for column in columns:
        total += ~not_null_mask(column)
    return total


def rows_complete(source: Source, columns: Sequence[SourceColumn]) -> Mask:
    none: Mask = _nulls_per_row(source, columns) == 0
    return none


def _null_count_inverses(source: Source, columns: Sequence[SourceColumn]) -> Cells:
    return vanishing_poly_inverses(words(_nulls_per_row(source, columns)), True, [0])
