"""Finds the equivalent of a library's function or class by its dotted name."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from importlib import import_module
from typing import Final, TypeVar

from zkp_nb.frontends.signatures.parameters import Function

MODULES: Final = {
    "numpy": "weighted",
    "scipy": "distributions samples moments",
    "statsmodels": "weighted survival proportions",
    "sklearn": "classification scores",
    "lifelines": "survival",
    "fairlearn": "fairness",
}
"""For each library, the modules of this package that have its equivalents. They are imported on first use."""

_registered: Final[dict[str, tuple[Function, str, str]]] = {}

F = TypeVar("F", bound=Function)


def replaces(*modules: str, name: str = "") -> Callable[[F], F]:
    """Registers a function or a `LibraryObject` in place of the one with its name, or `name`, in these modules.

    Its optional parameters have the library's names and defaults. One that it leaves out is refused.
    """

    def register(function: F) -> F:
        real_name = name or function.__name__
        _registered.update({f"{module}.{real_name}": (function, modules[0], real_name) for module in modules})
        return function

    return register


@cache
def paths_in(library: str) -> tuple[str, ...]:
    """The dotted names that have an equivalent."""
    for module in MODULES.get(library, "").split():
        import_module(f"{__package__}.{module}")
    return tuple(path for path in _registered if path.startswith(f"{library}."))


def has_equivalents(module: str) -> bool:
    """Whether a module or one of its submodules has any."""
    return any(path.startswith(f"{module}.") for path in paths_in(module.partition(".")[0]))


def equivalent_of(path: str) -> Function | None:
    """What the user's code gets for a dotted name. It is the same object each time."""
    return _bind(*_registered[path]) if path in paths_in(path.partition(".")[0]) else None


@cache
def _bind(function: Function, module: str, name: str) -> Function:
    # It needs the stand-ins of pandas, which need this module.
    from zkp_nb.frontends.equivalents.calls import bind

    return bind(function, module, name)
