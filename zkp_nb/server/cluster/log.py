"""The log of a cluster: `LogStore` in PostgreSQL, its signing key in a file that every node has."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from zkp_nb.errors import LedgerError
from zkp_nb.formats.note import Signer, VerifierKey
from zkp_nb.ledger.rows import LogRows, begin_log, damaged
from zkp_nb.ledger.store import LogReader, LogWriter
from zkp_nb.storage.sql import Connection, Database


class ClusterStore:
    """A log that several nodes write, one at a time.

    Args:
        database: its tables.
        signer: the key of the log.
        published: how much of the log readers may see; None for a store whose owner publishes it.
    """

    def __init__(
        self, database: Database, signer: Signer, published: Callable[[Connection], int] | None = None
    ) -> None:
        self._database = database
        self._signer = signer
        self._published = published

    @property
    def key(self) -> VerifierKey:
        """Public key of the log."""
        return self._signer.key

    def signer(self) -> Signer:
        """The private key."""
        return self._signer

    @contextmanager
    def reading(self) -> Iterator[LogReader]:
        """A snapshot of the log, up to what was published."""
        with self._database.reading() as connection:
            end = None if self._published is None else self._published(connection)
            yield LogRows(connection, self._database.place, end)

    @contextmanager
    def writing(self) -> Iterator[LogWriter]:
        """The exclusive writer; durable on two machines when left."""
        with self._database.writing() as connection:
            yield LogRows(connection, self._database.place)

    def check_storage(self) -> None:
        """The database's own check."""
        if not self._database.check():
            raise damaged(self._database.place)

    def close(self) -> None:
        """Nothing: the connections belong to the node."""
        self._database.close()

    def begin(self) -> None:
        """Begin the log where no node has; the first one that starts makes its key the log's.

        Raises:
            LedgerError: the database does not answer, or holds the log of another key.
        """
        signer = self._signer
        with self._database.writing() as connection:
            row = connection.execute("SELECT vkey FROM identity").fetchone()
            if row is None:
                begin_log(connection, signer)
        if row is not None and row[0] != str(signer.key):
            raise LedgerError(
                "The log in PostgreSQL has another signing key than this node.",
                why=f"It is the log {VerifierKey.parse(row[0]).name}, and this node has the key of {signer.name}.",
                todo="Give each node of the cluster the same file as [cluster] signing_key.",
            )
