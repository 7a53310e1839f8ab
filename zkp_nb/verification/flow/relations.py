"""The rows, the order and the columns of each table of a derivation, as symbols.

`Parts` and `Terms` begin at the one table that was split, and stop at a filter or a join. This goes back through those
to the sources. A step that it cannot follow gets a unit of its own, of which nothing is known.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.circuits.freedom import Cause
from zkp_nb.circuits.operations.formulas import predicate_expr
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, Node, all_of, call, distinct_nodes, rewrite
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.shuffles import is_free_numbering
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.catalogue import catalogue_flow
from zkp_nb.verification.flow.model import Aspect, Flow, Nodes
from zkp_nb.verification.flow.operators import (
    Relation,
    joined,
    order_by,
    plan_relation,
    sort_keys,
    symbol_of,
    whole_step,
)
from zkp_nb.verification.flow.symbols import ONE, ONE_ROW, Kind, Rows, Symbol, list_of, number_of

_FOLLOWED_CHOICES: Final = (Cause.SPLIT, Cause.ORDER, Cause.ASSERTED, Cause.TOLERANCE)
"""The freedoms that have symbols. With any other, equal formulas of two steps may have different values."""

_SPLITS: Final = ("split", "stratified-split")
_JOINS: Final = {"left-join": "left", "inner-join": "inner"}


class Relations:
    """Follows one derivation of some tables.

    Args:
        steps: parents first. A table at which they begin is a source.
        facts: what is proven about the tables. Only their sort keys matter.
        source_names: a name for each source, by its id. With these, the symbols hold nothing that follows from the
            data: no ids, no row counts, and no conclusions from those. They then serve only to compare exact steps.
    """

    def __init__(
        self,
        steps: Sequence[ProvenanceEdge],
        facts: Iterable[ProvenanceEdge],
        records: Records,
        *,
        source_names: Mapping[str, str] | None = None,
    ) -> None:
        self.records, self._source_names = records, source_names
        self._is_general = source_names is not None
        self.tables: dict[str, Relation] = {}
        self.single_links: set[Symbol] = set()
        """The links that give no row two partners, as the row counts show."""
        self._sorts = {
            fact.inputs[0]: fact.statement for fact in facts if fact.statement and fact.statement.sort_key
        }
        for edge in steps:
            inputs = [self.of(table) for table in edge.inputs]
            for table in edge.outputs:
                if table not in self.tables:
                    relation = self._output(_Step(edge, table, inputs))
                    if self._is_general:
                        self.tables[table] = self._generalised(relation)
                    else:
                        self.tables[table] = self._counted(relation, table, edge)

    def of(self, table: str) -> Relation:
        """Returns the relation of a table, given its id."""
        if table not in self.tables:
            record, known_as = self.records[table], (self._source_names or {}).get(table, table)
            size = ONE_ROW if record.n_rows == 1 and not record.is_padded else ""
            rows = Rows(Symbol(Kind.SOURCE, name=size, table=known_as))
            columns = {
                column.name: Symbol(Kind.COLUMN, name=column.name, rows=rows, is_nullable=column.nullable)
                for column in record.data_columns
            }
            self.tables[table] = Relation(rows, columns, (Symbol(Kind.POSITION, rows=rows),))
        return self.tables[table]

    def _names(self, table: str) -> list[str]:
        return [column.name for column in self.records[table].data_columns]

    def _output(self, step: _Step) -> Relation:
        edge, statement = step.edge, step.edge.statement
        is_padded = any(self.records[table].is_padded for table in (*edge.inputs, step.output))
        has_other_choice = any(freedom.cause not in _FOLLOWED_CHOICES for freedom in edge.freedoms)
        if statement is None or not edge.proven or edge.grows or is_padded or has_other_choice:
            relation = whole_step(step.inputs, self._names(step.output), table=step.output, is_proven=False)
        elif isinstance(statement, PlanStatement) and not statement.is_legacy:
            relation = self._plan_output(statement, step)
        else:
            relation = self._catalogue_output(statement, step)
        return relation if relation.order else self._with_chosen_order(relation, step.output)

    def _with_chosen_order(self, relation: Relation, table: str) -> Relation:
        """Whatever the order of a table is, all that keep it have the same one."""
        sort = self._sorts.get(table)
        keys = tuple(relation.columns[name] for name in sort.sort_key) if sort else ()
        settings = _settings_of(sort) if sort else ""
        salt = "" if self._is_general else table
        chosen = Symbol(Kind.CHOSEN, keys, rows=relation.rows, settings=settings, table=salt)
        return relation._replace(order=(chosen,))

    def _plan_output(self, statement: PlanStatement, step: _Step) -> Relation:
        plan, names = statement.traced_plan, self._names(step.output)
        if is_free_numbering(plan):
            (source,) = step.inputs
            place = Symbol("+", (Symbol(Kind.CHOSEN, rows=source.rows, table=step.output), ONE))
            return source._replace(columns=dict.fromkeys(names, place))
        if statement.kind == "trained":
            return whole_step(step.inputs, names, settings=_settings_of(statement), table=step.output)
        if self._is_general:
            plan = _plan_without_counts(statement, step, self.records)
        tables = dict(zip(op.tables_of(plan), step.inputs, strict=True))
        relation, sorted_relation = plan_relation(plan, tables, step.output)
        rounded = () if self._is_general else statement.rounds.union(statement.bounds(self.records))
        columns = {
            name: Symbol(Kind.ROUNDED, (value,), table=step.output) if name in rounded else value
            for name, value in zip(names, relation.columns.values(), strict=True)
        }
        order: tuple[Symbol, ...] = ()
        sort = top_sort(plan)
        if sort and sorted_relation and statement.order_sources(self.records) is not None:
            keys = sort_keys(sort.keys[: statement.ordered_by], sorted_relation.columns)
            order = order_by(keys, relation.rows)
        return Relation(relation.rows, columns, order)

    def _catalogue_output(self, statement: Statement, step: _Step) -> Relation:
        names, first = self._names(step.output), step.inputs[0]
        if statement.kind in _JOINS and not statement.is_plan:
            return _join_output(statement, step)
        flow = None if statement.is_plan else catalogue_flow(statement, step.output, self.records)
        # The outputs of one step differ, and so do those of two weak steps with the same inputs.
        settings = f"{_settings_of(statement)} {statement.outputs.index(step.output)}"
        salt = "" if step.edge.exact else step.output
        if flow is None or not _keeps_rows_apart(flow, step):
            return whole_step(step.inputs, names, settings=settings, table=salt)
        columns = {}
        for name in names:
            column = flow.columns[name]
            if len(column.copies) == 1 and (not column.selectors or len(flow.carried) > 1):
                (columns[name],) = self._symbols_of(frozenset(column.copies))
            else:
                read = self._symbols_of(column.inputs)
                rows = None if flow.row_wise else first.rows
                columns[name] = Symbol(Kind.COMPUTED, read, name, rows, settings, salt)
        if flow.carried[0].at_least_once:
            keeps_order = statement.row_order in (RowOrder.KEPT, RowOrder.READ, RowOrder.ALIGNED)
            is_ordered = keeps_order and statement.order_sources(self.records) is not None
            return Relation(first.rows, columns, first.order if is_ordered else ())
        chosen = Symbol(Kind.COMPUTED, self._symbols_of(flow.rows), settings=settings, table=salt)
        return Relation(first.rows.where(*self._conditions(statement, step) or [chosen]), columns)

    def _conditions(self, statement: Statement, step: _Step) -> list[Symbol]:
        """The conditions on the rows that a step of the catalogue keeps, if they are known."""
        fields, first = dict(statement), step.inputs[0]
        match statement.kind:
            case "filter":
                source = Source(statement.inputs[0], self.records[statement.inputs[0]])
                return [symbol_of(predicate_expr(fields["predicate"], source), first.columns)]
            case "drop-nulls":
                return [_is_present(first.columns[name]) for name in fields["subset"]]
            case kind if kind in _SPLITS:
                part = Symbol(Kind.PART, rows=first.rows, table=" ".join(statement.outputs))
                return [Symbol("=", (part, number_of(statement.outputs.index(step.output))))]
            case "rows-without":
                return self._without(step)
        return []

    def _without(self, step: _Step) -> list[Symbol]:
        """Each row that is left out removes the row that it is a copy of. The counts show that it removes no other."""
        whole, left_out = step.inputs
        before, removed = (self.records[table].n_rows for table in step.edge.inputs)
        is_copy = (
            left_out.columns == whole.columns and whole.rows.where(*left_out.rows.conditions) == left_out.rows
        )
        if not is_copy or self.records[step.output].n_rows != before - removed:
            return []
        further = [test for test in left_out.rows.sorted_conditions if test not in whole.rows.conditions]
        return [Symbol(Kind.WITHOUT, tuple(further))]

    def _symbols_of(self, nodes: Nodes) -> tuple[Symbol, ...]:
        symbols = []
        for node in sorted(nodes, key=lambda node: (node.column, node.aspect)):
            relation = self.of(node.table)
            if node.column:
                symbols.append(relation.columns[node.column])
            elif node.aspect is Aspect.ROWS:
                symbols.append(relation.rows.symbol)
            else:
                symbols.append(list_of(relation.order))
        return tuple(symbols)

    def _generalised(self, relation: Relation) -> Relation:
        """`dropna()` is proven by a test of each column that has nulls, and next month those are others."""
        rows = relation.rows
        if rows.unit.kind != Kind.SOURCE:
            return relation
        source = next(table for table in self.tables.values() if table.rows.unit == rows.unit)
        tests = {_is_present(column) for column in source.columns.values() if column.is_nullable}
        if not tests or not tests <= rows.conditions:
            return relation
        conditions = (rows.conditions - tests) | {Symbol(Kind.COMPLETE, (rows.unit,))}
        return relation._replace(rows=Rows(rows.unit, rows.links, conditions))

    def _counted(self, relation: Relation, table: str, edge: ProvenanceEdge) -> Relation:
        """With as many rows as its input, a filter has dropped none, and a left join has repeated none."""
        if not edge.inputs or self.records[table].n_rows != self.records[edge.inputs[0]].n_rows:
            return relation
        before, after = self.of(edge.inputs[0]).rows, relation.rows
        if before.unit != after.unit:
            return relation
        only_filters = before.links == after.links and before.conditions <= after.conditions
        only_joins = (
            before.conditions == after.conditions and before.links == after.links[: len(before.links)]
        )
        if only_filters or only_joins:
            self.single_links.update(after.links[len(before.links) :])
            return Relation(before, relation.columns, order_by(relation.order, before))
        return relation


class _Step(NamedTuple):
    """One output of a step, and the relations of its inputs."""

    edge: ProvenanceEdge
    output: str
    inputs: Sequence[Relation]


def _plan_without_counts(statement: PlanStatement, step: _Step, records: Records) -> op.Plan:
    """A share names its table by its place among the inputs, which says nothing outside its step."""

    def with_rows(place: re.Match[str]) -> str:
        return f"of rows {step.inputs[int(place[1])].rows.symbol.digest.hex()}"

    def rename(node: Node) -> Node:
        if isinstance(node, Literal) and node not in authors_own:
            return node.model_copy(update={"value": re.sub("of table ([0-9]+)", with_rows, node.value)})
        return node

    authors_own = {*distinct_nodes([statement.plan])}
    return rewrite(statement.plan_without_counts(records), rename)


def _is_present(value: Symbol) -> Symbol:
    return Symbol("not", (Symbol("is_null", (value,)),))


def _settings_of(statement: Statement) -> str:
    document = statement.document()
    return json.dumps([document[field] for field in ("kind", "parameters", "results")], sort_keys=True)


def _keeps_rows_apart(flow: Flow, step: _Step) -> bool:
    """Whether each output row is one row of the first input, and is that row in any further input that it copies."""
    if not flow.carried or flow.carried[0].table != step.edge.inputs[0] or not flow.carried[0].at_most_once:
        return False
    if len(flow.carried) == 1:
        return True
    return step.edge.kind == "side-by-side" and len({(side.rows, side.order) for side in step.inputs}) == 1


def _join_output(statement: Statement, step: _Step) -> Relation:
    """The result of a join of the catalogue, which proves that its key is unique on the right."""
    parameters = statement.document()["parameters"]
    left, right = (_with_prefix(side, prefix) for side, prefix in zip(step.inputs, "lr", strict=True))
    pairs = zip(parameters["on"], parameters["right_on"], strict=True)
    equalities = [call("=", Column(name=f"l{ours}"), Column(name=f"r{theirs}")) for ours, theirs in pairs]
    whole = joined(left, right, _JOINS[statement.kind], all_of(equalities), is_unique=True)
    columns = {
        taken["name"]: whole.columns[side[0] + taken["column"]]
        for side in ("left", "right")
        for taken in parameters[side]
    }
    return Relation(whole.rows, columns)


def _with_prefix(relation: Relation, prefix: str) -> Relation:
    return relation._replace(columns={prefix + name: value for name, value in relation.columns.items()})
