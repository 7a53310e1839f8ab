"""The modules that a user has written beside their notebook, whose functions are followed like those of a cell."""

from __future__ import annotations

import ast
import linecache
import sys
import sysconfig
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import cache, lru_cache
from pathlib import Path
from types import FunctionType, ModuleType
from typing import Any, Final

from zkp_nb.frontends.python.files import statements_of
from zkp_nb.frontends.python.slicing import loaded_by
from zkp_nb.util.installed import is_installed

_PACKAGE_FOLDERS: Final = frozenset({"site-packages", "dist-packages"})


@dataclass(frozen=True, eq=False)
class OwnModule:
    """A module of the user's, with its global variables."""

    globals: Mapping[str, Any] = field(repr=False)


@dataclass(frozen=True, eq=False)
class OwnFunction:
    """A plain top-level function of such a module, with the module's global variables."""

    node: ast.FunctionDef
    globals: Mapping[str, Any] = field(repr=False)


def as_own_code(value: object) -> OwnModule | OwnFunction | None:
    """Returns the record of a module or a function of the user's; None for any other value."""
    if type(value) is OwnModule or type(value) is OwnFunction:
        return value
    if type(value) is ModuleType:
        return OwnModule(vars(value)) if _is_own_module(vars(value)) else None
    if type(value) is not FunctionType or value.__closure__ or not _is_own_module(value.__globals__):
        return None
    code = value.__code__
    for node in statements_in_file(code.co_filename):
        if isinstance(node, ast.FunctionDef) and (node.name, node.lineno) == (
            code.co_name,
            code.co_firstlineno,
        ):
            return OwnFunction(node, value.__globals__)
    return None


def functions_called(nodes: Iterable[ast.AST], variables: Mapping[str, Any]) -> list[OwnFunction]:
    """Returns the functions of own modules that some code names, and those that these name in turn."""
    functions: dict[ast.AST, OwnFunction] = {}
    waiting = [(node, variables) for node in nodes]
    while waiting:
        node, scope = waiting.pop()
        owners = [code for name in sorted(loaded_by(node)) if (code := as_own_code(scope.get(name)))]
        for owner in owners:
            for function in _functions_of(owner, attributes_in(node), depth=3):
                if function.node not in functions:
                    functions[function.node] = function
                    waiting.append((function.node, function.globals))
    return [*functions.values()]


def _functions_of(owner: OwnModule | OwnFunction, attributes: Iterable[str], depth: int) -> list[OwnFunction]:
    if isinstance(owner, OwnFunction):
        return [owner]
    members = [as_own_code(owner.globals.get(name)) for name in attributes] if depth else []
    return [
        function for member in members if member for function in _functions_of(member, attributes, depth - 1)
    ]


@lru_cache(maxsize=4096)
def attributes_in(node: ast.AST) -> tuple[str, ...]:
    """Returns the names that stand after a dot in some code."""
    return tuple(dict.fromkeys(part.attr for part in ast.walk(node) if isinstance(part, ast.Attribute)))


def statements_in_file(file: str) -> list[ast.stmt]:
    """Returns the statements of a Python file as it is now; none if it cannot be read."""
    linecache.checkcache(file)
    return _parsed("".join(linecache.getlines(file)))


_parsed: Final = lru_cache(maxsize=64)(statements_of)


def _is_own_module(members: Mapping[str, Any]) -> bool:
    name = str(members.get("__name__"))
    if name == "__main__" or name.partition(".")[0] in ("zkp_nb", *sys.builtin_module_names):
        return False
    # A package without an `__init__.py` has only folders.
    place = members.get("__file__") or next(iter(members.get("__path__") or ()), None)
    return isinstance(place, str) and is_own_file(place)


@cache
def is_own_file(path: str) -> bool:
    """Whether a file belongs neither to Python nor to an installed package."""
    file = Path(path)
    is_in_package_folder = not _PACKAGE_FOLDERS.isdisjoint(file.parts)
    return not (
        is_in_package_folder or file.is_relative_to(sysconfig.get_path("stdlib")) or is_installed(path)
    )
