"""Joins: each row of the left table with the row of the right one that has its key.

Right keys are proven distinct, so a left row has at most one match. If every left row has one, only that and
two row comparisons are needed. Otherwise a witness table holds every key once, marked by whether the right
table has it.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Container, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Annotated, ClassVar, Final, Self

import numpy as np
from pydantic import Field, model_validator

from zkp_nb.circuits.expressions.columns import Name, Names, distinct
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, ValueBound, distance, of_any
from zkp_nb.circuits.expressions.values import data_of, present_of
from zkp_nb.circuits.gadgets.distinct import compile_distinct
from zkp_nb.circuits.gadgets.matching import (
    Places,
    absent,
    active,
    different,
    found_among,
    key_table,
    keyed,
    known_in,
    marked_keys,
    occurrences,
    present,
    taken_by_key,
)
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.compare import Mask, hash_rows, surplus
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.circuits.statement import DocumentModel, Statement, register
from zkp_nb.circuits.wording import count_of, listed, name_of, quoted, taken_text
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.columns import Column
from zkp_nb.proving.bound_table import BoundTable, builder_of, source_of
from zkp_nb.proving.statements.witness_tables import WitnessTables
from zkp_nb.table import Table

_LEFT, _RIGHT = ("_x",), ("_y", "_right")
"""What pandas and polars put behind names that both tables have, where nobody chooses something else."""

_PROBE: Final = 256
"""Rows that are looked at before all of them."""


class Taken(DocumentModel):
    """An output column, and the input column whose values it holds."""

    name: Name
    column: Name

    def __str__(self) -> str:
        return taken_text(self.name, self.column)


class JoinTables:
    """The columns of a join, by their role."""

    def __init__(self, join: Join, builder: Builder) -> None:
        left, right = (builder.table(each) for each in join.inputs)
        self.output = builder.table(join.outputs[0])
        taken = [*join.left, *join.right]
        if sorted(each.name for each in taken) != sorted(self.output.names):
            raise StatementError("The statement does not say of each column of its output where it is from.")
        from_left = {each.column: each.name for each in join.left}
        if len(join.on) != len(join.right_on) or not set(join.on) <= set(from_left):
            raise StatementError("The output of the join lacks the key columns of its left table.")
        self.left_key, self.right_key = distinct(left, join.on), distinct(right, join.right_on)
        self.output_key = [self.output.column(from_left[name]) for name in join.on]
        self.left = [left.column(each.column) for each in join.left]
        self.output_left = [self.output.column(each.name) for each in join.left]
        self.right = [right.column(each.column) for each in join.right]
        self.output_right = [self.output.column(each.name) for each in join.right]
        if join.reduced != lacks_columns(left, join.left):
            raise StatementError(
                "The statement does not say whether its output has all columns of the left table."
            )
        from_right = {each.column: self.output.column(each.name) for each in join.right}
        self.own_keys = [from_right.get(name) for name in join.right_on]
        """Of each key column the right table's own one in the output, where it is there beside the left table's."""


def lacks_columns(left: Source, taken: Sequence[Taken]) -> bool:
    """Whether a join leaves out a column of the left table."""
    return {each.column for each in taken} != set(left.names)


class Join(Statement):
    """What left and inner joins have in common.

    Attributes:
        on: key columns of the left table.
        right_on: those of the right one, in the same order.
        left: the columns that the output has from the left table, the key among them.
        right: those that it has from the right one.
        reduced: whether the output lacks a column of the left table, so that the sentence names those that it has.
    """

    shape: ClassVar[tuple[int, int, int] | None] = (2, 1, 1)

    on: Names
    right_on: Names
    left: Annotated[tuple[Taken, ...], Field(min_length=1)]
    right: Annotated[tuple[Taken, ...], Field(min_length=1)]
    reduced: bool = Field(default=False, exclude_if=lambda reduced: not reduced)

    @model_validator(mode="after")
    def _pairs(self) -> Self:
        if len(self.on) != len(self.right_on):
            raise StatementError("The two tables of the join have different numbers of key columns.")
        return self

    @model_validator(mode="after")
    def _one_witness(self) -> Self:
        if len(self.witnesses) > 1:
            raise StatementError("The join has more than one witness table of keys.")
        return self

    def compares(self, exact: Container[str]) -> Collection[str]:
        return {*self.on, *self.right_on}

    def reaches(self, tables: Mapping[str, TableBounds]) -> Found:
        left, right = (tables[each] for each in self.inputs)
        keys = dict(zip(self.on, self.right_on, strict=True))
        found: dict[str | None, ValueBound] = {each.name: right[each.column] for each in self.right}
        for each in self.left:  # where a row has no left one, its key is the right table's
            others = [right[keys[each.column]]] if each.column in keys else []
            found[each.name] = of_any(left[each.column], *others)
        return found | {None: distance(left, self.on, right, self.right_on)}

    def _taken(self) -> str:
        """For sentences: the columns from the right table."""
        return listed(map(str, self.right))

    def _renamed(self) -> str:
        """For sentences: the columns from the left table that have other names there."""
        renamed = [str(each) for each in self.left if each.name != each.column]
        return f" ({listed(renamed)})" if renamed else ""

    def _kept(self) -> str:
        """For sentences: the columns of the left table, where not all are there."""
        return f", reduced to {listed(quoted(each.name) for each in self.left)}" if self.reduced else ""

    def _key(self) -> str:
        return listed(str(Taken(name=a, column=b)) for a, b in zip(self.on, self.right_on, strict=True))

    def _matched(self, builder: Builder) -> None:
        """Every left row has a match: the output is the left table, and its rows are among those of the right one."""
        tables = JoinTables(self, builder)
        same_rows(builder, tables.left, tables.output_left, 1)
        for column in tables.output_key:
            builder.require(tables.output, builder.null(column))
        _among_right(builder, tables)

    def _right_distinct(self, builder: Builder) -> None:
        compile_distinct(builder, builder.table(self.inputs[1]), JoinTables(self, builder).right_key)


def same_rows(
    builder: Builder, rows: Sequence[SourceColumn], output: Sequence[SourceColumn], weight: Expr | int
) -> None:
    """The rows of weight 1 are those of the output."""
    family = builder.family()
    left, right = builder.copies([rows, output], family.alpha)
    family.left(rows[0].source, left, weight)
    family.right(output[0].source, right)


def _among_right(builder: Builder, tables: JoinTables) -> None:
    """Key and right part of every row of the output are a row of the right table."""
    ours = [*tables.output_key, *tables.output_right]
    theirs = [*tables.right_key, *tables.right]
    family = builder.family()
    left, right = builder.copies([ours, theirs], family.alpha, len(tables.right_key))
    family.left(tables.output, left)
    family.among(
        theirs[0].source, right, "matches", lambda: occurrences(*reversed(hash_rows([ours, theirs])))
    )


def extended(
    builder: Builder,
    tables: JoinTables,
    keys: Sequence[SourceColumn],
    rest: Sequence[SourceColumn],
    side: SourceColumn,
) -> None:
    """The marked rows of a table of keys are those of the right table; the others hold nothing but a key."""
    mark = builder.committed_bit(side)
    family = builder.family()
    ours, theirs = builder.copies(
        [[*keys, *rest], [*tables.right_key, *tables.right]], family.alpha, len(keys)
    )
    family.left(side.source, ours, mark)
    family.right(tables.right_key[0].source, theirs, present(builder, tables.right_key))
    absent(builder, rest, builder.negated(mark))


@register
class LeftJoin(Join):
    """Every row of the left table, with the columns of the right row that has its key, or nulls.

    Attributes:
        witnesses: none where every left row has a match; else the right table with the keys that it lacks.
    """

    kind: ClassVar[str] = "left-join"
    strength: ClassVar[int] = 14

    def sentence(self, names: Mapping[str, str]) -> str:
        left, right = (name_of(names, each) for each in self.inputs)
        output, columns = name_of(names, self.outputs[0]), self._taken()
        rest = "nulls where there is none" if self.witnesses else "which each of them has"
        return (
            f"{output} is the left join of {left} with {right} on {self._key()}, a key of {right}: each row of "
            f"{left}{self._renamed()} once{self._kept()}, in any order, with {columns} of the row that has its "
            f"key, {rest}."
        )

    def tasks(self, builder: Builder) -> Sequence[Task]:
        if not self.witnesses:
            return [self._right_distinct, self._matched]
        return [self._keys_distinct, self._extended, self._joined]

    def _keys(
        self, builder: Builder
    ) -> tuple[JoinTables, list[SourceColumn], list[SourceColumn], SourceColumn]:
        tables = JoinTables(self, builder)
        return tables, *marked_keys(builder, self.witnesses[0], tables.right_key, len(tables.right))

    def _keys_distinct(self, builder: Builder) -> None:
        _, keys, _, side = self._keys(builder)
        compile_distinct(builder, side.source, keys)

    def _extended(self, builder: Builder) -> None:
        extended(builder, *self._keys(builder))

    def _joined(self, builder: Builder) -> None:
        tables, keys, rest, _ = self._keys(builder)
        same_rows(builder, tables.left, tables.output_left, 1)
        taken_by_key(builder, (tables.output_key, tables.output_right), (keys, rest))


@register
class InnerJoin(Join):
    """The rows of the left table whose key the right one has, with the columns of the row that has it.

    Attributes:
        witnesses: none where every left row has a match; else the right table's keys and those that it lacks.
    """

    kind: ClassVar[str] = "inner-join"
    strength: ClassVar[int] = 14

    def sentence(self, names: Mapping[str, str]) -> str:
        left, right = (name_of(names, each) for each in self.inputs)
        output, columns = name_of(names, self.outputs[0]), self._taken()
        rest = "and no other rows" if self.witnesses else "which each of them has"
        return (
            f"{output} is the inner join of {left} with {right} on {self._key()}, a key of {right}: each row of "
            f"{left}{self._renamed()} whose key occurs there{self._kept()}, in any order, with {columns} of the row "
            f"that has its key, {rest}."
        )

    def tasks(self, builder: Builder) -> Sequence[Task]:
        if not self.witnesses:
            return [self._right_distinct, self._matched]
        return [self._keys_distinct, self._marked, self._chosen, self._completed]

    def _keys_distinct(self, builder: Builder) -> None:
        keys, _, side = marked_keys(builder, self.witnesses[0], JoinTables(self, builder).right_key)
        compile_distinct(builder, side.source, keys)

    def _marked(self, builder: Builder) -> None:
        """The marked keys are those of the right table, which are therefore distinct."""
        right_key = JoinTables(self, builder).right_key
        keys, _, side = marked_keys(builder, self.witnesses[0], right_key)
        family = builder.family()
        ours, theirs = builder.fingerprints([keys, right_key], family.alpha)
        family.left(side.source, ours, builder.committed_bit(side))
        family.right(right_key[0].source, theirs, present(builder, right_key))

    def _chosen(self, builder: Builder) -> None:
        tables = JoinTables(self, builder)
        found = has_match(builder, self.witnesses[0], tables.left_key, tables.right_key)
        same_rows(builder, tables.left, tables.output_left, found)

    def _completed(self, builder: Builder) -> None:
        _among_right(builder, JoinTables(self, builder))


def has_match(
    builder: Builder, witness: str, left_key: Sequence[SourceColumn], right_key: Sequence[SourceColumn]
) -> Expr:
    """The bit of the left rows whose key is marked in the table of keys."""
    keys, _, side = marked_keys(builder, witness, left_key)
    source = left_key[0].source
    found = builder.bit(source, "found", lambda: known_in(left_key, right_key))
    there = present(builder, left_key)
    if there.kind != "c":
        builder.require(source, found * builder.negated(there))
    found_among(builder, [(left_key, found)], keys, side)
    return found


# -- from the data ----------------------------------------------------------------------------------


def state_join(
    cls: type[LeftJoin] | type[InnerJoin],
    left: BoundTable,
    right: BoundTable,
    child: BoundTable,
    on: Sequence[str],
    right_on: Sequence[str],
) -> Join:
    """States that the child is a left or inner join of two tables.

    Raises:
        StatementFalse: it is not; or a key of the right table occurs twice.
        StatementError: the tables cannot be joined so, or nothing can commit the table of keys.
    """

    return state_by_names(
        cls, left, right, child, on, right_on, partial(_needed, cls=cls, rows=child.table.n_rows)
    )


def _needed(tables: JoinTables, cls: type[LeftJoin] | type[InnerJoin], rows: int) -> dict[str, Table]:
    """The table of keys of a left or inner join, where it has one; raises where the output is no such join."""
    check_distinct(tables.right_key)
    matched = known_in(tables.left_key, tables.right_key)
    kept = np.ones_like(matched) if cls is LeftJoin else matched
    every = np.ones(rows, np.bool_)
    check_left(tables, kept, every)
    check_right(tables, every)
    return {} if matched.all() else {"keys": keys_of(tables, ~matched, extended=cls is LeftJoin)}


def state_looked_up(
    parent: BoundTable,
    other: BoundTable,
    child: BoundTable,
    on: Sequence[str],
    other_on: Sequence[str],
    column: str,
    into: str,
) -> Join:
    """States that the child is the parent with one column of another table, under any name. Raises as `state_join`."""
    left = tuple(Taken(name=name, column=name) for name in child.table.names if name != into)
    needed = partial(_needed, cls=LeftJoin, rows=child.table.n_rows)
    right = (Taken(name=into, column=column),)
    return _state_columns(LeftJoin, parent, other, child, on, other_on, needed, left, right)


def state_by_names(
    cls: Callable[..., Join],
    left: BoundTable,
    right: BoundTable,
    child: BoundTable,
    on: Sequence[str],
    right_on: Sequence[str],
    needed: Callable[[JoinTables], Mapping[str, Table]],
) -> Join:
    """States a join whose columns are those that their names say.

    Args:
        needed: the witness tables of the statement, by name; it raises where the output is no such join.
    """
    tables = source_of(left), source_of(right), source_of(child)

    state = partial(_state_columns, cls, left, right, child, on, right_on, needed)
    named, turned = (origins(*tables, on, right_on, turned=each) for each in (False, True))
    try:
        return state(*named)
    except StatementError:
        if turned != named:
            with suppress(StatementError):
                return state(*turned)
        raise


def _state_columns(
    cls: Callable[..., Join],
    left: BoundTable,
    right: BoundTable,
    child: BoundTable,
    on: Sequence[str],
    right_on: Sequence[str],
    needed: Callable[[JoinTables], Mapping[str, Table]],
    from_left: tuple[Taken, ...],
    from_right: tuple[Taken, ...],
) -> Join:
    statement = cls(
        inputs=(left.dataset_id, right.dataset_id),
        outputs=(child.dataset_id,),
        on=tuple(on),
        right_on=tuple(right_on),
        left=from_left,
        right=from_right,
        reduced=lacks_columns(source_of(left), from_left),
    )
    hidden = WitnessTables(child)
    for name, table in needed(JoinTables(statement, builder_of(left, right, child))).items():
        hidden.add(table, f"{child.name}: {name}")
    return hidden.committed(statement.model_copy(update={"witnesses": hidden.ids}), left, right)


def origins(
    left: Source,
    right: Source,
    output: Source,
    on: Sequence[str],
    right_on: Sequence[str],
    *,
    turned: bool = False,
) -> tuple[tuple[Taken, ...], tuple[Taken, ...]]:
    """Where the columns of the output are from, by their names.

    Args:
        on, right_on: key columns. One column may hold both under the right table's name.
        turned: code called the right table the left one, as in `right.merge(left)`.

    Raises:
        StatementError: a column is in neither table, or none is from the right one.
    """
    sides = taken_from(output.names, left.names, right.names, turned=turned)
    for name in output.names:
        if name not in sides:
            known = {column for column, ours in sides.values() if not ours}
            found = _renamed(output, name, on, right, right_on, known)
            sides[name] = (found or right.column(name).name), False  # which says that it has none
    keys = {
        theirs: ours for ours, theirs in zip(on, right_on, strict=True) if (ours, True) not in sides.values()
    }
    for name, (column, ours) in sides.items():
        if not ours and column in keys:
            sides[name] = keys[column], True
    from_left, from_right = (
        [Taken(name=name, column=column) for name, (column, ours) in sides.items() if ours == side]
        for side in (True, False)
    )
    if not from_right:
        raise StatementError(
            f"`{output.record.name}` has no column from `{right.record.name}`.",
            todo="Claim a semi join, which keeps the rows that have a match.",
        )
    if not {each.column for each in from_left} >= set(on):
        raise StatementError(
            f"`{output.record.name}` lacks the key column {listed(on)} of `{left.record.name}`.",
            todo="Keep it in the join, and drop it in a step of its own.",
        )
    return tuple(from_left), tuple(from_right)


def _renamed(
    output: Source,
    name: str,
    on: Sequence[str],
    right: Source,
    right_on: Sequence[str],
    known: Container[str],
) -> str | None:
    """The right column that an output column holds under another name, found by comparing their values key by key."""
    if not {*on} <= {*output.names}:
        return None
    ours = output.column(name)
    there = np.flatnonzero(present_of(ours))
    for theirs in right.columns if len(there) else ():
        if theirs.name in known:
            continue
        with suppress(StatementError):
            keys = [[table.column(each) for each in by] for table, by in ((output, on), (right, right_on))]
            held, has = hash_rows([[*keys[0], ours], [*keys[1], theirs]])
            # Most columns are told by their first rows.
            if all(vectors.known(has, held[rows]).all() for rows in (there[:_PROBE], there)):
                return theirs.name
    return None


def taken_from(
    names: Sequence[str], left: Sequence[str], right: Sequence[str], *, turned: bool = False
) -> dict[str, tuple[str, bool]]:
    """Which column each one of a join is, and whether it is one of the left table, as far as names tell.

    A name that both tables have appears twice, with a suffix on one or both; the left table's comes first, or last if
    the join was `turned`.
    """
    shared = sorted({*left} & {*right}, key=len, reverse=True)
    named: dict[str, list[str]] = {}
    for name in names:
        known = name in left or name in right
        column = name if known else next((each for each in shared if name.startswith(each)), name)
        named.setdefault(column, []).append(name)
    found: dict[str, tuple[str, bool]] = {}
    for column, same in named.items():
        if column not in shared:
            found |= {name: (column, column in left) for name in same if column in left or column in right}
        elif len(same) == 2:
            first, second = sorted(same, key=lambda name: _side(name, column))
            found |= {first: (column, not turned), second: (column, turned)}
        else:
            sides = {name: 0 if name == column else _side(name, column) for name in same}
            found |= {name: (column, side == 0) for name, side in sides.items() if side != 1}
    return {name: found[name] for name in names if name in found}


def _side(name: str, column: str) -> int:
    """0 for the left table's, 2 for the right one's, 1 where the suffix does not say it."""
    suffix = name.removeprefix(column)
    return 0 if suffix in _LEFT else 2 if suffix in _RIGHT else 1


def check_distinct(key: Sequence[SourceColumn]) -> None:
    """Refuses a key that is not distinct."""
    (hashes,) = hash_rows([key])
    keys = keyed(hashes, key)
    repeated = vectors.repeated(keys)
    if repeated:
        raise StatementFalse(
            f"{count_of(repeated, 'row')} of `{key[0].source.record.name}` "
            f"{'repeats' if repeated == 1 else 'repeat'} the {listed(each.name for each in key)} of another row.",
            why="This join is proven where each row has one match at most.",
            todo="Join the tables the other way round, or drop the repeated keys first.",
        )


def check_left(tables: JoinTables, wanted: Mask, held: Mask) -> None:
    """Some rows of the output are the wanted ones of the left table."""
    ours, theirs = hash_rows([tables.left, tables.output_left])
    missing, other = surplus(ours[wanted], theirs[held])
    if missing or other:
        raise StatementFalse(
            f"`{tables.output.record.name}` does not have the rows of `{tables.left[0].source.record.name}` that this "
            "join keeps.",
            why=f"It lacks {count_of(missing, 'row')} of them and has {count_of(other, 'row')} too many.",
        )


def check_right(tables: JoinTables, held: Mask) -> None:
    """Some rows of the output hold what the right table has for the key of the left one, or nulls."""
    matched = known_in(tables.output_key, tables.right_key)
    ours, theirs = hash_rows([[*tables.output_key, *tables.output_right], [*tables.right_key, *tables.right]])
    wrong = matched & ~vectors.known(theirs, ours)
    for column in tables.output_right:
        null = data_of(column).null
        wrong |= ~matched & (True if null is None else ~null)
    count = int(np.count_nonzero(wrong & held))
    if count:
        raise StatementFalse(
            f"{count_of(count, 'row')} of `{tables.output.record.name}` {'does' if count == 1 else 'do'} not hold what "
            f"`{tables.right[0].source.record.name}` has for its key.",
            why="Without a match, all columns from the right table are null.",
        )


def keys_of(tables: JoinTables, unmatched: Mask, *, extended: bool) -> Table:
    """The table of keys, with the right table's columns where the output has rows without a match."""
    missing = different(tables.left_key, unmatched & active(tables.left_key))
    there = np.flatnonzero(active(tables.right_key)).astype(np.int64)
    extra = [nulls_above(column, len(missing), there) for column in tables.right] if extended else []
    return key_table([tables.left_key, tables.right_key], [missing, there], extra)


def nulls_above(column: SourceColumn, nulls: int, rows: Places) -> Column:
    """That many nulls, followed by the column's rows."""
    data = data_of(column)
    vectors = []
    for vector in data.data:
        empty = np.zeros((nulls, *vector.shape[1:]), vector.dtype)
        vectors.append(np.ascontiguousarray(np.concatenate([empty, vector[rows]])))
    null = np.zeros(len(rows), np.bool_) if data.null is None else data.null[rows]
    return Column.of(
        f"right {column.name}", column.type, vectors, np.concatenate([np.ones(nulls, np.bool_), null])
    )
