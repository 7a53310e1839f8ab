"""Runs a query on stand-ins, so that SQL and dataframe code compose into one plan."""

from __future__ import annotations

import re
import typing
from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import date, datetime
from decimal import Decimal
from functools import partial
from itertools import pairwise
from typing import Any, Final

import polars as pl
from sqlglot import Dialect, TokenType
from sqlglot.errors import SqlglotError

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expression_text import to_sql
from zkp_nb.formats.plan.expressions import Column, Literal, Unsupported
from zkp_nb.formats.plan.tie_breaks import ANY_ORDER, with_tie_breaks
from zkp_nb.frontends.building import copies
from zkp_nb.frontends.pandas.cols import Col, Kind, categories, note_type_use
from zkp_nb.frontends.polars.api import converted
from zkp_nb.frontends.polars.table import Table
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.sql import translated
from zkp_nb.frontends.sql.assumptions import (
    exactly_typed_columns,
    type_conditions,
    with_conditions,
    with_domains,
    with_plain_spaces,
    with_time_dialect,
)
from zkp_nb.frontends.sql.categories import Orders, with_category_order
from zkp_nb.frontends.sql.syntax import folded, table_names
from zkp_nb.frontends.symbolic import CONTEXT, literal, refusal

_KINDS: Final[dict[Kind, str]] = {
    "int": "int",
    "float": "float64",
    "string": "text",
    "bool": "bool",
    "time": "timestamp",
}
_OF_VALUES: Final = (
    (bool, "bool"),
    (str, "text"),
    (Decimal, "decimal"),
    (datetime, "timestamp"),
    (date, "date"),
)
_COLUMN_KINDS: Final[dict[str, Kind]] = {
    "decimal": "float",
    "date": "time",
    **{sql: own for own, sql in _KINDS.items()},
}


def run(
    query: Any, tables: Mapping[str, Any], engine: typing.Literal["duckdb", "polars", "zkp"]
) -> tuple[Rows, dict[str, Col]]:
    """The rows and columns of a query's result.

    Args:
        tables: stand-ins by their names in the query. Others are found among the variables.
        engine: what runs the query; `zkp` is `zkp.sql`.
    """
    if not isinstance(query, str):
        raise refusal(query, "The text of the query is not known.")
    given = {folded(name): each for name, each in tables.items()}
    found = {
        name: given[folded(name)] if folded(name) in given else CONTEXT.get().variable(name)
        for name in table_names(query)
    }
    frames = {name: converted(table) for name, table in found.items()}
    schemas = {name: [*each.cols] for name, each in frames.items()}
    kinds = {name: {label: _kind(col) for label, col in each.cols.items()} for name, each in frames.items()}
    nullable = any(col.nullable for each in frames.values() for col in each.cols.values())
    in_duckdb = engine == "duckdb"
    translate = partial(
        translated,
        query,
        schemas,
        polars=engine == "polars",
        durations=not in_duckdb,
        nulls_largest=nullable and not in_duckdb,
    )
    plan, outputs = translate(kinds)
    columns = {name: _ordered(found[name], frame, in_duckdb=in_duckdb) for name, frame in frames.items()}
    orders = {
        name: orders_of({label: col.categories or () for label, col in cols.items()})
        for name, cols in columns.items()
    }
    if (ranked := with_category_order(plan, schemas, orders, compares_constants=not in_duckdb)) != plan:
        plan = ranked
        for col in (col for cols in columns.values() for col in cols.values()):
            categories(col)  # notes that constants come from the data
    if CONTEXT.get().is_general:
        if engine != "zkp":
            is_lenient = re.search(r"(?i)\btry_", query) and not re.search(
                r"(?i)::|\b(cast|strptime)\b", query
            )
            plan = with_time_dialect(plan, query, "duckdb" if in_duckdb else "polars")
            plan = with_domains(plan, parsers_raise=not is_lenient)
        plan = with_tie_breaks(with_plain_spaces(plan), schemas)
        for table, name in exactly_typed_columns(lambda other: translate(other)[0], kinds):
            note_type_use(frames[table].cols[name], is_exact=True)
        plan = with_conditions(plan, type_conditions(lambda other: translate(other)[0], kinds), schemas)
    named = plan.columns if isinstance(plan, op.Project) else copies(op.names_of(plan, schemas))
    plan, order = plan.input if isinstance(plan, op.Project) else plan, tuple[op.SortKey, ...]()
    if isinstance(plan, op.Sort):
        order = tuple(each for each in plan.keys if not isinstance(each.expr, Literal))
        plan = plan if plan.limit or plan.offset else plan.input
    number = op.Measure(name=CONTEXT.get().fresh("row"), function="row_number", order=order or ANY_ORDER)
    base = deferred.Base(
        op.Window(input=_substituted(plan, frames), measures=(number,)),
        (*op.names_of(plan, schemas), number.name),
        (Column(name=number.name),),
    )
    whole_if = (
        *{test: None for frame in frames.values() for col in frame.cols.values() for test in col.whole_if},
    )
    cols = (
        Col(it.expr, _COLUMN_KINDS.get(kind, "object"), whole_if=whole_if * (kind == "int"))
        for it, kind in zip(named, outputs, strict=True)
    )
    return Rows(deferred.RowSet(base), order), dict(zip((each.name for each in named), cols, strict=True))


