"""Writes the cells that a notebook has run as a script, without their zkp calls."""

from __future__ import annotations

import ast
import json
import os
import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from textwrap import dedent
from types import FunctionType, ModuleType
from typing import Any, Final

from zkp_nb.compiler.source.script import without_magics
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.table_calls import OUTPUT_WRITERS
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.notebook.cell_history import Cell, cells_so_far
from zkp_nb.notebook.shell import variables

_PACKAGE: Final = "zkp_nb"
_HEADER: Final = "# Written by zkp_nb from a notebook's cells. It is replaced unless you remove this line.\n"
_NOTEBOOK_HEADER: Final = (
    '{"metadata": {"written_by": "zkp_nb"}, "nbformat": 4, "nbformat_minor": 4, "cells": '
)
_BEGIN: Final = re.compile(r"^%zkp_begin\b", re.MULTILINE)
_MAGIC: Final = re.compile(r"^([ \t]*(?:[\w, ]+=[ \t]*)?)%zkp.*", re.MULTILINE)
# This is searched for in the text, so it leaves out the names that pandas lacks.
_WRITER: Final = re.compile(
    "|".join([*OUTPUT_WRITERS - {"to_ipc", "to_ndjson"}, "to_html", r"(write|sink)_\w+"])
)
_DISPLAYS: Final = frozenset({"print", "display", "str", "repr", "len", "list", "sorted"})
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
    remover = _CallRemover(name for name, value in variables().items() if _is_of_package(value))
    parsed = [*_parse(cells_so_far())]
    if parsed:
        parsed[0][0].body[:0] = _earlier_imports(cells_so_far(), [module for module, _ in parsed])
    modules = [remover.visit(module) for module, _ in parsed]
    blocks = [ast.unparse(module) for module in modules if module.body]
    path = Path(f"{stem}_cells.py")
    header = _HEADER
    text = header + "\n\n".join(blocks) + "\n"
    if is_shown or (is_shown is None and not (_WRITER.search(text) or "dump" in text)):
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
    missing -= {_imported_name(node) for node in nodes if isinstance(node, ast.alias)}
    missing -= {node.name for node in nodes if isinstance(node, ast.FunctionDef | ast.ClassDef)}
    missing = missing.difference(*map(_bound_names, analysis))
    imports: dict[str, ast.stmt] = {}
    for cell in cells:
        for statement in statements_of("\n".join(without_magics(cell.code)[0])):
            for name in _bound_names(statement, with_inner=False):
                imports.pop(name, None)
            if isinstance(statement, ast.Import | ast.ImportFrom):
                statement.names = [alias for alias in statement.names if _imported_name(alias) in missing]
                statement.end_lineno = 1
                imports |= {alias.asname or alias.name: statement for alias in statement.names}
    return [*dict.fromkeys(imports.values())]


def _imported_name(alias: ast.alias) -> str:
    return alias.asname or alias.name.partition(".")[0]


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
    return module.partition(".")[0] == _PACKAGE


def _parse(cells: Sequence[Cell]) -> Iterator[tuple[ast.Module, str]]:
    """The statements that finished, each time with the code of their cell, from the last cell with `%zkp_begin` on."""
    cells = [cell for cell in cells if cell.stop != 0]
    first = max((number for number, cell in enumerate(cells) if _BEGIN.search(cell.code)), default=0)
    for cell in cells[first:]:
        # IPython numbers the lines without the blank ones at the top.
        code = dedent(re.sub(r"\A\s*\n", "", cell.code))
        lines, magics = without_magics(_MAGIC.sub(rf"\1{_PACKAGE}", code))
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


class _CallRemover(ast.NodeTransformer):
    """Removes the statements that only call zkp or show its results, and refuses any other use of them."""

    def __init__(self, names: Iterable[str]) -> None:
        self._removed = {_PACKAGE, *names}
        self._defined = set[str]()

    def visit_Import(self, node: ast.Import | ast.ImportFrom) -> ast.AST | None:
        kept = []
        for alias in node.names:
            name = _imported_name(alias)
            if (getattr(node, "module", None) or alias.name).partition(".")[0] == _PACKAGE:
                self._removed.add(name)
            else:
                self._define({name})
                kept.append(alias)
        node.names = kept
        return node if kept else None

    visit_ImportFrom = visit_Import  # noqa: N815

    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.AST:
        self._define({node.name})
        return _CallRemover(self._removed - _bound_names(node)).generic_visit(node)

    def generic_visit(self, node: ast.AST) -> ast.AST:
        blocks = [field for field in ("body", "finalbody") if getattr(node, field, None)]
        super().generic_visit(node)
        for field in blocks if not isinstance(node, ast.Module) else ():
            setattr(node, field, getattr(node, field) or [ast.Pass()])
        return node

    def visit(self, node: ast.AST) -> Any:
        if isinstance(node, ast.expr):
            return node
        parts = [part for part in ast.iter_child_nodes(node) if isinstance(part, ast.expr | ast.withitem)]
        if used := sorted(name for part in parts for name in self._uses(part)):
            self._removed |= (bound := _bound_names(node, with_inner=False))
            if not all(map(self._is_inert, ast.walk(node))):
                raise MethodError(
                    f"A statement mixes `{used[0]}`, which comes from zkp, with other work.",
                    why="A method cannot depend on zkp calls.",
                    todo=f"Give the zkp call a statement of its own, or move it below this call. {_START_AGAIN}",
                )
            # Later code must fail, and not read an earlier value.
            stale, self._defined = sorted(bound & self._defined), self._defined - bound
            return ast.Delete([ast.Name(name, ast.Del()) for name in stale]) if stale else None
        self._define({name for part in parts for name in _bound_names(part, with_inner=False)})
        return super().visit(node)

    def _define(self, names: set[str]) -> None:
        self._removed -= names
        self._defined |= names

    def _uses(self, part: ast.AST) -> set[str]:
        nodes = [*ast.walk(part)]
        names = {node.id for node in nodes if isinstance(node, ast.Name)} - _bound_names(part)
        has_accessor = any(isinstance(node, ast.Attribute) and node.attr == "zkp" for node in nodes)
        return names & self._removed | ({".zkp"} if has_accessor else set())

    def _is_inert(self, node: ast.AST) -> bool:
        """Whether leaving it out changes nothing but the variables that it assigns."""
        match node:
            case ast.Call(func=ast.Attribute(attr=name)) if _WRITER.fullmatch(name):
                return False
            case ast.Call(func=ast.Name(id=name)) if name in _DISPLAYS:
                return True
            case ast.Call():
                is_in_place = any(keyword.arg == "inplace" for keyword in node.keywords)
                return not is_in_place and bool(self._uses(node.func) or not self._uses(node))
            case ast.Expr(value=ast.Call(func=function)):
                return bool(self._uses(function)) or getattr(function, "id", "") in _DISPLAYS
            case ast.Attribute() | ast.Subscript():
                return isinstance(node.ctx, ast.Load)
        return not isinstance(
            node, ast.Return | ast.Raise | ast.Break | ast.Continue | ast.AugAssign | ast.Yield
        )


def _bound_names(node: ast.AST, *, with_inner: bool = True) -> set[str]:
    """The names that it assigns; `with_inner`, also those of its comprehensions and parameters."""
    match node:
        case ast.comprehension() | ast.arg() if not with_inner:
            return set()
        case ast.Name(id=name, ctx=ast.Store()) | ast.arg(arg=name):
            return {name}
    return {
        name for child in ast.iter_child_nodes(node) for name in _bound_names(child, with_inner=with_inner)
    }
