"""Writes the cells that a notebook has run as a script, without their zkp calls."""

from __future__ import annotations

import ast
import json
import os
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from textwrap import dedent
from types import FunctionType, ModuleType
from typing import Final

from zkp_nb.errors import MethodError
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.frontends.python.script import without_magics
from zkp_nb.notebook.cell_history import Cell, cells_so_far
from zkp_nb.notebook.shell import variables
from zkp_nb.stories.compiler.source.zkp_calls import (
    PACKAGE,
    WRITER,
    ZkpCalls,
    bound_names,
    imported_name,
    imports_zkp,
)

_HEADER: Final = "# Written by zkp_nb from a notebook's cells. It is replaced unless you remove this line.\n"
_NOTEBOOK_HEADER: Final = (
    '{"metadata": {"written_by": "zkp_nb"}, "nbformat": 4, "nbformat_minor": 4, "cells": '
)
_BEGIN: Final = re.compile(r"^%zkp_begin\b", re.MULTILINE)
_MAGIC: Final = re.compile(r"^([ \t]*(?:[\w, ]+=[ \t]*)?)%zkp.*", re.MULTILINE)
_START_AGAIN: Final = "Then put %zkp_begin above the analysis, and run the cells from there again."


def notebook_title() -> str:
    """The name of the notebook's file, if Jupyter tells it."""
    path = Path(os.environ.get("JPY_SESSION_NAME", ""))
    return path.stem if path.suffix == ".ipynb" else "notebook"


def write_cells(stem: str, *, is_shown: bool | None = False) -> Path:
    """Writes the script into the working directory, where a method's line numbers can be looked up.

    Args:
        is_shown: what the cells show will be outputs, so they are written as a notebook.
            With None, that depends on whether they write no table.

    Raises:
        MethodError: the analysis cannot be separated from a magic or a zkp call, or the file is the user's.
    """
    names = [name for name, value in variables().items() if _is_of_package(value)]
    calls = ZkpCalls(names, keeps_queries=False)
    parsed = [*_parse(cells_so_far())]
    if parsed:
        parsed[0][0].body[:0] = _earlier_imports(cells_so_far(), [module for module, _ in parsed])
    modules = [_without_zkp(module, calls) for module, _ in parsed]
    blocks = [ast.unparse(module) for module in modules if module.body]
    path = Path(f"{stem}_cells.py")
    header = _HEADER
    text = header + "\n\n".join(blocks) + "\n"
    if is_shown or (is_shown is None and not (WRITER.search(text) or "dump" in text)):
        path = path.with_suffix(".ipynb")
        header = _NOTEBOOK_HEADER
        text = (
            header
            + json.dumps([_stored_cell(module, code) for module, code in parsed if module.body], indent=1)
            + "}\n"
        )
    try:
        if path.exists() and not path.read_text("utf-8", "replace").startswith(header):
            raise MethodError(f"{path} exists already.", todo="Move it, or give the method another name.")
        path.write_text(text, "utf-8")
    except OSError as error:
        raise MethodError(
            f"{path} cannot be written.", why=f"{error.strerror}.", todo="Work in another folder."
        ) from None
    return path


def _earlier_imports(cells: Sequence[Cell], analysis: Sequence[ast.Module]) -> list[ast.stmt]:
    """The imports above `%zkp_begin` of the names that the analysis reads and never binds."""
    nodes = [node for module in analysis for node in ast.walk(module)]
    missing = {node.id for node in nodes if isinstance(node, ast.Name)}
    missing -= {imported_name(node) for node in nodes if isinstance(node, ast.alias)}
    missing -= {node.name for node in nodes if isinstance(node, ast.FunctionDef | ast.ClassDef)}
    missing = missing.difference(*map(bound_names, analysis))
    imports: dict[str, ast.stmt] = {}
    for cell in cells:
        for statement in statements_of("\n".join(without_magics(cell.code)[0])):
            for name in bound_names(statement, with_inner=False):
                imports.pop(name, None)
            if isinstance(statement, ast.Import | ast.ImportFrom):
                statement.names = [alias for alias in statement.names if imported_name(alias) in missing]
                statement.end_lineno = 1
                imports |= {alias.asname or alias.name: statement for alias in statement.names}
    return [*dict.fromkeys(imports.values())]


