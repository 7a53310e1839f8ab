"""Counts the rows on each side of a join that have found no partner.

The log has only the sizes of a join's tables. These counts need the tables themselves, and could tell of a few people.
So they are made in the author's kernel for the live graph, and are neither logged nor saved.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Final
from weakref import WeakKeyDictionary

from zkp_nb.circuits.statement import parse
from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.formats.records import ProofEntry
from zkp_nb.util.interruption import impatiently
from zkp_nb.views.graph_nodes import Graph, JoinSide, Node
from zkp_nb.views.graph_words import is_join

if TYPE_CHECKING:
    from zkp_nb.formats.plan.operators import Plan
    from zkp_nb.proving.bound_table import BoundTable
    from zkp_nb.proving.project import Project

MAX_ROWS: Final = 500_000
"""Of all inputs of a step. Counting more would keep the graph from being redrawn for too long."""

_counted: Final = WeakKeyDictionary["Project", dict[int, tuple[JoinSide, ...]]]()
"""By the index of each step's entry."""


def with_partners(graph: Graph, project: Project) -> Graph:
    """Returns a graph with the counts of each join whose tables the kernel holds."""
    if graph.is_server_away or not any(map(is_join, graph.nodes)):
        return graph
    nodes = (replace(it, _partners=_sides(it, project)) if is_join(it) else it for it in graph.nodes)
    return replace(graph, nodes=tuple(nodes))


def _sides(node: Node, project: Project) -> tuple[JoinSide, ...]:
    if node.entry is None:
        return ()
    counted = _counted.setdefault(project, {})
    if node.entry not in counted and all(parent in project.workspace.tables for parent in node.parents):
        try:
            with impatiently():
                entry = project.ledger.entries(node.entry, 1)[0].entry
            sides = _count_sides(entry, node, project) if isinstance(entry, ProofEntry) else ()
            counted[node.entry] = tuple(sides)
        except LedgerError, KeyError:  # The server is away, or a table was evicted meanwhile.
            return ()
        except ZkpError:  # Not every condition has an anti-join.
            counted[node.entry] = ()
    return counted.get(node.entry, ())


def _count_sides(entry: ProofEntry, node: Node, project: Project) -> Iterator[JoinSide]:
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.formats.plan.expressions import TRUE
    from zkp_nb.formats.plan.operators import Join, operators_of, tables_of
    from zkp_nb.proving.bound_table import uncommitted

    for step in parse(entry.statement).parts:
        if step.kind != "plan" or node.id not in step.outputs:
            continue
        plan = vars(step)["plan"]
        ids = dict(zip(tables_of(plan), step.inputs, strict=True))
        tables = {name: uncommitted(project.workspace.tables[key].table, name) for name, key in ids.items()}
        if sum(table.table.n_rows for table in tables.values()) > MAX_ROWS:
            return
        for join in operators_of(plan):
            if not isinstance(join, Join) or join.how in ("semi", "anti") or join.on == TRUE:
                continue
            left_id, right_id = (ids[tables_of(side)[0]] for side in (join.left, join.right))
            # Other joins look up the statistics of a group, or the constants of an encoder.
            if left_id == right_id or not {left_id, right_id} <= {*node.parents}:
                continue
            sides = [(left_id, join.left, join.right, "left"), (right_id, join.right, join.left, "right")]
            for table, own, other, keeping in sides:
                unmatched = Join(how="anti", left=own, right=other, on=join.on)
                is_kept = join.how in (keeping, "full")
                yield JoinSide(table, _count_rows(own, tables), _count_rows(unmatched, tables), is_kept)


def _count_rows(plan: Plan, tables: Mapping[str, BoundTable]) -> int:
    """Returns the number of a plan's rows, from the evaluator that its proof uses."""
    from zkp_nb.formats.plan.expressions import TRUE
    from zkp_nb.formats.plan.operators import Named, Project
    from zkp_nb.proving.statements.plans.evaluator import read_witnesses

    rows = Project(input=plan, columns=(Named(name="row", expr=TRUE),))
    count = read_witnesses({"": rows}, tables, lambda lowered: int(lowered.relation.rows.mask.sum()))[""]
    if isinstance(count, ZkpError):
        raise count
    return count
