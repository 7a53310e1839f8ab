"""Places exchanges in a plan, so that every operator finds all the rows that it relates in one partition or bucket.

An exchange commits the rows of a subplan again, in buckets, with equal keys in the same bucket.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from itertools import product
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.aggregates import RANKS
from zkp_nb.circuits.plans.circuit import USUAL, Version
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import (
    TRUE,
    Call,
    Column,
    Expr,
    Literal,
    Opaque,
    Unsupported,
    all_of,
    call,
    columns_of,
    conjuncts,
    substitute,
)
from zkp_nb.formats.plan.operators import Named, Plan, Schemas

LIVE: Final = "live"
"""The last column of a bucket, which is false on its padding."""

MAX_EXCHANGES: Final = 64
"""Of one stage. Each repeats a part of the plan, so this bounds a verifier's work before it compares any part."""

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
        return op.Project(input=live, columns=identity_columns(self.names[:-1]))


class _Equality(NamedTuple):
    condition: Call
    left: Expr
    right: Expr


class Distribution:
    """Rewrites plans so that their result is the union of their results on the partitions or buckets that they scan.

    Args:
        large: the tables that are read partition by partition.
        version: of the plan. Windows, unions, `first` and `last` need version 3.

    Attributes:
        groups: the exchanges so far, each after those that it reads. The two sides of a join are one group.
    """

    def __init__(self, schemas: Schemas, large: Collection[str], version: Version = USUAL) -> None:
        self._schemas, self._large, self._version = schemas, large, version
        self.groups: list[tuple[Exchange, ...]] = []

    def count_large_scans(self, plan: Plan) -> int:
        """How often a plan scans a large table."""
        return sum(isinstance(it, op.Scan) and it.table in self._large for it in op.occurrences_of(plan))

    def rewrite(self, plan: Plan, needed: Collection[str], filters: Sequence[Expr] = ()) -> Plan:
        """The plan with exchanges. One that scans a large table once and has no aggregate above it stays as it is.

        Args:
            needed: the columns that are read above it. Reading any other may be refused.
            filters: conditions that operators above it apply to all its rows.

        Raises:
            Unsupported: it has an operator that needs all rows at once.
        """
        if not self.count_large_scans(plan):
            # Every partition must see the same rows, so the prover may have no choice among ties.
            if not all(map(is_tie_independent, op.operators_of(plan))):
                raise unsupported("a join with a subquery that has a limit, a window, first or last")
            return plan
        read = {*needed, *columns_of(*op.expressions_of(plan))}
        match plan:
            case op.Scan(position=None):
                return plan
            case op.Filter():
                below = self.rewrite(plan.input, read, [*filters, *conjuncts(plan.predicate)])
            case op.Sort(limit=None, offset=0):
                below = self.rewrite(plan.input, needed)
            case op.Project():
                exprs = (column.expr for column in plan.columns if column.name in needed)
                below = self.rewrite(plan.input, columns_of(*exprs))
            case op.Join():
                return self._rewrite_join(plan, read, filters)
            case op.Aggregate() if plan.keys and (self._version > 2 or is_tie_independent(plan)):
                read = columns_of(*op.expressions_of(plan))
                return self.group_in_buckets(plan, self.rewrite(plan.input, read))
            case op.Window() if plan.partition and self._version > 2:
                below = self._window_input(plan, read, filters)
            case op.Union() if self._version > 2:
                names = op.names_of(plan, self._schemas)
                return op.Union(
                    inputs=tuple(self._union_input(source, names, needed) for source in plan.inputs)
                )
            case _:
                raise unsupported(_REFUSED.get(plan.op, "a tree model"))
        return op.with_inputs(plan, [below])

    def _union_input(self, plan: Plan, names: Sequence[str], needed: Collection[str]) -> Plan:
        """An input of a union, with the union's column names, so that it can take the union's place."""
        own = dict(zip(names, op.names_of(plan, self._schemas), strict=True))
        rows = self.rewrite(plan, {own[name] for name in names if name in needed})
        columns = tuple(Named(name=name, expr=Column(name=own[name])) for name in names)
        return op.Project(
            input=op.Filter(input=rows, predicate=TRUE), columns=columns
        )  # See `_nest_aggregate`.

    def _window_input(self, plan: op.Window, read: Collection[str], filters: Sequence[Expr]) -> Plan:
        """The rows of a window in buckets. Where only its first ranks are kept, later rows are dropped twice: before
        the exchange, so that a frequent key cannot fill a bucket, and after it, so that their ties do not matter.
        """
        names, limit = op.names_of(plan.input, self._schemas), _rank_limit(plan, filters)

        def prune(rows: Plan) -> Plan:
            return _leading_rows(rows, names, plan.partition, plan.measures[0], limit) if limit else rows

        rows = prune(self.rewrite(plan.input, read))
        exchange, moved = self._exchange(rows, names, read, plan.partition, [True] * len(plan.partition))
        self.groups.append((exchange,))
        return prune(moved)

    def gather(self, plan: op.Sort) -> tuple[Exchange, Plan]:
        """An exchange without keys of the rows that a limit could keep, and the limit over its table."""
        assert plan.limit is not None
        source, keys = plan.input, plan.keys
        read = {*op.names_of(source, self._schemas)}
        if isinstance(source, op.Project):  # It is applied afterwards, since no table can store a quotient.
            definitions = {Column(name=column.name): column.expr for column in source.columns}
            keys = tuple(key.model_copy(update={"expr": substitute(key.expr, definitions)}) for key in keys)
            source, read = source.input, columns_of(*definitions.values())
        names, rank = op.names_of(source, self._schemas), op.Measure(name="", function="rank", order=keys)
        rows = _leading_rows(self.rewrite(source, read), names, (), rank, plan.offset + plan.limit)
        exchange, moved = self._exchange(rows, names, read or names[:1], (), ())
        return exchange, op.with_inputs(
            plan, [moved if source is plan.input else op.with_inputs(plan.input, [moved])]
        )

    def group_in_buckets(self, plan: op.Aggregate, rows: Plan) -> Plan:
        """An aggregate with keys that runs bucket by bucket, given its rewritten input."""
        names = op.names_of(plan.input, self._schemas)
        if not plan.measures:
            # Each partition drops its own duplicates first, so that a frequent key cannot fill a bucket.
            rows, names = _nest_aggregate(plan, rows), tuple(key.name for key in plan.keys)
            plan = op.Aggregate(input=rows, keys=identity_columns(names))
        keys, read = [key.expr for key in plan.keys], columns_of(*op.expressions_of(plan))
        exchange, moved = self._exchange(rows, names, read, keys, [True] * len(keys))
        self.groups.append((exchange,))
        return _nest_aggregate(plan, moved)

    def _rewrite_join(self, plan: op.Join, read: Collection[str], filters: Sequence[Expr]) -> Plan:
        sides = plan.left, plan.right
        names = [op.names_of(side, self._schemas) for side in sides]
        own, is_inner = conjuncts(plan.on), plan.how == "inner"
        if is_inner and self.count_large_scans(plan) > 1:
            # A join with commas has its keys in WHERE. They are needed before its rows are exchanged.
            own = [*dict.fromkeys([*own, *(it.condition for it in _equalities(filters, *names))])]
            plan = plan.model_copy(update={"on": all_of(it for it in own if it != TRUE)})
            read = {*read, *columns_of(plan.on)}
        passed = [*filters, *own] if is_inner else []
        left = self.rewrite(plan.left, read, filters if plan.how in ("left", "semi", "anti") else passed)
        right = self.rewrite(plan.right, read, passed)
        if not all(map(self.count_large_scans, sides)):
            is_left = bool(self.count_large_scans(plan.left))
            if plan.how not in (("inner", "left", "semi", "anti") if is_left else ("inner", "right")):
                raise unsupported(f"a {plan.how} join with it on the {'left' if is_left else 'right'}")
            return op.with_inputs(plan, [left, right])
        if not (keys := [*_equalities(own, *names)]):
            raise Unsupported(
                "A join of two partitioned datasets needs an equality between their columns.",
                todo="Write JOIN ... ON a.key = b.key, and NOT EXISTS in place of NOT IN.",
            )
        nulls = [key.condition.function == "not_distinct" for key in keys]
        first, left = self._exchange(left, names[0], read, [key.left for key in keys], nulls)
        second, right = self._exchange(right, names[1], read, [key.right for key in keys], nulls, 1)
        self.groups.append((first, second))
        return op.with_inputs(plan, [left, right])

    def _exchange(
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
            fresh_name(self._schemas, f"exchange {number}"),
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
    "sort": "an offset without a limit",
    "window": "an ordered window function without PARTITION BY",
    "union": "a union",
    "aggregate": "a subquery with first, last or an aggregate without keys",
}


