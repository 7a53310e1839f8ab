"""The result of a query: DuckDB decides its values, as for a plan, and polars its names, types and row order.

Both run the query. The frame of polars is the result where it has DuckDB's rows, or where only polars knows the query.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress
from typing import Final

import polars as pl
from sqlglot import exp

from zkp_nb.errors import OutOfMemory, StatementError
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.text import describe
from zkp_nb.frontends.sql import database, memory, translated
from zkp_nb.frontends.sql.categories import Orders, with_category_order
from zkp_nb.frontends.sql.syntax import folded
from zkp_nb.notebook.sql import overflow, scopes

_FAILURES: Final = (pl.exceptions.PolarsError, pl.exceptions.PanicException)
_KINDS: Final[dict[object, str]] = {
    pl.Boolean: "bool", pl.Date: "date", pl.Datetime: "timestamp", pl.Decimal: "decimal",
    **dict.fromkeys((pl.Float32, pl.Float64), "float64"), **dict.fromkeys((pl.String, pl.Categorical, pl.Enum), "text"),
}  # fmt: skip
_DIGITS: Final[dict[object, int]] = {pl.Float32: 6, pl.Float64: 12}
"""The digits in which floats agree, whatever the order of a sum."""


def result_of(
    text: str, query: exp.Query, tables: Mapping[str, pl.DataFrame], orders: Mapping[str, Orders]
) -> pl.DataFrame:
    """The result of a query, given as its text and its syntax tree.

    Raises:
        PolarsError: neither engine can run it.
        StatementError: its meaning is not clear, or as `overflow.execute`.
        OutOfMemory: a join or the result does not fit in memory.
    """
    names = {folded(name.name) for name in query.find_all(exp.Identifier)}
    named = [column for frame in tables.values() for column in frame if folded(column.name) in names]
    stored = {column.name: column.dtype for frame in tables.values() for column in frame}
    own = None
    failure: pl.exceptions.PolarsError = pl.exceptions.ComputeError()
    # The table functions of polars read files.
    if all(isinstance(table.this, exp.Identifier) for table in query.find_all(exp.Table)):
        streaming = memory.needs_streaming(query, tables)
        try:
            own = overflow.execute(scopes.without_shadowing(text, query), tables, streaming=streaming)
        except _FAILURES as error:
            failure = error if isinstance(error, pl.exceptions.PolarsError) else failure
    ranked = _with_ranks(text, tables, orders, nulls_largest=own is not None)
    expected = None
    if own is None or ranked or not _is_of_polars(query, tables, named):
        with suppress(*([] if own is None else [OutOfMemory])):
            expected = _in_duckdb(
                ranked or text, query, named, tables, nulls_largest=own is not None and not ranked
            )
    if expected is None:
        if own is None:
            raise failure
        _check_excluded(query, stored)
        return own
    if own is None or not _has_same_columns(own, expected, names | {*map(folded, stored)}):
        return pl.DataFrame([_typed(column, stored.get(column.name)) for column in expected])
    pairs = zip(expected, own.schema.items(), strict=True)
    expected = pl.DataFrame(
        [_typed(_as_duration(column, dtype), dtype).alias(name) for column, (name, dtype) in pairs]
    )
    return own if _has_same_rows(own, expected, query) else expected


def _with_ranks(
    text: str, tables: Mapping[str, pl.DataFrame], orders: Mapping[str, Orders], *, nulls_largest: bool
) -> str:
    """The text of the query's plan if that orders categories, else "". DuckDB compares them with strings as strings."""
    if not any(orders.values()):
        return ""
    schemas = {name: frame.columns for name, frame in tables.items()}
    kinds = {
        name: {it.name: "int" if it.dtype.is_integer() else _KINDS.get(type(it.dtype), "") for it in frame}
        for name, frame in tables.items()
    }
    try:
        plan = translated(text, schemas, kinds, nulls_largest=nulls_largest)[0]
    except Unsupported:
        return ""
    ranked = with_category_order(plan, schemas, orders)
    return "" if ranked == plan else describe(ranked, {name: name for name in tables})


