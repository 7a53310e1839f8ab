"""Tracks what each global variable depends on, statement by statement, also through code that is not compiled."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

MISSING: Final = "\0missing"
"""The origin of a value that a plain run lacks, because it skips the code that makes it, or that code fails there."""

_QUERY: Final = re.compile(r"(?i)\bfrom\s")


class Names(NamedTuple):
    """The global names that some statements read and assign, and the ones whose objects they may change."""

    read: tuple[str, ...]
    assigned: frozenset[str]
    changed: frozenset[str]


@dataclass(eq=False)
class Origins:
    """For each variable, the names of the sources behind it, and perhaps `MISSING`."""

    by_variable: dict[str, frozenset[str]] = field(default_factory=dict)

    def of(self, variables: Iterable[str]) -> frozenset[str]:
        """The origins of all these variables."""
        return frozenset().union(*(self.by_variable.get(name, ()) for name in variables))

    def add(self, variables: Iterable[str], origins: frozenset[str]) -> None:
        """Notes that variables were changed."""
        for name in variables:
            self.by_variable[name] = self.of([name]) | origins


def names_in(statements: Sequence[ast.stmt], module: ast.Module) -> Names:
    """The names of some top-level statements, and of the script's functions that they may call."""
    own = [node for statement in statements for node in _walk_scope(statement)]
    assigned = {name for node in own for name in _assigned_by(node)}
    nodes = [node for statement in statements if not _only_defines(statement) for node in ast.walk(statement)]
    definitions = [node for node in module.body if isinstance(node, ast.FunctionDef | ast.ClassDef)]
    read: dict[str, None] = {}
    for node in nodes:  # It grows by the code of each function that is named.
        is_read = isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load)
        if isinstance(node, ast.AugAssign) and isinstance(node.target, ast.Name):
            node, is_read = node.target, True
        if isinstance(node, ast.Name) and is_read and node.id not in read:
            read[node.id] = None
            named = [definition for definition in definitions if definition.name == node.id]
            nodes += (part for definition in named for part in ast.walk(definition))
        elif isinstance(node, ast.Global):
            assigned.update(node.names)
    runs_text = not {"eval", "exec", "globals", "locals", "vars"}.isdisjoint(read)
    texts = [node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str)]
    for text in texts:
        # Python in a string, and SQL on frames, name variables too.
        if runs_text or _QUERY.search(text):
            read.update(dict.fromkeys(re.findall(r"\w+", text)))
    for name in _bound_before_read(statements[0], definitions) if statements else ():
        read.pop(name, None)
    changed = {name for node in nodes for name in _changed_by(node)}
    return Names(tuple(read), frozenset(assigned), frozenset(changed & read.keys()))


def _bound_before_read(
    statement: ast.stmt, definitions: Sequence[ast.FunctionDef | ast.ClassDef]
) -> set[str]:
    """The targets of a `with` whose earlier values it cannot read, such as the `f` of each `with open(...) as f`."""
    if not isinstance(statement, ast.With):
        return set()
    managers = (node for item in statement.items for node in ast.walk(item.context_expr))
    read_first = {node.id for node in managers if isinstance(node, ast.Name)}
    if any(definition.name in read_first for definition in definitions):  # It may read any variable.
        return set()
    targets = (item.optional_vars for item in statement.items)
    return {target.id for target in targets if isinstance(target, ast.Name)} - read_first


def _only_defines(statement: ast.stmt) -> bool:
    return isinstance(statement, ast.FunctionDef) and not statement.decorator_list


def _walk_scope(node: ast.AST) -> Iterator[ast.AST]:
    yield node
    if not isinstance(
        node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef | ast.Lambda | ast.comprehension
    ):
        for child in ast.iter_child_nodes(node):
            yield from _walk_scope(child)


def _assigned_by(node: ast.AST) -> Iterator[str]:
    match node:
        case ast.Name(id=name, ctx=ast.Store() | ast.Del()):
            yield name
        case ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name) | ast.ClassDef(name=name):
            yield name
        case ast.alias(name=name, asname=alias):
            yield alias or name.partition(".")[0]


def _changed_by(node: ast.AST) -> Iterator[str]:
    """The variable whose method is called, or to whose item or attribute something is assigned."""
    match node:
        case ast.Call(func=ast.Attribute(value=owner)):
            pass
        case ast.Subscript(value=owner, ctx=ast.Store() | ast.Del()):
            pass
        case ast.Attribute(value=owner, ctx=ast.Store() | ast.Del()):
            pass
        case _:
            return
    while isinstance(owner, ast.Attribute | ast.Subscript):
        owner = owner.value
    if isinstance(owner, ast.Name):
        yield owner.id
