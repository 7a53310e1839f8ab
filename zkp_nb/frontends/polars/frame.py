"""The stand-in for a DataFrame and for a LazyFrame."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Any, Self

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.overflow import with_type
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.polars import dtypes, grouping, joining, nans, reshaping
from zkp_nb.frontends.polars.expressions import Expr, condition, flattened, operand, selection
from zkp_nb.frontends.polars.functions import FUNCTIONS
from zkp_nb.frontends.polars.series import Series
from zkp_nb.frontends.polars.table import Table
from zkp_nb.frontends.polars.values import in_python
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import Unknown, ignore

_NUMERIC_ONLY = ("sum", "mean", "median", "std", "var", "quantile")
_OF_EACH_COLUMN = (*_NUMERIC_ONLY, "min", "max", "count", "null_count", "shift", "fill_nan")


class DataFrame(Table):
    """Named columns."""

    join = joining.join
    join_asof = joining.join_asof
    join_where = joining.join_where
    unpivot = reshaping.unpivot
    explode = reshaping.explode
    unnest = reshaping.unnest
    pivot = reshaping.pivot
    transpose = reshaping.transpose
    partition_by = reshaping.partition_by
    to_dummies = reshaping.to_dummies
    group_by = grouping.group_by
    group_by_dynamic = grouping.group_by_dynamic

    def __getattr__(self, name: str) -> Any:
        if name in _OF_EACH_COLUMN:
            return partial(self._of_each_column, name)
        if name.endswith("_horizontal") and name in FUNCTIONS:
            return lambda **options: self.select(
                **{name.partition("_")[0]: FUNCTIONS[name]("*", **options)}
            ).to_series()
        return super().__getattr__(name)

    def _of_each_column(self, method: str, *args: Any, **options: Any) -> Self:
        skipped = {
            name for name, col in self.cols.items() if method in _NUMERIC_ONLY and col.kind == "string"
        }
        exprs = (
            operand(None).alias(name)
            if name in skipped
            else getattr(selection(name), method)(*args, **options)
            for name in self.cols
        )
        return self.select(exprs)

    def lazy(self) -> Self:
        return self.clone()

    def collect(self, **options: Any) -> Self:
        ignore(options, "engine streaming optimizations no_optimization background")
        return self.clone()

    cache = collect

    def set_sorted(self, *_: Any, **options: Any) -> Self:
        ignore(options, "descending nulls_last")
        return self.clone()

    def sql(self, query: str, *, table_name: str = "self") -> Any:
        from zkp_nb.frontends.sql.running import run

        return type(self)(*run(query, {table_name: self}, "polars"))

    # -- columns --------------------------------------------------------------------------------------

    @property
    def columns(self) -> list[str]:
        return list(self.cols)

    @columns.setter
    def columns(self, names: list[str]) -> None:
        self.cols = dict(zip(names, self.cols.values(), strict=True))

    @property
    def dtypes(self) -> list[Any]:
        return [*map(dtypes.shown_dtype, self.cols.values())]

    @property
    def schema(self) -> _Schema:
        return _Schema(zip(self.cols, self.dtypes, strict=True))

    def collect_schema(self) -> _Schema:
        return self.schema

    @property
    def width(self) -> int:
        return len(self.cols)

    @property
    def height(self) -> Any:
        return self.as_argument_of("len")

    @property
    def shape(self) -> tuple[Any, int]:
        return self.height, self.width

    def as_argument_of(self, builtin: str, *args: Any, **options: Any) -> Any:
        return (
            self.as_pandas().as_argument_of(builtin) if builtin == "len" else super().as_argument_of(builtin)
        )

    def __contains__(self, name: str) -> bool:
        return name in self.cols

    def names(self, *selectors: Any) -> list[str]:
        """The columns that some names and selectors pick; all for None."""
        is_all = len(selectors) == 1 and selectors[0] is None
        values = [] if is_all else self.values(*selectors)
        if c.is_general() and any(value.col.expr != self.cols[value.name].expr for value in values):
            raise Unsupported(
                "Here a method takes no expression, and no selector that tells integers from floats.",
                todo="Name the columns, or use `cs.numeric()`.",
            )
        return self.columns if is_all else [value.name for value in values]

    def select(self, *inputs: Any, **named: Any) -> Self:
        values = self.values(*inputs, **named)
        columns = [each for each in values if each.single is None]
        if not columns and any(each.aggregated or c.is_general() for each in values):
            return self.made(self.rows.group(()), {each.name: each.single for each in values if each.single})
        shapes = {(each.mask, each.order) for each in columns}
        if len(shapes) != 1:
            return self.made(self.rows, {each.name: each.in_rows() for each in values})
        mask, order = shapes.pop()
        rows = self.rows if mask is None else self.rows.filter(mask)
        return self.made(
            rows if order is None else Rows(rows.members, order), {each.name: each.col for each in values}
        )

    def with_columns(self, *inputs: Any, **named: Any) -> Self:
        if reason := next((each.reason for each in flattened(inputs) if isinstance(each, Unknown)), None):
            raise Unsupported(reason)
        return self.made(
            self.rows, self.cols | {each.name: each.in_rows() for each in self.values(*inputs, **named)}
        )

    select_seq, with_columns_seq = select, with_columns

    def with_row_index(self, name: str = "index", offset: int = 0) -> Self:
        frame = self.select(FUNCTIONS["int_range"](offset, ...).alias(name), *map(self.get_column, self.cols))
        frame.cols[name] = with_type(frame.cols[name], "uint32")
        return frame

    def drop(self, *columns: Any, strict: bool = True) -> Self:
        names = flattened(columns)
        if all(isinstance(name, str) and name in self.cols for name in names):
            return self.made(self.rows, {name: col for name, col in self.cols.items() if name not in names})
        return self.select(selection("*").exclude(*columns))

    def drop_in_place(self, name: str) -> Series:
        found = self.get_column(name)
        self.cols = {label: col for label, col in self.cols.items() if label != name}
        return found

    def insert_column(self, index: int, column: Any) -> Self:
        (value,), pairs = self.values(column), list(self.cols.items())
        pairs.insert(index, (value.name, value.in_rows()))
        self.cols = dict(pairs)
        return self

    def rename(self, mapping: Mapping[str, str] | Callable[[str], str], *, strict: bool = True) -> Self:
        names = (
            mapping.get(name, name) if isinstance(mapping, Mapping) else mapping(name) for name in self.cols
        )
        return self.made(self.rows, zip(names, self.cols.values(), strict=True))

    def cast(self, dtypes: Any, *, strict: bool = True) -> Self:
        pairs = dtypes.items() if isinstance(dtypes, Mapping) else [("*", dtypes)]
        return self.with_columns(
            [selection(it).cast(dtype, strict=strict) for key, dtype in pairs for it in self.names(key)]
        )

    def fill_null(self, value: Any = None, strategy: str | None = None, limit: int | None = None) -> Self:
        """A constant fills only the columns of its own kind."""
        kind = c.constant(value).kind if isinstance(value, str | int | float) else None
        kinds = ("int", "float") if kind in ("int", "float") else (kind,)
        names = [name for name, col in self.cols.items() if kind is None or col.kind in kinds]
        return self.with_columns([selection(name).fill_null(value, strategy, limit) for name in names])

    def get_column(self, name: str) -> Series:
        return Series(self.rows, {name: self.cols[name]})

    def get_columns(self) -> list[Series]:
        return [*map(self.get_column, self.cols)]

    def to_series(self, index: int = 0) -> Series:
        return self.get_column(self.columns[index])

    def item(self, row: int | None = None, column: int | str | None = None) -> Any:
        name = column if isinstance(column, str) else self.columns[column or 0]
        if self.is_one_row or not (self.rows.key or c.is_general()):
            return Scalar(in_python(self.cols[name]))
        return self.get_column(name).item(row)

    def row(self, index: int, *, named: bool = False) -> dict[str, Scalar] | tuple[Scalar, ...]:
        cells = {name: self.item(index, name) for name in self.cols}
        return cells if named else tuple(cells.values())

    def to_dict(self, *, as_series: bool = True) -> dict[str, Any]:
        return {series.name: series if as_series else series.to_list() for series in self.get_columns()}

    def __iter__(self) -> Iterator[Series]:
        return iter(self.get_columns())

    iter_columns = get_columns

    def __getitem__(self, key: Any) -> Any:
        match key:
            case str():
                return self.get_column(key)
            case slice():
                return self.sliced(key)
            case int():
                return self.slice(key, 1)
            case tuple([rows, int() | str() as column]) if not isinstance(rows, str):
                return self.get_column(self.columns[column] if isinstance(column, int) else column)[rows]
            case tuple([slice() as rows, slice() as columns]):
                return self[rows].select(self.columns[columns])
            case tuple([slice() as rows, columns]):
                return self[rows][columns]
        if not isinstance(key, Expr) and not all(isinstance(each, str) for each in key):
            raise Unsupported("Selecting rows by their numbers is not supported.")
        return self.select(key)

    def __setitem__(self, key: Any, value: Any) -> None:
        match key:
            case tuple([int() as row, int() | str() as column]) if row >= 0:
                name = self.columns[column] if isinstance(column, int) else column
            case _:
                raise Unsupported("Only one cell can be assigned, by the number of its row and its column.")
        is_row = c.computed("=", "bool", Col(self.rows.position(), "int", nullable=False), row)
        old = self.cols[name]
        new = c.case([(is_row, c.constant(value))], old)
        self.cols = self.cols | {name: replace(new, dtype=old.dtype, masked=old.masked)}

    def hstack(self, columns: Any) -> Self:
        return self.with_columns(columns.get_columns() if isinstance(columns, DataFrame) else columns)

    def vstack(self, other: DataFrame) -> Any:
        return joining.concat([self, other])

    # -- rows -----------------------------------------------------------------------------------------

    def remove(self, *predicates: Any, **constraints: Any) -> Self:
        test = c.filled(condition(self.scope, predicates, constraints), c.constant(False))
        return self.with_rows(self.rows.filter(c.negated(test).expr))

    def drop_nulls(self, subset: Any = None) -> Self:
        names = self.names(subset)
        found = self.with_rows(
            self.rows.filter(c.logic("and", (c.not_null(self.cols[it]) for it in names)).expr)
        )
        return self.made(
            found.rows, found.cols | {name: replace(found.cols[name], nullable=False) for name in names}
        )

    def drop_nans(self, subset: Any = None) -> Self:
        names = [name for name in self.names(subset) if self.cols[name].kind == "float"]
        if not c.is_general():
            return self.drop_nulls(names)
        has_nan = c.logic("or", (c.filled(nans.is_nan(self.cols[name]), c.constant(False)) for name in names))
        kept = self.with_rows(self.rows.filter(c.negated(has_nan).expr))
        return self.made(kept.rows, kept.cols | {name: nans.as_null(kept.cols[name]) for name in names})

    def sort(
        self,
        by: Any,
        *more_by: Any,
        descending: Any = False,
        nulls_last: Any = False,
        maintain_order: bool = False,
        multithreaded: bool = True,
    ) -> Self:
        return self.sorted_by([by, *more_by], descending, nulls_last, stable=maintain_order)

    def top_k(self, k: int, *, by: Any, reverse: Any = False) -> Self:
        descending = [not each for each in reverse] if isinstance(reverse, list | tuple) else not reverse
        return self.sorted_by([by], descending, nulls_last=True).head(k)

    def bottom_k(self, k: int, *, by: Any, reverse: Any = False) -> Self:
        return self.sorted_by([by], reverse, nulls_last=True).head(k)

    def first(self) -> Self:
        return self.head(1)

    def last(self) -> Self:
        return self.tail(1)

    def _copies(self, names: list[str]) -> Col:
        return Col(
            self.rows.window("count", None, [self.cols[name].expr for name in names]), "int", nullable=False
        )

    def is_duplicated(self) -> Series:
        return Series(self.rows, {"": c.computed(">", "bool", self._copies(self.columns), 1)})

    def is_unique(self) -> Series:
        return Series(self.rows, {"": c.computed("=", "bool", self._copies(self.columns), 1)})

    def unique(self, subset: Any = None, *, keep: str = "any", maintain_order: bool = False) -> Any:
        names = self.names(subset)
        keys = [self.cols[name].expr for name in names]
        if keep == "none":
            rows = self.rows.filter(c.computed("=", "bool", self._copies(names), 1).expr)
        elif {*names} == {*self.cols} and keep != "last":
            return self.group_by(self.columns, maintain_order=maintain_order).agg()
        else:
            rows = (
                self.rows.reverse().distinct(keys).reverse() if keep == "last" else self.rows.distinct(keys)
            )
        return self.with_rows(rows if maintain_order else Rows(rows.members))

    def n_unique(self, subset: Any = None) -> Any:
        return self.select(self.names(subset)).unique().height


class _Schema(dict[str, Any]):
    def names(self) -> list[str]:
        return list(self)

    def dtypes(self) -> list[Any]:
        return list(self.values())
