"""The parts of one node, put together once: log, state, callers, quotas, metrics, threads.

The database and the verifier run in their own fixed threads, as many as configured, because a SQLite
connection belongs to its thread.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractAsyncContextManager, nullcontext
from contextvars import copy_context
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, Any, ParamSpec, TypeVar

from zkp_nb.errors import LedgerError, ProofRejected, SetupError
from zkp_nb.formats.records import DatasetRecord, ProofEntry
from zkp_nb.ledger import Ledger
from zkp_nb.ledger.store import LogStore
from zkp_nb.server import optional_part
from zkp_nb.server.auth import Authenticator
from zkp_nb.server.backups.scheduler import Scheduler
from zkp_nb.server.backups.single import scheduler_for
from zkp_nb.server.cache import Cache
from zkp_nb.server.cluster.members import LEASE_SECONDS, Condition, Members
from zkp_nb.server.cluster.setups import ClusterSetups
from zkp_nb.server.jobs import SqlJobs, Workers
from zkp_nb.server.jobs.sent_setups import SentSetups
from zkp_nb.server.metrics import Metrics
from zkp_nb.server.namespaces import Namespace, Namespaces
from zkp_nb.server.quota import Quota
from zkp_nb.server.sequencer import Sequencer
from zkp_nb.server.settings import Settings
from zkp_nb.server.state import NodeState
from zkp_nb.server.storage import Storage, open_storage
from zkp_nb.server.watch import Watch
from zkp_nb.server.write_check import WriteCheck
from zkp_nb.srs import srs_id_of

if TYPE_CHECKING:
    from zkp_nb._core import Srs
    from zkp_nb.proving import Prover
    from zkp_nb.server.tracing import Tracing

P = ParamSpec("P")
T = TypeVar("T")

EntryVerifier = Callable[[ProofEntry, Mapping[str, DatasetRecord], bytes, str], object]
"""Verifies a proof entry: (entry, records by id, verification key, ledger id); raises `ProofRejected`."""


def verify_with_catalogue(
    entry: ProofEntry, records: Mapping[str, DatasetRecord], verification_key: bytes, context: str
) -> None:
    """The verifier of a real node: every statement of the catalogue, `zkp_nb.verification.verdict.verify_entry`."""
    from zkp_nb.verification.verdict import verify_entry

    if entry.needs_values:
        raise ProofRejected(
            "The proof holds only with published values, which a server does not receive.",
            todo="Publish the table again from a project that uses this server.",
        )
    verify_entry(entry, records, verification_key, context)


def prove_here(srs: Srs | None = None) -> Prover:
    """The prover of a real node: the native engine, by default on the setup of this machine."""
    from zkp_nb.proving import LocalProver

    return LocalProver(srs)


@dataclass
class Node:
    """One node while it runs. Whoever has an entry to verify and to log has the `turn` while that lasts.

    Points of the setup are computed for one client at a time, so that they never occupy all threads.
    """

    settings: Settings
    storage: Storage
    namespaces: Namespaces
    verify: EntryVerifier
    authenticator: Authenticator
    quota: Quota
    metrics: Metrics
    workers: Workers
    threads: ThreadPoolExecutor
    members: Members | None = None
    tracing: Tracing | None = None
    backups: Scheduler | None = None
    cache: Cache = field(init=False)
    turn: AbstractAsyncContextManager[None] = field(init=False)
    turn_for_points: asyncio.Lock = field(default_factory=asyncio.Lock)
    draining: bool = False
    in_flight: int = 0
    watch: Watch = field(init=False)
    write_check: WriteCheck = field(init=False)

    def __post_init__(self) -> None:
        self.watch = Watch(self)
        self.write_check = WriteCheck(self)
        self.metrics.jobs_memory.set_function(lambda: self.workers.memory_taken)
        performance = self.settings.performance
        self.turn = nullcontext() if performance.parallel_batch_processing else asyncio.Lock()
        self.cache = Cache(performance.proof_cache_size_mb * 2**20, self.metrics)

    @classmethod
    def open(
        cls,
        settings: Settings,
        verify: EntryVerifier = verify_with_catalogue,
        prover: Callable[[], Prover] | None = None,
    ) -> Node:
        """Open or make the node's files.

        Args:
            settings: of the node.
            verify: verifies a proof entry before it is logged.
            prover: makes what proves the jobs, under its own setup; by default the settings choose it.

        Raises:
            LedgerError: they cannot be opened.
            SettingsError: the JWT keys or the certificates for Dask cannot be read.
            SetupError: the libraries of something that the settings ask for are not installed.
        """
        backups = scheduler_for(settings)
        tracing = _tracing(settings)
        uses_dask = prover is None and bool(settings.crypto.dask_scheduler)
        make_prover = _dask_prover(settings) if uses_dask else prove_here
        storage, crypto = open_storage(settings), settings.crypto
        setups = ClusterSetups(storage.setups, make_prover) if storage.setups and prover is None else None
        metrics = Metrics(storage.failures)
        node = cls(
            settings=settings,
            storage=storage,
            namespaces=Namespaces(
                settings.server.namespace, storage, (lambda log: log) if tracing is None else tracing.of_log
            ),
            verify=verify,
            authenticator=Authenticator(
                settings.security, settings.secrets, storage.state, settings.server.namespace
            ),
            quota=Quota(
                settings.security.rate_limit_requests_per_minute, settings.security.rate_limit_storage
            ),
            metrics=metrics,
            workers=Workers(
                storage.jobs,
                prover or make_prover,
                settings.cluster.node_id,
                crypto.max_proving_threads if crypto.parallel_proving else 1,
                crypto.upload_hours,
                willing=lambda: not node.draining and (node.members is None or node.members.present),
                memory=settings.memory_for_jobs,
                tracing=tracing,
                ended=metrics.job_ended,
                uses_dask=uses_dask,
                setups=setups,
                sent=None if prover else SentSetups(storage.jobs, make_prover),
            ),
            threads=ThreadPoolExecutor(settings.performance.max_worker_threads, "zkp-node"),
            tracing=tracing,
            backups=backups,
        )
        if storage.coordination is not None:
            node.members = Members(
                storage.coordination, settings.cluster.node_id, lambda: node.condition, storage.jobs.recover
            )
        return node

    @property
    def condition(self) -> Condition:
        """Whether it takes requests."""
        return "draining" if self.draining else "running"

    @property
    def is_cut_off(self) -> bool:
        """Whether neither etcd nor the database has answered for a while. In a mere failover, etcd answers."""
        if self.members is None or self.members.present:
            return False
        return self.storage.silent_seconds() > LEASE_SECONDS

    @property
    def ledger(self) -> Ledger:
        """The home namespace's log."""
        return self.namespaces.home.ledger

    @property
    def store(self) -> LogStore:
        """The home namespace's log as readers see it."""
        return self.namespaces.home.store

    @property
    def sequencer(self) -> Sequencer:
        """The home namespace's writer."""
        return self.namespaces.home.sequencer

    @property
    def state(self) -> NodeState:
        """All API keys, and the home namespace's audit events."""
        return self.storage.state

    @property
    def jobs(self) -> SqlJobs:
        """Proving jobs."""
        return self.storage.jobs

    async def work(self, function: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> T:
        """Run something that blocks in one of the node's threads."""
        loop, call = asyncio.get_running_loop(), partial(function, *args, **kwargs)
        # With the context, in which the present span is.
        return await loop.run_in_executor(self.threads, copy_context().run, call)

    def check_proof(
        self,
        namespace: Namespace,
        submitted: bytes | None,
        entry: ProofEntry,
        records: Mapping[str, DatasetRecord],
    ) -> None:
        """Verify a proof entry with the key that came along, or with the one kept for its setup.

        Raises:
            SetupError: there is no such key, or it is not that of the records.
            ProofRejected, StatementError: the verifier refuses.
        """
        wanted = {record.srs_id for record in records.values()}
        if len(wanted) != 1:
            raise SetupError("The datasets of the statement were committed under different setups.")
        (srs_id,) = wanted
        key = submitted if submitted is not None else namespace.state.verification_key(srs_id)
        if key is None:
            raise SetupError(
                "The verification key of the entry's setup is not known here.",
                todo="Send it with the entry.",
            )
        if srs_id_of(key) != srs_id:
            raise SetupError("The verification key is not that of the setup which the records name.")
        with self.metrics.verifying():
            self.verify(entry, records, key, namespace.ledger.id)

    def ready(self) -> str:
        """Why the node should get no requests now; "" where it may."""
        if self.draining:
            return "The node is stopping."
        try:
            self.state.ping()
            self.sequencer.check()
        except LedgerError:
            return "The node's storage does not answer, or contradicts itself."
        return self.watch.formats.why_not_ready()

    async def count(self, who: str, namespace: Namespace | None = None, subject: str = "") -> None:
        """Take one request from somebody's quota. Excess is audited in `namespace` under `subject`, if given.

        Raises:
            Problem: "rate-limited".
        """
        audit = (namespace or self.namespaces.home).state.audit
        await self.quota.take(who, lambda: self.work(audit, "quota used up", subject or who))

    def audit(self, action: str, subject: str, **details: Any) -> None:
        """Append to the audit log."""
        self.state.audit(action, subject, **details)

    def start(self) -> None:
        """Begin to work: sequencer and workers."""
        self.audit("node started", self.settings.cluster.node_id)
        if self.members is not None:  # before the workers: who is not there has its jobs taken away
            self.members.start()
        self.sequencer.start()
        self.workers.start()
        self.watch.start()
        if self.backups is not None:
            self.metrics.registry.register(self.backups)
            self.backups.start()

    def close(self) -> None:
        """Stop the workers, let the threads finish, then release the storage."""
        if self.backups is not None:
            self.backups.stop()
        self.watch.stop()
        self.workers.stop()
        if self.members is not None:
            self.members.stop()
        self.threads.shutdown(wait=True)
        self.namespaces.close()
        self.storage.close()
        if self.tracing is not None:
            self.tracing.close()


def _dask_prover(settings: Settings) -> Callable[..., Prover]:
    make = partial(optional_part("jobs.dask_prover", "Dask", "distributed").DaskProver, settings.crypto)
    make()  # so that a damaged certificate stops the start
    return make


def _tracing(settings: Settings) -> Tracing | None:
    if not settings.monitoring.tracing_enabled:
        return None
    made: Tracing = optional_part("tracing", "tracing", "tracing").Tracing(settings.cluster.node_id)
    return made
