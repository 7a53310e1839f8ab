"""The storage of a node that shares it with others: tables in PostgreSQL, the high-water mark in etcd."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial

import psycopg

from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.note import Signer
from zkp_nb.ledger import Ledger
from zkp_nb.ledger.identity import derive_signer, read_signer
from zkp_nb.ledger.rows import SCHEMA as LOG
from zkp_nb.server.backups.config import Fenced
from zkp_nb.server.backups.database import raise_promotion_fence
from zkp_nb.server.backups.resume import resume_if_marked
from zkp_nb.server.cluster.coordination import Coordination, Kept
from zkp_nb.server.cluster.log import ClusterStore
from zkp_nb.server.cluster.mark import SCHEMA as MARK
from zkp_nb.server.cluster.mark import TIMELINE_SCHEMA, HighWaterMark, published
from zkp_nb.server.cluster.postgres import Pool, PostgresDatabase, failures, open_pool, silent_seconds
from zkp_nb.server.cluster.setup_store import SCHEMA as SETUPS
from zkp_nb.server.cluster.setup_store import SetupStore
from zkp_nb.server.cluster.uploads import SharedUploads
from zkp_nb.server.jobs import SqlJobs
from zkp_nb.server.jobs.store import SCHEMA as JOBS
from zkp_nb.server.logs import log as log_event
from zkp_nb.server.settings import Settings
from zkp_nb.server.state import SCHEMA as STATE
from zkp_nb.server.state import SqlState
from zkp_nb.server.storage import NamespaceStorage, Storage


def open_shared(settings: Settings) -> Storage:
    """What the settings of a cluster's member name.

    Raises:
        LedgerError: database or etcd do not answer, or the log in there has another key.
    """
    path = settings.cluster.signing_key
    assert path is not None  # `Settings.check`
    signer = read_signer(path)
    pool = open_pool(settings)
    try:
        log = PostgresDatabase(pool, LOG)
        written = ClusterStore(log, signer)
        written.begin()
        coordination = Coordination(settings.cluster)
        resume_if_marked(pool, coordination)
        mark = _open_mark(pool, coordination, signer)
        with suppress(LedgerInconsistent):  # The sequencer refuses to sign, and the watch logs why.
            mark.observe(Ledger(written))
        jobs = PostgresDatabase(pool, JOBS)
        return Storage(
            log=ClusterStore(log, signer, published),
            written=written,
            marks=mark,
            refresh_mark=partial(mark.refresh, Ledger(written)),
            state=SqlState(PostgresDatabase(pool, STATE)),
            directory=_Schemas(pool, log, signer, coordination, mark),
            jobs=SqlJobs(jobs, SharedUploads(jobs)),
            coordination=coordination,
            is_fenced=mark.is_fenced,
            fence_cause=mark.fence_cause,
            rehearse_publishing=mark.rehearse,
            silent_seconds=partial(silent_seconds, pool),
            release=pool.close,
            replication_lag=log.replication_lag,
            archive_fails=log.archive_fails,
            failures=lambda: {"etcd": coordination.failures, "database": failures(pool)},
            setups=SetupStore(PostgresDatabase(pool, SETUPS)),
        )
    except BaseException:
        pool.close()
        raise


def _open_mark(pool: Pool, coordination: Coordination, signer: Signer, namespace: str = "") -> HighWaterMark:
    PostgresDatabase(pool, TIMELINE_SCHEMA, namespace)  # creates the table
    database = PostgresDatabase(pool, MARK, namespace)
    return HighWaterMark(coordination, signer.key, database, partial(_fence_promoted, pool))


def _fence_promoted(pool: Pool) -> None:
    try:
        with pool.connection() as session:
            is_new = raise_promotion_fence(session)
    except psycopg.Error as error:
        raise LedgerError("The database cannot be fenced.", why=f"{type(error).__name__}.") from None
    if is_new:
        log_event(
            "error",
            "the database was promoted after etcd was lost, and signs nothing",
            todo="Run `zkp backups resume` with your readers' newest receipts; see Losing etcd in the manual.",
        )


class _Schemas:
    """`Directory` of a cluster: a PostgreSQL schema, a derived key and a mark in etcd for each namespace."""

    def __init__(
        self,
        pool: Pool,
        home: PostgresDatabase,
        signer: Signer,
        coordination: Coordination,
        home_mark: HighWaterMark,
    ) -> None:
        self._pool, self._signer, self._coordination = pool, signer, coordination
        self._home, self._home_mark = home, home_mark

    def names(self) -> list[str]:
        return self._home.namespaces()

    def open(self, name: str) -> NamespaceStorage:
        # The lost part of the history may hold this namespace, whose key would be derived again.
        if name not in self.names() and self._home_mark.is_fenced():
            raise Fenced(f"The namespace {name} cannot be created in this database.")
        signer = derive_signer(self._signer, name)
        log = PostgresDatabase(self._pool, LOG, name)
        written = ClusterStore(log, signer)
        written.begin()
        mark = _open_mark(self._pool, _OfNamespace(self._coordination, name), signer, name)
        state = SqlState(PostgresDatabase(self._pool, STATE, name))
        shown = ClusterStore(log, signer, published)
        refresh = partial(mark.refresh, Ledger(written))
        return NamespaceStorage(shown, written, mark, state, refresh_mark=refresh)


class _OfNamespace(Coordination):
    """What a mark uses of etcd, with `/NAME` after each key."""

    def __init__(self, coordination: Coordination, name: str) -> None:
        self._coordination, self._name = coordination, name

    def get(self, key: str) -> Kept | None:
        return self._coordination.get(f"{key}/{self._name}")

    def swap(self, key: str, value: bytes, before: Kept | None) -> bool:
        return self._coordination.swap(f"{key}/{self._name}", value, before)


@contextmanager
def open_shared_state(settings: Settings) -> Iterator[SqlState]:
    """The state alone."""
    with open_pool(settings) as pool:
        yield SqlState(PostgresDatabase(pool, STATE))
