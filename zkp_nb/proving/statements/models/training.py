"""States that a linear model was fitted to its training rows."""

from __future__ import annotations

from collections.abc import Mapping
from math import inf, sqrt

from zkp_nb.circuits.models.objectives import Objective
from zkp_nb.circuits.models.training import TOLERANCES, Trained
from zkp_nb.circuits.plans.circuit import LATEST, WIDTHS, Circuit
from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.statement import stated_of_tables
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan.expressions import Expr
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.proving.bound_table import BoundTable, records_of
from zkp_nb.proving.statements.plans.statement import evaluation_of
from zkp_nb.proving.statements.witness_tables import WitnessTables


def state_training(objective: Objective, tables: Mapping[str, BoundTable], model: BoundTable) -> Trained:
    """The statement with the least tolerance that holds. Commits its witness tables.

    Raises:
        StatementFalse: the gradient is beyond every tolerance, or the statistics are not those of the rows.
        StatementError: the objective cannot be proven for these tables.
    """
    inputs = {name: tables[name] for name in tables_of(objective.rows)}
    scanned = inputs | {objective.model_table: model}
    distance = gradient_of(objective, scanned)
    tolerance = next((it for it in TOLERANCES if distance < 0.99 * float(it)), None)
    if tolerance is None:
        raise StatementFalse(
            f"The gradient at the coefficients is {distance:.2g} standard errors from zero, "
            f"and at most {TOLERANCES[-1]} can be proven.",
            why="The model was fitted to other rows or with weights, or its solver stopped early.",
            todo='For a logistic regression, pass solver="newton-cholesky" and tol=1e-8.',
        )
    plan, witnesses = objective.plan(tolerance), WitnessTables(model)
    found = evaluation_of(plan, scanned, model)
    for number, table in enumerate(found.witnesses, 1):
        witnesses.add(table, f"{model.name[:150]}: witness {number}")
    sources = {name: table.source for name, table in scanned.items()}
    statement = Trained(
        inputs=tuple(table.dataset_id for table in inputs.values()),
        outputs=(model.dataset_id,),
        witnesses=witnesses.ids,
        objective=objective,
        tolerance=tolerance,
        **stated_of_tables(plan, sources, model.source) | found.fields,
    )
    return witnesses.committed(statement, *inputs.values())


def gradient_of(objective: Objective, tables: Mapping[str, BoundTable]) -> float:
    """The largest component of the gradient, in standard errors. The tables include the model.

    Raises:
        StatementFalse: a component has no standard error.
    """
    plan, components = objective.gradient()
    builder = Builder(records_of(*tables.values()))
    sources = {name: builder.table(table.dataset_id, may_be_empty=True) for name, table in tables.items()}
    circuit = Circuit(WIDTHS[-1], tables={it.dataset_id: it.table for it in tables.values()}, version=LATEST)
    exprs = [expr for component in components for expr in component]
    relation = Lowering(circuit, plan, sources, sources[objective.model_table]).relation_for(exprs)

    def value(expr: Expr) -> float:
        rows = relation.rows
        return float(reals.nearest_floats(rows, reals.real(rows, relation.value(expr)))[rows.mask][0])

    pairs = [(value(gradient), value(variance)) for gradient, variance in components]
    if not all(0 < variance < inf for _, variance in pairs):
        raise StatementFalse(
            "A feature is 0 in all training rows, so they do not determine its coefficient.",
            todo="Drop that feature, or use a penalty.",
        )
    return max(abs(gradient) / sqrt(variance) for gradient, variance in pairs)
