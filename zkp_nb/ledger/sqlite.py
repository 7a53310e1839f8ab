"""The embedded store: a log in one SQLite file, its signing key in a file beside it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from zkp_nb.formats.note import Signer, VerifierKey
from zkp_nb.ledger.identity import create_signer, load_signer
from zkp_nb.ledger.rows import SCHEMA, LogRows, begin_log, damaged
from zkp_nb.ledger.store import LogReader, LogWriter
from zkp_nb.storage.sqlite import BUSY_TIMEOUT, Database


class SqliteStore:
    """A `LogStore` in a SQLite file; created, with a new key, if it does not exist.

    Args:
        path: the file. Its key lies beside it, in a file of its own: the log can be copied without it.
        busy_timeout: seconds to wait for other writers.

    Raises:
        LedgerError: the file cannot be made or opened, is damaged, or is something else.
    """

    def __init__(self, path: Path, *, busy_timeout: float = BUSY_TIMEOUT) -> None:
        self.path = path
        self._database = Database(path, SCHEMA, busy_timeout)
        self._database.connect()
        self._key = self._read_key() or self._create_key()
        self._signer: Signer | None = None

    @property
    def key(self) -> VerifierKey:
        """Public key of the log."""
        return self._key

    def signer(self) -> Signer:
        """The private key, read on first use; `LedgerError` where its file is missing."""
        if self._signer is None:
            self._signer = load_signer(self.path, self._key)
        return self._signer

    @contextmanager
    def reading(self) -> Iterator[LogReader]:
        """A snapshot of the log."""
        with self._database.reading() as connection:
            yield LogRows(connection, str(self.path))

    @contextmanager
    def writing(self) -> Iterator[LogWriter]:
        """The exclusive writer (`BEGIN IMMEDIATE`); durable once the block exits."""
        with self._database.writing() as connection:
            yield LogRows(connection, str(self.path))

    def check_storage(self) -> None:
        """SQLite's integrity check over all pages and indices."""
        if not self._database.check():
            raise damaged(str(self.path))

    def close(self) -> None:
        """Close the file."""
        self._database.close()

    def _read_key(self) -> VerifierKey | None:
        with self._database.reading() as connection:
            rows = connection.execute("SELECT vkey FROM identity").fetchall()
        if not rows:
            return None
        (vkey,) = rows[0]
        if len(rows) > 1 or not isinstance(vkey, str):
            raise damaged(str(self.path))
        return VerifierKey.parse(vkey)

    def _create_key(self) -> VerifierKey:
        with self._database.writing() as connection:
            row = connection.execute("SELECT vkey FROM identity").fetchone()
            if row:  # another process was first
                return VerifierKey.parse(row[0])
            signer = create_signer(self.path)
            begin_log(connection, signer)
            return signer.key
