"""Reads the code of the cell that has just run: what it made each variable from, and what it displayed."""

from __future__ import annotations

import ast
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from zkp_nb.frontends.python.files import statements_of
from zkp_nb.notebook.code.lineage import Made, globals_read, read_cell
from zkp_nb.notebook.code.step_code import reading_calls
from zkp_nb.notebook.shell import is_cell, is_timed, running_line
from zkp_nb.notebook.sql.calls import with_tables
from zkp_nb.notebook.state import SessionState
from zkp_nb.notebook.tracking.reads import Read
from zkp_nb.notebook.tracking.shown import SHOWN, LastExpression, last_expression


@dataclass(frozen=True)
class FinishedCell:
    """What IPython tells of a cell that has ended, or is still running.

    Attributes:
        stop: the line at which it failed or is running; 0 if none of it ran, and None if all did.
        shown: the value that it displayed, and `number` the one beside it.
        has_failed: it has raised at `stop`.
    """

    reads: Sequence[Read] = ()
    stop: int | None = None
    shown: Any = field(default=None, repr=False)
    number: int | None = None
    has_failed: bool = False

    @classmethod
    def of(cls, result: Any, reads: Sequence[Read], namespace: Mapping[str, Any]) -> FinishedCell:
        """From IPython's `ExecutionResult`. That of a script has none of its attributes."""
        shown, number = getattr(result, "result", None), getattr(result, "execution_count", None)
        stop = _failed_line(result, namespace)
        return cls(reads, stop, shown, number, has_failed=stop is not None)


@dataclass(frozen=True)
class CellEffects:
    """What the code of a cell says.

    Attributes:
        files: the tables that it read, by the names under which `made` refers to them.
        shown: its last expression, with what that was made from.
    """

    made: Mapping[str, Made] = field(default_factory=dict)
    files: Mapping[str, Read] = field(default_factory=dict)
    shown: tuple[LastExpression, Made] | None = None


def effects_of(run: FinishedCell, state: SessionState, touched: Collection[str]) -> CellEffects:
    """Returns the effects of the last cell. `touched` is as in `read_cell`."""
    cell, rewritten = state.cells[-1], with_tables(state.cells)[-1]
    # A table that the session has stored itself comes from its frames, and not from outside.
    stored = _reading_sites(cell) - _reading_sites(rewritten) if rewritten != cell else ()
    files = {f"read {number}": read for number, read in enumerate(run.reads, 1) if read.site not in stored}
    read = partial(
        read_cell,
        globals_of=partial(globals_read, state.variables),
        touched=touched,
        failed_at=_last_line_with_effects(run, cell, touched),
        reads={name: file.line for name, file in files.items()},
    )
    made = read(cell)
    if rewritten != cell:
        # The code that is recorded with a change is the original query.
        made = {
            name: replace(making, code=made[name].code if name in made else cell)
            for name, making in read(rewritten).items()
        }
    last = last_expression(cell) if run.stop is None and run.shown is not None else None
    shown = read(last.assigned).get(SHOWN) if last else None
    return CellEffects(made, files, (last, shown) if last and shown else None)


def _last_line_with_effects(run: FinishedCell, cell: str, touched: Collection[str]) -> int | None:
    """The line up to which a cell has run. An assignment that has raised leaves its variable with the earlier frame."""
    if run.stop is None or not run.has_failed or touched:
        return run.stop
    begun = [statement for statement in statements_of(cell) if statement.lineno <= run.stop]
    if begun and isinstance(begun[-1], ast.Assign) and isinstance(begun[-1].targets[0], ast.Name):
        return begun[-1].lineno - 1
    return run.stop


def _reading_sites(cell: str) -> set[str]:
    return {ast.unparse(call) for statement in statements_of(cell) for call in reading_calls(statement)}


def _failed_line(result: Any, user_ns: Mapping[str, Any]) -> int | None:
    """Line of the cell at which it raised; 0 where none of it ran."""
    if getattr(result, "error_before_exec", None) is not None:
        return 0
    error = getattr(result, "error_in_exec", None)
    trace = None if error is None else error.__traceback__
    line = None
    while trace is not None:
        if is_cell(trace.tb_frame, user_ns) and (line is None or is_timed(trace.tb_frame)):
            line = running_line(trace.tb_frame, trace.tb_lasti)
        trace = trace.tb_next
    return line
