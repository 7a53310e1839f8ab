"""Operators and numeric functions on columns, with the rules of pandas and numpy."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial, reduce
from typing import Any, Final

import pandas as pd

from zkp_nb.formats.plan.additions import STEP_FUNCTIONS
from zkp_nb.formats.plan.expressions import NULL, Literal, Unsupported
from zkp_nb.formats.plan.functions import FUNCTIONS
from zkp_nb.frontends.building import MONTHS, SECONDS
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import infinities
from zkp_nb.frontends.pandas.cols import NUMERIC, TEXT, Col, computed, constant, number
from zkp_nb.frontends.pandas.overflow import without_overflow
from zkp_nb.frontends.symbolic import CONTEXT
from zkp_nb.util.reason_kinds import unsupported_name
from zkp_nb.util.reasons import Reason

DIVISIONS: Final = {"truediv": "/", "floordiv": "floor_div", "mod": "floor_mod"}
_PERIOD_STEPS: Final = {
    **{unit: ("add_months", months) for unit, months in MONTHS.items()},
    **{unit: ("add_seconds", SECONDS[unit]) for unit in ("day", "week")},
}
_SPANS: Final = ("duration", "seconds")


def _arithmetic(function: str, a: Col, b: Col) -> Col:
    a, b = number(a), number(b)
    if {a.kind, b.kind} & {"time", "period", "months", "bins"}:
        raise Unsupported("This arithmetic on times is not supported.")
    spans = [each.kind == "seconds" for each in (a, b)]
    kind: c.Kind = "int" if a.kind == b.kind == "int" and function != "/" else "float"
    if any(spans) and not (all(spans) and function in ("/", "floor_div")):
        kind = "seconds"
    by_zero = function in ("/", "floor_div", "floor_mod") and not isinstance(b.expr, Literal)
    return computed(function, kind, a, b, nullable=by_zero)


def _to_month_edge(time: Col, last: bool, count: int) -> Col:
    """As `MonthEnd` and `MonthBegin`: a time that is not at an edge first goes to the next in its direction."""
    past = computed("add_days", "time", time, int(last) - (count <= 0))
    back = multiply(subtract(constant(1), computed("day", "int", past)), constant(86_400))
    first = computed("add_months", "time", computed("add_seconds", "time", past, back), count + (count <= 0))
    return computed("add_days", "time", first, -1) if last else first


def _shifted(time: Col, by: Col, sign: int) -> Col:
    is_calendar_step = by.kind == "months" or by.unit == c.CALENDAR
    if c.is_general() and is_calendar_step and time.unit not in ("", "UTC"):
        raise Unsupported(
            Reason(
                "A calendar offset in a time zone is not supported, since days differ in length there.",
                "Use `tz_localize(None)` first, or a `Timedelta`.",
            )
        )
    if by.kind == "months" and by.unit:
        return _to_month_edge(time, by.unit == "MonthEnd", sign * int(getattr(by.expr, "value", "")))
    amount = number(by) if sign > 0 else negative(number(by))
    found = computed("add_months" if by.kind == "months" else "add_seconds", "time", time, amount)
    return replace(found, unit=time.unit)


def _later_period(period: Col, steps: Col) -> Col:
    function, length = _PERIOD_STEPS[period.unit]
    return replace(computed(function, "period", period, multiply(steps, constant(length))), unit=period.unit)


def add(a: Col, b: Col) -> Col:
    """`+`, which also joins strings and moves times."""
    if a.kind in TEXT and b.kind in TEXT and "mixed" not in (a.kind, b.kind):
        return computed("concat", "string", a, b)
    if (a.kind, b.kind) == ("period", "int"):
        return _later_period(a, b)
    if "time" in (a.kind, b.kind):
        return _shifted(a, b, 1) if a.kind == "time" else _shifted(b, a, 1)
    return (
        c.logic("or", map(_require_flags, (a, b))) if a.kind == b.kind == "bool" else _arithmetic("+", a, b)
    )


def subtract(a: Col, b: Col) -> Col:
    """`-`."""
    if (a.kind, b.kind) == ("period", "int"):
        return _later_period(a, negative(b))
    if b.kind == "time":
        return computed("-", "duration", a, b)
    return _shifted(a, b, -1) if a.kind == "time" else _arithmetic("-", a, b)


def multiply(a: Col, b: Col) -> Col:
    """`*`."""
    if "string" in (a.kind, b.kind):
        raise Unsupported("Repeating a string is not supported.")
    return (
        c.logic("and", map(_require_flags, (a, b))) if a.kind == b.kind == "bool" else _arithmetic("*", a, b)
    )


def divide(a: Col, b: Col) -> Col:
    """A quotient, which is null for a divisor of zero."""
    return _arithmetic("/", a, b)


def true_divide(a: Col, b: Col) -> Col:
    """The user's `/`. The infinities of a division by zero make the plan longer, and so are a second reading."""
    if c.is_general():
        return ratio(a, b)
    if (
        isinstance(b.expr, Literal)
        or 0 not in (b.values() or [0])
        or CONTEXT.get().guess("no division by zero")
    ):
        return divide(a, b)
    a, b, zero = c.once(a), c.once(b), constant(0)
    tests = [c.logic("and", [compare("=", b, zero), compare(each, a, zero)]) for each in (">", "<")]
    return c.case(list(zip(tests, map(constant, (math.inf, -math.inf)), strict=True)), divide(a, b))


