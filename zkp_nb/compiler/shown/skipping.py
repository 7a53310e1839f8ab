"""Skips top-level statements, so that the results after them are compiled.

These are magics, a statement at which an earlier run gave up, and the rest of a cell that raises an error.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Iterator, Sequence
from functools import lru_cache
from typing import Final

import numpy as np

from zkp_nb.compiler.compilation import Problem
from zkp_nb.compiler.control_flow import flow
from zkp_nb.compiler.control_flow.merging import spoil
from zkp_nb.compiler.libraries.imports import magic_problem
from zkp_nb.compiler.libraries.unknown_code import rebind, spoil_all
from zkp_nb.compiler.objects.values import Foreign, parts_of
from zkp_nb.compiler.session import current
from zkp_nb.compiler.shown.effects import effects_of, parse_statements
from zkp_nb.compiler.shown.log import LOG
from zkp_nb.compiler.source.script import SourceText
from zkp_nb.frontends.pandas.cols import COPY_ON_WRITE
from zkp_nb.frontends.pandas.groupby import GroupBy
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.symbolic import is_version_3

_SHELL: Final = re.compile(r"(!|%%(bash|sh|writefile)\b(?!.*--))[^{\n]*$", re.MULTILINE)
"""Commands that can change only files. Braces would run Python, and options may assign variables."""

_TIMED: Final = re.compile(r"(?s)%%?timeit(?: +-[nrp] *\d+)*\s+([^-\s].*)")


def run_or_skip(text: SourceText, line: int, body: Callable[[object], None]) -> None:
    """Runs the statement on a line, or makes all that it may change unknown."""
    session = current()
    if text.unknown_magics:
        _skip_magics(text, line)
    if line <= session.skipping.last_line:
        return
    session.skipping.unfinished_line = line
    if problem := session.skipping.statements.get(line):
        statements = _skipped_statements(text, line, problem)
        _skip(text, statements, problem)
        session.skipping.last_line = statements[-1].lineno
        session.notes.fallible.update(text.location(statement.lineno) for statement in statements)
    else:
        body(None)
    session.skipping.unfinished_line = 0


@lru_cache(maxsize=1)
def _module_of(text: SourceText) -> ast.Module:
    return ast.parse(text.code)


def _skipped_statements(text: SourceText, line: int, problem: Problem) -> list[ast.stmt]:
    """Empty if nothing runs after them, as after an error outside a notebook."""
    later = [statement for statement in _module_of(text).body if statement.lineno >= line]
    if not problem.cause.startswith("The script fails"):
        return [statement for statement in later if statement.lineno == line]
    cell = text.location(line).cell
    return [statement for statement in later if cell and text.location(statement.lineno).cell == cell]


def _skip_magics(text: SourceText, line: int) -> None:
    """Takes account of those in a statement, before it runs."""
    session = current()
    end = max(statement.end_lineno or line for statement in _module_of(text).body if statement.lineno == line)
    for magic in (magic for magic in text.unknown_magics if line <= magic <= end):
        problem = magic_problem(text, magic)
        if is_version_3():
            session.stop(session.reason_for(problem))
        cell = text.cells[problem.location.cell - 1]
        is_whole_cell = cell.lstrip().startswith("%%")
        command = cell if is_whole_cell else re.split(r"\r\n?|\n", cell)[problem.location.line - 1]
        if _SHELL.match(command.strip()) and not _has_files_in_use():
            session.skipping.shell_command = problem
            LOG.get().show("value", [Foreign(session.reason_for(problem))])
        elif magic == line and (timed := _TIMED.fullmatch(command.strip())):
            _skip(text, parse_statements(timed[1]), problem)
        else:
            session.stop(session.reason_for(problem))


def _has_files_in_use() -> bool:
    """Whether the script has written a file, or may still read from one that it has named."""
    session = current()
    is_lazy = any(
        re.search(r"\b(scan_\w+|duckdb|sqlite3|open|chunksize|ExcelFile)\b", text.code)
        for text in session.code.texts.values()
    )
    return bool(session.disk.written or session.disk.changed_files or is_lazy)


def _skip(text: SourceText, statements: Sequence[ast.stmt], problem: Problem) -> None:
    session = current()
    reason = session.reason_for(problem)
    variables = vars(session.code.modules["__main__"])
    effects = effects_of(statements, _module_of(text), variables) if statements else None
    if effects is None:
        session.stop(reason)
    _forget_arrays([variables[name] for name in effects.changed], reason)
    aliases = [variables[name] for name in sorted(effects.read)]
    changed = [*parts_of([variables[name] for name in effects.changed])][1:]
    spoil_all([*changed, *_views_of(changed)], Foreign(reason))
    for part in changed:
        if id(part) in session.links.shadows:
            session.links.shadows.clear()
        if isinstance(part, list | dict):  # It may now hold a table, which later code can change through it.
            spoil(part, Foreign(reason, aliases=aliases))
    for name in effects.assigned:
        variables[name] = Foreign(reason, aliases=aliases, only_reads=not effects.may_make_mutator)
    LOG.get().show("value", [Foreign(reason)])


def _views_of(changed: Sequence[object]) -> Iterator[object]:
    """The group-bys of these tables. Before pandas 3, any table with one of their columns may share its memory."""
    tables = [part for part in changed if isinstance(part, Table)]
    exprs = {col.expr for table in tables for col in table.cols if not COPY_ON_WRITE}
    for target in flow.snapshot().targets:
        if isinstance(target, GroupBy) and any(target.origin is table for table in tables):
            yield target
        if isinstance(target, Table) and any(col.expr in exprs for col in target.cols):
            yield target


def _forget_arrays(values: Sequence[object], reason: str) -> None:
    """Makes the arrays in these values unknown, with all that share their memory."""
    arrays = [part for part in parts_of(values) if isinstance(part, np.ndarray)]
    for target in flow.snapshot().targets:
        if isinstance(target, np.ndarray) and any(np.may_share_memory(target, array) for array in arrays):
            rebind(target, Foreign(reason))
