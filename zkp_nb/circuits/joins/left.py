"""Joins: each row of the left table with the row of the right one that has its key.

Right keys are proven distinct, so a left row has at most one match. If every left row has one, only that and
two row comparisons are needed. Otherwise a witness table holds every key once, marked by whether the right
table has it.
"""

from __future__ import annotations

from collections.abc import Collection, Container, Mapping, Sequence
from typing import Annotated, ClassVar, Self

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name, Names, get_columns
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, ValueBound, distance, union_bound
from zkp_nb.circuits.gadgets.distinct import require_distinct_keys
from zkp_nb.circuits.gadgets.matching import (
    look_up_keys,
    look_up_values,
    lookup_counts,
    match_mask,
    not_null_bit,
    require_null_where,
    split_key_table,
)
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.compare import hash_rows
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import DocumentModel, Statement, register
from zkp_nb.circuits.traits import Nulls, RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted, renaming_text
from zkp_nb.errors import StatementError


class Taken(DocumentModel):
    """An output column, and the input column whose values it holds."""

    name: Name
    column: Name

    def __str__(self) -> str:
        return renaming_text(self.name, self.column)


class JoinTables:
    """The columns of a join, by their role."""

    def __init__(self, join: Join, builder: Builder) -> None:
        left, right = (builder.table(each) for each in join.inputs)
        self.output = builder.table(join.outputs[0])
        join.check_columns(left, self.output)
        from_left = {each.column: each.name for each in join.left}
        if len(join.on) != len(join.right_on) or not set(join.on) <= set(from_left):
            raise StatementError("The output of the join lacks the key columns of its left table.")
        self.left_key, self.right_key = get_columns(left, join.on), get_columns(right, join.right_on)
        self.output_key = [self.output.column(from_left[name]) for name in join.on]
        self.left = [left.column(each.column) for each in join.left]
        self.output_left = [self.output.column(each.name) for each in join.left]
        self.right = [right.column(each.column) for each in join.right]
        self.output_right = [self.output.column(each.name) for each in join.right]
        from_right = {each.column: self.output.column(each.name) for each in join.right}
        self.own_keys = [from_right.get(name) for name in join.right_on]
        """For each key column, the output column that holds the right table's copy of it, if there is one."""


def lacks_columns(left: Source, taken: Sequence[Taken]) -> bool:
    """Whether a join leaves out a column of the left table."""
    return {each.column for each in taken} != set(left.names)


class JoinColumns(DocumentModel):
    """The parameters that all joins have.

    Attributes:
        on: key columns of the left table.
        right_on: those of the right one, in the same order.
        left: the columns that the output has from the left table, the key among them.
        right: those that it has from the right one.
        reduced: whether the output lacks a column of the left table, so that the sentence names those that it has.
    """

    on: Names
    right_on: Names
    left: Annotated[tuple[Taken, ...], Field(min_length=1)]
    right: Annotated[tuple[Taken, ...], Field(min_length=1)]
    reduced: bool = Field(default=False, exclude_if=lambda reduced: not reduced)

    @model_validator(mode="after")
    def _check_keys(self) -> Self:
        if len(self.on) != len(self.right_on):
            raise StatementError("The two tables of the join have different numbers of key columns.")
        return self

    def used_columns(self, exact: Container[str]) -> Collection[str]:
        return {*self.on, *self.right_on}

    def check_columns(self, left: Source, output: Source) -> None:
        """Raises `StatementError` unless `left`, `right` and `reduced` describe these tables."""
        taken = [*self.left, *self.right]
        if sorted(each.name for each in taken) != sorted(output.names):
            raise StatementError("The statement does not give the source of each output column.")
        if self.reduced != lacks_columns(left, self.left):
            raise StatementError(
                "The statement does not say whether its output has all columns of the left table."
            )

    def _right_text(self) -> str:
        """For sentences: the columns from the right table."""
        return listed(map(str, self.right))

    def _renames_text(self) -> str:
        """For sentences: the columns from the left table that have other names there."""
        renamed = [str(each) for each in self.left if each.name != each.column]
        return f" ({listed(renamed)})" if renamed else ""

    def _kept_text(self) -> str:
        """For sentences: the kept columns of the left table, if some are dropped."""
        return f", reduced to {listed(quoted(each.name) for each in self.left)}" if self.reduced else ""

    def _key_text(self) -> str:
        return listed(str(Taken(name=a, column=b)) for a, b in zip(self.on, self.right_on, strict=True))


