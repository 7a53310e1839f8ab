"""As-of joins between two steps: each row with the nearest one of another table, as code describes it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import NamedTuple

import numpy as np

from zkp_nb.errors import StatementError, TableError
from zkp_nb.statements.bound_table import BoundTable, source_of
from zkp_nb.statements.expressions.values import document_of
from zkp_nb.statements.inference.remaking import Remade, null_where
from zkp_nb.statements.joins.asof import lengths, reach_of, state_asof_join
from zkp_nb.statements.joins.asof_breakpoints import Turns
from zkp_nb.statements.statement import Statement
from zkp_nb.table import Column, Table


class AsOf(NamedTuple):
    """An as-of join as code describes it.

    Attributes:
        left, right: key columns of either table, where there are any, and at last those of the times.
        forward, exact, tolerance: see `AsofJoin`.
        suffixes: what stands behind names that both tables have.
        table: what the code calls the right table, where it has a name.
    """

    left: tuple[str, ...]
    right: tuple[str, ...]
    forward: bool = False
    exact: bool = True
    tolerance: object = None
    suffixes: tuple[str, str] = ("_x", "_y")
    table: str = ""


def nearest(table: BoundTable, child: BoundTable, asof: AsOf) -> Remade:
    """The rows with what the nearest one of another table has."""

    def state(other: BoundTable, parent: BoundTable, child: BoundTable) -> Statement:
        left, right, forward, exact, tolerance, *_ = asof
        return state_asof_join(
            parent, other, child, left, right, forward=forward, exact=exact, tolerance=tolerance
        )

    named = [each for each in child.parents if each.name.partition(",")[0] == asof.table]
    for other in named or child.parents:
        with suppress(StatementError, TableError):
            after = Table(table.table.n_rows, tuple(_columns(table, other, asof)))
            yield after, partial(state, other)


def _columns(table: BoundTable, other: BoundTable, asof: AsOf) -> Iterator[Column]:
    """Those of the table, and of the other one all but its keys, and its times where they are called alike."""
    ours, theirs = (
        [source_of(each).column(name) for name in names]
        for each, names in ((table, asof.left), (other, asof.right))
    )
    way, apart = (-1 if asof.forward else 1), int(not asof.exact)
    far = None if asof.tolerance is None else document_of(asof.tolerance, lengths(theirs[-1]))
    at = Turns(ours, theirs, way, apart, reach_of(far, theirs[-1], apart), table).matches
    dropped = {*asof.right[:-1], *({asof.right[-1]} & {asof.left[-1]})}
    taken = [name for name in other.table.names if name not in dropped]
    found = other.table.select(taken).take(np.maximum(at, 0)).columns
    for columns, names, suffix in (
        (table.table.columns, taken, asof.suffixes[0]),
        ([null_where(at < 0, each) for each in found], table.table.names, asof.suffixes[1]),
    ):
        for each in columns:
            yield replace(each, name=each.name + suffix) if each.name in names else each