def _floor_divide(a: Col, b: Col) -> Col:
    """`//`. For a divisor of zero, the result depends on the dtype."""
    return require_divisor(b, _arithmetic("floor_div", a, b))


def require_divisor(divisor: Col, value: Col, error: c.Error = None) -> Col:
    """A value that needs a divisor other than zero."""
    if not c.is_general() or infinities.is_nonzero(divisor.expr):
        return value
    return c.require(compare("!=", replace(number(divisor), masked=False), constant(0)), value, error)


def divide_scalars(name: str, a: Col, b: Col) -> Col:
    """One of `DIVISIONS`. Unlike numpy, Python raises for a divisor of zero."""
    if c.is_general() and False not in (a.is_python, b.is_python):
        error = ZeroDivisionError if a.is_python and b.is_python else None
        return require_divisor(b, _arithmetic(DIVISIONS[name], a, b), error)
    return BINARY[name](a, b)


def power(a: Col, b: Col) -> Col:
    """`**`. Small whole exponents are products, which are exact."""
    exponent = c.value_of(b) if isinstance(b.expr, Literal) else None
    if exponent in (1, 2, 3, 4):
        return reduce(multiply, [c.once(number(a))] * int(exponent))
    return (
        real("sqrt", a) if exponent == 0.5 else computed("pow", "float", number(a), number(b), nullable=True)
    )


def negative(col: Col) -> Col:
    """Unary `-`."""
    if col.kind == "bool":
        return c.negated(col)
    if isinstance(col.expr, Literal) and col.expr.type == "number":
        digits = col.expr.value
        return Col(
            Literal(type="number", value=digits[1:] if digits[0] == "-" else f"-{digits}"), col.kind, False
        )
    return computed("neg", number(col).kind, number(col))


def _require_flags(col: Col) -> Col:
    """One null makes objects of a column of flags. They count as numbers, so `~` gives -1 and -2, and `+` gives 2."""
    if col.kind == "bool" and col.whole_if and not col.masked:
        col = c.present(c.require(c.logic("and", (Col(test, "bool", False) for test in col.whole_if)), col))
    return col


def invert(col: Col) -> Col:
    """`~`."""
    col = _require_flags(col)
    return subtract(constant(-1), col) if col.kind == "int" else c.negated(col)


def _period_start(periods: Col, text: str) -> pd.Timestamp:
    """pandas reads a string as a period of the same length as those that it is compared with."""
    frequency = periods.unit[0].upper() if c.is_general() else None
    return pd.Period(text, frequency).start_time


