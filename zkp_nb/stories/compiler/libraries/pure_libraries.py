"""Finds the installed libraries that can be compiled like the script's own modules."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import cache
from importlib.machinery import EXTENSION_SUFFIXES, PathFinder
from importlib.util import find_spec
from pathlib import Path
from typing import Final

from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.stories.compiler.session import Session
from zkp_nb.util.reasons import as_reason

_MISSING: Final = "is not installed"
_MAX_SOURCE_BYTES: Final = 256 * 1024
"""A larger library takes long to rewrite, and is unlikely to use only supported operations."""


def libraries_to_compile(session: Session, problems: Iterable[Problem]) -> frozenset[str]:
    """The small pure-Python libraries that caused some of these problems of a run."""
    names = {_library_behind(problem) for problem in problems} - {""} - session.libraries.compiled
    return frozenset(name for name in names if not _obstacle(name))


def with_library_cause(problem: Problem, in_trial: Sequence[Problem]) -> Problem:
    """The problem, and why the library behind it is not compiled, if there is one.

    Args:
        in_trial: the problems of the run that tried to compile it.
    """
    library = _library_behind(problem)
    if not library:
        return problem
    if obstacle := _obstacle(library):
        rewrite = "Install it with pip." if obstacle == _MISSING else problem.rewrite
        return replace(problem, cause=f"{problem.cause} `{library}` {obstacle}.", rewrite=rewrite)
    inner = min(in_trial, key=lambda other: other.location != problem.location, default=None)
    if inner is None:
        return problem
    failure = f"{problem.cause} Compiling `{library}` fails:"
    public_cause = inner._public_cause and f"{failure} {inner._public_cause}"
    return replace(problem, cause=f"{failure} {as_reason(inner.cause).cause}", _public_cause=public_cause)


def _library_behind(problem: Problem) -> str:
    """The third-party library whose member a problem names, or ""."""
    name = problem.subject.partition(".")[0] if problem.code == "unsupported-member" else ""
    return "" if name in sys.stdlib_module_names else name


def _obstacle(name: str) -> str:
    """Why a library cannot be compiled at all, as the end of a sentence. Empty if it can be tried."""
    spec = PathFinder.find_spec(name)
    if spec is None and name not in sys.modules and find_spec(name) is None:
        return _MISSING
    if spec is None or not str(spec.origin).endswith(".py"):
        return "is no plain Python package"
    return _obstacle_in(Path(str(spec.origin)))


@cache
def _obstacle_in(origin: Path) -> str:
    size = 0
    for file in origin.parent.rglob("*") if origin.stem == "__init__" else [origin]:
        if file.name.endswith(tuple(EXTENSION_SUFFIXES)):
            return "has native code, which cannot be compiled"
        if file.suffix == ".py":
            size += file.stat().st_size
        if size > _MAX_SOURCE_BYTES:
            return f"has more than {_MAX_SOURCE_BYTES // 1024} KiB of source, which is too much to compile"
    return ""
