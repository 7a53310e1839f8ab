"""Repeats a check in the background until it is stopped."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import suppress

from zkp_nb.notebook.tracking.isolation import become_background, isolate_background


class Poller:
    """Calls a function again and again, in a thread of its own.

    Args:
        name: that of the thread.
        pause: the seconds between two calls.
    """

    def __init__(self, name: str, pause: float) -> None:
        self._name = name
        self._pause = pause
        self._closed = threading.Event()
        self.has_started = False

    def start(self, check: Callable[[], None]) -> None:
        """Begins to call `check`, unless it has begun."""
        if self.has_started:
            return
        self.has_started = True
        isolate_background()
        threading.Thread(target=self._poll, args=(check,), name=self._name, daemon=True).start()

    def close(self) -> None:
        """Stops calling."""
        self._closed.set()

    def _poll(self, check: Callable[[], None]) -> None:
        become_background()
        while not self._closed.wait(self._pause):
            # A traceback from this thread would appear under an unrelated cell.
            with suppress(Exception):
                check()
