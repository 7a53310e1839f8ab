"""NaN, which is a number in polars and null in a plan.

A general translation proves that no operation gives NaN, unless the code deals with it or only writes it out.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import cache
from typing import Final

from zkp_nb.formats.plan.conditions import is_check, without_checks
from zkp_nb.formats.plan.expressions import NULL, Call, Column, Expr, call, walk
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import infinities
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.rows import FALSE, shared

_LEAST_ARGUMENTS: Final = {"sqrt": 0, "ln": 0, "log2": 0, "log10": 0, "log1p": -1}
_KEEP_NAN: Final = (
    "+",
    "-",
    "*",
    "/",
    "neg",
    "abs",
    "round",
    "round_even",
    "floor",
    "ceil",
    *_LEAST_ARGUMENTS,
)


def require_number(col: Col) -> Col:
    """The result of one operation, which may not be NaN."""
    return c.require(c.negated(_makes_nan(col.expr)), col) if c.is_general() else col


def without_nan(function: Callable[..., Col]) -> Callable[..., Col]:
    """An operation on columns, followed by `require_number`."""
    return lambda *cols: require_number(function(*cols))


def _makes_nan(expr: Expr) -> Col:
    """Where the last operation gives NaN for numbers."""
    match without_checks(expr):
        case Call(function="/", args=(top, bottom)) if not infinities.is_nonzero(bottom):
            tests = [c.computed("=", "bool", Col(side), 0) for side in (bottom, top)]
        case Call(function="pow", args=(base, exponent)):
            has_fraction = c.computed("!=", "bool", Col(exponent), Col(call("trunc", exponent)))
            tests = [c.computed("<", "bool", Col(base), 0), has_fraction]
        case Call(function=name, args=(arg,)) if (
            name in _LEAST_ARGUMENTS and not infinities.is_never_negative(arg)
        ):
            tests = [c.computed("<", "bool", Col(arg), _LEAST_ARGUMENTS[name])]
        case _:
            return constant(False)
    return c.definite(c.logic("and", tests))


def split(col: Col) -> tuple[Col, Col]:
    """The column with null in place of the conditions of `require_number`, and where it is NaN."""

    @cache
    def parts_of(expr: Expr) -> tuple[Expr, Col]:
        definition = deferred.definitions_in([expr]).get(expr.name) if isinstance(expr, Column) else None
        if isinstance(definition, deferred.Computed):
            value, is_nan = parts_of(definition.expr)
            return expr if value == definition.expr else shared(value), c.once(is_nan)
        if is_check(expr):
            (value, is_nan), own = parts_of(expr.args[1]), _makes_nan(expr)
            if own.expr != FALSE and c.negated(own).expr in walk(expr.args[0]):
                return value, c.logic("or", [is_nan, own])
            return call("checked", expr.args[0], value), is_nan
        if not (isinstance(expr, Call) and expr.function in _KEEP_NAN):
            return expr, constant(False)
        values, tests = zip(*map(parts_of, expr.args), strict=True)
        if all(test.expr == FALSE for test in tests):
            return expr, constant(False)
        present = (
            c.logic("or", [test, c.not_null(Col(value))]) for value, test in zip(values, tests, strict=True)
        )
        return call(expr.function, *values), c.once(c.logic("and", [c.logic("or", tests), *present]))

    value, is_nan = parts_of(col.expr)
    return replace(col, expr=value), is_nan


def as_null(col: Col) -> Col:
    """The column for a reader that treats NaN like null."""
    return split(col)[0] if c.is_general() else col


def is_nan(col: Col) -> Col:
    """A source's NaN is committed as null, so a general translation allows neither there."""
    if not c.is_general():
        return c.is_null(col) if col.kind == "float" else constant(False)
    value, test = split(col)
    if test.expr == FALSE and col.kind == "float":
        return c.require(c.not_null(col), constant(False))
    return c.case([(test, constant(True)), (c.not_null(value), constant(False))], constant(None))


def fill_nan(col: Col, value: object) -> Col:
    """`fill_nan`. See `is_nan` for a source's column."""
    if col.kind != "float":
        return col
    if not c.is_general() or constant(value).expr == NULL:
        return c.filled(as_null(col), constant(value))
    numbers, test = split(col)
    if test.expr == FALSE:
        return c.require(c.not_null(col), c.filled(col, constant(value)))
    return c.case([(test, constant(value))], numbers)


def fill_null(col: Col, value: Col) -> Col:
    """`fill_null`. After `fill_nan` with the same value, the two need not be told apart."""
    match col.expr:
        case Call(function="checked", args=(test, Call(function="coalesce", args=(source, fill)) as filled)):
            if fill == value.expr and c.not_null(Col(source)).expr in walk(test):
                return replace(col, expr=filled)
    return c.filled(col, value)


def is_finite(col: Col, *, negated: bool = False) -> Col:
    """`is_finite`, or `is_infinite`. NaN is neither."""
    if not c.is_general():
        return c.negated(a.is_finite(col)) if negated else a.is_finite(col)
    value, test = split(col)
    finite = c.computed("is_finite", "bool", infinities.with_infinities(value))
    return c.case([(test, constant(False))], c.negated(finite) if negated else finite)
