"""Places exchanges in a plan, so that every operator finds all the rows that it relates in one partition or bucket.

An exchange commits the rows of a subplan again, in buckets, with equal keys in the same bucket.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import Final, NamedTuple

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import (
    TRUE,
    Call,
    Column,
    Expr,
    Opaque,
    Unsupported,
    all_of,
    columns_of,
    conjuncts,
)
from zkp_nb.formats.plan.operators import Named, Plan, Schemas

LIVE: Final = "live"
"""The last column of a bucket, which is false on its padding."""

MAX_EXCHANGES: Final = 64
"""Of one claim. Each repeats a part of the plan, so this bounds a verifier's work before it compares any part."""

IN_STEPS: Final = "Prove a filtered or grouped table first, and continue from that."


class Exchange(NamedTuple):
    """A hidden table whose partitions are buckets.

    Attributes:
        table: its name in the plans that read it.
        plan: gives its live rows, partition by partition.
        keys: the numbers of the columns that decide a row's bucket.
        nulls: for each key, whether null equals null. If not, a row with a null there may lie in any bucket.
    """

    table: str
    plan: op.Project
    keys: tuple[int, ...]
    nulls: tuple[bool, ...]

    @property
    def names(self) -> list[str]:
        """Its columns."""
        return [*(column.name for column in self.plan.columns), LIVE]

    def rows(self) -> op.Project:
        """The plan that reads its live rows."""
        live = op.Filter(input=op.Scan(table=self.table), predicate=Column(name=LIVE))
        return op.Project(input=live, columns=_kept(self.names[:-1]))


class _Equality(NamedTuple):
    condition: Call
    left: Expr
    right: Expr


class Distribution:
    """Rewrites plans so that their result is the union of their results on the partitions or buckets that they scan.

    Args:
        large: the tables that are read partition by partition.

    Attributes:
        groups: the exchanges so far, each after those that it reads. The two sides of a join are one group.
    """

    def __init__(self, schemas: Schemas, large: Collection[str]) -> None:
        self._schemas, self._large = schemas, large
        self.groups: list[tuple[Exchange, ...]] = []

    def scans(self, plan: Plan) -> int:
        """How often a plan scans a large table."""
        return sum(isinstance(it, op.Scan) and it.table in self._large for it in op.operators_of(plan))

    def rewritten(self, plan: Plan, needed: Collection[str], filters: Sequence[Expr] = ()) -> Plan:
        """The plan with exchanges. One that scans a large table once and has no aggregate above it stays as it is.

        Args:
            needed: the columns that are read above it. Reading any other may be refused.
            filters: conditions that operators above it apply to all its rows.

        Raises:
            Unsupported: it has an operator that needs all rows at once.
        """
        if not self.scans(plan):
            # Every partition must see the same rows, so the prover may have no choice among ties.
            if not all(map(_is_determined, op.operators_of(plan))):
                raise unsupported("a join with a subquery that has a limit, a window, first or last")
            return plan
        read = {*needed, *columns_of(*op.expressions_of(plan))}
        match plan:
            case op.Scan(position=None):
                return plan
            case op.Filter():
                below = self.rewritten(plan.input, read, [*filters, *conjuncts(plan.predicate)])
            case op.Sort(limit=None, offset=0):
                below = self.rewritten(plan.input, needed)
            case op.Project():
                exprs = (column.expr for column in plan.columns if column.name in needed)
                below = self.rewritten(plan.input, columns_of(*exprs))
            case op.Join():
                return self._joined(plan, read, filters)
            case op.Aggregate() if plan.keys and _is_determined(plan):
                read = columns_of(*op.expressions_of(plan))
                return self.grouped(plan, self.rewritten(plan.input, read))
            case _:
                raise unsupported(_REFUSED.get(plan.op, "a tree model"))
        return op.with_inputs(plan, [below])

    def grouped(self, plan: op.Aggregate, rows: Plan) -> Plan:
        """An aggregate with keys that runs bucket by bucket, given its rewritten input."""
        names = op.names_of(plan.input, self._schemas)
        if not plan.measures:
            # Each partition drops its own duplicates first, so that a frequent key cannot fill a bucket.
            rows, names = _inner(plan, rows), tuple(key.name for key in plan.keys)
            plan = op.Aggregate(input=rows, keys=_kept(names))
        keys, read = [key.expr for key in plan.keys], columns_of(*op.expressions_of(plan))
        exchange, moved = self._exchanged(rows, names, read, keys, [True] * len(keys))
        self.groups.append((exchange,))
        return _inner(plan, moved)

    def _joined(self, plan: op.Join, read: Collection[str], filters: Sequence[Expr]) -> Plan:
        sides = plan.left, plan.right
        names = [op.names_of(side, self._schemas) for side in sides]
        own, is_inner = conjuncts(plan.on), plan.how == "inner"
        if is_inner and self.scans(plan) > 1:
            # A join with commas has its keys in WHERE. They are needed before its rows are exchanged.
            own = [*dict.fromkeys([*own, *(it.condition for it in _equalities(filters, *names))])]
            plan = plan.model_copy(update={"on": all_of(it for it in own if it != TRUE)})
            read = {*read, *columns_of(plan.on)}
        passed = [*filters, *own] if is_inner else []
        left = self.rewritten(plan.left, read, filters if plan.how in ("left", "semi", "anti") else passed)
        right = self.rewritten(plan.right, read, passed)
        if not all(map(self.scans, sides)):
            is_left = bool(self.scans(plan.left))
            if plan.how not in (("inner", "left", "semi", "anti") if is_left else ("inner", "right")):
                raise unsupported(f"a {plan.how} join with it on the {'left' if is_left else 'right'}")
            return op.with_inputs(plan, [left, right])
        if not (keys := [*_equalities(own, *names)]):
            raise Unsupported(
                "A join of two partitioned datasets needs an equality between their columns.",
                todo="Write JOIN ... ON a.key = b.key, and NOT EXISTS in place of NOT IN.",
            )
        nulls = [key.condition.function == "not_distinct" for key in keys]
        first, left = self._exchanged(left, names[0], read, [key.left for key in keys], nulls)
        second, right = self._exchanged(right, names[1], read, [key.right for key in keys], nulls, 1)
        self.groups.append((first, second))
        return op.with_inputs(plan, [left, right])

    def _exchanged(
        self, rows: Plan, names: Sequence[str], read: Collection[str], keys: Sequence[Expr],
        nulls: Sequence[bool], side: int = 0,
    ) -> tuple[Exchange, Plan]:  # fmt: skip
        """An exchange of the columns that are read, and the plan that takes the place of the rows."""
        if (number := sum(map(len, self.groups)) + side + 1) > MAX_EXCHANGES:
            raise Unsupported(
                f"A query may move the rows of partitioned datasets to buckets at most {MAX_EXCHANGES} times.",
                why="A join of two does so twice, and each argument of a DISTINCT aggregate once.",
                todo="Split it into several queries.",
            )
        exprs = dict.fromkeys([*keys, *(Column(name=name) for name in names if name in read)])
        places = {expr: place for place, expr in enumerate(exprs)}
        stored = {expr: f"column {place + 1}" for expr, place in places.items()}
        exchange = Exchange(
            f"{max(self._schemas, key=len)} exchange {number}",  # Longer than any name in the plan.
            op.Project(input=rows, columns=tuple(Named(name=stored[expr], expr=expr) for expr in exprs)),
            tuple(places[key] for key in keys),
            tuple(nulls),
        )
        columns = (
            Named(name=name, expr=Column(name=stored[Column(name=name)]) if name in read else Opaque())
            for name in names
        )
        return exchange, op.Project(input=exchange.rows().input, columns=tuple(columns))


