"""Records the tables that a plain run has on some lines, so that input tables can be compared with them."""

from __future__ import annotations

import ast
import pickle
from collections.abc import Collection
from contextlib import suppress
from typing import Final

import pandas as pd

from zkp_nb.frontends.python.script import Location, SourceText
from zkp_nb.stories.compiler.compilation import InputTable
from zkp_nb.stories.compiler.conventions.statement_marks import mark
from zkp_nb.stories.methods.running.shown_values import as_pandas

_MAX_CELLS: Final = 100_000
_MAX_TABLES: Final = 500
"""Of one line, which a loop may run often."""

_VALUES: Final = (ast.Name, ast.Call, ast.Attribute, ast.Subscript, ast.BinOp)


class _ValueMarker(ast.NodeTransformer):
    """Passes each value in an expression through `MARKS.passing`."""

    def __init__(self, line: int) -> None:
        self._line = line
        self._callees: set[ast.expr] = set()

    def visit(self, node: ast.AST) -> ast.AST:
        if isinstance(node, ast.Call):
            self._callees.add(node.func)
        self.generic_visit(node)
        is_read = isinstance(getattr(node, "ctx", ast.Load()), ast.Load)
        if isinstance(node, _VALUES) and is_read and node not in self._callees:
            return ast.copy_location(mark("passing", node, self._line), node)
        return node


def mark_passing_tables(tree: ast.Module, text: SourceText, wanted: Collection[InputTable]) -> None:
    """Marks the values in the statements that hold the lines of these tables."""
    locations = {table.location for table in wanted if table.location.file == text.name}
    statements = [node for node in ast.walk(tree) if isinstance(node, ast.stmt)] if locations else []
    for statement in statements:
        expressions = [child for child in ast.iter_child_nodes(statement) if isinstance(child, ast.expr)]
        last = max((child.end_lineno or 0 for child in expressions), default=0)
        for line in range(statement.lineno, last + 1):
            if text.location(line) in locations:
                _mark_expressions(statement, _ValueMarker(line))


def _mark_expressions(statement: ast.stmt, marker: _ValueMarker) -> None:
    """Leaves out the statements inside it."""
    for name, field in ast.iter_fields(statement):
        if isinstance(field, ast.expr):
            setattr(statement, name, marker.visit(field))
        elif isinstance(field, list):
            field[:] = [marker.visit(item) if isinstance(item, ast.expr) else item for item in field]


def note_passing(
    value: object,
    statement: Location,
    location: Location,
    wanted: Collection[InputTable],
    passed: dict[InputTable, list[pd.DataFrame]],
) -> None:
    """Adds a value, or the items of a list, to the real tables that each wanted one on its line may equal."""
    items = (
        value.values() if isinstance(value, dict) else value if isinstance(value, list | tuple) else [value]
    )
    here = [table for table in wanted if (table.statement, table.location) == (statement, location)]
    for item in items if here else ():
        # A value of any library may get here. One that cannot be sent back would cost the whole run.
        with suppress(Exception):
            if (data := as_pandas(item)) is not None and data.size <= _MAX_CELLS:
                _add_frame(pd.DataFrame(data), here, passed)


def _add_frame(
    frame: pd.DataFrame, wanted: Collection[InputTable], passed: dict[InputTable, list[pd.DataFrame]]
) -> None:
    for table in wanted:
        earlier = passed.setdefault(table, [])
        if frame.shape[1] == table.width and len(earlier) < _MAX_TABLES:
            chosen = frame.iloc[:, list(table.columns)]
            if not any(map(chosen.equals, earlier)):
                earlier.append(pickle.loads(pickle.dumps(chosen)))
