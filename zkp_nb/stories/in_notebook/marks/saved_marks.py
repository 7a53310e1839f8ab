"""Marks for a page without the extension: a table in the cell of `%zkp_marks`, which follows each save."""

from __future__ import annotations

import re
import threading
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.document import Document, read_document
from zkp_nb.stories.in_notebook.marks.author_output import AuthorOutput
from zkp_nb.stories.in_notebook.marks.comm import page
from zkp_nb.stories.in_notebook.marks.table import tabulate_marks
from zkp_nb.stories.methods.marks.mark import Mark
from zkp_nb.util.text import printable
from zkp_nb.views.cards import quiet
from zkp_nb.views.markup import Element, element, prose

_POLL_SECONDS: Final = 0.5
_CODE: Final = re.compile(r"^\s*[^\s#]", re.MULTILINE)
_NOTE: Final = "This Jupyter server lacks the zkp_nb extension. Save the notebook to update the marks."


class SavedMarks:
    """Stands in for `extension/src/marks/marker.ts`, with the file in the place of the open notebook."""

    def __init__(self, path: Path, output: AuthorOutput) -> None:
        self._path = path
        self._output = output
        self._document = Document(cells=[])
        self._request = 0
        self._is_closed = threading.Event()

    def start(self) -> None:
        """Marks the file now, and after each save."""
        threading.Thread(target=self._watch, name="zkp-saved-marks", daemon=True).start()

    def receive(self, answer: Mapping[str, Any]) -> None:
        """Shows an answer to the latest request."""
        if answer.get("id") != self._request:
            return
        if "error" in answer:
            self._show(answer["error"])
            return
        marks = list(map(_read_mark, answer["marks"]))
        summary = f"{answer['tally']}." if answer["isFinal"] else "comparing…"
        self._show(summary, tabulate_marks(marks, self._document), *map(str, marks))

    def close(self) -> None:
        """Stops following the file, and ends the process that marks it."""
        self._is_closed.set()
        page.mark({})
        self._output.show("These marks are off.")

    def _watch(self) -> None:
        seen = None
        while not self._is_closed.is_set():
            with suppress(OSError, ZkpError):  # The server is writing the file, so the next look will do.
                saved_at = self._path.stat().st_mtime_ns
                if saved_at != seen:
                    self._submit(self._path.read_bytes())
                    seen = saved_at
            self._is_closed.wait(_POLL_SECONDS)

    def _submit(self, content: bytes) -> None:
        document = read_document(self._path, content)
        # Showing the marks changes the notebook too, which must not start them again.
        if self._request and _marked_parts(document) == _marked_parts(self._document):
            return
        self._document = document
        self._request = time.time_ns()
        cells = document.code_cells.items()
        edited = [number for number, cell in cells if not cell.execution_count and _CODE.search(cell.source)]
        self._show("updating…")
        page.mark(
            {"id": self._request, "name": self._path.name, "content": content.decode(), "edited": edited}
        )

    def _show(self, summary: str, table: Element | None = None, *lines: str) -> None:
        heading = f"{self._path.name}, as last saved: {summary}"
        text = "\n".join(map(printable, [heading, *lines, _NOTE]))
        if not self._is_closed.is_set():
            self._output.show(text, [element("p", prose(heading), role="status"), table, quiet([_NOTE])])


def _marked_parts(document: Document) -> list[object]:
    return [(cell.model_dump(), cell.outputs) for cell in document.cells]


def _read_mark(fields: Mapping[str, Any]) -> Mark:
    mark = Mark(*(fields[name] for name in Mark._fields))
    return mark._replace(cause=fields["cause"] and tuple(fields["cause"]))
