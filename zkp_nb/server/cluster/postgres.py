"""PostgreSQL as `zkp_nb.storage.sql.Database`: one connection pool to the current primary.

Failover is left to PostgreSQL and its manager. A commit returns once the synchronous standby has it; if that
wait was cut short, the commit counts as failed and the caller retries.
"""

from __future__ import annotations

import os
import re
import socket
import threading
import time
import zlib
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import cache
from typing import Any, Final
from weakref import WeakKeyDictionary

import psycopg
from psycopg import errors
from psycopg.conninfo import make_conninfo
from psycopg.sql import SQL, Identifier
from psycopg_pool import ConnectionPool, PoolTimeout

from zkp_nb.server.backups.config import Fenced
from zkp_nb.server.settings import Settings
from zkp_nb.storage.sql import Schema
from zkp_nb.storage.usage import timed

Pool = ConnectionPool[psycopg.Connection[tuple[Any, ...]]]

_WORDS: Final = {
    "?": "%s",
    "BLOB": "BYTEA",
    "INTEGER": "BIGINT",
    "REAL": "DOUBLE PRECISION",
    " WITHOUT ROWID": "",
}
"""Words of SQLite and how PostgreSQL says the same."""

_NAMESPACE_PREFIX: Final = "ns_"

_IDLE_SECONDS: Final = 10
"""How long a node that was frozen in the middle of a change can keep others from writing."""

_LOOK_SECONDS: Final = 3
"""How often a node looks which server may write."""

_TIMELINE: Final = "SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)"
"""The timeline on which a server writes, in hexadecimal."""


def open_pool(settings: Settings) -> Pool:
    """Connections to the server that may write, as `[database]` names them; made when they are first needed."""
    database, password = settings.database, settings.secrets.db_password
    servers = [each.rpartition(":") for each in database.hosts]
    conninfo = make_conninfo(
        host=",".join(host.strip("[]") for host, _, _ in servers),
        port=",".join(port for _, _, port in servers),
        dbname=database.name,
        user=database.user,
        password=None if password is None else password.get_secret_value(),
        client_encoding="UTF8",
        application_name=f"zkp-ledger {settings.cluster.node_id}",
        target_session_attrs="read-write",
        load_balance_hosts="random",  # else one that is refused would always be the first
        connect_timeout=3,
        keepalives_idle=5,
        keepalives_interval=2,
        keepalives_count=3,
        tcp_user_timeout=10_000,
        options=f"-c idle_in_transaction_session_timeout={_IDLE_SECONDS}s"
        f" -c lock_timeout={round(database.connection_timeout_seconds * 1000)}ms",
        **_tls(settings),
    )
    primary = _Primary()

    def check(connection: psycopg.Connection[tuple[Any, ...]]) -> None:
        try:
            primary.check(connection)
        except psycopg.Error:
            pool.check()  # The others are broken too, and the pool would pause twice as long after each.
            raise

    pool: Pool = ConnectionPool(
        conninfo,
        configure=primary.accept,
        min_size=1,
        max_size=database.max_connections,
        timeout=database.connection_timeout_seconds,
        check=check,
        # Pauses between attempts double until the pool gives up, and only a new request would make it try again.
        # So it gives up after half a second, and `check` starts it anew for the requests that wait.
        reconnect_timeout=0.5,
        reconnect_failed=ConnectionPool.check,
        open=True,
    )
    _PRIMARIES[pool] = primary
    threading.Thread(target=primary.watch, args=(pool, conninfo), name="zkp-database", daemon=True).start()
    return pool


