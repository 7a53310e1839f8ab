"""The register's tables: stored files, and an index of the agreements for its list.

They lie in the log's database, so they share its transactions, its replication and its backups.
"""

from __future__ import annotations

import unicodedata
from dataclasses import dataclass
from typing import Final, Literal, NamedTuple, TypeAlias

from zkp_nb.errors import LedgerInconsistent
from zkp_nb.formats.documents import sha256_hex
from zkp_nb.ledger.store import LogReader
from zkp_nb.verification.register.rules import AgreementState

Progress: TypeAlias = Literal["agreed", "handed over", "withdrawn", "superseded", "reported", "corrected"]

# Outside the versioned schema, so that a node of an earlier release still starts during an upgrade.
# Each combination of filters has an index, so that a page reads only its own rows.
_SCHEMA: Final = """
    CREATE TABLE IF NOT EXISTS register_files (digest TEXT PRIMARY KEY, content BLOB NOT NULL);
    CREATE TABLE IF NOT EXISTS register_flags (name TEXT PRIMARY KEY);
    CREATE TABLE IF NOT EXISTS register_periods (
        period TEXT PRIMARY KEY, agreements INTEGER NOT NULL, reported INTEGER NOT NULL
    );
    CREATE TABLE IF NOT EXISTS register_list (
        reference TEXT PRIMARY KEY, organisation TEXT NOT NULL, period TEXT NOT NULL, title TEXT NOT NULL,
        approver TEXT NOT NULL, progress TEXT NOT NULL, updated TEXT NOT NULL,
        reported INTEGER NOT NULL, sort_key BLOB NOT NULL
    );
    CREATE INDEX IF NOT EXISTS register_by_name ON register_list (sort_key);
    CREATE INDEX IF NOT EXISTS register_by_period ON register_list (period, sort_key);
    CREATE INDEX IF NOT EXISTS register_by_reported ON register_list (reported, sort_key);
    CREATE INDEX IF NOT EXISTS register_by_both ON register_list (period, reported, sort_key)
"""

_KEY_BYTES: Final = 720
"""The longest part of a sort key. PostgreSQL limits the rows of an index to 2,700 bytes."""


class Listed(NamedTuple):
    """A row of the list."""

    reference: str
    organisation: str
    period: str
    title: str
    approver: str
    progress: Progress
    updated: str


class PeriodCount(NamedTuple):
    """How many agreements a period has, and how many of them have a current result."""

    period: str
    agreements: int
    reported: int


@dataclass(frozen=True)
class Selection:
    """Which agreements to list.

    Attributes:
        organisation: the beginning of its name, in any case and with or without accents.
        after: the reference of the last agreement on the previous page.
    """

    organisation: str = ""
    period: str = ""
    reported: bool | None = None
    after: str = ""


def progress_of(state: AgreementState) -> Progress:
    """How far an agreement has come."""
    if state.result:
        return "corrected" if any(statement.reason for statement in state.handovers.values()) else "reported"
    if state.withdrawal:
        return "withdrawn"
    if state.successor:
        return "superseded"
    return "handed over" if len(state.handovers) == len(state.agreement.custodians) else "agreed"


