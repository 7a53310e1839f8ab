"""Finds the variables that a loop edits under another name, as in `for frame in [train, test]: frame["x"] = 0`."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import lru_cache

from zkp_nb.frontends.python.slicing import Moment, Statement, analyze, analyzed_statements, outside_functions


@lru_cache(maxsize=4)
def history_of(cells: tuple[str, ...]) -> Sequence[tuple[Moment, Statement]]:
    """The statements of some cells, with aliases resolved."""
    statements = [
        placed for number, cell in enumerate(cells, 1) for placed in _placed_statements(number, cell)
    ]
    # This runs for each new cell, and most notebooks have no such loop.
    return [*_resolve_aliases(statements)] if any(map(_may_edit_items, cells)) else statements


@lru_cache(maxsize=4096)
def _placed_statements(number: int, cell: str) -> list[tuple[Moment, Statement]]:
    return [(Moment(number, statement.node.lineno), statement) for statement in analyzed_statements(cell)]


@lru_cache(maxsize=4096)
def _may_edit_items(cell: str) -> bool:
    return any(statement.aliased or _edited_sources(statement) for statement in analyzed_statements(cell))


def _resolve_aliases(history: Iterable[tuple[Moment, Statement]]) -> Iterator[tuple[Moment, Statement]]:
    """The history, in which a loop that edits its items also edits their variables.

    After such an edit, an assignment like `both = [train, test]` is repeated before each use of `both`. The container
    then holds the latest versions of its frames, and their earlier steps need not be followed.
    """
    containers: dict[str, Statement] = {}
    edited = set[str]()
    for moment, original in history:
        statement = _with_item_edits(original, containers)
        edited |= statement.aliased
        for name, assignment in [*containers.items()]:
            if name in original.reads and edited & assignment.reads:
                yield moment, assignment
            if name in original.writes | original.may_change or _rebound(original) & assignment.reads:
                del containers[name]
        yield moment, statement
        match statement.node:
            case ast.Assign(targets=[ast.Name(id=name)], value=value) if name not in (
                _members(value) or {name}
            ):
                containers[name] = statement


def _with_item_edits(statement: Statement, containers: Mapping[str, Statement]) -> Statement:
    for source, is_certain in _edited_sources(statement):
        names = set[str]()
        for node in ast.walk(source):
            assignment = containers.get(node.id) if isinstance(node, ast.Name) else None
            names |= assignment.reads if assignment else _members(node)
        statement = replace(
            statement,
            writes=statement.writes.union(names if is_certain else ()),
            may_change=statement.may_change | names,
            aliased=statement.aliased | names,
        )
    return statement


@lru_cache(maxsize=4096)
def _edited_sources(statement: Statement) -> list[tuple[ast.expr, bool]]:
    """What its loops run over if they may edit the items, and whether they certainly do."""
    sources = []
    for loop in outside_functions(statement.node):
        if isinstance(loop, ast.For):
            items = {node.id for node in ast.walk(loop.target) if isinstance(node, ast.Name)}
            for inner in map(analyze, loop.body):
                items -= _rebound(inner)
                if items & (inner.writes | inner.may_change):
                    sources.append((loop.iter, bool(items & inner.writes)))
    return sources


@lru_cache(maxsize=4096)
def _rebound(statement: Statement) -> set[str]:
    names = (node for node in outside_functions(statement.node) if isinstance(node, ast.Name))
    return {name.id for name in names if not isinstance(name.ctx, ast.Load)}


def _members(node: ast.AST) -> set[str]:
    """The variables of a list, tuple or dictionary that consists of variables and literals."""
    if not isinstance(node, (ast.List, ast.Tuple, ast.Dict)):
        return set()
    parts = [*ast.walk(node)]
    plain = ast.List, ast.Tuple, ast.Dict, ast.Name, ast.Constant, ast.Load
    is_plain = all(isinstance(part, plain) for part in parts)
    return {part.id for part in parts if is_plain and isinstance(part, ast.Name)}
