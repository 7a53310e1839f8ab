"""Finds the installed libraries that can be compiled like the script's own modules."""

from __future__ import annotations

import sys
from collections.abc import Iterable
from functools import cache
from importlib.machinery import EXTENSION_SUFFIXES, PathFinder
from pathlib import Path
from typing import Final

from zkp_nb.methods.compilation import Problem
from zkp_nb.methods.compiler.session import Session

_MAX_SOURCE_BYTES: Final = 256 * 1024
"""A larger library takes long to rewrite, and is unlikely to use only supported operations."""


def libraries_to_compile(session: Session, problems: Iterable[Problem]) -> frozenset[str]:
    """The small pure-Python libraries that caused some of these problems of a run."""
    causes = {problem.cause for problem in problems}
    names = {
        member.partition(".")[0]
        for member in session.unsupported_members
        if any(f"`{member}`" in cause for cause in causes)
    }
    return frozenset(filter(_is_compilable, names - sys.stdlib_module_names - session.compiled_libraries))


def _is_compilable(name: str) -> bool:
    spec = PathFinder.find_spec(name)
    return bool(spec and str(spec.origin).endswith(".py") and _is_small_and_pure(Path(str(spec.origin))))


@cache
def _is_small_and_pure(origin: Path) -> bool:
    size = 0
    for file in origin.parent.rglob("*") if origin.stem == "__init__" else [origin]:
        if file.suffix == ".py":
            size += file.stat().st_size
        if size > _MAX_SOURCE_BYTES or file.name.endswith(tuple(EXTENSION_SUFFIXES)):
            return False
    return True
