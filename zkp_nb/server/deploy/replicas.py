"""Reads what each database server holds, and finds the one with the longest history."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final

import psycopg
from psycopg import sql

from zkp_nb.server.backups import logs
from zkp_nb.server.backups.archive import parse_lsn
from zkp_nb.server.backups.database import Session, database_logs, fence

BACKUP_LABEL: Final = "backup_label.old"
"""In a data folder, it says where the data was copied from. PostgreSQL has done with it, and never reads it again."""

_FROM_STANDBY: Final = "BACKUP METHOD: streamed\nBACKUP FROM: standby"

# A standby takes connections before it has replayed its own WAL. It is done once it waits for more.
_IS_REPLAYING: Final = """
    SELECT pg_is_in_recovery() AND NOT EXISTS (
        SELECT FROM pg_stat_activity
        WHERE backend_type = 'startup' AND wait_event IN ('RecoveryWalStream', 'RecoveryRetrieveRetryInterval')
    )
"""


@dataclass(frozen=True)
class Replica:
    """One server's copy of the database.

    Attributes:
        system: PostgreSQL's identifier of the database, which all its copies share.
        is_replaying: whether its disk may hold more than the other attributes show.
        is_copy_of_standby: whether its data began as a base backup of a standby, which may have lagged, and has not
            caught up with a primary since.
        is_unconfirmed: whether it is fenced, or was promoted since a node last compared it with the marks.
        stored: a snapshot of its logs.
        published: the newest checkpoint that each log has published.
    """

    name: str
    system: str
    timeline: int
    lsn: int
    is_primary: bool
    is_replaying: bool
    is_copy_of_standby: bool
    is_fenced: bool
    is_unconfirmed: bool
    stored: Sequence[logs.StoredLog]
    published: Sequence[bytes]


@contextmanager
def read_replica(name: str, conninfo: str) -> Iterator[Replica]:
    """Reads a primary or a standby as the superuser. Raises `psycopg.Error` if it does not answer."""
    with psycopg.connect(conninfo, autocommit=True) as session:
        [(is_standby,)] = session.execute("SELECT pg_is_in_recovery()").fetchall()
        is_still_replaying = is_replaying(session)
        # No SQL function gives a standby's timeline.
        with psycopg.connect(conninfo, autocommit=True, replication="database") as replication:
            [(system, timeline, lsn, _)] = replication.execute("IDENTIFY_SYSTEM").fetchall()
        [(label,)] = session.execute("SELECT pg_read_file(%s, 0, 1024, true)", [BACKUP_LABEL]).fetchall()
        is_fenced = fence(session) is not None
        was_promoted = bool(_marked_timelines(session) - {0, timeline})
        with database_logs(session, only_published=True) as stored:
            published = logs.heads(stored)
        with database_logs(session) as stored:
            yield Replica(
                name=name,
                system=system,
                timeline=timeline,
                lsn=parse_lsn(lsn),
                is_primary=not is_standby,
                is_replaying=is_still_replaying,
                is_copy_of_standby=_FROM_STANDBY in (label or ""),
                is_fenced=is_fenced,
                is_unconfirmed=is_fenced or was_promoted,
                stored=stored,
                published=published,
            )


def is_replaying(session: Session) -> bool:
    """Returns `Replica.is_replaying`."""
    [(answer,)] = session.execute(_IS_REPLAYING).fetchall()
    return bool(answer)


def holds_copy_of_standby(data: Path) -> bool:
    """Returns `Replica.is_copy_of_standby` for a data folder, whose server need not run."""
    # PostgreSQL renames the label when it first starts on the copy.
    for name in ("backup_label", BACKUP_LABEL):
        with suppress(FileNotFoundError):
            return _FROM_STANDBY in (data / name).read_text("utf-8")
    return False


def _marked_timelines(session: Session) -> set[int]:
    timelines: set[int] = set()
    query = "SELECT schemaname, tablename FROM pg_tables WHERE tablename = 'marked_timeline'"
    for table in session.execute(query).fetchall():
        rows = session.execute(sql.SQL("SELECT timeline FROM {}").format(sql.Identifier(*table)))
        timelines.update(timeline for (timeline,) in rows)
    return timelines


def longest(replicas: Sequence[Replica]) -> Replica | None:
    """Of the replicas that hold all that any has published, the first with the newest WAL; None after a fork.

    The WAL alone cannot decide, because a lagging server that was promoted by hand has the highest timeline.
    """
    published = [note for replica in replicas for note in replica.published]
    complete = [replica for replica in replicas if not logs.missing(replica.stored, published)]
    return max(
        complete, key=lambda replica: (replica.timeline, replica.lsn, replica.is_primary), default=None
    )
