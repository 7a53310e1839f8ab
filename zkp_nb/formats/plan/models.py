"""Which tables of a plan are models, as opposed to data."""

from __future__ import annotations

from zkp_nb.formats.plan.operators import Plan, Predict, Scan, operators_of, tables_of


def model_inputs(plan: Plan) -> dict[int, str]:
    """The kind of each input that the plan uses only as a model, by its position in `tables_of(plan)`."""
    operators = [*operators_of(plan)]
    trees = {operator.model for operator in operators if isinstance(operator, Predict)}
    trees -= {operator.table for operator in operators if isinstance(operator, Scan)}
    return {at: "trees" for at, table in enumerate(tables_of(plan)) if table in trees}
