"""Lets a sort by a unique column give a proven row order, although that of its input is not proven.

A front end ends every order with the positions of the input's rows, because libraries keep tied rows in that order.
If there are no ties, the circuit proves so, and the step does not depend on those positions.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.expressions import Column, Node, distinct_nodes, rewrite
from zkp_nb.formats.plan.operators import Measure, Plan, Scan, Sort, SortKey, operators_of
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.ties import number_tie_sites, tie_sensitive_operators, ties_in_order
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.project.row_order import tables_with_unproven_order

if TYPE_CHECKING:
    from zkp_nb.proving.project.workspace import Workspace


def without_lost_orders(workspace: Workspace, planned: Planned, subject: BoundTable) -> Planned:
    """Returns the plan without the last sort keys that read an unprovable row order, if the data have no ties."""
    last_keys = {keys[-1].expr for keys in map(_keys_of, distinct_nodes([planned.plan])) if len(keys) > 1}
    lost = {
        Column(name=scan.position)
        for scan in operators_of(planned.plan)
        if isinstance(scan, Scan)
        and scan.position
        and Column(name=scan.position) in last_keys
        and _is_order_lost(workspace, planned.tables[scan.table].dataset_id)
    }
    if lost:
        shorter = replace(planned, plan=rewrite(planned.plan, lambda node: _without_last_key(node, lost)))
        with suppress(StatementError):
            if _has_no_ties(shorter, subject):
                return shorter
    return planned


def _is_order_lost(workspace: Workspace, dataset_id: str) -> bool:
    return dataset_id in tables_with_unproven_order(workspace.ledger, [dataset_id], {})


def _keys_of(node: Node) -> tuple[SortKey, ...]:
    if isinstance(node, Sort):
        return node.keys
    return node.order if isinstance(node, Measure) else ()


def _without_last_key(node: Node, positions: set[Column]) -> Node:
    keys = _keys_of(node)
    if len(keys) < 2 or keys[-1].expr not in positions:
        return node
    return node.model_copy(update={"keys" if isinstance(node, Sort) else "order": keys[:-1]})


def _has_no_ties(planned: Planned, subject: BoundTable) -> bool:
    """Whether the circuit proves that no tie decides the rows or their order. Raises as `Planned.fitted`."""
    plan: Plan = planned.plan
    fields = planned.evaluate(subject.table).fields
    schemas = {name: table.data_names for name, table in planned.tables.items()}
    numbers = number_tie_sites(plan)
    sites = (*tie_sensitive_operators(plan, schemas), *ties_in_order(plan, schemas))
    is_ordered = fields["total_order"] or top_sort(plan) is None
    return bool(is_ordered) and all(numbers[site] in fields["ties"] for site in sites)
