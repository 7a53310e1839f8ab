"""`LogReader` and `LogWriter` over one transaction of any SQL database."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import Any, Final

from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.merkle import EMPTY_ROOT
from zkp_nb.formats.note import Checkpoint, Signer
from zkp_nb.ledger.store import StoredLeaf
from zkp_nb.ledger.tree import stored_count
from zkp_nb.storage.sql import Connection, Schema

SCHEMA: Final = Schema(
    label="ledger",
    application_id=0x7A6B706C,  # "zkpl"
    version=1,
    script="""
        CREATE TABLE identity (vkey TEXT NOT NULL);
        CREATE TABLE leaves (
            idx INTEGER PRIMARY KEY,
            leaf_hash BLOB NOT NULL UNIQUE,
            leaf BLOB NOT NULL,
            logged_at TEXT NOT NULL
        );
        CREATE TABLE records (idx INTEGER PRIMARY KEY, record BLOB NOT NULL);
        CREATE TABLE mentions (
            dataset TEXT NOT NULL,
            idx INTEGER NOT NULL,
            role TEXT NOT NULL,
            PRIMARY KEY (dataset, idx, role)
        ) WITHOUT ROWID;
        CREATE INDEX mentions_by_entry ON mentions (idx);
        CREATE TABLE hashes (position INTEGER PRIMARY KEY, hash BLOB NOT NULL);
        CREATE TABLE checkpoints (size INTEGER PRIMARY KEY, note BLOB NOT NULL);
    """,
    error=LedgerError,
)


def begin_log(connection: Connection, signer: Signer) -> None:
    """Make the empty tables the log of this key, with a signed checkpoint of no entries."""
    connection.execute("INSERT INTO identity VALUES (?)", (str(signer.key),))
    note = signer.sign(Checkpoint(signer.name, 0, EMPTY_ROOT).text())
    connection.execute("INSERT INTO checkpoints VALUES (0, ?)", (note,))


_IS_FACT: Final = """
    fact.role = 'inputs' AND fact.idx < ?
    AND NOT EXISTS (SELECT 1 FROM mentions AS made WHERE made.idx = fact.idx AND made.role = 'outputs')
