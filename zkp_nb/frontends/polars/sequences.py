"""Methods of expressions that read many rows, by their names: aggregates, windows, and selections of values."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import timedelta
from functools import partial
from itertools import pairwise
from typing import Any, Final

import pandas as pd

from zkp_nb.formats.plan.expressions import Expr, Unsupported
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.moving import decay_of, exponential_mean, over_span, span_of, with_enough_values
from zkp_nb.frontends.pandas.overflow import require_fit, with_type
from zkp_nb.frontends.pandas.reductions import Over, reduced
from zkp_nb.frontends.polars import nans
from zkp_nb.frontends.polars.dtypes import in_type_of, require_whole
from zkp_nb.frontends.polars.elementwise import BINARY, binned
from zkp_nb.frontends.polars.values import Series, Value, combined, masked, sort_keys
from zkp_nb.frontends.symbolic import CONTEXT, require_step

_NULL: Final = constant(None)
_ONE: Final = constant(1)
_UNITS: Final = {
    "ns": 1, "us": 10**3, "ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3_600 * 10**9, "d": 86_400 * 10**9,
    "w": 604_800 * 10**9,
}  # fmt: skip
"""The nanoseconds of each unit of a duration."""


def _integer(expr: Any) -> Col:
    return Col(expr, "int", nullable=False)


# -- aggregates ---------------------------------------------------------------------------------------


def _reduction(name: str, series: Series, *args: Any, **options: Any) -> Value:
    sums_counts = name == "sum" and series.col.kind == "bool"
    is_count = c.is_general() and (sums_counts or name in ("count", "size", "nunique"))

    def reduce(over: Over) -> Col:
        result = reduced(name, over, series.col, *args, **options)
        if name == "sum" and series.col.narrow_type in ("int32", "uint32"):  # Only narrower sums are widened.
            return with_type(require_fit(result, series.col.narrow_type), series.col.narrow_type)
        if name == "sum" and series.col.narrow_type in ("uint8", "uint16"):
            return with_type(result, "int64")
        return with_type(result, "uint32") if is_count else result

    return series.reduced(reduce)


def _edge(name: str, series: Series, *, ignore_nulls: bool = False) -> Value:
    def edge(over: Over) -> Col:
        found = reduced(name, over, series.col)
        if ignore_nulls or not series.col.nullable:
            return found
        return c.case([(masked(reduced(name, over, c.is_null(series.col))), _NULL)], found)

    return series.reduced(edge)


def _quantile(series: Series, quantile: float, interpolation: str = "nearest") -> Value:
    if interpolation == "linear":
        return _reduction("quantile", series, quantile)
    col = series.col
    place = a.multiply(a.subtract(_integer(series.window("count", col.expr)), _ONE), constant(quantile))
    lower, higher = a.whole("floor", place), a.whole("ceil", place)
    nearest = a.whole("floor", a.add(place, constant(0.5)))
    places = {"nearest": [nearest], "lower": [lower], "higher": [higher], "midpoint": [lower, higher]}[
        interpolation
    ]
    ranked = Series(series.scope, replace(series.value, order=tuple(sort_keys([col], nulls_last=True))))
    chosen = c.logic("or", (a.compare("=", ranked.position(), each) for each in places))
    return series.reduced(lambda over: reduced("mean", over, c.case([(chosen, col)], _NULL)))


def _truth(name: str, series: Series, *, ignore_nulls: bool = True) -> Value:
    if not ignore_nulls:
        raise Unsupported(f"`{name}` is supported only where it ignores nulls.")
    return _reduction(name, series)


def _most_frequent(series: Series) -> Value:
    count = _integer(series.window("count", None, [series.col.expr]))
    ordered = replace(series.value, order=(*sort_keys([count], descending=True), *sort_keys([series.col])))
    return _edge("first", Series(series.scope, ordered))


def _mode(series: Series) -> Value:
    if not c.is_general():
        is_mode = c.computed("not_distinct", "bool", series.col, _most_frequent(series).col)
        return series.kept(c.logic("and", [_is_first(series), is_mode]))
    count = _integer(series.window("count", None, [series.col.expr]))
    is_mode = a.compare("=", count, _integer(series.window("max", count.expr)))
    return sorted_by(
        Series(series.scope, series.kept(c.logic("and", [_is_first(series), is_mode]))), [series.col]
    )


def _item(series: Series, index: int, *, null_on_oob: bool = False) -> Value:
    place, wanted = series.position(reverse=index < 0), constant(index if index >= 0 else ~index)
    chosen = c.case([(a.compare("=", place, wanted), series.col)], _NULL)

    def item(over: Over) -> Col:
        value = reduced("first", over, chosen)
        if null_on_oob or not c.is_general():
            return value
        return c.require(a.compare(">", reduced("size", over, chosen), wanted), value)

    return series.reduced(item)


# -- windows ------------------------------------------------------------------------------------------


def _cumulative(name: str, series: Series, *, reverse: bool = False) -> Col:
    over = series.framed(0, None) if reverse else series.framed(None, 0)
    if name == "count":
        return with_type(_integer(over.measure("count", series.col.expr)), "uint32")
    col = c.number(series.col) if name == "sum" else series.col
    running = over.of(name, col, col.kind)
    dtype = "uint32" if series.col.kind == "bool" else col.narrow_type
    if name == "sum" and col.narrow_type.endswith("32"):
        running = require_fit(running, dtype)
    is_widened = name == "sum" and dtype.endswith(("8", "16"))
    return c.where_present(col, with_type(running, "int64" if is_widened else dtype))


def _shift(series: Series, n: int = 1, *, fill_value: Any = None) -> Col:
    lag = partial(series.window, "lag", order=series.order, offset=n)
    if fill_value is not None:
        fill_value = in_type_of(series.col, fill_value)
    return c.shifted(series.col, lag, fill_value) if n else series.col


def _diff(series: Series, n: int = 1) -> Col:
    """An unsigned type is widened first, and a signed one is not."""
    if series.col.narrow_type.startswith("u"):
        return with_type(a.subtract(series.col, _shift(series, n)), "int64")
    return a.BINARY["sub"](series.col, _shift(series, n))


def _pct_change(series: Series, n: int = 1) -> Col:
    divide = BINARY["truediv"] if c.is_general() else a.divide
    return a.subtract(divide(series.col, _shift(series, n)), _ONE)


def _fill(series: Series, limit: int | None = None, *, forward: bool) -> Col:
    over = series.framed(limit, 0) if forward else series.framed(0, limit)
    return over.of("last" if forward else "first", series.col) if series.col.nullable else series.col


def _fill_null(
    series: Series, value: Any = None, strategy: str | None = None, limit: int | None = None
) -> Value:
    col = series.col
    if strategy in ("forward", "backward"):
        return series.holding(_fill(series, limit, forward=strategy == "forward"))
    if strategy in ("min", "max", "mean"):
        fill = _reduction(strategy, series).col
        if strategy == "mean":
            c.note_type_use(col, is_exact=True)
        if col.kind == "int" and strategy == "mean":
            fill = require_whole(replace(a.whole("trunc", fill), kind="int"), col)
        return series.holding(c.filled(col, fill))
    if strategy is not None:
        number = {"zero": 0, "one": 1}[strategy]
        value = bool(number) if col.kind == "bool" else "" if col.kind == "string" else number
    return combined(lambda each: nans.fill_null(each, constant(value)), [series.value])


def _rank(series: Series, method: str = "average", *, descending: bool = False) -> Col:
    col = series.col
    function = {
        "ordinal": "row_number",
        "dense": "dense_rank",
        "min": "rank",
        "max": "rank",
        "average": "rank",
    }[method]
    order = (*sort_keys([col], descending, nulls_last=True), *series.order * (method == "ordinal"))
    found = _integer(series.window(function, order=order))
    if method in ("average", "max"):
        others = a.subtract(_integer(series.window("count", None, [col.expr])), _ONE)
        found = a.add(found, others if method == "max" else a.divide(others, constant(2)))
    return c.where_present(col, found)


def _rolling(
    name: str,
    series: Series,
    window_size: int,
    *,
    min_samples: int | None = None,
    center: bool = False,
    **options: Any,
) -> Col:
    after = (window_size - 1) // 2 if center else 0
    over = series.framed(window_size - 1 - after, after)
    least = window_size if min_samples is None else min_samples
    enough = a.compare(">=", reduced("count", over, series.col), constant(least))
    return c.case([(enough, reduced(name, over, series.col, **options))], _NULL)


def _rolling_by(
    name: str,
    series: Series,
    by: Col | str,
    window_size: timedelta | str,
    *,
    min_samples: int | None = None,
    closed: str = "right",
    **options: Any,
) -> Col:
    """polars sorts the rows by their times, and gives rows of one time the same result."""
    require_step(f"rolling_{name}_by")
    time = series.scope.columns[by] if isinstance(by, str) else by
    span = span_of(time, _duration_of(window_size), closed)
    is_plain = CONTEXT.get().assumes("times ascend without ties")
    order = series.order if is_plain else (*sort_keys([time]), *series.order)
    over = over_span(series.window, order, span)

    def at_last_tie(function: str, arg: Expr | None, **settings: Any) -> Expr:
        return series.window("last", over.measure(function, arg, **settings), [time.expr], order=series.order)

    rows = replace(over, measure=at_last_tie) if span.with_end and not is_plain else over
    least = int(name != "sum") if min_samples is None else min_samples
    return with_enough_values(name, rows, series.col, reduced(name, rows, series.col, **options), least)


def _duration_of(window: timedelta | str) -> pd.Timedelta:
    """A day or a week has a fixed length, except in a time zone. There the plan fits only between changes of clocks."""
    if isinstance(window, timedelta):
        return pd.Timedelta(window)
    parts = re.findall(r"([0-9]+)([a-z]+)", window)
    if not parts or any(unit not in _UNITS for _, unit in parts):
        raise Unsupported("A window of months, years or row indices is not supported.")
    return pd.Timedelta(sum(int(count) * _UNITS[unit] for count, unit in parts))


def _ewm_mean(
    series: Series,
    *,
    com: Any = None,
    span: Any = None,
    half_life: Any = None,
    alpha: Any = None,
    adjust: bool = True,
    min_samples: int = 1,
    ignore_nulls: bool = False,
) -> Col:
    decay = decay_of(com, span, half_life, alpha, adjust=adjust)
    mean = exponential_mean(
        series.window, series.order, series.col, decay, min_samples, skips_gaps=ignore_nulls
    )
    return c.where_present(series.col, mean)


def _occurrences(function: str, series: Series) -> Col:
    return a.compare(function, _integer(series.window("count", None, [series.col.expr])), _ONE)


def _is_first(series: Series, *, reverse: bool = False) -> Col:
    return a.compare("=", series.position([series.col.expr], reverse=reverse), constant(0))


def _qcut(
    series: Series, quantiles: Any, *, labels: Sequence[str] | None = None, left_closed: bool = False
) -> Col:
    if labels is None:
        raise Unsupported("`qcut` is supported only with labels.")
    fractions = (
        [at / quantiles for at in range(1, quantiles)] if isinstance(quantiles, int) else sorted(quantiles)
    )
    edges = [_reduction("quantile", series, each).col for each in fractions]
    are_distinct = c.logic("and", (a.compare("<", *pair) for pair in pairwise(edges)))
    return c.require(are_distinct, binned(series.col, edges, labels, right_closed=not left_closed))


def _run_number(series: Series) -> Col:
    same = c.computed("not_distinct", "bool", series.col, _shift(series))
    starts = c.logic("and", [a.compare(">", series.position(), constant(0)), c.negated(same)])
    return series.framed(None, 0).of("sum", c.number(replace(starts, nullable=False)), "int")


_WINDOWS: Final[dict[str, Callable[..., Col]]] = {
    **{f"cum_{name}": partial(_cumulative, name) for name in ("sum", "min", "max", "count")},
    **{
        f"rolling_{name}": partial(_rolling, name)
        for name in ("sum", "mean", "min", "max", "std", "var", "median")
    },
    **{
        f"rolling_{name}_by": partial(_rolling_by, name)
        for name in ("sum", "mean", "min", "max", "std", "var", "median")
    },
    "ewm_mean": _ewm_mean,
    "shift": _shift,
    "diff": _diff,
    "pct_change": _pct_change,
    "forward_fill": partial(_fill, forward=True),
    "backward_fill": partial(_fill, forward=False),
    "rank": lambda series, *args, **options: with_type(_rank(series, *args, **options), "uint32"),
    "is_unique": partial(_occurrences, "="),
    "is_duplicated": partial(_occurrences, ">"),
    "is_first_distinct": _is_first,
    "is_last_distinct": partial(_is_first, reverse=True),
    "qcut": _qcut,
    "rle_id": _run_number,
}


# -- selections ---------------------------------------------------------------------------------------


def sorted_by(series: Series, keys: Sequence[Col], descending: Any = False, nulls_last: Any = False) -> Value:
    """The values in the order of some keys."""
    return replace(
        series.holding(series.col), order=(*sort_keys(keys, descending, nulls_last), *series.order)
    )


def _head(series: Series, n: int = 10, *, reverse: bool = False) -> Value:
    if n < 0:
        return series.kept(a.compare(">=", series.position(reverse=not reverse), constant(-n)))
    return series.kept(a.compare("<", series.position(reverse=reverse), constant(n)))


def _top(descending: bool, series: Series, k: int = 5) -> Value:
    return _head(Series(series.scope, sorted_by(series, [series.col], descending, nulls_last=True)), k)


def _window(function: Callable[..., Col], series: Series, *args: Any, **options: Any) -> Value:
    return series.holding(function(series, *args, **options))


METHODS: Final[dict[str, Callable[..., Value]]] = {
    **{name: partial(_window, function) for name, function in _WINDOWS.items()},
    **{
        name: partial(_reduction, name)
        for name in ("sum", "mean", "median", "min", "max", "std", "var", "count")
    },
    **{name: partial(_edge, name) for name in ("first", "last")},
    **{name: partial(_truth, name) for name in ("any", "all")},
    "len": partial(_reduction, "size"),
    "n_unique": partial(_reduction, "nunique", dropna=False),
    "null_count": lambda series: _reduction(
        "sum", Series(series.scope, series.holding(c.is_null(series.col)))
    ),
    "arg_min": partial(_reduction, "idxmin"),
    "arg_max": partial(_reduction, "idxmax"),
    "quantile": _quantile,
    "get": _item,
    "mode": _mode,
    "fill_null": _fill_null,
    "drop_nulls": lambda series: series.kept(c.not_null(series.col)),
    "unique": lambda series, maintain_order=False: series.kept(_is_first(series)),
    "sort": lambda series, **options: sorted_by(series, [series.col], **options),
    "reverse": lambda series: replace(
        series.value, order=replace(series.scope.rows, order=series.order).reverse().order
    ),
    "head": _head,
    "limit": _head,
    "tail": partial(_head, reverse=True),
    "top_k": partial(_top, True),
    "bottom_k": partial(_top, False),
}
