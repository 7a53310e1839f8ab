"""Methods that read neighbouring rows: cumulative measures, shifts, ranks and moving windows."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial, reduce
from typing import Any, Final

from zkp_nb.formats.plan.expressions import Expr, Unsupported
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.reductions import Over, covariance, reduced
from zkp_nb.frontends.pandas.table import Table, is_columns, sort_keys
from zkp_nb.frontends.pandas.values import method
from zkp_nb.frontends.symbolic import Symbolic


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


class Rolling(Symbolic):
    """A moving window. Without a frame its values are opaque.

    Args:
        finish: turns the table of its values into the result.
    """

    def __init__(
        self,
        table: Table,
        frame: tuple[int | None, int] | None,
        least: int,
        finish: Callable[[Any], Any] = lambda it: it,
    ) -> None:
        self._table, self._frame, self._least, self._finish = table, frame, least, finish

    def then(self, finish: Callable[[Any], Any]) -> Rolling:
        """The same window inside a group-by."""
        return Rolling(self._table, self._frame, self._least, finish)

    def __getitem__(self, key: Any) -> Rolling:
        return Rolling(self._table[key], self._frame, self._least, self._finish)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return (
            self[name]
            if name in self._table.columns and name not in ("count", "sum", "mean")
            else partial(self.agg, name)
        )

    def agg(self, func: Any, *args: Any, **options: Any) -> Any:
        name = func if isinstance(func, str) else getattr(func, "__name__", "")
        table = self._table.numeric() if options.pop("numeric_only", False) else self._table

        def one(col: Col) -> Col:
            if self._frame is None:
                raise Unsupported(
                    "Only moving windows with a number of rows and equal weights are supported."
                )
            over = _framed(table, self._frame)
            if name in ("corr", "cov"):
                other = table.column_from(*args)
                found = covariance(over, col, other, normalised=name == "corr")
                if c.is_general():  # Only complete pairs count towards `min_periods`.
                    col = c.where_present(other, col)
            else:
                found = reduced(name, over, col, *args, **options)
            enough = a.compare(
                ">=", reduced("size" if name == "count" else "count", over, col), constant(self._least)
            )
            if self._least > (0 if col.nullable else 1):
                found = c.case([(enough, found)], constant(None))
            return replace(found, kind="float")

        return self._finish(table.each(one))

    aggregate = agg


@method(Table)
def rolling(
    self: Table, window: Any, min_periods: int | None = None, center: bool = False, **others: Any
) -> Rolling:
    if not isinstance(window, int) or any(each is not None for each in others.values()):
        return Rolling(self, None, 0)
    after = (window - 1) // 2 if center else 0
    return Rolling(self, (window - 1 - after, after), window if min_periods is None else min_periods)


@method(Table)
def expanding(self: Table, min_periods: int = 1) -> Rolling:
    return Rolling(self, (None, 0), min_periods)


@method(Table)
def ewm(self: Table, *_: Any, **__: Any) -> Rolling:
    return Rolling(self, None, 0)
