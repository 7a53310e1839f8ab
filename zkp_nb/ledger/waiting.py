"""Tells the user why a request to a server takes long, and lets them interrupt it."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import Final

from zkp_nb.progress import Progress, clear_bar, current_progress
from zkp_nb.util.interruption import is_cancelled

SILENT_SECONDS: Final = 2.0
"""A shorter wait is not shown."""

_POLL_SECONDS: Final = 0.1

RATE_LIMIT: Final = "waiting for the server's rate limit"
OUTAGE: Final = "waiting for the server, which is not available"
NO_ANSWER: Final = "waiting for the server's answer"


class Wait:
    """The time that one request takes, with all its attempts.

    Attributes:
        cause: of the last pause.
    """

    def __init__(self, progress: Progress | None) -> None:
        self._progress = progress
        self._shown_from = time.monotonic() + SILENT_SECONDS
        self.cause = NO_ANSWER
        self.is_shown = False

    def pause(self, seconds: float) -> None:
        """Sleeps before the next attempt, unless the work is cancelled meanwhile."""
        end = time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0 and not is_cancelled():
            if time.monotonic() >= self._shown_from:
                self._show()
            time.sleep(min(left, _POLL_SECONDS))

    @contextmanager
    def attempt(self) -> Iterator[None]:
        """Shows the wait from another thread, since this one is blocked while a server is silent."""
        if self._progress is None:
            yield
            return
        timer = threading.Timer(self._shown_from - time.monotonic(), self._show_from_timer)
        timer.start()
        try:
            yield
        finally:
            timer.cancel()
            timer.join()

    def _show_from_timer(self) -> None:
        with suppress(Exception):  # A callback that wants the work stopped says so again at the next pause.
            self._show()

    def _show(self) -> None:
        if self._progress is not None:
            self.is_shown = True
            self._progress(self.cause, 0, 0)


@contextmanager
def watched_wait(*, is_reported: bool) -> Iterator[Wait]:
    """Yields the wait of a request, which reports to the progress of the work that it belongs to.

    Args:
        is_reported: the caller shows the wait itself.
    """
    with ExitStack() as stack:
        progress = None if is_reported else stack.enter_context(current_progress())
        wait = Wait(progress)
        try:
            yield wait
        finally:
            if wait.is_shown:
                clear_bar(progress)
