"""Column-level lineage: which columns of its parents each column of a table is computed from.

It is read from the proven statements, so an asserted step or column has none. The roles are OpenLineage's subtypes.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from itertools import chain
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.formats.plan import operators as op
from zkp_nb.verification.flow.model import Aspect, Nodes
from zkp_nb.verification.flow.operators import FULL_JOIN, Choices, plan_relations, sort_keys
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.flow.steps import step_flow
from zkp_nb.verification.flow.symbols import Kind, Symbol, walk
from zkp_nb.verification.provenance.tables import Table

DIRECT: Final = ("IDENTITY", "TRANSFORMATION", "AGGREGATION")
"""Roles in which values flow into the output, the weakest change first. The others choose, group or order rows."""

_GROUPINGS: Final = ("group-table", "pivot", "unstack")
_AGGREGATIONS: Final = ("group-table", "pivot", "with-totals")
_COPIES: Final = (Kind.JOINED, Kind.GROUP_KEY, Kind.RIGHT, Kind.DESCENDING, Kind.NULLS_FIRST)
"""The symbols that have the value of their first argument."""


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


def lineage_of(table: Table, records: Records) -> Lineage | None:
    """The lineage of a table from its parents, through any intermediate tables; None unless every step is proven."""
    known = {
        parent: Lineage(
            {column.name: frozenset({Read(parent, column.name)}) for column in records[parent].data_columns}
        )
        for parent in table.parents
    }
    for step in table.steps:
        statement = step.statement
        if not step.proven or statement is None:
            return None
        inherited = frozenset[Read]().union(*(known[parent].rows for parent in statement.inputs))
        for output in step.outputs:
            if isinstance(statement, PlanStatement):
                lineage = _of_plan(statement, known, records)
            else:
                lineage = _of_flow(statement, output, known, records)
            known[output] = Lineage(lineage.columns, inherited | lineage.rows)
    return known.get(table.id)


def _in_role(role: str, reads: Iterable[Reads]) -> Reads:
    """Returns what some values read, once they are used in a role."""
    return frozenset(
        read._replace(role=_combined(read.role, role)) for of_value in reads for read in of_value
    )


def _combined(first: str, then: str) -> str:
    if first in DIRECT and then in DIRECT:
        return max(first, then, key=DIRECT.index)
    return first if then in DIRECT else then


def _of_plan(statement: PlanStatement, known: Mapping[str, Lineage], records: Records) -> Lineage:
    plan, sources = statement.traced_plan, Relations((), (), records)
    tables = dict(zip(op.tables_of(plan), map(sources.of, statement.inputs), strict=True))
    results = plan_relations(plan, tables, Choices(lambda _: ""))
    sorts = (operator for operator in results if isinstance(operator, op.Sort))
    keys = [key for sort in sorts for key in sort_keys(sort.keys, results[sort].columns)]
    result = results[plan]
    reads: dict[Symbol, Reads] = {}
    rows = frozenset[Read]()
    for symbol in walk([result.rows.symbol, *keys, *result.columns.values()]):
        if symbol.kind == Kind.COLUMN and symbol.rows:
            reads[symbol] = known[symbol.rows.unit.table].columns[symbol.name]
        else:
            reads[symbol] = _value_reads(symbol, reads)
        rows |= _row_reads(symbol, reads)
    names = (column.name for column in records[statement.outputs[0]].columns)
    columns = dict(zip(names, map(reads.__getitem__, result.columns.values()), strict=True))
    return Lineage(columns, rows | _in_role("SORT", map(reads.__getitem__, keys)))


def _value_reads(value: Symbol, reads: Mapping[Symbol, Reads]) -> Reads:
    operands = [reads[operand] for operand in value.args]
    if value.kind in _COPIES or (value.kind, value.settings) == (Kind.COMPUTED, FULL_JOIN):
        return operands[0]
    match value.kind:
        case Kind.ROWS | Kind.LINK | Kind.GROUPS | Kind.UNION:
            return frozenset()
        case Kind.STACKED | Kind.LIST:
            return _in_role("IDENTITY", operands)
        case Kind.STATISTIC:
            return _in_role("AGGREGATION", operands[:1]) | _in_role("WINDOW", operands[1:])
        case Kind.TOTAL:
            return _in_role("AGGREGATION", operands[:1]) | _in_role("SORT", operands[2:])
        case Kind.NUMBER:
            return _in_role("WINDOW", operands)
        case Kind.STEP:
            return _in_role("AGGREGATION", operands)
    return _in_role("TRANSFORMATION", operands)


def _row_reads(symbol: Symbol, reads: Mapping[Symbol, Reads]) -> Reads:
    operands = [reads[operand] for operand in symbol.args]
    match symbol.kind:
        case Kind.ROWS:
            return _in_role("FILTER", operands[2:])
        case Kind.LINK:
            return _in_role("JOIN", operands[:1])
        case Kind.STEP if symbol.settings == FULL_JOIN:
            return _in_role("JOIN", operands)
        case Kind.GROUPS:
            return _in_role("GROUP_BY", operands)
    return frozenset()


def _of_flow(statement: Statement, output: str, known: Mapping[str, Lineage], records: Records) -> Lineage:
    """A flow tells operands from what selects rows, and the kind of the step gives the roles."""
    flow, kind = step_flow(statement, output, records), statement.kind

    def read(role: str, nodes: Nodes) -> Reads:
        compared = (known[node.table].columns.values() for node in nodes if node.aspect is Aspect.DUPLICATES)
        named = (known[node.table].columns[node.column] for node in nodes if node.column)
        return _in_role(role, chain(named, *compared))

    computing = "AGGREGATION" if kind in _AGGREGATIONS else "TRANSFORMATION"
    columns = {
        name: read("IDENTITY" if column.copies else computing, column.operands)
        | read("WINDOW", column.selectors - flow.rows)
        for name, column in flow.columns.items()
    }
    choosing = "JOIN" if kind.endswith("join") else "GROUP_BY" if kind in _GROUPINGS else "FILTER"
    return Lineage(columns, read(choosing, flow.rows))
