"""Joins in which keys repeat in both tables: every pair of a left and a right row with the same key.

The right rows of each key are numbered from 0, and the last one is marked. Each output row carries the number
and the mark of its right row. Each left row has an output row with number 0, and each unmarked output row has
a successor with the next number. So no pair is missing, and none occurs twice.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import ClassVar, Final, Self

import numpy as np
from pydantic import model_validator

from zkp_nb.circuits.expressions.columns import distinct
from zkp_nb.circuits.expressions.values import present_of
from zkp_nb.circuits.gadgets.distinct import compile_distinct
from zkp_nb.circuits.gadgets.matching import absent, active, keyed, known_in, marked_keys, present
from zkp_nb.circuits.joins.left import Join, JoinTables, has_match, state_by_names
from zkp_nb.circuits.joins.semi import keys_of_both
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.compare import Mask, hash_rows
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.families import Family
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn, common_units
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.wording import count_of, listed, name_of
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.cells.vectors import Places, argsort, groups, occurrences, repeated
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.srs import MAX_ROWS
from zkp_nb.table import Table

NUMBER: Final = ColumnType.integer(32, signed=False)
"""Of the numbers of rows."""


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

    keeps_left: bool

    @model_validator(mode="after")
    def _one_witness(self) -> Self:
        if len(self.witnesses) not in (0, 3):
            raise StatementError("The many-to-many join does not have its three witness tables.")
        return self

    def sentence(self, names: Mapping[str, str]) -> str:
        left, right = (name_of(names, each) for each in self.inputs)
        how, rest = "inner", "and no other rows"
        if self.keeps_left:
            how, rest = "left", f"and each other row of {left} once, with nulls"
        return (
            f"{name_of(names, self.outputs[0])} is the {how} join of {left} with {right} on {self._key()}: each row of "
            f"{left}{self._renamed()} with {self._taken()} of every row that has its key{self._kept()}, in any order, "
            f"{rest}."
        )

    def tasks(self, builder: Builder) -> Sequence[Task]:
        return [self._keys_differ, self._left_rows, self._right_rows]

    def _keys(self, builder: Builder, tables: JoinTables) -> tuple[list[SourceColumn], list[SourceColumn]]:
        """The table of keys, and its mark where it has one."""
        if len(self.witnesses) != 3:
            raise StatementError("The many-to-many join does not have its three witness tables.")
        columns, n_keys = builder.table(self.witnesses[0]).columns, len(tables.left_key)
        if len(columns) > n_keys:
            keys, _, side = marked_keys(builder, self.witnesses[0], tables.left_key)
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
        compile_distinct(builder, keys[0].source, keys)

    def _left_rows(self, builder: Builder) -> None:
        """Each left row with a match appears with number 0, and every number except the last is followed by the
        next.
        """
        tables = JoinTables(self, builder)
        source, (_, side) = tables.left[0].source, self._keys(builder, tables)
        nth, last, alone = self._named(builder, tables)
        found = builder.constant(1)
        if side:
            found = has_match(builder, self.witnesses[0], tables.left_key, tables.right_key)
        family = builder.family()
        with builder.copying(tables.left, tables.output_left):
            row, pair, (step, mark) = _numbered(builder, family, tables.left, tables.output_left, nth)
        pair = pair + mark * alone
        family.left(tables.output, pair)
        family.right(tables.output, pair + step, builder.negated(builder.committed_bit(last)))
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
        family, there = builder.family(), present(builder, key)
        known, row, (step, _) = _numbered(builder, family, keys, key, number)
        family.left(source, row, there)
        family.right(source, row + step, builder.both(there, builder.negated(builder.committed_bit(end))))
        family.right(keys[0].source, known, builder.committed_bit(side[0]) if side else 1)

        nth, last, alone = self._named(builder, tables)
        is_pair = builder.negated(alone)
        for column in tables.output_key:
            builder.require(tables.output, is_pair * builder.null(column))
        ours = [*tables.output_key, *tables.output_right, nth, last]
        theirs = [*key, *tables.right, number, end]
        family = builder.family()
        left, right = builder.copies([ours, theirs], family.alpha, len(key))
        family.left(tables.output, left, is_pair)

        def counts() -> Cells:
            mine, its = hash_rows([ours, theirs])
            return occurrences(its, mine if is_pair.kind == "c" else mine[builder.evaluate(is_pair) == 1])

        family.among(source, right, "matches", counts)
        if alone.kind != "c":
            absent(builder, tables.output_right, alone)
            builder.require(tables.output, alone * (1 - builder.column(last)))


def _numbered(
    builder: Builder,
    family: Family,
    rows: Sequence[SourceColumn],
    others: Sequence[SourceColumn],
    number: SourceColumn,
) -> tuple[Expr, Expr, tuple[Expr, Expr]]:
    """Fingerprints of rows, and of others with their numbers; the power that these have, and one for a mark."""
    units = [common_units(pair) for pair in zip(rows, others, strict=True)]
    row = builder.fingerprint(rows, family.alpha, [unit[0] for unit in units])
    other = builder.fingerprint([*others, number], family.alpha, [*(unit[1] for unit in units), 1])
    step, _, mark = builder.powers_after(rows, family.alpha, 3)
    return row, other, (step, mark)


def state_many_join(
    left: BoundTable,
    right: BoundTable,
    child: BoundTable,
    on: Sequence[str],
    right_on: Sequence[str],
    *,
    keeps_left: bool,
) -> Join:
    """States that the child has every pair of rows with the same key.

    Raises:
        StatementFalse: it has not.
        StatementError: the tables cannot be joined so, or nothing can commit the witness tables.
    """
    cls = partial(ManyJoin, keeps_left=keeps_left)
    return state_by_names(cls, left, right, child, on, right_on, partial(_needed, keeps_left=keeps_left))


def _needed(tables: JoinTables, *, keeps_left: bool) -> dict[str, Table]:
    """The witness tables; raises where the output is no such join."""
    output = tables.output
    first, second = pairs_of(tables.left_key, tables.right_key, keeps_left=keeps_left, output=output)
    ours, theirs = hash_rows([tables.output_left, tables.left])
    its, known = hash_rows([[*tables.output_key, *tables.output_right], [*tables.right_key, *tables.right]])
    alone, without = second < 0, ~known_in(tables.output_key, tables.right_key)
    wanted = theirs[first] + 3 * np.where(alone, 0, known[second])
    held = ours + 3 * np.where(without, 0, its)
    for column in tables.output_right:
        without = without & ~present_of(column)
    pairs, rows = argsort(wanted), argsort(held)
    if (wanted[pairs] != held[rows]).any() or np.count_nonzero(without) != np.count_nonzero(alone):
        names = listed(each.name for each in tables.left_key)
        raise StatementFalse(
            f"`{output.record.name}` does not have every pair of rows with the same {names}."
        )
    of_each = np.empty_like(rows)
    of_each[rows] = pairs
    alone, second = alone[of_each], second[of_each]
    nth, last = _numbers(tables.right_key)
    keys = keys_of_both(tables.left_key, tables.right_key)
    marks = [last[second] | alone]
    if known_in(tables.left_key, tables.right_key).all():
        keys = Table(keys.n_rows, keys.columns[:-1])
    elif keeps_left:
        marks.append(alone)
    return {
        "keys": keys,
        "right rows": _table(nth, last),
        "pairs": _table(np.where(alone, 0, nth[second]), *marks),
    }


def _numbers(key: Sequence[SourceColumn]) -> tuple[Places, Mask]:
    """The number of each row among those with its key, and which of these is the last."""
    (hashes,) = hash_rows([key])
    _, of, sizes = groups(hashes)
    nth = np.empty(len(of), np.int64)
    nth[argsort(of.astype(np.uint64))] = _counted(sizes)
    return nth, nth == sizes[of] - 1


def _counted(sizes: Places) -> Places:
    """0, 1, 2 and so on, restarting for each run of these sizes."""
    numbers: Places = np.arange(sizes.sum()) - np.repeat(np.cumsum(sizes) - sizes, sizes)
    return numbers


def _table(numbers: Places, *marks: Mask) -> Table:
    """The hidden numbers and marks of a table's rows."""
    columns = [Column.of("number", NUMBER, (numbers,), None)]
    for name, mark in zip(("last", "alone"), marks, strict=False):
        columns.append(Column.of(name, ColumnType("bool"), (mark,), None))
    return Table(len(numbers), tuple(columns))


