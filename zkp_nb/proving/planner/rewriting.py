"""Rewrites that preserve a plan's result: pruning, and keeping its constants from disclosing data."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Any

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, Node, columns_of, walk
from zkp_nb.formats.plan.operators import Named, Plan, Schemas, expressions_of, inputs_of, names_of


def pruned(plan: Plan, needed: Collection[str], schemas: Schemas) -> Plan:
    """The plan without what the needed columns do not depend on, so that a receipt does not show it."""
    match plan:
        case op.Scan():
            return plan if plan.position in needed else op.Scan(table=plan.table)
        case op.Union():
            places = [at for at, name in enumerate(names_of(plan, schemas)) if name in needed] or [0]
            parts = ([names_of(each, schemas)[at] for at in places] for each in plan.inputs)
            inputs = (
                _only(pruned(each, it, schemas), it, schemas)
                for each, it in zip(plan.inputs, parts, strict=True)
            )
            return op.Union(inputs=tuple(inputs))
        case op.Project():
            plan = plan.model_copy(
                update={"columns": tuple(each for each in plan.columns if each.name in needed)}
            )
        case op.Aggregate() | op.Window():
            measures = tuple(each for each in plan.measures if each.name in needed)
            if not measures and isinstance(plan, op.Window):
                return pruned(plan.input, needed, schemas)
            plan = plan.model_copy(update={"measures": measures})
    wanted = columns_of(*expressions_of(plan)).union(
        () if isinstance(plan, (op.Project, op.Aggregate)) else needed
    )
    return _with_inputs(plan, [pruned(each, wanted, schemas) for each in inputs_of(plan)])


def with_constants_from(plan: Plan, table: str, columns: Mapping[Literal, str], schemas: Schemas) -> Plan:
    """The plan with some literals read from the columns of a table of one row."""
    names = names_of(plan, schemas)
    inputs = [with_constants_from(each, table, columns, schemas) for each in inputs_of(plan)]
    if not any(part in columns for expr in expressions_of(plan) for part in walk(expr)):
        return _with_inputs(plan, inputs)
    inputs[0] = op.Join(how="inner", left=inputs[0], right=op.Scan(table=table))

    def replaced(expr: Expr) -> Expr:
        if isinstance(expr, Call):
            return Call(function=expr.function, args=tuple(map(replaced, expr.args)))
        return Column(name=columns[expr]) if isinstance(expr, Literal) and expr in columns else expr

    return _only(_with_inputs(_with_expressions(plan, replaced), inputs), names, schemas)


def with_sorted_lists(plan: Plan, is_written: Callable[[str], bool]) -> Plan:
    """The plan with the constants of each `in` and `map` sorted, unless all were written: they may be in row order."""

    def in_order(expr: Expr) -> Expr:
        if not isinstance(expr, Call):
            return expr
        args = [*map(in_order, expr.args)]
        step, end = (2, len(args) - 1) if expr.function == "map" else (1, len(args))
        items = [args[at : at + step] for at in range(1, end, step)] if expr.function in ("in", "map") else []
        keys = [each[0].value for each in items if isinstance(each[0], Literal)]
        if len(keys) == len(items) and not all(map(is_written, keys)):
            args[1:end] = [
                part
                for _, each in sorted(zip(keys, items, strict=True), key=lambda it: it[0])
                for part in each
            ]
        return Call(function=expr.function, args=tuple(args))

    inputs = [with_sorted_lists(each, is_written) for each in inputs_of(plan)]
    return _with_inputs(_with_expressions(plan, in_order), inputs)


def _only(plan: Plan, names: Iterable[str], schemas: Schemas) -> Plan:
    names = tuple(names)
    if names_of(plan, schemas) == names:
        return plan
    return op.Project(input=plan, columns=tuple(Named(name=name, expr=Column(name=name)) for name in names))


def _with_inputs(plan: Plan, inputs: list[Plan]) -> Plan:
    match plan:
        case op.Scan():
            return plan
        case op.Join():
            return plan.model_copy(update={"left": inputs[0], "right": inputs[1]})
        case op.Union():
            return op.Union(inputs=tuple(inputs))
    return plan.model_copy(update={"input": inputs[0]})


def _with_expressions(node: Any, change: Callable[[Expr], Expr]) -> Any:
    """One operator, or a part of one, with each of its expressions changed."""
    if isinstance(node, (Column, Literal, Call)):
        return change(node)
    if isinstance(node, tuple):
        return tuple(_with_expressions(each, change) for each in node)
    if not isinstance(node, Node):
        return node
    own = {name: value for name, value in node if name not in ("input", "inputs", "left", "right")}
    return node.model_copy(update={name: _with_expressions(value, change) for name, value in own.items()})
