"""Clients that write to a running ledger while a part of it is away, and check afterwards that nothing was lost."""

from __future__ import annotations

import ssl
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from zkp_nb.errors import LedgerError, LedgerInconsistent, ZkpError
from zkp_nb.ledger.remote import PATIENCE, RemoteLedger
from zkp_nb.server.deploy.drill.team import new_entry
from zkp_nb.util.connection import Connection, using_connection
from zkp_nb.util.waiting import wait_for
from zkp_nb.verification.known import KnownLogs

_WRITERS: Final = 4
_PAUSE_SECONDS: Final = 1.0
_RESUME_SECONDS: Final = 300


@dataclass(frozen=True)
class Write:
    """An acknowledged entry. The times are those of `time.monotonic`, and `began` is that of the first attempt."""

    leaf: bytes
    index: int
    began: float
    ended: float


class Clients:
    """Four writers, which begin at different addresses, and a reader that stays with each address.

    Each client checks every checkpoint against the last one that it saw. So if all of them accept the final
    checkpoint, no two checkpoints conflicted.

    Attributes:
        writes: in the order of their acknowledgement.
        errors: what the writers raised after their retries.
        conflicts: what any client found wrong with a checkpoint.
    """

    def __init__(
        self, addresses: Sequence[str], token: str | None, tls: ssl.SSLContext | None = None
    ) -> None:
        self.writes: list[Write] = []
        self.errors: list[str] = []
        self.conflicts: list[str] = []
        self._token, self._tls = token, tls
        self._ending = threading.Event()
        self._counts = [0] * _WRITERS
        with ExitStack() as stack:
            self._stack = stack
            self._readers = [self._connect([address], patience=0) for address in addresses]
            self._writers = []
            for number in range(_WRITERS):
                first = number % len(addresses)
                self._writers.append(self._connect([*addresses[first:], *addresses[:first]], PATIENCE))
            self._first_index = self._writers[0].size
            self._stack = stack.pop_all()
        self._threads = [self._start(self._write, number) for number in range(_WRITERS)]
        self._threads += [self._start(self._read, number) for number in range(len(addresses))]

    def close(self) -> None:
        """Stops the clients, and ends their connections."""
        self._stop()
        self._stack.close()

    def await_writes(self) -> None:
        """Waits until every writer has logged two more entries, so one that it began after this call.

        Raises:
            LedgerError: that takes five minutes, or a checkpoint conflicts.
        """
        wanted = [count + 2 for count in self._counts]

        def have_written() -> bool:
            return all(count >= target for count, target in zip(self._counts, wanted, strict=True))

        wait_for(lambda: have_written() or self.conflicts, _RESUME_SECONDS, pause=0.1)
        if have_written():
            return
        if self.conflicts:
            raise LedgerInconsistent("The ledger contradicts itself.", why=self.conflicts[0])
        why = self.errors[-1] if self.errors else ""
        raise LedgerError(f"A client has logged no entry for {_RESUME_SECONDS} seconds.", why=why)

    def longest_pause(self, since: float = 0.0) -> float:
        """The longest time between two acknowledgements, of which the second came after `since`."""
        times = sorted(write.ended for write in self.writes)
        return max((later - earlier for earlier, later in pairwise(times) if later > since), default=0.0)

    def slowest_write(self, since: float = 0.0) -> float:
        """The longest wait of one client for an acknowledgement that came after `since`."""
        return max((write.ended - write.began for write in self.writes if write.ended > since), default=0.0)

    def count_lost(self) -> int:
        """Stops the clients, and counts the acknowledged entries that are not in the log once, at their index."""
        self._stop()
        for ledger in (*self._writers, *self._readers):
            with suppress(LedgerError):
                self._observe(ledger)
        indices = defaultdict(list)
        end = max((write.index + 1 for write in self.writes), default=0)
        with suppress(LedgerInconsistent):  # It is among the conflicts.
            end = max(end, self._writers[0].size)
        for logged in self._writers[0].entries(self._first_index, end - self._first_index):
            indices[logged.entry.leaf()].append(logged.index)
        return sum(indices[write.leaf] != [write.index] for write in self.writes)

    def _connect(self, addresses: Sequence[str], patience: float) -> RemoteLedger:
        folder = Path(self._stack.enter_context(TemporaryDirectory(prefix="zkp-drill-")))
        known = self._stack.enter_context(closing(KnownLogs.open(folder / "known.sqlite")))
        with using_connection(Connection()):  # or ZKP_NB_SERVER would give a reader further addresses
            ledger = RemoteLedger(
                ",".join(addresses),
                self._token,
                known=known,
                pins=folder / "servers.json",
                tls=self._tls,
                patience=patience,
            )
        return self._stack.enter_context(closing(ledger))

    def _start(self, step: Callable[[int], None], number: int) -> threading.Thread:
        def repeat() -> None:
            while not self._ending.wait(_PAUSE_SECONDS):
                step(number)

        thread = threading.Thread(target=repeat, name="zkp-drill", daemon=True)
        thread.start()
        return thread

    def _stop(self) -> None:
        self._ending.set()
        for thread in self._threads:
            thread.join()

    def _write(self, number: int) -> None:
        entry, began = new_entry(), time.monotonic()
        try:
            index = self._writers[number].append(entry, verifier=lambda *_: None)
        except LedgerInconsistent as error:
            self.conflicts.append(str(error))
        except ZkpError as error:
            self.errors.append(str(error))
        else:
            self.writes.append(Write(entry.leaf(), index, began, time.monotonic()))
            self._counts[number] += 1

    def _read(self, number: int) -> None:
        with suppress(LedgerError):  # Its address may be the one that is away.
            self._observe(self._readers[number])

    def _observe(self, ledger: RemoteLedger) -> None:
        try:
            _ = ledger.size
        except LedgerInconsistent as error:
            self.conflicts.append(str(error))
