"""The statement that a linear model minimizes an objective on its training rows."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import ClassVar, Final, Literal, Self, TypeAlias, get_args

from pydantic import BaseModel, Field, model_validator

from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.models.objectives import Objective
from zkp_nb.circuits.plans.circuit import LEAN, WIDTHS, Circuit
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.statement import Records, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import count_of, name_of
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.expressions import Call
from zkp_nb.formats.plan.operators import Plan, Scan, tables_of
from zkp_nb.formats.plan.text import describe

Tolerance: TypeAlias = Literal["0.000001", "0.00001", "0.0001", "0.001", "0.01", "0.1", "0.2"]
TOLERANCES: Final[tuple[Tolerance, ...]] = get_args(Tolerance)
"""In standard errors. A fit that includes a quarter of test rows is typically off by 0.6 in each component, and
scikit-learn's default solver by up to 0.12 on 20,000 standardized rows with a rare class.
"""

Slack: TypeAlias = Literal[Tolerance, "0.5", "1", "2", "5", "10", "100"]
SLACKS: Final[tuple[Slack, ...]] = get_args(Slack)


@register
class Trained(PlanStatement):
    """The output is a linear model at which the gradient of an objective over the inputs is nearly zero.

    The plan is not in the document: it follows from the objective. It scans the output too, and returns its row only if
    the gradient is small.

    Attributes:
        tolerance: bounds the gradient in nominal units; see `Component`.
        slack: bounds it in standard errors, from version 3 on; None if no such bound is proven.
    """

    kind: ClassVar[str] = "trained"
    row_order = RowOrder.OPEN

    plan: Plan = Field(default=Scan(table=""), exclude=True)
    objective: Objective
    tolerance: Tolerance
    slack: Slack | None = Field(default=None, exclude_if=lambda slack: slack is None)

    @model_validator(mode="after")
    def _fits(self) -> Self:
        vars(self)["plan"] = self.objective.plan(self.tolerance, self.slack)
        if (
            len(self.inputs) != len(tables_of(self.objective.rows))
            or len(self.outputs) != 1
            or self.outputs[0] in self.inputs
            or self.width not in WIDTHS
            or self.version < (3 if self.slack else 2)
            or self.renamed
            or (self.inlines and self.version < LEAN)
        ):
            raise StatementError("A statement of kind 'trained' does not fit its objective.")
        return self

    @property
    def scanned_ids(self) -> tuple[str, ...]:
        return (*self.inputs, *self.outputs)

    @property
    def claimed(self) -> BaseModel:
        return self.objective

    @property
    def traced_plan(self) -> Plan:
        return self.objective.lineage_plan()

    def circuit(self, builder: Builder) -> Circuit:
        if builder.table(self.outputs[0], may_be_empty=True).extent.rows != 1:
            raise StatementError("The table of a linear model must have one row.")
        return super().circuit(builder)

    def freedoms(self, records: Records, names: Mapping[str, str]) -> Iterator[Freedom]:
        yield from super().freedoms(records, names)
        if self.slack not in TOLERANCES and (self.version > 2 or self.objective.has_binary_features):
            yield Freedom(
                Cause.SLACK,
                f"The gradient of {name_of(names, self.outputs[0])} is only proven to be {self.bound_text()}: "
                "the prover could pick coefficients that fit other rows.",
            )

    def bound_text(self) -> str:
        """What is proven of the gradient, to follow "is"."""
        if self.slack:
            return f"within {self.slack} standard error{'' if self.slack == '1' else 's'} of zero"
        causes = f"{'rare 0/1 features and ' if self.objective.has_binary_features else ''}large residuals"
        return f"within {self.tolerance} nominal standard errors of zero (a bound that {causes} widen)"

    def model_text(self) -> str:
        """The kind of its model, with the settings."""
        objective = self.objective
        kind = "a logistic regression" if objective.loss == "logistic" else "a least-squares regression"
        strength = f"{'C' if isinstance(objective.penalty, Call) else 'alpha'} = {objective.strength.value}"
        penalty = f"an L2 penalty ({strength})" if objective.is_penalized else "no penalty"
        return f"{kind} with {penalty}{'' if objective.intercept else ' and no intercept'}"

    def sentence(
        self, names: Mapping[str, str], *, has_ties: bool = False, columns: Collection[str] = ()
    ) -> str:
        objective = self.objective
        scanned = zip(tables_of(objective.rows), self.inputs, strict=True)
        tables = {name: names.get(table, table[:12]) for name, table in scanned}
        target = "column" if objective.targets == 1 else count_of(objective.targets, "column")
        notes = "; ".join([*self._rounding_notes(), *self._float_notes()])
        text = (
            f"{name_of(names, self.outputs[0])} is {self.model_text()}. Its gradient is {self.bound_text()} "
            f"when it predicts the last {target} from the others of "
            f"{describe(objective.rows, tables, has_rowid=self.has_rowid, columns=columns)}."
        )
        if objective.statistics:
            query = describe(objective.statistics, tables, has_rowid=self.has_rowid, columns=columns)
            text += f" Its preprocessing has the statistics{f' ({notes})' if notes else ''} of {query}."
        return text
