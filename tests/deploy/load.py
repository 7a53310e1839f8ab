"""Clients that log entries while something breaks, and what they hold against the operator afterwards."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from contextlib import closing
from functools import partial
from pathlib import Path
from types import TracebackType

import httpx

from tests.deploy.cluster import Cluster, until
from tests.server.conftest import bearer, body_of, make_record, token
from zkp_nb.ledger import DatasetEntry
from zkp_nb.ledger.known import KnownLogs
from zkp_nb.ledger.remote import RemoteLedger

CLIENTS = 4
PAUSE = 0.05
"""Seconds between two requests of a client: the processors are needed for what is tested."""
LAST_ANSWER = 300
"""Seconds that the clients get at the end for the entries that are not acknowledged yet."""
TOKEN_LIFETIME = 24 * 3600
"""Seconds; longer than any test may run."""


class Load:
    """Entries from several clients, each submitted until it is acknowledged, and a reader who watches the log.

    Attributes:
        errors: every other answer than an acknowledgement, and every broken connection.
        gap: longest time without an acknowledgement, in seconds.
    """

    def __init__(self, cluster: Cluster, name: str, folder: Path) -> None:
        self._cluster, self._name, self._folder = cluster, name, folder
        self._token = token(cluster.secrets["jwt_secret"], exp=int(time.time()) + TOKEN_LIFETIME)
        self._indices: dict[str, int] = {}
        self._last = time.monotonic()
        self._ending, self._given_up = threading.Event(), threading.Event()
        work = [*(partial(self._submit, each) for each in range(CLIENTS)), self._watch]
        self._threads = [threading.Thread(target=self._guard(each), daemon=True) for each in work]
        self._failed: list[BaseException] = []
        self._seen: set[int] = set()
        self.errors: list[str] = []
        self.gap = 0.0

    def __enter__(self) -> Load:
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: object, trace: TracebackType | None) -> None:
        self._ending.set()
        try:
            if kind is None:
                until(self._ended, f"an entry is never acknowledged: {self.errors[-3:]}", LAST_ANSWER)
        finally:
            self._given_up.set()
            until(self._ended, "a client does not end")
        if kind is None:
            self._check()

    def _ended(self) -> bool:
        return not any(thread.is_alive() for thread in self._threads)

    def more(self, entries: int = 40) -> None:
        """Wait until so many more entries are acknowledged."""
        wanted = len(self._indices) + entries
        until(lambda: len(self._indices) >= wanted, f"nothing is acknowledged: {self.errors[-3:]}")

    def ledger(self) -> RemoteLedger:
        """The log as a client sees it who takes nobody's word."""
        known = KnownLogs.open(self._folder / "known.sqlite")
        pins = self._folder / "servers.json"
        return RemoteLedger(self._cluster.url, self._token, known=known, pins=pins, tls=self._cluster.tls())

    def _submit(self, number: int) -> None:
        with httpx.Client(
            base_url=self._cluster.url, headers=bearer(self._token), verify=self._cluster.tls()
        ) as client:
            client.timeout = httpx.Timeout(60)
            place = 0
            while not self._ending.is_set():
                name = f"{self._name} {number} {place}"
                body = body_of(DatasetEntry(record=make_record(name)))
                while not self._acknowledged(client, name, body):
                    if self._given_up.wait(0.1):
                        return
                place += 1
                self._ending.wait(PAUSE)

    def _acknowledged(self, client: httpx.Client, name: str, body: object) -> bool:
        try:
            answer = client.post("/api/v1/entries", json=body)
        except httpx.TransportError as error:
            self.errors.append(repr(error))
            return False
        if not answer.is_success:
            self.errors.append(f"{answer.status_code} {answer.text[:300]}")
            return False
        self._indices[name] = answer.json()["index"]
        now = time.monotonic()
        self.gap, self._last = max(self.gap, now - self._last), now
        return True

    def _guard(self, work: Callable[[], None]) -> Callable[[], None]:
        def run() -> None:
            try:
                work()
            except BaseException as error:  # noqa: BLE001  # raised again where the test sees it
                self._failed.append(error)

        return run

    def _watch(self) -> None:
        """Each checkpoint must continue the one before, whichever node answers."""
        with closing(self.ledger()) as ledger:
            while not self._ending.is_set():
                self._seen.add(ledger.size)
                self._ending.wait(PAUSE)

    def _check(self) -> None:
        """Nothing that was acknowledged is lost or moved, and nothing else is there."""
        if self._failed:
            raise self._failed[0]
        ledger = self.ledger()
        first, size = min(self._indices.values()), ledger.size
        assert sorted(self._indices.values()) == list(range(first, size))
        found = {
            each.entry.record.name: each.index
            for each in ledger.entries(first, size)
            if isinstance(each.entry, DatasetEntry)
        }
        assert found == self._indices
        ledger.close()
        print(
            f"\n{self._name}: {len(self._indices)} entries, {len(self._seen)} checkpoints seen, "
            f"{len(self.errors)} errors, at most {self.gap:.1f} s without an acknowledgement"
        )