def orders_of(labels: Mapping[str, Sequence[Any]]) -> Orders:
    """The orders of columns with these categories, unless they are those of the values."""
    orders = {}
    for name, listed in labels.items():
        with suppress(TypeError, Unsupported):  # Such labels cannot be committed either.
            if [*listed] != sorted(listed):
                orders[name] = tuple(map(literal, listed))
    return orders


def _ordered(table: Any, frame: Table, *, in_duckdb: bool) -> dict[str, Col]:
    """The columns of categories that are not known to be unordered. DuckDB orders all of them."""
    originals = table.cols.values() if isinstance(table, Table) else table.cols
    pairs = zip(frame.cols, originals, strict=True)
    return {
        name: col
        for name, col in pairs
        if col.categories and (in_duckdb or getattr(col.dtype, "ordered", True))
    }


def _kind(col: Col) -> str:
    if isinstance(col.dtype, pl.Date | pl.Decimal):
        return "date" if col.kind == "time" else "decimal"
    if col.kind == "object":
        return next((kind for cls, kind in _OF_VALUES if isinstance(col.first(), cls)), "")
    return _KINDS.get(col.kind, "")


def _substituted(plan: op.Plan, frames: Mapping[str, Table]) -> op.Plan:
    """The plan with that of each frame in place of its scan."""
    inputs = [_substituted(each, frames) for each in op.inputs_of(plan)]
    match plan:
        case op.Scan():
            frame = frames[plan.table]
            columns = tuple(op.Named(name=name, expr=expr) for name, expr in frame.for_plan())
            source, names = deferred.build(frame.rows.members, [each.expr for each in columns])
            if isinstance(source, op.Scan) and columns == copies(names[:-1]):
                return op.Scan(table=source.table)
            return op.Project(input=source, columns=columns)
        case op.Join():
            return plan.model_copy(update={"left": inputs[0], "right": inputs[1]})
        case op.Union():
            return op.Union(inputs=tuple(inputs))
    return plan.model_copy(update={"input": inputs[0]})


def with_parameters(query: str, values: Any) -> str:
    """The query with the values of a list in place of `?` and `$1`, or those of a dictionary in place of `$name`."""
    if not values:
        return query
    try:
        tokens = Dialect.get_or_raise("duckdb").tokenize(query)
    except SqlglotError:
        raise Unsupported("The query has a syntax error.") from None
    places: list[tuple[int, int, Any]] = []
    for token, after in pairwise([*tokens, tokens[-1]]):
        if token.token_type == TokenType.PLACEHOLDER:
            places.append((token.start, token.end, values[len(places)]))
        elif token.token_type == TokenType.PARAMETER:
            places.append(
                (token.start, after.end, values[int(after.text) - 1 if after.text.isdigit() else after.text])
            )
    for start, end, value in reversed(places):
        query = (
            f"{query[:start]}({to_sql(literal(CONTEXT.get().constant(value)), {}).text}){query[end + 1 :]}"
        )
    return query
