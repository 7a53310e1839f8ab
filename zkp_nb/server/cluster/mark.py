"""The high-water mark: the newest checkpoint that anybody may have seen, kept in etcd, separately from the
log.

An entry is first committed on two machines, then the mark is raised to the new checkpoint, then PostgreSQL
records that size as published, and only then is the entry served. So a database that loses its newest
entries, in a failover or a restore, cannot fork the log: either the lost entries were never served, or the
mark shows that they were and nothing more is signed. Readers query only the database, so all nodes serve the
same log, with or without etcd.

If etcd was lost, the mark is taken from the database, but only on the PostgreSQL timeline on which the two last
agreed. A later timeline means that a standby was promoted, and it may have lagged: the database is then fenced.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, Literal

from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.note import Checkpoint, VerifierKey
from zkp_nb.server.cluster.coordination import Coordination, Kept
from zkp_nb.storage.sql import Connection, Database, Schema
from zkp_nb.verification.known import LogView, check_consistency

MARK_KEY: Final = "checkpoint"
"""The home namespace's key in etcd. That of another namespace goes on with `/NAME`."""

FenceCause = Literal["restore", "promotion"]

_CURRENT_TIMELINE: Final = "('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::bigint"

SCHEMA: Final = Schema(
    label="mark of what is published",
    application_id=0x7A6B706D,  # "zkpm"
    version=1,
    script="CREATE TABLE published (size INTEGER NOT NULL); INSERT INTO published VALUES (0)",
    error=LedgerError,
)

# A kind of its own, which an older release ignores. Timeline 0 means that none was recorded yet.
TIMELINE_SCHEMA: Final = Schema(
    label="timeline of the mark",
    application_id=0x7A6B7074,  # "zkpt"
    version=1,
    script="CREATE TABLE marked_timeline (timeline INTEGER NOT NULL); INSERT INTO marked_timeline VALUES (0)",
    error=LedgerError,
)


def published(connection: Connection) -> int:
    """How many entries of the log may be shown."""
    return int(connection.execute("SELECT size FROM published").fetchone()[0])


class HighWaterMark:
    """The mark of one log, shared by all nodes.

    Args:
        coordination: where it is kept.
        key: of the log.
        database: with the tables of `SCHEMA` and `TIMELINE_SCHEMA`, beside those of the log.
        fence: makes all logs of the database refuse entries, because it was promoted.
    """

    def __init__(
        self, coordination: Coordination, key: VerifierKey, database: Database, fence: Callable[[], None]
    ) -> None:
        self._fence = fence
        self._coordination = coordination
        self._key = key
        self._database = database

    def observe(self, log: LogView) -> Checkpoint:
        """Raise the mark to the log's newest checkpoint, which must continue what it says.

        A fenced log may fall short of it: its database refuses entries, and serves what it had published.
        After a promotion, the checkpoint that is returned is the published one.

        Raises:
            LedgerInconsistent: it does not; both signed checkpoints are the evidence.
            LedgerError: etcd or the log do not answer.
        """
        while True:
            before = self._coordination.get(MARK_KEY)
            # Asked for after the mark, so that the log is never older than it unless it has lost entries.
            shown = log.checkpoint()
            head = Checkpoint.open(shown, self._key)
            if before is None:
                cause = self.fence_cause()
                if cause == "restore":
                    self._publish(head.size)
                    return head
                if cause == "promotion":  # A node may have appended before it noticed the promotion.
                    return Checkpoint.open(log.checkpoint(self._published()), self._key)
                if not self._keep_timeline():
                    # The check before a promotion may have written the mark while this node awaited the database.
                    if self._coordination.get(MARK_KEY) is None:
                        self._fence()
                    continue
            else:
                try:
                    check_consistency(log, self._key, before.value, shown)
                except LedgerInconsistent:
                    if self.is_fenced():
                        return head
                    raise
            if (before is not None and before.value == shown) or self._raise(log, head, shown, before):
                self._publish(head.size)
                return head

    def refresh(self, log: LogView) -> None:
        """Write a lost mark again, and record a new timeline, also while the log gets no entries.

        Raises:
            LedgerError: as `observe` does.
        """
        current, recorded = self._timelines()
        if current == recorded and self._coordination.get(MARK_KEY) is not None:
            return
        self.observe(log)
        if current != recorded and not self.is_fenced():
            self._record(current)

    def rehearse(self) -> None:
        """Commit on two machines and write to etcd, as raising the mark does, but change nothing.

        Raises:
            LedgerError: one of the two fails.
        """
        self._await_standby()
        self._coordination.put("rehearsal", b"", lease=0)

    def close(self) -> None:
        """Nothing: the mark outlives every node."""

    def is_fenced(self) -> bool:
        """Whether the log may lack entries (`zkp_nb.server.backups.database`): a mark would vouch for it."""
        return self.fence_cause() is not None

    def fence_cause(self) -> FenceCause | None:
        """Why the database is fenced; None if it is not."""
        query = "SELECT obj_description(fence, 'pg_class') FROM to_regclass('public.restore_fence') AS fence"
        with self._database.reading() as connection:
            row = connection.execute(f"{query} WHERE fence IS NOT NULL").fetchone()
        if row is None:
            return None
        return "promotion" if row[0] == "promotion" else "restore"

    def _keep_timeline(self) -> bool:
        """Whether a log without a mark is still on the timeline of its last one. A new log records its first."""
        current, recorded = self._timelines()
        if recorded:
            return current == recorded
        # Older releases recorded nothing, so only a database that was never promoted is known to be complete.
        if current > 1 and self._published() > 0:
            return False
        self._record(current)
        return True

    def _timelines(self) -> tuple[int, int]:
        """The database's timeline, and the last one on which the log was seen to contain the mark."""
        query = f"SELECT {_CURRENT_TIMELINE}, timeline FROM marked_timeline"
        with self._database.reading() as connection:
            current, recorded = connection.execute(query).fetchone()
        return current, recorded

    def _record(self, timeline: int) -> None:
        with self._database.writing() as connection:
            query = f"UPDATE marked_timeline SET timeline = ? WHERE {_CURRENT_TIMELINE} = ?"
            connection.execute(query, (timeline, timeline))

    def _raise(self, log: LogView, head: Checkpoint, shown: bytes, before: Kept | None) -> bool:
        """Tries once to move the mark from `before` to a checkpoint. Returns whether the mark covers it now."""
        if not self._replicate(log, head, shown):
            return False
        if self._coordination.swap(MARK_KEY, shown, before):
            return True
        # A node far from the database would lose every further race to one that is near it.
        winner = self._coordination.get(MARK_KEY)
        if winner is None:
            return False
        try:
            check_consistency(log, self._key, shown, winner.value)
        except LedgerInconsistent:  # The winner's checkpoint is older, or a failover has replaced this one.
            return False
        return True

    def _replicate(self, log: LogView, head: Checkpoint, shown: bytes) -> bool:
        """Waits until the standby holds a checkpoint; False if a failover has replaced that checkpoint.

        The primary alone shows a commit whose wait for the standby was cancelled, or cut off by a restart. A later
        commit that the standby confirms covers all earlier ones.
        """
        self._await_standby()
        return log.checkpoint(head.size) == shown

    def _await_standby(self) -> None:
        with self._database.writing() as connection:
            connection.execute("UPDATE published SET size = size")

    def _published(self) -> int:
        with self._database.reading() as connection:
            return published(connection)

    def _publish(self, size: int) -> None:
        if self._published() < size:
            with self._database.writing() as connection:
                connection.execute("UPDATE published SET size = ? WHERE size < ?", (size, size))
