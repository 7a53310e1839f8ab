"""The kind of an expression's values, on which the meaning of casts, `//` and date arithmetic depends."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from zkp_nb.formats.plan.expressions import NULL, Call, Expr, Literal
from zkp_nb.formats.plan.operators import Measure

NUMBERS: Final = ("int", "decimal", "float64")
"""Kinds are named like those of column types. The empty string is an unknown kind."""

_LITERALS: Final = {"string": "text", "null": ""}


def kind_of(expr: Expr | Measure, inner: Callable[[Expr], str]) -> str:
    """The kind that DuckDB gives the values, given that of each operand."""
    match expr:
        case Literal(type="number"):
            return "int" if expr.value.lstrip("-").isdigit() else "decimal"
        case Literal():
            return _LITERALS.get(expr.type, expr.type)
        case Measure(function="count" | "row_number" | "rank" | "dense_rank"):
            return "int"
        case Measure(function="quantile", arg=arg) if arg and inner(arg) == "decimal":
            return "decimal"
        case Measure(function="avg" | "var_samp" | "var_pop" | "quantile", arg=arg) if arg:
            return "float64" if inner(arg) in NUMBERS else ""
        case Measure(function=function, arg=arg) if arg:
            kind = inner(arg)
            return "int" if (function, kind) == ("sum", "bool") else kind
        case Call():
            return expr.definition.result or _of_call(expr, inner)
    return ""


def _of_call(expr: Call, inner: Callable[[Expr], str]) -> str:
    name, args = expr.function, expr.args
    if name == "case":
        args = (*args[1::2], args[-1])
    elif name in ("round", "round_even", "add_days"):
        args = args[:1]
    kinds = {inner(each) for each in args if each != NULL}
    if name in ("floor", "ceil") and kinds == {"int"}:
        return "float64"
    if expr.definition.unifies and kinds == {"date", "text"}:
        return "date"
    if kinds and kinds <= {*NUMBERS}:
        return max(kinds, key=NUMBERS.index)
    return kinds.pop() if len(kinds) == 1 and name != "-" else ""
