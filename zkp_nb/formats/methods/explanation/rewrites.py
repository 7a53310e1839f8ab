"""Builds terms in their plainest form. Each rewrite keeps the value on all data, also with nulls or without rows."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import cache
from typing import Final

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.plan.recursion import cache_recursion

_OPPOSITES: Final = {
    one: other
    for pair in (("=", "!="), ("<", ">="), (">", "<="), ("any", "none"))
    for one, other in (pair, pair[::-1])
}
_COMPARISONS: Final = ("=", "!=", "<", "<=", ">", ">=", "in")
_NEVER_NULL: Final = ("count", "total", "any", "none")


def apply(function: str, *args: t.Value) -> t.Value:
    """A call of a scalar function."""
    match function, args:
        case "not", (t.Apply(name, operands),) if name in _COMPARISONS and name in _OPPOSITES:
            return t.Apply(_OPPOSITES[name], operands)
        case "not", (t.Statistic("any" | "none") as exists,):
            return replace(exists, function=_OPPOSITES[exists.function])
        case "not", (t.Apply("not", (t.Apply("is_null" | "in") as test,)),):
            return test
        case "not", (t.Apply("coalesce", (test, t.FALSE)),):
            return apply("coalesce", apply("not", test), t.TRUE)
        case "coalesce", (test, t.TRUE) if operand := _compared_with_constants(test):
            return t.Apply("or", (test, apply("is_null", operand)))
        case "coalesce", (t.Statistic() as measure, _) if measure.function in _NEVER_NULL:
            return measure
        case "coalesce", (t.Statistic("sum") as measure, t.ZERO):
            return simplify_statistic(replace(measure, function="total"))
        case ">" | "!=" | "=", (t.Statistic("count", arg=None) as count, t.ZERO):
            return replace(count, function="none" if function == "=" else "any")
        case ">", (t.Apply("case", (t.Statistic("any") as exists, t.ONE, t.ZERO)), t.ZERO):
            return exists
        case "concat", (
            t.Apply(
                "case", (t.Apply("<", (number, t.ZERO)), t.Constant("string", "-"), t.Constant("string", ""))
            ),
            t.Apply("format_number", (digits, places, separator)),
        ) if digits is t.Apply("round_even", (t.Apply("abs", (number,)), places)):
            # Python's `.2f`, under which a negative number that rounds to 0 keeps its sign.
            return t.Apply("signed_text", (t.Apply("round_even", (number, places)), separator))
        case "in", (value, t.Constant() as option) if option is not t.NULL:
            return t.Apply("=", (value, option))
        case "case", (*branches, default) if branches and not len(branches) % 2:
            tested = (arg if place % 2 else as_test(arg) for place, arg in enumerate(branches))
            is_chain = isinstance(default, t.Apply) and default.function == "case" and len(default.args) % 2
            return t.Apply("case", (*tested, *(operands_of("case", default) if is_chain else [default])))
    return t.Apply(function, args)


def _compared_with_constants(test: t.Value) -> t.Value | None:
    """The value that is null exactly where the test is."""
    match test:
        case t.Apply("not", (inner,)):
            return _compared_with_constants(inner)
        case t.Apply(function, (value, *others)) if function in _COMPARISONS:
            t.charge(len(others))
            if all(isinstance(other, t.Constant) and other.type != "null" for other in others):
                return value
    return None


def operands_of(function: str, value: t.Value) -> tuple[t.Value, ...]:
    """The arguments of a call of that function; otherwise the value alone."""
    if not isinstance(value, t.Apply) or value.function != function:
        return (value,)
    t.charge(len(value.args))
    return (value,) if is_fold(value) else value.args


def is_fold(call: t.Apply) -> bool:
    """Whether an argument stands for one for each category."""
    return any(isinstance(arg, t.Apply) and arg.function == "for_each" for arg in call.args)


@cache_recursion
def as_test(value: t.Value) -> t.Value:
    """A value that is true on the same rows. It may be null in place of false."""
    match value:
        case t.Apply("coalesce", (test, t.FALSE)):
            return as_test(test)
        case t.Apply("and", args) if not is_fold(value):
            return all_of(map(as_test, args))
        case t.Apply("or", args) if not is_fold(value):
            return _combine("or", map(as_test, args), t.FALSE)
    return value


def all_of(tests: Iterable[t.Value]) -> t.Value:
    """The conjunction, without repetitions."""
    return _combine("and", tests, t.TRUE)


def _combine(function: str, tests: Iterable[t.Value], neutral: t.Value) -> t.Value:
    operands = (part for test in tests for part in operands_of(function, test))
    parts = tuple(dict.fromkeys(part for part in operands if part is not neutral))
    return t.Apply(function, parts) if len(parts) > 1 else parts[0] if parts else neutral


def filter_rows(rows: t.Rows, test: t.Value) -> t.Rows:
    """The rows that meet a test."""
    ancestor, known = rows, set[t.Value]()
    while isinstance(ancestor, t.Filtered):
        known.update(operands_of("and", ancestor.test))
        ancestor = ancestor.parent
    test = all_of(part for part in operands_of("and", test) if part not in known)
    return rows if test is t.TRUE else t.Filtered(rows, test)


def simplify_statistic(measure: t.Statistic) -> t.Value:
    """The measure with the choices in its argument as tests of rows, and without the detour through groups."""
    if measure.function in t.POSITIONAL:
        return measure
    counts_all = not measure.distinct
    is_never_empty = measure.per_group and measure.where is t.TRUE
    match measure.function, measure.arg:
        case _, t.Apply("case", (test, value, t.NULL)):
            return simplify_statistic(replace(measure, arg=value, where=all_of([measure.where, test])))
        case "count", t.ONE | t.TRUE if counts_all:
            measure = replace(measure, arg=None)
        case "sum" | "total", t.Apply("case", (test, t.ONE, t.ZERO)) if counts_all:
            if is_never_empty or measure.function == "total":
                measure = replace(measure, function="count", arg=None, where=all_of([measure.where, test]))
        case "avg", t.Apply("case", (test, t.ONE, t.ZERO)) if counts_all:
            measure = replace(measure, function="fraction", arg=test)
    return _look_up_group(measure) or measure


def _look_up_group(measure: t.Statistic) -> t.Value | None:
    """A measure of the one group whose keys are given, in terms of its members."""
    groups = measure.rows
    if not measure.is_single or not isinstance(groups, t.Groups):
        return None
    tests: dict[t.Value, t.Value] = {}
    for test in operands_of("and", measure.where):
        match test:
            case t.Apply("=", (t.Key(value=key), t.Constant() as constant)) if key not in tests:
                tests[key] = apply("=", key, constant)
            case _:
                return None
    if len(tests) != len(groups.keys):
        return None
    is_member = all_of(tests.values())
    exists = t.Statistic("any", groups.members, None, is_member)
    if measure.function == "count" and measure.arg is None:
        return apply("case", exists, t.ONE, t.ZERO)

    def over_members(value: t.Value) -> t.Value | None:
        if not isinstance(value, t.Statistic) or not value.per_group:
            return None
        return replace(value, rows=groups.members, per_group=False, where=all_of([is_member, value.where]))

    if (
        measure.function in ("min", "max")
        and measure.arg
        and (value := substitute(measure.arg, over_members))
    ):
        return value if _is_null_without_members(measure.arg) else apply("case", exists, value, t.NULL)
    return None


def _is_null_without_members(value: t.Value) -> bool:
    t.charge(1)
    match value:
        case t.Apply("+" | "-" | "*" | "/" | "sqrt" | "round" | "round_even", args):
            return any(map(_is_null_without_members, args))
    return isinstance(value, t.Statistic) and value.per_group and value.function not in _NEVER_NULL


def substitute(root: t.Value, replacement: Callable[[t.Value], t.Value | None]) -> t.Value | None:
    """A formula with each operand that depends on the row replaced; None if one has no replacement."""

    @cache
    def visit(value: t.Value) -> t.Value | None:
        t.charge(1 + len(value.children))
        if value.table is None:
            return value
        if not isinstance(value, t.Apply):
            return replacement(value)
        args = [*filter(None, map(visit, value.args))]
        return apply(value.function, *args) if len(args) == len(value.args) else None

    return visit(root)


def division_guards(dividend: t.Value, divisor: t.Value) -> list[t.Value]:
    """The conditions by which a method refuses a quotient that its script would make infinite or NaN."""
    is_zero = apply("=", dividend, t.ZERO)
    return [
        apply("coalesce", apply("or", apply("!=", divisor, t.ZERO), is_zero), t.TRUE),
        apply("not", apply("coalesce", apply("and", apply("=", divisor, t.ZERO), is_zero), t.FALSE)),
    ]
