"""What the user did to make each dataset, in their own words. It is private, so only the vault has it."""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import asdict, dataclass, fields, replace
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.proving.vault.vault import Vault
from zkp_nb.util.addresses import base_name, redacted
from zkp_nb.util.reasons import Reason

_PREFIX: Final = "step note "

_RUN: Final = "run "

_RECENT_RUNS: Final = 3
"""A cell may have been edited back to the code of an earlier run."""

_MAX_NAMED_CALLS: Final = 3
_MAX_QUERY: Final = 60


@dataclass(frozen=True)
class StepNote:
    """The code that made a dataset, and where it ran. No part of it is proven.

    Attributes:
        variable: the one that held the frame; empty if a cell only displayed it.
        code: the statements, without the credentials and query strings of addresses.
        calls: the functions and methods that they apply to frames, in order.
        cell: the number that the notebook shows beside the last statement's cell; None in a script.
        first_cell: the same for the first statement. Without tracking, a step may span cells.
        cell_id: the id of `cell` in the notebook's file, if the front end sends it.
        notebook: the path of the notebook or script from the project's folder, if it is known.
        time: when the code ran, in ISO 8601.
        is_source: no committed table went into it.
        files: the paths or addresses that a source was read from.
        query: the SQL that it was read by.
        is_as_read: the code did nothing to a source but read it.
        is_typed: the cells of a source stand in its code.
        is_tracked: tracking has found it. Otherwise the user has committed or proven it.
        is_script: `zkp run` or `zkp.track()` has followed the code outside any notebook.
        doubt, remedy: why the origin of a frame without parents is unknown, and what its author can do about that.
        elsewhere: replaces the cell if this notebook has it no longer, or never had it. It is not stored.
    """

    variable: str = ""
    code: str = ""
    calls: tuple[str, ...] = ()
    cell: int | None = None
    first_cell: int | None = None
    cell_id: str = ""
    notebook: str = ""
    time: str = ""
    is_source: bool = False
    files: tuple[str, ...] = ()
    query: str = ""
    is_as_read: bool = False
    is_typed: bool = False
    is_tracked: bool = False
    doubt: str = ""
    remedy: str = ""
    elsewhere: str = ""
    is_script: bool = False

    @property
    def is_doubtful(self) -> bool:
        """Whether a source is known to differ from the data that entered the notebook."""
        return bool(self.origin and not self.is_as_read)

    def as_committed(self) -> StepNote:
        """Returns the note for the same frame as a source that the user has committed."""
        return replace(self, is_source=True, is_tracked=False, doubt="", remedy="")

    @property
    def source_text(self) -> str:
        """A sentence on why a frame is a source; empty if it is none, or if nothing is known."""
        if self.doubt or not self.is_source:
            return ""
        origin = fence(self.origin) if self.files else f"the query {fence(self.origin)}"
        if self.origin and self.is_as_read:
            return f"It was read from {origin}." if self.files else f"It is the result of {origin}."
        if self.origin:
            return f"Code has made it from {origin}, and no step shows how."
        if self.is_typed:
            return "It was typed in."
        if self.is_tracked:
            return "Code has made it from no other frame."
        return "You committed it, and code has made it." if self.code else "You committed it."

    @property
    def called(self) -> str:
        """The last few calls, such as "dropna, drop_duplicates"; empty if there are none."""
        shown = ", ".join(self.calls[-_MAX_NAMED_CALLS:])
        return f"…, {shown}" if len(self.calls) > _MAX_NAMED_CALLS else shown

    @property
    def place(self) -> str:
        """Its cells, such as "cell 7" or "cells 3 to 7"; empty if they are not known."""
        if self.cell is None:
            return self.elsewhere
        if self.first_cell in (None, self.cell):
            return f"cell {self.cell}"
        return f"cells {self.first_cell} to {self.cell}"

    @property
    def slot(self) -> str:
        """Its cell and its variable, which later runs of that cell share."""
        cell = self.cell_id or ("" if self.cell is None else self.cell)
        return f"{cell} {self.variable}"

    @property
    def origin(self) -> str:
        """A source's file without its folder, or the start of its query; empty if neither is known."""
        if self.files:
            return ", ".join(map(base_name, self.files))
        query = re.sub(r"\s+", " ", self.query).strip()
        return query if len(query) <= _MAX_QUERY else f"{query[: _MAX_QUERY - 1]}…"