class _Primary:
    """Tells the server that may write from one that was replaced and has yet to notice.

    Each takeover begins a new timeline. A server that was frozen when it was replaced still thinks that it may write,
    and would show an older log; as long as it is frozen, its kernel goes on confirming what is sent there, and whoever
    waits for its answer would wait for ever.
    """

    def __init__(self) -> None:
        self.last_seen = time.monotonic()
        self._newest = 0
        self._made: WeakKeyDictionary[psycopg.Connection[tuple[Any, ...]], int] = WeakKeyDictionary()

    def accept(self, connection: psycopg.Connection[tuple[Any, ...]]) -> None:
        """Take a new connection, or refuse it."""
        row = connection.execute(_TIMELINE).fetchone()
        connection.rollback()
        timeline = 0 if row is None else int(row[0], 16)
        if timeline < self._newest:
            raise psycopg.OperationalError("this server was replaced")
        self._newest = max(self._newest, timeline)
        self._made[connection] = timeline
        self.last_seen = time.monotonic()

    def check(self, connection: psycopg.Connection[tuple[Any, ...]]) -> None:
        """Refuse a connection that is broken, or to a server that was replaced since."""
        if self._made.get(connection, 0) < self._newest:
            connection.close()  # else the pool would keep it, and give it to the next one who asks
            raise psycopg.OperationalError("this server was replaced")
        ConnectionPool.check_connection(connection)
        self.last_seen = time.monotonic()

    def watch(self, pool: Pool, conninfo: str) -> None:
        """Cut connections to a server that was replaced, until the pool is closed."""
        while True:
            time.sleep(_LOOK_SECONDS)
            if pool.closed:
                return
            try:
                with psycopg.connect(conninfo) as found:
                    self.accept(found)
            except psycopg.Error:  # nobody may write now, or this is the one that was replaced
                continue
            for connection, timeline in self._made.copy().items():
                if timeline < self._newest:
                    _cut(connection)


_PRIMARIES: Final[WeakKeyDictionary[Pool, _Primary]] = WeakKeyDictionary()


def silent_seconds(pool: Pool) -> float:
    """How long ago a server that may write last answered. It is asked every few seconds."""
    return time.monotonic() - _PRIMARIES[pool].last_seen


def _cut(connection: psycopg.Connection[tuple[Any, ...]]) -> None:
    """End a connection under whoever waits for it."""
    try:
        with socket.socket(fileno=os.dup(connection.fileno())) as shared:
            if shared.getpeername()[:2] == (connection.info.hostaddr, connection.info.port):
                shared.shutdown(socket.SHUT_RDWR)
    except OSError, psycopg.Error:  # it is closed already
        return


def namespace_of(schema: str) -> str:
    """The namespace whose tables a schema holds; empty for the home namespace."""
    return schema.removeprefix(_NAMESPACE_PREFIX) if schema.startswith(_NAMESPACE_PREFIX) else ""


def failures(pool: Pool) -> int:
    """How often a connection was refused, lost, or not to be had in time."""
    counted = pool.get_stats()
    return sum(counted.get(each, 0) for each in ("connections_errors", "connections_lost", "requests_errors"))


def _tls(settings: Settings) -> dict[str, str]:
    database = settings.database
    if database.tls_authority is None:
        return {"sslmode": "prefer"}
    given = {"sslmode": "verify-full", "sslrootcert": str(database.tls_authority)}
    if database.tls_certificate is not None:
        given |= {"sslcert": str(database.tls_certificate), "sslkey": str(database.tls_private_key)}
    return given


