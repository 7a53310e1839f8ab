"""Checks a node's dependencies every few seconds, and publishes the results as metrics.

A metrics request therefore never waits for an unresponsive database. Each log is also re-read incrementally:
while an entry differs from what was signed, nothing more is signed.
"""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING, Final, get_args

from cryptography import x509

from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.receipt import VERSION
from zkp_nb.ledger.fsck import check_entries
from zkp_nb.ledger.names import index_next_names
from zkp_nb.server.format_check import FormatCheck
from zkp_nb.server.jobs.model import State
from zkp_nb.server.logs import describe, log
from zkp_nb.server.resources import Resources
from zkp_nb.server.settings import Settings
from zkp_nb.storage import usage

if TYPE_CHECKING:
    from zkp_nb.server.namespaces import Namespace
    from zkp_nb.server.node import Node

LOOK_SECONDS: Final = 5.0
"""Time between two looks."""

_READING_SECONDS: Final = 0.2
"""How much of it is for reading the logs again."""


@dataclass
class _Reading:
    """How far one log was read again: the next index, when the last pass ended, and the fault that was logged."""

    index: int = 0
    ended: float | None = None
    fault: str = ""


class Watch:
    """Looks until it is stopped.

    Args:
        node: to look at.

    Attributes:
        newest_format: the newest format version that every node read at the last look.
    """

    def __init__(self, node: Node) -> None:
        self._node = node
        self._readings: dict[str, _Reading] = {}
        self.formats = FormatCheck(node.namespaces)
        self.newest_format = VERSION
        self._term: int | None = None
        settings = node.settings
        node.metrics.registry.register(
            Resources(settings.server.data_folder, settings.performance.max_memory_usage_mb * 2**20)
        )
        node.metrics.connections.set(settings.database.max_connections)
        self._ending = threading.Event()
        self._thread = threading.Thread(target=self._run, name="zkp-watch", daemon=True)

    def start(self) -> None:
        """Begin."""
        for use, expiry in _certificates(self._node.settings).items():
            self._node.metrics.certificate.labels(use).set(expiry)
        self._node.metrics.log_read.set(math.nan)
        usage.observers.add(self._node.metrics.transaction_ended)
        # Before the node listens, so that it announces no format that another node lacks.
        with suppress(LedgerError):
            self._look_at_members()
        with suppress(LedgerError):  # With a short log, the node is ready as soon as it listens.
            self.formats.advance(LOOK_SECONDS)
        self._thread.start()

    def stop(self) -> None:
        """End; does not wait long for a database that does not answer."""
        self._ending.set()
        usage.observers.discard(self._node.metrics.transaction_ended)
        if self._thread.is_alive():
            self._thread.join(LOOK_SECONDS)

    def look(self) -> None:
        """Look once."""
        node, metrics = self._node, self._node.metrics
        metrics.quota_away.set(node.quota.away)
        metrics.setup_differs.set(node.workers.setups is not None and node.workers.setups.is_overruled)
        has_etcd = True
        try:
            self._look_at_members()
        except LedgerError:
            has_etcd = False
            metrics.members.set(math.nan)
            metrics.leader.set(math.nan)
        try:
            self._look_at_database()
        except LedgerError as error:
            metrics.database_unknown()
            # Asking again would only take as long again, unless it answers and what it says is wrong.
            if not isinstance(error, LedgerInconsistent):
                metrics.ready.set(0)
                return
        self._compare(has_etcd)
        with suppress(LedgerError):
            self._read_new_entries()
        with suppress(LedgerError):
            self._index_names()
        metrics.ready.set(not node.ready())

    def _read_new_entries(self) -> None:
        self.formats.advance(_READING_SECONDS)
        while not (self.formats.has_reached_end or self._ending.is_set()):
            self.formats.advance(_READING_SECONDS)

    def _index_names(self) -> None:
        """Keeps up with the logs, so that a question by name finds little left to index."""
        deadline = time.monotonic() + _READING_SECONDS
        for namespace in filter(None, map(self._node.namespaces.opened, self._readings)):
            while time.monotonic() < deadline and index_next_names(namespace.written):
                pass

    def _run(self) -> None:
        while True:
            try:
                self.look()
            except Exception as error:  # noqa: BLE001  # whatever it was, the next look may go well
                if not self._ending.is_set():
                    log("error", "the node cannot look at itself", **describe(error))
            if self._ending.wait(LOOK_SECONDS):
                return

    def _look_at_members(self) -> None:
        node, metrics = self._node, self._node.metrics
        if node.members is None:
            metrics.members.set(1)
            metrics.leader.set(1)
            return
        members = node.members.all()
        self.newest_format = min([VERSION, *(member.newest_format for member in members)])
        metrics.members.set(len(members))
        metrics.leader.set(bool(members) and members[0].name == node.settings.cluster.node_id)
        if members:
            if self._term not in (None, members[0].since):
                metrics.leader_changes.inc()
            self._term = members[0].since

    def _look_at_database(self) -> None:
        node, metrics, storage = self._node, self._node.metrics, self._node.storage
        with storage.written.reading() as reader:
            size = reader.size()
            newest = reader.leaves(size - 1, 1) if size else []
        metrics.log_stored.set(size)
        metrics.log_time.set(datetime.fromisoformat(newest[0].logged_at).timestamp() if newest else math.nan)
        metrics.log_size.set(node.ledger.size)
        counts, waited = storage.jobs.backlog()
        for state in get_args(State):  # a state without jobs is not among the counts
            metrics.jobs.labels(state).set(counts.get(state, 0))
        metrics.jobs_wait.set(waited)
        metrics.replication_lag.set(storage.replication_lag())
        metrics.archive_fails.set(storage.archive_fails())
        metrics.promotion_fenced.set(storage.fence_cause() == "promotion")

    def _compare(self, has_etcd: bool) -> None:
        """See that each log is what was signed: its head each time, its entries in turn."""
        namespaces, metrics = self._node.namespaces, self._node.metrics
        names = [namespaces.home.name]
        with suppress(LedgerError):
            names = namespaces.names()
        for name in names:
            reading = self._readings.setdefault(name, _Reading())
            try:
                if (namespace := namespaces.get(name)) is not None:
                    _check(namespace, reading, _READING_SECONDS / len(names))
                    if has_etcd:  # or each log would wait for it in turn
                        namespace.storage.refresh_mark()
            except LedgerInconsistent as error:
                if error.what != reading.fault:  # its first sentence names entries by their number only
                    message = "the log contradicts itself; nothing more is signed"
                    log("error", message, namespace=name, what=error.what)
                reading.fault = error.what
                self._node.cache.clear()  # it may have what is wrong
            except LedgerError:  # nothing can be said: what was found before stands
                continue
            else:
                if reading.fault:
                    self._node.cache.clear()
                reading.fault = ""
        metrics.log_inconsistent.set(any(each.fault for each in self._readings.values()))
        ended = [at for name in names if (at := self._readings[name].ended) is not None]
        if len(ended) == len(names):
            metrics.log_read.set(min(ended))


def _check(namespace: Namespace, reading: _Reading, seconds: float) -> None:
    """Read the next entries. Those that are wrong are read again the next time, until they are right."""
    until, sequencer = time.monotonic() + seconds, namespace.sequencer
    try:
        while True:
            with namespace.storage.written.reading() as reader:
                reached = check_entries(reader, reading.index)
            if reached == reading.index:
                reading.index, reading.ended = 0, time.time()
                break
            reading.index = reached
            if time.monotonic() >= until:
                break
    except LedgerInconsistent as error:
        sequencer.doubt = error
    else:
        sequencer.doubt = None
    sequencer.check()


def _certificates(settings: Settings) -> Mapping[str, float]:
    """When the certificates expire that this node shows, by what it shows them for."""
    used: dict[str, Path | None] = {
        "clients": settings.security.tls_certificate if settings.security.enable_tls else None,
        "etcd": settings.cluster.etcd_certificate,
        "database": settings.database.tls_certificate,
    }
    found = {}
    for use, path in used.items():
        if path is not None:
            first, *_ = x509.load_pem_x509_certificates(path.read_bytes())
            found[use] = first.not_valid_after_utc.timestamp()
    return found
