"""Runs a model in its own library, whose output is the reference for every proven prediction."""

from __future__ import annotations

import numpy as np
import numpy.typing as npt

from zkp_nb.errors import StatementError


def run_model(
    model: object, method: str, inputs: object, *, table: str, todo: str
) -> npt.NDArray[np.generic]:
    """What a method of the model returns for the rows of the named table.

    Raises:
        StatementError: the library refuses them.
    """
    try:
        return np.asarray(getattr(model, method)(inputs))
    except Exception as error:  # LightGBM's errors have no narrower base.
        # The library's message can quote a cell, so it stays in the cause.
        raise StatementError(
            f"This `{type(model).__name__}` cannot predict the rows of `{table}` ({type(error).__name__}).",
            todo=todo,
        ) from error
