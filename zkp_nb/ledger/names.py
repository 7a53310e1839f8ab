"""Finds the tables of a log by their name, or by the beginning of their id.

The index of names follows the log instead of being written with it. So it also covers what an earlier release has
logged, before an upgrade or during one.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Final

from zkp_nb.errors import LedgerError
from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.leaves import parse_leaf
from zkp_nb.formats.records import DatasetEntry
from zkp_nb.ledger.store import LogReader, LogStore, LogWriter, StoredLeaf
from zkp_nb.verification.auditing.versions import split_version

ID_PREFIX: Final = re.compile("[0-9a-f]{16,64}")
"""A table that matches fewer digits can be forged."""

_BATCH: Final = 256

# Outside the versioned schema, so that a node of an earlier release still starts during an upgrade.
_SCHEMA: Final = (
    "CREATE TABLE IF NOT EXISTS table_names (name TEXT NOT NULL, idx INTEGER NOT NULL, PRIMARY KEY (name, idx))",
    "CREATE TABLE IF NOT EXISTS table_names_end (size INTEGER NOT NULL)",
)


def create_name_index(writer: LogWriter) -> None:
    """Creates the tables of the index, if they are missing."""
    for statement in _SCHEMA:
        writer.connection.execute(statement)


def index_next_names(log: LogStore) -> bool:
    """Adds one batch of entries to the index, and returns False if too few have been logged since the last."""
    with log.reading() as reader:
        start = _indexed_size(reader)
        if reader.size() < start + _BATCH:
            return False
        rows = [*_names_in(reader.leaves(start, _BATCH))]
    with log.writing() as writer:
        connection = writer.connection
        if _indexed_size(writer) == start:  # Another node may have been first.
            connection.executemany("INSERT INTO table_names VALUES (?, ?)", rows)
            connection.execute("DELETE FROM table_names_end")
            connection.execute("INSERT INTO table_names_end VALUES (?)", (start + _BATCH,))
    return True


def entries_named(reader: LogReader, name: str, limit: int) -> list[int]:
    """Returns the indices of the newest tables with a name or an id prefix, the newest first.

    A name also matches its numbered forms, such as `sales, version 2`.
    """
    connection, key = reader.connection, _key_of(name)
    query = "SELECT idx FROM table_names WHERE name = ? ORDER BY idx DESC LIMIT ?"
    indices = {index for (index,) in connection.execute(query, (key, limit)).fetchall()}
    start = _indexed_size(reader)
    while leaves := reader.leaves(start, _BATCH):
        indices.update(index for other, index in _names_in(leaves) if other == key)
        start = leaves[-1].index + 1
    if ID_PREFIX.fullmatch(name):
        query = "SELECT idx FROM mentions WHERE dataset BETWEEN ? AND ? AND role = 'dataset' LIMIT ?"
        ends = name.ljust(64, "0"), name.ljust(64, "f")
        indices.update(index for (index,) in connection.execute(query, (*ends, limit)).fetchall())
    size = reader.size()
    return sorted((index for index in indices if index < size), reverse=True)[:limit]


def _indexed_size(reader: LogReader) -> int:
    row = reader.connection.execute("SELECT size FROM table_names_end").fetchone()
    return int(row[0]) if row else 0


def _names_in(leaves: Iterable[StoredLeaf]) -> Iterator[tuple[str, int]]:
    for stored in leaves:
        if stored.leaf.startswith(b'{"kind":"dataset'):  # Parsing a proof would take far longer.
            with suppress(LedgerError):  # A check of the log reports it.
                entry = parse_leaf(stored.leaf, stored.record)
                if isinstance(entry, DatasetEntry) and not entry.record.made_for_a_proof:
                    yield _key_of(entry.record.name), stored.index


def _key_of(name: str) -> str:
    """A hash, since PostgreSQL limits the length and the characters of an indexed text."""
    return sha256_hex(split_version(name)[0].encode(errors="surrogatepass"))[:32]
