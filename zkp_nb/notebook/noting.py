"""Describes each step in the user's own words, for the vault; see `StepNote`."""

from __future__ import annotations

import ast
import os
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.errors import ZkpError
from zkp_nb.notebook.code.hidden_edits import may_be_edited
from zkp_nb.notebook.code.secrets import without_secrets
from zkp_nb.notebook.code.step_code import (
    CellStatement,
    calls_in,
    is_query,
    is_typed_frame,
    reading_calls,
    reads_it_all,
    statements_behind,
    statements_in,
    text_read_by,
)
from zkp_nb.notebook.shell import cell_run, cells, latest_number, notebook_path, variables
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.vault.step_notes import StepNote
from zkp_nb.util.addresses import redacted

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project

_MAX_CODE: Final = 20_000
"""Characters of a note's code or query."""


class SeenRead(NamedTuple):
    """A call that tracking saw read a table: its cell's position, its code, and its path or query if that is known."""

    cell: int
    site: str
    argument: str


def note_of(project: Project, dataset_id: str) -> StepNote | None:
    """Returns what the user did to make a dataset; None if this vault does not know. It asks no server."""
    note = project._step_notes.get(dataset_id, notebook_path())
    return note and renumbered(note)


def renumbered(note: StepNote) -> StepNote:
    """Returns a note with the number that its cell has now, if that cell has run again."""
    number = latest_number(note.cell_id) if note.notebook == notebook_path() else None
    if number is None or note.first_cell != note.cell:
        return note
    return replace(note, cell=number, first_cell=number)


def describe_step(
    variable: VariableAt,
    parents: Collection[VariableAt],
    *,
    is_source: bool,
    is_tracked: bool = False,
    is_displayed: bool = False,
    read: SeenRead | None = None,
) -> StepNote:
    """Returns the note of the value that a variable has now.

    Args:
        is_displayed: it is the value of the cell's last expression instead.
        read: the call that gave exactly this value, if tracking saw one.
    """
    note = StepNote(
        "" if is_displayed else variable.name,
        notebook=notebook_path(),
        is_source=is_source,
        is_tracked=is_tracked,
    )
    # Only labels depend on a note, so no code, however odd, may stop its step.
    with suppress(RecursionError, ValueError, SyntaxError):
        code = cells()[: variable.cell]
        if is_displayed:
            statements = [*statements_in(len(code), code[-1])[-1:]] if code else []
        elif variable.name:
            statements = statements_behind(code, variable, parents, in_one_cell=is_tracked)
        else:
            statements = _statements_with(read, code) if read else []
        note = _with_code(note, statements, parents, is_tracked=is_tracked)
        if is_source:
            note = _with_origin(note, variable, statements, code, read)
    return replace(note, time=note.time or datetime.now(UTC).isoformat(timespec="seconds"))


def save_note(project: Project, dataset_id: str, note: StepNote | None) -> None:
    """Stores a note. If the vault cannot be written, the step only lacks its labels."""
    if note is not None:
        with suppress(ZkpError):
            project._step_notes.put(dataset_id, note)


def held_tables(project: Project) -> set[tuple[VariableAt, str]]:
    """Returns the variables that were committed so far without tracking, each with the id of its dataset."""
    tables = project.workspace.tables
    return {(variable, table) for table in tables for variable in tables.variables(table)}


def note_new_tables(project: Project, before: Collection[tuple[VariableAt, str]]) -> None:
    """Stores the notes of the variables that were committed since `held_tables` gave these."""
    for variable, dataset_id in sorted(held_tables(project).difference(before)):
        parents = project.parentage.parents_by_variable(variable)
        is_noted = project.parentage.tracked(dataset_id).variables or dataset_id in parents.values()
        if not is_noted:
            save_note(project, dataset_id, describe_step(variable, parents, is_source=not parents))


def _statements_with(read: SeenRead, code: Sequence[str]) -> list[CellStatement]:
    """The first statement of its cell that holds a reading call."""
    for statement in statements_in(read.cell, code[read.cell - 1]):
        if read.site in map(ast.unparse, reading_calls(statement.node)):
            return [statement]
    return []


def _with_code(
    note: StepNote, statements: Sequence[CellStatement], parents: Collection[VariableAt], *, is_tracked: bool
) -> StepNote:
    if not statements:
        return note
    frames = {parent.name for parent in parents}
    # A constant or a transformer from an earlier cell does not make that cell a part of the step.
    on_frames = (it for it in statements if it.reads & frames or any(reading_calls(it.node)))
    first, last = cell_run(next(on_frames, statements[-1]).cell), cell_run(statements[-1].cell)
    code = without_secrets("\n".join(statement.text for statement in statements))
    # With tracking, what the cell did to other variables is a step of its own, or only prepares this one.
    assignments = [statement for statement in statements if note.variable in statement.writes]
    calls = calls_in(assignments, ()) if is_tracked else ()
    return replace(
        note,
        code=code if len(code) <= _MAX_CODE else f"{code[:_MAX_CODE]}\n…",
        calls=calls or calls_in(statements, frames),
        cell=last.number,
        first_cell=first.number,
        cell_id=last.cell_id,
        time=last.time,
    )


def _with_origin(
    note: StepNote,
    variable: VariableAt,
    statements: Sequence[CellStatement],
    code: Sequence[str],
    seen: SeenRead | None,
) -> StepNote:
    """The note with the files or the query that its statements read."""
    reads = [
        (call, text_read_by(call, partial(_value_since, statement, code)))
        for statement in statements
        for call in reading_calls(statement.node)
        if seen is None or ast.unparse(call) == seen.site
    ]
    if seen and seen.argument:
        reads = [(call, seen.argument) for call in islice(reading_calls(ast.parse(seen.site)), 1)]
    files: dict[str, None] = {}
    query = ""
    for call, text in reads:
        if text is None:
            return note  # Some of the files would pass for all.
        if is_query(call):
            query = without_secrets(text)[:_MAX_CODE]
        else:
            files[redacted(text)] = None
    is_as_read = bool(reads) and all(reads_it_all(call) for call, _ in reads)
    if is_as_read and not seen:
        last = statements[-1]
        is_as_read = len(reads) == 1 and _only_reads(last.node, reads[0][0])
        is_as_read = is_as_read and not may_be_edited(variable, last, code, variables())
    is_typed = bool(statements) and not reads and is_typed_frame(statements)
    return replace(note, files=tuple(files), query=query, is_as_read=is_as_read, is_typed=is_typed)


def _only_reads(statement: ast.stmt, call: ast.Call) -> bool:
    return isinstance(statement, ast.Assign | ast.AnnAssign) and statement.value is call


def _value_since(statement: CellStatement, code: Sequence[str], name: str) -> object:
    """The value that a variable has had since a statement began; None if code may have changed it."""
    for cell in range(statement.cell, len(code) + 1):
        for later in statements_in(cell, code[cell - 1]):
            if name in later.writes and (cell, later.node.lineno) >= (statement.cell, statement.node.lineno):
                return None
    value = variables().get(name)
    return os.fspath(value) if isinstance(value, os.PathLike) else value
