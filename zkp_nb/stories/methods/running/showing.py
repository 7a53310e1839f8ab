"""Recognises the statements of a script that only print or plot."""

from __future__ import annotations

import ast
import re
from typing import Final

from zkp_nb.frontends.python.files import statements_of

_SHOWING: Final = re.compile(
    r"p?print|display|logging|logger|plt|pyplot|sns|seaborn|px|(ax|axs|axes|fig)\d*|plot|hist|boxplot"
)


def only_shows(code: str, line: int) -> bool:
    """Whether the statements on a line are calls such as `print(...)`, `plt.bar(...)` or `ax = df.plot()`."""
    nodes = (node for statement in statements_of(code) for node in ast.walk(statement))
    statements = [
        node
        for node in nodes
        if isinstance(node, ast.stmt)
        and node.lineno <= line <= (node.end_lineno or 0)
        and not hasattr(node, "body")
    ]
    return bool(statements) and all(
        isinstance(node, ast.Expr | ast.Assign) and isinstance(node.value, ast.Call) and _shows(node.value)
        for node in statements
    )


def _shows(node: ast.expr) -> bool:
    match node:
        case ast.Call(func=inner) | ast.Subscript(value=inner):
            return _shows(inner)
        case ast.Attribute():
            return bool(_SHOWING.fullmatch(node.attr)) or _shows(node.value)
    return isinstance(node, ast.Name) and bool(_SHOWING.fullmatch(node.id))
