"""Works out the state of this session's notebook, which its cards, its graph and the status bar share."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING

from zkp_nb.circuits.naming import fence
from zkp_nb.notebook.moved_code import cell_with
from zkp_nb.notebook.noting import in_cell, is_own, noted_ids, notes_of_notebook, placed
from zkp_nb.notebook.reruns import Present, present_of
from zkp_nb.notebook.shell import cell_order, deleted_cells, notebook_path
from zkp_nb.views.graph import node_id
from zkp_nb.views.notebook_now import NotebookNow, Outdated

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.versions import Version
    from zkp_nb.proving.project import Project
    from zkp_nb.proving.vault.step_notes import StepNote


def notebook_now(project: Project, versions: Sequence[Version] = ()) -> NotebookNow:
    """Returns the state of this session's notebook. It asks no server.

    Until tracking has seen a frame, its frames are those of the notebook's last runs, also in earlier sessions.
    """
    path, present = notebook_path(), present_of(versions)
    tracked = {node_id(version): version for version in versions}
    noted = noted_ids(project)
    stored = notes_of_notebook(project) if path else {}
    notes = _untracked_notes(project, noted - tracked.keys(), versions) if versions else stored
    latest = _of_latest_runs(notes)
    frames = {*map(node_id, present.versions), *latest}
    cells = {node_id(version): cell_id for version, cell_id in present.cells.items()}
    replaced = ({*map(node_id, present.replaced)} | notes.keys()) - latest - cells.keys()

    all_notes = stored | notes | {key: version.note for key, version in tracked.items() if version.note}
    current = frames - replaced
    taken = {_place(all_notes[frame]) for frame in current if frame in all_notes}
    earlier = {
        frame
        for frame in _of_latest_runs(stored) - replaced - tracked.keys() - noted
        if frame in current or _place(stored[frame]) not in taken
    }
    # Without the ids of cells, a correction cannot be told from a new cell.
    in_cells = {frame: note for frame, note in all_notes.items() if note.cell_id}
    discarded = replaced.union(in_cells.keys() - current - earlier)
    return NotebookNow(
        path=path,
        frames=frames if versions or path else None,
        of_this_run={*tracked, *noted},
        of_earlier_runs=earlier,
        replaced=replaced,
        discarded={frame: _changed(in_cells[frame]) for frame in discarded if frame in in_cells},
        outdated={node_id(version): why for version, why in present.outdated.items()},
        signed_since=_signed_since(project, in_cells, present),
        names={key: version.name for key, version in tracked.items() if _is_source_in_a_variable(version)},
        placed=partial(_placed, cells, replaced),
    )


def _untracked_notes(
    project: Project, noted: Collection[str], versions: Sequence[Version]
) -> dict[str, StepNote]:
    """The notes of the tables that this session has committed without tracking."""
    digests = {version.digest for version in versions}
    return {
        table: note
        for table in noted
        if project._digest_of(table) not in digests
        and (note := project._step_notes.get(table, notebook_path()))
    }


def _is_source_in_a_variable(version: Version) -> bool:
    return version.state == "committed" and bool(version.variables)


def _changed(note: StepNote) -> Outdated:
    """What is said of a frame of an earlier session that comes from a discarded one. The kernel has lost both."""
    name = fence(note.variable) if note.variable else "its source"
    return Outdated(f"{name} has changed since. Run again from the top.", next(iter(cell_order()), ""))


def _signed_since(project: Project, notes: Mapping[str, StepNote], present: Present) -> dict[str, Outdated]:
    """The drafts that would be signed tables if their cells ran again."""
    signed_since = {}
    for draft in project._setups.drafts_signed_since():
        if note := notes.get(draft):
            name = fence(note.variable or note.origin or "its source")
            signed_since[draft] = present.advise(f"{name} is signed now.", placed(note).cell_id)
    return signed_since


def _placed(cells: Mapping[str, str], replaced: Collection[str], frame: str, note: StepNote) -> StepNote:
    if frame in cells and note.cell_id in deleted_cells():  # Other code gives the same frame.
        note = in_cell(note, cells[frame])
    return placed(note, is_replaced=frame in replaced)


def _place(note: StepNote) -> tuple[object, str]:
    return cell_with(note.code, note.cell_id) or note.cell_id or note.cell, note.variable


def _of_latest_runs(notes: Mapping[str, StepNote]) -> set[str]:
    """The datasets whose code the notebook still has, and whose cell has not given their variable another value."""
    own = {
        table: note
        for table, note in notes.items()
        if is_own(note) and (not note.cell_id or cell_with(note.code, note.cell_id) is not None)
    }
    latest = {_place(note): note.time for note in sorted(own.values(), key=lambda note: note.time)}
    return {table for table, note in own.items() if note.time == latest[_place(note)]}