class RegisterTables:
    """The tables, within a transaction of the log."""

    def __init__(self, transaction: LogReader) -> None:
        self._execute = transaction.connection.execute

    def create(self) -> None:
        """Creates the tables that are missing."""
        for statement in _SCHEMA.split(";"):
            self._execute(statement)

    def is_public(self) -> bool:
        """Whether anyone may read the register."""
        return self._execute("SELECT 1 FROM register_flags WHERE name = 'public'").fetchone() is not None

    def set_public(self, is_public: bool) -> None:
        """Opens or closes the register."""
        self._execute("DELETE FROM register_flags WHERE name = 'public'")
        if is_public:
            self._execute("INSERT INTO register_flags VALUES ('public')")

    def is_unpublished(self, reference: str, position: int) -> bool:
        """Whether a custodian took a result off the public pages."""
        flag = f"unpublished {reference} {position}"
        return self._execute("SELECT 1 FROM register_flags WHERE name = ?", (flag,)).fetchone() is not None

    def unpublish(self, reference: str, position: int) -> None:
        """Takes a result off the public pages."""
        flag = f"unpublished {reference} {position}"
        self._execute("INSERT INTO register_flags VALUES (?) ON CONFLICT DO NOTHING", (flag,))

    def add_file(self, content: bytes) -> None:
        """Stores a file under its SHA-256."""
        row = (sha256_hex(content), content)
        self._execute("INSERT INTO register_files VALUES (?, ?) ON CONFLICT DO NOTHING", row)

    def file(self, digest: str) -> bytes:
        """The file that an entry names. Raises `LedgerInconsistent` if it is missing or damaged."""
        row = self._execute("SELECT content FROM register_files WHERE digest = ?", (digest,)).fetchone()
        if row is None or sha256_hex(row[0]) != digest:
            raise LedgerInconsistent(
                f"The register's file {digest} is missing or damaged.",
                todo="Restore the ledger from a backup.",
            )
        return bytes(row[0])

    def update(self, state: AgreementState, title: str = "") -> None:
        """Brings the row of an agreement and the counts of its period up to date.

        Args:
            title: lists it under this title. Without one, an agreement that has no row gets none.
        """
        row = listed(state)._replace(title=title)
        before = self._execute("SELECT reported FROM register_list WHERE reference = ?", row[:1]).fetchone()
        if before is None and not title:
            return
        if before and state.successor:
            self._execute("DELETE FROM register_list WHERE reference = ?", row[:1])
            self._count(row.period, -1, -before[0])
            return
        reported = int(state.result is not None)
        self._execute(
            "INSERT INTO register_list VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (reference) DO UPDATE"
            " SET progress = excluded.progress, updated = excluded.updated, reported = excluded.reported",
            (*row, reported, _terms_key(row) + row.reference.encode()),
        )
        self._count(row.period, int(before is None), reported - (before[0] if before else 0))

    def _count(self, period: str, agreements: int, reported: int) -> None:
        self._execute(
            "INSERT INTO register_periods VALUES (?, ?, ?) ON CONFLICT (period) DO UPDATE"
            " SET agreements = register_periods.agreements + excluded.agreements,"
            " reported = register_periods.reported + excluded.reported",
            (period, agreements, reported),
        )
        self._execute("DELETE FROM register_periods WHERE period = ? AND agreements = 0", (period,))

    def periods(self, limit: int) -> list[PeriodCount]:
        """The last periods in the order of their names, the last one first."""
        rows = self._execute("SELECT * FROM register_periods ORDER BY period DESC LIMIT ?", (limit,))
        return [PeriodCount(*row) for row in rows]

    def select(self, selection: Selection, limit: int) -> list[Listed]:
        """Agreements in the order of their organisations and periods."""
        prefix = _fold(selection.organisation)
        query = "SELECT sort_key FROM register_list WHERE reference = ?"
        last = self._execute(query, (selection.after,)).fetchone()
        conditions: dict[str, object] = {
            "sort_key > ?": max(prefix, last[0]) if last else prefix,
            "sort_key < ?": prefix + b"\xff",
        }
        if selection.period:
            conditions["period = ?"] = selection.period
        if selection.reported is not None:
            conditions["reported = ?"] = int(selection.reported)
        return self._rows(conditions, limit)

    def with_same_terms(self, row: Listed, limit: int) -> list[Listed]:
        """The other agreements for the same organisation and period."""
        prefix = _terms_key(row)
        return self._rows(
            {"sort_key > ?": prefix, "sort_key < ?": prefix + b"\xff", "reference <> ?": row.reference}, limit
        )

    def _rows(self, conditions: dict[str, object], limit: int) -> list[Listed]:
        columns = ", ".join(Listed._fields)
        query = (
            f"SELECT {columns} FROM register_list WHERE {' AND '.join(conditions)} ORDER BY sort_key LIMIT ?"
        )
        return [Listed(*row) for row in self._execute(query, (*conditions.values(), limit))]


def listed(state: AgreementState) -> Listed:
    """The row of an agreement."""
    agreed = state.agreement
    last = state.entries[-1]
    return Listed(
        last.agreement,
        agreed.organisation,
        agreed.period,
        agreed.title,
        agreed.key,
        progress_of(state),
        last.time,
    )


def _terms_key(row: Listed) -> bytes:
    return _fold(row.organisation) + b"\0" + _fold(row.period) + b"\0"


def _fold(text: str) -> bytes:
    """Text without case and accents. Both databases order bytes alike, whatever their locale."""
    letters = unicodedata.normalize("NFKD", " ".join(text.split())).casefold()
    return "".join(letter for letter in letters if not unicodedata.combining(letter)).encode()[:_KEY_BYTES]
