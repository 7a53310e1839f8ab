"""numpy, imported on first use.

A circuit describes its witness beside its constraints, in functions that only the prover calls. Modules that a
verifier imports take numpy from here, and use nothing of it at import time, so verifying works without it.
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING

__all__ = ["np", "npt"]


class LazyModule:
    """Stands for a module, and imports it when one of its attributes is first read."""

    __slots__ = ("__dict__", "_name")

    def __init__(self, name: str) -> None:
        self._name = name

    def __getattr__(self, name: str) -> object:
        if name.startswith("__"):  # asked by tools that inspect a module's globals
            raise AttributeError(name)
        module = import_module(self._name)
        self.__dict__ = vars(module)  # Later reads then cost no more than those of the module.
        return getattr(module, name)


if TYPE_CHECKING:
    import numpy as np
    import numpy.typing as npt
else:
    np, npt = LazyModule("numpy"), LazyModule("numpy.typing")
