"""States the operations that select rows."""

from __future__ import annotations

from zkp_nb.circuits.operations.rows import Slice
from zkp_nb.circuits.rows.concat import reduced
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import count_of
from zkp_nb.errors import StatementFalse
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.statements.operations import state_operation


def state_slice(parent: BoundTable, child: BoundTable, start: int | None, end: int | None) -> Statement:
    """States that the child is `parent[start:end]`."""
    rows = range(parent.table.n_rows)[start:end]
    if len(rows) != child.table.n_rows:
        raise StatementFalse(
            f"`{child.name}` has {count_of(child.table.n_rows, 'row')}, and that slice of `{parent.name}` "
            f"has {len(rows):,}."
        )
    columns = reduced([parent.source], child.table.names)
    return state_operation(Slice(columns=columns, start=rows.start, end=rows.stop), [parent], child)
