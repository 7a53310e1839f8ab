"""Records how many entries of a log a release has found readable.

A record names the log's root at that size. So it counts for no other history, such as the one after a restore.
"""

from __future__ import annotations

from typing import Final

from zkp_nb.formats.receipt import VERSION
from zkp_nb.ledger import tree
from zkp_nb.ledger.store import LogStore, LogWriter
from zkp_nb.util.version import package_version

# Outside the versioned schema, so that a node of an earlier release still starts during an upgrade.
_SCHEMA: Final = """
    CREATE TABLE IF NOT EXISTS checked_sizes (reader TEXT PRIMARY KEY, size INTEGER NOT NULL, root BLOB NOT NULL)
"""


def create_checked_sizes(writer: LogWriter) -> None:
    """Creates the table, if it is missing."""
    writer.connection.execute(_SCHEMA)


def _reader_name() -> str:
    """Builds between two releases share a version number, but may differ in their formats."""
    return f"{package_version()}, format {VERSION}"


def recorded_size(log: LogStore) -> int:
    """Returns the number of entries that this release need not parse again."""
    with log.reading() as reader:
        query = "SELECT size, root FROM checked_sizes WHERE reader = ?"
        record = reader.connection.execute(query, (_reader_name(),)).fetchone()
        if record is None:
            return 0
        size, root = record
        is_this_history = size <= reader.size() and tree.root(size, reader.hashes) == root
        return size if is_this_history else 0


def record_checked_size(log: LogStore, size: int) -> None:
    """Records that this release can read so many entries from the start of the log."""
    with log.writing() as writer:
        writer.connection.execute(
            "INSERT INTO checked_sizes VALUES (?, ?, ?)"
            " ON CONFLICT (reader) DO UPDATE SET size = excluded.size, root = excluded.root",
            (_reader_name(), size, tree.root(size, writer.hashes)),
        )
