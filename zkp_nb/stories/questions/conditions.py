"""Finds the conditions by which a filter or a measure chooses its rows."""

from __future__ import annotations

from collections.abc import Container
from typing import Final

from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import NULL, Call, Expr, Literal, call, conjuncts
from zkp_nb.formats.plan.operators import Measure

ONE: Final = Literal(type="number", value="1")
ZERO: Final = Literal(type="number", value="0")
FALSE: Final = Literal(type="bool", value="false")


def required_parts(predicate: Expr) -> list[Expr]:
    """The conditions that must all be true for a predicate to be true."""
    parts = []
    for part in conjuncts(predicate):
        match part:
            case Call(function="coalesce", args=(inner, otherwise)) if otherwise == FALSE:
                parts += required_parts(inner)
            case Call(function="not", args=(Call(function="or", args=options),)):
                parts += (own for option in options for own in required_parts(call("not", option)))
            case _:
                parts.append(part)
    return parts


def split_measured(measure: Measure) -> tuple[list[Expr], Expr]:
    """The conditions and the value of a measure, such as the sum of `CASE WHEN age > 40 THEN pay END`.

    Only a total skips a row that is 0. The variance of one person's pay and many zeros gives that pay.
    """
    is_total = measure.function in ("count", "sum", "avg") and not measure.distinct
    return _split(without_checks(measure.arg or ONE), (NULL, ZERO) if is_total else (NULL,))


def _split(arg: Expr, skipped: Container[Expr]) -> tuple[list[Expr], Expr]:
    match arg:
        case Call(function="case", args=(test, value, otherwise)) if otherwise in skipped:
            conditions, inner = _split(value, skipped)
            return [*required_parts(test), *conditions], inner
        case Call(function="case", args=(test, otherwise, value)) if otherwise in skipped:
            conditions, inner = _split(value, skipped)
            return [call("not", call("coalesce", test, FALSE)), *conditions], inner
        case Call(function="coalesce", args=(value, otherwise)) if otherwise in skipped:
            return _split(value, skipped)
        case Call() if arg.definition.result == "bool" and ZERO in skipped:
            return required_parts(arg), ONE
    return [], arg
