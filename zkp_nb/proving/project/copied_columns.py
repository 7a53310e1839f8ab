"""Finds from the data alone which columns of a step are copies, for code that cannot be translated.

The copies are proven together, row for row, and the other columns are left unproven. If the step has also dropped or
moved rows, the copies first get a table of their own, whose rows are proven to be rows of the parent.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

from zkp_nb.circuits.operations.building import fresh_name
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.expressions import Column, Opaque
from zkp_nb.formats.plan.operators import Named, Scan, SortKey
from zkp_nb.frontends.symbolic import Result
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.planner.search import Search
from zkp_nb.proving.statements.rows.subsets import state_rows_of

_MAX_PARENTS: Final = 4


class Copies(NamedTuple):
    """The plan that copies some columns, and the statements that make the table which it scans."""

    planned: Planned
    earlier: Sequence[Statement] = ()


def find_copies(subject: BoundTable, parents: Sequence[BoundTable]) -> Copies | None:
    """Returns the plan with the most copies from one parent, or None. Raises `StatementError` if it has no proof."""
    parents = parents[:_MAX_PARENTS]
    in_place = [(parent, _copies_in_place(parent, subject)) for parent in parents]
    parent, names = max(in_place, key=lambda pair: len(pair[1]))
    if len(names) == len(subject.table.names):  # The search has taken that for a coincidence.
        return None
    # A constant column is in place whatever has happened to the rows.
    common = {*parent.table.names} & {*subject.table.names}
    if names and 2 * len(names) >= len(common):
        return Copies(_plan_of_copies(parent, names, subject))
    moved = [(parent, _copies_in_any_rows(parent, subject)) for parent in parents]
    source, kept = max(moved, key=lambda pair: len(pair[1]))
    # The keys of a summary are values of its parent too, and so may a column of predictions be.
    width = len(subject.table.names)
    if max(len(names), width // 2) < len(kept) < width and subject.commit:
        rows = subject.commit(subject.table.select(kept), f"{subject.name}: copied columns")
        return Copies(_plan_of_copies(rows, kept, subject), [state_rows_of(source, rows)])
    return Copies(_plan_of_copies(parent, names, subject)) if names else None


def _copies_in_place(parent: BoundTable, subject: BoundTable) -> list[str]:
    if parent.table.n_rows != subject.table.n_rows:
        return []
    digests = dict(zip(parent.table.names, parent.table.column_digests, strict=True))
    own_digests = zip(subject.table.names, subject.table.column_digests, strict=True)
    return [name for name, digest in own_digests if digests.get(name) == digest]


def _copies_in_any_rows(parent: BoundTable, subject: BoundTable) -> list[str]:
    """Returns columns in which the rows are rows of the parent, each used at most once."""
    names: list[str] = []
    common = [name for name in subject.table.names if name in parent.table.names]
    waiting = [common] if common and subject.table.n_rows <= parent.table.n_rows else []
    while waiting:
        tried = waiting.pop()
        if _are_rows_of(parent, subject, [*names, *tried]):
            names += tried
        elif half := len(tried) // 2:
            waiting += tried[half:], tried[:half]
    return names


def _are_rows_of(parent: BoundTable, subject: BoundTable, names: Sequence[str]) -> bool:
    try:
        state_rows_of(parent, uncommitted(subject.table.select(names), subject.name, subject))
    except StatementError:
        return False
    return True


def _plan_of_copies(parent: BoundTable, copies: Sequence[str], subject: BoundTable) -> Planned:
    position = fresh_name("row", [*parent.table.names, *subject.table.names])
    columns = tuple(
        Named(name=name, expr=Column(name=name) if name in copies else Opaque())
        for name in subject.table.names
    )
    result = Result(
        Scan(table=parent.name, position=position), columns, (SortKey(expr=Column(name=position)),)
    )
    return Search(result, {parent.name: parent}, subject.table, partial=True).run().planned
