"""Prometheus metrics of a node. Labels are routes, states and names of services: never a name, a key or a value.

`zkp_nb.server.watch` sets the metrics that come from the database and etcd. NaN means unknown.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Final

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram, generate_latest
from prometheus_client.core import CounterMetricFamily
from prometheus_client.exposition import CONTENT_TYPE_LATEST
from prometheus_client.registry import Collector

MEDIA_TYPE: Final = CONTENT_TYPE_LATEST
"""Media type of the text exposition."""

_BUCKETS: Final = (0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0)
_PROVING_BUCKETS: Final = (
    0.1,
    0.25,
    0.5,
    1.0,
    2.0,
    3.0,
    5.0,
    7.5,
    10.0,
    20.0,
    30.0,
    60.0,
    120.0,
    300.0,
    900.0,
)


class Metrics:
    """One registry for one node, so that several nodes can live in one process.

    Args:
        failures: how often each service that the node needs did not answer, by its name.
    """

    def __init__(self, failures: Callable[[], Mapping[str, int]] = dict) -> None:
        self.registry = CollectorRegistry()
        self.requests = Counter(
            "zkp_http_requests", "Requests answered.", ("method", "route", "status"), registry=self.registry
        )
        self.duration = self._histogram(
            "zkp_http_request_seconds", "Time to the beginning of the answer.", "method", "route"
        )
        self.in_flight = self._gauge("zkp_http_requests_in_flight", "Requests being answered.")
        self.entries = Counter("zkp_log_entries", "Entries appended here.", ("kind",), registry=self.registry)
        self.verification = self._histogram(
            "zkp_proof_verification_seconds", "Time to verify one proof entry."
        )
        self.verified = self._counter("zkp_proof_verifications", "Proof entries verified.", "result")
        self.proving = Histogram(
            "proof_generation_duration_seconds", "Time of a proving job that succeeded, without its wait in the queue.",
            buckets=_PROVING_BUCKETS, registry=self.registry,
        )  # fmt: skip
        self.jobs_ended = self._counter("zkp_jobs_ended", "Jobs that this node ran.", "task", "state")
        self.signing = self._histogram(
            "zkp_log_signing_seconds", "From a verified entry to the checkpoint that covers it."
        )

        self.cached = Counter(
            "zkp_cache_requests", "Reads of what never changes.", ("found",), registry=self.registry
        )
        self.cache_size = self._gauge("zkp_cache_bytes", "Answers that are kept in memory.")

        self.ready = self._gauge("zkp_node_ready", "Whether the node takes requests.")
        self.members = self._gauge("zkp_cluster_members", "Nodes that this one sees, itself included.")
        self.leader = self._gauge("zkp_cluster_leader", "Whether this node leads the others.")
        self.leader_changes = self._counter("zkp_cluster_leader_changes", "New leaders that this node saw.")
        self.certificate = self._gauge(
            "zkp_certificate_expiry_time_seconds", "When a certificate of this node expires.", "use"
        )
        self.quota_away = self._gauge(
            "zkp_quota_storage_away", "Whether this node counts requests alone, as the storage is away."
        )
        self.setup_differs = self._gauge(
            "zkp_setup_differs",
            "Whether this node is configured with another ceremony's setup than its cluster.",
        )
        self.log_size = self._gauge("zkp_log_size", "Entries that readers see.")
        self.log_stored = self._gauge("zkp_log_stored_size", "Entries in the database, published or not.")
        self.log_time = self._gauge("zkp_log_newest_entry_time_seconds", "When the newest entry came.")
        self.log_inconsistent = self._gauge(
            "zkp_log_inconsistent", "Whether the log contradicts what was signed."
        )
        self.promotion_fenced = self._gauge(
            "zkp_promotion_fenced",
            "Whether the database was promoted after etcd was lost, and signs nothing.",
        )
        self.log_read = self._gauge(
            "zkp_log_read_time_seconds", "When this node had last compared the whole log with its tree."
        )
        self.jobs = self._gauge("zkp_jobs", "Proving jobs.", "state")
        self.jobs_wait = self._gauge("zkp_jobs_queued_seconds", "How long the oldest queued job has waited.")
        self.jobs_memory = self._gauge("zkp_jobs_memory_bytes", "What jobs and their set-up may take now.")
        self.replication_lag = self._gauge(
            "zkp_database_replication_lag_bytes", "What the slowest standby has yet to write."
        )
        self.archive_fails = self._gauge(
            "zkp_database_archive_fails", "Whether the write-ahead log cannot be archived."
        )
        self.transactions = self._histogram(
            "zkp_database_transaction_seconds", "Time of a transaction, with its waits.", "tables", "mode"
        )
        self.connections = self._gauge("zkp_database_connections_max", "Size limit of the connection pool.")
        self.registry.register(_Failures(failures))
        self.registry.register(_Alias("http_requests", self.requests))
        # `rate` misses the first event of a series that did not exist before it.
        for result in ("accepted", "rejected"):
            self.verified.labels(result)
        for state in ("succeeded", "failed", "cancelled"):
            self.jobs_ended.labels("prove", state)

    @contextmanager
    def verifying(self) -> Iterator[None]:
        """Count and time the verification of a proof entry; an exception rejects it."""
        started = time.perf_counter()
        try:
            yield
        except Exception:
            self.verified.labels("rejected").inc()
            raise
        self.verified.labels("accepted").inc()
        self.verification.observe(time.perf_counter() - started)

    def job_ended(self, task: str, state: str, seconds: float) -> None:
        """Count a job that this node ran."""
        self.jobs_ended.labels(task, state).inc()
        if (task, state) == ("prove", "succeeded"):
            self.proving.observe(seconds)

    def transaction_ended(self, tables: str, writes: bool, seconds: float) -> None:
        """An observer of `zkp_nb.storage.usage`."""
        self.transactions.labels(tables, "write" if writes else "read").observe(seconds)

    def database_unknown(self) -> None:
        """The database did not answer: what it said before is no longer known."""
        for gauge in (
            self.log_size, self.log_stored, self.log_time, self.jobs_wait, self.replication_lag, self.archive_fails
        ):  # fmt: skip
            gauge.set(math.nan)
        self.jobs.clear()

    def text(self) -> bytes:
        """The exposition."""
        return generate_latest(self.registry)

    def _counter(self, name: str, what: str, *labels: str) -> Counter:
        return Counter(name, what, labels, registry=self.registry)

    def _gauge(self, name: str, what: str, *labels: str) -> Gauge:
        return Gauge(name, what, labels, registry=self.registry)

    def _histogram(self, name: str, what: str, *labels: str) -> Histogram:
        return Histogram(name, what, labels, buckets=_BUCKETS, registry=self.registry)


class _Alias(Collector):
    """A counter under a second name."""

    def __init__(self, name: str, counter: Counter) -> None:
        self._name = name
        self._counter = counter

    def collect(self) -> Iterable[CounterMetricFamily]:
        for original in self._counter.collect():
            family = CounterMetricFamily(self._name, original.documentation)
            for sample in original.samples:
                if sample.name.endswith("_total"):
                    family.add_sample(f"{self._name}_total", sample.labels, sample.value)
            yield family


class _Failures(Collector):
    """Counters that others keep."""

    def __init__(self, counts: Callable[[], Mapping[str, int]]) -> None:
        self._counts = counts

    def collect(self) -> Iterable[CounterMetricFamily]:
        family = CounterMetricFamily(
            "zkp_service_failures", "How often a service did not answer.", labels=["service"]
        )
        for service, count in self._counts().items():
            family.add_metric([service], count)
        yield family
