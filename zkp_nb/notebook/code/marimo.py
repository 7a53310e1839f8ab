"""The cells of a marimo notebook: a Python file in which each is a function of the variables that it reads."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from graphlib import CycleError, TopologicalSorter


def cells_of(code: str) -> list[str]:
    """The code of its cells, each after those that make what it reads; none where the file is no such notebook."""
    try:
        cells = {each.name + str(each.lineno): each for each in functions_of(ast.parse(code))}
        makers = {name: key for key, cell in cells.items() for name in _returned(cell)}
        read = {
            key: {makers[each.arg] for each in cell.args.args if each.arg in makers}
            for key, cell in cells.items()
        }
        return [_written(cells[key]) for key in TopologicalSorter(read).static_order()]
    except SyntaxError, ValueError, CycleError:
        return []


def functions_of(tree: ast.AST) -> Iterator[ast.FunctionDef]:
    """The functions that are cells: those under `@app.cell`, with or without arguments."""
    functions = (each for each in ast.walk(tree) if isinstance(each, ast.FunctionDef))
    return (each for each in functions if any(map(_is_cell, each.decorator_list)))


def _is_cell(decorator: ast.expr) -> bool:
    match decorator.func if isinstance(decorator, ast.Call) else decorator:
        case ast.Attribute(value=ast.Name(id="app"), attr="cell"):
            return True
    return False


def _returned(cell: ast.FunctionDef) -> list[str]:
    last = cell.body[-1]
    value = last.value if isinstance(last, ast.Return) else None
    return [] if value is None else [each.id for each in ast.walk(value) if isinstance(each, ast.Name)]


def _written(cell: ast.FunctionDef) -> str:
    return "\n".join(ast.unparse(each) for each in cell.body if not isinstance(each, ast.Return))
