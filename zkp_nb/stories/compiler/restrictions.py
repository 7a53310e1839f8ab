"""Restricts a method to data that are shaped like the dummy data, where a script has no translation otherwise.

Each restriction is a condition, which is printed and proven. `restriction_search` decides which a script needs.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Expr, columns_of
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.conditions import row_count
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.relations.correlation import parameters_in
from zkp_nb.frontends.relations.deferred import Groups
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.guards import Guard, both, column_of, negate, without_failures
from zkp_nb.stories.compiler.objects.records import one_row, varies_by_row
from zkp_nb.stories.compiler.objects.values import Value
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.state import Site, SiteKind

_MAX_VALUES: Final = 64
MAX_ROUNDS: Final = 4
"""Of a `while` loop on the data."""
_SAME_VALUES: Final = (
    "takes values of the data one by one, so the method lists them, "
    "and the real data must have the same, in the same order."
)
_NOTES: Final[dict[SiteKind, str]] = {
    "columns": "chooses columns by their values, so the real data must lead to the same choice.",
    "labels": _SAME_VALUES,
    "loop": _SAME_VALUES,
    "branch": "starts a branch that cannot be compiled, so the real data must not take it.",
    "while": f"loops on the data, so the real data must end the loop within {MAX_ROUNDS} rounds.",
}
_TYPES: Final[dict[str, type]] = {"int": int, "float": float}


def is_restricted(kind: SiteKind) -> bool:
    """Whether this run restricts the data at the current line. Otherwise a later run may."""
    session = current()
    session.restrictions.sites.add(site := Site(kind, session.location()))
    return site in session.restrictions.applied


def restrict(kind: SiteKind, guard: Guard, line: int | None = None) -> None:
    """Adds a condition, and a note for the user."""
    current().notes.assumptions.append(f"{current().location(line)} {_NOTES[kind]}")
    flow.assume(guard, is_restriction=True)


def fixed_flags(flags: Sequence[Col]) -> list[bool] | None:
    """The values of some scalar tests, if this run fixes them."""
    answers = _dummy_flags(flags) if is_restricted("columns") else None
    for guard, answer in zip(map(current().guard_of, flags), answers or (), strict=False):
        restrict("columns", guard if answer else negate(guard))
    return answers


def fixed_labels(kind: SiteKind, table: Table) -> list[tuple[Value, ...]] | None:
    """The rows of a table of group keys, or of constants that the data select, if this run fixes them."""
    rows, cols = table.rows, table.cols
    keys = rows.key if isinstance(rows.members.lineage[-1].step, Groups) else ()
    are_labels = all(
        (col.expr in keys or col.values() is not None)
        and col.kind in (*c.NUMERIC, "string", "time")
        and not (col.is_date or col.unit)
        for col in cols
    )
    if table.group_scope or not (cols and are_labels and not _is_ranking(rows) and is_restricted(kind)):
        return None
    records = _dummy_rows(rows, [rows.position(), *(col.expr for col in cols)])
    if records is None or len(records) > _MAX_VALUES or any(None in record for record in records):
        return None
    labels = [
        tuple(
            _TYPES[col.kind](cell) if col.kind in _TYPES else cell
            for col, cell in zip(cols, record[1:], strict=True)
        )
        for record in sorted(records)
    ]
    matches = (
        c.logic("and", map(_equals, [table.places(), *cols], [place, *label]))
        for place, label in enumerate(labels)
    )
    counts = row_count(table), row_count(table, c.logic("or", matches))
    # An integer label would be printed as a float if its column had a null or a fraction.
    types = (
        Col(test, "bool", False) for col in cols if col.kind == "int" for test in (*col.whole_if, *col.int_if)
    )
    restrict(
        kind, current().guard_of(c.logic("and", [*(_equals(count, len(labels)) for count in counts), *types]))
    )
    return labels


def exclude_branch(guard: Guard, line: int) -> None:
    """Rules out the side of an `if` that starts on a line, if this run asks for it and the dummy data allow it."""
    if (
        Site("branch", current().location(line)) in current().restrictions.applied
        and is_taken(guard) is False
    ):
        restrict("branch", negate(guard), line)


@contextmanager
def in_branch(line: int) -> Iterator[None]:
    """Notes that the code inside belongs to the side of an `if` that starts on a line."""
    session = current()
    session.restrictions.sides.append(Site("branch", session.location(line)))
    try:
        yield
    finally:
        session.restrictions.sides.pop()


def is_taken(guard: Guard) -> bool | None:
    """Whether the dummy data get here and meet a guard; None if that cannot be computed."""
    answers = _dummy_flags([column_of(without_failures(both(flow.current_guard(), guard)))])
    return answers[0] if answers else None


def _is_ranking(rows: Rows) -> bool:
    """Whether they are sorted by computed values, whose order the real data are unlikely to share."""
    if not rows.order or columns_of(rows.order[0].expr) <= columns_of(*rows.key):
        return False
    step = rows.members.lineage[-1].step
    return not isinstance(step, Groups) or len(rows.order) > 1  # The order of first appearance has no ties.


def _equals(col: Col, value: object) -> Col:
    return arithmetic.compare("=", replace(col, masked=False), c.constant(value))


def _dummy_flags(flags: Sequence[Col]) -> list[bool] | None:
    exprs = [flag.expr for flag in flags]
    records = None if any(map(varies_by_row, exprs)) else _dummy_rows(one_row(exprs), exprs)
    return [*map(bool, records[0])] if records else None


def _dummy_rows(rows: Rows, exprs: Sequence[Expr]) -> list[tuple[Value, ...]] | None:
    if parameters_in(current().control.parameters, exprs, rows):
        return None
    try:
        result = rows.result((str(number), expr) for number, expr in enumerate(exprs))
        plan = op.Project(input=result.plan, columns=result.columns)
        # Its values would become constants in results that do not read it, and so pass for proven from a file.
        if current().cutter and any(map(current().files.step_of, op.tables_of(plan))):
            return None
        return current().files.rows_of(plan)
    except ZkpError:
        return None
