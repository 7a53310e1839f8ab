"""Methods of expressions that read one row, by their names. The first argument is the column itself."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import pairwise
from typing import Any, Final

import numpy as np

from zkp_nb.formats.plan.expressions import Literal, Unsupported
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, computed, constant
from zkp_nb.frontends.pandas.overflow import without_overflow
from zkp_nb.frontends.polars import dtypes, nans
from zkp_nb.util.lazy_polars import pl

_MISSING: Final = object()


def _add(left: Col, right: Col) -> Col:
    if left.kind == right.kind == "bool":
        left = c.number(left)
    return a.add(left, right)


def _same(left: Col, right: Any) -> Col:
    return replace(computed("not_distinct", "bool", left, right), nullable=False)


def _round(col: Col, decimals: int = 0, mode: str = "half_to_even") -> Col:
    if mode == "half_to_even":
        return a.rounded(col, decimals)
    return computed({"half_away_from_zero": "round"}[mode], col.kind, col, decimals)


def _log(col: Col, base: Any = math.e) -> Col:
    if not isinstance(base, Col) and (named := {math.e: "ln", 2: "log2", 10: "log10"}.get(base)):
        return nans.require_number(a.real(named, col))
    return a.divide(_log(col), _log(constant(base)))


def between(col: Col, lower: Col, upper: Col, closed: str = "both") -> Col:
    """`is_between`."""
    above, below = {"both": (">=", "<="), "left": (">=", "<"), "right": (">", "<="), "none": (">", "<")}[
        closed
    ]
    return c.logic("and", [a.compare(above, col := c.once(col), lower), a.compare(below, col, upper)])


def is_in(col: Col, other: Sequence[Any], *, nulls_equal: bool = False) -> Col:
    """Whether the value is among some constants."""
    if nulls_equal:
        return a.is_in(col, other)
    keys = [c.key_for(col, each) for each in other if each is not None]
    if isinstance(other, set | frozenset):
        keys.sort(key=lambda each: repr(each.expr))
    return (
        computed("in", "bool", col, *keys)
        if keys
        else c.case([(c.not_null(col), constant(False))], constant(None))
    )


def _pairs(old: Any, new: Any) -> Mapping[Any, Any]:
    if new is _MISSING:
        return dict(old)
    olds = old if isinstance(old, list | tuple) else [old]
    news = new if isinstance(new, list | tuple) else [new]
    return dict(zip(olds, news if len(news) > 1 else [*news] * len(olds), strict=True))


def _replace(col: Col, old: Any, new: Any = _MISSING) -> Col:
    return c.mapped(col, {key: dtypes.in_type_of(col, value) for key, value in _pairs(old, new).items()}, col)


def _replace_strict(
    col: Col, old: Any, new: Any = _MISSING, *, default: Any = _MISSING, return_dtype: Any = None
) -> Col:
    pairs = _pairs(old, new)
    found = c.mapped(col, pairs, constant(None if default is _MISSING else default))
    if default is _MISSING:
        found = c.require(a.is_in(col, [*pairs, None]), found, pl.exceptions.InvalidOperationError)
    return found if return_dtype is None else dtypes.cast(found, return_dtype)


def binned(col: Col, edges: Sequence[Any], labels: Sequence[Any], *, right_closed: bool) -> Col:
    """The label of the interval between ascending edges that holds each value."""
    col, names = c.once(col), [*map(constant, labels)]
    tests = [a.compare("<=" if right_closed else "<", col, constant(each)) for each in edges]
    found = c.case([*zip([*tests, c.not_null(col)], names, strict=True)], constant(None))
    return replace(found, categories=tuple(labels)) if found.kind == "string" else found


def _cut(
    col: Col, breaks: Sequence[float], *, labels: Sequence[str] | None = None, left_closed: bool = False
) -> Col:
    edges = [str(float(each)).removesuffix(".0") for each in (-math.inf, *sorted(breaks), math.inf)]
    names = [f"[{low}, {high})" if left_closed else f"({low}, {high}]" for low, high in pairwise(edges)]
    return binned(col, sorted(breaks), labels or names, right_closed=not left_closed)


def _bin_intervals(col: Col, intervals: Sequence[Any], *, labels: Any, right_closed: bool = False) -> Col:
    if isinstance(intervals, int):
        raise Unsupported("`bin_intervals` is supported only with its breakpoints.")
    return binned(col, intervals, labels or range(len(intervals) + 1), right_closed=right_closed)


def _compare(function: Callable[[Col, Col], Col], left: Col, right: Col) -> Col:
    """Null stays null, also where the order of categories makes it a test of membership."""
    result = function(left, right)
    if result.nullable or not c.is_general():
        return result
    return c.where_present(left, c.where_present(right, result))


def _in_common_type(function: Callable[[Col, Col], Col], left: Col, right: Col) -> Col:
    """Arithmetic in which an integer constant that does not fit the other operand's type widens it."""
    dtype = c.common_narrow_type([left, right])

    def with_own_type(col: Col) -> Col:
        if not (dtype and col.kind == "int" and isinstance(col.expr, Literal)) or col.narrow_type:
            return col
        number = int(col.expr.value)
        # numpy gives a signed type only to a negative number.
        signed = -abs(number) - (number >= 0)
        return replace(col, narrow_type=np.min_scalar_type(number if dtype.startswith("u") else signed).name)

    return without_overflow(function)(with_own_type(left), with_own_type(right))


