"""Literals, operators, and the functions that have a syntax of their own."""

from __future__ import annotations

import re
from collections.abc import Callable
from decimal import Decimal
from typing import TYPE_CHECKING, Final, TypeAlias

from sqlglot import exp

from zkp_nb.formats.plan.expressions import NULL, TRUE, Call, Expr, Literal, call
from zkp_nb.frontends.building import FALSE, MONTHS, SECONDS, number, of, string
from zkp_nb.frontends.sql import functions
from zkp_nb.frontends.sql.casts import cast, check_common_type, target_of
from zkp_nb.frontends.sql.functions import unit_of
from zkp_nb.frontends.sql.kinds import NUMBERS
from zkp_nb.frontends.sql.syntax import (
    Syntax,
    bare,
    expect,
    folded,
    function_name,
    only,
    terms,
    unsupported,
    unsupported_node,
)

if TYPE_CHECKING:
    from zkp_nb.frontends.sql.queries import Translator

Bind: TypeAlias = Callable[[Syntax], Expr]

_BINARY: Final[dict[type, str]] = {
    exp.EQ: "=",
    exp.NEQ: "!=",
    exp.LT: "<",
    exp.LTE: "<=",
    exp.GT: ">",
    exp.GTE: ">=",
    exp.Mul: "*",
    exp.Div: "/",
    exp.Mod: "%",
    exp.Pow: "pow",
    exp.NullSafeEQ: "not_distinct",
    exp.RegexpFullMatch: "regexp_full_match",
    exp.StartsWith: "starts_with",
}
_OPERATORS: Final[dict[str, Callable[..., Syntax]]] = {
    "add": exp.Add,
    "subtract": exp.Sub,
    "multiply": exp.Mul,
    "divide": exp.IntDiv,
}
_TRIMS: Final = {"": "trim", "BOTH": "trim", "LEADING": "ltrim", "TRAILING": "rtrim"}
_RESULTS: Final = {"pi": "float64", "last_day": "date", "date_diff": "int", "datediff": "int"}
"""The kinds of functions whose expansions have another."""

_MAX_DIGITS: Final = 38


def scalar(node: Syntax, bind: Bind, translator: Translator) -> Expr:
    """An expression whose operands `bind` translates."""
    kind = type(node)
    if kind in (exp.Add, exp.Sub):
        return _sum(node, bind, translator)
    if kind in _BINARY:
        return call(_BINARY[kind], *operands(node, bind, "this", "expression"))
    if kind is exp.Not:
        return call("not", bind(expect(node, kind, "this").this))
    if kind in (exp.Like, exp.ILike):
        only(node, "this", "expression", "negate")
        test = call(node.key, operand(node.this, bind), operand(node.expression, bind))
        return call("not", test) if node.args.get("negate") else test
    if kind is exp.Escape:
        only(node, "this", "expression")
        if type(node.this) not in (exp.Like, exp.ILike):
            raise unsupported_node(node.this)
        like = expect(node.this, type(node.this), "this", "expression", "negate")
        test = call(
            like.key, *(operand(part, bind) for part in (like.this, like.expression, node.expression))
        )
        return call("not", test) if like.args.get("negate") else test
    if kind is exp.StrPosition:
        return functions.apply("strpos", _arguments(node, bind, "this", "substr"))
    if kind is exp.DPipe:
        only(node, "this", "expression", "safe")
        a, b = (_as_text(operand(each, bind), translator) for each in (node.this, node.expression))
        return call("concat", *(a.args if isinstance(a, Call) and a.function == "concat" else [a]), b)
    if kind is exp.IntDiv:
        a, b = operands(node, bind, "this", "expression")
        kinds = {translator.names.kind(a), translator.names.kind(b)}
        if not kinds <= {*NUMBERS}:
            raise unsupported("// on values that are not known to be numbers")
        return (
            translator.names.typed(call("trunc", call("/", a, b)), "int")
            if kinds == {"int"}
            else call("/", a, b)
        )
    if kind in (exp.Cast, exp.TryCast):
        value = bind(node.this)
        found = cast(node, value, translator.names.kind(value), polars=translator.polars)
        return translator.names.typed(found, target_of(node))
    if kind in (exp.And, exp.Or):
        return call(node.key, *map(bind, terms(node, kind)))
    if kind in (exp.Literal, exp.Boolean, exp.Null):
        literal = _literal(node)
        if literal.type == "number" and not node.this.isdigit():
            is_double = "e" in node.this.lower() or len(node.this) - 1 > _MAX_DIGITS
            return translator.names.typed(literal, "float64" if is_double else "decimal")
        return literal
    if kind is exp.Neg:
        (value,) = operands(node, bind, "this")
        if isinstance(value, Literal) and value.type == "number" and Decimal(value.value) > 0:
            negative = Literal(type="number", value=f"-{value.value}")
            return translator.names.typed(negative, translator.names.kind(value))
        return call("neg", value)
    if kind is exp.Between:
        value, low, high = operands(node, bind, "this", "low", "high")
        check_common_type(value, (low, high), translator.names.kind)
        return call("and", call(">=", value, low), call("<=", value, high))
    if kind is exp.In and node.expressions:
        only(node, "this", "expressions")
        value, options = operand(node.this, bind), [*map(bind, node.expressions)]
        if all(isinstance(each, Literal) and each != NULL for each in options):
            return call("in", value, *options)
        check_common_type(value, options, translator.names.kind)
        tests = [call("=", value, each) for each in options]
        return call("or", *tests) if len(tests) > 1 else tests[0]
    if kind is exp.Is:
        value, other = operands(node, bind, "this", "expression")
        if other == NULL:
            return call("is_null", value)
        if other in (TRUE, FALSE):
            if translator.names.kind(value) not in ("bool", ""):
                raise unsupported("IS TRUE or IS FALSE of a value that is not a condition")
            return call("coalesce", value if other == TRUE else call("not", value), FALSE)
    if kind is exp.NullSafeNEQ:
        return call("not", call("not_distinct", *operands(node, bind, "this", "expression")))
    return _function(node, bind, translator)


