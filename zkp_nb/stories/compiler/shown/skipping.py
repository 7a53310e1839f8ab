"""Skips top-level statements, so that the results after them are compiled.

These are magics, a statement at which an earlier run gave up, and the rest of a cell that raises an error.

In a method for any data, all that such a statement may change must be known. In an author's method a guess is
enough, since each result is compared with a plain run, which also supplies the tables that the statement changes.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Iterator, Sequence
from functools import lru_cache
from typing import Final

import numpy as np

from zkp_nb.frontends.pandas.groupby import GroupBy
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.python.script import SourceText
from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.merging import spoil
from zkp_nb.stories.compiler.libraries.imports import magic_problem
from zkp_nb.stories.compiler.libraries.modules import Module
from zkp_nb.stories.compiler.libraries.unknown_code import rebind, spoil_all
from zkp_nb.stories.compiler.objects.values import Foreign, parts_of
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.effects import effects_of, likely_effects, may_show, parse_statements
from zkp_nb.stories.compiler.shown.log import LOG

_SHELL: Final = re.compile(r"(!|%%(bash|sh|writefile)\b(?!.*--))[^{\n]*$", re.MULTILINE)
"""Commands that can change only files. Braces would run Python, and options may assign variables."""

_FROM_KERNEL: Final = (
    "Publish from the open notebook, whose kernel has the value, or write this step in plain Python."
)
_NOT_RUN: Final = {
    "shell": ("A shell command is not run again.", _FROM_KERNEL),
    "magic": ("This magic is not run again.", _FROM_KERNEL),
    "await": ("Code with `await` is not run again.", _FROM_KERNEL),
}
"""The cause and the advice for each kind of line that `skip_line` stands for."""

_TIMED: Final = re.compile(r"(?s)%%?timeit(?: +-[nrp] *\d+)*\s+([^-\s].*)")


def run_or_skip(text: SourceText, line: int, body: Callable[[object], None]) -> None:
    """Runs the statement on a line, or makes all that it may change unknown."""
    session = current()
    problem = session.skipping.statements.get(line)
    statements = _skipped_statements(text, line, problem)
    is_skipped_already = line <= session.skipping.last_line
    if session.cutter and not is_skipped_already:
        session.cutter.start_statement(text, _module_of(text), statements)
    if text.unknown_magics:
        _skip_magics(text, line)
    if is_skipped_already:
        return
    session.skipping.unfinished_line = line
    if problem:
        _skip(text, statements, problem)
        session.skipping.last_line = statements[-1].lineno
        session.notes.fallible.update(text.location(statement.lineno) for statement in statements)
    else:
        body(None)
    if session.cutter:
        session.cutter.finish_statement()
    session.skipping.unfinished_line = 0


def skip_line(kind: str, *names: str) -> None:
    """Stands for a line of an author's notebook that no plain run repeats, and that may change these variables."""
    session = current()
    assert session.cutter
    if kind == "shell" and not names and not (session.disk.written or session.disk.changed_files):
        return  # The files that it has made are there already.
    problem = Problem(session.location(), *_NOT_RUN[kind])
    unknown = Foreign(session.reason_for(problem))
    variables = vars(session.code.modules["__main__"])
    session.cutter.note_not_run(names)
    for name in names:
        if not (callable(variables.get(name)) or isinstance(variables.get(name), Module)):
            variables[name] = unknown
    if kind == "shell":  # It may have changed the files that the notebook has written.
        session.disk.written.update(dict.fromkeys(session.disk.written, unknown))


@lru_cache(maxsize=1)
def _module_of(text: SourceText) -> ast.Module:
    return ast.parse(text.code)


def _skipped_statements(text: SourceText, line: int, problem: Problem | None) -> list[ast.stmt]:
    """The statements on a line, or after an error those up to the end of its cell. Outside a notebook, none runs."""
    later = [statement for statement in _module_of(text).body if statement.lineno >= line]
    cutter = current().cutter
    is_error = problem is not None and problem.code == "script-fails"
    if not is_error or (cutter and not cutter.has_failed(text.location(line))):
        return [statement for statement in later if statement.lineno == line]
    cell = text.location(line).cell
    return [statement for statement in later if cell and text.location(statement.lineno).cell == cell]


def _skip_magics(text: SourceText, line: int) -> None:
    """Takes account of those in a statement, before it runs."""
    session = current()
    end = max(statement.end_lineno or line for statement in _module_of(text).body if statement.lineno == line)
    for magic in (magic for magic in text.unknown_magics if line <= magic <= end):
        problem = magic_problem(text, magic)
        cell = text.cells[problem.location.cell - 1]
        is_whole_cell = cell.lstrip().startswith("%%")
        command = cell if is_whole_cell else re.split(r"\r\n?|\n", cell)[problem.location.line - 1]
        if _SHELL.match(command.strip()) and not _has_files_in_use():
            session.skipping.shell_command = problem
            LOG.get().show("value", [Foreign(session.reason_for(problem))])
        elif magic == line and (timed := _TIMED.fullmatch(command.strip())):
            if session.cutter:
                session.cutter.note_not_run(())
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
    is_guess = bool(session.cutter) and effects is None
    if is_guess:
        effects = likely_effects(statements, _module_of(text), variables)
    if effects is None:
        session.stop(reason)
    _forget_arrays([variables[name] for name in effects.changed], reason)
    aliases = [variables[name] for name in sorted(effects.read)]
    changed = [*parts_of([variables[name] for name in effects.changed])][1:]
    # A plain run restores the tables that the statement names, but not their views.
    views = [] if is_guess else list(_views_of(changed))
    spoil_all([*changed, *views], Foreign(reason))
    for part in changed:
        if id(part) in session.links.shadows:
            session.links.shadows.clear()
        if isinstance(part, list | dict):  # It may now hold a table, which later code can change through it.
            spoil(part, Foreign(reason, aliases=aliases))
    for name in effects.assigned:
        variables[name] = Foreign(reason, aliases=aliases, only_reads=not effects.may_make_mutator)
    if not session.cutter or not statements or may_show(statements, text):
        LOG.get().show("value", [Foreign(reason)])


def _views_of(changed: Sequence[object]) -> Iterator[object]:
    """The group-bys of these tables."""
    tables = [part for part in changed if isinstance(part, Table)]
    for target in flow.snapshot().targets:
        if isinstance(target, GroupBy) and any(target.origin is table for table in tables):
            yield target


def _forget_arrays(values: Sequence[object], reason: str) -> None:
    """Makes the arrays in these values unknown, with all that share their memory."""
    arrays = [part for part in parts_of(values) if isinstance(part, np.ndarray)]
    for target in flow.snapshot().targets:
        if isinstance(target, np.ndarray) and any(np.may_share_memory(target, array) for array in arrays):
            rebind(target, Foreign(reason))
