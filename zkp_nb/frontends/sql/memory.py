"""Refuses a query whose joins do not fit in memory, because polars aborts the process when an allocation fails.

If the product of a join's inputs could be too large, polars' streaming engine counts its rows
in constant memory, and stops at the first one that is too many.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from math import prod
from typing import Final

import polars as pl
from sqlglot import exp

from zkp_nb.errors import OutOfMemory
from zkp_nb.util.memory import available_memory

_COPIES: Final = 3
"""A result exists in the engine, in Arrow and as the caller's frame."""

_CELL_BYTES: Final = 8
_MAX_COUNT: Final = 2**32 - 2
"""polars counts rows in 32 bits."""

_RUNNING_AGGREGATES: Final = (exp.Count, exp.Sum, exp.Avg, exp.Min, exp.Max, exp.Stddev, exp.Variance)
"""Aggregates that do not keep their input rows."""


def result_budget() -> int:
    """The most bytes that a result may take."""
    return available_memory() // _COPIES


def too_large(budget: int) -> OutOfMemory:
    """The error for a query that exceeds the budget."""
    return OutOfMemory(
        "The rows of this query do not fit in memory.",
        why=f"A join or the result needs more than the {budget / 2**20:,.0f} MiB that it can have.",
        todo="Check that each join has a condition on all its keys, or filter or aggregate the tables before joining.",
    )


def needs_streaming(query: exp.Query, tables: Mapping[str, pl.DataFrame]) -> bool:
    """Whether a join may exceed memory, and fits only because a filter, an aggregate or a limit reduces it.

    Raises:
        OutOfMemory: the rows of a join have to be kept, and do not fit.
    """
    selects = [select for select in query.find_all(exp.Select) if select.args.get("joins")]
    if not selects:
        return False
    budget, is_streamed = result_budget(), False
    # Inner queries first, and earlier common table expressions before later ones: counting a join runs its inputs.
    for select in sorted(
        selects, key=lambda it: (it.find_ancestor(exp.CTE) is None, _cte_index(it), -it.depth)
    ):
        most = min(budget // _row_bytes(select, query, tables), _MAX_COUNT)
        if _row_bound(select, query, tables) <= most:
            continue
        if _kept_rows(select, tables) > most and _has_more_rows(select, tables, most):
            raise too_large(budget)
        is_streamed = True
    return is_streamed


def _cte_index(select: exp.Select) -> int:
    cte = select.find_ancestor(exp.CTE)
    return (cte.index or 0) if cte else 0


def _sources(node: exp.Expr, query: exp.Query, tables: Mapping[str, pl.DataFrame]) -> Iterator[pl.DataFrame]:
    """The frames that a part of a query reads, once for each mention."""
    ctes = {cte.alias: cte for cte in query.find_all(exp.CTE)}
    waiting = [(node, frozenset[str]())]
    while waiting:
        part, entered = waiting.pop()
        for table in part.walk(prune=lambda it: isinstance(it, exp.With)):
            if isinstance(table, exp.Table):
                if table.name in ctes and table.name not in entered:
                    waiting.append((ctes[table.name].this, entered | {table.name}))
                elif table.name in tables:
                    yield tables[table.name]


def _row_bound(select: exp.Select, query: exp.Query, tables: Mapping[str, pl.DataFrame]) -> int:
    return prod(frame.height + 1 for frame in _sources(select, query, tables))


def _row_bytes(select: exp.Select, query: exp.Query, tables: Mapping[str, pl.DataFrame]) -> int:
    """An estimate for one joined row: the columns that the query names, or all of them for a `*`."""
    named = {column.name for column in select.find_all(exp.Column)}
    read = (
        max(_CELL_BYTES, int(column.estimated_size()) // max(1, frame.height))
        for frame in _sources(select, query, tables)
        for column in frame
        if select.is_star or column.name in named
    )
    return max(sum(read), _CELL_BYTES * len(select.expressions))


def _kept_rows(select: exp.Select, tables: Mapping[str, pl.DataFrame]) -> float:
    """A bound on the rows that the streaming engine keeps of a join; infinite if it keeps them all."""
    aggregates = [call for call in select.find_all(exp.AggFunc) if call.parent_select is select]
    if any(window.parent_select is select for window in select.find_all(exp.Window)) or not all(
        isinstance(call, _RUNNING_AGGREGATES) and not call.find(exp.Distinct) for call in aggregates
    ):
        return float("inf")
    group, limit = select.args.get("group"), select.args.get("limit")
    if group or aggregates or select.args.get("distinct"):
        keys = [
            *(item for item in select.expressions if not item.find(exp.AggFunc)),
            *([group] if group else []),
        ]
        names = {it.name for key in keys for it in key.find_all(exp.Column, exp.Star)}
        return prod(
            max((frame[name].n_unique() for frame in tables.values() if name in frame), default=float("inf"))
            for name in names
        )
    bounds = [part.expression for part in (limit, select.args.get("offset")) if part]
    if limit and all(bound and bound.is_int for bound in bounds):
        return sum(int(bound.name) for bound in bounds)
    return float("inf")


def _has_more_rows(select: exp.Select, tables: Mapping[str, pl.DataFrame], most: int) -> bool:
    """Whether the FROM and WHERE clauses of a query give more than that many rows."""
    joined = exp.select("*")
    for clause in select.iter_expressions():
        if isinstance(clause, (exp.From, exp.Where)):
            joined.set(str(clause.arg_key), clause.copy())
    joined.set("joins", [join.copy() for join in select.args["joins"]])
    ctes = ", ".join(cte.sql("duckdb") for cte in _visible_ctes(select))
    try:
        rows = pl.SQLContext(tables).execute((ctes and f"WITH {ctes} ") + joined.sql("duckdb"), eager=False)
        return bool(rows.head(most + 1).select(pl.len()).collect(engine="streaming").item() > most)
    except pl.exceptions.PolarsError, pl.exceptions.PanicException:
        return False  # running the query itself reports what is wrong with it


def _visible_ctes(node: exp.Expr) -> list[exp.CTE]:
    """The common table expressions that a part of a query can name, in order."""
    outer = _visible_ctes(node.parent) if node.parent else []
    if isinstance(node, exp.CTE):  # it sees only those before it
        return outer[: next(at for at, cte in enumerate(outer) if cte is node)]
    return [*outer, *(node.ctes if isinstance(node, exp.Query) else ())]