def _remainder(left: Col, right: Col) -> Col:
    """For a divisor of zero, it is null or NaN, as the type says."""
    return a.require_divisor(right, a.BINARY["mod"](left, right))


BINARY: Final[dict[str, Callable[[Col, Col], Col]]] = {
    **a.BINARY,
    **{name: nans.without_nan(a.BINARY[name]) for name in ("truediv", "pow")},
    **{name: partial(_compare, a.BINARY[name]) for name in ("lt", "le", "gt", "ge")},
    "add": partial(_in_common_type, _add),
    "sub": partial(_in_common_type, a.subtract),
    "mul": partial(_in_common_type, a.multiply),
    "mod": _remainder,
}
"""By the names of Python's special methods."""

METHODS: Final[dict[str, Callable[..., Col]]] = {
    **{
        name: a.UNARY[name]
        for name in "abs sign floor ceil exp sin cos radians degrees".split()  # noqa: SIM905
    },
    **{
        f"{name}_" if name in ("and", "or") else name: partial(
            lambda f, col, other: f(col, constant(other)), function
        )
        for name, function in BINARY.items()
    },
    **{name: nans.without_nan(a.UNARY[name]) for name in ("sqrt", "log1p", "log10")},
    "neg": a.negative,
    "not_": a.invert,
    "eq_missing": _same,
    "ne_missing": lambda col, other: c.negated(_same(col, other)),
    "is_null": c.is_null,
    "is_not_null": c.not_null,
    "is_nan": nans.is_nan,
    "is_not_nan": lambda col: c.negated(nans.is_nan(col)),
    "is_finite": nans.is_finite,
    "is_infinite": partial(nans.is_finite, negated=True),
    "fill_nan": nans.fill_nan,
    "round": _round,
    "log": _log,
    "clip": lambda col, lower_bound=None, upper_bound=None: a.clipped(
        col, dtypes.in_type_of(col, lower_bound), dtypes.in_type_of(col, upper_bound)
    ),
    "cast": dtypes.cast,
    "to_physical": dtypes.physical,
    "replace": _replace,
    "replace_strict": _replace_strict,
    "cut": _cut,
    "bin_intervals": _bin_intervals,
    **dict.fromkeys(("rechunk", "shrink_dtype"), lambda col: col),
    "set_sorted": lambda col, descending=False, nulls_last=False: col,
}
