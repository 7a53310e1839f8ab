"""Ordered rows, and what can be computed over them. A frame is `Rows` with one expression for each column."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from typing import Any, Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import predicates_in, without_checks
from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Call,
    Column,
    Expr,
    Opaque,
    Unsupported,
    all_of,
    call,
    nodes_of,
)
from zkp_nb.formats.plan.operators import Measure, Named, Plan, Scan, SortKey, tables_of, with_renamed_tables
from zkp_nb.formats.plan.tie_breaks import as_tie_breaks
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.deferred import Base, Groups, RowSet, Top, Where, define, row_set, stem_of
from zkp_nb.frontends.symbolic import CONTEXT, Result, Source, literal

FALSE: Final = literal(False)
ANY_TABLE: Final = "\0any"
"""Scanned only to make a row of constants. `Rows.result` puts a table in its place."""

COMPOUND: Final = "compound"
"""Wraps the parts of a cell, which are shared one by one. No circuit has this function."""
_LARGE: Final = 40
"""Nodes of an expression that is not copied. Repeated `x = f(x, x)` would otherwise grow exponentially."""


@dataclass(frozen=True)
class Rows:
    """Rows in an order. An expression over them is also one over whatever is filtered, sorted or cut from them.

    Attributes:
        firm: how many keys of the order the library promises, if not all. The others are its usual way with ties.
    """

    members: RowSet
    order: tuple[SortKey, ...] = ()
    firm: int | None = None

    @staticmethod
    def scan(source: Source) -> Rows:
        """The rows of a table. Its columns are `Column(name=...)` for its committed names."""
        name = CONTEXT.get().fresh("row")
        plan = Scan(table=source.table, position=name)
        members = row_set(Base(plan, (*source.names, name), (Column(name=name),), source.rows), source.table)
        return Rows(members, ascending(Rows(members).key))

    @property
    def key(self) -> tuple[Expr, ...]:
        """Expressions that tell the rows apart. They may be null."""
        step = self.members.lineage[-1].step
        if isinstance(step, Groups):
            return tuple(Column(name=each.name) for each in step.keys)
        assert isinstance(step, Base)
        return step.key

    @property
    def count(self) -> int | None:
        """The number of rows, if it is that of a committed table."""
        return self.members.step.count if isinstance(self.members.step, Base) else None

    @property
    def is_never_empty(self) -> bool:
        """Whether there is a row on any data, as in a table with a total."""
        return isinstance(step := self.members.step, Base) and _has_row(step.plan)

    def filter(self, predicate: Expr) -> Rows:
        """The rows for which the predicate is true."""
        predicate = as_condition(predicate)
        return self if predicate == TRUE else replace(self, members=row_set(Where(self.members, predicate)))

    def sort(self, keys: Sequence[SortKey], *, stable: bool = True) -> Rows:
        """The rows in another order. Ties keep theirs, which only a stable sort or a method promises."""
        used = {each.expr for each in keys}
        if CONTEXT.get().is_general:
            kept = self.order[: self.firm if stable else 0]
            earlier = kept + as_tie_breaks((self.order or ascending(self.key))[len(kept) :])
            return Rows(self.members, (*keys, *(key for key in earlier if key.expr not in used)))
        order = (*keys, *(each for each in self.order if each.expr not in used))
        if not stable or self.firm is not None:
            promised = [each for each in self.order[: self.firm] if stable and each.expr not in used]
            return Rows(self.members, order, len(keys) + len(promised))
        return Rows(self.members, order)

    def reverse(self) -> Rows:
        """The last row first."""
        flip = (
            it.model_copy(update={"descending": not it.descending, "nulls_first": not it.nulls_first})
            for it in self.order
        )
        return replace(self, order=tuple(flip))

    def limit(self, count: int | None, offset: int = 0) -> Rows:
        """`count` rows, or all, after the first `offset`."""
        keys = self.order[: self.firm] or ascending(self.key)
        if self.firm == 0 and CONTEXT.get().is_checked_by_run:
            keys = self.order or keys  # The library's usual order, which a plain run checks.
        if count == 0:
            return self.filter(FALSE)
        if count is None and not offset:
            return self
        if not keys or (self.count is not None and self.order == ascending(self.key)):
            lower = [call(">=", self.position(), literal(offset))] if offset else []
            upper = [] if count is None else [call("<", self.position(), literal(offset + count))]
            return self.filter(all_of([*lower, *upper]))
        return replace(self, members=row_set(Top(self.members, keys, count, offset)))

    def distinct(self, keys: Sequence[Expr]) -> Rows:
        """The first row for each value of the keys."""
        return self.filter(call("=", self.window("row_number", None, keys, order=self.order), literal(1)))

    def position(self) -> Expr:
        """The number of each row, from 0."""
        if self.count is not None and self.order == ascending(self.key):
            return self.key[0]
        if not self.key:
            return literal(0)
        return call("-", self.window("row_number", order=self.order or ascending(self.key)), literal(1))

    def sequence(self) -> Expr:
        """A number that increases from row to row. It is cheaper than `position` where rows were only left out."""
        whole = replace(self, members=self.members.lineage[-1])
        return (whole if whole.count is not None and self.order == ascending(self.key) else self).position()

    def window(
        self, function: str, arg: Expr | None = None, partition: Sequence[Expr] = (), **options: Any
    ) -> Expr:
        """A measure over the partition of each row. The options are fields of `Measure`, such as `order=rows.order`."""
        stem, measure = _measure(function, arg, options)
        return define(stem, deferred.Windowed(self.members, tuple(partition), measure))

    def scalar(self, function: str, arg: Expr | None = None, **options: Any) -> Expr:
        """A measure over all rows. It can be used in expressions over any rows."""
        return self.group(()).measure(function, arg, **options)

    def group(self, keys: Sequence[Expr]) -> Rows:
        """One row for each value of the keys, null included, ordered by them. Its `key` holds them."""
        names: list[str] = []
        for each in keys:
            names.append(unused(stem_of(each, "key"), names))
        named = tuple(Named(name=name, expr=each) for name, each in zip(names, keys, strict=True))
        members = row_set(Groups(self.members, named), (self.members, tuple(keys)))
        return Rows(members, ascending(Rows(members).key))

    def measure(self, function: str, arg: Expr | None = None, **options: Any) -> Expr:
        """Of rows that `group` gave: a measure of each group. Its expressions are over the grouped rows."""
        stem, measure = _measure(function, arg, options)
        return define(stem, deferred.Measured(self.members.lineage[-1], measure))

    def lookup(
        self, value: Expr, own_keys: Sequence[Expr], wanted: Sequence[Expr], *, nulls_match: bool = False
    ) -> Expr:
        """Over the rows of `wanted`: the value in the one row whose keys equal it, or null."""
        equality = "not_distinct" if nulls_match else "="
        found = deferred.LookedUp(self.members, tuple(wanted), tuple(own_keys), equality, value)
        return define(stem_of(value, "value"), found)

    def is_related(self, other: Rows) -> bool:
        """Whether both are selections of the same rows."""
        return self.members.lineage[-1] is other.members.lineage[-1]

    def is_within(self, other: Rows) -> bool:
        """Whether these rows were selected from the others, or are they."""
        return other.members in self.members.lineage

    def aligned(self, expr: Expr, other: Rows) -> Expr:
        """An expression over related rows as one over these. It is null in the rows that the others lack."""
        if not self.is_related(other):
            raise Unsupported("The values belong to the rows of another table.")
        own = self.members.lineage
        apart = [each for each in other.members.lineage if each not in own]
        if not apart:
            return expr
        conditions = [each.step.predicate for each in reversed(apart) if isinstance(each.step, Where)]
        needed = deferred.row_wise_definitions([expr, *conditions])
        if len(conditions) < len(apart) or any(
            isinstance(it, deferred.Windowed) and it.rows in apart for it in needed
        ):
            return other.lookup(expr, self.key, self.key, nulls_match=Rows(own[-1]).count is None)
        return call("case", all_of(conditions), expr, NULL)

    def result(self, columns: Iterable[tuple[str, Expr]]) -> Result:
        """The table with these committed names and columns."""
        named = tuple(Named(name=name, expr=expr) for name, expr in columns)
        keys = [key.expr for key in self.order]
        try:
            plan = deferred.build_bounded(self.members, [*(column.expr for column in named), *keys])
        except deferred.TooLarge as error:
            plan, unproven = deferred.build_bounded(self.members, keys), Opaque(reason=error.what)
            named = tuple(
                Named(name=column.name, expr=unproven) if deferred.definitions_in([column.expr]) else column
                for column in named
            )
        return Result(_with_real_tables(plan), named, self.order, firm=self.firm)


def is_position_in(members: RowSet, expr: Expr) -> bool:
    """Whether an expression numbers these rows, or those that they were selected from, in some order."""
    if not (isinstance(expr, Call) and expr.function == "-" and isinstance(expr.args[0], Column)):
        return False
    window = deferred.definitions_in(expr.args[:1]).get(expr.args[0].name)
    if not isinstance(window, deferred.Windowed) or window.partition or expr.args[1] != literal(1):
        return False
    return window.measure.function == "row_number" and window.rows in members.lineage


def _has_row(plan: Plan) -> bool:
    match plan:
        case op.Aggregate(keys=()):
            return True
        case op.Aggregate() | op.Project() | op.Window() | op.Union():
            return any(map(_has_row, op.inputs_of(plan)))
        case op.Join(how="left" | "full"):
            return _has_row(plan.left)
        case op.Join(how="inner") if plan.on == TRUE:
            return _has_row(plan.left) and _has_row(plan.right)
    return False


def _with_real_tables(plan: Plan) -> Plan:
    """It prefers a table that the plan reads anyway, so that constants tie it to no other source."""
    if ANY_TABLE not in (tables := tables_of(plan)):
        return plan
    scanned = [table for table in deferred.schemas() if table != ANY_TABLE]
    if not scanned:
        raise Unsupported("The values come from no table.")
    return with_renamed_tables(plan, {ANY_TABLE: min(scanned, key=lambda table: table not in tables)})


def _measure(function: Any, arg: Expr | None, options: dict[str, Any]) -> tuple[str, Measure]:
    stem = f"{function}_{stem_of(arg, '')}".removesuffix("_")
    return stem, Measure(name="", function=function, arg=arg, **options)


def ascending(exprs: Iterable[Expr]) -> tuple[SortKey, ...]:
    """The order by these expressions, with nulls last."""
    return tuple(SortKey(expr=each) for each in exprs)


def unused(name: str, taken: Collection[str]) -> str:
    """The name, with a number if it is taken."""
    return CONTEXT.get().fresh(name.partition("#")[0]) if name in taken else name


def shared(expr: Expr, stem: str = "value") -> Expr:
    """The same values, as a deferred column if the expression is large. Use it before an expression is copied."""
    if not _is_large(expr) or (isinstance(expr, Call) and expr.function == COMPOUND):
        return expr
    # The column is computed on all rows. Its checks stay here, so that a `case` around the result still scopes them.
    value = without_checks(expr)
    value = define(stem, deferred.Computed(value)) if _is_large(value) else value
    for predicate in predicates_in(expr):
        value = call("checked", shared(predicate, "condition"), value)
    return value


def _is_large(expr: Expr) -> bool:
    return any(True for _ in islice(nodes_of(expr), _LARGE, None))


def as_condition(expr: Expr) -> Expr:
    """A simpler expression that is true for the same rows: in a condition, null is as good as false."""
    if isinstance(expr, Call) and expr.function == "coalesce" and expr.args[1:] == (FALSE,):
        return as_condition(expr.args[0])
    if isinstance(expr, Call) and expr.function in ("and", "or"):
        return call(expr.function, *map(as_condition, expr.args))
    return expr
