"""Rewrites the scalar functions in a plain form. Each rewrite keeps the value that a reader sees."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from itertools import chain
from typing import Final

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.lines.idioms import is_present, number
from zkp_nb.formats.methods.explanation.lines.scopes import are_distinct, conjuncts
from zkp_nb.formats.methods.explanation.rewrites import operands_of

_HUNDRED: Final = number(100)
_PRESENT_AND_NOT: Final = "present_and_not"
_PRESENT_AND_DIFFERENT: Final = "present_and_different"
"""It has no words, so it must become pandas' `!=`."""


def plain_call(
    function: str, args: tuple[t.Value, ...], is_never_missing: Callable[[t.Value], bool]
) -> t.Value:
    """The plain form of a call whose arguments are plain."""

    def may_lack(value: t.Value) -> bool:
        is_count = isinstance(value, t.Statistic) and value.function in ("count", "total", "row_number")
        return not (is_count or is_never_missing(value))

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
        case "!=", (operand, t.Constant()) if may_lack(operand):
            return t.Apply(_PRESENT_AND_NOT, args)
        case "!=", _ if any(map(may_lack, args)):
            return t.Apply(_PRESENT_AND_DIFFERENT, args)
        case "not", (t.Apply("in", (operand, *options)),) if may_lack(operand) and t.NULL not in options:
            return t.Apply(_PRESENT_AND_NOT, (operand, *options))
        case "or", (t.Apply("present_and_not", (operand, *options)), t.Apply("is_null", (same,))) if (
            same is operand
        ):
            if len(options) == 1:
                return t.Apply("!=", (operand, *options))
            return t.Apply("or", (t.Apply("not", (t.Apply("in", (operand, *options)),)), args[1]))
        case "coalesce", (t.Apply("present_and_different", operands), t.TRUE):
            return t.Apply("!=", operands)
        # "Is present and not" is false for a missing value, where the plan's test is unknown.
        case ("not" | "is_null", (test,)) | ("coalesce", (test, t.TRUE)) if _may_be_unknown(test):
            raise t.NoWording
        case "is_null", (t.Apply("neg", (operand,)),):
            return t.Apply("is_null", (operand,))
        case "or", (_, _, *_) if (tests := tuple(map(_without_default, args))) != args and all(
            map(is_never_missing, args)
        ):
            return t.Apply("coalesce", (t.Apply("or", tests), t.FALSE))
        case ">=", (t.Apply("neg", (operand,)), t.Constant("number", text)):
            return t.Apply("<=", (operand, number(text[1:] if text.startswith("-") else f"-{text}")))
        case "/", (t.Apply("*", factors), divisor) if len(factors) == 2 and _HUNDRED in factors:
            dividend = factors[1] if factors[0] is _HUNDRED else factors[0]
            return t.Apply("*", (t.Apply("/", (dividend, divisor)), _HUNDRED))
        case "case", (blanking, t.NULL, t.Statistic() as figure) if _blanks_no_group(
            blanking, figure, is_never_missing
        ):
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


def _may_be_unknown(test: t.Value) -> bool:
    """Whether a test has a part whose words are false where that part is unknown."""
    t.charge(1)
    if not isinstance(test, t.Apply):
        return False
    is_logic = test.function in ("and", "or")
    return test.function == _PRESENT_AND_NOT or (is_logic and any(map(_may_be_unknown, test.args)))


def _blanks_no_group(test: t.Value, figure: t.Statistic, is_never_missing: Callable[[t.Value], bool]) -> bool:
    """Whether a test only looks for missing keys, which none of a statistic's rows has."""
    tests = conjuncts(figure.where)
    keys = (key for key in figure.partition if is_never_missing(key) or is_present(key) in tests)
    return set(operands_of("or", test)) <= {t.Apply("is_null", (key,)) for key in keys}


def counted_test(measure: t.Statistic) -> t.Value | None:
    """The test whose rows a total counts, if it adds up a value that is 1 for them, and else 0 or missing."""
    match measure:
        case t.Statistic("total", arg=t.Apply("case", (test, t.ONE, _, t.ZERO, t.NULL)), distinct=False):
            return test
    return None
