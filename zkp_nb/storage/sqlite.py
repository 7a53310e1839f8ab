"""SQLite for the vault and the ledger: private files, durable commits, several processes, and readable
errors.

One place opens connections and one place translates `sqlite3` errors. A commit that returned is on
disk; a process killed at any moment leaves the last commit intact.

Files on a local disk use a write-ahead log (WAL). Its index is shared memory, so it corrupts a file that two machines
open over a network file system, and SQLite does not notice (sqlite.org/wal.html). There the rollback journal is used,
which needs only file locks. A file keeps the rollback journal once it has it: the machine that exports the folder sees
a local disk.
"""

from __future__ import annotations

import os
import random
import sqlite3
import sys
import time
import weakref
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, closing, contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from zkp_nb.storage.sql import Schema
from zkp_nb.storage.usage import timed
from zkp_nb.util.filesystems import is_local

BUSY_TIMEOUT: Final = 30.0
"""Seconds to wait for another process that is writing to the same file."""

JOURNAL_VARIABLE: Final = "ZKP_NB_SQLITE_JOURNAL"
"""Environment variable that overrides the choice of the journal: `wal` or `rollback`."""

_PRAGMAS: Final = (
    "PRAGMA synchronous = EXTRA",  # FULL with a WAL; also flushes the deletion of a rollback journal
    "PRAGMA secure_delete = ON",
    "PRAGMA trusted_schema = OFF",
    "PRAGMA cell_size_check = ON",
    # macOS: fsync alone does not reach the medium there
    *(("PRAGMA fullfsync = ON", "PRAGMA checkpoint_fullfsync = ON") if sys.platform == "darwin" else ()),
)


def _close_own(connections: list[tuple[int, sqlite3.Connection]]) -> None:
    """Closes the connections that this process has opened, and not those that it inherited."""
    for owner, connection in connections:
        if owner == os.getpid():
            connection.close()


