"""Tables of totals, found from the data: which columns are keys, and what the others add up or count.

Where code says which totals it took, only those are tried: in groups of one row the maximum is the sum too, and who
reads the sentence would take the one for the other.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import chain
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.circuits.expressions.resolved import MAX_MEMBERS
from zkp_nb.circuits.expressions.values import cells_of, document_of, equal_to, member_of, present_of
from zkp_nb.circuits.gadgets.matching import keyed
from zkp_nb.circuits.groups.cells import Function as PivotFunction
from zkp_nb.circuits.groups.cells import amounts, pivot_units
from zkp_nb.circuits.programs.compare import hash_rows
from zkp_nb.circuits.programs.witness import words
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError, StatementFalse, TableError
from zkp_nb.formats.cells.vectors import once_each
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.inference.direct import tried
from zkp_nb.proving.statements.expressions.values import read_names
from zkp_nb.proving.statements.groups.aggregates import Taken
from zkp_nb.proving.statements.groups.tables import has_more_keys, holds_total, state_group_table
from zkp_nb.proving.statements.groups.unstacking import state_unstack

MAX_KEYS: Final = 4
"""Columns of a key: as many as the statements take."""

_PROBE: Final = 1_000
_FUNCTIONS: Final[tuple[Taken, ...]] = ("sum", "count", "mean", "min", "max", "median")
_PIVOTED: Final[dict[Taken, PivotFunction]] = {"sum": "sum", "count": "count", "size": "size"}


class Total(NamedTuple):
    """What code says about a total.

    Attributes:
        function: that it took.
        column: of the parent, "" where that is not said.
        name: of the child's column that holds it, "" where that is not said.
        root: its square root was taken: of a variance that is the standard deviation.
        across: it was taken for each value of another column, too, which names a column of the child: no table of
            groups has it.
    """

    function: Taken
    column: str = ""
    name: str = ""
    root: bool = False
    across: bool = False


def state_totals(parent: BoundTable, child: BoundTable, said: Sequence[Total] = ()) -> Statement:
    """States that the child is the parent grouped, or its pivot table.

    Args:
        said: the totals that code names; empty to try all.

    Raises:
        StatementFalse: it is neither, as far as the catalogue goes.
    """
    ours, theirs = child.table.names, parent.table.names
    said = [  # what was renamed before or after is not said
        Total(
            each.function,
            each.column if each.column in theirs else "",
            each.name if each.name in ours else "",
            across=each.across,
        )
        for each in said
    ]
    # Names tell at once whether it can be a pivot table.
    pivoted = (_pivoted(parent, child, by, said) for by in _keys(parent, child))
    plain = [each for each in said if not each.across]
    keys = grouped_by(parent, child, empty=bool(said)) if plain or not said else ()
    grouped = (_grouped(parent, child, by, plain) for by in keys)
    for statement in chain(pivoted, grouped):
        if statement is not None:
            return statement
    raise StatementFalse(f"`{child.name}` holds no totals of `{parent.name}` that can be proven.")


def grouped_by(parent: BoundTable, child: BoundTable, *, empty: bool = False) -> Iterator[Sequence[str]]:
    """Columns by which the child may be the parent, grouped: it has every key of them once, nulls aside.

    Args:
        empty: there may be further keys, of groups without rows.
    """
    for by in _keys(parent, child):
        try:
            theirs, ours = ([source_of(each).column(name) for name in by] for each in (parent, child))
            before, after = hash_rows([theirs, ours])
            found = once_each(after, keyed(before, theirs)) or (empty and has_more_keys(parent, child, by))
        except (StatementError, TableError):
            continue
        if found:
            yield by


def _keys(parent: BoundTable, child: BoundTable) -> Iterator[Sequence[str]]:
    """The first columns, or the last: an index of pandas is committed behind the columns."""
    names = child.table.names
    for size in range(1, min(MAX_KEYS + 1, len(names))):
        for by in (names[:size], names[-size:]):
            if set(by) <= set(parent.table.names):
                yield by


def _grouped(
    parent: BoundTable, child: BoundTable, by: Sequence[str], said: Sequence[Total]
) -> Statement | None:
    totals = []
    for name in child.table.names:
        if name not in by:
            total = _total(parent, child, by, name, said)
            if total is None:
                return None
            totals.append(total)
    return tried(partial(state_group_table, parent, child, by, totals))


def _total(
    parent: BoundTable, child: BoundTable, by: Sequence[str], name: str, said: Sequence[Total]
) -> tuple[str, Taken, str | None] | None:
    """What a column of the child adds up."""
    for function, column in _possible(parent, by, name, said):
        whole = child.table.column(name).type.kind == "int"
        try:
            holds = partial(holds_total, parent, child, by)
            if whole and not said and function in ("mean", "median") and holds((name, "mean", column)):
                continue  # so many means are the same whole number that it may be a median as well
            if holds((name, function, column)):
                return name, function, column
        except (StatementError, TableError):
            continue
    return None


def _possible(
    parent: BoundTable, by: Sequence[str], name: str, said: Sequence[Total]
) -> Iterator[tuple[Taken, str | None]]:
    """What code says; else the parent's column of that name first, then sizes, then the others."""
    columns = [each for each in parent.table.names if each not in by]
    # A column of that name is the one that is meant.
    columns = [name] if name in columns else sorted(columns, key=lambda each: not name.startswith(each))
    if said:
        # Of several totals without a name, the one of the column of that name is meant.
        for total in sorted(said, key=lambda each: each.column != name):
            if total.name in ("", name):
                yield from _measures([total.column] if total.column else columns, [total.function])
        return
    # `max_price` and `count` say themselves what they are.
    functions = sorted(_FUNCTIONS, key=lambda each: str(each) not in name.lower())
    if name in columns:
        yield from _measures(columns, functions)
        yield "size", None
    else:
        yield "size", None
        yield from _measures(columns, functions)


