"""What a client knows of a server's log without asking, because it has just made those tables itself.

A step asks about each of its tables several times. Others can add entries about a table at any time, so this
knowledge lasts only for the moments of a step, and a listing for the user clears it first.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Collection, Sequence
from typing import Final, NamedTuple

from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.ledger.log import LoggedEntry

RECENT_SECONDS: Final = 30.0

ORIGIN_ROLES: Final = frozenset({"dataset", "outputs"})
"""Those entries about a witness table are logged together with it, so they do not change."""

_ALL_ROLES: Final = frozenset({*ORIGIN_ROLES, "inputs", "witnesses"})


class _Known(NamedTuple):
    """All entries that name a dataset in some roles."""

    roles: frozenset[str]
    entries: list[LoggedEntry]
    until: float


class RecentEntries:
    """Entries by the datasets that they name, and the receipts of new datasets. Safe to use from several threads."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._known: dict[str, _Known] = {}
        self._receipts: dict[int, tuple[str, ReceiptFile]] = {}

    def clear(self) -> None:
        """Forgets everything."""
        with self._lock:
            self._known.clear()
            self._receipts.clear()

    def note_new(self, dataset: str) -> None:
        """Notes a dataset that this process has just made, and that no entry can name yet."""
        self._keep(dataset, _ALL_ROLES, [])

    def note_origin(self, dataset: str, entries: Sequence[LoggedEntry]) -> None:
        """Notes the entries that name a witness table in `ORIGIN_ROLES`."""
        self._keep(dataset, ORIGIN_ROLES, [*entries])

    def note_appended(self, logged: LoggedEntry) -> None:
        """Adds an entry of this process to those of its datasets."""
        named = {dataset for ids in logged.entry.named().values() for dataset in ids}
        with self._lock:
            for dataset in named & self._known.keys():
                entries = self._known[dataset].entries
                if all(earlier.index != logged.index for earlier in entries):
                    entries.append(logged)

    def note_receipt(self, dataset: str, receipt: ReceiptFile) -> None:
        """Keeps the receipt of a dataset's own entry, for as long as its other entries are known."""
        with self._lock:
            if dataset in self._known:
                self._receipts[receipt.inclusion.index] = dataset, receipt

    def find(self, dataset: str, roles: Collection[str]) -> list[LoggedEntry] | None:
        """Returns what `Ledger.find` does; None if the server must be asked."""
        wanted = frozenset(roles) or _ALL_ROLES
        with self._lock:
            self._drop_expired()
            known = self._known.get(dataset)
            if known is None or not wanted <= known.roles:
                return None
            return sorted(with_roles(known.entries, dataset, wanted), key=lambda logged: logged.index)

    def receipt(self, index: int) -> ReceiptFile | None:
        """Returns the receipt of a new dataset's entry; None for any other."""
        with self._lock:
            self._drop_expired()
            return self._receipts[index][1] if index in self._receipts else None

    def _keep(self, dataset: str, roles: frozenset[str], entries: list[LoggedEntry]) -> None:
        with self._lock:
            self._drop_expired()
            self._known[dataset] = _Known(roles, entries, time.monotonic() + RECENT_SECONDS)

    def _drop_expired(self) -> None:
        now = time.monotonic()
        self._known = {dataset: known for dataset, known in self._known.items() if known.until > now}
        self._receipts = {index: kept for index, kept in self._receipts.items() if kept[0] in self._known}


def with_roles(entries: Sequence[LoggedEntry], dataset: str, roles: Collection[str]) -> list[LoggedEntry]:
    """Returns the entries that name a dataset in one of some roles."""
    return [
        logged
        for logged in entries
        if any(dataset in ids for role, ids in logged.entry.named().items() if role in roles)
    ]
