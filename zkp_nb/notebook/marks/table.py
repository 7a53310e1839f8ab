"""The marks of a saved notebook as a table, for front ends without the extension."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from zkp_nb.methods.marks.mark import Mark, tally
from zkp_nb.methods.marks.marking import mark_notebook
from zkp_nb.notebook import session
from zkp_nb.notebook.marks.frames import frame_files, save_variables
from zkp_nb.progress import progress_bar
from zkp_nb.util.text import printable
from zkp_nb.views.cards import Bundle, card
from zkp_nb.views.markup import Element, element, prose, table


@dataclass(frozen=True, repr=False)
class MarksTable:
    """What `%zkp_marks table` returns."""

    path: Path
    marks: Sequence[Mark]

    @property
    def _heading(self) -> str:
        return f"{self.path.name}, as last saved: {tally(self.marks)}."

    def __repr__(self) -> str:
        return "\n".join(map(printable, [self._heading, *map(str, self.marks)]))

    def _repr_mimebundle_(self, **_: object) -> Bundle:
        return {
            "text/plain": repr(self),
            "text/html": card(element("p", self._heading), tabulate_marks(self.marks)),
        }


def mark_saved_notebook(
    path: Path, public: Sequence[str], person: Sequence[str], *, is_running: bool, quiet: bool
) -> MarksTable:
    """Marks a notebook in this process, with the frames that this session has committed.

    Args:
        is_running: it is the notebook of this kernel, so the kernel's variables are its own.
    """
    with session.lock, progress_bar(quiet) as progress:
        marked = mark_notebook(
            path,
            frames=frame_files(),
            public=public,
            person=person,
            progress=progress,
            kernel_values=save_variables if is_running else None,
        )
    return MarksTable(path, marked.marks)


def tabulate_marks(marks: Sequence[Mark]) -> Element | None:
    """A table with a row for each mark."""
    rows = [(str(mark.cell), str(mark.line), mark.label, prose(mark.explanation)) for mark in marks]
    return table("", ("Code cell", "Line", "Mark", "Why"), rows) if rows else None
