"""Turns the statements that a script ran into notebook cells.

A function's variables are renamed to names that are unused at that time, and calls are inlined: `adults =
clean(loans)` becomes the lines of `clean` that ran, followed by an assignment of its return value to
`adults`.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Any, Final

from zkp_nb.notebook.code.literals import RUN_TIME
from zkp_nb.notebook.scripts.row_loops import is_row_loop

_CONSTANT: Final = (bool, int, float, str, type(None))
_HEADS: Final = (ast.If, ast.While, ast.Try, ast.Match, ast.AsyncFor, ast.AsyncWith)
"""Compound statements whose headers have no effect on variables."""

Place = tuple[int | None, int | None]
"""The end position of a call, which identifies it: no two calls share a closing bracket."""

Results = dict[Place, "list[ast.expr] | None"]
"""The return values of each call, in order; None if some are unknown."""


def place(call: ast.AST) -> Place:
    """The position of a call in its file."""
    return getattr(call, "end_lineno", None), getattr(call, "end_col_offset", None)


def is_compound(statement: ast.stmt) -> bool:
    """Whether it contains other statements."""
    return isinstance(getattr(statement, "body", None), list)


def runs_as_one(statement: ast.stmt) -> bool:
    """Returns whether a compound statement becomes one cell: it is all on one line, or it loops over rows."""
    if not is_compound(statement):
        return False
    return statement.body[0].lineno == statement.lineno or is_row_loop(statement)  # type: ignore[attr-defined]


def cell(statement: ast.stmt, names: Mapping[str, str], results: Results, values: Mapping[str, Any]) -> str:
    """A statement that ran, as code for a cell; empty where it says nothing about variables.

    Args:
        names: the notebook name of each variable.
        results: the return values of its calls.
        values: the values of its variables after it ran.
    """
    match statement:
        case ast.Expr(value=ast.Constant()) | ast.Pass() | ast.Return():
            return ""
        case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef():
            return ast.unparse(statement)
        case _ if runs_as_one(statement):
            pass
        case ast.For(target=target, iter=over):
            # Only this iteration: the body follows in cells of its own.
            given = [each.id for each in ast.walk(target) if isinstance(each, ast.Name)]
            if all(is_constant(values.get(name)) for name in given):
                source = RUN_TIME + _code_of(over, names, results)
                return "\n".join(f"{names.get(name, name)} = {values.get(name)!r}{source}" for name in given)
            statement = ast.For(target, over, [ast.Pass()], [], lineno=0)
        case ast.With(items=items):
            statement = ast.With(items, [ast.Pass()], lineno=0)
        case _ if isinstance(statement, _HEADS):
            return ""
    return _code_of(statement, names, results)


def _code_of(node: ast.AST, names: Mapping[str, str], results: Results) -> str:
    if any(results.values()):
        return _written_out(node, names, results)
    return _renamed(node, tuple(names.items()))


@lru_cache(maxsize=1024)
def _renamed(node: ast.AST, names: tuple[tuple[str, str], ...]) -> str:
    """Cached, since each iteration of a loop asks for the same code."""
    return _written_out(node, dict(names), {})


def _written_out(node: ast.AST, names: Mapping[str, str], results: Results) -> str:
    written = _WrittenOut(names, results).visit(_copied(node))
    match written:
        case ast.Expr(value=ast.Constant() | ast.Name()):
            return ""
        case ast.Assign(targets=[ast.Name(id=name)], value=ast.Name(id=same)) if name == same:
            return ""
    return ast.unparse(written)


def item_of_loop(loop: ast.For, items: ast.expr, iteration: int, names: Mapping[str, str]) -> str:
    """Returns the code that gives a loop's variables their values in one iteration, such as the rows of one fold."""
    return f"{ast.unparse(expression(loop.target, names, {}))} = list({ast.unparse(items)})[{iteration}]"


def expression(node: ast.expr | None, names: Mapping[str, str], results: Results) -> ast.expr:
    """An expression that was evaluated."""
    if node is None:
        return ast.Constant(None)
    found: ast.expr = _WrittenOut(names, results).visit(_copied(node))
    return found


def is_constant(value: object) -> bool:
    """Whether the value can be written as a literal."""
    return type(value) in _CONSTANT


class _WrittenOut(ast.NodeTransformer):
    def __init__(self, names: Mapping[str, str], results: Results) -> None:
        self._names = names
        self._results = results

    def visit_Name(self, node: ast.Name) -> ast.Name:
        return ast.Name(self._names.get(node.id, node.id), node.ctx)

    def visit_Attribute(self, node: ast.Attribute) -> ast.expr:
        match node:
            case ast.Attribute(value=ast.Name(id=name)) if f"{name}.{node.attr}" in self._names:
                return ast.Name(self._names[f"{name}.{node.attr}"], node.ctx)
        self.generic_visit(node)
        return node

    def visit_Lambda(self, node: ast.Lambda) -> ast.expr:
        own = {each.arg for each in ast.walk(node.args) if isinstance(each, ast.arg)}
        others = {name: new for name, new in self._names.items() if name.partition(".")[0] not in own}
        node.body = _WrittenOut(others, self._results).visit(node.body)
        return node

    def visit_Constant(self, node: ast.Constant) -> ast.Constant:
        """Also rewrites variables inside a query string, such as `"age > @least"`."""
        if not isinstance(node.value, str) or "@" not in node.value:
            return node
        return ast.Constant(
            re.sub(r"@(\w+)", lambda found: f"@{self._names.get(found[1], found[1])}", node.value)
        )

    def visit_Call(self, node: ast.Call) -> ast.expr:
        match self._results.get(place(node)):
            case [ast.expr() as only]:
                return only
        self.generic_visit(node)
        return node

    def visit_ListComp(self, node: ast.ListComp | ast.GeneratorExp) -> ast.expr:
        """Unrolls `[tidy(load(path)) for path in paths]` into a list with one element per iteration."""
        calls = {place(each) for each in ast.walk(node.elt) if isinstance(each, ast.Call)}
        known = {each: results for each, results in self._results.items() if each in calls}
        turns = {len(results or ()) for results in known.values()}
        if len(turns) != 1 or turns == {0}:
            self.generic_visit(node)
            return node
        return ast.List([self._turn(node.elt, known, at) for at in range(*turns)], ast.Load())

    def _turn(self, node: ast.expr, known: Results, at: int) -> ast.expr:
        results: Results = {each: [results[at]] for each, results in known.items() if results}
        return expression(node, self._names, results)

    def visit_GeneratorExp(self, node: ast.GeneratorExp) -> ast.expr:
        return self.visit_ListComp(node)


def _copied(node: ast.AST) -> ast.AST:
    """Copies a syntax tree without foreign attributes. IPython's tracebacks attach the whole module of an error to
    the `Load()` node, which all trees share.
    """

    def copy(value: Any) -> Any:
        if isinstance(value, list):
            return [copy(each) for each in value]
        return _copied(value) if isinstance(value, ast.AST) else value

    fields = {name: copy(value) for name, value in ast.iter_fields(node)}
    return ast.copy_location(type(node)(**fields), node)