def compare(function: str, a: Col, b: Col) -> Col:
    """A comparison. With NaN only `!=` is true."""
    if isinstance(a.expr, Literal) and not isinstance(b.expr, Literal):
        return compare(function.translate(str.maketrans("<>", "><")), b, a)
    if NULL in (a.expr, b.expr):
        return constant(None if a.masked else function == "!=")
    if isinstance(b.expr, Literal) and infinities.is_infinity(c.value_of(b)):
        a = infinities.with_infinities(a)
    if a.kind == "mixed" and b.kind in NUMERIC and (function not in ("=", "!=") or a.is_recoded):
        a = number(a)
    if c.is_tagged(a) and b.kind in NUMERIC and not (function in ("=", "!=") and isinstance(b.expr, Literal)):
        a = number(a) if function not in ("=", "!=") else c.computed("number_of", "float", a, nullable=True)
    if a.kind == "period" and b.kind == "string":
        b = constant(_period_start(a, c.value_of(b)))
    elif isinstance(b.expr, Literal) and b.kind not in _SPANS:
        if function in ("=", "!=") and not c.comparable(a, c.value_of(b)):
            return c.by_type_of(a, constant(function == "!="))
        if a.categories is not None and function not in ("=", "!="):
            at = c.categories(a).index(c.value_of(b)) + (function in ("<=", ">"))
            return is_in(a, a.categories[:at] if "<" in function else a.categories[at:])
        b = c.key_for(a, c.value_of(b))
    elif function not in ("=", "!=") and (order := a.categories or b.categories):
        a, b = (c.codes(replace(side, categories=order)) for side in (a, b))
    if a.kind != b.kind and ({a.kind, b.kind} <= {*NUMERIC} or {a.kind, b.kind} <= {*_SPANS}):
        a, b = number(a), number(b)
    return c.definite(computed(function, "bool", a, b), function == "!=")


def _bitwise(function: str, a: Col, b: Col) -> Col:
    if function == "and" and a.kind == b.kind == "int" and isinstance(b.expr, Literal):
        modulus = int(b.expr.value) + 1
        if modulus > 0 and modulus.bit_count() == 1:  # a mask of the low bits
            return BINARY["mod"](a, constant(modulus))
    if "bool" not in (a.kind, b.kind) and "int" in (a.kind, b.kind):
        raise Unsupported("Bitwise operations on integers are not supported.")
    return logical(function, a, b)


def logical(function: str, a: Col, b: Col) -> Col:
    """`and`, `or` or `xor` of truth values."""
    both = [c.truth(a), c.truth(b)]
    return computed("!=", "bool", *both) if function == "xor" else c.logic(function, both)


def is_in(col: Col, values: Iterable[Any]) -> Col:
    """Whether the value is among some constants and scalars."""
    listed = [c.plain(each) for each in values]
    col = infinities.with_infinities(col) if any(map(infinities.is_infinity, listed)) else col
    keys = [c.key_for(col, it) for it in listed if constant(it).expr != NULL and c.comparable(col, it)]
    if isinstance(values, set | frozenset):
        keys.sort(key=lambda each: repr(each.expr))
    found = c.definite(replace(computed("in", "bool", col, *keys), masked=False)) if keys else constant(False)
    if not keys and any(constant(value).expr != NULL for value in listed):
        found = c.by_type_of(col, found)
    return c.logic("or", [found, *(c.is_null(col) for each in listed if constant(each).expr == NULL)])


def real(function: str, col: Col) -> Col:
    """A function such as `sqrt`, which is NaN outside of its domain."""
    if function in STEP_FUNCTIONS and CONTEXT.get().spreads is not None:
        return c.opaque(unsupported_name(function), "float")
    return computed(function, "float", number(col), nullable=True)


def whole(function: str, col: Col) -> Col:
    """`floor`, `ceil` or `trunc`."""
    col = number(col)
    if col.kind != "int":
        return computed(function, "float", col)
    return computed(function, "int", col) if col.whole_if else col


