"""The marks of a saved notebook as a table, for front ends without the extension."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from zkp_nb.frontends.python.document import Document
from zkp_nb.notebook import session
from zkp_nb.progress import progress_bar
from zkp_nb.stories.in_notebook.marks.frames import frame_files, save_variables
from zkp_nb.stories.methods.marks.mark import Mark, tally
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.util.text import printable
from zkp_nb.views.cards import Bundle, card
from zkp_nb.views.markup import Content, Element, element, prose, table

_MAX_CODE_LENGTH: Final = 40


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
    notebook: Path, public: Sequence[str], person: Sequence[str], *, is_running: bool, quiet: bool
) -> MarksTable:
    """Marks a notebook in this process, with the frames that this session has committed.

    Args:
        is_running: it is the notebook of this kernel, so the kernel's variables are its own.
    """
    with session.lock, progress_bar(quiet) as progress:
        marked = mark_notebook(
            notebook,
            frames=frame_files(),
            public=public,
            person=person,
            progress=progress,
            kernel_values=save_variables if is_running else None,
        )
    return MarksTable(notebook, marked.marks)


def tabulate_marks(marks: Sequence[Mark], document: Document | None = None) -> Element | None:
    """A table with a row for each mark. Given the notebook, it quotes each line."""
    rows = []
    for mark in marks:
        words = f"{mark.told} {mark.explanation}".strip()
        rows.append((str(mark.cell), _line_of(mark, document), mark.label, prose(words)))
    return table("", ("Code cell", "Line", "Mark", "Why"), rows) if rows else None


def _line_of(mark: Mark, document: Document | None) -> Content:
    if document is None:
        return str(mark.line)
    code = "".join(document.code_cells[mark.cell].source.split("\n")[mark.line - 1 : mark.line]).strip()
    if len(code) > _MAX_CODE_LENGTH:
        code = f"{code[:_MAX_CODE_LENGTH]}…"
    return [f"{mark.line}: ", element("code", code)]
