"""Which rows of one table, the *root*, a later table has, where the steps draw them by their numbers.

It asks `Relations`, with the root as the source. A table that is not drawn from the root counts as another source.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from zkp_nb.circuits.freedom import Cause
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.verification.auditing.flow_graph import Derivation, FlowGraph
from zkp_nb.verification.flow.draws import Draws, Part
from zkp_nb.verification.flow.operators import Choices, Relation, order_by, plan_relations, sort_keys
from zkp_nb.verification.flow.reads import columns_read
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.symbols import Kind, Rows, Symbol, reached_by, value_parts


class View(NamedTuple):
    """A table that has each row of a part, and no other.

    Attributes:
        copies: the root's name of each column that is an unchanged copy from the row's own row of the root.
        own: the columns that are computed from that row alone.
    """

    part: Part
    copies: Mapping[str, str]
    own: frozenset[str]


class RootViews:
    """The views of all tables on one root.

    Args:
        beside: tables that extend the root by position if they have its length and other columns.
        agree: tells whether the values that several derivations give a column are the same. Without it, the first
            derivation that draws the table's rows counts.

    Attributes:
        rows: all rows of the root.
        roots: the root, and the tables that extend it.
    """

    def __init__(
        self,
        graph: FlowGraph,
        root: str,
        beside: Collection[str] = (),
        agree: Callable[[Sequence[Symbol]], bool] | None = None,
    ) -> None:
        records = graph.trace.records
        self.graph, self.root, self.roots, self._agree = graph, root, {root}, agree
        self._relations = Relations((), (), records)
        whole = self._relations.of(root)
        self.rows, self._columns = whole.rows, {*whole.columns.values()}
        self.draws = Draws(self.rows, records, self._column_name)
        taken = {*whole.columns}
        for table in beside:
            names = graph.columns(table)
            if records[table].n_rows == records[root].n_rows and taken.isdisjoint(names):
                taken.update(names)
                self.roots.add(table)
                columns = {name: Symbol(Kind.COLUMN, name=name, rows=self.rows) for name in names}
                self._relations.tables[table] = whole._replace(columns=columns)
        self._views: dict[str, View | None] = {}

    def view(self, table: str) -> View | None:
        """Returns what a proven step shows of the rows of a table."""
        if table not in self._views:
            relation = self.relation(table)
            part = self._part_of(table, relation.rows)
            self._views[table] = None if part is None else self._view_of(relation, part)
        return self._views[table]

    def relation(self, table: str) -> Relation:
        """Returns a table in terms of the root, or as a source if it is not drawn from the root."""
        tables = self._relations.tables
        if table not in tables:
            self._relations.of(table)  # Derivations can form cycles.
            derived = [self._derived(table, step) for step in self.graph.derivations(table)]
            if drawn := next(filter(None, (self._drawn(table, relation) for relation in derived)), None):
                tables[table] = drawn._replace(columns=dict(self._agreed_columns(table, drawn, derived)))
        return tables[table]

    def plan_result(self, plan: op.Plan, whole: op.Plan, step: Derivation) -> Relation:
        """Returns the result of a plan over the tables of `whole`, which are the inputs of a step."""
        return _result_of(plan, whole, step, [*map(self.relation, step.edge.inputs)])

    def rows_read_by(self, step: Derivation) -> list[tuple[str, Part | None]]:
        """Returns the inputs of a step, each with rows whose values can reach its output; None if that is unknown."""
        statement, inputs = step.edge.statement, step.edge.inputs
        views = {table: self.view(table) for table in inputs}
        if not isinstance(statement, PlanStatement) or statement.is_legacy:
            return [(table, view.part if view else None) for table, view in views.items()]
        plan = statement.traced_plan
        result = _result_of(plan, plan, step, [*map(self._with_marked_columns, inputs)])
        read: list[tuple[str, Part | None]] = [(table, None) for table, view in views.items() if not view]
        for column, rows in columns_read(result):
            if views.get(column.table):
                read.append((column.table, self.draws.part_around(rows)))
        return [*dict.fromkeys(read)]

    def _with_marked_columns(self, table: str) -> Relation:
        """Each column names the table that it is read from. A row number holds no data, and stays as it is."""
        relation = self.relation(table)
        columns = {
            name: value if self.draws.is_number(value) else Symbol(Kind.COLUMN, (value,), name, table=table)
            for name, value in relation.columns.items()
        }
        return relation._replace(columns=columns)

    def _column_name(self, value: Symbol) -> str | None:
        column = value.args[0] if value.kind == Kind.COLUMN and value.table else value
        return column.name if column in self._columns else None

    def _derived(self, table: str, step: Derivation) -> Relation:
        for parent in step.edge.inputs:
            self.relation(parent)
        # Another rule of the audit judges ties and margins.
        freedoms = tuple(
            freedom for freedom in step.edge.freedoms if freedom.cause in (Cause.ROWS, Cause.SPLIT)
        )
        return self._relations.result_of(replace(step.edge, freedoms=freedoms), table)

    def _drawn(self, table: str, relation: Relation) -> Relation | None:
        """With as many rows as were drawn, a left join has repeated none."""
        rows, record = Rows(relation.rows.unit, (), relation.rows.conditions), self.graph.trace.records[table]
        if not record.is_padded:
            self.draws.note_count(relation.rows, record.n_rows)
        if self._part_of(table, rows) is None:
            return None
        return Relation(rows, relation.columns, order_by(relation.order, rows))

    def _part_of(self, table: str, rows: Rows) -> Part | None:
        """Parts rest on exact row counts."""
        records, part = self.graph.trace.records, self.draws.part_of(rows)
        is_padded = records[table].is_padded or records[self.root].is_padded
        return None if part is None or is_padded or len(part) != records[table].n_rows else part

    def _agreed_columns(
        self, table: str, drawn: Relation, derived: Sequence[Relation]
    ) -> Iterator[tuple[str, Symbol]]:
        for name, value in drawn.columns.items():
            is_agreed = self._agree is None or self._agree([relation.columns[name] for relation in derived])
            yield name, value if is_agreed else Symbol(Kind.UNPROVEN, name=name, table=table)

    def _view_of(self, relation: Relation, part: Part) -> View:
        def reads_more(value: Symbol) -> bool:
            return isinstance(value.kind, Kind) and value.kind != Kind.LITERAL and value not in self._columns

        mixed = reached_by(relation.columns.values(), reads_more, value_parts)
        copies = {name: value.name for name, value in relation.columns.items() if value in self._columns}
        return View(
            part, copies, frozenset(name for name, value in relation.columns.items() if value not in mixed)
        )


def _result_of(plan: op.Plan, whole: op.Plan, step: Derivation, inputs: Sequence[Relation]) -> Relation:
    tables = dict(zip(op.tables_of(whole), inputs, strict=True))
    results, sort = plan_relations(plan, tables, Choices(lambda _: step.edge.outputs[0])), top_sort(plan)
    return results[plan]._replace(order=tuple(sort_keys(sort.keys, results[sort].columns)) if sort else ())
