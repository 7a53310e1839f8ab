"""Literals, operators and scalar functions."""

from __future__ import annotations

import re
from collections.abc import Callable
from datetime import date, datetime
from decimal import Decimal
from typing import Final, TypeAlias

from sqlglot import exp

from zkp_nb.frontends.sql.syntax import Syntax, bare, expect, only, terms, unsupported, unsupported_node
from zkp_nb.plan.expressions import NULL, TRUE, Expr, Literal, call

Bind: TypeAlias = Callable[[Syntax], Expr]

FALSE: Final = Literal(type="bool", value="false")
ZERO: Final = Literal(type="number", value="0")
ONE: Final = Literal(type="number", value="1")

_BINARY: Final[dict[type, str]] = {
    exp.EQ: "=",
    exp.NEQ: "!=",
    exp.LT: "<",
    exp.LTE: "<=",
    exp.GT: ">",
    exp.GTE: ">=",
    exp.Add: "+",
    exp.Sub: "-",
    exp.Mul: "*",
    exp.Div: "/",
    exp.Mod: "%",
}
_UNARY: Final[dict[type, str]] = {
    exp.Not: "not",
    exp.Abs: "abs",
    exp.Floor: "floor",
    exp.Ceil: "ceil",
    exp.Year: "year",
    exp.Month: "month",
    exp.Day: "day",
}
_UNITS: Final = ("year", "month", "day")
_DATE: Final = "[0-9]{4}-[0-9]{2}-[0-9]{2}"
_TIME: Final = r"([ T][0-9]{2}:[0-9]{2}(:[0-9]{2}(\.[0-9]{1,6})?)?)?"


def scalar(node: Syntax, bind: Bind) -> Expr:
    """An expression whose operands `bind` translates."""
    kind = type(node)
    if kind in (exp.Add, exp.Sub) and exp.Interval in (type(bare(node.this)), type(bare(node.expression))):
        return _shifted(node, bind)
    if kind in _BINARY:
        return call(_BINARY[kind], *operands(node, bind, "this", "expression"))
    if kind in _UNARY:
        return call(_UNARY[kind], bind(expect(node, kind, "this").this))
    if kind in (exp.And, exp.Or):
        return call(node.key, *map(bind, terms(node, kind)))
    if kind in (exp.Literal, exp.Boolean, exp.Null, exp.Cast):
        return _literal(node)
    if kind is exp.Neg:
        (value,) = operands(node, bind, "this")
        if isinstance(value, Literal) and value.type == "number" and Decimal(value.value) > 0:
            return Literal(type="number", value=f"-{value.value}")
        return call("neg", value)
    if kind is exp.Between:
        value, low, high = operands(node, bind, "this", "low", "high")
        return call("and", call(">=", value, low), call("<=", value, high))
    if kind is exp.In and node.expressions:
        only(node, "this", "expressions")
        value, options = operand(node.this, bind), [*map(bind, node.expressions)]
        if all(isinstance(each, Literal) and each != NULL for each in options):
            return call("in", value, *options)
        tests = [call("=", value, each) for each in options]
        return call("or", *tests) if len(tests) > 1 else tests[0]
    if kind is exp.Is:
        value, other = operands(node, bind, "this", "expression")
        if other == NULL:
            return call("is_null", value)
        if other in (TRUE, FALSE):
            return call("coalesce", value if other == TRUE else call("not", value), FALSE)
    if kind in (exp.NullSafeEQ, exp.NullSafeNEQ):
        a, b = operands(node, bind, "this", "expression")
        same = call("coalesce", call("=", a, b), call("and", call("is_null", a), call("is_null", b)))
        return same if kind is exp.NullSafeEQ else call("not", same)
    return _function(node, bind)


def operand(node: Syntax, bind: Bind) -> Expr:
    """An operand of an operator. sqlglot and DuckDB may group a chain of comparisons differently."""
    if isinstance(node, exp.Predicate | exp.Not):
        raise unsupported("a condition as an operand without parentheses")
    return bind(node)


def operands(node: Syntax, bind: Bind, *names: str) -> list[Expr]:
    """All operands of an operator."""
    only(node, *names)
    return [operand(node.args.get(name), bind) for name in names]


def _function(node: Syntax, bind: Bind) -> Expr:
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
    if kind is exp.Coalesce:
        only(node, "this", "expressions")
        values = [*map(bind, [node.this, *node.expressions])]
        return call("coalesce", *values) if len(values) > 1 else values[0]
    if kind is exp.Nullif:
        only(node, "this", "expression")
        value = bind(node.this)
        return call("case", call("=", value, bind(node.expression)), NULL, value)
    if kind is exp.Round:
        only(node, "this", "decimals")
        digits = optional("decimals", ZERO)
        if not isinstance(digits, Literal) or digits.type != "number" or "." in digits.value:
            raise unsupported("ROUND with digits that are not an integer literal")
        return call("round", bind(node.this), digits)
    if kind is exp.Extract:
        only(node, "this", "expression")
        return call(_unit(node.this), bind(node.expression))
    if (
        kind is exp.Anonymous
        and node.name.lower() in ("date_part", "datepart")
        and len(node.expressions) == 2
    ):
        only(node, "this", "expressions")
        return call(_unit(node.expressions[0]), bind(node.expressions[1]))
    raise unsupported_node(node)


def _unit(node: Syntax) -> str:
    unit = str(node.name).lower().removesuffix("s") if type(node) in (exp.Var, exp.Literal) else ""
    if unit not in _UNITS:
        raise unsupported("a date part other than YEAR, MONTH and DAY")
    return unit


def _shifted(node: Syntax, bind: Bind) -> Expr:
    only(node, "this", "expression")
    start, interval = node.this, bare(node.expression)
    if type(node) is exp.Add and type(interval) is not exp.Interval:
        start, interval = node.expression, bare(node.this)
    count = expect(interval, exp.Interval, "this", "unit").this
    if type(count) is not exp.Literal or not re.fullmatch("-?[0-9]{1,9}", count.this):
        raise unsupported("an INTERVAL that is not an integer literal with one unit")
    steps = Literal(type="number", value=str(int(count.this) * (1 if type(node) is exp.Add else -1)))
    return call(f"add_{_unit(interval.args.get('unit'))}s", operand(start, bind), steps)


def _literal(node: Syntax) -> Literal:
    if type(node) is exp.Null:
        return NULL
    if type(node) is exp.Boolean:
        return TRUE if node.this else FALSE
    if type(node) is exp.Cast:
        return _typed_literal(node)
    only(node, "this", "is_string")
    if node.is_string:
        return Literal(type="string", value=node.this)
    if not re.fullmatch(r"[0-9]+\.?[0-9]*([eE][-+]?[0-9]{1,2})?", node.this):
        raise unsupported("a number in this notation")
    return Literal(type="number", value=format(Decimal(node.this), "f"))


def _typed_literal(node: Syntax) -> Literal:
    only(node, "this", "to")
    target = expect(node.args["to"], exp.DataType, "this").this.name
    if type(node.this) is not exp.Literal or target not in ("DATE", "DATETIME", "TIMESTAMP", "TIMESTAMPNTZ"):
        raise unsupported("CAST")
    text = node.this.this
    try:
        if target == "DATE" and re.fullmatch(_DATE, text):
            return Literal(type="date", value=date.fromisoformat(text).isoformat())
        if target != "DATE" and re.fullmatch(_DATE + _TIME, text):
            return Literal(type="timestamp", value=datetime.fromisoformat(text).isoformat())
    except ValueError:
        pass
    raise unsupported("a date or timestamp that is not valid ISO 8601 without a time zone")
