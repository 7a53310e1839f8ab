"""A whole table as a change makes it: what stands between two steps, where these do more than set columns.

Each function gives the tables that may have come of one, and what states it of the committed ones. `child` is the
frame that the steps lead to.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from fractions import Fraction
from functools import partial
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.errors import StatementError, TableError
from zkp_nb.srs import MAX_ROWS
from zkp_nb.statements.bound_table import BoundTable, source_of, uncommitted
from zkp_nb.statements.columns.derive import state_derive
from zkp_nb.statements.conjunctions import conjunction
from zkp_nb.statements.expressions.formula import And, Compare, Reference
from zkp_nb.statements.expressions.values import COMMON, value_at
from zkp_nb.statements.facts.order import longest_order
from zkp_nb.statements.gadgets.matching import active, keyed, known_in, stacked
from zkp_nb.statements.groups.tables import state_group_table
from zkp_nb.statements.inference.making import labelled
from zkp_nb.statements.inference.makingtotals import group_table
from zkp_nb.statements.inference.totals import Total
from zkp_nb.statements.joins.left import InnerJoin, Join, LeftJoin
from zkp_nb.statements.joins.many_to_many import pairs_of, repeats
from zkp_nb.statements.joins.outer import OuterJoin, RightJoin, state_any_join
from zkp_nb.statements.joins.semi import state_semi_join
from zkp_nb.statements.programs.compare import Mask, hash_rows
from zkp_nb.statements.rows.duplicates import state_drop_duplicates
from zkp_nb.statements.rows.filters import state_filter
from zkp_nb.statements.rows.melting import state_melt
from zkp_nb.statements.rows.nulls import state_drop_nulls
from zkp_nb.statements.rows.slicing import state_slice
from zkp_nb.statements.rows.subsets import state_same_rows
from zkp_nb.statements.statement import Statement
from zkp_nb.statements.windows.rank_order import Order
from zkp_nb.table import Column, Table, vectors

Remade = Iterator[tuple[Table, Callable[[BoundTable, BoundTable], Statement]]]


def renamed(table: BoundTable, child: BoundTable, names: Mapping[str, str] | Sequence[str]) -> Remade:
    """Columns under other names, given by their old ones or for all in their order."""
    if not isinstance(names, Mapping):
        if len(names) != len(table.table.names):
            return
        names = dict(zip(table.table.names, names, strict=True))
    columns = [replace(each, name=names.get(each.name, each.name)) for each in table.table.columns]
    before = {new: Reference(op="column", name=old) for old, new in names.items() if old in table.table.names}
    if before and len({each.name for each in columns}) == len(columns):
        after = Table(table.table.n_rows, tuple(columns))
        yield after, lambda parent, child: state_derive(parent, child, before)


def complete(table: BoundTable, child: BoundTable, names: Sequence[str]) -> Remade:
    """The rows without nulls in some columns, or in any, where there are rows of either kind."""
    nulls = {
        each.name: each.null
        for each in table.table.columns
        if each.null is not None and each.null.any() and (each.name in names or not names)
    }
    missing = np.logical_or.reduce([*nulls.values()]) if nulls else np.zeros(1, np.bool_)
    if missing.any() and not missing.all():
        rows = table.table.take(~missing)
        columns = (each.never_null() if each.name in nulls else each for each in rows.columns)
        after = Table(rows.n_rows, tuple(columns))
        yield after, lambda parent, child: state_drop_nulls(parent, child, [*nulls])


def different(table: BoundTable, child: BoundTable, names: Sequence[str]) -> Remade:
    """The first of all rows that agree in some columns, or in every one."""
    source = source_of(table)
    if not {*names} <= {*source.names}:
        return
    (hashes,) = hash_rows([[source.column(name) for name in names or source.names]])
    first = vectors.groups(hashes).first
    if len(first) < table.table.n_rows:
        after = table.table.take(np.sort(first))
        yield after, lambda parent, child: state_drop_duplicates(parent, child, names)


def one_part(table: BoundTable, child: BoundTable, names: Sequence[str]) -> Remade:
    """The rows with the key of the child's first row, where these are so many that it may be named."""
    source, output = source_of(table), source_of(child)
    alike = names if {*names} <= {*output.names} else [name for name in output.names if name in source.names]
    if not alike:
        return
    with suppress(StatementError):
        whole, found = hash_rows([[each.column(name) for name in alike] for each in (source, output)])
        keys = [source.column(name) for name in names]
        (rows,) = hash_rows([keys])
        at = int((whole == found[0]).argmax())
        there = rows == rows[at]
        if whole[at] == found[0] and active(keys)[at] and COMMON <= np.count_nonzero(there) < len(rows):
            tests = [Compare(op="==", column=each.name, value=value_at(each, at)) for each in keys]
            predicate = tests[0] if len(tests) == 1 else And(op="and", terms=tuple(tests))
            yield table.table.take(there), lambda parent, child: state_filter(parent, child, predicate)


