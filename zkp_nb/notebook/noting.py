"""Describes each step in the user's own words, for the vault; see `StepNote`."""

from __future__ import annotations

import ast
import os
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import partial
from itertools import islice
from pathlib import PurePath
from typing import TYPE_CHECKING, Final, NamedTuple
from weakref import WeakKeyDictionary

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
from zkp_nb.notebook.moved_code import cell_with
from zkp_nb.notebook.shell import (
    cell_run,
    cells,
    current_script,
    deleted_cells,
    latest_number,
    notebook_cells,
    notebook_path,
    notebook_paths,
    variables,
)
from zkp_nb.proving.project.committed_tables import VariableAt
from zkp_nb.proving.vault.step_notes import StepNote
from zkp_nb.util.addresses import redacted
from zkp_nb.views.words import A_SCRIPT, OTHER_NOTEBOOK

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project

_MAX_CODE: Final = 20_000
"""Characters of a note's code or query."""


class SeenRead(NamedTuple):
    """A call that tracking saw read a table: its cell's position, its code, and its path or query if that is known."""

    cell: int
    site: str
    argument: str


@dataclass
class _SessionNotes:
    """What this session has done to the notes of a project.

    Attributes:
        ids: the datasets that it has noted.
        path: the name of the notebook when its notes from other names were last taken over.
    """

    ids: set[str] = field(default_factory=set)
    path: str = ""


_sessions: Final = WeakKeyDictionary[object, _SessionNotes]()
"""By vault, which the tracking thread's views of a project share."""


def note_of(project: Project, dataset_id: str) -> StepNote | None:
    """Returns what the user did to make a dataset; None if this vault does not know. It asks no server."""
    _follow_renaming(project)
    note = project._step_notes.get(dataset_id, notebook_path())
    return note and placed(note)


def recent_notes(project: Project) -> dict[str, StepNote]:
    """Returns the notes of the last few runs of each cell of this notebook, in any session, by dataset id."""
    _follow_renaming(project)
    return dict(project._step_notes.of_recent_runs(notebook_path()))


def noted_ids(project: Project) -> set[str]:
    """Returns the ids of the datasets that this session has noted."""
    _follow_renaming(project)
    return _session_of(project).ids.copy()


def is_own(note: StepNote) -> bool:
    """Whether a note is of one of this notebook's cells. Another notebook may have had the same name."""
    known, cell_id = notebook_cells(), _where_moved(note).cell_id
    has_cell = known is None or not cell_id or cell_id in known
    return note.notebook in notebook_paths() and has_cell and cell_id not in deleted_cells()


def in_cell(note: StepNote, cell_id: str) -> StepNote:
    """Returns a note for another cell of this notebook."""
    number = latest_number(cell_id)
    return replace(note, cell=number, first_cell=number, cell_id=cell_id)


def _where_moved(note: StepNote) -> StepNote:
    """Returns a note with the cell that has its code now, as after two cells were merged."""
    is_here = note.cell_id and note.notebook in notebook_paths()
    home = cell_with(note.code, note.cell_id) if is_here else None
    return in_cell(note, home) if home and home != note.cell_id else note


def placed(note: StepNote, *, is_replaced: bool = False) -> StepNote:
    """Returns a note with the number that its cell has now, or with what stands for a cell that is not here.

    Args:
        is_replaced: a later run of its cell has replaced its frame.
    """
    note = _where_moved(note)
    number = latest_number(note.cell_id)
    if note.cell_id in deleted_cells():
        elsewhere = "a deleted cell"
    elif not is_own(note):
        is_named = note.notebook and note.notebook not in notebook_paths()
        unnamed = A_SCRIPT if note.is_script else OTHER_NOTEBOOK
        return _without_cell(note, PurePath(note.notebook).name if is_named else unnamed)
    elif is_replaced:
        elsewhere = "an earlier run" if number is None else f"an earlier run of cell {number}"
    else:
        is_kept = number is None or note.first_cell != note.cell
        numbered = note if is_kept else replace(note, cell=number, first_cell=number)
        return replace(numbered, notebook=notebook_path())
    return replace(_without_cell(note, elsewhere), notebook=notebook_path())


def _without_cell(note: StepNote, elsewhere: str) -> StepNote:
    notebook = "" if elsewhere in (OTHER_NOTEBOOK, A_SCRIPT) else note.notebook
    return replace(note, cell=None, first_cell=None, cell_id="", notebook=notebook, elsewhere=elsewhere)


def _session_of(project: Project) -> _SessionNotes:
    return _sessions.setdefault(project._vault, _SessionNotes())


def _follow_renaming(project: Project) -> None:
    """Stores the notes of this notebook's cells under its present name. A copy of a notebook takes none over."""
    known, path, session = notebook_cells(), notebook_path(), _session_of(project)
    if not known or session.path == path:
        return
    session.path = path
    notes = project._step_notes

    def has_earlier_name(note: StepNote) -> bool:
        if note.cell_id not in known or note.notebook in ("", path):
            return False
        return note.notebook in notebook_paths() or not os.path.exists(project.folder / note.notebook)

    with suppress(ZkpError):
        if notebook_paths() == {path} and any(is_own(note) for _, note in notes.of_recent_runs(path)):
            return
        if not any(has_earlier_name(note) for _, note in notes.of_recent_runs(None)):
            return
        for dataset_id, note in reversed(notes.of_project()):
            if has_earlier_name(note):
                notes.put(dataset_id, replace(note, notebook=path))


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
        is_script=current_script() is not None and not notebook_path().endswith(".ipynb"),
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
        _session_of(project).ids.add(dataset_id)
        with suppress(ZkpError):
            project._step_notes.put(dataset_id, replace(note, notebook=notebook_path()))


def note_commitment(project: Project, dataset_id: str) -> None:
    """Notes that the user has committed a dataset. If its origin was unknown, that makes it a source."""
    note = project._step_notes.get(dataset_id, notebook_path())
    if note is not None and note.doubt:
        save_note(project, dataset_id, note.as_committed())


def held_tables(project: Project) -> set[tuple[VariableAt, str]]:
    """Returns the ids of the loaded datasets, each after a variable that it was committed from, or one without name."""
    tables = project.workspace.tables
    return {(variable, table) for table in tables for variable in tables.variables(table) or [VariableAt("")]}


def note_new_tables(project: Project, before: Collection[tuple[VariableAt, str]]) -> None:
    """Stores the notes of the variables that were committed since `held_tables` gave these."""
    for variable, dataset_id in sorted(held_tables(project).difference(before)):
        if not variable.name:
            _note_unnamed(project, dataset_id)
            continue
        parents = project.parentage.parents_by_variable(variable)
        is_noted = project.parentage.tracked(dataset_id).variables or dataset_id in parents.values()
        if not is_noted:
            save_note(project, dataset_id, describe_step(variable, parents, is_source=not parents))


def _note_unnamed(project: Project, dataset_id: str) -> None:
    """Notes the cell of a new table that no variable holds, so that the notebook's graph has it."""
    run = cell_run(len(cells()))
    if run.number is not None and not project._step_notes.all_of(dataset_id):
        note = StepNote(cell=run.number, first_cell=run.number, cell_id=run.cell_id, time=run.time)
        save_note(project, dataset_id, note)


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
