"""The kind of an expression's values, on which the meaning of casts, `//` and date arithmetic depends."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from zkp_nb.formats.plan.expressions import NULL, Call, Expr, Literal
from zkp_nb.formats.plan.operators import Measure

NUMBERS: Final = ("int", "decimal", "float64")
"""Kinds are named like those of column types. The empty string is an unknown kind."""

_LITERALS: Final = {"string": "text", "null": ""}
_RESULTS: Final = {
    function: kind
    for kind, functions in {
        "bool": "and or not is_null = != in < <= > >= not_distinct is_finite like ilike starts_with ends_with"
        " contains regexp_matches regexp_full_match",
        "int": "year month day hour minute second quarter weekday day_of_year length sign floor_div",
        "float64": "/ sqrt ln log2 log10 exp pow to_float32 to_number epoch",
        "text": "substring regexp_extract regexp_replace lower upper trim ltrim rtrim replace split_part concat"
        " to_string map",
        "date": "make_date",
        "timestamp": "strptime date_trunc add_seconds add_months add_years",
    }.items()
    for function in functions.split()
}


def kind_of(expr: Expr | Measure, inner: Callable[[Expr], str]) -> str:
    """The kind that DuckDB gives the values, given that of each operand."""
    match expr:
        case Literal(type="number"):
            return "int" if expr.value.lstrip("-").isdigit() else "decimal"
        case Literal():
            return _LITERALS.get(expr.type, expr.type)
        case Measure(function="count" | "row_number" | "rank" | "dense_rank"):
            return "int"
        case Measure(function="avg" | "var_samp" | "var_pop" | "quantile", arg=arg) if arg:
            return "float64" if inner(arg) in NUMBERS else ""
        case Measure(function=function, arg=arg) if arg:
            kind = inner(arg)
            return "int" if (function, kind) == ("sum", "bool") else kind
        case Call():
            return _RESULTS.get(expr.function) or _of_call(expr, inner)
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
    if kinds and kinds <= {*NUMBERS}:
        return max(kinds, key=NUMBERS.index)
    return kinds.pop() if len(kinds) == 1 and name != "-" else ""
