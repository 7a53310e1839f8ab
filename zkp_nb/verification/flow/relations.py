"""The rows, the order and the columns of each table of a derivation, as symbols.

Whatever a step leaves open is a symbol of its own: `UNPROVEN` for a column, `PICKED` or `PART` for rows, and `CHOSEN`
for an order. All that the step only copies stays the source's symbol. A step that cannot be followed at all gets a
unit of its own, of which nothing is known.
"""

from __future__ import annotations

import json
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cached_property
from typing import Final, NamedTuple

from zkp_nb.circuits.exactness import Chain
from zkp_nb.circuits.freedom import Cause
from zkp_nb.circuits.operations.formulas import predicate_expr
from zkp_nb.circuits.plans.circuit import Repetition
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, Node, all_of, call, distinct_nodes, rewrite
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.shuffles import is_free_numbering
from zkp_nb.formats.plan.ties import tie_sensitive_operators
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.flow.model import Aspect, Flow, Nodes
from zkp_nb.verification.flow.operators import (
    Choices,
    Relation,
    joined,
    order_by,
    plan_relations,
    position_in,
    sort_keys,
    symbol_of,
    whole_step,
)
from zkp_nb.verification.flow.steps import counted_flow, step_flow
from zkp_nb.verification.flow.symbols import (
    ONE,
    ONE_ROW,
    SINGLE,
    TOLERANCE,
    Kind,
    Rows,
    Symbol,
    is_present,
    list_of,
    number_of,
)

_OWN_SYMBOLS: Final = frozenset({Cause.SPLIT, Cause.ORDER, Cause.ASSERTED, Cause.TOLERANCE})
"""The freedoms that have symbols of their own. Any other makes what it may decide `PICKED`."""

_SPLITS: Final = ("split", "stratified-split")
_JOINS: Final = {"left-join": "left", "inner-join": "inner"}


