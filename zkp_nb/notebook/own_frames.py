"""Works out the state of this session's notebook, which its cards, its graph and the status bar share."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from functools import cache, partial
from typing import TYPE_CHECKING

from zkp_nb.circuits.naming import fence
from zkp_nb.notebook.moved_code import cell_with
from zkp_nb.notebook.noting import in_cell, is_own, noted_ids, placed, recent_notes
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
    stored = recent_notes(project) if path else {}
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
    last_runs = {note.slot: note.time for note in sorted(stored.values(), key=lambda note: note.time)}

    @cache
    def older_note(frame: str) -> StepNote | None:
        """The note of a frame of this notebook that is too old to be in `stored`."""
        if frame in all_notes or frame in current or not stored:
            return None
        note = project._step_notes.get(frame, path)
        is_older = note and note.notebook == path and note.time < last_runs.get(note.slot, "")
        return note if is_older else None

    def is_replaced(frame: str) -> bool:
        return frame in replaced or (not versions and older_note(frame) is not None)

    def why_discarded(frame: str) -> Outdated | None:
        note = in_cells.get(frame) if frame in discarded else older_note(frame)
        return _changed(note) if note and note.cell_id else None

    return NotebookNow(
        path=path,
        frames=frames if versions or path else None,
        of_this_run={*tracked, *noted},
        of_earlier_runs=earlier,
        replaced=replaced,
        is_replaced=is_replaced,
        why_discarded=why_discarded,
        outdated={node_id(version): why for version, why in present.outdated.items()},
        signed_since=_signed_since(project, in_cells, present),
        names=_source_names(tracked, [(frame, notes[frame]) for frame in latest]),
        placed=partial(_placed, cells, is_replaced),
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


def _source_names(tracked: Mapping[str, Version], notes: Iterable[tuple[str, StepNote]]) -> dict[str, str]:
    """The variable of each source that tracking has found, in this session or else in the last."""
    names = {frame: note.variable for frame, note in notes if note.is_source and note.is_tracked}
    for frame, version in tracked.items():
        if version.state == "committed" and version.variables:
            names[frame] = version.name
    return {frame: name for frame, name in names.items() if name}


def _changed(note: StepNote) -> Outdated:
    """What is said of a frame of an earlier session that comes from a discarded one. The kernel has lost both."""
    name = fence(note.variable) if note.variable else "its source"
    return Outdated(f"{name} has changed since. Run again from the top.", next(iter(cell_order()), ""))


def _signed_since(project: Project, notes: Mapping[str, StepNote], present: Present) -> dict[str, Outdated]:
    """The drafts that would be signed tables if their cells ran again."""
    signed_since = {}
    for draft in project._setups.drafts_signed_since(notes):
        note = notes[draft]
        name = fence(note.variable or note.origin or "its source")
        signed_since[draft] = present.advise(f"{name} is signed now.", placed(note).cell_id)
    return signed_since


def _placed(
    cells: Mapping[str, str], is_replaced: Callable[[str], bool], frame: str, note: StepNote
) -> StepNote:
    if frame in cells and note.cell_id in deleted_cells():  # Other code gives the same frame.
        note = in_cell(note, cells[frame])
    return placed(note, is_replaced=is_replaced(frame))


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