def _stored_cell(module: ast.Module, typed: str) -> dict[str, object]:
    """The statements that are left of a cell. They must not show a value that the typed cell did not."""
    last = module.body[-1]
    own_line, *later_lines = typed.encode().split(b"\n")[(last.end_lineno or 1) - 1 :]
    rest = [own_line[last.end_col_offset :], *later_lines]
    is_hidden = isinstance(last, ast.Expr) and any(line.partition(b"#")[0].strip() for line in rest)
    source = ast.unparse(module) + (";" if is_hidden else "")
    if typed.startswith("%%capture"):
        source = f"%%capture\n{source}"
    return {"cell_type": "code", "source": source, "metadata": {}, "outputs": [], "execution_count": None}


def _is_of_package(value: object) -> bool:
    owner = value if isinstance(value, type | FunctionType) else type(value)
    module = value.__name__ if isinstance(value, ModuleType) else str(owner.__module__)
    return module.partition(".")[0] == PACKAGE


def _parse(cells: Sequence[Cell]) -> Iterator[tuple[ast.Module, str]]:
    """The statements that finished, each time with the code of their cell, from the last cell with `%zkp_begin` on."""
    cells = [cell for cell in cells if cell.stop != 0]
    first = max((number for number, cell in enumerate(cells) if _BEGIN.search(cell.code)), default=0)
    for cell in cells[first:]:
        # IPython numbers the lines without the blank ones at the top.
        code = dedent(re.sub(r"\A\s*\n", "", cell.code))
        lines, magics = without_magics(_MAGIC.sub(rf"\1{PACKAGE}", code))
        stop = cell.stop or len(lines) + 1
        if magics and magics[0] + 1 < stop:
            name = re.search(r"[%!]+\w*", code.split("\n")[magics[0]])
            raise MethodError(
                f"The notebook ran {name[0] if name else 'a magic'}, which may change the result.",
                todo=f"Write it in Python, or move it to an earlier cell. {_START_AGAIN}",
            )
        try:
            body = ast.parse("\n".join(lines)).body
        except SyntaxError:
            raise MethodError("A cell is not plain Python.", todo=f"Rewrite it. {_START_AGAIN}") from None
        finished = [node for node in body if (node.end_lineno or 0) < stop and not isinstance(node, ast.Pass)]
        yield ast.Module(finished, []), code


def _without_zkp(module: ast.Module, calls: ZkpCalls) -> ast.Module:
    """Removes the statements that only call zkp or show its results, and refuses any other use of them."""
    replacements: dict[ast.AST, ast.stmt | None] = {}
    for statement in calls.find(module):
        if not statement.is_inert:
            raise MethodError(
                f"A statement mixes `{statement.used}`, which comes from zkp, with other work.",
                why="A method cannot depend on zkp calls.",
                todo=f"Give the zkp call a statement of its own, or move it below this call. {_START_AGAIN}",
            )
        # Later code must fail, and not read an earlier value.
        deleted: list[ast.expr] = [ast.Name(name, ast.Del()) for name in statement.overwritten]
        replacements[statement.node] = ast.Delete(deleted) if deleted else None
    _Replacer(replacements).visit(module)
    return module


class _Replacer(ast.NodeTransformer):
    """Replaces or removes some statements, and removes the imports of zkp."""

    def __init__(self, replacements: Mapping[ast.AST, ast.stmt | None]) -> None:
        self._replacements = replacements

    def visit(self, node: ast.AST) -> ast.AST | None:
        if node in self._replacements:
            return self._replacements[node]
        if isinstance(node, ast.Import | ast.ImportFrom):
            node.names = [alias for alias in node.names if not imports_zkp(node, alias)]
            return node if node.names else None
        blocks = [field for field in ("body", "finalbody") if getattr(node, field, None)]
        self.generic_visit(node)
        for field in blocks if not isinstance(node, ast.Module) else ():
            setattr(node, field, getattr(node, field) or [ast.Pass()])
        return node
