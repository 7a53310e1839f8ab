"""Values of the running session, for variables whose code could not be followed. They count as computed."""

from __future__ import annotations

import inspect
from datetime import date, timedelta
from decimal import Decimal
from types import ModuleType
from typing import Any, Final

import numpy as np

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.python.libraries import Library, front_end
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic, Unknown, literal
from zkp_nb.util.reason_kinds import unsupported_name

MAX_ITEMS: Final = 1_000
MAX_ARRAY: Final = 32
"""A longer array is taken for a column, which is not a constant."""

_SCALARS: Final = (bool, int, float, str, Decimal, date, timedelta, np.generic, type(None))


class Settings(Symbolic):
    """An object of the user's, such as parsed arguments. Its stored attributes are read; no property is run."""

    def __init__(self, real: object) -> None:
        self._real = real

    def __getattr__(self, name: str) -> Any:
        found = read(inspect.getattr_static(self._real, name, ...), depth=1)
        if isinstance(found, Unknown):
            raise Unsupported(unsupported_name(name))
        return found


def read(value: Any, depth: int = 3) -> Any:
    """A value of the session as the translation may see it."""
    found = copied(value, depth)
    return found if isinstance(found, Library | Settings) else CONTEXT.get().mask(found)


def copied(value: Any, depth: int) -> Any:
    """A copy of plain data, which the interpreter may change; `Unknown` for anything else."""
    if isinstance(value, _SCALARS):
        return value
    if isinstance(value, ModuleType):
        return Library(value.__name__)
    module = type(value).__module__
    if (module.startswith("sklearn.") and hasattr(type(value), "fit")) or (
        module.startswith(("xgboost.", "lightgbm.")) and hasattr(type(value), "predict")
    ):
        return front_end("sklearn").of_real(value)
    if isinstance(value, np.ndarray) and value.size <= MAX_ARRAY:
        return value.copy()
    if module.startswith("pandas") and type(value).__name__.endswith("Index") and len(value) <= MAX_ARRAY:
        return copied(value.tolist(), depth)
    if depth and isinstance(value, (list, tuple, set, frozenset, dict)) and len(value) <= MAX_ITEMS:
        if isinstance(value, dict):
            CONTEXT.get().codes.update(
                literal(it) for it in value.values() if isinstance(it, (int, np.integer))
            )
            return {key: copied(each, depth - 1) for key, each in value.items()}
        kind = next(each for each in (list, tuple, set, frozenset) if isinstance(value, each))
        return kind(copied(each, depth - 1) for each in value)
    if module in ("__main__", "argparse", "types") and not callable(value):
        return Settings(value)
    return Unknown(f"A value of type {type(value).__name__} is not supported.")
