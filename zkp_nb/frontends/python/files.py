"""Small questions about code: its statements, what a call calls, and whether it reads a table from a file."""

from __future__ import annotations

import ast
import re
from typing import Final

_READING: Final = re.compile(r"read_\w+|load_dataset")


def statements_of(code: str) -> list[ast.stmt]:
    """The statements of a cell; none if it cannot be parsed."""
    try:
        return ast.parse(code).body
    except (SyntaxError, ValueError, RecursionError):
        return []


def called_name(node: ast.AST) -> str:
    """The name of the function or method that a call calls; "" for any other node."""
    function = node.func if isinstance(node, ast.Call) else None
    return getattr(function, "attr", None) or getattr(function, "id", "")


def reads_a_file(call: ast.Call) -> bool:
    """Whether its name says so."""
    return bool(_READING.fullmatch(called_name(call)))