class PostgresDatabase:
    """The tables of one kind; they are made where they are missing.

    Args:
        pool: connections, shared with the other kinds.
        schema: the kind.
        namespace: whose tables they are, which lie in the schema `ns_NAME`; empty for the home namespace.

    Raises:
        LedgerError: no server answers, or the tables were written by a newer package.
    """

    def __init__(self, pool: Pool, schema: Schema, namespace: str = "") -> None:
        self._pool = pool
        self._schema = schema
        self._namespace = Identifier(_NAMESPACE_PREFIX + namespace) if namespace else None
        # One lock for each kind and namespace. The checksum of "" is 0, so the home namespace's is the kind's id.
        self._lock = (zlib.crc32(namespace.encode()) >> 1) << 32 | schema.application_id
        self._make()

    @property
    def place(self) -> str:
        """The database's name."""
        return "in PostgreSQL"

    @contextmanager
    def reading(self) -> Iterator[_Connection]:
        """A snapshot: everything read inside is of one moment."""
        with self._translated("read"), self._pool.connection() as connection:
            connection.isolation_level = psycopg.IsolationLevel.REPEATABLE_READ
            connection.read_only = True
            self._enter(connection)
            yield _Connection(connection)

    @contextmanager
    def writing(self) -> Iterator[_Connection]:
        """The only writer of these tables, among all nodes: commits at the end, on two machines."""
        with self._translated("written"), self._pool.connection() as connection:
            connection.isolation_level = psycopg.IsolationLevel.READ_COMMITTED
            connection.read_only = False
            unsafe: list[str] = []

            def listen(notice: errors.Diagnostic) -> None:
                if "synchronous replication" in (notice.message_primary or ""):
                    unsafe.append(notice.message_primary or "")

            connection.add_notice_handler(listen)
            try:
                # In a pipeline, statements whose rows nobody reads do not wait for the server one by one.
                with connection.pipeline() as pipeline:
                    connection.execute("SELECT pg_advisory_xact_lock(%s)", (self._lock,))
                    self._enter(connection)
                    yield _Connection(connection, pipeline)
                connection.commit()
            finally:
                connection.remove_notice_handler(listen)
            if unsafe:
                raise self._schema.error(
                    f"The {self._schema.label} was written on one machine alone.",
                    why="The wait for the second one was cut off.",
                    todo="Try again: what is there already is not written twice.",
                )

    @contextmanager
    def noting(self) -> Iterator[_Connection]:
        """A change beside those of other writers, which the death of the server may undo."""
        with self.beside() as connection:
            yield _Connection(connection)

    @contextmanager
    def beside(self) -> Iterator[psycopg.Connection[tuple[Any, ...]]]:
        """What `noting` gives, for SQL of PostgreSQL alone: it waits for no other writer, and for no disk."""
        with self._translated("written"), self._pool.connection() as connection:
            connection.isolation_level = psycopg.IsolationLevel.READ_COMMITTED
            connection.read_only = False
            connection.execute("SET LOCAL synchronous_commit = off")
            self._enter(connection)
            yield connection

    def check(self) -> bool:
        """Pages carry checksums that the server compares whenever it reads them, so reading all is the check."""
        return True

    def replication_lag(self) -> int:
        """Bytes of the write-ahead log that the slowest standby has yet to write; 0 where there is none."""
        with self.reading() as connection:
            row = connection.execute(
                "SELECT coalesce(max(pg_wal_lsn_diff(pg_current_wal_lsn(), flush_lsn)), 0) FROM pg_stat_replication"
            ).fetchone()
        return 0 if row is None else int(row[0])

    def archive_fails(self) -> bool:
        """Whether the server's last try to archive a piece of its write-ahead log failed."""
        with self.reading() as connection:
            row = connection.execute(
                "SELECT coalesce(last_failed_time > coalesce(last_archived_time, '-infinity'), false)"
                " FROM pg_stat_archiver"
            ).fetchone()
        return row is not None and bool(row[0])

    def close(self) -> None:
        """Nothing: whoever opened the pool closes it."""

    def namespaces(self) -> list[str]:
        """The names of all further namespaces in this database, sorted."""
        with self.reading() as connection:
            rows = connection.execute(
                "SELECT schemaname FROM pg_tables WHERE tablename = 'identity'"
            ).fetchall()
        return sorted(name for (schema,) in rows if (name := namespace_of(schema)))

    def _enter(self, connection: psycopg.Connection[tuple[Any, ...]]) -> None:
        """Limit this transaction to the namespace's tables."""
        if self._namespace is not None:
            connection.execute(SQL("SET LOCAL search_path = {}").format(self._namespace))

    def _make(self) -> None:
        schema = self._schema
        with self.writing() as connection:
            if self._namespace is not None:
                connection.execute(f"CREATE SCHEMA IF NOT EXISTS {self._namespace.as_string()}")
            connection.execute(
                "CREATE TABLE IF NOT EXISTS kinds (id BIGINT PRIMARY KEY, version BIGINT NOT NULL)"
            )
            row = connection.execute(
                "SELECT version FROM kinds WHERE id = ?", (schema.application_id,)
            ).fetchone()
            version = 0 if row is None else row[0]
            if version < schema.version:
                for statement in schema.since(version):
                    connection.execute(statement)
                connection.execute(
                    "INSERT INTO kinds VALUES (?, ?) ON CONFLICT (id) DO UPDATE SET version = excluded.version",
                    (schema.application_id, schema.version),
                )
        if version > schema.version:
            raise schema.error(
                f"The {schema.label} in PostgreSQL was written by a newer version of this package.",
                todo="Upgrade zkp-nb on this node, then start it again.",
            )

    @contextmanager
    def _translated(self, doing: str) -> Iterator[None]:
        try:
            with timed(self._schema.label, doing == "written"):
                yield
        except (psycopg.Error, PoolTimeout) as error:
            what = f"The {self._schema.label} in PostgreSQL cannot be {doing}."
            if getattr(error, "sqlstate", None) == "ZK001":  # `zkp_nb.server.backups.database`
                raise Fenced(what) from None
            why, todo = _sentences(error)
            raise self._schema.error(what, why=why, todo=todo) from None


