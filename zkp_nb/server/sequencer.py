"""The sequencer appends to a node's log. Concurrent entries share one commit (group commit).

A durable commit takes far longer than adding a leaf, so entries that arrive during one commit share the next.
Nothing is signed unless the log extends what this node signed before: a log restored from an older copy would
be a fork for everybody who saw the newer one.
"""

from __future__ import annotations

import asyncio
import queue
import threading
from collections.abc import Sequence
from concurrent.futures import Future
from contextvars import Context, copy_context
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.errors import LedgerInconsistent, ZkpError
from zkp_nb.formats.note import Checkpoint, split_note
from zkp_nb.ledger import Ledger
from zkp_nb.ledger.log import ClientEntry, Placed
from zkp_nb.server.backups.config import Fenced
from zkp_nb.server.spans import span
from zkp_nb.server.state import NodeState
from zkp_nb.server.storage import Marks

MAX_BATCH: Final = 1024
"""A commit takes no further submission once it has so many entries."""


@dataclass(frozen=True)
class _Waiting:
    entries: Sequence[ClientEntry]
    subject: str
    placed: Future[list[Placed]] = field(default_factory=Future)
    context: Context = field(default_factory=copy_context)


class Sequencer:
    """A node's one writer of a log; several nodes on one log take turns by the store's lock.

    Args:
        ledger: the log.
        marks: the highest checkpoint that was signed, kept apart from the log.
        state: gets an audit event for each entry that is new.
    """

    def __init__(self, ledger: Ledger, marks: Marks, state: NodeState) -> None:
        self._ledger = ledger
        self._marks = marks
        self._state = state
        self._last: bytes | None = None
        self.size = 0
        """Size of the log at the last `check`."""
        self.doubt: LedgerInconsistent | None = None
        """What was found wrong with the log while it was read; until that is None again, nothing is signed."""
        self._queue: queue.SimpleQueue[_Waiting | None] = queue.SimpleQueue()
        self._thread = threading.Thread(target=self._run, name="zkp-sequencer", daemon=True)

    def start(self) -> None:
        """Begin to take entries."""
        self._thread.start()

    def stop(self) -> None:
        """Finish what was submitted, then end."""
        self._queue.put(None)
        if self._thread.is_alive():
            self._thread.join()

    async def append(self, entries: Sequence[ClientEntry], subject: str) -> list[Placed]:
        """Append verified entries in one commit; durable, and in the audit log, when this returns.

        Raises:
            LedgerError: the store cannot be written.
            LedgerInconsistent: the log contradicts what was signed before; nothing more is signed.
        """
        waiting = _Waiting(entries, subject)
        self._queue.put(waiting)
        return await asyncio.wrap_future(waiting.placed)

    def check(self) -> int:
        """See that the log continues what this node has signed, and remember its newest checkpoint.

        Returns:
            How many entries may be acknowledged: all, unless a fence withholds the newest.

        Raises:
            LedgerInconsistent: it does not, or there is a `doubt`.
        """
        doubt = self.doubt  # another thread may take it back
        if doubt is not None:
            raise doubt.with_traceback(None)
        note = self._ledger.checkpoint()
        size = Checkpoint.parse(split_note(note)[0]).size
        if note == self._last:
            return size
        self.size = marked = self._marks.observe(self._ledger).size
        if marked >= size:
            self._last = note
        return marked

    def publish(self, places: Sequence[Placed]) -> None:
        """Publish entries that were just committed. They may be acknowledged only if this returns.

        Raises:
            LedgerError: as `check` does, or the database was fenced meanwhile.
        """
        size = self.check()
        if any(placed.index >= size for placed in places):
            raise Fenced("The entries are stored, but cannot be published.")

    def _run(self) -> None:
        ending = False
        while not ending:
            batch: list[_Waiting] = []
            item, count = self._queue.get(), 0
            while True:
                if item is None:
                    ending = True
                    break
                batch.append(item)
                count += len(item.entries)
                if count >= MAX_BATCH:
                    break
                try:
                    item = self._queue.get_nowait()
                except queue.Empty:
                    break
            if batch:
                self._commit_all(batch)

    def _commit_all(self, batch: Sequence[_Waiting]) -> None:
        try:
            # Traced where the first of them is.
            results = batch[0].context.run(self._commit, batch)
        except LedgerInconsistent as error:
            _fail(batch, error)
        except ZkpError as error:
            if len(batch) == 1:
                _fail(batch, error)
            else:  # one that the log does not take must not stop the others
                for each in batch:
                    self._commit_all([each])
        except Exception as error:  # noqa: BLE001  # whoever waits must hear of it, whatever it was
            _fail(batch, error)
        else:
            for waiting, placed in zip(batch, results, strict=True):
                # A caller who has gone away may have cancelled; the entry is in the log all the same.
                if waiting.placed.set_running_or_notify_cancel():
                    waiting.placed.set_result(placed)

    def _commit(self, batch: Sequence[_Waiting]) -> list[list[Placed]]:
        entries = [entry for each in batch for entry in each.entries]
        subjects = [each.subject for each in batch for _ in each.entries]
        with span("log append", {"zkp.log.entries": len(entries)}, [each.context for each in batch[1:]]):
            places = iter(self._append(entries, subjects))
        return [[next(places) for _ in each.entries] for each in batch]

    def _append(self, entries: Sequence[ClientEntry], subjects: Sequence[str]) -> list[Placed]:
        self.check()
        # Verified by whoever submitted them: verifying takes time, and here everybody waits.
        places = self._ledger.extend_verified(entries, subjects)
        self.publish(places)
        self._state.audit_all(
            [
                ("entry appended", subject, {"index": placed.index, "kind": entry.kind})
                for entry, subject, placed in zip(entries, subjects, places, strict=True)
                if placed.new
            ]
        )
        return places


def _fail(batch: Sequence[_Waiting], error: Exception) -> None:
    for waiting in batch:
        if waiting.placed.set_running_or_notify_cancel():
            waiting.placed.set_exception(error)
