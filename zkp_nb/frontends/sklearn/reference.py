"""Runs a model in its own library, whose output is the reference for every proven prediction."""

from __future__ import annotations

import json
import sys
from typing import Any

import numpy as np
import numpy.typing as npt

from zkp_nb.errors import StatementError
from zkp_nb.table.exports import is_of


def booster_classes(model: Any) -> list[int]:
    """The classes of a native booster with an objective of classification; otherwise none."""
    if is_of(model, "xgboost", "Booster"):
        learner = json.loads(model.save_config())["learner"]
        objective, shape = learner["objective"]["name"], learner["learner_model_param"]
        count = int(shape["num_class"]) if shape["num_target"] == "1" else None
    elif is_of(model, "lightgbm", "Booster"):
        dump = model.dump_model(1)
        objective, count = dump.get("objective", ""), dump["num_class"]
    else:
        return []
    is_classifier = objective.startswith(("binary", "multi")) and objective != "binary:logitraw"
    return [*range(max(count, 2))] if is_classifier and count is not None else []


def run_model(
    model: object, method: str, inputs: object, *, table: str, todo: str
) -> npt.NDArray[np.generic]:
    """What a method of the model returns for the rows of the named table.

    Raises:
        StatementError: the library refuses them.
    """
    try:
        if is_of(model, "xgboost", "Booster"):
            inputs = sys.modules["xgboost"].DMatrix(inputs, enable_categorical=True)
        return np.asarray(getattr(model, method)(inputs))
    except Exception as error:  # LightGBM's errors have no narrower base.
        # The library's message can quote a cell, so it stays in the cause.
        raise StatementError(
            f"This `{type(model).__name__}` cannot predict the rows of `{table}` ({type(error).__name__}).",
            todo=todo,
        ) from error
