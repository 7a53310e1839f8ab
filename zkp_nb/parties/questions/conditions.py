"""Finds the conditions by which a filter or a measure chooses its rows."""

from __future__ import annotations

from typing import Final

from zkp_nb.formats.plan.expressions import NULL, Call, Expr, Literal, call, conjuncts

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


def split_measured(arg: Expr) -> tuple[list[Expr], Expr]:
    """The conditions and the value in the argument of a measure, such as `CASE WHEN age > 40 THEN pay END`."""
    match arg:
        case Call(function="case", args=(test, value, otherwise)) if otherwise in (NULL, ZERO):
            conditions, inner = split_measured(value)
            return [*required_parts(test), *conditions], inner
        case Call(function="case", args=(test, otherwise, value)) if otherwise in (NULL, ZERO):
            conditions, inner = split_measured(value)
            return [call("not", call("coalesce", test, FALSE)), *conditions], inner
        case Call(function="coalesce", args=(value, otherwise)) if otherwise == ZERO:
            return split_measured(value)
        case Call() if arg.definition.result == "bool":
            return required_parts(arg), ONE
    return [], arg
