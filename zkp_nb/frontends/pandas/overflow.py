"""Integers of numpy and polars wrap around, and those of a plan do not. So a method requires that they fit.

For example, `dt.isocalendar().week` is unsigned, and `week - 2` is 4,294,967,295 in the first week of a year.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from inspect import currentframe
from traceback import walk_stack
from typing import Final

import numpy as np

from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Call, Expr, Literal
from zkp_nb.formats.plan.number_uses import MAX_SMALL_FACTOR
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col

_NARROW_TYPES: Final = ("int8", "int16", "int32", "uint8", "uint16", "uint32", "uint64")
_STATISTICS: Final = re.compile(
    r"zkp_nb\.frontends\.(equivalents|linearmodels|regression|sklearn|statsmodels"
    r"|numpy\.(polynomials|scipy_api|significance))"
)
_INTERPRETERS: Final = ("zkp_nb.frontends.python", "zkp_nb.stories.compiler")


def with_type(col: Col, dtype: object) -> Col:
    """The column with the `narrow_type` of a dtype of numpy, pandas or polars."""
    name = str(dtype).lower().removesuffix("[pyarrow]")
    is_narrow = col.kind == "int" and name in _NARROW_TYPES and c.is_general()
    return replace(col, narrow_type=name if is_narrow else "")


def without_overflow(operation: Callable[..., Col]) -> Callable[..., Col]:
    """An arithmetic operation of the script, with the condition that its result fits its type."""

    def checked(*operands: Col) -> Col:
        result = operation(*operands)
        if not c.is_general() or result.is_python or _is_in_statistic():
            return result
        dtype = c.common_narrow_type(operands)
        function = result.expr.function if isinstance(result.expr, Call) else ""
        if function == "pow" and all(col.kind == "int" for col in operands):
            return require_fit(result, dtype or "int64")
        if result.kind != "int":
            return result
        if dtype:
            return require_fit(result, dtype)
        is_large_product = function == "*" and _may_be_huge(result.expr, operands)
        if is_large_product or any(col.may_be_huge for col in operands):
            return replace(require_fit(result, "int64"), may_be_huge=True)
        # For the other operations of int64, the handover checks the size of the source's numbers.
        return result

    return checked


def checked_sum(total: Col, summands: Col) -> Col:
    """A sum, with the condition that it fits int64 if its summands are products."""
    if summands.may_be_huge and total.kind == "int" and not _is_in_statistic():
        return replace(require_fit(total, "int64"), may_be_huge=True)
    return total


def _is_in_statistic() -> bool:
    """Whether the operator is part of one of our formulas, which use the same stand-ins as the script does.

    The real function, such as `pearsonr`, computes with floats. So large integers in the formula are no error.
    """
    for frame, _ in walk_stack(currentframe()):
        module = str(frame.f_globals.get("__name__"))
        if _STATISTICS.match(module):
            return True
        if module.startswith(_INTERPRETERS):
            break
    return False


def require_fit(col: Col, dtype: str) -> Col:
    """Numbers that must lie in the range of an integer type."""
    limits = np.iinfo(dtype)
    col = c.once(col)
    number = replace(col, expr=without_checks(col.expr), masked=False)
    bounds = [c.computed(">=", "bool", number, limits.min), c.computed("<=", "bool", number, limits.max)]
    return c.require(c.definite(c.logic("and", bounds), True), col)


def _may_be_huge(product: Expr, operands: Sequence[Col]) -> bool:
    """Whether a product has several factors from the data, or constants that are large together."""
    if any(col.kind == "bool" for col in operands):
        return False
    factors = [*_factors_of(product)]
    constants = [
        float(factor.value) for factor in factors if isinstance(factor, Literal) and factor.type == "number"
    ]
    return len(factors) - len(constants) > 1 or abs(math.prod(constants)) > MAX_SMALL_FACTOR


def _factors_of(expr: Expr) -> Iterator[Expr]:
    if isinstance(expr, Call) and expr.function == "*":
        for arg in expr.args:
            yield from _factors_of(arg)
    else:
        yield expr
