"""Recognizes the subplans that only list numbers. Front ends build them as products of digits."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Final, TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, Literal
from zkp_nb.util.shared_work import shared_by

_MAX_NUMBER: Final = 2**60

_Product: TypeAlias = dict[Expr, range]
"""Rows that have each combination of the values of some expressions exactly once."""


class _NoRange(Exception):
    """The rows may be anything else."""


@shared_by()
def find_ranges(plan: op.Plan) -> dict[op.Plan, range]:
    """The projections whose only column has each of three or more numbers once, on any data."""
    return {
        operator: numbers
        for operator, product in op.fold(plan, _product_or_none).items()
        if isinstance(operator, op.Project) and product and len(operator.columns) == 1
        for numbers in product.values()
        if len(numbers) > 2
    }


def _product_or_none(plan: op.Plan, inputs: Sequence[_Product | None]) -> _Product | None:
    if isinstance(plan, op.Aggregate) and isinstance(plan.input, op.Scan) and not op.expressions_of(plan):
        return {}
    known = [{**product} for product in inputs if product is not None]
    try:
        return _product(plan, known) if len(known) == len(inputs) else None
    except _NoRange:
        return None


def _product(plan: op.Plan, inputs: Sequence[_Product]) -> _Product:
    match plan:
        case op.Project():
            columns: _Product = {Column(name=it.name): _take(it.expr, inputs[0]) for it in plan.columns}
            if not inputs[0]:  # A factor that is left would repeat the rows.
                return columns
        case op.Join(how="inner") if plan.on == TRUE and inputs[0].keys().isdisjoint(inputs[1]):
            return inputs[0] | inputs[1]
        case op.Filter(predicate=Call(function="<", args=(Column() | Call() as value, Literal() as limit))):
            numbers, stop = _take(value, inputs[0]), _take(limit, {}).start
            if numbers.start < stop:
                return inputs[0] | {value: range(numbers.start, min(numbers.stop, stop), numbers.step)}
        case op.Union() if all(isinstance(it, op.Project) and len(it.columns) == 1 for it in plan.inputs):
            digits = [numbers[0] for product in inputs for numbers in product.values() if len(numbers) == 1]
            if len(digits) == len(inputs):
                numbers = _progression(digits[0], digits[1] - digits[0], len(digits))
                if [*numbers] == digits:
                    return dict.fromkeys(inputs[0], numbers)
    raise _NoRange


def _take(expr: Expr, factors: _Product) -> range:
    """The values of an expression. It removes the factors that it reads, since a second use is not independent."""
    match expr:
        case _ if expr in factors:
            return factors.pop(expr)
        case Literal(type="number") if re.fullmatch("-?[0-9]{1,18}", expr.value):
            return _progression(int(expr.value), 1, 1)
        case Call(function="*", args=(value, Literal() as factor)):
            numbers, scale = _take(value, factors), _take(factor, {}).start
            return _progression(numbers.start * scale, numbers.step * scale, len(numbers))
        case Call(function="+", args=(left, right)):
            low, high = _take(left, factors), _take(right, factors)
            if 1 in (len(low), len(high)) or high.step == low.step * len(low):
                step = low.step if len(low) > 1 else high.step
                return _progression(low.start + high.start, step, len(low) * len(high))
    raise _NoRange


def _progression(start: int, step: int, count: int) -> range:
    if step < 1 or abs(start) + step * count > _MAX_NUMBER:
        raise _NoRange
    return range(start, start + step * count, step)
