"""Compares plans apart from the names of their columns, the places of their projections, and unused columns."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterable, Mapping
from typing import NamedTuple, TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, conjuncts
from zkp_nb.formats.plan.operators import Measure, Plan, Schemas, SortKey
from zkp_nb.formats.plan.sharing import check_size, tree_size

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
        """The form of a valid plan. Raises `Unsupported` if it is too large as a tree."""
        check_size(tree_size(plan))
        self._seen.clear()
        top = plan.input if isinstance(plan, op.Project) else plan
        rows, columns = self._row_and_column_ids(top)
        order = self._sort_key_ids(top.keys, columns) if isinstance(top, op.Sort) else ()
        if isinstance(plan, op.Project):
            columns = self._column_ids(plan.columns, columns)
        return Form(rows, tuple(columns.values()), order)

    def _intern(self, *parts: Hashable) -> int:
        return self._numbers.setdefault(parts, len(self._numbers))

    def _occurrence_id(self, *parts: Hashable) -> int:
        """A number for each occurrence in one plan: two scans are different rows, and ties may be broken twice."""
        self._seen[parts] += 1
        return self._intern(*parts, self._seen[parts])

    def _mark_uncomputed_column(self, number: int) -> int:
        """Notes a column that an outer join can fill with nulls before or after it is copied."""
        self._copies.add(number)
        return number

    def _expr_id(self, expr: Expr, columns: Mapping[str, int]) -> int:
        match expr:
            case Column():
                return columns[expr.name]
            case Literal():
                return self._intern("literal", expr.type, expr.value)
            case Call():
                return self._intern("call", expr.function, *(self._expr_id(it, columns) for it in expr.args))
        return self._intern("opaque", len(self._numbers))

    def _column_ids(self, named: Iterable[op.Named], columns: _Columns) -> _Columns:
        return {each.name: self._expr_id(each.expr, columns) for each in named}

    def _sort_key_ids(self, keys: Iterable[SortKey], columns: _Columns) -> tuple[int, ...]:
        """The numbers of the sort keys, without constants, which do not affect the order."""
        return tuple(
            self._intern("key", self._expr_id(key.expr, columns), key.descending, key.nulls_first)
            for key in keys
            if not isinstance(key.expr, Literal)
        )

    def _measure_key(self, measure: Measure, columns: _Columns) -> Hashable:
        others = (value for name, value in measure if name not in ("name", "arg", "order"))
        return (
            measure.arg and self._expr_id(measure.arg, columns),
            self._sort_key_ids(measure.order, columns),
            *others,
        )

    def _conjunct_ids(self, expr: Expr, columns: _Columns) -> frozenset[int]:
        return frozenset(self._expr_id(each, columns) for each in conjuncts(expr))

    def _row_and_column_ids(self, plan: Plan) -> tuple[int, _Columns]:
        match plan:
            case op.Scan():
                rows = self._occurrence_id("scan", plan.table)
                names = op.names_of(plan, self._schemas)
                return rows, {
                    name: self._mark_uncomputed_column(self._intern("column", rows, at))
                    for at, name in enumerate(names)
                }
            case op.Join():
                return self._join_ids(plan)
            case op.Union():
                inputs = [*map(self._row_and_column_ids, plan.inputs)]
                rows = self._intern("union", *(each for each, _ in inputs))
                stacked = zip(inputs[0][1], *(each.values() for _, each in inputs), strict=True)
                return rows, {
                    name: self._mark_uncomputed_column(self._intern("stacked", rows, *ids))
                    for name, *ids in stacked
                }
        rows, columns = self._row_and_column_ids(plan.input)
        match plan:
            case op.Project():
                columns = self._column_ids(plan.columns, columns)
            case op.Filter():
                rows = self._intern("filter", rows, self._conjunct_ids(plan.predicate, columns))
            case op.Aggregate():
                keys = self._column_ids(plan.keys, columns)
                rows = self._intern("aggregate", rows, frozenset(keys.values()))
                columns = {
                    name: self._mark_uncomputed_column(self._intern("group", rows, key))
                    for name, key in keys.items()
                } | {
                    measure.name: self._mark_uncomputed_column(
                        self._occurrence_id("measure", rows, self._measure_key(measure, columns))
                    )
                    for measure in plan.measures
                }
            case op.Window():
                partition = frozenset(self._expr_id(each, columns) for each in plan.partition)
                columns = columns | {
                    measure.name: self._mark_uncomputed_column(
                        self._occurrence_id("window", rows, partition, self._measure_key(measure, columns))
                    )
                    for measure in plan.measures
                }
            case op.Regress():
                operands = (self._expr_id(expr, columns) for expr in op.expressions_of(plan))
                # These counts tell the role of each operand.
                counts = len(plan.features), bool(plan.weight), len(plan.factors), len(plan.instruments)
                options = plan.centers_effects, plan.endogenous, plan.uncorrected, plan.tests_by_rows
                rows = self._occurrence_id(
                    "regress", rows, plan.family, plan.covariance, *counts, *options, *operands
                )
                columns = {
                    output.name: self._mark_uncomputed_column(
                        self._intern("estimate", rows, output.quantity, output.term)
                    )
                    for output in plan.outputs
                }
            case op.Predict():
                model = (
                    plan.model,
                    plan.forest,
                    *(self._expr_id(feature, columns) for feature in plan.features),
                )
                columns = columns | {
                    output.name: self._intern("predict", output.score, *model) for output in plan.outputs
                }
            case op.Sort() if plan.limit is not None or plan.offset:
                rows = self._intern(
                    "top", rows, self._sort_key_ids(plan.keys, columns), plan.limit, plan.offset
                )
        return rows, columns

    def _join_ids(self, plan: op.Join) -> tuple[int, _Columns]:
        (left, ours), (right, theirs) = (
            self._row_and_column_ids(plan.left),
            self._row_and_column_ids(plan.right),
        )
        rows = self._intern("join", plan.how, left, right, self._conjunct_ids(plan.on, ours | theirs))

        def null_padded_ids(columns: _Columns, *outer: str) -> _Columns:
            """What is computed before an outer join is null without a partner, unlike the same computed after it."""
            if plan.how not in outer:
                return columns
            return {
                name: number
                if number in self._copies
                else self._mark_uncomputed_column(self._intern("padded", rows, outer, number))
                for name, number in columns.items()
            }

        if plan.how in ("semi", "anti"):
            return rows, ours
        return rows, null_padded_ids(ours, "right", "full") | null_padded_ids(theirs, "left", "full")
