"""The data flow of a plan."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, Literal, Opaque, columns_of, conjuncts
from zkp_nb.formats.plan.recursion import cache_recursion
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.verification.flow.model import (
    Aspect,
    Carried,
    ColumnFlow,
    Flow,
    Node,
    Nodes,
    computed_column,
    copy_of,
    union,
    union_column,
)


def plan_flow(statement: Statement, records: Records) -> Flow:
    """The flow into the output of a statement of kind `plan`."""
    assert isinstance(statement, PlanStatement)
    plan = statement.traced_plan
    tables = {name: records[table] for name, table in zip(op.tables_of(plan), statement.inputs, strict=True)}
    flow = _operator_flow(plan, tables)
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
        carried=_rename_carried(flow.carried, {new: old for old, new in names.items() if new not in rounded}),
        row_wise=flow.row_wise and not reads_positions,
    )


@cache_recursion
def _operator_flow(plan: op.Plan, tables: Mapping[str, DatasetRecord]) -> Flow:
    inputs = [_operator_flow(child, tables) for child in op.inputs_of(plan)]
    match plan:
        case op.Scan():
            return _scan_flow(tables[plan.table], plan.position)
        case op.Join():
            return _join_flow(plan, inputs[0], inputs[1], tables)
        case op.Union():
            rows = union(flow.rows for flow in inputs)
            branches = zip(*(flow.columns.values() for flow in inputs), strict=True)
            return Flow(
                dict(zip(inputs[0].columns, (union_column(its, rows) for its in branches), strict=True)), rows
            )
    (flow,) = inputs
    match plan:
        case op.Filter():
            return _filtered_flow(
                flow, union(_predicate_inputs(flow, term) for term in conjuncts(plan.predicate))
            )
        case op.Project():
            columns = {column.name: _expr_flow(flow, column.expr) for column in plan.columns}
            return replace(
                flow, columns=columns, carried=_rename_carried(flow.carried, _copied_names(plan.columns))
            )
        case op.Sort():
            keys = _expr_inputs(flow, op.expressions_of(plan))
            return replace(_filtered_flow(flow, keys) if plan.limit or plan.offset else flow, order=keys)
        case op.Window():
            measures = _measure_flows(flow, plan.measures, _expr_inputs(flow, plan.partition))
            groups = _grouping_inputs(flow, plan.partition, tables)
            for name in (measure.name for measure in plan.measures if measure.function == "row_number"):
                if any(node.aspect is Aspect.DUPLICATES for node in groups):
                    measures[name] = replace(measures[name], first=groups)
            return replace(flow, columns={**flow.columns, **measures}, row_wise=False)
        case op.Regress():
            estimate = computed_column(
                [_expr_flow(flow, expr) for expr in op.expressions_of(plan)], flow.rows
            )
            return Flow({output.name: estimate for output in plan.outputs}, flow.rows, carried=())
        case op.Predict():
            model = _scan_flow(tables[plan.model], None)
            read = [*model.columns.values(), *(_expr_flow(flow, feature) for feature in plan.features)]
            predicted = {output.name: computed_column(read) for output in plan.outputs}
            return replace(flow, columns={**flow.columns, **predicted})
        case op.Aggregate():
            exprs = [key.expr for key in plan.keys]
            keys, rows = _expr_inputs(flow, exprs), flow.rows | _grouping_inputs(flow, exprs, tables)
            columns = {key.name: _expr_flow(flow, key.expr) for key in plan.keys}
            carried = (
                _rename_carried(_filtered_flow(flow, keys).carried, _copied_names(plan.keys))
                if plan.keys
                else ()
            )
            return Flow(columns | _measure_flows(flow, plan.measures, keys), rows, carried=carried)


def _scan_flow(record: DatasetRecord, position: str | None) -> Flow:
    table = record.id
    columns = {column.name: copy_of(table, column.name) for column in record.data_columns}
    carried = Carried(table, {name: name for name in columns})
    if position is not None:
        columns[position] = ColumnFlow(frozenset({Node(table, aspect=Aspect.ORDER)}))
    return Flow(columns, frozenset({Node(table, aspect=Aspect.ROWS)}), carried=(carried,), row_wise=True)


def _join_flow(plan: op.Join, left: Flow, right: Flow, tables: Mapping[str, DatasetRecord]) -> Flow:
    keys = _expr_inputs(Flow({**left.columns, **right.columns}, frozenset()), [plan.on])
    rows = left.rows | right.rows | keys
    if plan.how in ("semi", "anti"):
        return replace(_filtered_flow(left, rows), row_wise=False)
    columns: dict[str, ColumnFlow] = {}
    carried: list[Carried] = []
    for side, other, own, opposite in (
        (left, plan.right, "left", "right"),
        (right, plan.left, "right", "left"),
    ):
        padded = plan.how in (opposite, "full")
        columns |= {name: column.with_selectors(keys, padded=padded) for name, column in side.columns.items()}
        single, kept = _has_at_most_one_row(other, tables), plan.how == own or plan.on == TRUE
        carried += [
            Carried(table, names, at_most_once and single, at_least_once and kept)
            for table, names, at_most_once, at_least_once in (() if padded else side.carried)
        ]
    return Flow(columns, rows, carried=tuple(carried))


@cache_recursion
def _has_at_most_one_row(plan: op.Plan, tables: Mapping[str, DatasetRecord]) -> bool:
    """Whether it has at most one row."""
    match plan:
        case op.Scan():
            return tables[plan.table].n_rows <= 1
        case op.Aggregate(keys=()) | op.Sort(limit=1):
            return True
        case op.Union() | op.Join(how="full"):
            return False
    return all(_has_at_most_one_row(child, tables) for child in op.inputs_of(plan))


def _filtered_flow(flow: Flow, chosen_by: Nodes) -> Flow:
    carried = tuple(rows._replace(at_least_once=False) for rows in flow.carried)
    return replace(flow, rows=flow.rows | chosen_by, carried=carried)


def _expr_flow(flow: Flow, expr: Expr) -> ColumnFlow:
    if isinstance(expr, Column):
        return flow.columns[expr.name]
    if isinstance(expr, Opaque):
        return ColumnFlow(asserted=True)
    return computed_column(flow.columns[name] for name in columns_of(expr))


def _expr_inputs(flow: Flow, exprs: Iterable[Expr]) -> Nodes:
    return union(flow.columns[name].inputs for name in columns_of(*exprs))


def _predicate_inputs(flow: Flow, term: Expr) -> Nodes:
    match term:
        case Call(function="not", args=(Call(function="is_null", args=(Column(name=name),)),)):
            return flow.columns[name].null_inputs
        case Call(function="=", args=(Column(name=name), Literal(value="1"))) if flow.columns[name].first:
            return flow.columns[name].first  # how pandas code drops duplicates
    return _expr_inputs(flow, [term])


def _grouping_inputs(flow: Flow, keys: Sequence[Expr], tables: Mapping[str, DatasetRecord]) -> Nodes:
    """What decides which groups there are. Their sizes reveal more, so measures depend on the keys themselves."""
    names = {key.name for key in keys if isinstance(key, Column)}
    widths = {record.id: len(record.data_columns) for record in tables.values()}
    for rows in flow.carried if flow.row_wise else ():
        if len({rows.names[name] for name in names & rows.names.keys()}) == widths[rows.table]:
            return frozenset({Node(rows.table, aspect=Aspect.DUPLICATES)})
    return _expr_inputs(flow, keys)


def _measure_flows(flow: Flow, measures: Iterable[op.Measure], groups: Nodes) -> dict[str, ColumnFlow]:
    return {
        measure.name: computed_column(
            [_expr_flow(flow, measure.arg)] if measure.arg else [],
            flow.rows | groups | _expr_inputs(flow, (key.expr for key in measure.order)),
        )
        for measure in measures
    }


def _copied_names(columns: Iterable[op.Named]) -> dict[str, str]:
    return {column.name: column.expr.name for column in columns if isinstance(column.expr, Column)}


def _rename_carried(carried: Iterable[Carried], old_names: Mapping[str, str]) -> tuple[Carried, ...]:
    return tuple(
        rows._replace(names={new: rows.names[old] for new, old in old_names.items() if old in rows.names})
        for rows in carried
    )
