"""How far the exact result of a plan can move when its input columns move within their bounds."""

from __future__ import annotations

import operator
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from fractions import Fraction
from functools import reduce
from typing import Final

from zkp_nb.circuits import bound_arithmetic as rules
from zkp_nb.circuits.bound_arithmetic import EXACT
from zkp_nb.circuits.freedom import UNLIMITED, Bound
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, Opaque
from zkp_nb.formats.plan.recursion import cache_recursion

_UNARY: Final[Mapping[str, Callable[[Bound], Bound]]] = {
    "neg": rules.hull,
    "abs": rules.hull,
    "sqrt": rules.root,
    "ln": rules.logarithm,
    "log2": lambda bound: rules.scale_bound(rules.logarithm(bound), Fraction("1.4427")),
    "log10": lambda bound: rules.scale_bound(rules.logarithm(bound), Fraction("0.4343")),
    "exp": rules.exponential,
    "sigmoid": rules.sigmoid,
    **dict.fromkeys(("sin", "cos"), lambda bound: rules.sum_bound(bound, 1)),  # The slope is at most 1.
    "is_null": lambda _: EXACT,
    "is_finite": lambda _: EXACT,
}

_FOLDED: Final[Mapping[str, Callable[[Fraction, Fraction], Fraction]]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "/": operator.truediv,
}


@dataclass(frozen=True)
class Deviation:
    """How a table can differ from the true one.

    Attributes:
        columns: the bound of every column, in order.
        max_rows: a limit on the number of rows.
        same_rows: its rows correspond one to one to the true ones. If not, the bounds mean nothing.
        same_order: approximate values have no part in the order of its rows.
    """

    columns: Mapping[str, Bound]
    max_rows: int
    same_rows: bool = True
    same_order: bool = True


@cache_recursion
def deviation_of(plan: op.Plan, tables: Mapping[str, Deviation]) -> Deviation:
    """The deviation of a valid plan's result, given those of the tables that it scans."""
    if isinstance(plan, op.Scan):
        table = tables[plan.table]
        position = {} if plan.position is None else {plan.position: EXACT if table.same_order else UNLIMITED}
        return replace(table, columns={**table.columns, **position}, same_order=True)
    inputs = [deviation_of(child, tables) for child in op.inputs_of(plan)]
    known = {name: bound for table in inputs for name, bound in table.columns.items()}
    rows, same_rows = inputs[0].max_rows, all(table.same_rows for table in inputs)
    match plan:
        case op.Project():
            columns = {column.name: _expr_bound(column.expr, known) for column in plan.columns}
            return replace(inputs[0], columns=columns)
        case op.Aggregate():
            keys = {key.name: _expr_bound(key.expr, known) for key in plan.keys}
            measures = {measure.name: _measure_bound(measure, known, rows) for measure in plan.measures}
            same_groups = all(bound == EXACT for bound in keys.values())
            return Deviation(keys | measures, rows if keys else 1, same_rows and same_groups)
        case op.Window():
            same_groups = _are_exact(plan.partition, known)
            measures = {
                measure.name: _measure_bound(measure, known, rows) if same_groups else UNLIMITED
                for measure in plan.measures
            }
            return replace(inputs[0], columns=known | measures)
        case op.Regress():
            bound = EXACT if same_rows and _are_exact(op.expressions_of(plan), known) else UNLIMITED
            columns = {output.name: EXACT if output.quantity == "term" else bound for output in plan.outputs}
            return Deviation(columns, len(plan.features), same_rows)
        case op.Predict():
            model = tables[plan.model]
            is_same = model.same_rows and model.same_order and {*model.columns.values()} == {EXACT}
            bound = EXACT if is_same and _are_exact(plan.features, known) else UNLIMITED
            return replace(inputs[0], columns=known | {output.name: bound for output in plan.outputs})
        case op.Union():
            stacked = zip(*(table.columns.values() for table in inputs), strict=True)
            columns = dict(zip(inputs[0].columns, (rules.hull(*bounds) for bounds in stacked), strict=True))
            return Deviation(columns, sum(table.max_rows for table in inputs), same_rows)
    is_decided = _are_exact(op.expressions_of(plan), known)
    if isinstance(plan, op.Sort):
        takes_all = not (plan.limit or plan.offset)
        return Deviation(
            known, min(rows, plan.limit or rows), same_rows and (takes_all or is_decided), is_decided
        )
    if isinstance(plan, op.Join) and plan.how not in ("semi", "anti"):
        right = inputs[1].max_rows
        pairs = rows * right if plan.how == "inner" else max(rows * right, rows + right)
        return Deviation(known, pairs, same_rows and is_decided)
    return replace(inputs[0], same_rows=same_rows and is_decided)