def rounded(col: Col, decimals: Any = 0) -> Col:
    """Rounds halves to even. What is no number stays as it is."""
    if col.kind not in ("float", "int") or (not c.may_be_float(col) and decimals >= 0):
        return col
    return computed("round_even", col.kind, col, decimals)


def extreme(function: str, *cols: Col, skip: bool = False) -> Col:
    """`least` or `greatest`. Unless they are skipped, one null makes it null."""
    listed, found = c.harmonised([c.once(each) for each in cols])
    found = c.by_rank(
        lambda *ranks: computed(function, ranks[0].kind, *ranks),
        [replace(it, kind=found.kind, categories=found.categories) for it in listed],
    )
    found = replace(found, nullable=all(it.nullable for it in cols))
    return found if skip else c.case([(c.logic("or", map(c.is_null, listed)), constant(None))], found)


def clipped(col: Col, lower: Col, upper: Col) -> Col:
    """The nearest value between the bounds. A null bound is none."""
    col = c.once(col)
    return c.case([(compare("<", col, lower), lower), (compare(">", col, upper), upper)], col)


def is_finite(col: Col) -> Col:
    """Neither NaN nor infinite."""
    col = infinities.with_infinities(col, as_null=True)
    return c.definite(computed("is_finite", "bool", col)) if c.may_be_float(col) else c.not_null(col)


def _is_infinite(col: Col) -> Col:
    return c.logic("and", [c.not_null(infinities.with_infinities(col)), c.negated(is_finite(col))])


def ratio(a: Col, b: Col) -> Col:
    """A quotient inside a function of the library, which is infinite for a divisor of zero."""
    return infinities.require_finite(divide(a, b))


def _reciprocal(col: Col) -> Col:
    c.note_type_use(col, is_exact=True)
    if c.is_general() and col.kind != "float":
        raise Unsupported(Reason("`np.reciprocal` of integers gives integers.", "Write `1 / x`."))
    return ratio(constant(1), col)


def python_integer(function: Callable[[Col], Col], col: Col) -> Col:
    """What `round` or `math.floor` gives."""
    return replace(
        function(c.require_present(col, ValueError)),
        kind="int",
        whole_if=(),
        int_if=(),
        narrow_type="",
        is_python=True,
    )


BINARY: Final[dict[str, Callable[[Col, Col], Col]]] = {
    "add": without_overflow(add),
    "sub": without_overflow(subtract),
    "mul": without_overflow(multiply),
    "truediv": true_divide,
    "floordiv": _floor_divide,
    "mod": partial(_arithmetic, "floor_mod"),
    "pow": without_overflow(power),
    **{name: partial(_bitwise, name) for name in ("and", "or", "xor")},
    **{
        name: partial(compare, function)
        for name, function in {"eq": "=", "ne": "!=", "lt": "<", "le": "<=", "gt": ">", "ge": ">="}.items()
    },
}
"""By the names of Python's special methods."""

UNARY: Final[dict[str, Callable[[Col], Col]]] = {
    "negative": without_overflow(negative),
    "abs": without_overflow(lambda col: computed("abs", number(col).kind, number(col))),
    "sign": lambda col: computed("sign", number(col).kind, number(col)),
    "square": lambda col: BINARY["pow"](col, constant(2)),
    "reciprocal": _reciprocal,
    "rint": rounded,
    "radians": lambda col: multiply(col, constant(math.pi / 180)),
    "degrees": lambda col: multiply(col, constant(180 / math.pi)),
    "isnan": c.is_null,
    "isfinite": is_finite,
    "isinf": _is_infinite,
    "logical_not": lambda col: c.negated(c.truth(c.require_truth_value(col))),
    "invert": without_overflow(invert),
    **{name: partial(whole, name) for name in ("floor", "ceil", "trunc")},
    **{
        f.numpy: partial(real, name)
        for name, f in FUNCTIONS.items()
        if f.numpy and (f.arity, f.result) == (1, "float64")
    },
}
"""By the names of numpy's functions."""