def _measures(columns: Sequence[str], functions: Sequence[Taken]) -> Iterator[tuple[Taken, str | None]]:
    if "size" in functions:
        yield "size", None
    for column in columns:
        for function in functions:
            if function != "size":
                yield function, column


def _pivoted(
    parent: BoundTable, child: BoundTable, by: Sequence[str], said: Sequence[Total]
) -> Statement | None:
    """A pivot table whose columns are named as the values of a column."""
    # Imported on first use: the classes of plans are slow to build.
    from zkp_nb.proving.statements.reshaping import by_place, state_pivot

    few = len(child.table.names) - len(by) <= MAX_MEMBERS
    as_many = _values(child, by) == parent.table.n_rows
    others = [name for name in parent.table.names if name not in by] if few or as_many else []
    for across in others:
        names = None
        if not _named_by(parent, child, by, across):
            names = by_place(parent, child, by, across) if any(total.across for total in said) else None
            if names is None:
                continue
        columns = [name for name in others if name != across]
        for total in (said or [Total("size"), Total("sum"), Total("count")]) if few else ():
            for function, column in _measures([total.column] if total.column else columns, [total.function]):
                if function in _PIVOTED and _adds_up(parent, child, by, across, _PIVOTED[function], column):
                    state = partial(state_pivot, parent, child, by, across, _PIVOTED[function], column, names)
                    statement = tried(state)
                    if statement is not None:
                        return statement
        # Where some cells are null, or there are many, each is the value of one row.
        for column in columns if as_many else ():
            statement = tried(partial(state_unstack, parent, child, by, across, column, names))
            if statement is not None:
                return statement
    return None


def _values(child: BoundTable, by: Sequence[str]) -> int:
    """How many values a table has beside its key."""
    return sum(
        int(np.count_nonzero(present_of(column)))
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
    """Whether all totals together are what the parent has: most columns are told by that, modulo 2^64."""
    source, output = source_of(parent), source_of(child)
    column = None if name is None else source.column(name)
    totals = [output.column(each) for each in output.names if each not in by]
    try:
        left, right = zip(*(pivot_units(function, column, total) for total in totals), strict=True)
        added = amounts(column, function, source.extent.rows)
    except StatementError:
        return False
    counted = keyed(added, [source.column(each) for each in (*by, across)])
    if len(set(left)) > 1:
        return True  # the totals are in different units
    found = sum(int(words(cells_of(total)).sum()) * unit for total, unit in zip(totals, right, strict=True))
    return bool((int(words(counted).sum()) * left[0] - found) % 2**64 == 0)


def _named_by(parent: BoundTable, child: BoundTable, by: Sequence[str], across: str) -> bool:
    """Whether all values of a column are names of columns of the child, as far as a quick look tells."""
    column = source_of(parent).column(across)
    try:
        values = [document_of(value, column) for value, _ in read_names(column, source_of(child), "", by)]
        members = [member_of(value, column) for value in values]
    except (StatementError, TableError):
        return False
    heads = [each[0] if isinstance(each, tuple) else each for each in members]
    cells = cells_of(column)[present_of(column)]
    # Most columns are told by their first rows.
    return all(
        bool(np.logical_or.reduce([equal_to(some, head) for head in heads]).all())
        for some in (cells[:_PROBE], cells)
    )
