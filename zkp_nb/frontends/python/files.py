"""Small questions about code: its statements, what a call calls, and whether it reads a table from a file."""

from __future__ import annotations

import ast
import re
from functools import lru_cache
from typing import Final

_READING: Final = re.compile(r"(read|scan)_\w+|load_dataset")


def statements_of(code: str) -> list[ast.stmt]:
    """The statements of a cell; none if it cannot be parsed."""
    try:
        return ast.parse(code).body
    except SyntaxError, ValueError, RecursionError:
        return []


@lru_cache(maxsize=4096)
def one_per_line(code: str) -> str:
    """The code with each top-level statement on a line of its own, so that a line identifies a statement."""
    lines = [line.encode(errors="surrogatepass") for line in code.split("\n")]
    for line, column in reversed(_line_breaks(code)):
        lines[line - 1 : line] = lines[line - 1][:column], lines[line - 1][column:]
    return b"\n".join(lines).decode(errors="surrogatepass")


def moved_line(code: str, line: int, column: int) -> int:
    """The line that a position of the code has in `one_per_line`."""
    return line + sum(start <= (line, column) for start in _line_breaks(code))


def _line_breaks(code: str) -> list[tuple[int, int]]:
    statements = statements_of(code) if ";" in code else []
    return [(statement.lineno, statement.col_offset) for statement in statements if statement.col_offset]


def called_name(node: ast.AST) -> str:
    """The name of the function or method that a call calls; "" for any other node."""
    function = node.func if isinstance(node, ast.Call) else None
    return getattr(function, "attr", None) or getattr(function, "id", "")


def reads_a_file(call: ast.Call) -> bool:
    """Whether its name says so."""
    return bool(_READING.fullmatch(called_name(call)))
