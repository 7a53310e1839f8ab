"""Tells whether a node could log an entry now, by taking the steps of an append without one.

Entries of a probe would stay in the log for ever. Anyone may ask, so all callers share one check a second.
"""

from __future__ import annotations

import asyncio
import time
from typing import TYPE_CHECKING, Final

from zkp_nb.errors import LedgerError

if TYPE_CHECKING:
    from zkp_nb.server.node import Node

_REUSE_SECONDS: Final = 1.0


class WriteCheck:
    """The check of one node. Use it only from the node's event loop."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._last: asyncio.Task[bool] | None = None
        self._started = 0.0

    async def passes(self) -> bool:
        """The outcome of the check that is running or began within the last second, or else of a new one."""
        now = time.monotonic()
        if self._last is None or (self._last.done() and now > self._started + _REUSE_SECONDS):
            self._last = asyncio.create_task(self._node.work(self._rehearse))
            self._started = now
        return await asyncio.shield(self._last)  # A caller that gives up must not cancel it for the others.

    def _rehearse(self) -> bool:
        storage = self._node.storage
        try:
            self._node.sequencer.check()
            if storage.is_fenced():
                return False
            with storage.written.writing():
                pass  # It has got the lock for which appends wait.
            storage.rehearse_publishing()
        except LedgerError:
            return False
        return True
