"""Drops string functions from values of which a plan reads only whether they are missing.

`count(trim(reference))` is `count(reference)`, but its proof has a row for each character of each reference.
"""

from __future__ import annotations

from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, Node, call, distinct_nodes, rewrite
from zkp_nb.formats.plan.time_windows import is_qualified

_KEEPING_NULLS: Final = frozenset(
    ["trim", "ltrim", "rtrim", "lower", "upper", "title", "substring", "replace", "regexp_replace"]
)
"""With constant settings, these give a string for every string, and null for null."""


def without_unread_strings(plan: op.Project, schemas: op.Schemas) -> op.Project:
    """A plan with the same result."""
    if not any(map(_keeps_nulls, distinct_nodes([plan]))):
        return plan
    plan = rewrite(plan, _with_bare_operand)
    read = _columns_with_read_values(plan, schemas)

    def simplify(operator: op.Plan, inputs: list[op.Plan]) -> op.Plan:
        if not isinstance(operator, op.Project):
            return op.with_inputs(operator, inputs)
        columns = tuple(
            column if column.name in read[operator] else op.Named(name=column.name, expr=_bare(column.expr))
            for column in operator.columns
        )
        return op.Project(input=inputs[0], columns=columns)

    simplified = op.fold(plan, simplify)[plan]
    assert isinstance(simplified, op.Project)
    return simplified


def _keeps_nulls(node: Node) -> bool:
    return (
        isinstance(node, Call)
        and node.function in _KEEPING_NULLS
        and all(isinstance(arg, Literal) and arg.type != "null" for arg in node.args[1:])
    )


def _bare(expr: Expr) -> Expr:
    while isinstance(expr, Call) and _keeps_nulls(expr):
        expr = expr.args[0]
    return expr


def _only_counts(measure: op.Measure) -> bool:
    return measure.function == "count" and not measure.distinct and not is_qualified(measure)


def _with_bare_operand(node: Node) -> Node:
    if isinstance(node, Call) and node.function == "is_null":
        return call("is_null", *map(_bare, node.args))
    if isinstance(node, op.Measure) and node.arg and _only_counts(node):
        return node.model_copy(update={"arg": _bare(node.arg)})
    return node


def _columns_with_read_values(plan: op.Project, schemas: op.Schemas) -> dict[op.Plan, set[str]]:
    """For each operator, at least those of its columns of which more is read than whether they are null."""
    names = op.names_by_operator(plan, schemas)
    read: dict[op.Plan, set[str]] = {operator: set() for operator in names}
    read[plan].update(names[plan])
    for operator in reversed(names):
        if isinstance(operator, op.Union):
            for source in operator.inputs:
                pairs = zip(names[operator], names[source], strict=True)
                read[source].update(own for name, own in pairs if name in read[operator])
            continue
        wanted = _operands(_evaluated_by(operator, read[operator]))
        if not isinstance(operator, op.Project | op.Aggregate):
            wanted |= read[operator]
        for source in op.inputs_of(operator):
            read[source] |= wanted
    return read


def _evaluated_by(operator: op.Plan, read: set[str]) -> list[Expr]:
    """Its expressions, as null tests where that is all that they are needed for."""
    if isinstance(operator, op.Project):
        return [
            column.expr if column.name in read else call("is_null", _bare(column.expr))
            for column in operator.columns
        ]
    if isinstance(operator, op.Aggregate | op.Window):
        measures = tuple(
            measure.model_copy(update={"arg": call("is_null", measure.arg)})
            if measure.arg and _only_counts(measure)
            else measure
            for measure in operator.measures
        )
        operator = operator.model_copy(update={"measures": measures})
    return op.expressions_of(operator)


def _operands(exprs: list[Expr]) -> set[str]:
    calls = (node for node in distinct_nodes(exprs) if isinstance(node, Call) and node.function != "is_null")
    operands = [*exprs, *(arg for node in calls for arg in node.args)]
    return {operand.name for operand in operands if isinstance(operand, Column)}
