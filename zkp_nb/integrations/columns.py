"""Column-level lineage: which columns of its parents each column of a table is computed from.

It is read from the proven statements, so an asserted step or column has none. The roles are OpenLineage's subtypes.
`zkp_nb.circuits.lineage` answers another question, which columns may affect one, and errs on the side of too many.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final, NamedTuple, TypeAlias

from pydantic import BaseModel

from zkp_nb.circuits.expressions.formula import Reference
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.plan import operators
from zkp_nb.formats.plan.expressions import Column, Expr, columns_of
from zkp_nb.formats.plan.recursion import cache_recursion
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.verification.provenance.tables import Table

DIRECT: Final = ("IDENTITY", "TRANSFORMATION", "AGGREGATION")
"""Roles in which values flow into the output, the weakest change first. The others choose, group or order rows."""

_ROW_ROLES: Final = {
    "predicate": "FILTER",
    "subset": "FILTER",
    "label": "GROUP_BY",
    "by": "GROUP_BY",
    "across": "GROUP_BY",
    "place": "SORT",
    "on": "JOIN",
}
"""Fields of statements that name columns of the first input by which rows are chosen, grouped or ordered."""

_PLAN_ROLES: Final = {"filter": "FILTER", "join": "JOIN", "sort": "SORT"}


class Read(NamedTuple):
    """A use of a column."""

    table: str
    column: str
    role: str = "IDENTITY"


Reads: TypeAlias = frozenset[Read]


@dataclass(frozen=True)
class Lineage:
    """What a table reads.

    Attributes:
        columns: for each of its columns.
        rows: what affects the table as a whole, such as the columns of a filter.
    """

    columns: Mapping[str, Reads]
    rows: Reads = frozenset()

    def read(self, names: Iterable[str], role: str) -> Reads:
        """What some of its columns read, once they are used in this role."""
        return frozenset(
            it._replace(role=_combined(it.role, role)) for name in names for it in self.columns[name]
        )


def lineage_of(table: Table, records: Mapping[str, DatasetRecord]) -> Lineage | None:
    """The lineage of a table from its parents, through any intermediate tables; None unless every step is proven."""
    known = {
        parent: Lineage({it.name: frozenset({Read(parent, it.name)}) for it in records[parent].data_columns})
        for parent in table.parents
    }
    for step in table.steps:
        if not step.proven or step.statement is None:
            return None
        inputs = [known[each] for each in step.statement.inputs]
        for output in step.outputs:
            names = [each.name for each in records[output].columns]
            if isinstance(step.statement, PlanStatement):
                plan = step.statement.traced_plan
                found = _of_plan(plan, dict(zip(operators.tables_of(plan), inputs, strict=True)))
                known[output] = Lineage(dict(zip(names, found.columns.values(), strict=True)), found.rows)
            else:
                known[output] = _of_statement(step.statement, inputs, names)
    return known.get(table.id)


def _combined(first: str, then: str) -> str:
    if first in DIRECT and then in DIRECT:
        return max(first, then, key=DIRECT.index)
    return first if then in DIRECT else then


@cache_recursion
def _of_plan(plan: operators.Plan, tables: Mapping[str, Lineage]) -> Lineage:
    if isinstance(plan, operators.Scan):
        scanned = tables[plan.table]
        return (
            Lineage({**scanned.columns, plan.position: frozenset()}, scanned.rows)
            if plan.position
            else scanned
        )
    inputs = [_of_plan(each, tables) for each in operators.inputs_of(plan)]
    rows = frozenset[Read]().union(*(each.rows for each in inputs))
    if isinstance(plan, operators.Union):
        stacked = zip(*(each.columns.values() for each in inputs), strict=True)
        merged = (frozenset[Read]().union(*each) for each in stacked)
        return Lineage(dict(zip(inputs[0].columns, merged, strict=True)), rows)
    scope = Lineage({name: reads for each in inputs for name, reads in each.columns.items()})

    def computed(expr: Expr) -> Reads:
        return scope.read(columns_of(expr), "IDENTITY" if isinstance(expr, Column) else "TRANSFORMATION")

    def measured(measure: operators.Measure, ordering: str) -> Reads:
        order = columns_of(*(each.expr for each in measure.order))
        return scope.read(columns_of(measure.arg), "AGGREGATION") | scope.read(order, ordering)

    made: dict[str, Reads] = {}
    match plan:
        case operators.Project():
            made = {each.name: computed(each.expr) for each in plan.columns}
        case operators.Aggregate():
            made = {each.name: computed(each.expr) for each in plan.keys}
            made |= {each.name: measured(each, "SORT") for each in plan.measures}
            rows |= scope.read(columns_of(*(each.expr for each in plan.keys)), "GROUP_BY")
        case operators.Window():
            partition = scope.read(columns_of(*plan.partition), "WINDOW")
            made = {each.name: measured(each, "WINDOW") | partition for each in plan.measures}
        case operators.Regress():
            reads = scope.read(columns_of(*operators.expressions_of(plan)), "AGGREGATION")
            made = {output.name: reads for output in plan.outputs}
        case operators.Predict():
            model = tables[plan.model]
            reads = scope.read(columns_of(*plan.features), "TRANSFORMATION")
            reads |= model.read(model.columns, "TRANSFORMATION")
            made = {output.name: reads for output in plan.outputs}
        case _:
            rows |= scope.read(
                columns_of(*operators.expressions_of(plan)), _PLAN_ROLES.get(plan.op, "FILTER")
            )
    names = operators.names_of(plan, {name: [*each.columns] for name, each in tables.items()})
    columns = {**scope.columns, **made}
    return Lineage({name: columns[name] for name in names}, rows)


def _of_statement(statement: Statement, inputs: Sequence[Lineage], names: Sequence[str]) -> Lineage:
    """Statements other than plans name their columns in the same few ways, so they are read by their fields."""
    fields: dict[str, Any] = dict(statement)
    rows = frozenset[Read]().union(*(each.rows for each in inputs))
    chosen = frozenset[Read]()
    for field, role in _ROW_ROLES.items():
        chosen |= inputs[0].read(_mentioned(fields.get(field)), role)
    chosen |= inputs[-1].read(fields.get("right_on") or fields.get("other_on") or (), "JOIN")
    if statement.kind == "rows-without" or (statement.kind == "drop-duplicates" and not fields["subset"]):
        chosen |= frozenset[Read]().union(*(each.read(each.columns, "FILTER") for each in inputs))

    made: dict[str, Reads] = {}
    for name, reads in _computed(statement, fields, inputs):
        made[name] = made.get(name, frozenset()) | reads
    if "into" in fields or statement.kind == "with-totals":
        # Every row is kept, so keys and predicates affect the new columns only.
        indirect = {"FILTER": "TRANSFORMATION", "GROUP_BY": "WINDOW"}
        used = frozenset(it._replace(role=indirect.get(it.role, it.role)) for it in chosen)
        made = {name: reads | used for name, reads in made.items()}
    else:
        rows |= chosen
    copied = inputs[:1] if statement.shape else inputs

    def kept(name: str) -> Reads:
        return frozenset[Read]().union(*(each.columns.get(name, ()) for each in copied))

    return Lineage({name: made[name] if name in made else kept(name) for name in names}, rows)


def _computed(
    statement: Statement, fields: Mapping[str, Any], inputs: Sequence[Lineage]
) -> Iterator[tuple[str, Reads]]:
    """The output columns that are not copies of an input column of their name, with what they read."""
    first, changed = inputs[0], "TRANSFORMATION"
    match statement.kind:
        case "side-by-side":
            yield from ((it.into, inputs[it.input].columns[it.column]) for it in fields["columns"])
        case "derive":
            for it in fields["columns"]:
                role = "IDENTITY" if isinstance(it.formula, Reference) else changed
                yield it.name, first.read(_mentioned(it.formula), role)
        case "clip" | "parsed" | "scaled" | "cast" | "fill-nulls" | "replace":
            for it in fields.get("columns") or fields.get("filled") or [statement]:
                column = it if isinstance(it, str) else it.column
                yield getattr(it, "into", column), first.read([column], changed)
        case "one-hot":
            yield from ((it.into, first.read([fields["column"]], changed)) for it in fields["flags"])
        case "pivot" | "unstack":
            values = _mentioned(fields.get("column") or fields.get("value"))
            reads = first.read(values, "AGGREGATION" if statement.kind == "pivot" else "IDENTITY")
            yield from ((it.into, reads) for it in fields["cells"])
        case "melt":
            yield fields["variable"], frozenset()
            yield fields["value"], first.read(_mentioned(fields["melted"]), "IDENTITY")
        case _ if "aggregates" in fields:
            yield from (
                (it.name, first.read(_mentioned(it.column), "AGGREGATION")) for it in fields["aggregates"]
            )
        case _ if "right_on" in fields:
            for side, taken in zip(inputs, (fields["left"], fields["right"]), strict=True):
                yield from ((it.name, side.columns[it.column]) for it in taken)
        case _ if "into" in fields:
            operands = [fields.get(each) for each in ("column", "left", "right", "cases", "otherwise")]
            if statement.kind == "codes":
                operands.append(fields["by"])
            yield fields["into"], first.read(_mentioned(tuple(operands)), changed)


def _mentioned(value: object) -> Iterator[str]:
    """The columns in a name, a tuple of names, a predicate or a formula."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, Reference):
        yield value.name
    elif isinstance(value, tuple):
        for each in value:
            yield from _mentioned(each)
    elif isinstance(value, BaseModel):
        for field, inner in value:
            # Other strings in a model are constants.
            if field in ("column", "terms") or isinstance(inner, BaseModel):
                yield from _mentioned(inner)