class StepNotes:
    """The notes in a vault. A dataset has one for each notebook that made it."""

    def __init__(self, vault: Vault) -> None:
        self._vault = vault

    def put(self, dataset_id: str, note: StepNote) -> None:
        """Stores a note, unless the dataset has one that says more of its origin."""
        notes = self.all_of(dataset_id)
        # A saved frame that is read back is no source, and a source that code happens to reproduce is no step.
        if any(known.code and known.is_source != note.is_source for known in notes):
            return
        known = next((known for known in notes if known.notebook == note.notebook), None)
        if known is not None and ((known.code and not note.code) or (known.origin and not note.origin)):
            return
        stored = {name: value for name, value in asdict(note).items() if name != "elsewhere"}
        notebook = _key_of(note.notebook)
        run = f"{_RUN}{notebook} {note.slot}|{note.time}"
        self._vault.put_note(f"{_PREFIX}{dataset_id}{notebook}", dataset_id, json.dumps(stored), [run])

    def of_recent_runs(self, notebook: str | None) -> list[tuple[str, StepNote]]:
        """Returns the notes of the last few runs of each `slot` in a notebook, or for None in all, as `of_project`."""
        prefix = _RUN if notebook is None else _RUN + _key_of(notebook)
        return _parse_all(self._vault.last_notes_of_groups(prefix, _RECENT_RUNS))

    def of_project(self) -> list[tuple[str, StepNote]]:
        """Returns all notes, the newest first, each after the id of its dataset."""
        return _parse_all(self._vault.notes_by_dataset(f"{_PREFIX}*"))

    def get(self, dataset_id: str, notebook: str = "") -> StepNote | None:
        """Returns a dataset's note from a notebook, or else its newest one."""
        notes = self.all_of(dataset_id)
        return next((note for note in notes if note.notebook == notebook), next(iter(notes), None))

    def shows_a_source(self, dataset_id: str) -> bool:
        """Whether any notebook has read, typed, generated or committed a dataset."""
        return any(note.source_text for note in self.all_of(dataset_id))

    def doubt_about(self, dataset_id: str) -> Reason | None:
        """Returns why a dataset without a step is no source; None if it is one, or if nothing is known."""
        doubts = [Reason(note.doubt, note.remedy) for note in self.all_of(dataset_id) if note.doubt]
        return doubts[0] if doubts and not self.shows_a_source(dataset_id) else None

    @staticmethod
    def of_file(path: str) -> StepNote:
        """Returns a note for a source of which only the file is known, as for that of a publication."""
        return StepNote(is_source=True, files=(redacted(path),), is_as_read=True)

    def all_of(self, dataset_id: str) -> list[StepNote]:
        """Returns a dataset's notes, the newest first. A damaged one is left out, since no proof needs it."""
        notes = []
        for text in self._vault.notes(_PREFIX + dataset_id):
            with suppress(ValueError, TypeError):
                notes.append(_parse(text))
        return notes


def _key_of(notebook: str) -> str:
    return hashlib.sha256(notebook.encode(errors="surrogatepass")).hexdigest()[:16]


def _parse_all(texts: Iterable[tuple[str, str]]) -> list[tuple[str, StepNote]]:
    notes = []
    for dataset_id, text in texts:
        with suppress(ValueError, TypeError):
            notes.append((dataset_id, _parse(text)))
    return notes


def _parse(text: str) -> StepNote:
    """Reads a note. Fields of later releases are ignored."""
    stored = json.loads(text)
    values = {field.name: stored[field.name] for field in fields(StepNote) if field.name in stored}
    for name in ("calls", "files"):
        values[name] = tuple(values.get(name, ()))
    return StepNote(**values)
