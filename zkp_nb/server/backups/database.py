"""The logs in PostgreSQL, and the fence that keeps a restored database from signing.

A restored database may lack entries that were signed after its last archived WAL file, or after the time to
which it was restored. Its next checkpoint would then contradict one that readers hold: a fork. So every
restore ends with triggers that refuse new entries, on any node. Reading goes on. The fence is lifted only
when the logs are shown to contain all that was signed.

A node raises the same fence on a database that was promoted while etcd had no marks (`zkp_nb.server.cluster.mark`).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

import psycopg
from psycopg import sql

from zkp_nb.formats.note import VerifierKey
from zkp_nb.ledger.rows import LogRows
from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.backups.logs import StoredLog
from zkp_nb.server.cluster.mark import published
from zkp_nb.server.cluster.postgres import namespace_of
from zkp_nb.storage.sql import Rows
from zkp_nb.util.waiting import wait_for

Session = psycopg.Connection[tuple[Any, ...]]

_FENCE_LOCK: Final = 0x7A6B7066  # "zkpf"

_FENCE: Final = """
    CREATE TABLE IF NOT EXISTS public.restore_fence (checkpoint BYTEA PRIMARY KEY);
    CREATE OR REPLACE FUNCTION public.refuse_after_restore() RETURNS trigger LANGUAGE plpgsql AS
    $$BEGIN RAISE 'this database was restored and signs nothing' USING ERRCODE = 'ZK001'; END$$
"""

# A namespace that was created after the restore point would get the same derived key again, and an empty log.
# Event triggers belong to the superuser, so this one stays, and acts only while the table exists.
_NO_NEW_LOGS: Final = """
    CREATE OR REPLACE FUNCTION public.refuse_new_logs() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
        IF pg_catalog.to_regclass('public.restore_fence') IS NOT NULL
                AND EXISTS (SELECT FROM pg_catalog.pg_event_trigger_ddl_commands()) THEN
            RAISE 'this database was restored and signs nothing' USING ERRCODE = 'ZK001';
        END IF;
    END$$;
    DROP EVENT TRIGGER IF EXISTS restore_fence;
    CREATE EVENT TRIGGER restore_fence ON ddl_command_end WHEN TAG IN ('CREATE SCHEMA')
        EXECUTE FUNCTION public.refuse_new_logs()
"""


class _InSchema:
    """One log's view of a transaction that all logs share, each with its tables in its own schema."""

    def __init__(self, session: Session, schema: str, current: list[str]) -> None:
        self._session, self._schema, self._current = session, schema, current

    def execute(self, query: str, parameters: Sequence[Any] = (), /) -> Rows:
        if self._current != [self._schema]:
            self._session.execute(sql.SQL("SET LOCAL search_path = {}").format(sql.Identifier(self._schema)))
            self._current[:] = [self._schema]
        return self._session.execute(query.replace("?", "%s"), parameters)

    def executemany(self, query: str, parameters: Iterable[Sequence[Any]], /) -> None:
        for each in parameters:
            self.execute(query, each)


@contextmanager
def database_logs(session: Session, *, only_published: bool = False) -> Iterator[list[StoredLog]]:
    """A snapshot of the logs of all namespaces; none before the first node has started."""
    with session.transaction():
        session.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY")
        found: list[StoredLog] = []
        current: list[str] = []
        query = "SELECT schemaname FROM pg_tables WHERE tablename = 'identity' ORDER BY 1"
        for (schema,) in session.execute(query).fetchall():
            connection = _InSchema(session, schema, current)
            end = None
            if only_published and connection.execute("SELECT to_regclass('published')").fetchone()[0]:
                end = published(connection)
            for (vkey,) in connection.execute("SELECT vkey FROM identity").fetchall():
                rows = LogRows(connection, "in PostgreSQL", end)
                found.append(StoredLog(VerifierKey.parse(vkey), rows, namespace_of(schema)))
        yield found


def archive_wal(session: Session, data: Path, seconds: float = 120) -> str:
    """End the primary's current WAL segment, and wait until a repository has it. Returns its name."""
    # On an idle server, the position is already the start of the next segment.
    [(segment,)] = session.execute("SELECT pg_walfile_name(pg_switch_wal() - 1)").fetchall()
    marker = data / f"pg_wal/archive_status/{segment}.ready"
    if not wait_for(lambda: not marker.exists(), seconds, pause=0.1):
        raise BackupError(
            f"The newest WAL was not archived within {seconds:.0f} seconds.",
            todo="Read pgBackRest's error in PostgreSQL's log.",
        )
    return str(segment)


def raise_fence(session: Session, lacking: Sequence[bytes]) -> None:
    """Refuse new entries and logs from now on, and remember checkpoints that are known to be missing."""
    with session.transaction():
        session.execute(_NO_NEW_LOGS)
        query = "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database()"
        [(owner,)] = session.execute(query).fetchall()
        session.execute(sql.SQL("SET LOCAL ROLE {}").format(sql.Identifier(owner)))  # a node lifts it
        _refuse_entries(session)
        session.execute("COMMENT ON TABLE public.restore_fence IS NULL")
        _insert_lacking(session, lacking)


def remember_lacking(session: Session, lacking: Sequence[bytes]) -> None:
    """Keep further missing checkpoints with a fence that is raised already."""
    with session.transaction():
        session.execute("SET TRANSACTION READ WRITE")
        _insert_lacking(session, lacking)


def _insert_lacking(session: Session, lacking: Sequence[bytes]) -> None:
    for note in lacking:
        session.execute("INSERT INTO public.restore_fence VALUES (%s) ON CONFLICT DO NOTHING", (note,))


def raise_promotion_fence(session: Session) -> bool:
    """Refuse new entries from now on, as the database's owner. Returns False if there was a fence already."""
    with session.transaction():
        session.execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE")
        session.execute("SELECT pg_advisory_xact_lock(%s)", (_FENCE_LOCK,))
        # Unlike `to_regclass`, this query uses no cache from before the wait for the lock.
        if session.execute("SELECT FROM pg_tables WHERE tablename = 'restore_fence'").rowcount:
            return False
        _refuse_entries(session)
        session.execute("COMMENT ON TABLE public.restore_fence IS 'promotion'")
    return True


def _refuse_entries(session: Session) -> None:
    session.execute(_FENCE)
    query = "SELECT schemaname, tablename FROM pg_tables WHERE tablename IN ('leaves', 'identity')"
    for table in session.execute(query).fetchall():
        trigger = sql.SQL(
            "CREATE OR REPLACE TRIGGER restore_fence BEFORE INSERT ON {}"
            " FOR EACH ROW EXECUTE FUNCTION public.refuse_after_restore()"
        )
        session.execute(trigger.format(sql.Identifier(*table)))


def fence(session: Session) -> list[bytes] | None:
    """The checkpoints that the restore or `resume` found missing; None where there is no fence."""
    with session.transaction():
        if session.execute("SELECT to_regclass('public.restore_fence')").fetchall() == [(None,)]:
            return None
        return [note for (note,) in session.execute("SELECT checkpoint FROM public.restore_fence")]


def lift_fence(session: Session) -> None:
    """Let the logs grow again."""
    with session.transaction():
        session.execute("SET TRANSACTION READ WRITE")
        session.execute("DROP FUNCTION IF EXISTS public.refuse_after_restore CASCADE")
        session.execute("DROP TABLE IF EXISTS public.restore_fence")
