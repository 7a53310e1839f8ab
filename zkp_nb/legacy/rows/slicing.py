"""A contiguous slice of a table's rows, in order, as in `df.head(10)`."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, ClassVar

from pydantic import Field

from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.rows.concat import Together, row_position_term
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import count_of, name_of
from zkp_nb.errors import StatementError


@register
class Slice(Together):
    """The output is exactly a contiguous range of the input's rows, in order.

    Attributes:
        start: the number of the first of these rows, from 0.
        end: the number of the first row behind them.
    """

    kind: ClassVar[str] = "slice"
    strength: ClassVar[int] = 25
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.READ

    start: Annotated[int, Field(ge=0)]
    end: Annotated[int, Field(ge=1)]

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        if self.end - self.start == 1:
            which = f"row {self.end:,}"
        else:
            which = (
                f"the first {self.end:,} rows"
                if not self.start
                else f"rows {self.start + 1:,} to {self.end:,}"
            )
        return (
            f"{output} is {which} of {source}{self.kept_text()}, in the same order (any "
            f"{count_of(self.end - self.start, 'row')}, unless the order of {source} is proven or was fixed first)."
        )

    def compile(self, builder: Builder) -> None:
        (whole,), piece = self.tables(builder)
        source, output = whole[0].source, piece[0].source
        if self.end > source.extent.rows or self.end - self.start != output.extent.rows:
            raise StatementError("The output does not have as many rows as the piece of the input.")
        family = builder.family()
        left, right = builder.copies([whole, piece], family.alpha)
        there = builder.both(
            builder.first(source, self.end), builder.negate(builder.first(source, self.start))
        )
        family.left(source, left + row_position_term(builder, source, 0), there)
        family.right(output, right + row_position_term(builder, output, self.start))
