"""Finds the statements of a notebook that use zkp or its results. A method is made of the other statements."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from zkp_nb.formats.methods.table_calls import OUTPUT_WRITERS

PACKAGE: Final = "zkp_nb"

# It is also searched for in text, so it leaves out the names that pandas lacks.
WRITER: Final = re.compile(
    "|".join([*OUTPUT_WRITERS - {"to_ipc", "to_ndjson"}, "to_html", r"(write|sink)_\w+"])
)

_DISPLAYS: Final = frozenset({"print", "display", "str", "repr", "len", "list", "sorted"})


class ZkpStatement(NamedTuple):
    """A statement that uses zkp.

    Attributes:
        used: the name through which it does so, such as `receipt` or `.zkp`.
        is_inert: leaving it out changes nothing but the variables that it assigns.
        overwritten: the variables of the analysis that it assigns.
    """

    node: ast.stmt
    used: str
    is_inert: bool
    overwritten: list[str]


class ZkpCalls:
    """Reads cells in their order, and keeps track of the variables that hold zkp's objects.

    Args:
        names: the variables that hold such objects at the start.
        keeps_queries: a statement with `zkp.sql` computes a frame, and so counts as analysis.
    """

    def __init__(self, names: Iterable[str] = (), *, keeps_queries: bool) -> None:
        self._names = {PACKAGE, *names}
        self._defined: set[str] = set()
        self._keeps_queries = keeps_queries

    def find(self, block: ast.AST) -> Iterator[ZkpStatement]:
        """Yields the statements at any depth of a block, other than imports."""
        for node in ast.iter_child_nodes(block):
            if isinstance(node, ast.Import | ast.ImportFrom):
                self._note_import(node)
            elif isinstance(node, ast.FunctionDef):
                self._define({node.name})
                inner = ZkpCalls(self._names - bound_names(node), keeps_queries=self._keeps_queries)
                yield from inner.find(node)
            elif isinstance(node, ast.stmt):
                yield from self._find_in_statement(node)
            elif not isinstance(node, ast.expr):
                yield from self.find(node)

    def _find_in_statement(self, node: ast.stmt) -> Iterator[ZkpStatement]:
        heads = [head for head in ast.iter_child_nodes(node) if isinstance(head, ast.expr | ast.withitem)]
        used = sorted(name for head in heads for name in self._uses(head))
        is_query = self._keeps_queries and any(_has_attribute(head, "sql") for head in heads)
        if is_query or not used:
            self._define({name for head in heads for name in bound_names(head, with_inner=False)})
            yield from self.find(node)
            return
        assigned = bound_names(node, with_inner=False)
        overwritten = sorted(assigned & self._defined)
        self._names |= assigned
        self._defined -= assigned
        yield ZkpStatement(node, used[0], all(map(self._is_inert, ast.walk(node))), overwritten)

    def _note_import(self, node: ast.Import | ast.ImportFrom) -> None:
        for alias in node.names:
            if imports_zkp(node, alias):
                self._names.add(imported_name(alias))
            else:
                self._define({imported_name(alias)})

    def _define(self, names: set[str]) -> None:
        self._names -= names
        self._defined |= names

    def _uses(self, part: ast.AST) -> set[str]:
        variables = {node.id for node in ast.walk(part) if isinstance(node, ast.Name)}
        used = (variables - bound_names(part)) & self._names
        if _has_attribute(part, "zkp"):
            used.add(".zkp")
        return used

    def _is_inert(self, node: ast.AST) -> bool:
        match node:
            case ast.Call(func=ast.Attribute(attr=name)) if WRITER.fullmatch(name):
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


def imports_zkp(node: ast.Import | ast.ImportFrom, alias: ast.alias) -> bool:
    """Whether one name of an import statement comes from this package."""
    module = getattr(node, "module", None) or alias.name
    return module.partition(".")[0] == PACKAGE


def imported_name(alias: ast.alias) -> str:
    """The variable that an import assigns."""
    return alias.asname or alias.name.partition(".")[0]


def bound_names(node: ast.AST, *, with_inner: bool = True) -> set[str]:
    """The names that some code assigns; `with_inner`, also those of its comprehensions and parameters."""
    match node:
        case ast.comprehension() | ast.arg() if not with_inner:
            return set()
        case ast.Name(id=name, ctx=ast.Store()) | ast.arg(arg=name):
            return {name}
    children = ast.iter_child_nodes(node)
    return {name for child in children for name in bound_names(child, with_inner=with_inner)}


def _has_attribute(part: ast.AST, name: str) -> bool:
    return any(isinstance(node, ast.Attribute) and node.attr == name for node in ast.walk(part))
