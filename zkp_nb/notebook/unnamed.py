"""Finds the code of a frame that no variable holds, as in `staff[staff.age >= 50].zkp.prove()`.

The analyses of code follow variables. While such a frame is proven, they therefore read the running statement as
`_unnamed = staff[staff.age >= 50]`. A wrong guess does no harm, since the data must satisfy what the code says.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from zkp_nb.frontends.python.files import called_name, statements_of
from zkp_nb.notebook.shell import cell_frame, cells, running_line, with_last_cell

UNNAMED: Final = "_unnamed"


def expression_of_frame(keyword: str = "") -> str:
    """Returns the expression that the running statement hands to zkp_nb; empty unless there is exactly one.

    Args:
        keyword: the frame's name in a call of `deliver`.
    """
    statement = _running_statement()
    nodes = ast.walk(statement) if statement else ()
    values = [value for node in nodes for value in _frames_given(node, keyword)]
    expressions = {ast.unparse(value) for value in values if not isinstance(value, ast.Name)}
    return expressions.pop() if len(expressions) == 1 else ""


@contextmanager
def as_variable(expression: str) -> Iterator[str | None]:
    """Lets the running statement assign an expression, and yields the variable; None if that cannot be done."""
    statement = _running_statement()
    if statement is None or not expression:
        yield None
        return
    earlier_lines = cells()[-1].split("\n")[: statement.lineno - 1]
    with with_last_cell("\n".join([*earlier_lines, f"{UNNAMED} = {expression}"])):
        yield UNNAMED


def _running_statement() -> ast.stmt | None:
    """The top-level statement that is running. A loop or a block is left out, since it may change variables itself."""
    frame = cell_frame()
    if frame is None or not cells():
        return None
    line = running_line(frame)
    begun = [statement for statement in statements_of(cells()[-1]) if statement.lineno <= line]
    return begun[-1] if begun and isinstance(begun[-1], ast.Expr | ast.Assign | ast.AnnAssign) else None


def _frames_given(node: ast.AST, keyword: str) -> list[ast.expr]:
    match node:
        case ast.Call(keywords=given) if keyword and called_name(node) == "deliver":
            return [argument.value for argument in given if argument.arg == keyword]
        case ast.Attribute(value=frame, attr="zkp") if not keyword:
            return [frame]
        case ast.Call(args=[frame, *_]) if not keyword and called_name(node) == "of":
            return [frame]
    return []
