"""Finds out within seconds that the session's server is away. A step that waits for it retries for minutes."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Final

from zkp_nb.errors import LedgerError
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.isolation import become_background
from zkp_nb.util.interruption import impatiently

_PAUSE: Final = 5.0
"""Seconds between two questions. A question itself gives up after three."""


class ServerWatch:
    """Asks the server for the size of its log again and again, in a thread of its own.

    Args:
        changed: called when `is_away` has changed.
    """

    def __init__(self, changed: Callable[[], None]) -> None:
        self._changed = changed
        self._closed = threading.Event()
        self._thread: threading.Thread | None = None
        self.is_away = False

    def start(self) -> None:
        """Begins to ask, unless it has begun."""
        if self._thread is None:
            self._thread = threading.Thread(target=self._watch, name="zkp-server-watch", daemon=True)
            self._thread.start()

    def close(self) -> None:
        """Stops asking."""
        self._closed.set()

    def _watch(self) -> None:
        become_background()
        while not self._closed.wait(_PAUSE):
            # A traceback from this thread would appear under an unrelated cell.
            with suppress(Exception):
                if (is_away := _is_away()) != self.is_away:
                    self.is_away = is_away
                    self._changed()


def _is_away() -> bool:
    project = session.opened_project()
    try:
        with impatiently():
            _ = project and session.server_url() and project.ledger.size
    except LedgerError as error:
        return error._is_outage
    return False