def sliced(table: BoundTable, child: BoundTable, start: int | None, end: int | None) -> Remade:
    """The rows from one place on to another."""
    rows = range(table.table.n_rows)[start:end]
    if 0 < len(rows) < table.table.n_rows:
        after = table.table.take(np.arange(rows.start, rows.stop))
        yield after, lambda parent, child: state_slice(parent, child, start, end)


def ordered(table: BoundTable, child: BoundTable, by: Sequence[tuple[str, bool]]) -> Remade:
    """All rows in the order of some columns, the least values first, or the greatest where that is said; nulls last.

    The order is stated, too, and alone where rows are in it already.
    """
    source = source_of(table)
    rows = np.arange(table.table.n_rows)

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        in_order = longest_order(child, *zip(*by, strict=True))
        if parent.table.digest == child.table.digest:
            return in_order
        return conjunction([state_same_rows(parent, child), in_order])

    with suppress(StatementError):  # texts have no order
        for name, greatest_first in reversed(by):
            order = Order((), source.column(name), descending=greatest_first)
            places = np.full(len(rows), len(rows))
            places[order.rows] = np.cumsum(order.leads)
            rows = rows[np.argsort(places[rows], kind="stable")]
        yield table.table.take(rows) if (np.diff(rows) != 1).any() else table.table, state


class Unpivot(NamedTuple):
    """A wide table made long, as code describes it.

    Attributes:
        kept: columns whose values are repeated.
        melted: those whose names and values become rows; none for all others.
        variable, value: the columns that hold the names and the values.
    """

    kept: tuple[str, ...] = ()
    melted: tuple[str, ...] = ()
    variable: str = "variable"
    value: str = "value"


def melted(table: BoundTable, child: BoundTable, unpivot: Unpivot) -> Remade:
    """Each row once for each melted column, column after column."""
    kept, names, variable, value = unpivot
    source, rows = source_of(table), table.table.n_rows
    names = names or tuple(name for name in source.names if name not in kept)
    fits = {*kept, *names} <= {*source.names} and rows * len(names) <= MAX_ROWS
    if not names or not fits or {variable, value} & {*kept}:
        return
    every = np.arange(rows, dtype=np.int64)
    with suppress(StatementError, TableError):
        columns = (
            *(table.table.select(kept).take(np.tile(every, len(names))).columns if kept else ()),
            labelled(variable, names, np.repeat(np.arange(len(names)), rows)),
            stacked(value, [source.column(name) for name in names], [every] * len(names)),
        )
        after = Table(rows * len(names), columns)
        yield after, lambda parent, child: state_melt(parent, child, variable, value)


class Merge(NamedTuple):
    """A join as code describes it.

    Attributes:
        left, right: key columns of either table; none for the columns that both have.
        how: "inner", or "left", "right" or "outer" where rows of that table, or of both, are kept that have no match;
            "semi" or "anti" where rows are chosen whose key the right table has, or lacks.
        suffixes: what stands behind names that both tables have.
        taken: columns of the right table; none for all.
        one_key: the key columns of one table stand for those of both.
        table: what the code calls the right table, where it has a name.
        called: pairs of the name that a column of the right table has, and of that which the code gives it before.
    """

    left: tuple[str, ...]
    right: tuple[str, ...]
    how: str
    suffixes: tuple[str, str] = ("", "")
    taken: tuple[str, ...] = ()
    one_key: bool = False
    table: str = ""
    called: tuple[tuple[str, str], ...] = ()

    def turned(self) -> Merge:
        """The same with the right table as the left one; of which columns were taken, it knows nothing."""
        how = {"left": "right", "right": "left"}.get(self.how, self.how)
        first, second = self.suffixes
        return Merge(self.right, self.left, how, (second, first), (), self.one_key)


