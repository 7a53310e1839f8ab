"""Follows each log to its end, to see whether this release can read every entry.

A node is not ready before that, so a rolling update to a release that is too old stops at its first node.
Each release records in the log's database how far it has read, so that a start does not take longer as the log grows.
"""

from __future__ import annotations

import time
from contextlib import suppress
from typing import Final

from zkp_nb.errors import LedgerError
from zkp_nb.formats.records import UnreadableEntry
from zkp_nb.ledger.fsck import parse_entries
from zkp_nb.server.checked_sizes import record_checked_size, recorded_size
from zkp_nb.server.logs import log
from zkp_nb.server.namespaces import Namespace, Namespaces

_ENTRIES_PER_RECORD: Final = 256
"""A record takes the log's write lock, so it is not made for every entry."""


class FormatCheck:
    """How far a node has parsed its logs."""

    def __init__(self, namespaces: Namespaces) -> None:
        self._namespaces = namespaces
        self._next_index: dict[str, int] = {}
        self._recorded: dict[str, int] = {}
        self._newer_logs: set[str] = set()
        self.has_reached_end = False

    def why_not_ready(self) -> str:
        """Returns a sentence that anyone may read, or "" if every entry is readable."""
        if self._newer_logs:
            return "A log has an entry of a newer format than this node can read. Upgrade the node."
        return "" if self.has_reached_end else "The node is still reading its logs."

    def advance(self, seconds: float) -> None:
        """Reads on for about so long. Raises `LedgerError` if the home namespace's storage does not answer."""
        deadline = time.monotonic() + seconds
        at_end = [self._read(name, deadline) for name in self._namespaces.names()]
        self.has_reached_end |= all(at_end)

    def _read(self, name: str, deadline: float) -> bool:
        """Returns False if time ran out."""
        try:
            while self._read_batch(name):
                if time.monotonic() >= deadline:
                    return False
        except UnreadableEntry as error:
            if name not in self._newer_logs:
                log("error", "the log has a newer format; upgrade this node", namespace=name, what=error.what)
            self._newer_logs.add(name)
        except LedgerError:
            if name == self._namespaces.home.name:  # One team's damage must not lock the others out.
                raise
        return True

    def _read_batch(self, name: str) -> bool:
        """Returns whether more entries follow."""
        namespace = self._namespaces.get(name)
        if namespace is None:
            return False
        if name not in self._next_index:
            self._next_index[name] = self._recorded[name] = recorded_size(namespace.storage.written)
        start = self._next_index[name]
        with namespace.storage.written.reading() as reader:
            self._next_index[name] = parse_entries(reader, start)
            self._newer_logs.discard(name)
            has_more = start < self._next_index[name] < reader.size()
        self._record(namespace)
        return has_more

    def _record(self, namespace: Namespace) -> None:
        size = self._next_index[namespace.name]
        if size - self._recorded[namespace.name] >= _ENTRIES_PER_RECORD:
            self._recorded[namespace.name] = size
            with suppress(LedgerError):  # Without it, the next start only reads more.
                record_checked_size(namespace.storage.written, size)
