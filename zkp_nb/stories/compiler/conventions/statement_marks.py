"""Marks the top-level statements of a script, and the expressions whose values Jupyter displays."""

from __future__ import annotations

import ast
from typing import Final

from zkp_nb.frontends.python.script import SourceText

MARKS: Final = "__zkp_marks__"
"""The built-in name of the object that marked code calls."""


def mark(name: str, *args: ast.expr | int | str) -> ast.Call:
    """A call of a method of `MARKS`."""
    nodes = [arg if isinstance(arg, ast.expr) else ast.Constant(arg) for arg in args]
    return ast.Call(ast.Attribute(ast.Name(MARKS, ast.Load()), name, ast.Load()), nodes, [])


def mark_statements(tree: ast.Module, text: SourceText) -> ast.Module:
    """Puts each statement into `with MARKS.statement(line)`, and passes each cell's value to `MARKS.display`."""
    last_of_cell = {text.location(statement.lineno).cell: statement for statement in tree.body}
    lines = text.code.encode().split(b"\n")
    body: list[ast.stmt] = []
    for statement in tree.body:
        if _must_come_first(statement):
            body.append(statement)
            continue
        cell = text.location(statement.lineno).cell
        if cell and statement is last_of_cell[cell] and isinstance(statement, ast.Expr):
            rest = lines[(statement.end_lineno or 1) - 1][statement.end_col_offset :]
            if not rest.lstrip().startswith(b";"):
                statement.value = on_line(mark("display", statement.value), statement.lineno)
        manager = on_line(mark("statement", statement.lineno), statement.lineno)
        body.append(ast.copy_location(ast.With([ast.withitem(manager)], [statement]), statement))
    return ast.fix_missing_locations(ast.Module(body, []))


def on_line(node: ast.expr, line: int) -> ast.expr:
    """Gives a node the line that its frame reports while it runs."""
    node.lineno = node.end_lineno = line
    node.col_offset = node.end_col_offset = 0
    return node


def _must_come_first(statement: ast.stmt) -> bool:
    match statement:
        case ast.ImportFrom(module="__future__") | ast.Expr(value=ast.Constant(value=str())):
            return True
    return False
