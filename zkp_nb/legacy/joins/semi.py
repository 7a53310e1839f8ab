"""Rows chosen by whether another table has their key."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Annotated, ClassVar

from pydantic import Field

from zkp_nb.circuits.gadgets.matching import (
    not_null_bit,
    split_key_table,
)
from zkp_nb.circuits.joins.disjoint import Keyed
from zkp_nb.circuits.joins.left import match_bit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.circuits.rows.subsets import compared_columns
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import Nulls, RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.legacy.witness import no_witness


class Marked(Keyed):
    """A statement whose table of keys marks exactly those of the second input."""

    def marked(self, builder: Builder) -> None:
        """A key is marked where it occurs in the second input, however often."""
        _, key = self.key_columns(builder)
        keys, _, side = split_key_table(builder, self.witnesses[0], key)
        table = side.source
        family = builder.family()
        theirs, ours = builder.fingerprints([key, keys], family.alpha)
        number = marked_number(builder, side)
        family.left(key[0].source, theirs, not_null_bit(builder, key))
        family.tally(table, ours, number, left=False)


@register
class SemiJoin(Marked):
    """The rows of the first input whose key is in the second; for an anti join, those whose key is not.

    Attributes:
        anti: rows without a match, those with a null in their key among them.
        columns: the output's, where it has not all of the first input's.
    """

    kind: ClassVar[str] = "semi-join"
    strength: ClassVar[int] = 29
    shape: ClassVar[tuple[int, int, int] | None] = (2, 1, 1)
    row_order = RowOrder.OPEN
    null_rule = Nulls.UNMATCHED

    anti: bool
    columns: Annotated[tuple[str, ...], Field(min_length=1)] | None = None

    def sentence(self, names: Mapping[str, str]) -> str:
        left, right = (name_of(names, each) for each in self.inputs)
        output = name_of(names, self.outputs[0])
        reduced = "" if self.columns is None else f", reduced to {listed(map(quoted, self.columns))}"
        how = "does not occur" if self.anti else "occurs"
        which = f"whose {self.key_text()} {how} in {right}{reduced}"
        return f"{output} is exactly the rows of {left} {which}, in any order."

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self.require_distinct, self.marked, self._chosen]

    def _chosen(self, builder: Builder) -> None:
        left_key, right_key = self.key_columns(builder)
        source, output = builder.table(self.inputs[0]), builder.table(self.outputs[0])
        if self.columns != compared_columns(source, [output]):
            raise StatementError("The statement names other columns than its tables have.")
        found = match_bit(builder, self.witnesses[0], left_key, right_key)
        family = builder.family()
        rows = [[each.column(name) for name in output.names] for each in (source, output)]
        left, right = builder.copies(rows, family.alpha)
        family.left(source, left, builder.negate(found) if self.anti else found)
        family.right(output, right)


def marked_number(builder: Builder, side: SourceColumn) -> Expr:
    """How often each row of a table of keys occurs elsewhere: any number but 0 where it is marked, else 0."""
    table = side.source
    number = builder.aux(table, "number", no_witness)
    inverse = builder.aux(table, "inverse/number", no_witness)
    mark = builder.column(side)
    builder.require(table, number * (1 - mark))
    builder.require(table, number * inverse - mark)
    return number
