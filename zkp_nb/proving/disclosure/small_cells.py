"""Finds the cells of a published table that rest on few source rows. Only the owner can, since it needs the data.

The plan is evaluated again with the *support* of each cell: the number of source rows behind it, or null for a
label or a constant. Nothing of this is proven or logged.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache
from itertools import count
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.circuit import LATEST, WIDTHS, Circuit
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import count_of, listed, quoted
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import is_guard
from zkp_nb.formats.plan.expressions import NULL, Call, Column, Expr, Literal, call, columns_of
from zkp_nb.proving.bound_table import BoundTable, records_of
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

_ZERO: Final = Literal(type="number", value="0")
_ONE: Final = Literal(type="number", value="1")
_MOST_NAMED: Final = 5


def small_cell_warnings(statement: Statement, bound: Callable[[str], BoundTable]) -> tuple[str, ...]:
    """A warning if the output of a plan has cells that rest on few source rows, and are not suppressed."""
    if not isinstance(statement, PlanStatement):
        return ()
    tables = dict(zip(op.tables_of(statement.plan), map(bound, statement.inputs), strict=True))
    output = bound(statement.outputs[0])
    try:
        return warnings_about(output.name, count_small_cells(statement.plan, tables, output))
    except StatementError, RecursionError:
        return warnings_about(output.name, None)


def warnings_about(output: str, cells: Mapping[str, int] | None) -> tuple[str, ...]:
    """The warning for these numbers of small cells by column. None means that they could not be counted."""
    if cells is None:
        return (f"The groups behind {fence(output)} could not be counted. Check that none is small.",)
    if not cells:
        return ()
    names = [*map(quoted, cells)]
    if len(names) > _MOST_NAMED:
        names[_MOST_NAMED:] = [f"{len(names) - _MOST_NAMED:,} more"]
    warning = (
        f"{fence(output)} publishes {count_of(sum(cells.values()), 'cell')} from fewer than {FEW_ROWS} source "
        f"rows, in {listed(names)}, which can identify individuals. If the owner of the data does not accept that, "
        "do not send it, and agree on a script that suppresses small groups."
    )
    return (warning,)


def support_plan(plan: op.Plan, names: Sequence[str], schemas: op.Schemas) -> op.Project:
    """The supports of a plan's cells that are not null, under these names. It omits columns without any."""
    counted = _Counting(schemas).rewrite(plan)
    columns = tuple(
        op.Named(name=shown, expr=_unless(call("is_null", Column(name=name)), support))
        for shown, (name, support) in zip(names, counted.cells.items(), strict=True)
        if support != NULL
    )
    return op.Project(input=counted.plan, columns=columns)


def count_small_cells(plan: op.Plan, tables: Mapping[str, BoundTable], output: BoundTable) -> dict[str, int]:
    """The number of such cells in each column of the output that has any."""
    supports = support_plan(
        plan, output.table.names, {name: bound.data_names for name, bound in tables.items()}
    )
    if not (flags := supports.columns):
        return {}
    relation = _evaluate(supports, tables, output)
    limit = Literal(type="number", value=str(FEW_ROWS))
    small = {flag.name: relation.all_true([call("<", Column(name=flag.name), limit)]) for flag in flags}
    counts = {name: int(np.count_nonzero(relation.rows.where(bit).mask)) for name, bit in small.items()}
    return {name: cells for name, cells in counts.items() if cells}


def _evaluate(plan: op.Project, tables: Mapping[str, BoundTable], output: BoundTable) -> Relation:
    builder = Builder(records_of(*tables.values(), output))
    sources = {name: builder.table(bound.dataset_id, may_be_empty=True) for name, bound in tables.items()}
    data = {bound.dataset_id: bound.table for bound in (*tables.values(), output)}
    lowering = Lowering(Circuit(WIDTHS[-1], tables=data, version=LATEST), plan, sources, output.source)
    return lowering.relation_for([Column(name=column.name) for column in plan.columns])


