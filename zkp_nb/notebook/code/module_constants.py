"""Constants that the user wrote in a module of their own, such as `MIN_AGE = 18` in config.py."""

from __future__ import annotations

import ast
import sys
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from types import ModuleType
from typing import Any


def imported_literals(nodes: Iterable[ast.AST], variables: Mapping[str, Any]) -> Iterator[object]:
    """The values of `NAME` and `module.NAME` in some code, where a module's source assigns them as literals."""
    for node in nodes:
        match node:
            case ast.Attribute(value=ast.Name(id=owner), attr=name) if isinstance(
                variables.get(owner), ModuleType
            ):
                yield from _literal(variables[owner], name)
            case ast.Name(id=name) if type(variables.get(name)) in (int, float, str, tuple, list, set, dict):
                for module in [*sys.modules.values()]:
                    if type(module) is ModuleType and vars(module).get(name) is variables[name]:
                        yield from _literal(module, name)


def _literal(module: ModuleType, name: str) -> Iterator[object]:
    """The literal that the source assigns, never the current value, which may have been computed since."""
    file = vars(module).get("__file__")
    if isinstance(file, str) and file.endswith(".py") and module.__name__ != "__main__":
        with suppress(OSError, SyntaxError, ValueError):
            assigned = _assigned(file, Path(file).stat().st_mtime_ns)
            if name in assigned:
                yield assigned[name]


@lru_cache(maxsize=64)
def _assigned(file: str, modified: int) -> dict[str, object]:
    """Top-level assignments of literals; `modified` only keys the cache."""
    found: dict[str, object] = {}
    for node in ast.parse(Path(file).read_bytes()).body:
        match node:
            case (
                ast.Assign(targets=[ast.Name(id=name)], value=value)
                | ast.AnnAssign(target=ast.Name(id=name), value=ast.expr() as value)
            ):
                with suppress(ValueError, TypeError):
                    found[name] = ast.literal_eval(value)
    return found