@dataclass
class Database:
    """One SQLite file. Safe to use from several threads and processes, also across a fork.

    Attributes:
        path: the file; it and its folder are made on first use, readable by the owner alone.
        schema: its kind.
        busy_timeout: seconds to wait for other writers.
    """

    path: Path
    schema: Schema
    busy_timeout: float = BUSY_TIMEOUT
    _idle: list[tuple[int, sqlite3.Connection]] = field(default_factory=list, init=False, repr=False)
    _inherited: list[sqlite3.Connection] = field(default_factory=list, init=False, repr=False)
    _opened: tuple[int, int] | None = field(default=None, init=False, repr=False)
    """Device and number of the file that was opened first."""

    def __post_init__(self) -> None:
        # From Python 3.13 on, a connection that is collected while open gives a warning.
        weakref.finalize(self, _close_own, self._idle)

    @property
    def place(self) -> str:
        """The file, as text."""
        return str(self.path)

    @contextmanager
    def reading(self) -> Iterator[sqlite3.Connection]:
        """A snapshot: everything read inside is of one moment."""
        with self._transaction("BEGIN", "read") as connection:
            yield connection

    @contextmanager
    def writing(self) -> Iterator[sqlite3.Connection]:
        """The only writer: commits at the end, durably; any exception inside undoes all of it."""
        with self._transaction("BEGIN IMMEDIATE", "written") as connection:
            yield connection

    def noting(self) -> AbstractContextManager[sqlite3.Connection]:
        """The same: SQLite has one writer at a time."""
        return self.writing()

    def connect(self) -> None:
        """Make or open the file now, so that its errors come now."""
        with self._translated("opened"), self._borrowed():
            pass

    def check(self) -> bool:
        """SQLite's integrity check over all pages and indices."""
        with self.reading() as connection:
            (verdict,) = connection.execute("PRAGMA integrity_check(1)").fetchone()
        return bool(verdict == "ok")

    def erase_log(self) -> None:
        """Move the write-ahead log into the file and empty it, so that deleted content is gone from both.

        Waits for those who read an older state. Raises the schema's error where they do not finish.
        """
        with self._translated("written"), self._borrowed() as connection:
            (busy, *_) = connection.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()
        if busy:
            raise self.schema.error(
                f"What was deleted from the {self.schema.label} {self.path} may still be on the disk.",
                why="Another process is reading the file.",
                todo="Close the other notebooks of this project, then delete it again.",
            )

    def close(self) -> None:
        """Close the idle connections of this process; the object may be used again."""
        while (connection := self._take_idle()) is not None:
            connection.close()

    @contextmanager
    def _transaction(self, begin: str, doing: str) -> Iterator[sqlite3.Connection]:
        with (
            timed(self.schema.label, doing == "written"),
            self._translated(doing),
            self._borrowed() as connection,
            _atomic(connection, begin),
        ):
            yield connection

    @contextmanager
    def _borrowed(self) -> Iterator[sqlite3.Connection]:
        self._check_place()
        connection = self._take_idle() or self._new_connection()
        try:
            yield connection
        finally:
            if connection.in_transaction:  # its rollback failed too: nobody may use it again
                connection.close()
            else:
                self._idle.append((os.getpid(), connection))

    def _check_place(self) -> None:
        """What is written to a file that was deleted is lost with this process, and a new file lacks what was there."""
        if self._opened not in (None, _identity(self.path)):
            raise self.schema.error(
                f"The {self.schema.label} {self.path} is not there any more.",
                why="It was deleted or moved while it was open.",
                todo="Put it back, or start this notebook or program again to begin a new one.",
            )

    def _take_idle(self) -> sqlite3.Connection | None:
        # A connection must not cross a fork (sqlite.org/howtocorrupt.html, section 2.6). An inherited one is
        # kept, unused and open: closing it here could touch the parent's log.
        while self._idle:
            try:
                owner, connection = self._idle.pop()
            except IndexError:  # another thread took the last one
                break
            if owner == os.getpid():
                return connection
            self._inherited.append(connection)
        return None

    def _new_connection(self) -> sqlite3.Connection:
        make_private_file(self.path)
        journal = self._journal()
        if journal == "rollback" and self._opened is None:
            self._retrying(self._leave_wal)
        connection = sqlite3.connect(
            self.path, timeout=self.busy_timeout, isolation_level=None, check_same_thread=False
        )
        try:
            self._prepare(connection, journal)
        except BaseException:
            connection.close()
            raise
        self._opened = _identity(self.path)
        return connection

    def _prepare(self, connection: sqlite3.Connection, journal: str) -> None:
        for pragma in _PRAGMAS:
            connection.execute(pragma)
        with _atomic(connection, "BEGIN"):
            version = self._version(connection)
        if journal == "wal" or (journal == "keep" and version == 0):
            # Where SQLite cannot have a WAL, the file keeps its rollback journal.
            self._retrying(lambda: connection.execute("PRAGMA journal_mode = WAL").fetchone())
        if version == self.schema.version:
            return
        with _atomic(connection, "BEGIN IMMEDIATE"):
            # Asked again, as another process may have been first.
            for statement in self.schema.since(self._version(connection)):
                connection.execute(statement)
            connection.execute(f"PRAGMA application_id = {self.schema.application_id}")
            connection.execute(f"PRAGMA user_version = {self.schema.version}")

    def _version(self, connection: sqlite3.Connection) -> int:
        """Version of our schema in the file, 0 where that is empty; to be asked in a transaction."""
        (kind,) = connection.execute("PRAGMA application_id").fetchone()
        (version,) = connection.execute("PRAGMA user_version").fetchone()
        (tables,) = connection.execute("SELECT count(*) FROM sqlite_schema").fetchone()
        if not tables and not kind:
            return 0
        schema = self.schema
        if kind != schema.application_id:
            raise schema.error(
                f"The file {self.path} is not a {schema.label} of this package.",
                todo="Name another file, or move this one away.",
            )
        if version > schema.version:
            raise schema.error(
                f"The {schema.label} {self.path} was written by a newer version of this package.",
                todo="Upgrade zkp-nb, then try again.",
            )
        return int(version)

    def _journal(self) -> str:
        """`wal`, `rollback`, or `keep`: a WAL for a new file, and no change to an existing one."""
        chosen = os.environ.get(JOURNAL_VARIABLE, "").lower()
        if chosen not in ("", "wal", "rollback"):
            raise self.schema.error(
                f"The environment variable {JOURNAL_VARIABLE} cannot be used.",
                todo="Set it to wal or rollback, or remove it.",
            )
        return chosen or ("keep" if is_local(self.path) else "rollback")

    def _leave_wal(self) -> None:
        """Move the commits of a WAL, if there is one, into the file, and switch to the rollback journal."""
        # In exclusive mode SQLite reads a WAL without shared memory. It keeps every lock until the connection closes,
        # so it must not wait: two such connections would wait for each other.
        with closing(sqlite3.connect(self.path, timeout=0, isolation_level=None)) as connection:
            for pragma in ("PRAGMA locking_mode = EXCLUSIVE", *_PRAGMAS):
                connection.execute(pragma)
            self._version(connection)  # Another program's file is left as it is.
            connection.execute("PRAGMA journal_mode = DELETE").fetchone()

    def _retrying(self, switch: Callable[[], object]) -> None:
        """SQLite does not wait for other processes when it switches the journal."""
        deadline = time.monotonic() + self.busy_timeout
        while True:
            try:
                switch()
                return
            except sqlite3.OperationalError as error:
                if error.sqlite_errorcode & 0xFF != sqlite3.SQLITE_BUSY or time.monotonic() > deadline:
                    raise
                time.sleep(random.SystemRandom().uniform(0.005, 0.05))

    @contextmanager
    def _translated(self, doing: str) -> Iterator[None]:
        try:
            yield
        except sqlite3.Error as error:
            why, todo = _sentences(error)
            what = f"The {self.schema.label} {self.path} cannot be {doing}."
            raise self.schema.error(what, why=why, todo=todo) from None
        except OSError as error:
            what = f"The {self.schema.label} {self.path} cannot be {doing}."
            why = f"The system says: {error.strerror or 'input or output failed'}."
            raise self.schema.error(what, why=why) from None


