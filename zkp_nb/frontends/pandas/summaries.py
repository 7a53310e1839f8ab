"""Methods that reduce whole columns or rows: totals, `agg`, `describe` and correlations."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any, Final

import numpy as np
import pandas as pd

from zkp_nb.formats.plan.expressions import TRUE, Unsupported, call
from zkp_nb.frontends.numpy.arrays import as_array
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import conditions, strings, times
from zkp_nb.frontends.pandas.cellwise import attempted
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.reductions import REDUCTIONS, UNPROVEN, Over, across, covariance, reduced
from zkp_nb.frontends.pandas.scalars import Row, Scalar, of_cells
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Level, Table, is_columns, listed, sort_keys
from zkp_nb.frontends.pandas.values import invoked, labels_index, method
from zkp_nb.frontends.relations import combining
from zkp_nb.frontends.relations.deferred import Computed, define
from zkp_nb.frontends.symbolic import CONTEXT, literal
from zkp_nb.util.reasons import Reason

MAX_PAIRED: Final = 16
"""Columns of a correlation matrix whose cells are scalars, of which only those that the result needs are proven."""

MAX_PAIRED_SHOWN: Final = 6
"""Those among them that the result may have. The plan grows with the square of their number."""

_SET_ORDER: Final = "The order of a set cannot be proven."


def _reduction(name: str) -> Callable[..., Any]:
    def operation(self: Table, axis: Any = ..., numeric_only: bool = False, **options: Any) -> Any:
        if self.by_position:  # numpy's defaults
            options = {"skipna": False, **({"ddof": 0} if name in ("std", "var") else {}), **options}
            axis = None if axis is ... else axis
        if not isinstance(self, DataFrame):
            return Scalar(c.guarded(reduced, name, self.over(), self.col, **options))
        frame = self.numeric(numeric_only)
        if is_columns(axis):
            found = frame.series(None, c.guarded(across, name, list(frame.columns), frame.cols, **options))
        elif axis is None:
            found = getattr(as_array(frame).ravel(), name)(**options)
        else:
            found = Row(
                frame.columns,
                c.in_one_row([c.guarded(reduced, name, frame.over(), it, **options) for it in frame.cols]),
            )
        return as_array(found) if self.by_position else found

    return operation


def _of_row(name: str) -> Callable[..., Any]:
    def operation(self: Row, axis: Any = 0, **options: Any) -> Any:
        if self.by_position:  # numpy's defaults
            options = {"skipna": False, **({"ddof": 0} if name in ("std", "var") else {}), **options}
        if name in ("median", "nunique", "sem"):
            return getattr(self.to_series(), name)(**options)
        return Scalar(c.guarded(across, name, list(self.columns), self.cols, **options))

    return operation


for _name in {*REDUCTIONS, *UNPROVEN} - {"size", "first", "last", "quantile"}:
    method(Table, names=_name)(_reduction(_name))
    method(Row, names=_name)(_of_row(_name))


def length(self: Table) -> Scalar:
    """The number of rows."""
    return Scalar(replace(reduced("size", self.over(), constant(1)), is_python=True), counts=self.but())


def _is_empty(table: Table) -> object:
    if not table.group_scope and (table.rows.count is not None or table.rows.is_never_empty):
        return table.rows.count == 0
    return length(table).eq(0)


_PROPERTIES: dict[str, Callable[[Any], Any]] = {
    "shape": lambda self: (length(self), len(self.cols))[: self.ndim],
    "axes": lambda self: [self.index, self.columns][: self.ndim],
    "size": lambda self: length(self) * len(self.cols) if self.ndim == 2 else length(self),
    "empty": _is_empty,
}
for _name, _function in _PROPERTIES.items():
    setattr(Table, _name, property(_function))


@method(Table)
def as_argument_of(self: Table, builtin: str, *args: Any, **options: Any) -> Any:
    """See `Symbolic`."""
    if builtin == "len":
        if self.container is set and self.col.nullable and self.col.kind in ("int", "float"):
            raise Unsupported(
                "The size of a set with NaN is not supported: Python tells one NaN from another."
            )
        return length(self)
    if builtin == "dict" and len(self.cols) == self.ndim:
        return (self if self.ndim == 1 else self.as_type(DataFrame).set_index(0)[1]).to_dict()
    if builtin == "isinstance":
        labelled = pd.DataFrame if isinstance(self, DataFrame) else pd.Series
        return issubclass(self.container or (np.ndarray if self.by_position else labelled), *args)
    if builtin == "getitem" and isinstance(args[0], np.ndarray) and self.col.kind == "int":
        return as_array(self.each(c.mapped, dict(enumerate(args[0]))))
    if self.container is dict:
        return self.index.as_argument_of(builtin, *args, **options)
    if isinstance(self, DataFrame) and builtin in ("list", "sorted", "set") and not self.by_position:
        return {"list": list, "sorted": sorted, "set": set}[builtin](self.columns, **options)  # type: ignore[operator]
    if isinstance(self, Series) and not args:
        if self.col.null_is_none and self.container and builtin in ("sum", "min", "max", "sorted"):
            self = self.each(c.require_present, TypeError).as_container(self.container)
        match builtin:
            case "sum" | "min" | "max" if not options:
                return _python_reduction(self.as_type(Series), builtin)
            case "int" | "float":
                return self.item().as_argument_of(builtin)
            case "list":
                if self.container is set:
                    return self.with_rows(self.rows.sort(sort_keys([c.opaque(_SET_ORDER)]))).tolist()
                return self.tolist()
            case "set":
                return self.as_set()
            case "sorted" if "key" not in options:
                if self.lists_values():
                    return sorted(self, **options)
                return self.sort_values(ascending=not options.get("reverse")).tolist()
    raise Unsupported(f"`{builtin}` is not supported here.")


def _python_reduction(series: Series, name: str) -> Scalar:
    """`sum`, `min` or `max`. With NaN, the last two depend on the order of the values."""
    col = getattr(series, name)(skipna=name != "sum").col
    if name != "sum":
        col = conditions.require_count(series, None, ">", 0, col, ValueError)
        if c.is_general() and series.col.nullable:
            starts_with_null = reduced("first", series.over(), c.number(c.is_null(series.col)))
            col = c.require(a.compare("!=", starts_with_null, constant(1)), col)
    return Scalar(replace(col, is_python=True))


def _numbered(series: Series) -> Any:
    """numpy does not skip NaN."""
    return (series.each(c.require_present) if series.by_position else series).as_type(Series).renumbered()


@method(Series, names="argmax")
def argmax(self: Series) -> Any:
    return _numbered(self).idxmax()


@method(Series, names="argmin")
def argmin(self: Series) -> Any:
    return _numbered(self).idxmin()


@method(Table)
def quantile(self: Table, q: Any = 0.5, numeric_only: bool = False, axis: Any = 0, **options: Any) -> Any:
    if is_columns(axis):
        raise Unsupported("`quantile` across columns is not supported.")
    if isinstance(q, Row) and q.name is None:
        q = [fraction.as_number() for fraction in q]
    table = self.numeric(numeric_only) if isinstance(self, DataFrame) else self
    records = [
        [c.guarded(reduced, "quantile", self.over(), it, each, **options) for it in table.cols]
        for each in listed(q)
    ]
    if pd.api.types.is_scalar(q) or isinstance(q, Scalar):
        return Row(table.columns, records[0], q) if isinstance(self, DataFrame) else Scalar(records[0][0])
    return _summary(table, listed(q), records)


def _summary(self: Table, index: Sequence[Any], records: Sequence[Sequence[Col]]) -> Any:
    if isinstance(self, DataFrame):
        return of_cells(index, self.columns, records)
    return Row(index, [col for (col,) in records], self.name)


def name_of(function: Any) -> str:
    """The label that pandas gives the result of a function."""
    return function if isinstance(function, str) else getattr(function, "__name__", "<lambda>")


def aggregated(series: Series, function: Any, *args: Any, **options: Any) -> Col:
    """One value of a series, by a function or its name."""
    if isinstance(function, str) and function in ("size", "first", "last"):
        return c.guarded(reduced, function, series.over(), series.col)
    if not isinstance(function, str) and function in (sum, min, max):
        function = function.__name__
    return c.guarded(lambda: constant(attempted(invoked, function, series, *args, **options)))


@method(Table, names="agg aggregate")
def agg(self: Table, func: Any = None, axis: Any = 0, *args: Any, **options: Any) -> Any:
    if isinstance(self, Series):
        named = options if func is None else func if isinstance(func, Mapping) else None
        if named is None and not isinstance(func, list):
            return invoked(func, self, *args, **options)
        named = named or {name_of(each): each for each in func}
        return Row(named, [aggregated(self, each) for each in named.values()], self.name)
    if isinstance(func, str):
        return getattr(self, func)(*args, axis=axis, **options)
    if callable(func):
        return self.apply(func, axis, args=args, **options)
    if is_columns(axis):
        return self.but(
            columns=labels_index(map(name_of, func)), cols=[agg(self, each, 1).col for each in func]
        )
    if func is None:
        cells = {(name, label): function for name, (label, function) in options.items()}
    else:
        wanted = func if isinstance(func, Mapping) else dict.fromkeys(self.columns, func)
        if not any(isinstance(each, list) for each in wanted.values()):
            return Row(wanted, [aggregated(self[label], each) for label, each in wanted.items()])
        cells = {
            (name_of(each), label): each for label, functions in wanted.items() for each in listed(functions)
        }
    index, labels = (list(dict.fromkeys(each)) for each in zip(*cells, strict=True))
    records = [
        [
            aggregated(self[label], cells[name, label]) if (name, label) in cells else constant(None)
            for label in labels
        ]
        for name in index
    ]
    return of_cells(index, labels, records)


def description(series: Series, percentiles: Any = None) -> dict[str, Col]:
    """The cells of `describe`."""
    col, over = c.as_asked(series.col), series.over()
    is_time = col.kind == "time" and not col.is_date
    is_numeric = is_time or col.kind in ("int", "float", "duration", "seconds")
    if not is_numeric or col.categories is not None or col.domain or c.holds_objects(col):
        top = over.of("first", col, order=(*sort_keys([_frequency(series, col)], False), *over.order))
        frequency = reduced("sum", over, a.compare("=", col, top))
        return {
            "count": reduced("count", over, col),
            "unique": reduced("nunique", over, col),
            "top": top,
            "freq": frequency,
        }
    labels = pd.Series([0.0]).describe(percentiles).index.drop(["std"] if is_time else [])
    return {
        label: reduced("quantile", over, col, round(float(label[:-1]) / 100, 12))
        if label.endswith("%")
        else reduced(label, over, col)
        for label in labels
    }


def _described_column(series: Series, percentiles: object) -> dict[str, Col]:
    """The cells of `describe` in one column, where flags and times stand among counts, and so become text."""
    cells = description(series, percentiles)
    return {label: c.guarded(_beside_counts, cell) for label, cell in cells.items()}


def _beside_counts(cell: Col) -> Col:
    if cell.kind in ("duration", "seconds", "period", "bins") or (cell.kind == "time" and cell.unit):
        raise Unsupported(
            Reason("`describe` is not supported for this type.", "Convert the column to numbers first.")
        )
    if cell.kind == "time" and cell.is_date:
        return times.isoformat(cell)
    if cell.kind == "time":
        return strings.replaced(times.strftime(c.once(cell), "%F %T.%f"), r"\.0+$", "", regex=True)
    return c.text(cell) if cell.kind == "bool" else cell


@method(Table)
def describe(self: Table, percentiles: Any = None, include: Any = None, exclude: Any = None) -> Any:
    if isinstance(self, Series):
        cells = _described_column(self, percentiles)
        return Row(cells, c.in_one_row([*cells.values()]), self.name)
    if isinstance(include, str) and include == "all":
        frame = self
    else:
        default = ["number", "datetime"] if c.is_general() else "number"
        frame = self.select_dtypes(default if include is exclude is None else include, exclude)
    frame = frame if frame.cols else self
    columns = [_described_column(each, percentiles) for _, each in frame.items()]
    index = list(dict.fromkeys(label for each in sorted(columns, key=len) for label in each))
    return of_cells(
        index, frame.columns, [[each.get(label, constant(None)) for each in columns] for label in index]
    )


@method(Table)
def mode(self: Table, dropna: bool = True, numeric_only: bool = False) -> Any:
    table = self.numeric(numeric_only) if isinstance(self, DataFrame) else self
    found = table.apply(mode, dropna=dropna) if isinstance(table, DataFrame) else _modes(table, dropna)
    if dropna:
        found.__dict__["first_row"] = (
            found.rows,
            found.cols,
            [_first_mode(table, each) for each in table.cols],
        )
    return found


def _frequency(table: Table, col: Col) -> Col:
    return Col(table.rows.window("count", None, [*table.partition_keys, col.expr]), "int", False)


def _first_mode(table: Table, col: Col) -> Col:
    """Most code reads only this, which needs no table of all the modes."""
    return table.over().of("first", col, order=tuple(sort_keys([_frequency(table, col), col], [False, True])))


def _modes(series: Table, dropna: bool) -> Any:
    found = series.dropna() if dropna else series
    count = _frequency(found, found.col)
    most = Col(found.rows.window("max", count.expr, found.partition_keys), "int", False)
    found = found.kept(a.compare("=", count, most)).drop_duplicates()
    return found.with_rows(found.rows.sort(sort_keys(found.cols))).renumbered()


def _paired(table: Table, x: Col, y: Col, name: str, method: str = "pearson") -> Col:
    if method == "spearman":
        x, y = (c.case([(c.not_null(other), own)], constant(None)) for own, other in ((x, y), (y, x)))
        x, y = table.but(cols=[x, y]).rank().cols
    elif method != "pearson":
        raise Unsupported("Only the correlations of Pearson and Spearman are supported.")
    return covariance(table.over(), x, y, normalised=name == "corr")


def _null_if_constant(col: Col, over: Over) -> Col:
    """A constant has no correlation, but an approximate variance cannot be proven to be exactly 0."""
    values = col.values()
    if values is None or sum(not pd.isna(each) for each in values) > 1:
        return col
    varies = a.compare("<", *(reduced(name, over, c.number(col)) for name in ("min", "max")))
    return c.case([(varies, col)], constant(None))


def _by_groups(frame: DataFrame, name: str, method: str = "pearson") -> DataFrame:
    """The matrix with one group for each of its rows, in the form whose cells share their moments."""
    if method == "spearman" and not any(each.nullable for each in frame.cols):
        frame = frame.rank()
    elif method != "pearson":
        raise Unsupported(
            "Of so many columns, only the correlations of Pearson, and without nulls those of Spearman, are supported."
        )
    count, given = len(frame.cols), [c.number(each) for each in frame.cols]
    one = frame.rows.group(())
    places, (place,) = combining.union(["column"], [(one, [literal(at)]) for at in range(count)])
    named = [(str(label), col.expr) for label, col in zip(frame.columns, given, strict=True)]
    rows, exprs, (place,) = combining.join(
        "inner", frame.rows, named, places, [("column", place)], lambda *_: TRUE
    )
    cases = (part for at, expr in enumerate(exprs[:-1]) for part in (literal(at), expr))
    own = define("row", Computed(call("map", place, *cases, exprs[-1])))
    groups = rows.group([place])
    label = c.mapped(Col(groups.key[0], "int", False), dict(enumerate(frame.columns)))
    function = "corr" if name == "corr" else "covar_samp"
    cells = [Col(groups.measure(function, call("pair", own, expr)), "float", True) for expr in exprs]
    return DataFrame(
        groups, [Level(frame.columns.name, replace(label, nullable=False, exact=True))], frame.columns, cells
    )


def _pairwise(name: str) -> Callable[..., Any]:
    def operation(self: Table, *args: Any, numeric_only: bool = False, **options: Any) -> Any:
        if isinstance(self, Series):
            other = self.column_from(args[0] if args else options.pop("other"))
            return Scalar(c.guarded(_paired, self, self.col, other, name, *args[1:], **options))
        frame = self.numeric(numeric_only)
        frame = frame.each(_null_if_constant, frame.over()) if name == "corr" else frame
        cols = frame.cols
        shown = sum(label in frame.columns for label in CONTEXT.get().result_labels)
        if len(cols) > MAX_PAIRED or shown > MAX_PAIRED_SHOWN:
            return _by_groups(frame, name, *args, **options)
        places = range(len(cols))
        records = [
            [
                c.guarded(_paired, frame, cols[min(i, j)], cols[max(i, j)], name, *args, **options)
                for j in places
            ]
            for i in places
        ]
        return of_cells(frame.columns, frame.columns, records)

    return operation


for _name in ("corr", "cov"):
    method(Table, names=_name)(_pairwise(_name))


@method(DataFrame)
def corrwith(self: DataFrame, other: Series, numeric_only: bool = False, method: str = "pearson") -> Any:
    frame, col = self.numeric(numeric_only), self.column_from(other)
    return Row(frame.columns, [c.guarded(_paired, frame, each, col, "corr", method) for each in frame.cols])
