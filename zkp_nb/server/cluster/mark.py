"""The high-water mark: the newest checkpoint that anybody may have seen, kept in etcd, separately from the
log.

An entry is first committed on two machines, then the mark is raised to the new checkpoint, then PostgreSQL
records that size as published, and only then is the entry served. So a database that loses its newest
entries, in a failover or a restore, cannot fork the log: either the lost entries were never served, or the
mark shows that they were and nothing more is signed. Readers query only the database, so all nodes serve the
same log, with or without etcd.
"""

from __future__ import annotations

from typing import Final

from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.note import Checkpoint, VerifierKey
from zkp_nb.server.cluster.coordination import Coordination
from zkp_nb.storage.sql import Connection, Database, Schema
from zkp_nb.verification.known import LogView, check_consistency

_KEY: Final = "checkpoint"

SCHEMA: Final = Schema(
    label="mark of what is published",
    application_id=0x7A6B706D,  # "zkpm"
    version=1,
    script="CREATE TABLE published (size INTEGER NOT NULL); INSERT INTO published VALUES (0)",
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
        database: with the tables of `SCHEMA`, beside those of the log.
    """

    def __init__(self, coordination: Coordination, key: VerifierKey, database: Database) -> None:
        self._coordination = coordination
        self._key = key
        self._database = database

    def observe(self, log: LogView) -> Checkpoint:
        """Raise the mark to the log's newest checkpoint, which must continue what it says.

        A fenced log may fall short of it: its database refuses entries, and serves what it had published.

        Raises:
            LedgerInconsistent: it does not; both signed checkpoints are the evidence.
            LedgerError: etcd or the log do not answer.
        """
        while True:
            before = self._coordination.get(_KEY)
            # Asked for after the mark, so that the log is never older than it unless it has lost entries.
            shown = log.checkpoint()
            head = Checkpoint.open(shown, self._key)
            if before is None and self.is_fenced():
                self._publish(head.size)
                return head
            if before is not None:
                try:
                    check_consistency(log, self._key, before.value, shown)
                except LedgerInconsistent:
                    if self.is_fenced():
                        return head
                    raise
            if (before is not None and before.value == shown) or (
                self._replicate(log, head, shown) and self._coordination.swap(_KEY, shown, before)
            ):
                self._publish(head.size)
                return head

    def close(self) -> None:
        """Nothing: the mark outlives every node."""

    def is_fenced(self) -> bool:
        """Whether the log may lack entries (`zkp_nb.server.backups.database`): a mark would vouch for it."""
        with self._database.reading() as connection:
            return connection.execute("SELECT to_regclass('public.restore_fence')").fetchone()[0] is not None

    def _replicate(self, log: LogView, head: Checkpoint, shown: bytes) -> bool:
        """Waits until the standby holds a checkpoint; False if a failover has replaced that checkpoint.

        The primary alone shows a commit whose wait for the standby was cancelled, or cut off by a restart. A later
        commit that the standby confirms covers all earlier ones.
        """
        with self._database.writing() as connection:
            connection.execute("UPDATE published SET size = size")
        return log.checkpoint(head.size) == shown

    def _publish(self, size: int) -> None:
        with self._database.reading() as connection:
            known = published(connection)
        if known < size:
            with self._database.writing() as connection:
                connection.execute("UPDATE published SET size = ? WHERE size < ?", (size, size))
