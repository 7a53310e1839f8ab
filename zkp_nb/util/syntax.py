"""Parses Python code in a process whose threads may do so at the same time."""

from __future__ import annotations

import ast
from collections.abc import Callable
from contextlib import suppress
from typing import Final, TypeVar

_Tree = TypeVar("_Tree")
_ATTEMPTS: Final = 20


def parse_python(code: str) -> ast.Module:
    """Returns `ast.parse(code)`.

    Before Python 3.11.8, that raises `SystemError` if a finaliser lets another thread parse meanwhile:
    https://github.com/python/cpython/issues/106905.
    """
    return _retrying(lambda: ast.parse(code))


def parse_expression(code: str) -> ast.expr:
    """Returns the tree of an expression, as `parse_python` does that of statements."""
    return _retrying(lambda: ast.parse(code, mode="eval").body)


def _retrying(parse: Callable[[], _Tree]) -> _Tree:
    for _ in range(_ATTEMPTS):
        with suppress(SystemError):
            return parse()
    return parse()
