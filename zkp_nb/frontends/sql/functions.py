"""Scalar functions that are called by name."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from functools import partial
from inspect import signature
from typing import Final

from zkp_nb.formats.plan.expressions import NULL, Expr, Literal, call
from zkp_nb.formats.plan.functions import FUNCTIONS
from zkp_nb.frontends.building import (
    MONTHS,
    SECONDS,
    day_name,
    iso_week,
    month_name,
    number,
    of,
    string,
    unless_null,
)
from zkp_nb.frontends.sql.syntax import unsupported

ZERO: Final = number(0)
ONE: Final = number(1)
_EMPTY: Final = string("")
_SPACES: Final = string(" ")
_DATE_FIELDS: Final = {"%Y": "year", "%m": "month", "%d": "day", "%H": "hour", "%M": "minute", "%S": "second"}

_SYNONYMS: Final = {
    "ceiling": "ceil", "power": "pow", "ifnull": "coalesce", "datepart": "date_part", "datetrunc": "date_trunc",
    "datediff": "date_diff", "dayofmonth": "day", "weekday": "dayofweek", "dow": "dayofweek", "doy": "dayofyear",
    "weekofyear": "week", "len": "length", "char_length": "length", "character_length": "length", "lcase": "lower",
    "ucase": "upper", "substr": "substring", "prefix": "starts_with", "suffix": "ends_with",
    "roundbankers": "round_even", "try_strptime": "strptime", "regexp_like": "regexp_matches",
}  # fmt: skip


def integer_of(expr: Expr, use: str) -> int:
    """The value of an integer literal."""
    if not (isinstance(expr, Literal) and expr.type == "number" and re.fullmatch("-?[0-9]+", expr.value)):
        raise unsupported(f"{use} that is not an integer literal")
    return int(expr.value)


def string_of(expr: Expr, use: str) -> str:
    """The value of a string literal."""
    if not (isinstance(expr, Literal) and expr.type == "string"):
        raise unsupported(f"{use} that is not a string literal")
    return expr.value


def unit_of(name: str) -> str:
    """A unit of time in the singular."""
    unit = name.lower().removesuffix("s")
    if unit not in SECONDS and unit not in MONTHS:
        raise unsupported("a date part other than those from YEAR to SECOND")
    return unit


def _rounded(function: str, value: Expr, digits: Expr = ZERO) -> Expr:
    integer_of(digits, "a number of digits")
    return call(function, value, digits)


def _trunc(value: Expr, digits: Expr = ZERO) -> Expr:
    if not 0 <= (places := integer_of(digits, "a number of digits")) <= 38:
        raise unsupported("TRUNC with this number of digits")
    return of("/", call("trunc", of("*", value, 10**places)), 10**places) if places else call("trunc", value)


def _log(first: Expr, value: Expr | None = None) -> Expr:
    return call("/", call("ln", value), call("ln", first)) if value else call("log10", first)


def _date_part(part: Expr, time: Expr) -> Expr:
    name = string_of(part, "a date part").lower()
    name = _SYNONYMS.get(name, name)
    return apply(name if name in ("dayofweek", "isodow", "dayofyear", "epoch") else unit_of(name), [time])


def _date_diff(part: Expr, start: Expr, end: Expr) -> Expr:
    """The number of boundaries of the unit between two times; for weeks, of whole weeks between their days."""
    unit = unit_of(string_of(part, "a date part"))
    if unit == "week":
        return call("trunc", of("/", _date_diff(string("day"), start, end), 7))

    def index(time: Expr) -> Expr:
        if unit in SECONDS:
            return of("floor_div", call("epoch", time), SECONDS[unit])
        year = call("year", time)
        return year if unit == "year" else call("+", of("*", year, 12 // MONTHS[unit]), call(unit, time))

    return call("-", index(end), index(start))


def _strftime(time: Expr, format_: Expr) -> Expr:
    def part(code: str) -> Expr:
        if code in _DATE_FIELDS:
            digits = call("to_string", of("+", call(_DATE_FIELDS[code], time), 10_000))
            return of("substring", digits, 2 if code == "%Y" else 4)
        if code in ("%A", "%a", "%B", "%b"):
            name = day_name(time) if code in ("%A", "%a") else month_name(time)
            return name if code.isupper() else of("substring", name, 1, 3)
        if code.startswith("%"):
            raise unsupported("this format in STRFTIME")
        return string(code)

    parts = [*map(part, re.findall("%.?|[^%]+", string_of(format_, "a format")))]
    if all(isinstance(each, Literal) for each in parts):
        raise unsupported("this format in STRFTIME")
    return call("concat", *parts) if len(parts) > 1 else parts[0]


def _substring(text: Expr, start: Expr, length: Expr | None = None) -> Expr:
    return call("substring", text, start, *([length] if length else []))


def _left(text: Expr, count: Expr) -> Expr:
    if (length := integer_of(count, "a length")) >= 0:
        return of("substring", text, 1, length)
    return call("regexp_replace", text, string(f"(?s).{{1,{-length}}}$"), _EMPTY)


def _right(text: Expr, count: Expr) -> Expr:
    length = integer_of(count, "a length")
    if length > 0:
        return of("substring", text, -length)
    return of("substring", text, 1 - length) if length else of("substring", text, 1, 0)


def _strpos(text: Expr, part: Expr) -> Expr:
    """The position of the first occurrence, from 1; 0 if there is none."""
    if not string_of(part, "a search string"):
        return unless_null(text, ONE)
    found, before = call("contains", text, part), of("split_part", text, part, 1)
    return of("case", found, of("+", call("length", before), 1), call("not", found), 0, NULL)


def _or_empty(text: Expr, found: Expr) -> Expr:
    return unless_null(text, call("coalesce", found, _EMPTY))


def _regexp_replace(text: Expr, pattern: Expr, by: Expr, options: Expr = _EMPTY) -> Expr:
    if string_of(options, "an option") != "g":
        raise unsupported("REGEXP_REPLACE without the option 'g'")
    return call("regexp_replace", text, pattern, by)


def _concat_ws(separator: Expr, first: Expr, *others: Expr) -> Expr:
    parts = (call("coalesce", call("concat", separator, each), _EMPTY) for each in (first, *others))
    return of("substring", call("concat", *parts), len(string_of(separator, "a separator")) + 1)


def _variadic(function: str, first: Expr, *others: Expr) -> Expr:
    return call(function, first, *others) if others else first


def _concat(first: Expr, *others: Expr) -> Expr:
    def filled(text: Expr) -> Expr:
        return text if isinstance(text, Literal) and text != NULL else call("coalesce", text, _EMPTY)

    return _variadic("concat", *map(filled, (first, *others)))


def _direct(function: str, *args: Expr) -> Expr:
    if len(args) != FUNCTIONS[function].arity:
        raise unsupported(f"{FUNCTIONS[function].sql.upper()} with {len(args)} arguments")
    return call(function, *args)


_FUNCTIONS: Final[dict[str, Callable[..., Expr]]] = {
    **{f.sql: partial(_direct, name) for name, f in FUNCTIONS.items() if f.sql and f.arity and f.in_queries},
    **{name: partial(_variadic, name) for name in ("coalesce", "least", "greatest")},
    **{name: partial(_rounded, name) for name in ("round", "round_even")},
    "mod": lambda a, b: call("%", a, b),
    "nullif": lambda a, b: call("case", call("=", a, b), NULL, a),
    "trunc": _trunc,
    "log": _log,
    "isinf": lambda x: call("not", call("is_finite", x)),
    "pi": lambda: Literal(type="number", value="3.141592653589793"),
    "date_part": _date_part,
    "date_trunc": lambda part, t: call("date_trunc", string(unit_of(string_of(part, "a date part"))), t),
    "date_diff": _date_diff,
    "dayofweek": lambda t: of("%", of("+", call("weekday", t), 1), 7),
    "isodow": lambda t: of("+", call("weekday", t), 1),
    "week": iso_week,
    "dayname": day_name,
    "monthname": month_name,
    "last_day": lambda t: of("add_days", of("add_months", call("date_trunc", string("month"), t), 1), -1),
    "strftime": _strftime,
    "substring": _substring,
    **dict.fromkeys(("strpos", "instr"), _strpos),
    "left": _left,
    "right": _right,
    "ltrim": lambda s, chars=_SPACES: call("ltrim", s, chars),
    "rtrim": lambda s, chars=_SPACES: call("rtrim", s, chars),
    "trim": lambda s, chars=_SPACES: call("trim", s, chars),
    "split_part": lambda s, separator, n: _or_empty(s, call("split_part", s, separator, n)),
    "regexp_extract": lambda s, pattern, group=ZERO: _or_empty(s, call("regexp_extract", s, pattern, group)),
    "regexp_replace": _regexp_replace,
    "concat": _concat,
    "concat_ws": _concat_ws,
}

NAMES: Final = frozenset({*_FUNCTIONS, *_SYNONYMS})


def apply(name: str, args: Sequence[Expr]) -> Expr:
    """The call of a function whose name is in lower case."""
    if (function := _FUNCTIONS.get(_SYNONYMS.get(name, name))) is None:
        raise unsupported(f"the function {name.upper()!r}")
    try:
        signature(function).bind(*args)
    except TypeError:
        raise unsupported(f"{name.upper()} with {len(args)} arguments") from None
    return function(*args)