class Join(JoinColumns, Statement):
    """Base class of the joins that have a circuit."""

    shape: ClassVar[tuple[int, int, int] | None] = (2, 1, 1)

    @model_validator(mode="after")
    def _check_witnesses(self) -> Self:
        if len(self.witnesses) > 1:
            raise StatementError("The join has more than one witness table of keys.")
        return self

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        left, right = (tables[each] for each in self.inputs)
        keys = dict(zip(self.on, self.right_on, strict=True))
        bounds: dict[str | None, ValueBound] = {each.name: right[each.column] for each in self.right}
        for taken in self.left:  # a row without a left match takes its key from the right table
            others = [right[keys[taken.column]]] if taken.column in keys else []
            bounds[taken.name] = union_bound(left[taken.column], *others)
        return bounds | {None: distance(left, self.on, right, self.right_on)}

    def _require_all_matched(self, builder: Builder) -> None:
        """Every left row has a match: the output is the left table, and its rows are among those of the right one."""
        tables = JoinTables(self, builder)
        require_same_rows(builder, tables.left, tables.output_left, 1)
        for column in tables.output_key:
            builder.require(tables.output, builder.null(column))
        _look_up_right(builder, tables)

    def _require_right_distinct(self, builder: Builder) -> None:
        require_distinct_keys(builder, builder.table(self.inputs[1]), JoinTables(self, builder).right_key)


def require_same_rows(
    builder: Builder, rows: Sequence[SourceColumn], output: Sequence[SourceColumn], weight: Expr | int
) -> None:
    """Constrains the rows of weight 1 to equal the output's rows as multisets."""
    family = builder.family()
    left, right = builder.copies([rows, output], family.alpha)
    family.left(rows[0].source, left, weight)
    family.right(output[0].source, right)


def _look_up_right(builder: Builder, tables: JoinTables) -> None:
    """Looks up the key and the right-hand columns of every output row in the right table."""
    ours = [*tables.output_key, *tables.output_right]
    theirs = [*tables.right_key, *tables.right]
    family = builder.family()
    left, right = builder.copies([ours, theirs], family.alpha, len(tables.right_key))
    family.left(tables.output, left)
    family.look_up_in(
        theirs[0].source, right, "matches", lambda: lookup_counts(*reversed(hash_rows([ours, theirs])))
    )


def require_key_table(
    builder: Builder,
    tables: JoinTables,
    keys: Sequence[SourceColumn],
    rest: Sequence[SourceColumn],
    side: SourceColumn,
) -> None:
    """Constrains the marked rows of the table of keys to be the right table's, and the others to be null but for the
    key.
    """
    mark = builder.committed_bit(side)
    family = builder.family()
    ours, theirs = builder.copies(
        [[*keys, *rest], [*tables.right_key, *tables.right]], family.alpha, len(keys)
    )
    family.left(side.source, ours, mark)
    family.right(tables.right_key[0].source, theirs, not_null_bit(builder, tables.right_key))
    require_null_where(builder, rest, builder.negate(mark))


