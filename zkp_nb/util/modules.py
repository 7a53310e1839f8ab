"""Finds the libraries that a program has imported, without importing any."""

from __future__ import annotations

import sys
from types import ModuleType


def imported(name: str) -> ModuleType | None:
    """The module, if its import has finished.

    A module is in `sys.modules` from the start of its import, which may be running in another thread.
    """
    module = sys.modules.get(name)
    # The import system sets this flag, and has no public way to ask.
    return None if getattr(getattr(module, "__spec__", None), "_initializing", False) else module