"""


class LogRows:
    """Reader and writer over one open transaction.

    Args:
        connection: the transaction.
        place: where the tables are, for error messages.
        end: read the log as it was at this size; None for all of it.
    """

    def __init__(self, connection: Connection, place: str, end: int | None = None) -> None:
        self._connection = connection
        self._place = place
        self._end = _NO_END if end is None else end

    @property
    def connection(self) -> Connection:
        return self._connection

    def size(self) -> int:
        return self._one("SELECT coalesce(max(idx) + 1, 0) FROM leaves WHERE idx < ?", self._end)

    def index_of(self, leaf_hash: bytes) -> int | None:
        row = self._connection.execute(
            "SELECT idx FROM leaves WHERE leaf_hash = ? AND idx < ?", (leaf_hash, self._end)
        ).fetchone()
        return None if row is None else int(row[0])

    def indices_of(self, leaf_hashes: Sequence[bytes]) -> dict[bytes, int]:
        found = self._among("SELECT leaf_hash, idx FROM leaves WHERE leaf_hash", leaf_hashes)
        return {digest: index for digest, index in found if index < self._end}

    def submitters(self, indices: Sequence[int]) -> dict[int, str]:
        return dict(self._among("SELECT idx, subject FROM submitters WHERE idx", indices))

    def submitter_names(self, indices: Sequence[int]) -> dict[int, str]:
        named = "submitters LEFT JOIN submitter_names USING (subject)"
        query = f"SELECT idx, coalesce(name, subject) FROM {named} WHERE idx"
        return dict(self._among(query, indices))

    def leaves(self, start: int, limit: int) -> list[StoredLeaf]:
        rows = self._connection.execute(
            "SELECT idx, leaf_hash, leaf, record, logged_at FROM leaves LEFT JOIN records USING (idx)"
            " WHERE idx >= ? AND idx < ? ORDER BY idx LIMIT ?",
            (start, self._end, limit),
        )
        return [self._leaf(*row) for row in rows]

    def naming(self, dataset: str, roles: Collection[str]) -> list[int]:
        rows = self._connection.execute(
            "SELECT idx, role FROM mentions WHERE dataset = ? AND idx < ?", (dataset, self._end)
        )
        return sorted({index for index, role in rows if not roles or role in roles})

    def mentions(self, index: int) -> set[tuple[str, str]]:
        return set(self._connection.execute("SELECT dataset, role FROM mentions WHERE idx = ?", (index,)))

    def facts(self, dataset: str) -> list[int]:
        query = f"SELECT fact.idx FROM mentions AS fact WHERE fact.dataset = ? AND {_IS_FACT}"
        return [index for (index,) in self._connection.execute(query, (dataset, self._end))]

    def children_with_facts(self, dataset: str) -> dict[str, set[str]]:
        query = f"""
            SELECT DISTINCT child.dataset, used.dataset FROM mentions AS parent
            JOIN mentions AS child ON child.idx = parent.idx AND child.role = 'outputs'
            JOIN mentions AS fact ON fact.dataset = child.dataset
            JOIN mentions AS used ON used.idx = parent.idx AND used.role = 'inputs'
            WHERE parent.dataset = ? AND parent.role = 'inputs' AND {_IS_FACT}
        """
        inputs: dict[str, set[str]] = {}
        for child, used in self._connection.execute(query, (dataset, self._end)):
            inputs.setdefault(child, set()).add(used)
        return inputs

    def hashes(self, positions: Sequence[int]) -> list[bytes]:
        marks = ",".join("?" * len(positions))
        query = f"SELECT position, hash FROM hashes WHERE position IN ({marks})"
        found = dict(self._connection.execute(query, positions).fetchall()) if positions else {}
        hashes = [found.get(position) for position in positions]
        if not all(isinstance(digest, bytes) for digest in hashes):
            raise damaged(self._place)
        return hashes  # type: ignore[return-value]  # checked in the line above

    def hash_count(self) -> int:
        return self._one("SELECT count(*) FROM hashes WHERE position < ?", stored_count(self._end))

    def checkpoint(self, size: int | None = None) -> bytes | None:
        row = self._connection.execute(
            "SELECT note FROM checkpoints WHERE size = coalesce(?, size) AND size <= ? ORDER BY size DESC LIMIT 1",
            (size, self._end),
        ).fetchone()
        return None if row is None else self._note(row[0])

    def checkpoints(self) -> Iterator[tuple[int, bytes]]:
        rows = self._connection.execute(
            "SELECT size, note FROM checkpoints WHERE size <= ? ORDER BY size", (self._end,)
        )
        for size, note in rows:
            yield size, self._note(note)

    def add(self, leaf: StoredLeaf, mentions: Collection[tuple[str, str]]) -> None:
        execute = self._connection.execute
        row = (leaf.index, leaf.leaf_hash, leaf.leaf, leaf.logged_at)
        execute("INSERT INTO leaves VALUES (?, ?, ?, ?)", row)
        if leaf.record is not None:
            execute("INSERT INTO records VALUES (?, ?)", (leaf.index, leaf.record))
        for dataset, role in mentions:
            execute("INSERT INTO mentions VALUES (?, ?, ?)", (dataset, leaf.index, role))

    def prepare_submitters(self) -> bool:
        # Outside the versioned schema: older releases ignore the table, so they can run beside this one.
        execute = self._connection.execute
        execute("CREATE TABLE IF NOT EXISTS submitters (idx INTEGER PRIMARY KEY, subject TEXT NOT NULL)")
        execute("CREATE TABLE IF NOT EXISTS submitter_names (subject TEXT PRIMARY KEY, name TEXT NOT NULL)")
        return execute("SELECT 1 FROM submitters LIMIT 1").fetchone() is not None

    def add_submitters(self, submitters: Sequence[tuple[int, str]]) -> None:
        if submitters:
            self._connection.executemany(
                "INSERT INTO submitters VALUES (?, ?) ON CONFLICT DO NOTHING", submitters
            )

    def name_submitter(self, subject: str, name: str) -> None:
        self._connection.execute(
            "INSERT INTO submitter_names VALUES (?, ?) ON CONFLICT (subject) DO UPDATE SET name = excluded.name",
            (subject, name),
        )

    def add_hashes(self, start: int, hashes: Sequence[bytes]) -> None:
        self._connection.executemany("INSERT INTO hashes VALUES (?, ?)", enumerate(hashes, start))

    def seal(self, size: int, note: bytes) -> None:
        self._connection.execute("INSERT INTO checkpoints VALUES (?, ?)", (size, note))

    def _among(self, query: str, values: Sequence[object]) -> Iterator[Any]:
        """The rows of a query that ends with a column, where that column has one of these values."""
        for start in range(0, len(values), _MAX_PARAMETERS):
            part = values[start : start + _MAX_PARAMETERS]
            yield from self._connection.execute(f"{query} IN ({','.join('?' * len(part))})", part).fetchall()

    def _one(self, query: str, *parameters: int) -> int:
        return int(self._connection.execute(query, parameters).fetchone()[0])

    def _leaf(self, index: int, leaf_hash: object, leaf: object, record: object, at: object) -> StoredLeaf:
        blobs = isinstance(leaf_hash, bytes) and isinstance(leaf, bytes)
        if not (blobs and isinstance(record, bytes | None) and isinstance(at, str)):
            raise damaged(self._place)
        return StoredLeaf(index, leaf_hash, leaf, record, at)  # type: ignore[arg-type]  # checked above

    def _note(self, note: object) -> bytes:
        if not isinstance(note, bytes):
            raise damaged(self._place)
        return note


_MAX_PARAMETERS: Final = 500

_NO_END: Final = 2**53
"""More entries than any log has."""


def damaged(place: str) -> LedgerInconsistent:
    """The error for tables that do not hold what this package wrote."""
    return LedgerInconsistent(
        f"The ledger {place} is damaged.",
        why="Its tables do not hold what this package wrote.",
        todo="Restore it from a backup; what was read from it cannot be relied on.",
    )
