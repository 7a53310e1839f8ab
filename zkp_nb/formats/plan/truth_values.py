"""Which columns of a plan hold truth values. A proof does not tell them from the numbers 0 and 1."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import Final, TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Call, Column, Expr, Literal, Node, distinct_nodes

_Columns: TypeAlias = Mapping[str, bool | None]
"""Whether each column holds truth values. None is for the constant null, which fits any type."""

_PICKING_MEASURES: Final = ("min", "max", "first", "last", "lag")


def truth_columns(plan: op.Plan, tables: Mapping[str, Mapping[str, bool]]) -> set[str]:
    """The columns of the result that hold only truth values, given the same of each table's columns."""
    columns = op.fold(plan, partial(_columns_of, tables))[plan]
    return {name for name, is_truth in columns.items() if is_truth}


def _columns_of(tables: Mapping[str, _Columns], plan: op.Plan, inputs: Sequence[_Columns]) -> _Columns:
    if isinstance(plan, op.Scan):
        position = {} if plan.position is None else {plan.position: False}
        return {**tables[plan.table], **position}
    if isinstance(plan, op.Union):
        stacked = zip(*(side.values() for side in inputs), strict=True)
        return dict(zip(inputs[0], map(_choice_of, stacked), strict=True))
    if isinstance(plan, op.Join) and plan.how in ("semi", "anti"):
        return inputs[0]
    columns = {name: is_truth for side in inputs for name, is_truth in side.items()}
    known: dict[Node | None, bool | None] = {None: False}
    for expr in distinct_nodes(op.expressions_of(plan)):
        known[expr] = _is_truth(expr, columns, known)
    match plan:
        case op.Project():
            return {column.name: known[column.expr] for column in plan.columns}
        case op.Aggregate() | op.Window():
            if isinstance(plan, op.Aggregate):
                columns = {key.name: known[key.expr] for key in plan.keys}
            for measure in plan.measures:
                columns[measure.name] = measure.function in _PICKING_MEASURES and known[measure.arg]
        case op.Regress():
            return {output.name: False for output in plan.outputs}
        case op.Predict():
            columns |= {output.name: False for output in plan.outputs}
    return columns


def _is_truth(expr: Node, columns: _Columns, known: Mapping[Node | None, bool | None]) -> bool | None:
    match expr:
        case Column():
            return columns[expr.name]
        case Literal():
            return None if expr == NULL else expr.type == "bool"
        case Call() if returned := _returned_arguments(expr):
            return _choice_of(known[argument] for argument in returned)
        case Call():
            return expr.definition.result == "bool"
    return False


def _returned_arguments(expr: Call) -> Sequence[Expr]:
    if expr.function in ("case", "checked"):
        return (*expr.args[1::2], *expr.args[-1:])
    if expr.function == "map":
        return (*expr.args[2::2], *expr.args[-1:])
    return expr.args if expr.function in ("coalesce", "least", "greatest") else ()


def _choice_of(options: Iterable[bool | None]) -> bool | None:
    typed = [is_truth for is_truth in options if is_truth is not None]
    return all(typed) if typed else None