def unsupported(what: str) -> Unsupported:
    """The error for an operator that needs all rows at once."""
    return Unsupported(f"A query cannot apply {what} to the rows of a partitioned dataset.", todo=IN_STEPS)


def union_branches(plan: Plan, large: Collection[str]) -> Iterator[Plan]:
    """A rewritten plan once for each input of its unions of large tables or exchanges. Their results add up."""
    if all(name not in large for name in op.tables_of(plan)):
        yield plan
    elif isinstance(plan, op.Union):
        for source in plan.inputs:
            yield from union_branches(source, large)
    else:
        for inputs in product(*(union_branches(source, large) for source in op.inputs_of(plan))):
            yield op.with_inputs(plan, inputs)


def _rank_limit(plan: op.Window, filters: Sequence[Expr]) -> int | None:
    """A bound that the filters put on the only measure of a window, if that is a rank."""
    if len(plan.measures) == 1 and plan.measures[0].function in RANKS:
        for condition in filters:
            match condition:
                case Call(
                    function="=" | "<=" | "<", args=(Column(name=name), Literal(type="number", value=bound))
                ):
                    if name == plan.measures[0].name and bound.isdecimal() and len(bound) < 16:
                        return int(bound) - (condition.function == "<")
    return None


def _leading_rows(
    rows: Plan, names: Sequence[str], partition: tuple[Expr, ...], rank: op.Measure, limit: int
) -> Plan:
    """The rows up to a rank, with all their ties, so that the prover has no choice."""
    name = fresh_name(names, "rank")
    function = "rank" if rank.function == "row_number" else rank.function
    ranked = op.Window(
        input=rows,
        partition=partition,
        measures=(op.Measure(name=name, function=function, order=rank.order),),
    )
    is_leading = call("<=", Column(name=name), Literal(type="number", value=str(limit)))
    return op.Project(input=op.Filter(input=ranked, predicate=is_leading), columns=identity_columns(names))


def fresh_name(names: Collection[str], suffix: str) -> str:
    """A name that is longer than all of these."""
    return f"{max(names, key=len, default='')} {suffix}"


def identity_columns(names: Sequence[str]) -> tuple[Named, ...]:
    """The columns of a projection that only selects."""
    return tuple(Named(name=name, expr=Column(name=name)) for name in names)


def _nest_aggregate(plan: op.Aggregate, rows: Plan) -> Plan:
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


def is_tie_independent(plan: Plan) -> bool:
    """Whether an operator is of a kind whose result never depends on the order of tied rows."""
    match plan:
        case op.Window():
            return False
        case op.Sort():
            return plan.limit is None and not plan.offset
        case op.Aggregate():
            return all(measure.function not in ("first", "last") for measure in plan.measures)
    return True
