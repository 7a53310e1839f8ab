"""Joins in which keys repeat in both tables: every pair of a left and a right row with the same key.

The right rows of each key are numbered from 0, and the last one is marked. Each output row carries the number
and the mark of its right row. Each left row has an output row with number 0, and each unmarked output row has
a successor with the next number. So no pair is missing, and none occurs twice.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import ClassVar, Self

from pydantic import model_validator

from zkp_nb.circuits.gadgets.distinct import require_distinct_keys
from zkp_nb.circuits.gadgets.matching import not_null_bit, require_null_where, split_key_table
from zkp_nb.circuits.joins.asof import NUMBER
from zkp_nb.circuits.joins.left import Join, JoinTables, match_bit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.families import Family
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn, common_unit_factors
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import Nulls, RowOrder
from zkp_nb.circuits.wording import name_of
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.legacy.witness import no_witness


@register
class ManyJoin(Join):
    """Every pair of a left and a right row with the same key, and maybe the left rows without a match.

    Attributes:
        keeps_left: whether these are there, with nulls.
        witnesses: every key of both tables once, and where a left row has no match a mark of those that the right one
            has; the numbers and marks of the right rows; and those of the output's, with another mark where it keeps a
            left row without a match.
    """

    kind: ClassVar[str] = "many-to-many-join"
    strength: ClassVar[int] = 14
    row_order = RowOrder.OPEN
    null_rule = Nulls.UNMATCHED

    keeps_left: bool

    @model_validator(mode="after")
    def _check_witnesses(self) -> Self:
        if len(self.witnesses) not in (0, 3):
            raise StatementError("The many-to-many join does not have its three witness tables.")
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        left, right = (name_of(names, each) for each in self.inputs)
        how, rest = "inner", "and no other rows"
        if self.keeps_left:
            how, rest = "left", f"and each other row of {left} once, with nulls"
        return (
            f"{name_of(names, self.outputs[0])} is the {how} join of {left} with {right} on {self._key_text()}: "
            f"each row of {left}{self._renames_text()} with {self._right_text()} of every row that has "
            f"its key{self._kept_text()}, in any order, {rest}."
        )

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self._keys_differ, self._left_rows, self._right_rows]

    def _keys(self, builder: Builder, tables: JoinTables) -> tuple[list[SourceColumn], list[SourceColumn]]:
        """The table of keys, and its mark where it has one."""
        if len(self.witnesses) != 3:
            raise StatementError("The many-to-many join does not have its three witness tables.")
        columns, n_keys = builder.table(self.witnesses[0]).columns, len(tables.left_key)
        if len(columns) > n_keys:
            keys, _, side = split_key_table(builder, self.witnesses[0], tables.left_key)
            return keys, [side]
        if len(columns) < n_keys or any(each.nullable for each in columns):
            raise StatementError("The table of keys does not have the columns that its statement needs.")
        return list(columns), []

    def _numbers(self, builder: Builder, at: int, source: Source, marks: int = 1) -> list[SourceColumn]:
        """The hidden number and marks of each row of another table."""
        table = builder.table(self.witnesses[at])
        if (
            table.extent != source.extent
            or any(each.nullable for each in table.columns)
            or [each.type for each in table.columns] != [NUMBER, *[ColumnType("bool")] * marks]
        ):
            raise StatementError("A witness table of the join does not number the rows of its table.")
        return list(table.columns)

    def _named(self, builder: Builder, tables: JoinTables) -> tuple[SourceColumn, SourceColumn, Expr]:
        """For each output row: the number and mark of its right row, and whether it has none."""
        _, side = self._keys(builder, tables)
        marks = 2 if side and self.keeps_left else 1
        nth, last, *alone = self._numbers(builder, 2, tables.output, marks)
        return nth, last, builder.committed_bit(alone[0]) if alone else builder.constant(0)

    def _keys_differ(self, builder: Builder) -> None:
        keys, _ = self._keys(builder, JoinTables(self, builder))
        require_distinct_keys(builder, keys[0].source, keys)

    def _left_rows(self, builder: Builder) -> None:
        """Each left row with a match appears with number 0, and every number except the last is followed by the
        next.
        """
        tables = JoinTables(self, builder)
        source, (_, side) = tables.left[0].source, self._keys(builder, tables)
        nth, last, alone = self._named(builder, tables)
        found = builder.constant(1)
        if side:
            found = match_bit(builder, self.witnesses[0], tables.left_key, tables.right_key)
        family = builder.family()
        with builder.copy_scope(tables.left, tables.output_left):
            row, pair, (step, mark) = _numbered(builder, family, tables.left, tables.output_left, nth)
        pair = pair + mark * alone
        family.left(tables.output, pair)
        family.right(tables.output, pair + step, builder.negate(builder.committed_bit(last)))
        if self.keeps_left:
            family.right(source, row + mark * (1 - found))
        else:
            family.right(source, row, found)

    def _right_rows(self, builder: Builder) -> None:
        """The right rows of each key have all numbers up to the last one's; each pair has the values of its right
        row.
        """
        tables = JoinTables(self, builder)
        keys, side = self._keys(builder, tables)
        key, source = tables.right_key, tables.right_key[0].source
        number, end = self._numbers(builder, 1, source)
        family, there = builder.family(), not_null_bit(builder, key)
        known, row, (step, _) = _numbered(builder, family, keys, key, number)
        family.left(source, row, there)
        family.right(source, row + step, builder.both(there, builder.negate(builder.committed_bit(end))))
        family.right(keys[0].source, known, builder.committed_bit(side[0]) if side else 1)

        nth, last, alone = self._named(builder, tables)
        is_pair = builder.negate(alone)
        for column in tables.output_key:
            builder.require(tables.output, is_pair * builder.null(column))
        ours = [*tables.output_key, *tables.output_right, nth, last]
        theirs = [*key, *tables.right, number, end]
        family = builder.family()
        left, right = builder.copies([ours, theirs], family.alpha, len(key))
        family.left(tables.output, left, is_pair)

        family.look_up_in(source, right, "matches", no_witness)
        if alone.kind != "c":
            require_null_where(builder, tables.output_right, alone)
            builder.require(tables.output, alone * (1 - builder.column(last)))


def _numbered(
    builder: Builder,
    family: Family,
    rows: Sequence[SourceColumn],
    others: Sequence[SourceColumn],
    number: SourceColumn,
) -> tuple[Expr, Expr, tuple[Expr, Expr]]:
    """Fingerprints of rows, and of others with their numbers; the power that these have, and one for a mark."""
    units = [common_unit_factors(pair) for pair in zip(rows, others, strict=True)]
    row = builder.fingerprint(rows, family.alpha, [unit[0] for unit in units])
    other = builder.fingerprint([*others, number], family.alpha, [*(unit[1] for unit in units), 1])
    step, _, mark = builder.powers_after(rows, family.alpha, 3)
    return row, other, (step, mark)
