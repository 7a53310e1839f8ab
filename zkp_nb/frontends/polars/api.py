"""Stands for the module `polars`."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import cache, partial
from typing import Any, Final

import polars as pl

from zkp_nb.formats.plan.expressions import Column, Unsupported
from zkp_nb.frontends.pandas import api as pandas
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import table as pandas_table
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.construction import for_any_data
from zkp_nb.frontends.pandas.scalars import Scalar, of_cells
from zkp_nb.frontends.pandas.times import as_read
from zkp_nb.frontends.polars import dtypes, frame, selectors, series
from zkp_nb.frontends.polars.functions import FUNCTIONS
from zkp_nb.frontends.polars.joining import concat as concat
from zkp_nb.frontends.polars.table import Table
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import Source, Symbolic, ignore, refusal


def stand_in(source: Source) -> Table:
    """The stand-in for a frame or a series that the code reads."""
    header, cols = source.header, {}
    is_series = isinstance(header, pl.Series)
    schema = {header.name: header.dtype} if is_series else header.collect_schema()
    for name, (label, dtype) in zip(source.names, schema.items(), strict=True):
        values, first = cache(partial(source.distinct, name)), cache(partial(source.first, name))
        col = Col(Column(name=name), nullable=name in source.nullable, values=values, exact=True, first=first)
        if dtype.is_integer() and c.is_general():
            # Unlike in pandas, a null does not turn integers into floats.
            numbers = for_any_data(replace(col, kind="int", nullable=False), Rows.scan(source))
            col = replace(col, whole_if=numbers.whole_if)
        cols[label] = as_read(dtypes.typed(col, dtype), source.kinds.get(name))
    return (series.Series if is_series else frame.DataFrame)(Rows.scan(source), cols)


def converted(data: Any, *, include_index: bool = False, **options: Any) -> Table:
    """The stand-in of any library as one of polars."""
    ignore(options, "rechunk" if c.is_general() else "rechunk nan_to_null")
    if isinstance(data, Table):
        return data.clone() if isinstance(data, series.Series) else frame.DataFrame(data.rows, data.cols)
    if not isinstance(data, pandas_table.Table):
        raise refusal(data, "The values are in no committed table.")
    data = data.reset_index() if include_index else data
    names = ("" if each is None else str(each) for each in data.columns)
    cols = (replace(each, dtype=None) for each in data.cols)
    return (frame.DataFrame if data.dimensions > 1 else series.Series)(
        data.rows, zip(names, cols, strict=True)
    )


def _data_frame(data: Any = None, schema: Any = None, *, orient: str | None = None) -> Any:
    if data is None or (isinstance(data, list) and not data):
        data = of_cells(None, [*(schema or ["none"])], [])[[*(schema or ())]]
    elif isinstance(data, list) and not any(isinstance(item, Table | pandas_table.Table) for item in data):
        data = _of_records(pandas.DataFrame(data), schema, orient, are_named=isinstance(data[0], Mapping))
    elif (
        isinstance(data, pandas_table.Table)
        and data.ndim == 2
        and c.is_general()
        and (data.container or not data.by_position)
    ):
        data = _of_records(data, schema, orient, are_named=not data.by_position)
    elif orient == "col" and isinstance(data, pandas_table.Table) and data.ndim == 2:
        raise Unsupported("A frame whose columns are rows of another table is not supported.")
    if orient == "row" and isinstance(data, list):
        raise Unsupported("A frame whose rows are columns of other tables is not supported.")
    if isinstance(data, Mapping) and all(
        isinstance(cell, Scalar | str | int | float | None) for cell in data.values()
    ):
        data = {name: [cell] for name, cell in data.items()}
    if isinstance(data, Mapping) and {*(schema or ())} == {*data}:
        data = {name: data[name] for name in schema}
    if isinstance(data, Mapping):
        data = pandas.DataFrame(
            {
                name: it.to_list().as_container(None) if isinstance(it, Table) else it
                for name, it in data.items()
            }
        )
    found: Any = (
        concat([converted(it).to_frame() for it in data], how="horizontal")
        if isinstance(data, list)
        else converted(data)
    )
    found = found.to_frame() if isinstance(found, series.Series) else found
    if schema is not None:
        found.columns = list(schema)
    elif isinstance(data, pandas_table.Table) and data.by_position:
        found.columns = [f"column_{at}" for at in range(found.width)]
    return found.cast(schema) if isinstance(schema, Mapping) else found


def _of_records(table: Any, schema: Any, orient: str | None, *, are_named: bool) -> Any:
    """The frame of pandas for a list of dictionaries, tuples or scalars, as polars reads the list."""
    if are_named:
        return table if schema is None else table[[*schema]]
    if orient != "row" and len(table.cols) > 1:
        raise Unsupported(
            "polars may take these lists for rows or for columns.", todo='Write `orient="row"`.'
        )
    return table.to_numpy()


def _series(name: Any = "", values: Any = None, dtype: Any = None) -> Any:
    name, values = (name, values) if isinstance(name, str) else (None, name)
    found: Any = _data_frame(values).to_series()
    found = found if name is None else found.rename(name)
    return found if dtype is None else found.cast(dtype)


class _SQLContext(Symbolic):
    def __init__(
        self, frames: Any = None, *, register_globals: bool = False, eager: bool = False, **named: Any
    ) -> None:
        self._tables = {**(frames or {}), **named}

    def register(self, name: str, frame: Any) -> _SQLContext:
        return self.register_many({name: frame})

    def register_many(self, frames: Any = None, **named: Any) -> _SQLContext:
        self._tables |= {**(frames or {}), **named}
        return self

    def execute(self, query: str, *, eager: bool | None = None) -> frame.DataFrame:
        from zkp_nb.frontends.sql.running import run

        return frame.DataFrame(*run(query, self._tables, "polars"))


_MEMBERS: Final[dict[str, Any]] = {
    **FUNCTIONS,
    **{
        name: each
        for name, each in vars(pl).items()
        if isinstance(each, type) and issubclass(each, pl.DataType)
    },
    **dict.fromkeys(
        ("DataFrame", "LazyFrame", "from_numpy", "from_dict", "from_dicts", "from_records"), _data_frame
    ),
    **dict.fromkeys(("from_pandas", "from_arrow"), converted),
    "Series": _series,
    "concat": concat,
    "collect_all": lambda frames: [lazy.collect() for lazy in frames],
    "selectors": selectors,
    "SQLContext": _SQLContext,
    "sql": lambda query, eager=False: _SQLContext().execute(query),
}
__all__ = [*_MEMBERS]


def __getattr__(name: str) -> Any:
    if name not in _MEMBERS:
        raise AttributeError(name)
    return _MEMBERS[name]
