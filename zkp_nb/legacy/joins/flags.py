"""A column that says of each row whether another table has its key: `df["known"] = df.id.isin(customers.id)`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import ClassVar

from zkp_nb.circuits.expressions.columns import Name
from zkp_nb.circuits.gadgets.equations import Equations
from zkp_nb.circuits.gadgets.matching import not_null_bit
from zkp_nb.circuits.joins.left import match_bit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import name_of, quoted
from zkp_nb.legacy.columns.flagged import flag_column
from zkp_nb.legacy.joins.semi import Marked


@register
class KeyFlagged(Marked):
    """The rows of the first input in the same order, with a column that is true, or 1, where the second has their key.

    Attributes:
        into: the column; all others are the first input's.
        anti: it is true where the second input lacks the key, as it does where that is null.
        unknown: null where the key is; else it says there that the key does not occur.
    """

    kind: ClassVar[str] = "key-flagged"
    strength: ClassVar[int] = 12
    shape: ClassVar[tuple[int, int, int] | None] = (2, 1, 1)
    row_order = RowOrder.KEPT

    into: Name
    anti: bool
    unknown: bool

    def sentence(self, names: Mapping[str, str]) -> str:
        source, other = (name_of(names, each) for each in self.inputs)
        how = "does not occur" if self.anti else "occurs"
        nulls = "null where a key is" if self.unknown else "a null occurs nowhere"
        return (
            f"{name_of(names, self.outputs[0])} has the rows of {source} in the same order, with {quoted(self.into)} = "
            f"whether {self.key_text()} {how} in {other}; {nulls}."
        )

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self.require_distinct, self.marked, self._written]

    def _written(self, builder: Builder) -> None:
        key, other_key = self.key_columns(builder)
        source, output = key[0].source, builder.table(self.outputs[0])
        ours = flag_column(output, self.into, nulls=self.unknown)
        equations = Equations(builder, source, output)
        equations.copy_unchanged({self.into})
        if not self.unknown:
            equations.require_not_null(ours)
        equations.close()
        told = match_bit(builder, self.witnesses[0], key, other_key)
        if self.anti:
            told = builder.negate(told)
        if self.unknown:
            there = not_null_bit(builder, key)
            builder.require(output, builder.column(ours, "null") - builder.negate(there))
            told = builder.both(told, there)
        builder.require(output, builder.column(ours) - told)
