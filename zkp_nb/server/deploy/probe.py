"""Measures whether reads and writes succeed through one nginx. Prometheus derives the availability from it."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from typing import Final

import httpx
from prometheus_client.core import GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

_OPERATIONS: Final = ("read", "write")
_TIMEOUT_SECONDS: Final = 10
"""A slower answer counts as a failure."""


class ProbeHistory:
    """What the probes of one operation say about its availability.

    An outage is noticed late: a request must time out, and every other exporter must be sampled too. Its end is
    therefore reported late as well, by that request's duration and one interval, so that the outage keeps its length.

    Args:
        interval: the seconds between two probes, and between two scrapes.

    Attributes:
        seconds: the duration of the last probe; None before the first.
    """

    def __init__(self, interval: float) -> None:
        self.seconds: float | None = None
        self._interval = interval
        self._delay = 0.0
        self._available_from = math.inf

    def add(self, started: float, ended: float, *, has_succeeded: bool) -> None:
        """Notes a probe. Failures before the first success delay nothing, since the ledger is still starting."""
        seconds = ended - started
        was_failing = self._available_from == math.inf
        if has_succeeded and was_failing:
            self._available_from = ended + self._delay
        elif not has_succeeded and not was_failing:
            self._available_from = math.inf
            self._delay = seconds + self._interval
        self.seconds = seconds

    def is_available(self, now: float) -> bool:
        """The value for a scrape at this time."""
        return now >= self._available_from


class Probe(Collector):
    """Reports the state of each operation. It probes in threads, so that a scrape never waits for the ledger.

    It begins at the first scrape, because its writes would keep an idle database archiving WAL for nobody's benefit.

    Args:
        address: where nginx takes clients.
        seconds: the time between two probes.
    """

    def __init__(self, address: tuple[str, int], seconds: float) -> None:
        self._url = httpx.URL(scheme="https", host=address[0], port=address[1])
        self._seconds = seconds
        self._histories = {operation: ProbeHistory(seconds) for operation in _OPERATIONS}
        self._has_begun = threading.Lock()

    def collect(self) -> Iterator[Metric]:
        """See `Collector`."""
        if self._has_begun.acquire(blocking=False):
            for operation in _OPERATIONS:
                threading.Thread(target=self._repeat, args=[operation], daemon=True).start()
        labels = ["operation"]
        success = GaugeMetricFamily("zkp_probe_success", "Whether the last probes succeeded.", labels=labels)
        duration = GaugeMetricFamily("zkp_probe_duration_seconds", "Time of the last probe.", labels=labels)
        for operation, history in self._histories.items():
            if history.seconds is not None:
                success.add_metric([operation], history.is_available(time.monotonic()))
                duration.add_metric([operation], history.seconds)
        yield from (success, duration)

    def _repeat(self, operation: str) -> None:
        while True:
            started = time.monotonic()
            status = self._ask(operation)
            ended = time.monotonic()
            if status != httpx.codes.NOT_FOUND:  # During an update, a node may be too old to know the route.
                self._histories[operation].add(started, ended, has_succeeded=status == httpx.codes.OK)
            time.sleep(max(0.0, started + self._seconds - ended))

    def _ask(self, operation: str) -> int | None:
        url = self._url.copy_with(path=f"/health/{operation}")
        # No secret is sent, and the certificate is for a public name that the exporter does not know.
        with suppress(httpx.HTTPError):
            return httpx.get(url, verify=False, timeout=_TIMEOUT_SECONDS, trust_env=False).status_code
        return None
