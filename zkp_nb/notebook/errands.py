"""Does work for a page in a thread of its own, so that no cell waits for the server that the work asks."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from zkp_nb.notebook.shell import is_in_cell
from zkp_nb.notebook.tracking.isolation import Isolation


class Errands:
    """A queue of repeatable work. Its thread exists only while there is some."""

    def __init__(self, shell: Any) -> None:
        self._shell = shell
        self._isolation = Isolation()
        self._lock = threading.Lock()
        self._queue: list[Callable[[], None]] = []
        self._is_working = False
        self._has_hooks = False

    def add(self, work: Callable[[], None]) -> None:
        """Queues work, unless the same is waiting already. Call it in the user's thread."""
        self._isolation.prepare()
        if not self._has_hooks:
            self._has_hooks = True
            self._shell.events.register("pre_execute", self._isolation.resume)
            self._shell.events.register("post_execute", self._pause)
        self._pause()
        with self._lock:
            if work not in self._queue:
                self._queue.append(work)
            if not self._is_working:
                self._is_working = True
                threading.Thread(target=self._work, name="zkp-errands", daemon=True).start()

    def close(self) -> None:
        """Drops the waiting work, and removes the hooks."""
        with self._lock:
            self._queue.clear()
        if self._has_hooks:
            self._has_hooks = False
            self._shell.events.unregister("pre_execute", self._isolation.resume)
            self._shell.events.unregister("post_execute", self._pause)
        self._isolation.close()

    def _pause(self) -> None:
        if not is_in_cell(self._shell.user_ns):
            self._isolation.pause()

    def _work(self) -> None:
        while True:
            with self._lock:
                if not self._queue:
                    self._is_working = False
                    return
                work = self._queue.pop(0)
            # A traceback from this thread would appear under an unrelated cell.
            with suppress(Exception), self._isolation.collecting_rarely():
                self._isolation.run(work)