def _is_of_polars(query: exp.Query, tables: Mapping[str, pl.DataFrame], named: list[pl.Series]) -> bool:
    """Whether the query has a meaning in the dialect of polars that DuckDB lacks. No plan has that of DuckDB then."""
    categories = {column.name for column in named if column.dtype == pl.Enum}

    def differs(node: exp.Expr) -> bool:
        match node:
            case exp.LT() | exp.LTE() | exp.GT() | exp.GTE() | exp.Between():
                return any(column.name in categories for column in node.find_all(exp.Column))
            case exp.Extract():
                return bool(re.match("(?i)milli?sec|microsec", node.name))
            case exp.TimeToStr():
                return "%f" in node.text("format")
        return isinstance(node, exp.Anonymous) and folded(node.name) == "array_unique"

    read = [column for frame in tables.values() for column in frame] if query.is_star else named
    in_nanoseconds = (column for column in read if getattr(column.dtype, "time_unit", None) == "ns")
    return any(map(differs, query.walk())) or any(
        (column.to_physical() % 1000 != 0).any() for column in in_nanoseconds
    )


def _in_duckdb(
    text: str,
    query: exp.Query,
    named: list[pl.Series],
    tables: Mapping[str, pl.DataFrame],
    *,
    nulls_largest: bool,
) -> pl.DataFrame | None:
    """DuckDB's result in the zone of the query's columns. It has one zone for a query, and a plan one for a column."""
    zones = sorted({zone for column in named if (zone := getattr(column.dtype, "time_zone", None))}) or [
        "UTC"
    ]
    first, *others = (database.execute(text, tables, zone, nulls_largest=nulls_largest) for zone in zones)
    for other in others:
        if (
            first is not None
            and other is not None
            and not _has_same_rows(other.cast(first.schema), first, query)
        ):
            raise StatementError(
                "The query's result depends on a time zone, and its columns have different ones.",
                todo="Convert them to one zone first.",
            )
    return first


def _check_excluded(query: exp.Query, columns: Mapping[str, object]) -> None:
    """polars ignores a name in EXCLUDE that is misspelt or in another case, so that the column would stay."""
    known = {*columns, *(alias.alias for alias in query.find_all(exp.Alias))}
    known |= {column.name for alias in query.find_all(exp.TableAlias) for column in alias.columns}
    for star in query.find_all(exp.Star):
        for column in star.args.get("except_") or ():
            if column.name not in known:
                raise pl.exceptions.ColumnNotFoundError(f'"{column.name}"')


def _has_same_columns(own: pl.DataFrame, expected: pl.DataFrame, written: set[str]) -> bool:
    """Whether columns correspond by position. The engines name expressions and repeated columns differently."""
    pairs = zip(own.columns, expected.columns, strict=False)
    return own.width == expected.width and all(a == b or folded(b) not in written for a, b in pairs)


def _as_duration(column: pl.Series, dtype: pl.DataType) -> pl.Series:
    """The difference of dates, which DuckDB counts in days."""
    if dtype == pl.Duration and column.dtype.is_numeric():
        return (column * 86_400_000_000).cast(pl.Duration("us"))
    return column


def _family(dtype: pl.DataType) -> object:
    kind = _KINDS.get(type(dtype))
    return "number" if dtype.is_numeric() else "timestamp" if kind == "date" else kind or type(dtype)


def _typed(column: pl.Series, dtype: pl.DataType | None) -> pl.Series:
    """The column in a similar type, if that changes no value."""
    if dtype is None or dtype == column.dtype:
        return column
    with suppress(*_FAILURES):
        if column.null_count() == len(column):
            return pl.Series(column.name, [None] * len(column), dtype)
        if _family(dtype) != _family(column.dtype):
            return column
        if column.dtype.is_float() and not dtype.is_float() and (column.abs() >= 2**53).any():
            return column  # Its last digits are not those of an integer.
        cast = column.cast(dtype)
        if (dtype == pl.Float64 and column.dtype == pl.Decimal) or cast.cast(column.dtype).equals(column):
            return cast
    return column


def _has_same_rows(own: pl.DataFrame, expected: pl.DataFrame, query: exp.Query) -> bool:
    """Whether the frames are equal, apart from the last digits of floats, and from a row order that is left open."""

    def hashes(frame: pl.DataFrame) -> pl.Series:
        columns = []
        for column, ours, theirs in zip(frame, own.dtypes, expected.dtypes, strict=True):
            if theirs.is_float() and ours.is_numeric():
                column = column.cast(pl.Float64).fill_nan(None)
            digits = _DIGITS.get(type(ours)) if column.dtype.is_float() else None
            columns.append(column.round_sig_figs(digits) if digits else column)
        found = pl.DataFrame(columns).hash_rows()
        return found if any(part.args.get("order") for part in query.find_all(exp.Query)) else found.sort()

    with suppress(*_FAILURES):
        return own.height == expected.height and hashes(own).equals(hashes(expected))
    return False
