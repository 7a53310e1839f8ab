"""The data flow of a plan."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, Literal, Opaque, columns_of, conjuncts
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.verification.auditing.flow.model import (
    Aspect,
    Carried,
    ColumnFlow,
    Flow,
    Node,
    Nodes,
    computed,
    copy_of,
    stacked,
    union,
)


def plan_flow(statement: Statement, records: Records) -> Flow:
    """The flow into the output of a statement of kind `plan`."""
    assert isinstance(statement, PlanStatement)
    plan = statement.traced_plan
    tables = {name: records[table] for name, table in zip(op.tables_of(plan), statement.inputs, strict=True)}
    flow = _flow(plan, tables)
    # Columns correspond by position.
    names = dict(
        zip(flow.columns, (column.name for column in records[statement.outputs[0]].columns), strict=True)
    )
    rounded = statement.rounds.union(statement.bounds(records))
    columns = {
        names[name]: replace(column, rounded=names[name] in rounded) for name, column in flow.columns.items()
    }
    reads_positions = any(
        node.aspect is Aspect.ORDER for column in columns.values() for node in column.inputs
    )
    return replace(
        flow,
        columns=columns,
        carried=_renamed(flow.carried, {new: old for old, new in names.items() if new not in rounded}),
        row_wise=flow.row_wise and not reads_positions,
    )


def _flow(plan: op.Plan, tables: Mapping[str, DatasetRecord]) -> Flow:
    inputs = [_flow(child, tables) for child in op.inputs_of(plan)]
    match plan:
        case op.Scan():
            return _scan(tables[plan.table], plan.position)
        case op.Join():
            return _join(plan, inputs[0], inputs[1], tables)
        case op.Union():
            rows = union(flow.rows for flow in inputs)
            branches = zip(*(flow.columns.values() for flow in inputs), strict=True)
            return Flow(
                dict(zip(inputs[0].columns, (stacked(its, rows) for its in branches), strict=True)), rows
            )
    (flow,) = inputs
    match plan:
        case op.Filter():
            return _subset(flow, union(_tested(flow, term) for term in conjuncts(plan.predicate)))
        case op.Project():
            columns = {column.name: _column(flow, column.expr) for column in plan.columns}
            return replace(flow, columns=columns, carried=_renamed(flow.carried, _copied(plan.columns)))
        case op.Sort():
            keys = _read(flow, op.expressions_of(plan))
            return replace(_subset(flow, keys) if plan.limit or plan.offset else flow, order=keys)
        case op.Window():
            measures = _measures(flow, plan.measures, _read(flow, plan.partition))
            groups = _distinct_by(flow, plan.partition, tables)
            for name in (measure.name for measure in plan.measures if measure.function == "row_number"):
                if any(node.aspect is Aspect.DUPLICATES for node in groups):
                    measures[name] = replace(measures[name], first=groups)
            return replace(flow, columns={**flow.columns, **measures}, row_wise=False)
        case op.Regress():
            estimate = computed([_column(flow, expr) for expr in op.expressions_of(plan)], flow.rows)
            return Flow({output.name: estimate for output in plan.outputs}, flow.rows, carried=())
        case op.Predict():
            model = _scan(tables[plan.model], None)
            read = [*model.columns.values(), *(_column(flow, feature) for feature in plan.features)]
            predicted = {output.name: computed(read) for output in plan.outputs}
            return replace(flow, columns={**flow.columns, **predicted})
        case op.Aggregate():
            exprs = [key.expr for key in plan.keys]
            keys, rows = _read(flow, exprs), flow.rows | _distinct_by(flow, exprs, tables)
            columns = {key.name: _column(flow, key.expr) for key in plan.keys}
            carried = _renamed(_subset(flow, keys).carried, _copied(plan.keys)) if plan.keys else ()
            return Flow(columns | _measures(flow, plan.measures, keys), rows, carried=carried)


def _scan(record: DatasetRecord, position: str | None) -> Flow:
    table = record.id
    columns = {column.name: copy_of(table, column.name) for column in record.columns}
    carried = Carried(table, {name: name for name in columns})
    if position is not None:
        columns[position] = ColumnFlow(frozenset({Node(table, aspect=Aspect.ORDER)}))
    return Flow(columns, frozenset({Node(table, aspect=Aspect.ROWS)}), carried=(carried,), row_wise=True)


def _join(plan: op.Join, left: Flow, right: Flow, tables: Mapping[str, DatasetRecord]) -> Flow:
    keys = _read(Flow({**left.columns, **right.columns}, frozenset()), [plan.on])
    rows = left.rows | right.rows | keys
    if plan.how in ("semi", "anti"):
        return replace(_subset(left, rows), row_wise=False)
    columns: dict[str, ColumnFlow] = {}
    carried: list[Carried] = []
    for side, other, own, opposite in (
        (left, plan.right, "left", "right"),
        (right, plan.left, "right", "left"),
    ):
        padded = plan.how in (opposite, "full")
        columns |= {name: column.selected_by(keys, padded=padded) for name, column in side.columns.items()}
        single, kept = _is_single(other, tables), plan.how == own or plan.on == TRUE
        carried += [
            Carried(table, names, at_most_once and single, at_least_once and kept)
            for table, names, at_most_once, at_least_once in (() if padded else side.carried)
        ]
    return Flow(columns, rows, carried=tuple(carried))


def _is_single(plan: op.Plan, tables: Mapping[str, DatasetRecord]) -> bool:
    """Whether it has at most one row."""
    match plan:
        case op.Scan():
            return tables[plan.table].n_rows <= 1
        case op.Aggregate(keys=()) | op.Sort(limit=1):
            return True
        case op.Union() | op.Join(how="full"):
            return False
    return all(_is_single(child, tables) for child in op.inputs_of(plan))


def _subset(flow: Flow, chosen_by: Nodes) -> Flow:
    carried = tuple(rows._replace(at_least_once=False) for rows in flow.carried)
    return replace(flow, rows=flow.rows | chosen_by, carried=carried)


def _column(flow: Flow, expr: Expr) -> ColumnFlow:
    if isinstance(expr, Column):
        return flow.columns[expr.name]
    if isinstance(expr, Opaque):
        return ColumnFlow(asserted=True)
    return computed(flow.columns[name] for name in columns_of(expr))


def _read(flow: Flow, exprs: Iterable[Expr]) -> Nodes:
    return union(flow.columns[name].inputs for name in columns_of(*exprs))


def _tested(flow: Flow, term: Expr) -> Nodes:
    match term:
        case Call(function="not", args=(Call(function="is_null", args=(Column(name=name),)),)):
            return flow.columns[name].nulls
        case Call(function="=", args=(Column(name=name), Literal(value="1"))) if flow.columns[name].first:
            return flow.columns[name].first  # how pandas code drops duplicates
    return _read(flow, [term])


def _distinct_by(flow: Flow, keys: Sequence[Expr], tables: Mapping[str, DatasetRecord]) -> Nodes:
    """What decides which groups there are. Their sizes reveal more, so measures depend on the keys themselves."""
    names = {key.name for key in keys if isinstance(key, Column)}
    widths = {record.id: len(record.columns) for record in tables.values()}
    for rows in flow.carried if flow.row_wise else ():
        if len({rows.names[name] for name in names & rows.names.keys()}) == widths[rows.table]:
            return frozenset({Node(rows.table, aspect=Aspect.DUPLICATES)})
    return _read(flow, keys)


def _measures(flow: Flow, measures: Iterable[op.Measure], groups: Nodes) -> dict[str, ColumnFlow]:
    return {
        measure.name: computed(
            [_column(flow, measure.arg)] if measure.arg else [],
            flow.rows | groups | _read(flow, (key.expr for key in measure.order)),
        )
        for measure in measures
    }


def _copied(columns: Iterable[op.Named]) -> dict[str, str]:
    return {column.name: column.expr.name for column in columns if isinstance(column.expr, Column)}


def _renamed(carried: Iterable[Carried], old_names: Mapping[str, str]) -> tuple[Carried, ...]:
    return tuple(
        rows._replace(names={new: rows.names[old] for new, old in old_names.items() if old in rows.names})
        for rows in carried
    )