class Relations:
    """Follows one derivation of some tables.

    Args:
        steps: parents first. A table at which they begin is a source.
        facts: what is proven about the tables. Only their sort keys and unique keys matter.
        source_names: a name for each source, by its id. With these, the symbols hold nothing that follows from the
            data: no ids, no row counts, and no conclusions from those. They then serve only to compare steps.
        keeps_sort_keys: false drops the keys of a sort with ties, as the ids of steps once did.
    """

    def __init__(
        self,
        steps: Sequence[ProvenanceEdge],
        facts: Iterable[ProvenanceEdge],
        records: Records,
        *,
        source_names: Mapping[str, str] | None = None,
        keeps_sort_keys: bool = True,
    ) -> None:
        self.records, self._source_names = records, source_names
        self._is_general, self._keeps_sort_keys = source_names is not None, keeps_sort_keys
        self.tables: dict[str, Relation] = {}
        self.single_links: set[Symbol] = set()
        """The links that give no row two partners, as the row counts show."""
        self._steps = steps
        self._facts = [fact.statement for fact in facts if fact.statement and fact.proven]
        self._sorts = {fact.inputs[0]: fact for fact in self._facts if fact.sort_key}
        self._choosers = defaultdict[str, dict[str, int]](dict)
        self._chosen_orders: dict[Symbol, str] = {}
        """The table that was first in each order."""
        self._joins = defaultdict[Symbol, list[PlanStatement]](list)
        """The plans that make each link."""
        self._sorted_keys: list[tuple[frozenset[Symbol], Rows, PlanStatement]] = []
        for edge in steps:
            for table in edge.outputs:
                if table not in self.tables:
                    self.tables[table] = self.result_of(edge, table)

    def result_of(self, edge: ProvenanceEdge, table: str) -> Relation:
        """Returns the relation that a step gives one of its outputs."""
        relation = self._output(_Step(edge, table, [self.of(parent) for parent in edge.inputs]))
        if self._is_general:
            return self._generalised(_without_chosen_counts(relation))
        return relation if self._is_padded(edge) else self._counted(relation, table, edge)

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

    def is_free(self, symbol: Symbol) -> bool:
        """Returns whether a symbol stands for rows, an order or a value that the prover could choose."""
        if symbol in self._chosen_orders:
            return self._chosen_orders[symbol] in self._open_tables
        return symbol.kind in (Kind.PICKED, Kind.PART, Kind.CHOSEN)

    def repetition(self, link: Symbol) -> Repetition:
        """Returns whose rows a join may repeat, as far as the proofs and the row counts show."""
        if link.name == SINGLE or link in self.single_links:
            return Repetition.RIGHT
        proven = (plan.proven_keys(self.records).repetition for plan in self._joins.get(link, ()))
        return max(proven, default=Repetition.BOTH_SIDES)

    def is_unique(self, keys: Collection[Symbol], rows: Rows) -> bool:
        """Returns whether a fact or the proof of a sort shows that no two of these rows agree in some keys."""

        def covers(unique: Iterable[Symbol], whole: Rows) -> bool:
            is_among = (whole.unit, whole.links) == (
                rows.unit,
                rows.links,
            ) and whole.conditions <= rows.conditions
            return is_among and all(key in keys for key in unique)

        for fact in self._facts:
            if (table := self.tables.get(fact.inputs[0])) is None:
                continue
            # The fact says nothing of rows with a null.
            nullable = {column.name for column in self.records[fact.inputs[0]].columns if column.nullable}
            for names in fact.unique_keys(lambda _: ()):
                if nullable.isdisjoint(names) and covers((table.columns[name] for name in names), table.rows):
                    return True
        return any(
            covers(unique, whole) and plan.proven_keys(self.records).has_distinct_sort_keys
            for unique, whole, plan in self._sorted_keys
        )

    @cached_property
    def _open_tables(self) -> set[str]:
        """A table that no plan orders may still be sorted by a unique key, or have a single row."""
        chain = Chain(self._facts, self.records, {})
        for step in self._steps:
            if step.statement:
                chain.add_examined(step.statement, step.freedoms)
        asserted = (table for step in self._steps if not step.statement for table in step.outputs)
        return chain.open.union(asserted)

    def _names(self, table: str) -> list[str]:
        return [column.name for column in self.records[table].data_columns]

    def _is_padded(self, edge: ProvenanceEdge) -> bool:
        return any(self.records[table].is_padded for table in (*edge.inputs, *edge.outputs))

    def _choice_id(self, chooser: str, choice: str) -> str:
        """Tells a choice of one step from the same choice in others. Without ids, the steps are counted."""
        if not self._is_general:
            return chooser
        choosers = self._choosers[choice]
        return str(choosers.setdefault(chooser, len(choosers)))

    def _output(self, step: _Step) -> Relation:
        edge, statement = step.edge, step.edge.statement
        if statement is None or not edge.proven or edge.grows:
            relation = self._unproven_output(step)
        elif isinstance(statement, PlanStatement) and not statement.is_legacy:
            relation = self._plan_output(statement, step)
        elif self._is_padded(edge):
            relation = self._unproven_output(step)
        else:
            relation = self._catalogue_output(statement, step)
        return relation if relation.order else self._with_chosen_order(relation, step.output)

    def _unproven_output(self, step: _Step) -> Relation:
        choice = self._choice_id(step.output, Kind.STEP)
        return whole_step(step.inputs, self._names(step.output), table=choice, is_proven=False)

    def _with_chosen_order(self, relation: Relation, table: str, keys: Sequence[Symbol] = ()) -> Relation:
        """Whatever the order of a table is, all that keep it have the same one. A plan may have proven its `keys`."""
        sort = self._sorts.get(table)
        if sort:
            keys = [*keys, *(relation.columns[name] for name in sort.sort_key)]
        settings = _settings_of(sort) if sort else ""
        salt = "" if self._is_general else table
        chosen = Symbol(Kind.CHOSEN, tuple(keys), rows=relation.rows, settings=settings, table=salt)
        self._chosen_orders[chosen] = table
        return relation._replace(order=(chosen,))

    def _plan_output(self, statement: PlanStatement, step: _Step) -> Relation:
        plan, names = statement.traced_plan, self._names(step.output)
        if is_free_numbering(plan):
            (source,) = step.inputs
            number = Symbol(Kind.CHOSEN, rows=source.rows, table=self._choice_id(step.output, Kind.CHOSEN))
            return source._replace(columns=dict.fromkeys(names, Symbol("+", (number, ONE))))
        if statement.kind == "trained":
            if step.other_choices:
                return self._unproven_output(step)
            return whole_step(step.inputs, names, settings=_settings_of(statement), table=step.output)
        if self._is_general:
            plan = _plan_without_counts(statement, step, self.records)
        tables = dict(zip(op.tables_of(plan), step.inputs, strict=True))
        choices = Choices(lambda choice: self._choice_id(step.output, choice), _free_operators(plan, step))
        results = plan_relations(plan, tables, choices, for_ids=self._is_general)
        relation = results[plan]
        rounded = () if self._is_general else statement.rounds.union(statement.bounds(self.records))
        columns = dict(zip(names, relation.columns.values(), strict=True))
        for name in columns.keys() & rounded:
            cause = "" if name in statement.rounds else TOLERANCE
            columns[name] = Symbol(Kind.ROUNDED, (columns[name],), cause, table=step.output)
        for operator, result in results.items():
            if isinstance(operator, op.Join):
                sides = (results[side].rows.links for side in op.inputs_of(operator))
                for link in {*result.rows.links}.difference(*sides):
                    self._joins[link].append(statement)
        result, sort = Relation(relation.rows, columns), top_sort(plan)
        if sort is None:
            return result
        proven_keys = sort.keys[: statement.ordered_by]
        keys = sort_keys(proven_keys, results[sort].columns)
        if statement.order_sources(self.records) is None:
            return self._with_chosen_order(result, step.output, keys if self._keeps_sort_keys else ())
        values = frozenset(symbol_of(key.expr, results[sort].columns) for key in proven_keys)
        self._sorted_keys.append((values, relation.rows, statement))
        return result._replace(order=order_by(keys, relation.rows))

    def _catalogue_output(self, statement: Statement, step: _Step) -> Relation:
        names, first = self._names(step.output), step.inputs[0]
        if statement.kind in _JOINS and not statement.is_plan and not step.other_choices:
            return _join_output(statement, step)
        # The ids of steps must stay as they were released, with coarser formulas for some rare kinds.
        is_refined = not self._is_general
        flow = None
        if is_refined:
            flow = counted_flow(statement, step.output, self.records)
        elif not statement.is_plan:
            flow = step_flow(statement, step.output, self.records)
        if flow and is_refined and statement.kind == "side-by-side" and not _keeps_rows_apart(flow, step):
            return _side_by_side_output(flow, step)
        # The outputs of one step differ, and so do those of two weak steps with the same inputs.
        settings = f"{_settings_of(statement)} {statement.outputs.index(step.output)}"
        salt = "" if step.edge.exact else self._choice_id(step.output, statement.kind)
        if flow is None or not _keeps_rows_apart(flow, step):
            if step.picks or step.edge.unproven:
                return self._unproven_output(step)
            return whole_step(step.inputs, names, settings=settings, table=salt)
        columns = {}
        for name in names:
            column = flow.columns[name]
            if column.asserted:
                columns[name] = Symbol(Kind.UNPROVEN, name=name, table=salt)
                continue
            is_own = (
                not column.selectors
                or len(flow.carried) > 1
                or (name in flow.carried[0].names and is_refined)
            )
            if len(column.copies) == 1 and not column.rounded and is_own:
                (columns[name],) = self._symbols_of(frozenset(column.copies))
                continue
            read = self._symbols_of(column.inputs)
            rows = None if flow.row_wise else first.rows
            columns[name] = Symbol(Kind.COMPUTED, read, name, rows, settings, salt)
            if step.other_choices:
                columns[name] = Symbol(Kind.PICKED, (columns[name],), table=salt)
        if flow.carried[0].at_least_once:
            keeps_order = statement.row_order in (RowOrder.KEPT, RowOrder.READ, RowOrder.ALIGNED)
            is_ordered = keeps_order and statement.order_sources(self.records) is not None
            return Relation(first.rows, columns, first.order if is_ordered else ())
        conditions = [] if step.other_choices else self._conditions(statement, step)
        kind = Kind.PICKED if step.picks else Kind.COMPUTED
        is_kept = Symbol(kind, self._symbols_of(flow.rows), settings=settings, table=salt)
        return Relation(first.rows.where(*conditions or [is_kept]), columns)

    def _conditions(self, statement: Statement, step: _Step) -> list[Symbol]:
        """The conditions on the rows that a step of the catalogue keeps, if they are known."""
        fields, first = dict(statement), step.inputs[0]
        match statement.kind:
            case "filter":
                source = Source(statement.inputs[0], self.records[statement.inputs[0]])
                return [symbol_of(predicate_expr(fields["predicate"], source), first.columns)]
            case "drop-nulls":
                return [is_present(first.columns[name]) for name in fields["subset"]]
            case kind if kind in _SPLITS:
                split = self._choice_id(" ".join(statement.outputs), Kind.PART)
                part = Symbol(Kind.PART, rows=first.rows, table=split)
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
        tests = {is_present(column) for column in source.columns.values() if column.is_nullable}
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

    @property
    def other_choices(self) -> set[Cause]:
        """Its freedoms that have no symbols of their own."""
        return {freedom.cause for freedom in self.edge.freedoms} - _OWN_SYMBOLS

    @property
    def picks(self) -> bool:
        """Whether the prover may have had a say in which rows it has."""
        return bool(self.other_choices) or any(freedom.cause is Cause.SPLIT for freedom in self.edge.freedoms)


