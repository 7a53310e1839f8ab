"""Stands for the module `pandas`."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial, wraps
from typing import Any

import pandas as pd
from pandas import (
    NA,
    BooleanDtype,
    CategoricalDtype,
    DateOffset,
    Float64Dtype,
    IndexSlice,
    Int32Dtype,
    Int64Dtype,
    Interval,
    IntervalIndex,
    NamedAgg,
    NaT,
    Period,
    StringDtype,
    Timedelta,
    Timestamp,
    bdate_range,
)

from zkp_nb.frontends.numpy.arrays import as_array
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import conversions, multi_index, times
from zkp_nb.frontends.pandas import frame as frames
from zkp_nb.frontends.pandas.construction import Constructor, data_frame, from_dict, from_records, series
from zkp_nb.frontends.pandas.construction import stand_in as stand_in
from zkp_nb.frontends.pandas.frequencies import Grouper
from zkp_nb.frontends.pandas.index import Index as _Index
from zkp_nb.frontends.pandas.merging import concat, merge, table_of
from zkp_nb.frontends.pandas.nearest import merge_asof
from zkp_nb.frontends.pandas.resampling import date_range
from zkp_nb.frontends.pandas.reshaping import crosstab, get_dummies, melt, pivot, pivot_table
from zkp_nb.frontends.pandas.values import Values
from zkp_nb.frontends.python import column_expressions
from zkp_nb.frontends.symbolic import Symbolic

__all__ = [
    "NA",
    "BooleanDtype",
    "Categorical",
    "CategoricalDtype",
    "CategoricalIndex",
    "DataFrame",
    "DateOffset",
    "DatetimeIndex",
    "Float64Dtype",
    "Grouper",
    "Index",
    "IndexSlice",
    "Int32Dtype",
    "Int64Dtype",
    "Interval",
    "IntervalIndex",
    "MultiIndex",
    "NaT",
    "NamedAgg",
    "Period",
    "PeriodIndex",
    "Series",
    "StringDtype",
    "Timedelta",
    "Timestamp",
    "api",
    "bdate_range",
    "col",
    "concat",
    "crosstab",
    "cut",
    "date_range",
    "factorize",
    "get_dummies",
    "isna",
    "isnull",
    "melt",
    "merge",
    "merge_asof",
    "notna",
    "notnull",
    "offsets",
    "pivot",
    "pivot_table",
    "qcut",
    "to_datetime",
    "to_numeric",
    "to_timedelta",
    "tseries",
    "unique",
    "value_counts",
]  # fmt: skip


class _Names:
    """A submodule."""

    def __init__(self, **members: Any) -> None:
        vars(self).update(members)


def _of_dtype(name: str) -> Callable[[Any], Any]:
    def test(value: Any) -> Any:
        real = getattr(pd.api.types, name)
        if not isinstance(value, Symbolic):
            return real(value)
        c.note_type_use(value.col, is_exact=real("int64") != real("float64"))
        return real(value.dtype)

    return test


_tests = {
    name: _of_dtype(name) for name in dir(pd.api.types) if name.startswith("is_") and name.endswith("_dtype")
}
api = _Names(types=_Names(CategoricalDtype=CategoricalDtype, **_tests))
offsets = _Names(
    **{
        name: getattr(pd.offsets, name)
        for name in ("DateOffset", "Day", "Hour", "MonthBegin", "MonthEnd", "Week")
    }
)
tseries = _Names(offsets=offsets)
DataFrame = Constructor(data_frame, pd.DataFrame, from_dict=from_dict, from_records=from_records)
MultiIndex = Constructor(
    pd.MultiIndex,
    pd.MultiIndex,
    **{
        name: getattr(multi_index, name)
        for name in ("from_arrays", "from_frame", "from_product", "from_tuples")
    },
)
Series = Constructor(series, pd.Series)


def _of_cells(real: Any, function: Callable[..., c.Col]) -> Callable[..., Any]:
    """A function of each cell. On constants it is the real one."""

    @wraps(real, updated=())
    def called(value: Any, *args: Any, **options: Any) -> Any:
        if not isinstance(value, Symbolic):
            return real(value, *args, **options)
        return value.each(function, *args, **options)

    return called


col = column_expressions.col
isna = isnull = _of_cells(pd.isna, c.is_null)
notna = notnull = _of_cells(pd.notna, c.not_null)
to_numeric = _of_cells(pd.to_numeric, conversions.to_numeric)
to_timedelta = _of_cells(pd.to_timedelta, times.to_timedelta)
_to_datetime = _of_cells(pd.to_datetime, times.to_datetime)


def to_datetime(arg: Any, *args: Any, **options: Any) -> Any:
    """Also assembles times from the columns `year`, `month`, `day` and so on."""
    arg = DataFrame(arg) if isinstance(arg, dict) else arg
    if not isinstance(arg, frames.DataFrame):
        return _to_datetime(arg, *args, **options)
    parts = {str(label).lower().removesuffix("s"): each for label, each in arg.items()}
    found = arg.series(
        None, c.computed("make_date", "time", *(parts.pop(it).col for it in ("year", "month", "day")))
    )
    return sum((to_timedelta(each, unit) for unit, each in parts.items()), found)


def _binning(
    function: Callable[..., c.Col], x: Values, *args: Any, retbins: bool = False, **options: Any
) -> Any:
    found = x.each(partial(function, table_of(x).over), *args, **options)
    return (found, Symbolic()) if retbins else found


cut, qcut = partial(_binning, conversions.cut), partial(_binning, conversions.qcut)


def _as_index(real: Any, function: Callable[..., c.Col]) -> Callable[..., Any]:
    def called(data: Any, *args: Any, name: Any = None, **options: Any) -> Any:
        if not isinstance(data, Symbolic):
            return real(data, *args, **options, **({} if name is None else {"name": name}))
        found = table_of(data).as_type(_Index).each(function, *args, **options)
        return found if name is None else found.called(name)

    return called


Index = _as_index(pd.Index, lambda col: col)
DatetimeIndex = _as_index(pd.DatetimeIndex, times.to_datetime)
PeriodIndex = _as_index(pd.PeriodIndex, lambda col, freq: times.to_period(times.to_datetime(col), freq))
CategoricalIndex = _as_index(pd.CategoricalIndex, conversions.categorical)
Categorical = _as_index(pd.Categorical, conversions.categorical)


def unique(values: Any) -> Any:
    """The distinct values."""
    return values.unique()


def value_counts(values: Any, **options: Any) -> Any:
    """How often each value occurs."""
    return values.value_counts(**options)


def factorize(values: Any, sort: bool = False) -> tuple[Any, Any]:
    """The number of each value, and the values."""
    found: tuple[Any, Any] = table_of(values).factorize(sort)
    return as_array(found[0]), found[1]
