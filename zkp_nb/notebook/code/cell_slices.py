"""Finds the statements of one cell that give a variable its value, and the names that they take from other cells.

    def high(frame):
        return frame[frame.pay > limit]
    other = 3
    rich = high(staff)

The slice of `rich` has the definition and the last line. It reads `staff`, and the body of its function reads `limit`.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable
from functools import lru_cache
from typing import Final, NamedTuple

from zkp_nb.frontends.python.files import statements_of
from zkp_nb.frontends.python.slicing import edited_by, loaded_by, written_by

_DEFINITIONS: Final = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)


class CellSlice(NamedTuple):
    """The part of a cell that leads to one name.

    Attributes:
        statements: without their layout and comments.
        reads: the names whose values from before the cell they use.
        late_reads: the globals of their functions, which are looked up only when a function is called.
    """

    statements: tuple[str, ...]
    reads: frozenset[str]
    late_reads: frozenset[str]


class _Statement(NamedTuple):
    code: str
    writes: frozenset[str]
    replaces: frozenset[str]
    reads: frozenset[str]
    late_reads: frozenset[str] = frozenset()


@lru_cache(maxsize=4096)
def slice_of(cell: str, name: str) -> CellSlice:
    """Returns the slice of a name. It has no statements if the cell does not write that name."""
    statements: list[str] = []
    reads, late_reads = {name}, set[str]()
    for statement in reversed(_statements(cell)):
        if not statement.writes.isdisjoint(reads):
            statements.append(statement.code)
            reads = (reads - statement.replaces) | statement.reads
            late_reads |= statement.late_reads
    return CellSlice(tuple(reversed(statements)), frozenset(reads), frozenset(late_reads))


@lru_cache(maxsize=4096)
def names_written_in(cell: str) -> frozenset[str]:
    """Returns the variables, functions and classes that a cell assigns, edits or defines."""
    return frozenset[str]().union(*(statement.writes for statement in _statements(cell)))


@lru_cache(maxsize=4096)
def names_imported_in(cell: str) -> frozenset[str]:
    """Returns the names that the imports of a cell bind."""
    nodes = (node for statement in statements_of(cell) for node in ast.walk(statement))
    aliases = (node for node in nodes if isinstance(node, ast.alias))
    return frozenset(alias.asname or alias.name.partition(".")[0] for alias in aliases)


@lru_cache(maxsize=4096)
def _statements(cell: str) -> tuple[_Statement, ...]:
    statements = []
    for node in statements_of(cell):
        code = ast.unparse(node)
        if isinstance(node, _DEFINITIONS):
            defined = frozenset({node.name})
            statements.append(_Statement(code, defined, defined, frozenset(), frozenset(loaded_by(node))))
        else:
            writes = frozenset(written_by(node))
            reads = frozenset(_read_before_assigned([node], set()))
            statements.append(_Statement(code, writes, writes - reads, reads))
    return tuple(statements)


def _read_before_assigned(nodes: Iterable[ast.AST], assigned: set[str]) -> set[str]:
    """Returns the names that some code reads before it assigns them, and adds to `assigned` as it goes.

    An assignment in a branch or a loop counts as if it always ran. Otherwise every temporary variable of a loop would
    seem to come from an earlier cell.
    """
    reads = set[str]()
    for node in nodes:
        has_blocks = isinstance(node, ast.stmt | ast.ExceptHandler | ast.match_case) and any(
            hasattr(node, block) for block in ("body", "cases")
        )
        if has_blocks and not isinstance(node, _DEFINITIONS):
            reads |= _read_before_assigned(ast.iter_child_nodes(node), assigned)
        else:
            reads |= (loaded_by(node) | edited_by(node)) - assigned
            assigned |= written_by(node)
    return reads
