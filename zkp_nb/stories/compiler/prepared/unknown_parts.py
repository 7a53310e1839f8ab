"""Finds out which columns of a stand-in have a translation, and which sources they read."""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from typing import NamedTuple, TypeAlias

from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Expr, Opaque
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.table import Table as PandasTable
from zkp_nb.frontends.polars.table import Table as PolarsTable
from zkp_nb.frontends.relations.combining import one_row
from zkp_nb.frontends.relations.deferred import Base
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.proving.planner.templates import canonical_plan, whole_plan
from zkp_nb.stories.compiler.session import current

AnyTable: TypeAlias = PandasTable | PolarsTable


class Reach(NamedTuple):
    """What some values depend on."""

    sources: frozenset[str]
    is_known: bool
    operator_count: int = 0


def cols_of(table: AnyTable) -> list[Col]:
    """The columns of a stand-in of either library."""
    return list(table.cols.values() if isinstance(table, PolarsTable) else table.cols)


def labels_of(table: AnyTable) -> list[Hashable]:
    """The labels of those columns."""
    return list(table.cols if isinstance(table, PolarsTable) else table.columns)


def are_rows_of_file(rows: Rows) -> bool:
    """Whether they are selected from the rows of a source, and so are no groups."""
    step = rows.members.lineage[-1].step
    return isinstance(step, Base) and isinstance(step.plan, op.Scan)


def can_compute(rows: Rows, cols: Sequence[Col] = ()) -> bool:
    """Whether some rows and these columns have circuits on the data at hand, and meet their conditions."""
    counts = [rows.scalar("count"), *(rows.scalar("count", col.expr) for col in cols)]
    named = {f"count {number}": count for number, count in enumerate(counts)}
    files = current().files
    try:
        plan = whole_plan(one_row(counts).result(named.items()), files.schemas)
        return files.can_evaluate(canonical_plan(plan, files.schemas))
    except ZkpError:
        return False


def reach_of(rows: Rows, cols: Sequence[Col] = ()) -> Reach:
    """What some rows depend on, with their order and with these columns."""
    return reach_of_exprs(rows, [col.expr for col in cols])


def reach_of_exprs(rows: Rows, exprs: Sequence[Expr]) -> Reach:
    """As `reach_of`, for expressions."""
    named = {f"column {number}": expr for number, expr in enumerate([TRUE, *exprs])}
    session = current()
    try:
        plan = session.prune(whole_plan(rows.result(named.items()), session.files.schemas))
    except ZkpError:
        return Reach(frozenset(), is_known=False)
    operators = list(op.operators_of(plan))
    parts = (part for operator in operators for part in op.parts_of(operator))
    is_known = not any(type(part) is Opaque for part in parts)
    return Reach(frozenset(op.tables_of(plan)), is_known, len(operators))
