"""Keeps a step exact that tests, groups or scales values which an earlier step may have rounded.

After `df["rate"] = df.pay / df.age`, each rate is proven to within 1e-9 of the true one. `df[df.rate > 1000]` would
then leave the rows near 1000 to the prover. So its plan calculates the rates again, from the last tables without
error, as it would if the code were one expression.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.bound_arithmetic import EXACT
from zkp_nb.circuits.freedom import UNLIMITED, Bound
from zkp_nb.circuits.operations.building import fresh_name
from zkp_nb.circuits.plans.sensitivity import Deviation, deviation_of
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.operators import Plan, Project, names_of, tables_of, with_renamed_tables
from zkp_nb.frontends.symbolic import Result
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.planner.inlining import inline_table
from zkp_nb.proving.planner.rewriting import pruned
from zkp_nb.proving.project.ledger_trails import read_trail
from zkp_nb.verification.provenance.accumulation import Accumulation
from zkp_nb.verification.trails.flaws import steps_of
from zkp_nb.verification.trails.grading import sources_of

if TYPE_CHECKING:
    from zkp_nb.proving.project.workspace import Workspace

_ANY_ERROR: Final = Bound(1e-12, 1e-9, 1e-3)
"""Stands for the unknown bound of a column of floats."""


class Recalculation:
    """The errors that the logged steps leave in the inputs of one step.

    Args:
        tables: its inputs, by their names in its plans.
    """

    def __init__(self, workspace: Workspace, tables: Mapping[str, BoundTable]) -> None:
        self._workspace = workspace
        self._inputs = [
            table.dataset_id
            for table in tables.values()
            if table.dataset_id in workspace.tables
            and not workspace.tables.unlogged_entries([table.dataset_id])
        ]
        self._read_steps()

    def _read_steps(self) -> None:
        trail = read_trail(self._workspace, self._inputs)
        trace = trail.trace
        sources = sources_of(trace, self._inputs, trail.signers)
        tables = [
            table for dataset_id in self._inputs for table in trace.came_from(dataset_id, *sources).tables
        ]
        steps = steps_of(tables)
        facts = [fact for table in tables for fact in table.facts]
        self._records = trace.records
        self._steps = {output: step for step in steps for output in step.outputs}
        self._rounded = Accumulation(steps, facts, trace.records)
        self._unrounded = Accumulation(steps, facts, trace.records, tolerances=False)

    def is_needed(self, planned: Planned) -> bool:
        """Whether the rounding of earlier steps leaves some rows or values of a plan open."""
        plan, tables = planned.plan, planned.tables
        with_errors = {name: self._deviation(self._rounded, table) for name, table in tables.items()}
        without_errors = {name: self._deviation(self._unrounded, table) for name, table in tables.items()}
        return _open_parts(plan, with_errors) != _open_parts(plan, without_errors)

    def recalculate(self, planned: Planned) -> Planned:
        """Returns a plan with the same result, which includes as few earlier steps as it takes to be exact.

        Raises:
            StatementError: one of those steps has no exact plan, or its inputs are not loaded.
        """
        while self.is_needed(planned):
            planned = self._with_step_to(planned, self._latest_rounded(planned.tables))
        return planned

    def _deviation(self, accumulation: Accumulation, table: BoundTable) -> Deviation:
        if table.dataset_id in self._steps:
            return accumulation.deviation_of(table.dataset_id)
        return Deviation(dict.fromkeys(table.data_names, EXACT), table.record.n_rows)

    def _latest_rounded(self, tables: Mapping[str, BoundTable]) -> str:
        """The name of the last table that has an error, so that none is read again after its step was included."""
        names = {table.dataset_id: name for name, table in tables.items()}
        return next(
            names[dataset_id]
            for dataset_id in reversed(self._steps)
            if dataset_id in names
            and self._rounded.deviation_of(dataset_id) != self._unrounded.deviation_of(dataset_id)
        )

    def _with_step_to(self, planned: Planned, name: str) -> Planned:
        statement = self._plan_statement(planned.tables[name].dataset_id)
        tables = dict(planned.tables)
        new_names = {}
        for scanned, dataset_id in zip(tables_of(statement.plan), statement.inputs, strict=True):
            new_names[scanned] = self._add_table(tables, dataset_id)
        schemas = {table_name: table.data_names for table_name, table in tables.items()}
        definition = with_renamed_tables(statement.plan, new_names)
        plan = inline_table(planned.plan, name, definition, schemas)
        plan = pruned(plan, names_of(plan, schemas), schemas)
        if name in tables_of(plan):
            raise Unsupported("A model is read as a whole table.")
        return Planned(
            plan,
            {table_name: tables[table_name] for table_name in tables_of(plan)},
            bound_formulas=planned.bound_formulas | statement.bound_formulas(self._records),
        )

    def _plan_statement(self, dataset_id: str) -> PlanStatement:
        step = self._steps[dataset_id]
        if not (isinstance(step.statement, PlanStatement) and step.exact and step.kind != "trained"):
            raise Unsupported("An earlier step has no exact plan.")
        return step.statement

    def _add_table(self, tables: dict[str, BoundTable], dataset_id: str) -> str:
        """Returns the name of a dataset among the tables, to which it is added if it is new."""
        for name, table in tables.items():
            if table.dataset_id == dataset_id:
                return name
        if dataset_id not in self._workspace.tables:
            raise Unsupported("The input of an earlier step is not loaded.")
        table = self._workspace.tables.bound_table(dataset_id)
        name = fresh_name(table.name, [*tables])
        tables[name] = table
        return name


def plan_that_floats_decide(result: Result | Plan, tables: Mapping[str, BoundTable]) -> Planned | None:
    """Returns the plan of a reading if errors in its inputs could leave rows or values open. It reads no ledger."""
    plan = Project(input=result.plan, columns=result.columns) if isinstance(result, Result) else result
    with suppress(StatementError, RecursionError):
        schemas = {name: table.data_names for name, table in tables.items()}
        plan = pruned(plan, names_of(plan, schemas), schemas)
        tables = {name: tables[name] for name in tables_of(plan)}
        exact = {name: _assumed_deviation(table, EXACT) for name, table in tables.items()}
        rounded = {name: _assumed_deviation(table, _ANY_ERROR) for name, table in tables.items()}
        if _open_parts(plan, exact) != _open_parts(plan, rounded):
            return Planned(plan, tables)
    return None


def _assumed_deviation(table: BoundTable, error: Bound) -> Deviation:
    """The deviation of a table whose calculated columns could have an error, which could also decide its order."""
    types = table.table.types()
    bounds = {
        name: error if types[name].kind in ("float64", "decimal") else EXACT for name in table.data_names
    }
    return Deviation(bounds, table.record.n_rows, same_order=error == EXACT)


def _open_parts(plan: Plan, tables: Mapping[str, Deviation]) -> Collection[str] | None:
    """The columns of a plan's result that have no bound; None if its rows are open."""
    result = deviation_of(plan, tables)
    return (
        {name for name, bound in result.columns.items() if bound == UNLIMITED} if result.same_rows else None
    )
