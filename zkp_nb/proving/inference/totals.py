"""Finds a group-by or a pivot table in the data: which columns are keys, and what the others aggregate."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import partial
from itertools import chain
from typing import Final

import numpy as np

from zkp_nb.circuits.expressions.resolved import MAX_MEMBERS
from zkp_nb.circuits.expressions.values import cells_of, column_literal, equal_to, member_of, not_null_mask
from zkp_nb.circuits.gadgets.matching import drop_nulls
from zkp_nb.circuits.groups.cells import Function as PivotFunction
from zkp_nb.circuits.groups.cells import amounts, pivot_unit_factors
from zkp_nb.circuits.programs.compare import hash_rows
from zkp_nb.circuits.programs.witness import words
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, StatementFalse, TableError
from zkp_nb.formats.cells.vectors import equals_distinct
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.inference.direct import tried
from zkp_nb.proving.statements.expressions.values import read_names
from zkp_nb.proving.statements.groups.aggregates import Taken
from zkp_nb.proving.statements.groups.tables import holds_total, state_group_table
from zkp_nb.proving.statements.groups.unstacking import state_unstack

MAX_KEYS: Final = 4
"""Columns of a key: as many as the statements take."""

_PROBE: Final = 1_000
_FUNCTIONS: Final[tuple[Taken, ...]] = ("sum", "count", "mean", "min", "max", "median")
_PIVOTED: Final[tuple[PivotFunction, ...]] = ("sum", "count")


def state_totals(parent: BoundTable, child: BoundTable) -> Statement:
    """States that the child is the parent grouped, or its pivot table.

    Raises:
        StatementFalse: neither was found.
    """
    keys = [*keys_of(parent.table.names, child.table.names)]
    # Pivot tables come first: their names rule them out quickly.
    pivoted = (_pivoted(parent, child, by) for by in keys)
    grouped = (_grouped(parent, child, by) for by in keys if _is_key(parent, child, by))
    for statement in chain(pivoted, grouped):
        if statement is not None:
            return statement
    raise StatementFalse(f"`{child.name}` holds no totals of `{parent.name}` that can be proven.")


def _is_key(parent: BoundTable, child: BoundTable, by: Sequence[str]) -> bool:
    """Whether the child has each key of the parent once, apart from nulls."""
    try:
        theirs, ours = ([table.source.column(name) for name in by] for table in (parent, child))
        before, after = hash_rows([theirs, ours])
        return equals_distinct(after, drop_nulls(before, theirs))
    except StatementError, TableError:
        return False


def keys_of(before: Sequence[str], names: Sequence[str]) -> Iterator[Sequence[str]]:
    """The possible keys of a group-by: its first columns, or its last, where an index of pandas is committed."""
    for size in range(1, min(MAX_KEYS + 1, len(names))):
        for by in (names[:size], names[-size:]):
            if set(by) <= set(before):
                yield by


def _grouped(parent: BoundTable, child: BoundTable, by: Sequence[str]) -> Statement | None:
    aggregates = []
    for name in child.table.names:
        if name not in by:
            aggregate = _aggregate(parent, child, by, name)
            if aggregate is None:
                return None
            aggregates.append(aggregate)
    return tried(partial(state_group_table, parent, child, by, aggregates))


def _aggregate(
    parent: BoundTable, child: BoundTable, by: Sequence[str], name: str
) -> tuple[str, Taken, str | None] | None:
    """What a column of the child aggregates."""
    holds, is_integer = partial(holds_total, parent, child, by), child.table.column(name).type.kind == "int"
    for function, column in aggregates_for(parent.table.names, by, name):
        with suppress(StatementError, TableError):
            if is_integer and function in ("mean", "median") and holds((name, "mean", column)):
                continue  # A mean that is rounded to an integer cannot be told from a median.
            if holds((name, function, column)):
                return name, function, column
    return None


def aggregates_for(before: Sequence[str], by: Sequence[str], name: str) -> list[tuple[Taken, str | None]]:
    """The aggregates to try. Names such as `price` and `max_price` decide between those with equal values."""
    columns = [column for column in before if column not in by]
    functions = sorted(_FUNCTIONS, key=lambda function: str(function) not in name.lower())
    if name in columns:
        return [*((function, name) for function in functions), ("size", None)]
    columns.sort(key=lambda column: not name.startswith(column))
    return [("size", None), *((function, column) for column in columns for function in functions)]


def _pivoted(parent: BoundTable, child: BoundTable, by: Sequence[str]) -> Statement | None:
    """A pivot table whose columns are named as the values of a column."""
    # Imported on first use: the classes of plans are slow to build.
    from zkp_nb.proving.statements.reshaping import state_pivot

    few = len(child.table.names) - len(by) <= MAX_MEMBERS
    as_many = _values(child, by) == parent.table.n_rows
    others = [name for name in parent.table.names if name not in by] if few or as_many else []
    for across in others:
        if not _named_by(parent, child, by, across):
            continue
        columns = [name for name in others if name != across]
        measures: list[tuple[PivotFunction, str | None]] = [("size", None)]
        measures += [(function, column) for function in _PIVOTED for column in columns]
        for function, column in measures if few else ():
            if _adds_up(parent, child, by, across, function, column):
                statement = tried(partial(state_pivot, parent, child, by, across, function, column, None))
                if statement is not None:
                    return statement
        # Where some cells are null, or there are many, each is the value of one row.
        for column in columns if as_many else ():
            statement = tried(partial(state_unstack, parent, child, by, across, column, None))
            if statement is not None:
                return statement
    return None


def _values(child: BoundTable, by: Sequence[str]) -> int:
    """How many values a table has beside its key."""
    return sum(
        int(np.count_nonzero(not_null_mask(column)))
        for column in source_of(child).columns
        if column.name not in by
    )


def _adds_up(
    parent: BoundTable,
    child: BoundTable,
    by: Sequence[str],
    across: str,
    function: PivotFunction,
    name: str | None,
) -> bool:
    """A quick test that rules out most columns: the grand total equals the parent's, modulo 2^64."""
    source, output = source_of(parent), source_of(child)
    column = None if name is None else source.column(name)
    totals = [output.column(each) for each in output.names if each not in by]
    try:
        left, right = zip(*(pivot_unit_factors(function, column, total) for total in totals), strict=True)
        added = amounts(column, function, source.extent.rows)
    except StatementError:
        return False
    counted = drop_nulls(added, [source.column(each) for each in (*by, across)])
    if len(set(left)) > 1:
        return True  # the totals are in different units
    found = sum(int(words(cells_of(total)).sum()) * unit for total, unit in zip(totals, right, strict=True))
    return bool((int(words(counted).sum()) * left[0] - found) % 2**64 == 0)


def _named_by(parent: BoundTable, child: BoundTable, by: Sequence[str], across: str) -> bool:
    """Whether all values of a column are names of columns of the child, by a quick test."""
    column = source_of(parent).column(across)
    try:
        values = [column_literal(value, column) for value, _ in read_names(column, source_of(child), "", by)]
        members = [member_of(value, column) for value in values]
    except StatementError, TableError:
        return False
    heads = [each[0] if isinstance(each, tuple) else each for each in members]
    cells = cells_of(column)[not_null_mask(column)]
    # The first rows rule out most columns.
    return all(
        bool(np.logical_or.reduce([equal_to(some, head) for head in heads]).all())
        for some in (cells[:_PROBE], cells)
    )
