"""Rewrites the scalar functions in a plain form. Each rewrite keeps the value that a reader sees."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from itertools import chain
from typing import Final

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.lines.idioms import number
from zkp_nb.formats.methods.explanation.lines.scopes import are_distinct, statistics_in
from zkp_nb.formats.methods.explanation.rewrites import operands_of

_HUNDRED: Final = number(100)


def plain_call(
    function: str, args: tuple[t.Value, ...], is_never_missing: Callable[[t.Value], bool]
) -> t.Value:
    """The plain form of a call whose arguments are plain."""
    match function, args:
        case "coalesce", (first, *others) if is_never_missing(first) or set(others) == {first}:
            return first
        case "coalesce", (t.Statistic("count" | "total") as count, t.ZERO):
            return count
        case "coalesce", (t.Statistic("sum") as total, t.ZERO):
            return replace(total, function="total")
        case "coalesce", (t.Apply("=" | "!=" | "<" | "<=" | ">" | ">=" | "in") as test, t.FALSE) if (
            is_never_missing(test)
        ):
            return test
        # pandas finds that a column of numbers equals no text.
        case "case", (_, t.FALSE, t.FALSE):
            return t.FALSE
        case "or", (_, _, *_) if t.FALSE in args:
            others = [test for test in args if test is not t.FALSE] or [t.FALSE]
            return plain_call("or", tuple(others), is_never_missing) if len(others) > 1 else others[0]
        case "or", (test, t.Apply("is_null", (operand,))) if is_never_missing(operand):
            return test
        # pandas keeps a missing value under `!=`, as the words "is not" suggest. SQL does not.
        case "!=", (operand, t.Constant("string" | "number")) if not (
            statistics_in(operand) or is_never_missing(operand)
        ):
            return t.Apply("present_and_not", args)
        case "or", (t.Apply("present_and_not", (operand, other)), t.Apply("is_null", (same,))) if (
            same is operand
        ):
            return t.Apply("!=", (operand, other))
        case "or", (_, _, *_) if (tests := tuple(map(_without_default, args))) != args and all(
            map(is_never_missing, args)
        ):
            return t.Apply("coalesce", (t.Apply("or", tests), t.FALSE))
        case ">=", (t.Apply("neg", (operand,)), t.Constant("number", text)) if text.startswith("-"):
            return t.Apply("<=", (operand, number(text[1:])))
        case "/", (t.Apply("*", factors), divisor) if len(factors) == 2 and _HUNDRED in factors:
            dividend = factors[1] if factors[0] is _HUNDRED else factors[0]
            return t.Apply("*", (t.Apply("/", (dividend, divisor)), _HUNDRED))
        case "case", (blanking, t.NULL, t.Statistic() as figure) if _tests_for_null_keys(blanking, figure):
            return figure
        case "map", (operand, *pairs, default) if default is operand and are_distinct(pairs[::2]):
            changed = [
                (old, new) for old, new in zip(pairs[::2], pairs[1::2], strict=False) if old is not new
            ]
            return t.Apply("map", (operand, *chain(*changed), default)) if changed else operand
    return t.Apply(function, args)


def _without_default(test: t.Value) -> t.Value:
    """A test that is taken as false if unknown, without that default."""
    match test:
        case t.Apply("coalesce", (inner, t.FALSE)):
            return inner
    return test


def _tests_for_null_keys(test: t.Value, figure: t.Statistic) -> bool:
    return set(operands_of("or", test)) <= {t.Apply("is_null", (key,)) for key in figure.partition}