FINER: Final = (12, 6)
"""Digits that means and quotients in between are rounded to, where those of the result do not suffice."""

_KEPT: Final = {
    "inner": (False, False),
    "left": (True, False),
    "right": (False, True),
    "outer": (True, True),
    "full": (True, True),
}
"""Of which tables a join keeps rows without a match."""


def grouped(table: BoundTable, child: BoundTable, by: Sequence[str], totals: Sequence[Total]) -> Remade:
    """One row for each key, with totals under the names that the code gives them."""
    aggregates = [(each.name, each.function, each.column or None) for each in totals]
    for digits in _digits_of(child, totals):
        with suppress(StatementError, TableError, ValueError, OverflowError):
            after = _as_in(child, group_table(table, by, aggregates, digits), by, totals)
            yield after, lambda parent, child: state_group_table(parent, child, by, aggregates)


def _digits_of(child: BoundTable, totals: Sequence[Total]) -> Sequence[Mapping[str, int]]:
    """To how many digits means and variances may be rounded: to those of the frame's column, which may have got a
    suffix, or of any column, and twice as many where a root is taken; or to many, as something is made of them.
    """
    scales = {each.name: each.type.scale or 0 for each in child.table.columns}
    rounded = [
        each for each in totals if each.function in ("mean", "var") or isinstance(each.function, Fraction)
    ]
    if not rounded:
        return [{}]
    own = {
        total.name: [scale for name, scale in scales.items() if name.startswith(total.name)]
        for total in rounded
    }
    found = [{}] if not all(own.values()) else [{name: max(each) for name, each in own.items()}]
    found += [dict.fromkeys(own, most) for most in (max(scales.values()), *FINER)]
    return [
        {each.name: digits[each.name] * (1 + each.root) for each in rounded} for digits in found if digits
    ]


def _as_in(child: BoundTable, groups: Table, by: Sequence[str], totals: Sequence[Total]) -> Table:
    """The groups in the frame's order, where it has them: in it they are sorted, or as they first occur. It may have
    others besides, as `resample("D")` makes days without rows: sums of nothing.
    """
    with suppress(StatementError, TableError):
        sides = (uncommitted(groups, "groups", child), child)
        ours, theirs = hash_rows([[source_of(each).column(name) for name in by] for each in sides])
        known = vectors.known(ours, theirs)
        adds_up = {each.function for each in totals} <= {"sum", "count", "size"}
        if vectors.repeated(theirs) or not vectors.known(theirs, ours).all() or not (adds_up or known.all()):
            return groups
        found = groups.take(vectors.places(ours, theirs))
        if known.all():
            return found
        keys = child.table.select(by).aligned(groups.types())
        columns = (
            keys.column(each.name)
            if each.name in by
            else Column.of(each.name, each.type, (np.where(known, each.data[0], 0),), None)
            for each in found.columns
        )
        return Table(found.n_rows, tuple(columns))
    return groups


def joined(table: BoundTable, child: BoundTable, merge: Merge) -> Remade:
    """The rows with what another table has for their keys, whichever of the two the code calls the left one."""
    others = child.parents
    named = [each for each in others if each.name.partition(",")[0] == merge.table]
    if any(each.table.digest == table.table.digest for each in named) and (
        _is_key(table, merge.right) or (merge.left and not any(_is_key(each, merge.left) for each in others))
    ):
        return  # the code begins with the other table, and so does the statement
    for other in others:
        ways = [merge] if other in named else [merge.turned()] if named else [merge, merge.turned()]
        for way in ways if merge.how in _KEPT or other in named else ():
            with suppress(StatementError, TableError):
                after, state = matched(table, other, way)
                yield after, partial(state, other)


def _is_key(table: BoundTable, names: Sequence[str]) -> bool:
    """Whether no two rows have the same values in some columns, nulls aside."""
    return bool(names) and {*names} <= {*table.table.names} and not repeats(table, names)


