"""Finds, in the dummy data, the group-bys whose keys tell people apart."""

from __future__ import annotations

from typing import Final

import pandas as pd

from zkp_nb.formats.cells.columns import Column as TableColumn
from zkp_nb.formats.methods.document import type_family
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.formats.plan.ranges import find_ranges
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.evaluation.plans import Tables, evaluate_plan, key_on
from zkp_nb.proving.planner.rewriting import pruned
from zkp_nb.util.shared_work import shared_by

_MIN_GROUPS: Final = 4


class Identifiers:
    """Answers for one set of dummy tables.

    Attributes:
        names: for each table, the columns of strings that differ in most rows.
    """

    def __init__(self, tables: Tables) -> None:
        self._tables = tables
        self.schemas = {name: table.data_names for name, table in tables.items()}
        self.names = {name: _name_columns(table) for name, table in tables.items()}
        self._counts: dict[op.Plan, int] = {}

    def identifies(self, aggregate: op.Aggregate) -> bool:
        """Whether its keys have more than half as many values as there are rows.

        Filters are left out: a few selected rows differ in most columns, and may be none of the dummy data.
        """
        groups = _unfiltered(aggregate)
        return _are_many(self.count_rows(groups), self.count_rows(*op.inputs_of(groups)))

    def count_rows(self, rows: op.Plan) -> int:
        """The length of a step on the dummy data."""
        counted = op.Aggregate(input=rows, measures=(op.Measure(name="(count)", function="count"),))
        column = op.Named(name="count", expr=Column(name="(count)"))
        plan = pruned(op.Project(input=counted, columns=(column,)), ["count"], self.schemas)
        assert isinstance(plan, op.Project)
        if plan not in self._counts:
            self._counts[plan] = _count(plan, self._tables)
        return self._counts[plan]


class NoIdentifiers(Identifiers):
    """Answers as if no column told people apart."""

    def __init__(self, identifiers: Identifiers) -> None:
        self._tables = identifiers._tables
        self._counts = identifiers._counts
        self.schemas = identifiers.schemas
        self.names = dict.fromkeys(identifiers.names, frozenset())

    def identifies(self, aggregate: op.Aggregate) -> bool:
        """Never."""
        return False


def _are_many(values: int, rows: int) -> bool:
    return values >= _MIN_GROUPS and 2 * values > rows


@shared_by(key_on)
def _count(plan: op.Project, tables: Tables) -> int:
    ((count,),) = evaluate_plan(plan, tables).rows
    assert isinstance(count, int)
    return count


@shared_by(lambda bound: bound._content)
def _name_columns(bound: BoundTable) -> frozenset[str]:
    table = bound.table
    strings = (column for column in table.columns if type_family(column.type.kind) == "string")
    return frozenset(column.name for column in strings if _are_many(_count_strings(column), table.n_rows))


def _count_strings(column: TableColumn) -> int:
    """The distinct strings of a column, with null as one, counted by their heads."""
    heads = column.parts[0].cells
    if column.null is None or not column.null.any():
        return len(pd.unique(heads))
    return len(pd.unique(heads[~column.null])) + 1


def _unfiltered(plan: op.Plan) -> op.Plan:
    """The plan without its filters, and without the conditions, which need hold only on the filtered rows."""

    def step(operator: op.Plan, inputs: list[op.Plan]) -> op.Plan:
        # The filter of a list of numbers makes a calendar, as for `resample`.
        if isinstance(operator, op.Filter) and not find_ranges(operator):
            return inputs[0]
        return op.with_inputs(op.map_expressions(operator, without_checks), inputs)

    plans: dict[op.Plan, op.Plan] = op.fold(plan, step)
    return plans[plan]