def _free_operators(plan: op.Plan, step: _Step) -> Collection[op.Plan]:
    """Returns the operators whose results the prover could influence. Only ties can be traced to single ones."""
    if not step.other_choices:
        return ()
    if step.other_choices != {Cause.TIES}:
        return {*op.operators_of(plan)}
    schemas = {name: [*table.columns] for name, table in zip(op.tables_of(plan), step.inputs, strict=True)}
    return tie_sensitive_operators(plan, schemas)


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


def _without_chosen_counts(relation: Relation) -> Relation:
    """Where the prover numbers the rows of a split, the sizes of its parts belong to that choice."""

    def without_count(test: Symbol) -> Symbol:
        is_cut = test.kind in ("<", ">=") and test.args[0].kind == Kind.CHOSEN and test.args[0].table
        return Symbol(test.kind, (test.args[0], Symbol(Kind.PICKED))) if is_cut else test

    rows = relation.rows
    return relation._replace(rows=Rows(rows.unit, rows.links, frozenset(map(without_count, rows.conditions))))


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


def _side_by_side_output(flow: Flow, step: _Step) -> Relation:
    """Tables in different orders are joined on their row numbers."""
    first, columns = step.inputs[0], {}
    for side, carried in zip(step.inputs, flow.carried, strict=True):
        places = Symbol("=", (position_in(first), Symbol(Kind.RIGHT, (position_in(side),))))
        link = Symbol(Kind.LINK, (places,), SINGLE, side.rows)
        is_aligned = (side.rows, side.order) == (first.rows, first.order)
        for new, old in carried.names.items():
            columns[new] = side.columns[old] if is_aligned else Symbol(Kind.JOINED, (side.columns[old], link))
    return first._replace(columns={name: columns[name] for name in flow.columns})


def _with_prefix(relation: Relation, prefix: str) -> Relation:
    return relation._replace(columns={prefix + name: value for name, value in relation.columns.items()})
