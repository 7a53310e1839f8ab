"""Recognizes results that only look at rows, or at a few people. Tracking does not log those unasked.

A ledger entry hides values, but shows the step's constants and row counts. `staff[(staff.id == 7) & staff.ill]` with
one row thus tells every reader of the log that person 7 is ill.

A *selection* is an operator that can drop rows. Each row counts as a person, unless it is one of a few large groups,
or a column such as `customer_id` says whom it belongs to.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final

import numpy as np

from zkp_nb.errors import StatementError, TableError, ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Literal, columns_of
from zkp_nb.frontends.symbolic import Result
from zkp_nb.proving.planner.rewriting import pruned
from zkp_nb.proving.statements.plans.evaluator import LoweredPlan, read_witnesses
from zkp_nb.util.headings import Heading, classify_heading
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS, is_parameter_table

if TYPE_CHECKING:
    from zkp_nb.proving.bound_table import BoundTable
    from zkp_nb.proving.disclosure.written import Written
    from zkp_nb.proving.project.derivations import Derivation
    from zkp_nb.proving.project.workspace import Workspace

_MAX_PERSONAL_ROWS: Final = 10_000
"""More rows than this are not taken for those of a few people."""


def is_look(
    workspace: Workspace,
    rows: int,
    parent_ids: Sequence[str],
    derivation: Derivation | None,
    written: Written,
    *,
    is_displayed: bool,
) -> bool:
    """Whether a result of so many rows is about a few people or, if it is only displayed, lists rows."""
    parents = [workspace.tables.bound_table(parent) for parent in parent_ids if parent in workspace.tables]
    if not parents or not (is_displayed or _may_be_few(rows, parents)):
        return False
    aggregates = workspace.gate.aggregates_among(parent_ids)
    planning = derivation and workspace.start_planning(derivation, parents[0], written)
    if planning and planning.readings:
        tables = planning.inputs.tables
        aggregates = workspace.gate.aggregates_among(table.dataset_id for table in tables.values())
        try:
            people = _People(planning.readings[0].result, rows, tables, aggregates)
            return people.are_listed_or_few() if is_displayed else people.are_few()
        except StatementError, TableError, RecursionError:
            if is_displayed:
                return True
    # Without a plan, only the size tells. A displayed result is then left out for lack of a proof.
    sizes = [parent.table.n_rows for parent in parents if parent.dataset_id not in aggregates]
    return not is_displayed and rows < min(FEW_ROWS, max(sizes, default=0))


def _may_be_few(rows: int, parents: Sequence[BoundTable]) -> bool:
    """A quick test that spares most steps a further translation."""
    if rows > _MAX_PERSONAL_ROWS:
        return False
    larger = (parent for parent in parents if parent.table.n_rows > rows)
    return rows < FEW_ROWS or any(any(_person_columns(parent)) for parent in larger)


def _person_columns(table: BoundTable) -> Iterator[str]:
    """Yields the columns that say whom a row belongs to, if a person can have several rows."""
    stride = table.table.n_rows // _MAX_PERSONAL_ROWS + 1
    for column in table.table.columns:
        if classify_heading(column.name) is Heading.PERSON:
            sample = column.parts[0].at(slice(None, None, stride))
            distinct = len(np.unique(sample, axis=0))
            if distinct >= FEW_ROWS and (distinct < len(sample) or stride > 1):
                yield column.name


class _People:
    """Counts the people behind the operators of a plan. It evaluates only those whose size matters.

    Args:
        rows: of the result.
        aggregates: the ids of the tables whose rows are groups.
    """

    def __init__(
        self,
        result: Result | op.Plan,
        rows: int,
        tables: Mapping[str, BoundTable],
        aggregates: Collection[str],
    ) -> None:
        self._tables = tables
        self._aggregates = aggregates
        self._schemas = {name: table.data_names for name, table in tables.items()}
        self._person_columns = {name for table in tables.values() for name in _person_columns(table)}
        if isinstance(result, Result):
            needed = columns_of(*(column.expr for column in result.columns))
            self._plan = pruned(result.plan, {*needed, *self._person_columns}, self._schemas)
        else:
            self._plan = result
        self._rows = {_origin_of_rows(self._plan): rows}
        self._individuals: dict[op.Plan, bool] = {}
        self._few: dict[op.Plan, bool] = {}
        self._counts_limits = True

    def are_few(self) -> bool:
        """Whether the result is about a few people that the plan selects by a condition."""
        self._counts_limits = False  # The row count of `head(3)` is the user's own number, and tells nothing.
        return self._is_about_few(self._plan)

    def are_listed_or_few(self) -> bool:
        """Whether the result has a row for each person, or any part of the plan is about a few."""
        if self._has_individuals(self._plan):
            return True
        operators = [*op.operators_of(self._plan)]
        scans = [scan for scan in operators if isinstance(scan, op.Scan) and self._has_individuals(scan)]
        is_small = bool(scans) and max(map(self._count_rows, scans)) < FEW_ROWS
        return is_small or any(map(self._is_about_few, operators))

    def _is_about_few(self, plan: op.Plan) -> bool:
        if plan not in self._few:
            inputs = _row_inputs(plan)
            many = [source for source in inputs if not self._is_about_few(source)]
            inherits = len(many) < len(inputs) and not any(map(self._has_individuals, many))
            self._few[plan] = inherits or any(map(self._selects_few, _selections(plan)))
        return self._few[plan]

    def _selects_few(self, selection: op.Plan) -> bool:
        if not self._has_individuals(selection) or (not self._counts_limits and _is_by_position(selection)):
            return False
        rows = self._count_rows(selection)
        if not FEW_ROWS <= rows <= _MAX_PERSONAL_ROWS:
            return rows < FEW_ROWS
        columns = self._person_columns.intersection(op.names_of(selection, self._schemas))
        return any(self._count_values(selection, column) < FEW_ROWS for column in columns)

    def _has_individuals(self, plan: op.Plan) -> bool:
        if plan not in self._individuals:
            self._individuals[plan] = self._find_individuals(plan)
        return self._individuals[plan]

    def _find_individuals(self, plan: op.Plan) -> bool:
        if isinstance(plan, op.Scan):
            table = self._tables[plan.table]
            is_parameters = is_parameter_table(table.name, table.table.n_rows, table.table.names)
            return not is_parameters and table.dataset_id not in self._aggregates
        if isinstance(plan, op.Regress) or not any(map(self._has_individuals, _row_inputs(plan))):
            return False
        if not isinstance(plan, op.Aggregate):
            return True
        if not plan.keys:
            return False
        # Many small groups, such as totals by customer, are still individuals.
        groups = self._count_rows(plan)
        return groups > FEW_ROWS and groups > self._count_rows(plan.input) // FEW_ROWS

    def _count_rows(self, plan: op.Plan) -> int:
        plan = _origin_of_rows(plan)
        if isinstance(plan, op.Scan):
            return self._tables[plan.table].table.n_rows
        if plan not in self._rows:
            constant = op.Named(name="one", expr=Literal(type="number", value="1"))
            projection = op.Project(input=pruned(plan, (), self._schemas), columns=(constant,))
            count = read_witnesses({"": projection}, self._tables, _count_live_rows)[""]
            if isinstance(count, ZkpError):
                raise count
            self._rows[plan] = count
        return self._rows[plan]

    def _count_values(self, plan: op.Plan, column: str) -> int:
        key = op.Named(name=column, expr=Column(name=column))
        return self._count_rows(op.Aggregate(input=plan, keys=(key,)))


def _is_by_position(selection: op.Plan) -> bool:
    """Whether a selection is a limit, or a filter that tests only the row numbers of tables."""
    if not isinstance(selection, op.Filter):
        return isinstance(selection, op.Sort)
    positions = {scan.position for scan in op.operators_of(selection) if isinstance(scan, op.Scan)}
    return _origin_of_rows(selection.input).op == "scan" and positions.issuperset(
        columns_of(selection.predicate)
    )


def _count_live_rows(lowered: LoweredPlan) -> int:
    return int(lowered.relation.rows.mask.sum())


def _origin_of_rows(plan: op.Plan) -> op.Plan:
    """The first operator from the top that can change the number of rows."""
    while isinstance(plan, op.Project | op.Window | op.Predict) or (
        isinstance(plan, op.Sort) and not (plan.limit or plan.offset)
    ):
        plan = plan.input
    return plan


def _row_inputs(plan: op.Plan) -> Sequence[op.Plan]:
    """The inputs whose rows reach the operator's result."""
    is_test = isinstance(plan, op.Join) and plan.how in ("semi", "anti")
    return op.inputs_of(plan)[:1] if is_test else op.inputs_of(plan)


def _selections(plan: op.Plan) -> Iterator[op.Plan]:
    """Yields the operator if it is a selection, and the filters that a total such as `(df.id == 7).sum()` implies."""
    if isinstance(plan, op.Filter | op.Join | op.Sort) and _origin_of_rows(plan) is plan:
        yield plan
    if isinstance(plan, op.Aggregate):
        yield from _implied_filters(plan)


def _implied_filters(plan: op.Aggregate | op.Project) -> Iterator[op.Filter]:
    for test in op.parts_of(plan):
        if isinstance(test, Call) and test.function in ("=", "in", "not_distinct"):
            names_a_value = any(isinstance(operand, Literal) for operand in test.args)
            if names_a_value and any(isinstance(operand, Column) for operand in test.args):
                yield op.Filter(input=plan.input, predicate=test)
    if isinstance(plan.input, op.Project):
        yield from _implied_filters(plan.input)
