"""Operations that select rows."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated, ClassVar

from pydantic import Field

from zkp_nb.circuits.operations.building import numbered, selected
from zkp_nb.circuits.operations.operation import Operation, register
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.rows.concat import reduced
from zkp_nb.circuits.wording import listed, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.operators import Plan, Sort, SortKey


class Together(Operation):
    """An operation whose output is made of whole rows of its inputs.

    Attributes:
        columns: those of the output, in its order, if an input has more; otherwise None.
    """

    columns: Annotated[tuple[str, ...], Field(min_length=1)] | None = None

    def kept(self, inputs: Sequence[Source], output: Source) -> tuple[str, ...]:
        """The columns of the output. Raises `StatementError` unless they are those that the operation names."""
        if self.columns != reduced(inputs, output.names):
            raise StatementError("The statement names other columns than its tables have.")
        return output.names

    def of_columns(self) -> str:
        """For sentences: nothing, or which columns make up a row."""
        return "" if self.columns is None else f", reduced to {listed(map(quoted, self.columns))}"


@register
class Slice(Together):
    """A contiguous range of the input's rows, in order.

    Attributes:
        start: the position of the first of these rows, from 0.
        end: the position after the last.
    """

    kind: ClassVar[str] = "slice"
    strength: ClassVar[int] = 25

    start: Annotated[int, Field(ge=0)]
    end: Annotated[int, Field(ge=1)]

    def plan(self, inputs: Sequence[Source], output: Source) -> Plan:
        if not self.start < self.end <= inputs[0].extent.rows:
            raise StatementError("The slice is not a range of rows of the input.")
        rows, position = numbered(inputs[0])
        piece = Sort(
            input=rows, keys=(SortKey(expr=position),), limit=self.end - self.start, offset=self.start
        )
        return selected(piece, self.kept(inputs, output))

    def sentence(self, inputs: Sequence[str], output: str) -> str:
        if self.end - self.start == 1:
            which = f"row {self.end:,}"
        elif self.start:
            which = f"rows {self.start + 1:,} to {self.end:,}"
        else:
            which = f"the first {self.end:,} rows"
        return f"{output} is {which} of {inputs[0]}{self.of_columns()}, in the same order."
