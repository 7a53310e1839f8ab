"""Columns that are calculated from floats. The catalogue's formulas are exact, so a plan states them."""

from __future__ import annotations

from collections.abc import Mapping

from zkp_nb.circuits.plans.fixed_point import row_by_row
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.plan.expressions import Column, Expr, columns_of
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.statements.plans.statement import state_plan


def state_columns(parent: BoundTable, child: BoundTable, exprs: Mapping[str, Expr]) -> Statement:
    """States that the child is the parent, row by row, with these columns calculated."""
    for name in exprs:
        child.source.column(name)
    columns = {name: exprs.get(name, Column(name=name)) for name in child.table.names}
    for name in columns_of(*columns.values()):
        parent.source.column(name)
    return state_plan(row_by_row(columns, parent.table.names), {"t": parent}, child)
