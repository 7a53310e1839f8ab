"""Does work for a page in a thread of its own, so that no cell waits for the server that the work asks."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import suppress

from zkp_nb.notebook.tracking.isolation import become_background, isolate_background
from zkp_nb.notebook.tracking.preloading import preload


class Errands:
    """A queue of work. Its thread exists only while there is some."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._queue: list[Callable[[], None]] = []
        self._is_working = False

    def add(self, work: Callable[[], None]) -> None:
        """Queues work, unless the same is waiting already. Call it in the user's thread, which does the imports."""
        isolate_background()
        preload()
        with self._lock:
            if work not in self._queue:
                self._queue.append(work)
            if not self._is_working:
                self._is_working = True
                threading.Thread(target=self._work, name="zkp-errands", daemon=True).start()

    def close(self) -> None:
        """Drops the waiting work."""
        with self._lock:
            self._queue.clear()

    def _work(self) -> None:
        become_background()
        while True:
            with self._lock:
                if not self._queue:
                    self._is_working = False
                    return
                work = self._queue.pop(0)
            # A traceback from this thread would appear under an unrelated cell.
            with suppress(Exception):
                work()
