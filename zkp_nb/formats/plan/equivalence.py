"""Compares plans apart from the names of their columns, the places of their projections, and unused columns."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterable, Mapping
from typing import NamedTuple, TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, conjuncts
from zkp_nb.formats.plan.operators import Measure, Plan, Schemas, SortKey

_Columns: TypeAlias = dict[str, int]


class Form(NamedTuple):
    """A plan as numbers. Two plans that a `Forms` gives equal rows and columns allow the same results.

    Attributes:
        order: the keys of the top sort.
    """

    rows: int
    columns: tuple[int, ...]
    order: tuple[int, ...]


class Forms:
    """Gives equal parts of plans equal numbers."""

    def __init__(self, schemas: Schemas) -> None:
        self._schemas = schemas
        self._numbers: dict[Hashable, int] = {}
        self._seen: Counter[Hashable] = Counter()
        self._copies: set[int] = set()

    def of(self, plan: Plan) -> Form:
        """The form of a valid plan."""
        self._seen.clear()
        top = plan.input if isinstance(plan, op.Project) else plan
        rows, columns = self._relation(top)
        order = self._order(top.keys, columns) if isinstance(top, op.Sort) else ()
        if isinstance(plan, op.Project):
            columns = self._named(plan.columns, columns)
        return Form(rows, tuple(columns.values()), order)

    def _number(self, *parts: Hashable) -> int:
        return self._numbers.setdefault(parts, len(self._numbers))

    def _instance(self, *parts: Hashable) -> int:
        """A number for each occurrence in one plan: two scans are different rows, and ties may be broken twice."""
        self._seen[parts] += 1
        return self._number(*parts, self._seen[parts])

    def _stored(self, number: int) -> int:
        """Notes a column that an outer join can fill with nulls before or after it is copied."""
        self._copies.add(number)
        return number

    def _expr(self, expr: Expr, columns: Mapping[str, int]) -> int:
        match expr:
            case Column():
                return columns[expr.name]
            case Literal():
                return self._number("literal", expr.type, expr.value)
            case Call():
                return self._number("call", expr.function, *(self._expr(it, columns) for it in expr.args))
        return self._number("opaque", len(self._numbers))

    def _named(self, named: Iterable[op.Named], columns: _Columns) -> _Columns:
        return {each.name: self._expr(each.expr, columns) for each in named}

    def _order(self, keys: Iterable[SortKey], columns: _Columns) -> tuple[int, ...]:
        """The numbers of the sort keys, without constants, which do not affect the order."""
        return tuple(
            self._number("key", self._expr(key.expr, columns), key.descending, key.nulls_first)
            for key in keys
            if not isinstance(key.expr, Literal)
        )

    def _measure(self, measure: Measure, columns: _Columns) -> Hashable:
        others = (value for name, value in measure if name not in ("name", "arg", "order"))
        return measure.arg and self._expr(measure.arg, columns), self._order(measure.order, columns), *others

    def _condition(self, expr: Expr, columns: _Columns) -> frozenset[int]:
        return frozenset(self._expr(each, columns) for each in conjuncts(expr))

    def _relation(self, plan: Plan) -> tuple[int, _Columns]:
        match plan:
            case op.Scan():
                rows = self._instance("scan", plan.table)
                names = op.names_of(plan, self._schemas)
                return rows, {
                    name: self._stored(self._number("column", rows, at)) for at, name in enumerate(names)
                }
            case op.Join():
                return self._join(plan)
            case op.Union():
                inputs = [*map(self._relation, plan.inputs)]
                rows = self._number("union", *(each for each, _ in inputs))
                stacked = zip(inputs[0][1], *(each.values() for _, each in inputs), strict=True)
                return rows, {
                    name: self._stored(self._number("stacked", rows, *its)) for name, *its in stacked
                }
        rows, columns = self._relation(plan.input)
        match plan:
            case op.Project():
                columns = self._named(plan.columns, columns)
            case op.Filter():
                rows = self._number("filter", rows, self._condition(plan.predicate, columns))
            case op.Aggregate():
                keys = self._named(plan.keys, columns)
                rows = self._number("aggregate", rows, frozenset(keys.values()))
                columns = {
                    name: self._stored(self._number("group", rows, key)) for name, key in keys.items()
                } | {
                    each.name: self._stored(self._instance("measure", rows, self._measure(each, columns)))
                    for each in plan.measures
                }
            case op.Window():
                partition = frozenset(self._expr(each, columns) for each in plan.partition)
                columns = columns | {
                    each.name: self._stored(
                        self._instance("window", rows, partition, self._measure(each, columns))
                    )
                    for each in plan.measures
                }
            case op.Regress():
                operands = (self._expr(expr, columns) for expr in op.expressions_of(plan))
                rows = self._instance(
                    "regress", rows, plan.family, plan.covariance, len(plan.features), *operands
                )
                columns = {
                    output.name: self._stored(self._number("estimate", rows, output.quantity, output.term))
                    for output in plan.outputs
                }
            case op.Predict():
                model = plan.model, plan.forest, *(self._expr(feature, columns) for feature in plan.features)
                columns = columns | {
                    it.name: self._number("predict", it.score, *model) for it in plan.outputs
                }
            case op.Sort() if plan.limit is not None or plan.offset:
                rows = self._number("top", rows, self._order(plan.keys, columns), plan.limit, plan.offset)
        return rows, columns

    def _join(self, plan: op.Join) -> tuple[int, _Columns]:
        (left, ours), (right, theirs) = self._relation(plan.left), self._relation(plan.right)
        rows = self._number("join", plan.how, left, right, self._condition(plan.on, ours | theirs))

        def padded(columns: _Columns, *outer: str) -> _Columns:
            """What is computed before an outer join is null without a partner, unlike the same computed after it."""
            if plan.how not in outer:
                return columns
            return {
                name: each
                if each in self._copies
                else self._stored(self._number("padded", rows, outer, each))
                for name, each in columns.items()
            }

        if plan.how in ("semi", "anti"):
            return rows, ours
        return rows, padded(ours, "right", "full") | padded(theirs, "left", "full")
