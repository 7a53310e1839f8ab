"""Methods that read neighbouring rows: cumulative measures, shifts, ranks and moving windows."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from functools import partial, reduce
from typing import Any, Final

import pandas as pd
from pandas.api.typing import Rolling as RealRolling
from pandas.tseries.frequencies import to_offset

from zkp_nb.formats.plan.expressions import Expr, Unsupported
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.moving import (
    Window,
    decay_of,
    exponential_mean,
    over_span,
    span_of,
    with_enough_values,
)
from zkp_nb.frontends.pandas.reductions import Over, covariance, reduced
from zkp_nb.frontends.pandas.table import Level, Table, is_columns, sort_keys
from zkp_nb.frontends.pandas.values import labels_index, method
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic


def _framed(table: Table, frame: tuple[int | None, int | None]) -> Over:
    def measure(function: str, arg: Expr | None, **options: Any) -> Expr:
        options = {**options, "order": table.rows.order, "frame": frame}
        return table.rows.window(function, arg, table.partition_keys, **options)

    return Over(measure, table.rows.order, c.opaque("Labels in a moving window are not supported."), False)


def _cumulative(function: str, table: Table, col: Col) -> Col:
    col = c.require_present(col) if table.by_position else col  # numpy does not skip NaN.
    col = c.number(col) if function == "sum" else col
    return c.where_present(
        col, c.by_rank(lambda values: _framed(table, (None, 0)).of(function, values, values.kind), [col])
    )


def _shift(table: Table, col: Col, periods: int = 1, fill_value: Any = None) -> Col:
    def lag(expr: Expr) -> Expr:
        return table.rows.window("lag", expr, table.partition_keys, order=table.rows.order, offset=periods)

    return c.shifted(col, lag, fill_value) if periods else col


def _diff(table: Table, col: Col, periods: int = 1) -> Col:
    earlier = _shift(table, col, periods)
    return c.computed("!=", "bool", col, earlier) if col.kind == "bool" else a.BINARY["sub"](col, earlier)


def _pct_change(table: Table, col: Col, periods: int = 1, fill_method: Any = None) -> Col:
    col = col if fill_method is None else _fill(True, table, col)
    return a.subtract(a.ratio(col, _shift(table, col, periods)), constant(1))


def _fill(forward: bool, table: Table, col: Col, limit: int | None = None) -> Col:
    over = _framed(table, (limit, 0) if forward else (0, limit))
    return over.of("last" if forward else "first", col) if col.nullable else col


def _interpolate(table: Table, col: Col, method: str = "linear", limit_direction: str = "forward") -> Col:
    if method != "linear":
        raise Unsupported("Only linear interpolation is supported.")
    if not col.nullable or col.kind not in c.NUMERIC:
        return col
    here = table.places()
    (x0, x1), (y0, y1) = (
        [_fill(it, table, each) for it in (True, False)] for each in (c.where_present(col, here), col)
    )
    between = a.add(y0, a.divide(a.multiply(a.subtract(y1, y0), a.subtract(here, x0)), a.subtract(x1, x0)))
    return reduce(
        c.filled, [col, between, *{"forward": [y0], "backward": [y1], "both": [y0, y1]}[limit_direction]]
    )


def _rank(
    table: Table,
    col: Col,
    method: str = "average",
    ascending: bool = True,
    pct: bool = False,
    na_option: str = "keep",
) -> Col:
    rows, partition = table.rows, table.partition_keys
    order = tuple(sort_keys([col], ascending, na_option == "top"))
    function = {"first": "row_number", "dense": "dense_rank"}.get(method, "rank")
    found = Col(
        rows.window(function, None, partition, order=order + rows.order * (method == "first")), "float", False
    )
    if method in ("average", "max"):
        others = a.subtract(
            Col(rows.window("count", None, [*partition, col.expr]), "int", False), constant(1)
        )
        found = a.add(found, others if method == "max" else a.divide(others, constant(2)))
    if pct:
        total = "nunique" if method == "dense" else "count" if na_option == "keep" else "size"
        counts_null = total == "nunique" and na_option != "keep" and c.is_general()
        options = {"dropna": False} if counts_null else {}
        found = a.divide(found, reduced(total, table.over(), col, **options))
    return c.where_present(col, found) if na_option == "keep" else found


SEQUENTIAL: Final[dict[str, Callable[..., Col]]] = {
    **{f"cum{name}": partial(_cumulative, name) for name in ("sum", "min", "max")},
    "shift": _shift,
    "diff": _diff,
    "pct_change": _pct_change,
    "ffill": partial(_fill, True),
    "bfill": partial(_fill, False),
    "interpolate": _interpolate,
    "rank": _rank,
}


def _across(name: str, cols: list[Col], periods: int = 1) -> list[Col]:
    null = constant(None)
    shifted = [cols[at - periods] if 0 <= at - periods < len(cols) else null for at in range(len(cols))]
    match name:
        case "shift":
            return shifted
        case "diff":
            return list(map(a.subtract, cols, shifted))
        case "pct_change":
            return [a.subtract(a.ratio(*pair), constant(1)) for pair in zip(cols, shifted, strict=True)]
        case "ffill" | "bfill":
            return [
                reduce(c.filled, cols[at::-1] if name == "ffill" else cols[at:]) for at in range(len(cols))
            ]
        case "cumsum":
            zeros = [c.filled(c.number(each), constant(0)) for each in cols]
            return [c.where_present(each, reduce(a.add, zeros[: at + 1])) for at, each in enumerate(cols)]
    return [c.opaque(f"`{name}` across columns is not supported.", "float")] * len(cols)


def _sequential(name: str) -> Callable[..., Any]:
    def operation(self: Table, *args: Any, axis: Any = 0, **options: Any) -> Any:
        if name.startswith("cum") and args:
            axis, args = args[0], ()
        if is_columns(axis):
            return self.but(cols=_across(name, self.cols, *args, **options))
        if "freq" in options:
            raise Unsupported("Shifting an index is not supported.")
        table = self.numeric() if options.pop("numeric_only", False) else self
        return table.each(lambda col: SEQUENTIAL[name](table, col, *args, **options))

    return operation


for _name in SEQUENTIAL:
    method(Table, names=_name)(_sequential(_name))


@dataclass(frozen=True, eq=False)
class Rolling(Symbolic):
    """A moving window.

    Attributes:
        aggregate_column: gives a function of the window, by its name, for a table and one of its columns.
        on: the column of times, with its name, unless those are the index.
        finish: turns the table of its values into the result.
    """

    table: Table
    aggregate_column: Callable[..., Col]
    on: Level | None = None
    finish: Callable[[Any], Any] | None = None

    def then(self, finish: Callable[[Any], Any]) -> Rolling:
        """The same window inside a group-by."""
        return replace(self, finish=finish)

    def __getitem__(self, key: Any) -> Rolling:
        return replace(self, table=self.table[key])

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return partial(self.agg, name)

    def attribute(self, name: str) -> Any:
        is_column = name in self.table.columns and not hasattr(RealRolling, name)
        return self[name] if is_column else getattr(self, name)

    def agg(self, func: Any, *args: Any, **options: Any) -> Any:
        name = func if isinstance(func, str) else getattr(func, "__name__", "")
        table = self.table.numeric() if options.pop("numeric_only", False) else self.table

        def aggregated(col: Col) -> Col:
            return replace(self.aggregate_column(table, name, col, *args, **options), kind="float")

        result = self._with_times(table.each(aggregated))
        return self.finish(result) if self.finish else result

    aggregate = agg

    def _with_times(self, result: Any) -> Any:
        """A frame keeps the column of times. A series of groups has it as its index."""
        if self.on is None:
            return result
        if result.ndim == 1:
            return result.but(levels=[self.on]) if self.finish else result
        pairs = dict(zip(result.columns, result.cols, strict=True)) | {self.on.name: self.on.col}
        return result.but(columns=labels_index(pairs), cols=[*pairs.values()])


def _aggregated(over: Over, table: Table, name: str, col: Col, /, *args: Any, **options: Any) -> Col:
    if name in ("corr", "cov"):
        return covariance(over, col, table.column_from(*args), normalised=name == "corr")
    return reduced(name, over, col, *args, **options)


def _unsupported_window(table: Table, reason: str) -> Rolling:
    return Rolling(table, lambda *_, **__: c.opaque(reason, "float"))


def _rows_window(whole: Table, frame: tuple[int | None, int], least: int) -> Rolling:
    """A window of a number of rows, whose aggregates are null unless it has `least` values."""

    def in_frame(table: Table, name: str, col: Col, *args: Any, **options: Any) -> Col:
        over = replace(_framed(table, frame), may_be_empty=frame[1] < 0)
        result = _aggregated(over, table, name, col, *args, **options)
        if name in ("corr", "cov") and c.is_general():  # Only complete pairs count towards `min_periods`.
            col = c.where_present(table.column_from(*args), col)
        enough = a.compare(">=", reduced("size" if name == "count" else "count", over, col), constant(least))
        is_never_short = least <= (0 if col.nullable or over.may_be_empty else 1)
        return result if is_never_short else c.case([(enough, result)], constant(None))

    return Rolling(whole, in_frame)


def _window_in(table: Table) -> Window:
    def window(function: str, arg: Expr, by: Sequence[Expr], **options: Any) -> Expr:
        return table.rows.window(function, arg, (*table.partition_keys, *by), **options)

    return window


@method(Table)
def rolling(
    self: Table,
    window: Any,
    min_periods: int | None = None,
    center: bool = False,
    on: Any = None,
    closed: str | None = None,
    **others: Any,
) -> Rolling:
    is_plain = all(option in (None, "single") for option in others.values())
    if not is_plain or (on is not None and self.ndim == 1) or (center and not isinstance(window, int)):
        return _unsupported_window(self, "This kind of moving window is not supported.")
    times = None if on is None else Level(on, self[on].col)
    closed = closed or "right"
    if isinstance(window, int):
        after = (window - 1) // 2 if center else 0
        frame = window - 1 - after + (closed in ("left", "both")), after - (closed in ("left", "neither"))
        return replace(_rows_window(self, frame, window if min_periods is None else min_periods), on=times)
    if CONTEXT.get().spreads is not None:
        return _unsupported_window(
            self, "Only moving windows with a number of rows and equal weights are supported."
        )
    span = span_of((times or self.levels[0]).col, _duration_of(window), closed)

    def in_span(table: Table, name: str, col: Col, *args: Any, **options: Any) -> Col:
        over = over_span(_window_in(table), table.rows.order, span)
        result = _aggregated(over, table, name, col, *args, **options)
        return with_enough_values(name, over, col, result, 1 if min_periods is None else min_periods)

    return Rolling(self, in_span, times)


def _duration_of(window: Any) -> pd.Timedelta:
    window = CONTEXT.get().constant(window)
    return pd.Timedelta(window if isinstance(window, timedelta) else to_offset(window).nanos)


@method(Table)
def expanding(self: Table, min_periods: int = 1) -> Rolling:
    return _rows_window(self, (None, 0), min_periods)


@method(Table)
def ewm(
    self: Table,
    com: Any = None,
    span: Any = None,
    halflife: Any = None,
    alpha: Any = None,
    min_periods: int | None = 0,
    adjust: bool = True,
    ignore_na: bool = False,
    times: Any = None,
) -> Rolling:
    def mean(table: Table, name: str, col: Col) -> Col:
        decay = decay_of(com, span, halflife, alpha, adjust=adjust)
        if name != "mean" or times is not None:
            raise Unsupported("Of exponential windows, only `mean` without `times` is supported.")
        least = min_periods or 0
        return exponential_mean(_window_in(table), table.rows.order, col, decay, least, skips_gaps=ignore_na)

    return Rolling(self, mean)