class _Counted(NamedTuple):
    """A plan with further columns, the support of each of its original columns, and that of a whole row.

    `counts` names the columns whose values are numbers of source rows.
    """

    plan: op.Plan
    cells: Mapping[str, Expr]
    row: Expr
    counts: frozenset[str] = frozenset()

    def is_count(self, expr: Expr) -> bool:
        """Whether an expression is a number of source rows, or a difference of such numbers."""
        if isinstance(expr, Call):
            return expr.function == "-" and all(map(self.is_count, expr.args))
        return isinstance(expr, Column) and expr.name in self.counts

    def support(self, expr: Expr) -> Expr:
        """That of an expression over its columns."""
        read = {self.cells[name] for name in columns_of(expr)} - {NULL}
        if not isinstance(expr, Call) or read <= {_ONE}:
            return next(iter(read), NULL)
        supports = [*map(self.support, expr.args)]
        # Only the chosen branch counts, so that a constant can suppress a cell.
        if expr.function == "case":
            if all(support == NULL for support in (*supports[1::2], supports[-1])):
                return _combine("least", supports)
            supports[:-1:2] = expr.args[:-1:2]
            return call("case", *supports)
        if expr.function == "coalesce":
            return _unless(
                call("is_null", expr.args[0]), supports[0], self.support(call("coalesce", *expr.args[1:]))
            )
        if self.is_count(expr):  # All rows minus most of them is a count of the few others.
            supports.append(_unless(call("<=", expr, _ZERO), expr))
        # A total hides its small parts; a difference or a ratio does not.
        return _combine("greatest" if expr.function == "+" else "least", supports)

    def contribution(self, measure: op.Measure) -> Expr:
        """The source rows that one of its rows adds to an aggregate."""
        if measure.arg is None:
            return self.row
        support = self.support(measure.arg)
        is_absent: Expr = call("is_null", measure.arg)
        if measure.function in op.PAIRED and isinstance(measure.arg, Call):
            is_absent = call("or", *(call("is_null", value) for value in measure.arg.args))
        if measure.function == "sum":  # A sum of flags is a count.
            is_absent = call("or", is_absent, call("=", measure.arg, _ZERO))
        return _unless(is_absent, self.row if support == NULL else support)


