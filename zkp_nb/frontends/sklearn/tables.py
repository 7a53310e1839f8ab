"""The table that stands for a fitted model."""

from __future__ import annotations

from zkp_nb.frontends.sklearn.fitted import ModelUnclear, unwrap
from zkp_nb.frontends.sklearn.models import LINEAR
from zkp_nb.frontends.sklearn.parameters import Parameters, is_linear
from zkp_nb.frontends.trees.table import model_table


def table_of(model: object) -> object:
    """The frame that predictions of the model read.

    Raises:
        ModelUnclear: it is not fitted, or is of a kind that is not supported.
    """
    if is_linear(model, LINEAR):
        return Parameters(model).frame
    if trees := model_table(model):
        return trees.frame
    raise ModelUnclear(
        f"This `{type(unwrap(model)).__name__}` is not a fitted linear model or tree ensemble.",
        todo="Fit a model such as LogisticRegression, Ridge or RandomForestClassifier.",
    )
