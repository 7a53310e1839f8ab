"""The code that ran before tracking began, as far as the tracked code needs it: constants, imports and functions.

`LEAST = 18` at the top of a module was written by the user, whether or not the module was imported under tracking.
"""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterator, Sequence

from zkp_nb.frontends.python.slicing import analyze, loaded_by
from zkp_nb.notebook.scripts.cell_synthesis import is_compound

_DEFINITIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)


def statements_before(scope: ast.AST, line: int) -> Iterator[ast.stmt]:
    """Yields the statements of a function or a module that come before a line, in the blocks around that line."""
    for _, block in ast.iter_fields(scope):
        members = (
            [member for member in block if isinstance(member, ast.stmt)] if isinstance(block, list) else []
        )
        if members and members[0].lineno <= line <= (members[-1].end_lineno or 0):
            for statement in members:
                if (statement.end_lineno or 0) < line:
                    yield statement
                elif statement.lineno <= line:
                    yield from statements_before(statement, line)


def definitions_of(
    names: Collection[str], statements: Sequence[ast.stmt], frames: Collection[str]
) -> tuple[list[ast.stmt], set[str]]:
    """Returns the statements that give some names their values, and all the names that are read on the way.

    A name that depends on a frame or a branch has none. Its value is then private, like any from run time.
    """
    wanted, read = {*names}, {*names}
    definitions = []
    for statement in reversed(statements):
        is_definition = isinstance(statement, _DEFINITIONS)
        writes = {statement.name} if isinstance(statement, _DEFINITIONS) else analyze(statement).writes
        if wanted.isdisjoint(writes):
            continue
        wanted -= writes
        reads = loaded_by(statement)
        if is_definition or not (is_compound(statement) or (reads | writes).intersection(frames)):
            definitions.append(statement)
            wanted |= reads
            read |= reads
    return definitions[::-1], read