def operand(node: Syntax, bind: Bind) -> Expr:
    """An operand of an operator. sqlglot and DuckDB may group a chain of comparisons differently."""
    if isinstance(node, exp.Predicate | exp.Not):
        raise unsupported("a condition as an operand without parentheses")
    return bind(node)


def operands(node: Syntax, bind: Bind, *names: str) -> list[Expr]:
    """All operands of an operator."""
    only(node, *names)
    return [operand(node.args.get(name), bind) for name in names]


def _function(node: Syntax, bind: Bind, translator: Translator) -> Expr:
    def optional(name: str, default: Expr) -> Expr:
        return default if node.args.get(name) is None else bind(node.args[name])

    kind = type(node)
    if kind is exp.Case:
        only(node, "this", "ifs", "default")
        subject = None if node.this is None else bind(node.this)
        args: list[Expr] = []
        for branch in node.args["ifs"]:
            when = bind(expect(branch, exp.If, "this", "true").this)
            args += [call("=", subject, when) if subject else when, bind(branch.args["true"])]
        return call("case", *args, optional("default", NULL))
    if kind is exp.If:
        only(node, "this", "true", "false")
        return call("case", bind(node.this), bind(node.args["true"]), optional("false", NULL))
    if kind is exp.Extract:
        only(node, "this", "expression")
        if type(node.this) not in (exp.Var, exp.Literal):
            raise unsupported_node(node.this)
        return functions.apply("date_part", [string(node.this.name), bind(node.expression)])
    if kind in (exp.DayOfWeek, exp.DayOfWeekIso):  # of EXTRACT
        only(node, "this", "zero_based")
        return functions.apply("dayofweek" if kind is exp.DayOfWeek else "isodow", [bind(node.this)])
    if kind is exp.Substring:
        return functions.apply("substring", _arguments(node, bind, "this", "start", "length"))
    if kind is exp.Replace:
        return functions.apply("replace", _arguments(node, bind, "this", "expression", "replacement"))
    if kind is exp.Trim:
        only(node, "this", "expression", "position")
        given = [each for each in (node.this, node.expression) if each is not None]
        return functions.apply(_TRIMS[node.text("position").upper()], [*map(bind, given)])
    if kind is exp.Date:
        only(node, "this")
        return bind(exp.Cast(this=node.this.copy(), to=exp.DataType.build("DATE")))
    if (name := function_name(node)) in _OPERATORS and len(node.expressions) == 2:
        a, b = (exp.Paren(this=arg.copy()) for arg in expect(node, kind, "this", "expressions").expressions)
        return bind(_OPERATORS[name](this=a, expression=b))
    if kind is exp.Dot and function_name(node.expression) in functions.NAMES:
        return bind(_chained(expect(node, kind, "this", "expression")))
    if name not in functions.NAMES:
        raise unsupported_node(node)
    args = [*map(bind, expect(node, exp.Anonymous, "this", "expressions").expressions)]
    if name in ("concat", "concat_ws"):
        args = [_as_text(each, translator) for each in args]
    found = functions.apply("round_even" if name == "round" and translator.polars else name, args)
    result = translator.names.kind(args[0]) if name == "trunc" else _RESULTS.get(name)
    return translator.names.typed(found, result) if result else found