def matched(
    left: BoundTable, right: BoundTable, merge: Merge
) -> tuple[Table, Callable[[BoundTable, BoundTable, BoundTable], Statement]]:
    """Each row with the one that has its key; and what states it of the right table, the left one and the result.

    Raises:
        StatementError: a table lacks its key, the right one has one twice, or two columns have one name.
        TableError: no row is left.
    """
    if merge.how not in _KEPT:
        return _chosen_by(left, right, merge)
    called = dict(merge.called)
    known_as = {called.get(name, name): name for name in right.table.names}
    both = tuple(name for name in left.table.names if name in known_as)
    keys = merge.left or both, merge.right or tuple(known_as[name] for name in both)
    ours, theirs = (
        [source_of(side).column(name) for name in names]
        for side, names in zip((left, right), keys, strict=True)
    )
    there = np.flatnonzero(active(theirs)) if theirs else np.arange(0)
    if not len(there):
        raise StatementError(f"`{right.name}` has no keys.")
    keeps_left, keeps_right = _KEPT[merge.how]
    if repeats(right, keys[1]) and (keeps_right or not repeats(left, keys[0])):
        raise StatementError(f"`{right.name}` has a key twice.")
    rows, at = pairs_of(ours, theirs, keeps_left=keeps_left)
    looked_up, known = hash_rows([ours, theirs])
    alone = there[~vectors.known(keyed(looked_up, ours), known[there])] if keeps_right else there[:0]
    taken = [each for each in merge.taken or right.table.names if not merge.one_key or each not in keys[1]]
    every = len(rows) == left.table.n_rows and bool((rows == np.arange(len(rows))).all())
    whole = left.table if every and not len(alone) else left.table.take(np.append(rows, 0 * alone))
    without = np.arange(len(rows) + len(alone)) >= len(rows)
    unmatched = np.append(at < 0, np.zeros(len(alone), np.bool_))
    shared = dict(zip(keys[0], zip(ours, theirs, strict=True), strict=True)) if merge.one_key else {}
    sides = (
        [
            stacked(each.name, shared[each.name], (rows, alone))
            if len(alone) and each.name in shared
            else null_where(without, each)
            for each in whole.columns
        ],
        [
            replace(null_where(unmatched, each), name=called.get(each.name, each.name))
            for each in right.table.select(taken).take(np.append(np.maximum(at, 0), alone)).columns
        ],
    )
    new = {each.name for each in sides[1]}
    columns = tuple(
        replace(each, name=each.name + suffix) if each.name in both and each.name in new else each
        for side, suffix in zip(sides, merge.suffixes, strict=True)
        for each in side
    )
    if len({each.name for each in columns}) < len(columns):
        raise StatementError("Two columns of a join have one name.")
    after = Table(len(rows) + len(alone), columns)
    cls: type[Join] = LeftJoin if keeps_left or every else InnerJoin
    if len(alone):
        cls = OuterJoin if keeps_left else RightJoin
    return after, lambda right, parent, child: state_any_join(cls, parent, right, child, *keys)


def _chosen_by(
    left: BoundTable, right: BoundTable, merge: Merge
) -> tuple[Table, Callable[[BoundTable, BoundTable, BoundTable], Statement]]:
    """The rows whose key the other table has, or lacks."""
    anti = merge.how == "anti"
    ours, theirs = (
        [source_of(side).column(name) for name in names]
        for side, names in ((left, merge.left), (right, merge.right))
    )
    after = left.table.take(known_in(ours, theirs) != anti)
    return after, lambda right, parent, child: state_semi_join(
        parent, right, child, merge.left, merge.right, anti
    )


def looked_up(table: BoundTable, other: BoundTable, merge: Merge, into: str) -> Column:
    """The column that a merge takes of another table, for the key of each row; null where there is none. Raises as
    `matched`.
    """
    keys = uncommitted(table.table.select(merge.left), table.name, table)
    after, _ = matched(keys, other, merge._replace(suffixes=("", ", looked up")))
    return replace(after.columns[-1], name=into)


def null_where(missing: Mask, column: Column) -> Column:
    """The column without its values in some rows."""
    if not missing.any():
        return column
    cells = [vector.copy() for vector in column.data]
    for vector in cells:
        vector[missing] = 0
    null = missing if column.null is None else column.null | missing
    return Column.of(column.name, column.type, cells, null, column.texts)
