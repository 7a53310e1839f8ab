"""Follows each log to its end, to see whether this release can read every entry.

A node is not ready before that, so a rolling update to a release that is too old stops at its first node.
"""

from __future__ import annotations

import time
from collections import Counter

from zkp_nb.errors import LedgerError
from zkp_nb.formats.records import UnreadableEntry
from zkp_nb.ledger.fsck import parse_entries
from zkp_nb.server.logs import log
from zkp_nb.server.namespaces import Namespaces


class FormatCheck:
    """How far a node has parsed its logs."""

    def __init__(self, namespaces: Namespaces) -> None:
        self._namespaces = namespaces
        self._next_index = Counter[str]()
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
        start = self._next_index[name]
        with namespace.storage.written.reading() as reader:
            self._next_index[name] = parse_entries(reader, start)
            self._newer_logs.discard(name)
            return start < self._next_index[name] < reader.size()
