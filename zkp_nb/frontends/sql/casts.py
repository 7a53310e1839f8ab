"""CAST, and typed literals."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from datetime import date, datetime
from typing import Final

from sqlglot import exp

from zkp_nb.formats.plan.expressions import NULL, Call, Expr, Literal, Unsupported, call, walk
from zkp_nb.formats.plan.iso_times import parse_time_expr
from zkp_nb.frontends.building import as_integer, number, of, string
from zkp_nb.frontends.sql import functions
from zkp_nb.frontends.sql.kinds import NUMBERS
from zkp_nb.frontends.sql.syntax import Syntax, expect, natural, only, unsupported

_DATE: Final = "[0-9]{4}-[0-9]{2}-[0-9]{2}"
_TIME: Final = r"([ T][0-9]{2}:[0-9]{2}(:[0-9]{2}(\.[0-9]{1,6})?)?)?"

_BITS: Final = {"TINYINT": 8, "SMALLINT": 16, "INT": 32, "BIGINT": 64, "INT128": 128}
_TARGETS: Final = {
    **{sign + name: "int" for sign in ("", "U") for name in _BITS},
    **dict.fromkeys(("DATETIME", "TIMESTAMP", "TIMESTAMPNTZ"), "timestamp"),
    **dict.fromkeys(("TEXT", "VARCHAR"), "text"),
    "DATE": "date",
    "DECIMAL": "decimal",
    "DOUBLE": "float64",
    "FLOAT": "float32",
    "BOOLEAN": "bool",
}


def cast(node: Syntax, value: Expr, kind: str, *, polars: bool) -> Expr:
    """A value of a kind in the type that the node names. Where DuckDB raises an error, any result is allowed."""
    only(node, "this", "to", "safe")
    type_ = expect(node.args["to"], exp.DataType, "this", "expressions")
    target, sizes = _TARGETS.get(type_.this.name), [natural(each.this) for each in type_.expressions]
    lenient = type(node) is exp.TryCast
    is_bounded = lenient and target in ("int", "decimal", "float32")
    if (
        target is None
        or (sizes and target != "decimal")
        or (is_bounded and (target == "float32" or kind not in ("int", "decimal")))
    ):
        raise unsupported(f"{'TRY_' * lenient}CAST to {type_.this.name}")
    if is_bounded:
        found = _number(value, kind, target, sizes, polars=polars)
        low, high = _bounds(type_.this.name, sizes)
        return call("case", call("and", of(">", found, low), of("<", found, high)), found, NULL)
    if value == NULL or (kind == target and target != "decimal"):
        return value
    if kind == "text" and target in ("date", "timestamp"):
        if isinstance(value, Literal):
            return _time_literal(value.value, target)
        value, kind = parse_time_expr(value), "timestamp"
    if target in (*NUMBERS, "float32") and kind in (*NUMBERS, "bool", "text"):
        return _number(value, kind, target, sizes, polars=polars)
    match kind, target:
        case "timestamp", "date":
            return call("date_trunc", string("day"), value)
        case "date" | "timestamp", "timestamp":
            return value
        case "int", "text":
            return call("to_string", value)
        case "date", "text":
            year = of("coalesce", call("year", value), 1)
            has_four_digits = call("and", of(">", year, 0), of("<", year, 10_000))
            return call("checked", has_four_digits, functions.apply("strftime", [value, string("%Y-%m-%d")]))
        case "bool", "text":
            return call("case", value, string("true"), call("not", value), string("false"), NULL)
        case "int" | "decimal" | "float64", "bool":
            return of("!=", value, 0)
    raise unsupported(f"CAST to {type_.this.name} of {kind or 'such'} values")


def _bounds(name: str, sizes: list[int | None]) -> tuple[int, int]:
    """The nearest integers below and above the values of a type."""
    if name != "DECIMAL":
        count = 2 ** _BITS[name.removeprefix("U")]
        return (-1, count) if name.startswith("U") else (-count // 2 - 1, count // 2)
    digits, scale = [*sizes, 0][:2] if sizes else (18, 3)
    if digits is None or scale is None or not scale <= digits <= 38:
        raise unsupported("this DECIMAL type")
    return -(10 ** (digits - scale)), 10 ** (digits - scale)


def _number(value: Expr, kind: str, target: str, sizes: list[int | None], *, polars: bool) -> Expr:
    if isinstance(value, Literal) and value.value.lower() in ("inf", "-inf", "infinity", "-infinity"):
        return Literal(type="number", value=value.value.lower().removesuffix("inity"))
    if kind == "text" and isinstance(value, Literal) and re.fullmatch("-?[1-9][0-9]{18,38}", value.value):
        value, kind = Literal(type="number", value=value.value), "int"  # too long for `to_number`
    value = as_integer(value) if kind == "bool" else call("to_number", value) if kind == "text" else value
    if target == "float32":
        return call("to_float32", value)
    if target == "float64":
        return value
    if target == "decimal":
        scale = sizes[1] if len(sizes) == 2 else 0 if sizes else 3
        if scale is None:
            raise unsupported("this DECIMAL type")
        return value if kind in ("int", "bool") else of("round", value, scale)
    if kind == "bool":
        return value
    if kind == "float64":
        return call("trunc", value) if polars else of("round_even", value, 0)
    return of("round", value, 0)


def _time_literal(text: str, target: str) -> Literal:
    try:
        if target == "date" and re.fullmatch(_DATE, text):
            return Literal(type="date", value=date.fromisoformat(text).isoformat())
        if target != "date" and re.fullmatch(_DATE + _TIME, text):
            return Literal(type="timestamp", value=datetime.fromisoformat(text).isoformat())
    except ValueError:
        pass
    raise unsupported("a date or timestamp that is not valid ISO 8601 without a time zone")


def in_values_column(cell: Expr, kind: str, first: str) -> Expr:
    """A cell of VALUES, given its kind and that of the first value of its column.

    DuckDB converts a string literal to the type of the column. It rounds a fraction, so only integers are followed.
    """
    if (kind == "text") == (first == "text"):
        return cell
    if kind == "text" and isinstance(cell, Literal):
        if first in ("date", "timestamp"):
            return _time_literal(cell.value, first)
        if first in NUMBERS and re.fullmatch("0|-?[1-9][0-9]{0,17}", cell.value):
            return number(int(cell.value))
    raise unsupported("VALUES with strings and other values in one column, without a CAST")


def check_time_strings(expr: Expr, kind: Callable[[Expr], str]) -> None:
    """Refuses a string with a time of day beside a date: DuckDB drops that time, and a plan does not."""
    for each in walk(expr):
        if isinstance(each, Call) and each.definition.unifies:
            kinds = [*map(kind, each.args)]
            strings = (it for it, its in zip(each.args, kinds, strict=True) if its == "text")
            if "date" in kinds and not all(map(_is_day, strings)):
                raise unsupported("a string other than a literal YYYY-MM-DD as a date")


def check_common_type(value: Expr, others: Sequence[Expr], kind: Callable[[Expr], str]) -> None:
    """Refuses operands that DuckDB casts to one type, if a plan would compare two of them as strings instead."""
    if kind(value) == "text" and {"text"} < {kind(other) for other in others if other != NULL}:
        raise Unsupported(
            "The query compares a string with both strings and other values in one IN or BETWEEN.",
            todo="CAST the strings to the type of the other values.",
        )


def _is_day(text: Expr) -> bool:
    return isinstance(text, Literal) and bool(re.fullmatch(_DATE + "([ T][0:.]+)?", text.value))


def target_of(node: Syntax) -> str:
    """The kind of a cast's result."""
    return _TARGETS[node.args["to"].this.name].replace("float32", "float64")
