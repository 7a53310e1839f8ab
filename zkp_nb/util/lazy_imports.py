"""Lazy imports of the data libraries, which verifying a receipt never uses.

Modules of this package import them as usual, but use nothing from numpy or pyarrow at import time. So a
program that only verifies neither waits for these libraries nor needs them installed.
"""

from __future__ import annotations

import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from importlib.util import find_spec
from types import ModuleType
from typing import Any, Final

_LIBRARIES: Final = ("numpy", "pyarrow")


class _Deferred(ModuleType):
    """A module that becomes the real one when it is used."""

    def __getattr__(self, name: str) -> Any:
        _end()
        try:
            real = import_module(self.__name__)
        except ImportError:
            defer_data_libraries()  # they are not installed, and verifying must still work
            raise
        vars(self).update(vars(real))
        return getattr(real, name)


class _Finder(MetaPathFinder, Loader):
    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        return ModuleSpec(name, self, is_package=True) if name.partition(".")[0] in _LIBRARIES else None

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        module = _Deferred(spec.name)
        module.__path__ = []
        return module

    def exec_module(self, module: ModuleType) -> None:
        """There is nothing to read yet."""


_FINDER: Final = _Finder()


def defer_data_libraries() -> None:
    """Has them read when they are first used, where that is still to come."""
    if sys.modules.keys().isdisjoint(_LIBRARIES) and _FINDER not in sys.meta_path:
        sys.meta_path.insert(0, _FINDER)


def defer_missing_libraries() -> None:
    """Lets this package be imported where they are not installed, as in `zkp-nb-verifier`."""
    if sys.modules.keys().isdisjoint(_LIBRARIES) and not any(map(find_spec, _LIBRARIES)):
        defer_data_libraries()


def _end() -> None:
    """Has them found as usual from now on."""
    if _FINDER in sys.meta_path:
        sys.meta_path.remove(_FINDER)
    for name in [name for name, module in sys.modules.copy().items() if type(module) is _Deferred]:
        del sys.modules[name]