class _Connection:
    """A transaction that understands the SQL of `zkp_nb.storage.sql`."""

    def __init__(
        self, connection: psycopg.Connection[tuple[Any, ...]], pipeline: psycopg.Pipeline | None = None
    ) -> None:
        self._connection = connection
        self._pipeline = pipeline

    def execute(self, sql: str, parameters: Sequence[Any] = (), /) -> _Rows:
        return _Rows(self._connection.execute(_translate(sql), parameters), self._pipeline)

    def executemany(self, sql: str, parameters: Iterable[Sequence[Any]], /) -> None:
        self._connection.cursor().executemany(_translate(sql), parameters)


class _Rows:
    """What a statement gives, whether or not the server has answered yet."""

    def __init__(self, cursor: psycopg.Cursor[tuple[Any, ...]], pipeline: psycopg.Pipeline | None) -> None:
        self._cursor = cursor
        self._pipeline = pipeline
        self.fetchone = cursor.fetchone
        self.fetchall = cursor.fetchall

    @property
    def rowcount(self) -> int:
        if self._pipeline is not None:
            self._pipeline.sync()
        return self._cursor.rowcount

    def __iter__(self) -> Iterator[tuple[Any, ...]]:
        return iter(self._cursor)


@cache
def _translate(sql: str) -> str:
    pattern = "|".join(rf"\b{word}\b" if word.isalpha() else re.escape(word) for word in _WORDS)
    return re.sub(pattern, lambda found: _WORDS[found[0]], sql)


def _sentences(error: Exception) -> tuple[str, str]:
    """Why, and what to do; classes of SQLSTATE, postgresql.org/docs/current/errcodes-appendix.html."""
    if isinstance(error, errors.ReadOnlySqlTransaction):
        return "Another server has taken over meanwhile.", "Try again."
    if isinstance(error, errors.LockNotAvailable | errors.DeadlockDetected):
        return "Other nodes are writing.", "Try again."
    if isinstance(error, errors.DiskFull):
        return (
            "The disk of the server is full; nothing of this change was written.",
            "Free some space, then try again.",
        )
    if isinstance(error, errors.InvalidPassword | errors.InvalidAuthorizationSpecification):
        return "The server refuses the user or the password.", "Check [database] user and DB_PASSWORD."
    if isinstance(error, errors.InsufficientPrivilege):
        return "The user may not do that.", "Make it the owner of the database."
    if isinstance(error, errors.DataCorrupted | errors.IndexCorrupted):
        return "The server reports damaged data.", "Restore them from a backup."
    if isinstance(error, PoolTimeout | psycopg.OperationalError):
        return (
            "No server that may write answers.",
            "Try again in a few seconds; see to the database if it lasts.",
        )
    return f"PostgreSQL reports {type(error).__name__} ({getattr(error, 'sqlstate', None) or 'no code'}).", ""