_REFUSED: Final = {
    "scan": "a row number",
    "sort": "a limit",
    "window": "a window function",
    "union": "a union",
    "aggregate": "a subquery with first, last or an aggregate without keys",
}


def unsupported(what: str) -> Unsupported:
    """The error for an operator that needs all rows at once."""
    return Unsupported(f"A query cannot apply {what} to the rows of a partitioned dataset.", todo=IN_STEPS)


def _kept(names: Sequence[str]) -> tuple[Named, ...]:
    return tuple(Named(name=name, expr=Column(name=name)) for name in names)


def _inner(plan: op.Aggregate, rows: Plan) -> Plan:
    """The aggregate of other rows. Under a filter, the lowering does not take its groups for those of the output."""
    return op.Filter(input=op.with_inputs(plan, [rows]), predicate=TRUE)


def _equalities(conditions: Sequence[Expr], left: Sequence[str], right: Sequence[str]) -> Iterator[_Equality]:
    """The conditions that equate an expression of some columns with one of others."""
    left_names, right_names = {*left}, {*right}
    for condition in conditions:
        if not isinstance(condition, Call) or condition.function not in ("=", "not_distinct"):
            continue
        for a, b in (condition.args, condition.args[::-1]) if len(condition.args) == 2 else ():
            if set() < columns_of(a) <= left_names and set() < columns_of(b) <= right_names:
                yield _Equality(condition, a, b)


def _is_determined(plan: Plan) -> bool:
    match plan:
        case op.Window():
            return False
        case op.Sort():
            return plan.limit is None and not plan.offset
        case op.Aggregate():
            return all(measure.function not in ("first", "last") for measure in plan.measures)
    return True
