"""Rows chosen by whether another table has their key, and tables that have no key in common."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Annotated, ClassVar, Self

from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Names, distinct
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, distance
from zkp_nb.circuits.gadgets.distinct import compile_distinct
from zkp_nb.circuits.gadgets.matching import (
    found_among,
    keyed,
    marked_keys,
    occurrences,
    present,
)
from zkp_nb.circuits.joins.left import has_match
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.compare import hash_rows
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.circuits.programs.witness import inverses, words
from zkp_nb.circuits.rows.subsets import compared
from zkp_nb.circuits.statement import Statement, register
from zkp_nb.circuits.traits import Copying, Dependence, Nulls, RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import Cells


class Keyed(Statement):
    """A statement about the keys of two tables.

    Attributes:
        on: key columns of the first.
        other_on: those of the second, in the same order.
        witnesses: the table of keys.
    """

    on: Names
    other_on: Names

    @model_validator(mode="after")
    def _complete(self) -> Self:
        if len(self.on) != len(self.other_on) or len(self.witnesses) != 1:
            raise StatementError(
                "The two keys have different numbers of columns, or there is not exactly one witness table of keys."
            )
        return self

    def reaches(self, tables: Mapping[str, TableBounds]) -> Found:
        first, second = (tables[each] for each in self.inputs)
        return {None: distance(first, self.on, second, self.other_on)}

    def key_columns(self, builder: Builder) -> tuple[list[SourceColumn], list[SourceColumn]]:
        """The key columns of both tables."""
        first, second = (builder.table(each) for each in self.inputs)
        return distinct(first, self.on), distinct(second, self.other_on)

    def key_text(self) -> str:
        """For sentences."""
        return listed(
            quoted(a) if a == b else f"{quoted(a)} = {quoted(b)}"
            for a, b in zip(self.on, self.other_on, strict=True)
        )

    def distinct_keys(self, builder: Builder) -> None:
        """No key occurs twice in the table of keys."""
        keys, _, side = marked_keys(builder, self.witnesses[0], self.key_columns(builder)[0])
        compile_distinct(builder, side.source, keys)

    def marked(self, builder: Builder) -> None:
        """A key is marked where it occurs in the second input, however often."""
        _, key = self.key_columns(builder)
        keys, _, side = marked_keys(builder, self.witnesses[0], key)
        table = side.source
        family = builder.family()
        theirs, ours = builder.fingerprints([key, keys], family.alpha)
        number = marked_number(builder, side, lambda: _numbers(key, keys))
        family.left(key[0].source, theirs, present(builder, key))
        family.tally(table, ours, number, left=False)


@register
class SemiJoin(Keyed):
    """The rows of the first input whose key is in the second; for an anti join, those whose key is not.

    Attributes:
        anti: rows without a match, those with a null in their key among them.
        columns: the output's, where it has not all of the first input's.
    """

    kind: ClassVar[str] = "semi-join"
    strength: ClassVar[int] = 29
    shape: ClassVar[tuple[int, int, int] | None] = (2, 1, 1)
    row_order = RowOrder.OPEN
    dependence = Dependence.NAMED
    copying = Copying.SELECTED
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
        return [self.distinct_keys, self.marked, self._chosen]

    def _chosen(self, builder: Builder) -> None:
        left_key, right_key = self.key_columns(builder)
        source, output = builder.table(self.inputs[0]), builder.table(self.outputs[0])
        if self.columns != compared(source, [output]):
            raise StatementError("The statement names other columns than its tables have.")
        found = has_match(builder, self.witnesses[0], left_key, right_key)
        family = builder.family()
        rows = [[each.column(name) for name in output.names] for each in (source, output)]
        left, right = builder.copies(rows, family.alpha)
        family.left(source, left, builder.negated(found) if self.anti else found)
        family.right(output, right)


def marked_number(builder: Builder, side: SourceColumn, numbers: Callable[[], Cells]) -> Expr:
    """How often each row of a table of keys occurs elsewhere: any number but 0 where it is marked, else 0."""
    table = side.source
    number = builder.aux(table, "number", numbers)
    inverse = builder.aux(table, "inverse/number", lambda: inverses(words(numbers()), True, [0]))
    mark = builder.column(side)
    builder.require(table, number * (1 - mark))
    builder.require(table, number * inverse - mark)
    return number


def _numbers(key: Sequence[SourceColumn], keys: Sequence[SourceColumn]) -> Cells:
    looked_up, known = hash_rows([key, keys])
    return occurrences(known, keyed(looked_up, key))


@register
class DisjointKeys(Keyed):
    """No key of the first input occurs in the second; keys with nulls are ignored."""

    kind: ClassVar[str] = "disjoint-keys"
    shape: ClassVar[tuple[int, int, int] | None] = (2, 0, 0)

    def sentence(self, names: Mapping[str, str]) -> str:
        first, second = (name_of(names, each) for each in self.inputs)
        return f"No {self.key_text()} of {first} occurs in {second}, nulls aside."

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self.distinct_keys, self._apart]

    def _apart(self, builder: Builder) -> None:
        """The keys of the first input are in the table of keys unmarked, and those of the second marked."""
        first, second = self.key_columns(builder)
        keys, _, side = marked_keys(builder, self.witnesses[0], first)
        found_among(builder, [(first, 0), (second, 1)], keys, side)