def _are_exact(exprs: Iterable[Expr], columns: Mapping[str, Bound]) -> bool:
    return all(_expr_bound(expr, columns) == EXACT for expr in exprs)


def _measure_bound(measure: op.Measure, columns: Mapping[str, Bound], rows: int) -> Bound:
    if not _are_exact((key.expr for key in measure.order), columns):
        return UNLIMITED
    bound = EXACT if measure.arg is None else _expr_bound(measure.arg, columns)
    if bound in (EXACT, UNLIMITED):
        return bound
    if measure.distinct:
        return UNLIMITED
    match measure.function:
        case "count":
            return EXACT
        case "min" | "max" | "first" | "last" | "lag":
            return rules.hull(bound)
        case "avg" | "quantile":
            return rules.sum_bound(bound, 1)
        case "sum":
            before, after = measure.frame
            length = rows if before is None or after is None else max(before + after + 1, 0)
            return rules.sum_bound(bound, min(rows, length))
    return UNLIMITED


@cache_recursion
def _expr_bound(expr: Expr, columns: Mapping[str, Bound]) -> Bound:
    match expr:
        case Column():
            return columns[expr.name]
        case Literal():
            return EXACT
        case Opaque():
            return UNLIMITED
    bounds = [_expr_bound(arg, columns) for arg in expr.args]
    if all(bound == EXACT for bound in bounds):
        return EXACT
    return UNLIMITED if UNLIMITED in bounds else _call_bound(expr, bounds)


def _call_bound(expr: Call, bounds: list[Bound]) -> Bound:
    """The bound of a function whose arguments have limited bounds, not all of them exact."""
    match expr.function, bounds:
        case function, [bound] if function in _UNARY:
            return _UNARY[function](bound)
        case "+" | "-", _:
            return reduce(rules.add_bounds, bounds)
        case "*", [left, right]:
            for arg, other in zip(expr.args, (right, left), strict=True):
                if (factor := _fold_constant(arg)) is not None:
                    return rules.scale_bound(other, factor)
            return rules.product(left, right)
        case "/", [left, right]:
            if divisor := _fold_constant(expr.args[1]):
                return rules.scale_bound(left, 1 / divisor)
            return rules.product(left, rules.reciprocal(right))
        case "least" | "greatest" | "coalesce", _:
            return rules.hull(*bounds)
        case "within_seconds" | "decayed", [bound, *settings] if all(
            setting == EXACT for setting in settings
        ):
            return bound
        case "checked", [condition, bound] if condition == EXACT:
            return bound
        case "case", _ if all(condition == EXACT for condition in bounds[:-1:2]):
            return rules.hull(*bounds)
    return UNLIMITED


def _fold_constant(expr: Expr) -> Fraction | None:
    """The value of arithmetic on literal numbers; None for any other expression."""
    match expr:
        case Literal(type="number"):
            return Fraction(expr.value)
        case Call(function="neg", args=(arg,)):
            value = _fold_constant(arg)
            return None if value is None else -value
        case Call(args=(first, second)) if expr.function in _FOLDED:
            left, right = _fold_constant(first), _fold_constant(second)
            if left is not None and right is not None and (right or expr.function != "/"):
                return _FOLDED[expr.function](left, right)
    return None
