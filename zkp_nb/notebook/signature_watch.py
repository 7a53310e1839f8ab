"""Finds out within seconds that a signer's reply was adopted, which a terminal or another kernel does."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.notebook.tracking.isolation import become_background, isolate_background
from zkp_nb.proving.project.signatures import signatures_revision

_PAUSE: Final = 1.0
"""Seconds between two looks at the folder."""


class SignatureWatch:
    """Looks at a project's signatures again and again, in a thread of its own.

    Args:
        changed: called when they have changed.
    """

    def __init__(self, changed: Callable[[], None]) -> None:
        self._changed = changed
        self._closed = threading.Event()
        self._thread: threading.Thread | None = None

    def start(self, project: Path) -> None:
        """Begins to look, unless it has begun or the project has never asked for a signature."""
        if self._thread is None and (project / "signatures").is_dir():
            isolate_background()
            known = signatures_revision(project)
            self._thread = threading.Thread(
                target=self._watch, args=(project, known), name="zkp-signature-watch", daemon=True
            )
            self._thread.start()

    def close(self) -> None:
        """Stops looking."""
        self._closed.set()

    def _watch(self, project: Path, known: object) -> None:
        become_background()
        while not self._closed.wait(_PAUSE):
            if (revision := signatures_revision(project)) != known:
                known = revision
                # A traceback from this thread would appear under an unrelated cell.
                with suppress(Exception):
                    self._changed()
