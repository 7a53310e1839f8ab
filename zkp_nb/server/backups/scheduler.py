"""Takes backups when they are due, and reports on them."""

from __future__ import annotations

import threading
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from typing import Final, Protocol

from prometheus_client.core import GaugeMetricFamily
from prometheus_client.registry import Collector

from zkp_nb.errors import ZkpError
from zkp_nb.server.logs import describe, log

_LOOK_SECONDS: Final = 10
_FIRST_RETRY: Final = timedelta(seconds=30)
_LAST_RETRY: Final = timedelta(hours=1)


class Plan(Protocol):
    """The backups of one kind of storage."""

    @property
    def verified(self) -> datetime | None:
        """When the newest verified backup was made."""

    def due(self, now: datetime) -> str | None:
        """The kind of backup to take now. It follows from what is stored, so a missed one is made up for."""

    def take(self, kind: str) -> dict[str, int]:
        """Make a backup, verify it, and delete expired ones. Returns the size of each log."""


class Scheduler(Collector):
    """Follows a plan until it is stopped; also a Prometheus collector."""

    def __init__(self, plan: Plan) -> None:
        self._plan = plan
        self._failures = 0
        self._retry = datetime.min.replace(tzinfo=UTC)
        self._ending = threading.Event()
        self._thread = threading.Thread(target=self._run, name="zkp-backups", daemon=True)

    def start(self) -> None:
        """Begin, in a thread."""
        self._thread.start()

    def stop(self) -> None:
        """End. A backup under way gets a few seconds; an unfinished one is never used."""
        self._ending.set()
        if self._thread.is_alive():
            self._thread.join(_LOOK_SECONDS)

    def look(self, now: datetime) -> None:
        """Take the backup that is due, if any. After a failure the pauses double."""
        if now < self._retry:
            return
        try:
            if (kind := self._plan.due(now)) is not None:
                sizes = self._plan.take(kind)
                log("info", "backup verified", kind=kind, logs=len(sizes), entries=sum(sizes.values()))
        except Exception as error:  # noqa: BLE001  # whatever it was, the next try may go well
            own = isinstance(error, ZkpError | OSError)
            log("error", "backup failed", **({"why": str(error)} if own else describe(error)))
            self._retry = now + min(_FIRST_RETRY * 2 ** min(self._failures, 10), _LAST_RETRY)
            self._failures += 1
        else:
            self._failures = 0

    def collect(self) -> Iterable[GaugeMetricFamily]:
        """The metrics. The time is absent until there is a backup."""
        yield GaugeMetricFamily("zkp_backup_failed", "Whether the last backup failed.", self._failures > 0)
        if (verified := self._plan.verified) is not None:
            about = "When the newest verified backup was made."
            yield GaugeMetricFamily("zkp_backup_time_seconds", about, verified.timestamp())

    def _run(self) -> None:
        while not self._ending.is_set():
            self.look(datetime.now(UTC))
            self._ending.wait(_LOOK_SECONDS)