@register
class LeftJoin(Join):
    """Every row of the left table, with the columns of the right row that has its key, or nulls.

    Attributes:
        witnesses: none where every left row has a match; else the right table, extended by the unmatched keys.
    """

    kind: ClassVar[str] = "left-join"
    strength: ClassVar[int] = 14
    row_order = RowOrder.OPEN
    null_rule = Nulls.UNMATCHED

    def sentence(self, names: Mapping[str, str]) -> str:
        left, right = (name_of(names, each) for each in self.inputs)
        output, columns = name_of(names, self.outputs[0]), self._right_text()
        rest = "nulls where there is none" if self.witnesses else "which each of them has"
        return (
            f"{output} is the left join of {left} with {right} on {self._key_text()}, a key of {right}: each row of "
            f"{left}{self._renames_text()} once{self._kept_text()}, in any order, with {columns} of the row that has "
            f"its key, {rest}."
        )

    def tasks(self, builder: Builder) -> Sequence[Task]:
        if not self.witnesses:
            return [self._require_right_distinct, self._require_all_matched]
        return [self._require_distinct, self._require_key_table, self._join_rows]

    def _keys(
        self, builder: Builder
    ) -> tuple[JoinTables, list[SourceColumn], list[SourceColumn], SourceColumn]:
        tables = JoinTables(self, builder)
        return tables, *split_key_table(builder, self.witnesses[0], tables.right_key, len(tables.right))

    def _require_distinct(self, builder: Builder) -> None:
        _, keys, _, side = self._keys(builder)
        require_distinct_keys(builder, side.source, keys)

    def _require_key_table(self, builder: Builder) -> None:
        require_key_table(builder, *self._keys(builder))

    def _join_rows(self, builder: Builder) -> None:
        tables, keys, rest, _ = self._keys(builder)
        require_same_rows(builder, tables.left, tables.output_left, 1)
        look_up_values(builder, (tables.output_key, tables.output_right), (keys, rest))


@register
class InnerJoin(Join):
    """The rows of the left table that have a match in the right table, with the columns of that match.

    Attributes:
        witnesses: none where every left row has a match; else the right table's keys and those that it lacks.
    """

    kind: ClassVar[str] = "inner-join"
    strength: ClassVar[int] = 14
    row_order = RowOrder.OPEN
    null_rule = Nulls.UNMATCHED

    def sentence(self, names: Mapping[str, str]) -> str:
        left, right = (name_of(names, each) for each in self.inputs)
        output, columns = name_of(names, self.outputs[0]), self._right_text()
        rest = "and no other rows" if self.witnesses else "which each of them has"
        return (
            f"{output} is the inner join of {left} with {right} on {self._key_text()}, a key of {right}: each row of "
            f"{left}{self._renames_text()} whose key occurs there{self._kept_text()}, in any order, "
            f"with {columns} of the row that has its key, {rest}."
        )

    def tasks(self, builder: Builder) -> Sequence[Task]:
        if not self.witnesses:
            return [self._require_right_distinct, self._require_all_matched]
        return [
            self._require_distinct,
            self._require_marks,
            self._require_matched_left,
            self._require_right_values,
        ]

    def _require_distinct(self, builder: Builder) -> None:
        keys, _, side = split_key_table(builder, self.witnesses[0], JoinTables(self, builder).right_key)
        require_distinct_keys(builder, side.source, keys)

    def _require_marks(self, builder: Builder) -> None:
        """The marked keys are those of the right table, which are therefore distinct."""
        right_key = JoinTables(self, builder).right_key
        keys, _, side = split_key_table(builder, self.witnesses[0], right_key)
        family = builder.family()
        ours, theirs = builder.fingerprints([keys, right_key], family.alpha)
        family.left(side.source, ours, builder.committed_bit(side))
        family.right(right_key[0].source, theirs, not_null_bit(builder, right_key))

    def _require_matched_left(self, builder: Builder) -> None:
        tables = JoinTables(self, builder)
        is_matched = match_bit(builder, self.witnesses[0], tables.left_key, tables.right_key)
        require_same_rows(builder, tables.left, tables.output_left, is_matched)

    def _require_right_values(self, builder: Builder) -> None:
        _look_up_right(builder, JoinTables(self, builder))


def match_bit(
    builder: Builder, witness: str, left_key: Sequence[SourceColumn], right_key: Sequence[SourceColumn]
) -> Expr:
    """The bit of the left rows whose key is marked in the table of keys."""
    keys, _, side = split_key_table(builder, witness, left_key)
    source = left_key[0].source
    is_matched = builder.bit(source, "found", lambda: match_mask(left_key, right_key))
    there = not_null_bit(builder, left_key)
    if there.kind != "c":
        builder.require(source, is_matched * builder.negate(there))
    look_up_keys(builder, [(left_key, is_matched)], keys, side)
    return is_matched
