"""Operators that make new rows: joins, unions and reshaping. Each returns the rows and their columns."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from typing import Any, TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Column, Expr, Opaque, Unsupported, call, columns_of, walk
from zkp_nb.formats.plan.operators import Named, Plan, SortKey
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.deferred import Base, RowSet, stem_of
from zkp_nb.frontends.relations.rows import ANY_TABLE, Rows, as_condition, ascending, unused
from zkp_nb.frontends.symbolic import CONTEXT, literal

Columns: TypeAlias = Sequence[tuple[str, Expr]]
"""Expressions, each with the name that it should have in the plan. Names may repeat."""


@dataclass(frozen=True)
class _Side:
    plan: Plan
    names: tuple[str, ...]
    columns: list[Expr]
    key: tuple[Expr, ...]
    order: tuple[SortKey, ...]


def _side(rows: Rows, columns: Columns, taken: Collection[str]) -> _Side:
    """An input of a join. Its expressions become columns, so that they are null where it has no row."""
    hidden = (*rows.key, *(each.expr for each in rows.order))
    wanted = [*columns, *((stem_of(each, "key"), each) for each in hidden)]
    plan, names = deferred.build(rows.members, [expr for _, expr in wanted])
    moved: dict[Expr, Expr] = {expr: expr for _, expr in wanted}
    if any(it in taken or deferred.is_deferred(it) for it in names) or not all(
        isinstance(it, Column) for it in moved
    ):
        named: dict[Expr, str] = {}
        for name, expr in wanted:
            if expr not in named:
                named[expr] = unused(name, {*taken, *named.values()})
        plan = op.Project(
            input=plan, columns=tuple(Named(name=name, expr=expr) for expr, name in named.items())
        )
        names, moved = tuple(named.values()), {expr: Column(name=name) for expr, name in named.items()}
    order = tuple(each.model_copy(update={"expr": moved[each.expr]}) for each in rows.order)
    return _Side(
        plan, names, [moved[expr] for _, expr in columns], tuple(moved[it] for it in rows.key), order
    )


def join(
    how: Any,
    left: Rows,
    left_columns: Columns,
    right: Rows,
    right_columns: Columns,
    on: Callable[[list[Expr], list[Expr]], Expr],
) -> tuple[Rows, list[Expr], list[Expr]]:
    """The joined rows and the columns of both sides, ordered as the left rows and then as the right ones.

    Args:
        how: as in `Join`. A right join is ordered by the right rows first.
        on: makes the condition from the columns of both sides.
    """
    ours = _side(left, left_columns, ())
    theirs = _side(right, right_columns, ours.names)
    plan = op.Join(
        how=how, left=ours.plan, right=theirs.plan, on=as_condition(on(ours.columns, theirs.columns))
    )
    if how in ("semi", "anti"):
        return Rows(RowSet(Base(plan, ours.names, ours.key)), ours.order, left.firm), ours.columns, []
    members = RowSet(Base(plan, (*ours.names, *theirs.names), (*ours.key, *theirs.key)))
    order = (*theirs.order, *ours.order) if how == "right" else (*ours.order, *theirs.order)
    return Rows(members, order, (right if how == "right" else left).firm), ours.columns, theirs.columns


def union(names: Sequence[str], parts: Sequence[tuple[Rows, Sequence[Expr]]]) -> tuple[Rows, list[Expr]]:
    """The rows of one part after those of another. Their `key` is the number of the part and a place in it."""
    unique: list[str] = []
    for name in (*names, CONTEXT.get().fresh("part"), CONTEXT.get().fresh("row")):
        unique.append(unused(name, unique))
    plans: list[Plan] = []
    for number, (rows, exprs) in enumerate(parts):
        listed = [*exprs, literal(number), rows.sequence()]
        named = tuple(Named(name=name, expr=expr) for name, expr in zip(unique, listed, strict=True))
        plans.append(op.Project(input=deferred.build(rows.members, listed)[0], columns=named))
    plan = op.Union(inputs=tuple(plans)) if len(plans) > 1 else plans[0]
    columns: list[Expr] = [Column(name=name) for name in unique]
    return Rows(RowSet(Base(plan, tuple(unique), tuple(columns[-2:]))), ascending(columns[-2:])), columns[:-2]


def largest_table(rows: Rows) -> Rows:
    """Of the tables that some rows come from."""
    return max(map(Rows, deferred.scans_of(rows.members)), key=lambda table: table.count or 0)


def counted(table: Rows, count: int) -> Rows:
    """Rows whose key counts from 0. A plan cannot make up rows, so those of a table serve as digits."""
    base = table.count or 0
    if base < 2:
        table, base = union([], [(table.group(()), [])] * 2)[0], 2
    rows, digit = Rows(table.members), table.key[0]
    number, size = digit, base
    while size < count:
        needed = min(base, -(-count // size))
        digits = Rows(table.members).filter(call("<", digit, literal(needed)))
        rows, (low,), (high,) = join(
            "inner", rows, [("number", number)], digits, [("digit", digit)], lambda *_: TRUE
        )
        number, size = call("+", low, call("*", high, literal(size))), size * needed
    name = CONTEXT.get().fresh("number")
    plan, _ = deferred.build(rows.filter(call("<", number, literal(count))).members, [number])
    key = (Column(name=name),)
    numbers = op.Project(input=plan, columns=(Named(name=name, expr=number),))
    return Rows(RowSet(Base(numbers, (name,), key, count)), ascending(key))


def one_row(scalars: Sequence[Expr]) -> Rows:
    """A single row, over which these scalars can be read."""
    if groups := _groups_of(scalars):
        return Rows(groups)
    if opaque := next((part for part in walk(*scalars) if isinstance(part, Opaque)), None):
        raise Unsupported(opaque.reason)
    # Under tracking, a table of constants is no step from the tables that happen to have been read.
    if CONTEXT.get().is_general and all(map(deferred.is_deferred, columns_of(*scalars))):
        name = CONTEXT.get().fresh("row")
        scan = Base(op.Scan(table=ANY_TABLE, position=name), (name,), (Column(name=name),))
        return Rows(deferred.row_set(scan, ANY_TABLE)).group(())
    raise Unsupported("The values come from no table.")


def of_scalars(names: Sequence[str], records: Sequence[Sequence[Expr]]) -> tuple[Rows, list[Expr]]:
    """A table whose cells are scalars and constants."""
    cells = [cell for record in records for cell in record]
    # The row of a record's own scalars needs no join.
    return union(names, [(one_row(record if _groups_of(record) else cells), record) for record in records])


def _groups_of(scalars: Sequence[Expr]) -> RowSet | None:
    definitions = deferred.row_wise_definitions(scalars)
    return next((scalar.groups for scalar in definitions if isinstance(scalar, deferred.Measured)), None)