def _chained(node: Syntax) -> Syntax:
    """`x.f(y)` as `f(x, y)`. The parser leaves the column before the dot as plain names."""
    first, called = (
        bare(node.this).copy(),
        expect(node.expression, exp.Anonymous, "this", "expressions").copy(),
    )
    if type(first) is exp.Identifier:
        if folded(first.name) in ("main", "system", "temp", "memory", "pg_catalog"):
            raise unsupported("a function of a schema")
        first = exp.Column(this=first)
    elif type(first) is exp.Dot and type(first.this) is type(first.expression) is exp.Identifier:
        first = exp.Column(this=first.expression, table=first.this)
    called.set("expressions", [first, *called.expressions])
    return called


def _arguments(node: Syntax, bind: Bind, *names: str) -> list[Expr]:
    only(node, *names)
    return [bind(node.args[name]) for name in names if node.args.get(name) is not None]


def _as_text(value: Expr, translator: Translator) -> Expr:
    return call("to_string", value) if translator.names.kind(value) == "int" else value


def _sum(node: Syntax, bind: Bind, translator: Translator) -> Expr:
    """A sum or difference. Between dates it counts days."""
    only(node, "this", "expression")
    sign, sides = 1 if type(node) is exp.Add else -1, [node.this, node.expression]
    for start, interval in (sides, sides[::-1])[: 1 + (sign > 0)]:
        if type(bare(interval)) is exp.Interval:
            return translator.names.typed(
                _shifted(operand(start, bind), bare(interval), sign, bind, translator), "timestamp"
            )
    a, b = (operand(each, bind) for each in sides)
    match sign, translator.names.kind(a), translator.names.kind(b):
        case _, "date", "int":
            return call("add_days", a, _times(b, sign))
        case 1, "int", "date":
            return call("add_days", b, a)
        case -1, "date", "date" if not translator.durations:
            return functions.apply("date_diff", [string("day"), b, a])
    return call("+" if sign > 0 else "-", a, b)


def _times(count: Expr, factor: int) -> Expr:
    if isinstance(count, Literal) and re.fullmatch("-?[0-9]+", count.value):
        return number(int(count.value) * factor)
    return count if factor == 1 else of("*", count, factor)


def _shifted(time: Expr, interval: Syntax, sign: int, bind: Bind, translator: Translator) -> Expr:
    only(interval, "this", "unit")
    parts: list[tuple[Expr, str]]
    if type(interval.this) is exp.Literal:
        text = f"{interval.this.this} {interval.text('unit')}".strip()
        if not re.fullmatch(r"(-?[0-9]{1,9} +[A-Za-z]+ *)+", text):
            raise unsupported("an INTERVAL that is not made of integers and units")
        words = text.split()
        parts = [
            (number(int(count)), unit_of(unit)) for count, unit in zip(words[::2], words[1::2], strict=False)
        ]
    else:
        count, unit = bind(interval.this), unit_of(interval.text("unit"))
        if unit == "second" and translator.names.kind(count) not in ("int", ""):
            raise unsupported("an INTERVAL of seconds that are not integers")
        parts = [(call("trunc", count), unit)]
    if sum(unit in MONTHS for _, unit in parts) > 1:
        raise unsupported("an INTERVAL with both years and months")
    for count, unit in sorted(parts, key=lambda part: part[1] not in MONTHS):
        if unit in ("year", "month", "day"):
            time = call(f"add_{unit}s", time, _times(count, sign))
        elif unit in ("quarter", "week"):
            function, factor = ("add_months", 3) if unit == "quarter" else ("add_days", 7)
            time = call(function, time, _times(count, sign * factor))
        else:
            time = call("add_seconds", time, _times(count, sign * SECONDS[unit]))
    return time


def _literal(node: Syntax) -> Literal:
    if type(node) is exp.Null:
        return NULL
    if type(node) is exp.Boolean:
        return TRUE if node.this else FALSE
    only(node, "this", "is_string")
    if node.is_string:
        return Literal(type="string", value=node.this)
    if not re.fullmatch(r"[0-9]+\.?[0-9]*([eE][-+]?[0-9]{1,2})?", node.this):
        raise unsupported("a number in this notation")
    return Literal(type="number", value=format(Decimal(node.this), "f"))
