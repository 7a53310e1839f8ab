"""A lock between processes. It is SQLite's, which works on every system and ends with its holder."""

from __future__ import annotations

import errno
import sqlite3
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path


@contextmanager
def file_lock(path: Path) -> Iterator[None]:
    """Waits until no other process or thread holds the lock of `path`, an empty hidden file beside it.

    Raises:
        OSError: the lock cannot be created.
    """
    path.parent.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        try:
            # Short waits, since SQLite does not notice Ctrl-C. A finalizer may release the lock in any thread.
            connection = sqlite3.connect(_lock_path(path), timeout=0.2, check_same_thread=False)
            stack.enter_context(closing(connection))
            while not _acquire(connection):
                pass
        except sqlite3.Error as error:
            raise OSError(errno.ENOLCK, f"No lock file can be written in {path.parent}") from error
        yield


def is_locked(path: Path) -> bool:
    """Whether a process or thread holds the lock of `path`. A lock that cannot be opened counts as held."""
    try:
        with closing(sqlite3.connect(_lock_path(path), timeout=0)) as connection:
            return not _acquire(connection)
    except sqlite3.Error:
        return True


def _lock_path(path: Path) -> Path:
    return path.with_name(f".{path.name}.lock")


def _acquire(connection: sqlite3.Connection) -> bool:
    try:
        connection.executescript("PRAGMA journal_mode = OFF; BEGIN IMMEDIATE")
    except sqlite3.OperationalError as error:
        if error.sqlite_errorcode & 0xFF != sqlite3.SQLITE_BUSY:
            raise
    return connection.in_transaction