def repeats(table: BoundTable, names: Sequence[str]) -> bool:
    """Whether two rows of a table have the same key."""
    key = distinct(source_of(table), names)
    return bool(repeated(keyed(hash_rows([key])[0], key)))


def pairs_of(
    left: Sequence[SourceColumn],
    right: Sequence[SourceColumn],
    *,
    keeps_left: bool,
    output: Source | None = None,
) -> tuple[Places, Places]:
    """The row numbers of each pair with the same key; -1 for an unmatched left row, if these are kept.

    Args:
        output: a table that is to have as many rows.

    Raises:
        StatementFalse: it has not.
        StatementError: there are more pairs than a table has rows.
    """
    ours, theirs = hash_rows([left, right])
    there = np.flatnonzero(active(right))
    if not len(there):
        raise StatementError(f"`{right[0].source.record.name}` has no keys.")
    keys = groups(np.append(theirs[there], ours))
    its, mine = np.split(keys.of, [len(there)])
    there = there[argsort(its.astype(np.uint64))]
    sizes = np.bincount(its, minlength=len(keys.first))
    start, often = (np.cumsum(sizes) - sizes)[mine], np.where(active(left), sizes[mine], 0)
    times = np.maximum(often, int(keeps_left))
    total = int(times.sum())
    if output is not None and total != output.extent.rows:
        raise StatementFalse(
            f"`{output.record.name}` has {count_of(output.extent.rows, 'row')}, and this join has {total:,}."
        )
    if total > MAX_ROWS:
        raise StatementError("The join has more rows than a table can have.")
    first = np.repeat(np.arange(len(ours)), times)
    places = np.minimum(np.repeat(start, times) + _counted(times), len(there) - 1)
    return first, np.where(np.repeat(often, times) > 0, there[places], -1)