@contextmanager
def _atomic(connection: sqlite3.Connection, begin: str) -> Iterator[None]:
    connection.execute(begin)
    try:
        yield
        connection.execute("COMMIT")
    finally:
        if connection.in_transaction:
            connection.execute("ROLLBACK")


def _identity(path: Path) -> tuple[int, int] | None:
    """Device and number of a file; None where there is none."""
    try:
        found = path.stat()
    except FileNotFoundError:
        return None
    return found.st_dev, found.st_ino


def make_private_folder(folder: Path) -> None:
    """Make a folder for secrets, or an existing one into such: for the owner alone, and git is told to leave it.

    Raises:
        OSError: the system refuses.
    """
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    folder.chmod(0o700)
    ignored = folder / ".gitignore"
    if not ignored.exists() or not ignored.stat().st_size:  # the disk may have been full
        ignored.write_text("*\n", encoding="utf-8")


def make_private_file(path: Path) -> None:
    """Make an empty file, and its folder, that only the owner can read; existing ones stay as they are.

    Raises:
        OSError: the system refuses.
    """
    if not path.parent.exists():
        make_private_folder(path.parent)
    # Exclusive, because closing a descriptor of a file that SQLite has open here would drop its locks.
    with suppress(FileExistsError):
        os.close(os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o600))


def _sentences(error: sqlite3.Error) -> tuple[str, str]:
    """Why, and what to do, for an SQLite error; primary result codes, sqlite.org/rescode.html."""
    code = getattr(error, "sqlite_errorcode", sqlite3.SQLITE_ERROR) & 0xFF
    if code in (sqlite3.SQLITE_BUSY, sqlite3.SQLITE_LOCKED):
        return (
            "Another process holds it locked.",
            "Wait for the other notebook or command, or close it, then try again.",
        )
    if code == sqlite3.SQLITE_FULL:
        return "The disk is full; nothing of this change was written.", "Free some space, then try again."
    if getattr(error, "sqlite_errorcode", None) in (sqlite3.SQLITE_IOERR_LOCK, sqlite3.SQLITE_IOERR_RDLOCK):
        return (
            "The file system does not support file locks.",
            "Mount it with locking enabled, or use a folder on a local disk.",
        )
    if code == sqlite3.SQLITE_IOERR:
        return (
            "Reading or writing the disk failed; nothing of this change was written.",
            "Check free space and the health of the disk, then try again.",
        )
    if code in (sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB):
        return "The file is damaged.", "Restore it from a backup; what was read from it cannot be relied on."
    if code in (sqlite3.SQLITE_READONLY, sqlite3.SQLITE_PERM, sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_AUTH):
        return "This user may not write the file or its folder.", "Check the permissions of the folder."
    if code == sqlite3.SQLITE_ERROR:
        return "Its tables are not as this package makes them, so it is damaged.", "Restore it from a backup."
    return f"SQLite reports {getattr(error, 'sqlite_errorname', 'an error')}.", ""
