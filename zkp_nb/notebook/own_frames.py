"""Chooses the frames that this session's graph shows: those of its notebook as it is now."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from zkp_nb.notebook.noting import is_own, noted_ids, notes_of_notebook, placed
from zkp_nb.notebook.reruns import present_of
from zkp_nb.notebook.shell import CellRun, deleted_cells, notebook_path
from zkp_nb.views.graph import NotebookNow, node_id

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.versions import Version
    from zkp_nb.proving.project import Project
    from zkp_nb.proving.vault.step_notes import StepNote


def notebook_now(project: Project, versions: Sequence[Version] = ()) -> NotebookNow:
    """Returns the frames of this session's notebook. It asks no server.

    Until tracking has seen a frame, they are those of the notebook's last runs, also in earlier sessions.
    """
    path, present = notebook_path(), present_of(versions)
    noted = noted_ids(project)
    if versions:
        digests = {version.digest for version in versions}
        notes = {
            table: note
            for table in noted - {*map(node_id, versions)}
            if project._digest_of(table) not in digests and (note := project._step_notes.get(table, path))
        }
    else:
        notes = notes_of_notebook(project) if path else {}
    latest = _of_latest_runs({table: note for table, note in notes.items() if is_own(note)})
    frames = {*map(node_id, present.versions), *latest}
    runs = {node_id(version): run for version, run in present.runs.items()}
    replaced = ({*map(node_id, present.replaced)} | notes.keys()) - latest - runs.keys()
    return NotebookNow(
        path=path,
        frames=frames if versions or path else None,
        of_this_run={*map(node_id, versions), *noted},
        replaced=replaced,
        outdated={node_id(version): why.cause for version, why in present.outdated.items()},
        placed=partial(_placed, runs, replaced),
    )


def _placed(runs: Mapping[str, CellRun], replaced: Collection[str], frame: str, note: StepNote) -> StepNote:
    if frame in runs and note.cell_id in deleted_cells():  # Its code has moved to another cell.
        run = runs[frame]
        note = replace(note, cell=run.number, first_cell=run.number, cell_id=run.cell_id)
    return placed(note, is_replaced=frame in replaced)


def _of_latest_runs(notes: Mapping[str, StepNote]) -> set[str]:
    """The datasets whose cell has not given their variable another value since."""

    def place(note: StepNote) -> tuple[object, str]:
        return note.cell_id or note.cell, note.variable

    latest = {place(note): note.time for note in sorted(notes.values(), key=lambda note: note.time)}
    return {table for table, note in notes.items() if note.time == latest[place(note)]}
