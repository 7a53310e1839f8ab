"""Finds the code of a frame that no variable holds, as in `staff[staff.age >= 50].zkp.prove()`.

The analyses of code follow variables. While such a frame is proven, they therefore read the running statement as
`_unnamed = staff[staff.age >= 50]`.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Final
from weakref import WeakValueDictionary

from zkp_nb.frontends.python.files import called_name, statements_of
from zkp_nb.frontends.python.slicing import analyze, loaded_by
from zkp_nb.notebook.shell import cell_frame, cells, running_line, with_last_cell

UNNAMED: Final = "_unnamed"

_proven: Final = WeakValueDictionary[int, object]()


def note_proof(frame: object) -> None:
    """Remembers that the user had this object proven."""
    with suppress(TypeError):  # A path or a dictionary has no weak reference.
        _proven[id(frame)] = frame


def was_proven(frame: object) -> bool:
    """Returns whether the user had this object proven, and not just one with its values."""
    return id(frame) in _proven


def expression_of_frame(keyword: str = "") -> str:
    """Returns the expression that the running statement hands to zkp_nb; empty unless there is exactly one.

    Args:
        keyword: the frame's name in a call of `deliver`.
    """
    statements = running_statements()
    given = frame_given_by(statements[-1], keyword) if statements else None
    return ast.unparse(given) if given else ""


def frame_given_by(statement: ast.stmt, keyword: str) -> ast.expr | None:
    """Returns the expression that a statement hands to zkp_nb; None unless there is exactly one."""
    values = [value for node in _in_cell_scope(statement) for value in _frames_given(node, keyword)]
    expressions = {ast.unparse(value): value for value in values if not isinstance(value, ast.Name)}
    return expressions.popitem()[1] if len(expressions) == 1 else None


@contextmanager
def as_variable(expression: str) -> Iterator[str | None]:
    """Lets the running statement assign an expression, and yields the variable; None if that cannot be done."""
    statements = running_statements()
    if not (statements and expression) or _is_reassigned(expression, statements[:-1]):
        yield None
        return
    earlier_lines = cells()[-1].split("\n")[: statements[0].lineno - 1]
    with with_last_cell("\n".join([*earlier_lines, f"{UNNAMED} = {expression}"])):
        yield UNNAMED


def _is_reassigned(expression: str, blocks: list[ast.stmt]) -> bool:
    """Whether a variable of an expression may have another value than the code before the outermost block gives it."""
    assigned = {name for block in blocks for name in analyze(block).writes}
    assigned = assigned.union(*map(_declared_global, cells()))
    return any(assigned & loaded_by(statement) for statement in statements_of(expression))


def _declared_global(cell: str) -> set[str]:
    nodes = (node for statement in statements_of(cell) for node in ast.walk(statement))
    return {name for node in nodes if isinstance(node, ast.Global) for name in node.names}


def _in_cell_scope(node: ast.AST) -> Iterator[ast.AST]:
    """A node and its descendants, without the lambdas and comprehensions, whose variables are their own."""
    if not isinstance(node, ast.Lambda | ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp):
        yield node
        for child in ast.iter_child_nodes(node):
            yield from _in_cell_scope(child)


def running_statements() -> list[ast.stmt]:
    """The blocks around the cell's running line, outermost first, and its own statement; empty if that is none."""
    frame = cell_frame()
    if frame is None or not cells():
        return []
    line = running_line(frame)
    nodes = (node for statement in statements_of(cells()[-1]) for node in ast.walk(statement))
    running = [
        node
        for node in nodes
        if isinstance(node, ast.stmt) and node.lineno <= line <= (node.end_lineno or node.lineno)
    ]
    return running if running and isinstance(running[-1], ast.Expr | ast.Assign | ast.AnnAssign) else []


def _frames_given(node: ast.AST, keyword: str) -> list[ast.expr]:
    match node:
        case ast.Call(keywords=given) if keyword and called_name(node) == "deliver":
            return [argument.value for argument in given if argument.arg == keyword]
        case ast.Attribute(value=frame, attr="zkp") if not keyword:
            return [frame]
        case ast.Call(args=[frame, *_]) if not keyword and called_name(node) == "of":
            return [frame]
    return []
