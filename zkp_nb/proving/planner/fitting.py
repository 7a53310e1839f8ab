"""A plan is only a hint: it is used only if it reproduces the user's table from the committed ones."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.formats.plan.expressions import Expr, Literal, walk
from zkp_nb.formats.plan.operators import Plan, expressions_of, names_by_operator, operators_of
from zkp_nb.formats.plan.positions import position_dependence, top_sort
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.statements.plans.statement import Evaluation, evaluation_of, state_plan
from zkp_nb.table import Table


@dataclass(frozen=True)
class Planned:
    """A plan and the tables that it scans.

    Attributes:
        evaluation: that of a plan that shares a circuit.
        bound_formulas: as in `Result`.
    """

    plan: Plan
    tables: Mapping[str, BoundTable]
    evaluation: Evaluation | None = field(default=None, kw_only=True)
    bound_formulas: frozenset[tuple[int, str]] = field(default=frozenset(), kw_only=True)

    @cached_property
    def expressions(self) -> list[Expr]:
        """Every node of every expression in the plan."""
        exprs = (expr for each in operators_of(self.plan) for expr in expressions_of(each))
        return [each for expr in exprs for each in walk(expr)]

    @property
    def literals(self) -> list[Literal]:
        """The constants in the plan."""
        return [each for each in self.expressions if isinstance(each, Literal)]

    @cached_property
    def names(self) -> set[str]:
        """The names of all its columns and tables."""
        schemas = {name: each.data_names for name, each in self.tables.items()}
        return {
            *schemas,
            *(name for names in names_by_operator(self.plan, schemas).values() for name in names),
        }

    @property
    def is_sorted(self) -> bool:
        """Whether it states an order of its rows."""
        return top_sort(self.plan) is not None

    def reads_order_of(self) -> set[str]:
        """Ids of the tables on whose row order its rows or values depend."""
        schemas = {name: each.data_names for name, each in self.tables.items()}
        return {self.tables[name].dataset_id for name in position_dependence(self.plan, schemas).content}

    def fitted(self, table: Table) -> Planned:
        """Returns this plan after checking that the table is its result.

        Raises:
            StatementError: it is not the result, or the plan cannot be proven.
        """
        self.evaluate(table)
        return self

    def evaluate(self, table: Table) -> Evaluation:
        """Evaluates the plan with an uncommitted table as its result. Raises as `fitted`."""
        result = uncommitted(table, "result", next(iter(self.tables.values())))
        return evaluation_of(self.plan, self.tables, result)

    def statement(self, result: BoundTable) -> PlanStatement:
        """States that a table is the plan's result, and commits the witness tables. Raises as `fitted`."""
        return state_plan(self.plan, self.tables, result, self.evaluation, self.bound_formulas)
