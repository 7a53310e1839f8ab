"""Finds out within seconds that the session's server is away. A step that waits for it retries for minutes."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from zkp_nb.errors import LedgerError
from zkp_nb.notebook import session
from zkp_nb.notebook.polling import Poller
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
        self._poller = Poller("zkp-server-watch", _PAUSE)
        self.is_away = False

    def start(self) -> None:
        """Begins to ask, unless it has begun."""
        self._poller.start(self._ask)

    def close(self) -> None:
        """Stops asking."""
        self._poller.close()

    def _ask(self) -> None:
        is_away = _is_away()
        if is_away != self.is_away:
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
