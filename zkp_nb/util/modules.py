"""Observes the modules that a program imports, without importing any."""

from __future__ import annotations

import sys
from collections.abc import Callable, Container, Sequence
from importlib.machinery import ModuleSpec
from types import ModuleType


def imported(name: str) -> ModuleType | None:
    """The module, if its import has finished.

    A module is in `sys.modules` from the start of its import, which may be running in another thread.
    """
    module = sys.modules.get(name)
    # The import system sets this flag, and has no public way to ask.
    return None if getattr(getattr(module, "__spec__", None), "_initializing", False) else module


class AfterImport:
    """A finder for `sys.meta_path` that calls `action` with each of the named modules, once it has been executed."""

    def __init__(self, names: Container[str], action: Callable[[ModuleType], None]) -> None:
        self._names = names
        self._action = action

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if name not in self._names:
            return None
        # Only later finders, since an earlier one may be asking this one.
        finders = sys.meta_path.copy()
        later = (finder for finder in finders[finders.index(self) + 1 :] if hasattr(finder, "find_spec"))
        spec = next(filter(None, (finder.find_spec(name, path, target) for finder in later)), None)
        if spec is None or (loader := spec.loader) is None:
            return spec

        def exec_module(module: ModuleType) -> None:
            # Restored first, because the same loader may load the package's other modules.
            vars(loader).pop("exec_module", None)
            loader.exec_module(module)
            self._action(module)

        vars(loader)["exec_module"] = exec_module
        return spec
