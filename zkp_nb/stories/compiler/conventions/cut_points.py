"""The places at which a value of a plain run can take the place of a value that the compiler does not know."""

from __future__ import annotations

import ast
from collections.abc import Container, Mapping
from pathlib import Path
from typing import Final, NamedTuple

from zkp_nb.frontends.python.script import Location

CUT: Final = "__zkp_cut__"
"""The built-in function through which marked code passes the value of an expression, with the number of its site."""

_EXPRESSIONS: Final = (ast.Call, ast.Compare, ast.BinOp, ast.Attribute, ast.Subscript)

# These run once for each item, or hold names and no values.
_UNMARKED: Final = (
    ast.Lambda, ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp, ast.pattern, ast.arguments, ast.ClassDef,
)  # fmt: skip


class CutPoint(NamedTuple):
    """The value of an expression, or of a variable.

    Attributes:
        site: the number of an expression. For a variable, the line of the statement after which it is taken.
        turn: how often the expression was evaluated before.
        variable: "" for an expression.
        is_committed: the variable is taken at a `%zkp_commit`, and `site` is the line of that magic.
    """

    site: int
    turn: int = 0
    variable: str = ""
    is_committed: bool = False


class RowsRequest(NamedTuple):
    """Asks a plain run to save its values at some points.

    Attributes:
        folder: gets a file for each value.
        named: for the line of a statement, the variables with which its values are compared.
        given: the values that the author's kernel holds. The run takes them in place of its own.
    """

    folder: Path
    points: frozenset[CutPoint]
    named: Mapping[int, tuple[str, ...]]
    given: Mapping[CutPoint, Path]


class RefusedStep(NamedTuple):
    """A top-level statement at which the guard of a plain run refused something. `cause` continues "This step"."""

    statement: Location
    cause: str


def mark_cut_points(tree: ast.Module, sites: Container[int] | None = None) -> ast.Module:
    """Passes the value of each expression, or of those at some sites, through `CUT`."""
    _SiteMarker(sites).visit(tree)
    return ast.fix_missing_locations(tree)


def assigned_sites(code: str) -> dict[int, str]:
    """The variable or the column that the expression at a site is assigned to, where there is one."""
    targets = {}
    for node in ast.walk(mark_cut_points(ast.parse(code))):
        match node:
            case ast.Assign(
                targets=[ast.Name(id=name) | ast.Subscript(slice=ast.Constant(value=str(name)))],
                value=ast.Call(func=ast.Name(id=function), args=[_, ast.Constant(value=int(site))]),
            ) if function == CUT:
                targets[site] = name
    return targets


def site_lines(code: str) -> dict[int, int]:
    """The line of the expression at each site."""
    lines = {}
    for node in ast.walk(mark_cut_points(ast.parse(code))):
        match node:
            case ast.Call(func=ast.Name(id=function), args=[_, ast.Constant(value=int(site))]) if (
                function == CUT
            ):
                lines[site] = node.lineno
    return lines


class _SiteMarker(ast.NodeTransformer):
    def __init__(self, sites: Container[int] | None) -> None:
        self._sites = sites
        self._count = 0
        self._unused: set[ast.AST] = set()

    def visit(self, node: ast.AST) -> ast.AST:
        if isinstance(node, _UNMARKED):
            return node
        match node:
            case ast.Expr(value=part) | ast.Call(func=part) | ast.AnnAssign(annotation=part):
                self._unused.add(part)
            case ast.Subscript(value=part, ctx=ast.Store()) | ast.Attribute(value=part, ctx=ast.Store()):
                self._unused.add(part)
        self.generic_visit(node)
        is_value = isinstance(getattr(node, "ctx", ast.Load()), ast.Load)
        if not (isinstance(node, _EXPRESSIONS) and is_value) or node in self._unused:
            return node
        self._count += 1
        if self._sites is not None and self._count not in self._sites:
            return node
        return ast.copy_location(
            ast.Call(ast.Name(CUT, ast.Load()), [node, ast.Constant(self._count)], []), node
        )
