"""Measures whether reads and writes succeed through one nginx. Prometheus derives the availability from it."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

import httpx
from prometheus_client.core import GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

_OPERATIONS: Final = ("read", "write")
_TIMEOUT_SECONDS: Final = 10
"""A slower answer counts as a failure."""


@dataclass(frozen=True)
class _Outcome:
    has_succeeded: bool
    seconds: float


class Probe(Collector):
    """Reports the last outcome of each operation. It probes in threads, so that a scrape never waits for the ledger.

    It begins at the first scrape, because its writes would keep an idle database archiving WAL for nobody's benefit.

    Args:
        address: where nginx takes clients.
        seconds: the time between two probes.
    """

    def __init__(self, address: tuple[str, int], seconds: float) -> None:
        self._url = httpx.URL(scheme="https", host=address[0], port=address[1])
        self._seconds = seconds
        self._outcomes: dict[str, _Outcome] = {}
        self._has_begun = threading.Lock()

    def collect(self) -> Iterator[Metric]:
        """See `Collector`."""
        if self._has_begun.acquire(blocking=False):
            for operation in _OPERATIONS:
                threading.Thread(target=self._repeat, args=[operation], daemon=True).start()
        labels = ["operation"]
        success = GaugeMetricFamily("zkp_probe_success", "Whether the last probe succeeded.", labels=labels)
        duration = GaugeMetricFamily("zkp_probe_duration_seconds", "Time of the last probe.", labels=labels)
        for operation, outcome in self._outcomes.copy().items():
            success.add_metric([operation], outcome.has_succeeded)
            duration.add_metric([operation], outcome.seconds)
        yield from (success, duration)

    def _repeat(self, operation: str) -> None:
        while True:
            started = time.monotonic()
            status = self._ask(operation)
            seconds = time.monotonic() - started
            if status != httpx.codes.NOT_FOUND:  # During an update, a node may be too old to know the route.
                self._outcomes[operation] = _Outcome(status == httpx.codes.OK, seconds)
            time.sleep(max(0.0, self._seconds - seconds))

    def _ask(self, operation: str) -> int | None:
        url = self._url.copy_with(path=f"/health/{operation}")
        # No secret is sent, and the certificate is for a public name that the exporter does not know.
        with suppress(httpx.HTTPError):
            return httpx.get(url, verify=False, timeout=_TIMEOUT_SECONDS, trust_env=False).status_code
        return None