class _Counting:
    """Adds supports to the operators of one plan. Equal parts stay equal, so that they are evaluated once."""

    def __init__(self, schemas: op.Schemas) -> None:
        self._schemas = schemas
        self._names = (f"\0support {number}" for number in count())
        self.rewrite = cache(self._rewrite)

    def _rewrite(self, plan: op.Plan) -> _Counted:
        if isinstance(plan, op.Scan):
            return _Counted(plan, dict.fromkeys(op.names_of(plan, self._schemas), _ONE), _ONE)
        if is_guard(plan):
            return _Counted(plan, {}, NULL)
        inputs = [*map(self.rewrite, op.inputs_of(plan))]
        first, plan = inputs[0], op.with_inputs(plan, [source.plan for source in inputs])
        match plan:
            case op.Project():
                return self._project(plan, first)
            case op.Aggregate() | op.Window():
                return self._aggregate(plan, first)
            case op.Union():
                return self._union(inputs)
            case op.Join() if plan.how not in ("semi", "anti"):
                second = inputs[1]
                return _Counted(
                    plan,
                    {**first.cells, **second.cells},
                    _combine("least", [first.row, second.row]),
                    first.counts | second.counts,
                )
            case op.Regress():
                return self._regress(plan, first)
            case op.Predict():
                return _Counted(
                    plan, {**first.cells, **{out.name: first.row for out in plan.outputs}}, first.row
                )
        return first._replace(plan=plan)

    def _columns_for(self, exprs: Iterable[Expr]) -> dict[Expr, Column]:
        return {expr: Column(name=next(self._names)) for expr in dict.fromkeys(exprs)}

    def _project(self, plan: op.Project, source: _Counted) -> _Counted:
        cells = {column.name: source.support(column.expr) for column in plan.columns}
        added = self._columns_for(filter(columns_of, (*cells.values(), source.row)))
        columns = (*plan.columns, *(op.Named(name=column.name, expr=expr) for expr, column in added.items()))
        cells = {name: added.get(support, support) for name, support in cells.items()}
        counts = frozenset(column.name for column in plan.columns if source.is_count(column.expr))
        return _Counted(
            op.Project(input=source.plan, columns=columns), cells, added.get(source.row, source.row), counts
        )

    def _aggregate(self, plan: op.Aggregate | op.Window, source: _Counted) -> _Counted:
        parts = {measure.name: source.contribution(measure) for measure in plan.measures}
        sums = self._columns_for([*parts.values(), source.row])
        added = (op.Measure(name=column.name, function="sum", arg=part) for part, column in sums.items())
        wider = plan.model_copy(update={"measures": (*plan.measures, *added)})
        cells: dict[str, Expr] = {name: sums[part] for name, part in parts.items()}
        if isinstance(plan, op.Aggregate):
            keys = {key.name: NULL if plan.measures else sums[source.row] for key in plan.keys}
            counts = frozenset(
                measure.name
                for measure in plan.measures
                if measure.function == "count" and source.row == _ONE
            )
            return _Counted(wider, {**keys, **cells}, sums[source.row], counts)
        # Ranks, shifts and running totals tell single rows apart.
        cells |= {measure.name: source.row for measure in plan.measures if measure.order}
        return _Counted(wider, {**source.cells, **cells}, source.row, source.counts)

    def _regress(self, plan: op.Regress, source: _Counted) -> _Counted:
        """All estimates count as resting on the fewest rows in which a term is not 0, as for a rare category.

        With fixed effects, the rows of the levels within which a term varies are counted too.
        """
        is_skipped = call("or", *(call("is_null", expr) for expr in op.expressions_of(plan)))
        terms = (*plan.features, *plan.instruments)
        absent, rows = [call("or", is_skipped, call("=", term, _ZERO)) for term in terms], source.plan
        values = [_unless(is_skipped, term) for term in terms if columns_of(term)]
        for factor in plan.factors if values else ():
            least, most = self._columns_for(values), self._columns_for(values)
            extremes = (
                *(op.Measure(name=column.name, function="min", arg=value) for value, column in least.items()),
                *(op.Measure(name=column.name, function="max", arg=value) for value, column in most.items()),
            )
            rows = op.Window(input=rows, partition=(factor,), measures=extremes)
            absent += [call("or", is_skipped, call("=", least[value], most[value])) for value in values]
        sums = self._columns_for(_unless(condition, source.row) for condition in absent)
        measures = tuple(
            op.Measure(name=column.name, function="sum", arg=part) for part, column in sums.items()
        )
        counts, fewest = (
            op.Aggregate(input=rows, measures=measures),
            _combine("least", [*sums.values()]),
        )
        cells = {output.name: fewest for output in plan.outputs}
        return _Counted(op.Join(how="inner", left=plan, right=counts), cells, fewest)

    def _union(self, inputs: list[_Counted]) -> _Counted:
        supports = zip(*([*source.cells.values(), source.row] for source in inputs), strict=True)
        added = {next(self._names): exprs for exprs in supports}
        *cells, row = (NULL if {*exprs} == {NULL} else Column(name=name) for name, exprs in added.items())
        parts = []
        for number, source in enumerate(inputs):
            own = (op.Named(name=name, expr=Column(name=name)) for name in source.cells)
            more = (op.Named(name=name, expr=exprs[number]) for name, exprs in added.items())
            parts.append(op.Project(input=source.plan, columns=(*own, *more)))
        return _Counted(op.Union(inputs=tuple(parts)), dict(zip(inputs[0].cells, cells, strict=True)), row)


def _unless(condition: Expr, support: Expr, otherwise: Expr = NULL) -> Expr:
    return support if support == otherwise else call("case", condition, otherwise, support)


def _combine(function: str, supports: Iterable[Expr]) -> Expr:
    distinct = [support for support in dict.fromkeys(supports) if support != NULL]
    return call(function, *distinct) if len(distinct) > 1 else next(iter(distinct), NULL)
