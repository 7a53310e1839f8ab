"""The data flow through all steps of a trace.

A table can have several derivations, and the sender chooses which to add. So a dependency counts if any of them has it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Container, Iterable, Iterator, Mapping
from functools import cached_property
from typing import Final, NamedTuple, TypeAlias, TypeVar

from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.model import Aspect, ColumnFlow, Flow, Node, Nodes
from zkp_nb.verification.flow.steps import counted_flow
from zkp_nb.verification.provenance import Trace

_SPLITS: Final = ("split", "stratified-split", "folds")

_T = TypeVar("_T")


class Derivation(NamedTuple):
    """A step, and the flow into one of its outputs."""

    edge: ProvenanceEdge
    flow: Flow


Follow: TypeAlias = Callable[[Node, Derivation], Iterable[Node]]
"""The nodes that one step leads back to from a node."""


class FlowGraph:
    """Answers what the columns and rows of a table depend on."""

    def __init__(self, trace: Trace) -> None:
        self.trace = trace
        self._edges = defaultdict[str, list[ProvenanceEdge]](list)
        for edge in trace.order.changes:
            for table in edge.outputs:
                self._edges[table].append(edge)
        self._derivations: dict[str, list[Derivation]] = {}

    def derivations(self, table: str) -> list[Derivation]:
        """The steps that make a table. Those that assert something count only if there is no other."""
        if table not in self._derivations:
            edges = self._edges[table]
            edges = [edge for edge in edges if edge.proven and not edge.unproven and not edge.grows] or edges
            self._derivations[table] = [Derivation(edge, self._flow(edge, table)) for edge in edges]
        return self._derivations[table]

    def _flow(self, edge: ProvenanceEdge, table: str) -> Flow:
        records = self.trace.records
        if edge.statement is None:
            columns = dict.fromkeys(self.columns(table), ColumnFlow(asserted=True))
            return Flow(columns, frozenset(Node(it, aspect=Aspect.ROWS) for it in edge.inputs), asserted=True)
        return counted_flow(edge.statement, table, records)

    @cached_property
    def has_plans(self) -> bool:
        """Whether a step is a plan that needs no legacy code."""
        statements = (edge.statement for edge in self.trace.order.changes)
        return any(statement and statement.is_plan and not statement.is_legacy for statement in statements)

    def columns(self, table: str) -> list[str]:
        """The column names of a table."""
        return [column.name for column in self.trace.records[table].data_columns]

    def is_source(self, table: str) -> bool:
        """Whether the trace begins at the table."""
        return table not in self.trace.order.origins

    def ancestors(self, table: str, ends: Container[str] = ()) -> dict[str, None]:
        """A table and all that it came from, going no further back than `ends`."""

        def parents(child: str) -> list[str]:
            return (
                [] if child in ends else [it for step in self.derivations(child) for it in step.edge.inputs]
            )

        return dict.fromkeys(_breadth_first([table], parents))

    def reach(self, nodes: Iterable[Node], follow: Follow) -> Mapping[Node, Node | None]:
        """The nodes and all that `follow` leads to, nearest first, each with the node that led to it."""
        return _breadth_first(
            nodes,
            lambda node: sorted(it for step in self.derivations(node.table) for it in follow(node, step)),
        )

    def dependencies(self, node: Node, step: Derivation) -> Nodes:
        """All that a node depends on in one step."""
        flow = step.flow
        match node.aspect:
            case Aspect.VALUES:
                return flow.columns[node.column].inputs
            case Aspect.NULLS:
                return flow.columns[node.column].null_inputs
            case Aspect.ROWS:
                return flow.rows
            case Aspect.ORDER:
                return flow.order | self._sort_keys[node.table] | {node._replace(aspect=Aspect.ROWS)}
        # Equal rows of a source are no choice of the sender's, but equal rows of fewer columns are.
        for rows in flow.carried if flow.row_wise else ():
            if {*rows.names.values()} == {*self.columns(rows.table)}:
                return frozenset({node._replace(table=rows.table)})
        return frozenset(Node(node.table, name) for name in flow.columns)

    @cached_property
    def _sort_keys(self) -> Mapping[str, Nodes]:
        """The columns by which facts fix the order of each table."""
        keys = defaultdict[str, Nodes](frozenset)
        for fact in self.trace.order.facts:
            if fact.statement and fact.statement.sort_key:
                table = fact.inputs[0]
                keys[table] |= {Node(table, name) for name in fact.statement.sort_key}
        return keys

    def skip_disjoint_parts(self, start: Node, origin: Follow, follow: Follow, *, row_wise: bool) -> Follow:
        """`follow`, but it stops at the parts of a split that hold none of the rows that `start` came from.

        Args:
            origin: leads from `start` to where it came from.
            row_wise: count a split only if no earlier step can have put values of one row into another.
        """
        reached = {node.table for node in self.reach([start], origin)}
        splits = {id(step.edge): step.edge for table in reached for step in self.derivations(table)}
        barred = set[tuple[int, str]]()
        for edge in (edge for edge in splits.values() if edge.kind in _SPLITS):
            before = self.ancestors(edge.inputs[0])
            if row_wise and not all(
                step.flow.row_wise for table in before for step in self.derivations(table)
            ):
                continue
            own = {(id(edge), table) for table in edge.outputs}
            if any(node.table in before for node in self.reach([start], _stop_at(origin, own))):
                continue
            parts = dict(_part_numbers_by_output(edge))
            used = {part for table in reached & parts.keys() for part in parts[table]}
            barred |= {(id(edge), table) for table in parts if used.isdisjoint(parts[table])}
        return _stop_at(follow, barred)

    def preserves_columns(self, table: str, source: str, columns: Collection[str], *, all_rows: bool) -> bool:
        """Whether each row of a table has these columns of its own row of the source, under the same names."""
        names = tuple(columns)

        def predecessors(state: tuple[str, tuple[str, ...]]) -> Iterator[tuple[str, tuple[str, ...]]]:
            for edge, flow in self.derivations(state[0]):
                for rows in flow.carried if edge.proven else ():
                    if (
                        rows.at_most_once
                        and (rows.at_least_once or not all_rows)
                        and rows.names.keys() >= {*state[1]}
                    ):
                        yield rows.table, tuple(rows.names[name] for name in state[1])

        return (source, names) in _breadth_first([(table, names)], predecessors)


def operands(node: Node, step: Derivation) -> Nodes:
    """The columns that a column is computed from in one step."""
    return frozenset(it for it in step.flow.columns[node.column].operands if it.aspect is Aspect.VALUES)


def copy_sources(node: Node, step: Derivation) -> Iterable[Node]:
    """The columns that a column is copied from in one step."""
    return step.flow.columns[node.column].copies


def _stop_at(follow: Follow, barred: Container[tuple[int, str]]) -> Follow:
    """`follow`, without the values of some outputs of some steps."""
    return lambda node, step: (
        () if node.column and (id(step.edge), node.table) in barred else follow(node, step)
    )


def _part_numbers_by_output(split: ProvenanceEdge) -> Iterator[tuple[str, set[int]]]:
    """The disjoint parts that each output consists of. The training table of a fold has all other folds."""
    count = getattr(split.statement, "count", len(split.outputs))
    for index, table in enumerate(split.outputs):
        yield table, {index} if index < count else {*range(count)} - {index - count}


def _breadth_first(starts: Iterable[_T], neighbours: Callable[[_T], Iterable[_T]]) -> dict[_T, _T | None]:
    """A breadth-first search. Derivations can form cycles."""
    parents: dict[_T, _T | None] = dict.fromkeys(starts)
    queue = [*parents]
    for current in queue:
        for neighbour in neighbours(current):
            if neighbour not in parents:
                parents[neighbour] = current
                queue.append(neighbour)
    return parents
