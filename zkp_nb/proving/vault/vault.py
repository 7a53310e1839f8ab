"""Openings of commitments, and which frames are known, in one SQLite file of the project folder.

A commitment hides a table because its blinding is drawn from a 32-byte seed. The seed and the table
together open it; the seed is kept here and nowhere else. Whoever has a seed can test guesses
about the table against its public commitments, so the file is readable by its owner alone and is
ignored by git. It also keeps what the log must not have: the source code of asserted steps, and private names.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from zkp_nb.errors import VaultError
from zkp_nb.storage.sql import Schema
from zkp_nb.storage.sqlite import BUSY_TIMEOUT, Database

FILE_NAME: Final = "vault.sqlite"
"""In a project's folder."""

SEED_SIZE: Final = 32
"""Bytes of the seed of a commitment's randomness."""

_PRIVATE: Final = """
    CREATE TABLE sources (hash TEXT PRIMARY KEY, dataset TEXT NOT NULL, salt BLOB NOT NULL, code TEXT NOT NULL);
    CREATE INDEX sources_by_dataset ON sources (dataset);
    CREATE TABLE notes (key TEXT PRIMARY KEY, dataset TEXT NOT NULL, note TEXT NOT NULL);
"""
"""The tables that version 2 adds."""

_SEARCHES: Final = """
    CREATE INDEX openings_by_name ON openings (name);
    CREATE TABLE search_terms (term TEXT NOT NULL, note_key TEXT NOT NULL);
    CREATE INDEX search_terms_by_term ON search_terms (term);
"""
"""What version 3 adds. An index is ordered by rowid within one term, so it gives the newest notes at once."""

_TERMS_OF_STORED_OUTLINES: Final = """
    INSERT INTO search_terms
    SELECT term, key FROM (
        SELECT notes.rowid AS age, substr(digest.value, 1, 16) AS term, notes.key AS key
        FROM notes, json_each(notes.note, '$.digests') AS digest
        WHERE notes.key GLOB 'outline *'
        UNION SELECT rowid, 'names ' || substr(key, -81, 16), key FROM notes WHERE key GLOB 'outline *'
        UNION SELECT rowid, 'rows ' || substr(key, 9, length(key) - 90), key FROM notes WHERE key GLOB 'outline *'
    ) ORDER BY age;
"""
"""The terms that `Outline.save` would have given to the notes `outline ROWS NAMES DATASET` of version 2."""

_TERMS_OF_STORED_STEP_NOTES: Final = """
    INSERT INTO search_terms
    SELECT printf(
        'run %s %s %s|%s',
        substr(key, -16),
        coalesce(nullif(json_extract(note, '$.cell_id'), ''), json_extract(note, '$.cell')),
        json_extract(note, '$.variable'),
        json_extract(note, '$.time')
    ), key
    FROM notes WHERE key GLOB 'step note *' AND json_valid(note) ORDER BY rowid;
"""
"""The terms that `StepNotes.put` would have given to the notes of version 2."""

_SCHEMA: Final = Schema(
    label="vault",
    application_id=0x7A6B7076,  # "zkpv"
    version=3,
    script="""
        CREATE TABLE openings (
            dataset TEXT PRIMARY KEY,
            seed BLOB NOT NULL,
            digest BLOB NOT NULL,
            name TEXT NOT NULL,
            path TEXT,
            added TEXT NOT NULL
        );
        CREATE INDEX openings_by_digest ON openings (digest);
        CREATE TABLE parents (dataset TEXT NOT NULL, place INTEGER NOT NULL, parent TEXT NOT NULL,
                              PRIMARY KEY (dataset, place));
    """
    + _PRIVATE
    + _SEARCHES,
    error=VaultError,
    changes=(_PRIVATE, _SEARCHES + _TERMS_OF_STORED_OUTLINES + _TERMS_OF_STORED_STEP_NOTES),
)


class Vault:
    """The owner's secrets of one project. Safe to use from several threads and processes at once."""

    def __init__(self, database: Database) -> None:
        self._database = database

    @classmethod
    def open(cls, path: str | Path, *, busy_timeout: float = BUSY_TIMEOUT) -> Vault:
        """Open the vault in this file, or make a new one for the owner alone.

        Args:
            path: the file, `.zkp/vault.sqlite` in a project.
            busy_timeout: seconds to wait for other processes.

        Raises:
            VaultError: the file cannot be made or opened, is damaged, or is something else.
        """
        database = Database(Path(path), _SCHEMA, busy_timeout)
        database.connect()
        return cls(database)

    def __repr__(self) -> str:
        return f"Vault({str(self._database.path)!r})"

    def close(self) -> None:
        """Release the file."""
        self._database.close()

    def copy(self, path: Path) -> Vault:
        """A new vault in that file, with everything that this one has."""
        copy = Vault.open(path)
        with self._database.reading() as ours, copy._database.writing() as theirs:
            for table in ("openings", "parents", "sources", "notes", "search_terms"):
                for row in ours.execute(f"SELECT * FROM {table} ORDER BY rowid"):
                    theirs.execute(f"INSERT INTO {table} VALUES ({', '.join('?' * len(row))})", row)
        return copy

    def put_opening(
        self,
        dataset_id: str,
        seed: bytes,
        digest: bytes,
        name: str,
        *,
        path: str | None = None,
        parents: Iterable[str] = (),
    ) -> None:
        """Store the opening of a dataset's commitment. It is durable when this returns.

        Args:
            dataset_id: id of its record.
            seed: seed of the commitment's randomness, 32 bytes.
            digest: content digest of the frame, by which it is found again.
            name: what the owner calls it.
            path: where the data lies, if it is a file.
            parents: ids of the datasets that it was made from.

        Raises:
            VaultError: the seed has a wrong length, another seed is kept for this dataset already, or the
                file cannot be written.
        """
        if len(seed) != SEED_SIZE:
            raise VaultError(f"The seed of an opening has {SEED_SIZE} bytes; this one has {len(seed)}.")
        with self._database.writing() as connection:
            row = connection.execute("SELECT seed FROM openings WHERE dataset = ?", (dataset_id,)).fetchone()
            if row is not None and row[0] != seed:
                raise VaultError(
                    f"The vault keeps another opening of dataset {dataset_id[:12]} already.",
                    why="One record can have only one; to replace it would lose the commitment.",
                )
            added = datetime.now(UTC).isoformat(timespec="seconds")
            connection.execute(
                "INSERT INTO openings VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT (dataset) DO UPDATE"
                " SET digest = excluded.digest, name = excluded.name, path = coalesce(excluded.path, path)",
                (dataset_id, seed, digest, name, path, added),
            )
            for place, parent in enumerate(parents):
                row = (dataset_id, place, parent)
                connection.execute("INSERT OR REPLACE INTO parents VALUES (?, ?, ?)", row)

    def opening(self, dataset_id: str) -> bytes | None:
        """The seed of a dataset's commitment, 32 bytes; None where the vault does not have it."""
        with self._database.reading() as connection:
            row = connection.execute("SELECT seed FROM openings WHERE dataset = ?", (dataset_id,)).fetchone()
        if row is None:
            return None
        (seed,) = row
        if not isinstance(seed, bytes) or len(seed) != SEED_SIZE:
            raise VaultError(f"The vault's opening of dataset {dataset_id[:12]} is damaged.")
        return seed

    def datasets_of(self, digest: bytes) -> list[str]:
        """Ids of the datasets committed from a frame with this content, oldest first."""
        with self._database.reading() as connection:
            rows = connection.execute(
                "SELECT dataset FROM openings WHERE digest = ? ORDER BY rowid", (digest,)
            ).fetchall()
        return [dataset for (dataset,) in rows]

    def has_name(self, name: str) -> bool:
        """Whether any dataset has that name."""
        with self._database.reading() as connection:
            row = connection.execute("SELECT 1 FROM openings WHERE name = ?", (name,)).fetchone()
        return row is not None

    def _digest_of(self, dataset_id: str) -> bytes | None:
        """The content digest of a dataset; None if it is not in this vault."""
        with self._database.reading() as connection:
            row = connection.execute(
                "SELECT digest FROM openings WHERE dataset = ?", (dataset_id,)
            ).fetchone()
        return bytes(row[0]) if row else None

    def newest(self, limit: int) -> list[str]:
        """Ids of the datasets that were committed last, the newest first."""
        with self._database.reading() as connection:
            rows = connection.execute(
                "SELECT dataset FROM openings ORDER BY rowid DESC LIMIT ?", (limit,)
            ).fetchall()
        return [dataset for (dataset,) in rows]

    def location(self, dataset_id: str) -> str | None:
        """The path of a dataset's data; None if none was recorded."""
        with self._database.reading() as connection:
            row = connection.execute("SELECT path FROM openings WHERE dataset = ?", (dataset_id,)).fetchone()
        return None if row is None else row[0]

    def parents(self, dataset_id: str) -> list[str]:
        """Ids of the datasets that this one was made from, in the order given."""
        with self._database.reading() as connection:
            rows = connection.execute(
                "SELECT parent FROM parents WHERE dataset = ? ORDER BY place", (dataset_id,)
            ).fetchall()
        return [parent for (parent,) in rows]

    def put_source(self, digest: str, dataset_id: str, salt: bytes, code: str) -> None:
        """Keep the code that is said to have made a dataset, under its salted hash; durably before this returns."""
        with self._database.writing() as connection:
            row = (digest, dataset_id, salt, code)
            connection.execute("INSERT INTO sources VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING", row)

    def source(self, digest: str) -> tuple[bytes, str] | None:
        """The salt and the code with this hash; None where the vault does not have them."""
        with self._database.reading() as connection:
            row = connection.execute("SELECT salt, code FROM sources WHERE hash = ?", (digest,)).fetchone()
        return None if row is None else (row[0], row[1])

    def salt_of(self, dataset_id: str, code: str) -> bytes | None:
        """The salt under which this code of this dataset is kept already."""
        with self._database.reading() as connection:
            query = "SELECT salt FROM sources WHERE dataset = ? AND code = ?"
            row = connection.execute(query, (dataset_id, code)).fetchone()
        return None if row is None else row[0]

    def put_note(self, key: str, dataset_id: str, note: str, terms: Iterable[str] = ()) -> None:
        """Keep a private note that belongs to a dataset, in place of any earlier one with that key.

        Args:
            terms: by which `newest_notes` and `last_notes_of_groups` find it.
        """
        with self._database.writing() as connection:
            connection.execute("INSERT OR REPLACE INTO notes VALUES (?, ?, ?)", (key, dataset_id, note))
            connection.executemany("INSERT INTO search_terms VALUES (?, ?)", [(term, key) for term in terms])

    def put_notes(self, notes: Iterable[tuple[str, str, str]]) -> None:
        """Keeps many notes in one transaction, each given by the first three arguments of `put_note`."""
        with self._database.writing() as connection:
            connection.executemany("INSERT OR REPLACE INTO notes VALUES (?, ?, ?)", notes)

    def note(self, key: str) -> str | None:
        """The note with that key; None where there is none."""
        with self._database.reading() as connection:
            row = connection.execute("SELECT note FROM notes WHERE key = ?", (key,)).fetchone()
        return None if row is None else row[0]

    def notes(self, prefix: str) -> list[str]:
        """The notes whose keys are this prefix and ASCII letters or digits, the newest first."""
        with self._database.reading() as connection:
            query = "SELECT note FROM notes WHERE key > ? AND key < ? ORDER BY rowid DESC"
            return [note for (note,) in connection.execute(query, (prefix, f"{prefix}~")).fetchall()]

    def notes_by_dataset(self, pattern: str) -> list[tuple[str, str]]:
        """The dataset and the text of each note whose key matches a pattern with `*`, the newest first."""
        with self._database.reading() as connection:
            query = "SELECT dataset, note FROM notes WHERE key GLOB ? ORDER BY +rowid DESC"
            return [*connection.execute(query, (pattern,)).fetchall()]

    def newest_notes(self, terms: Iterable[str], limit: int) -> list[str]:
        """Returns the notes that are among the newest few of any of these terms, the newest first."""
        query = "SELECT rowid, note_key FROM search_terms WHERE term = ? ORDER BY rowid DESC LIMIT ?"
        with self._database.reading() as connection:
            matches = [row for term in terms for row in connection.execute(query, (term, limit)).fetchall()]
        keys = dict.fromkeys(key for _, key in sorted(matches, reverse=True))
        return [*filter(None, map(self.note, keys))]

    def last_notes_of_groups(self, prefix: str, limit: int) -> list[tuple[str, str]]:
        """Returns the dataset and the text of the notes with the last few terms of each group, the newest first.

        The terms have the form `GROUP|RANK`. The time depends on the number of groups, and not on their sizes.

        Args:
            prefix: of the groups.
        """
        last_term = "SELECT max(term) FROM search_terms WHERE term >= ? AND term < ?"
        of_group = """
            SELECT notes.rowid, dataset, note FROM notes WHERE key IN (
                SELECT note_key FROM search_terms WHERE term IN (
                    SELECT DISTINCT term FROM search_terms WHERE term BETWEEN ? AND ? ORDER BY term DESC LIMIT ?
                )
            )
        """
        rows = set[tuple[int, str, str]]()
        end = prefix + chr(sys.maxunicode)
        with self._database.reading() as connection:
            while term := connection.execute(last_term, (prefix, end)).fetchone()[0]:
                end = term[: term.rindex("|") + 1]
                rows.update(connection.execute(of_group, (end, term, limit)))
        return [(dataset, note) for _, dataset, note in sorted(rows, reverse=True)]

    def forget(self, dataset_id: str) -> None:
        """Erase what is kept of a dataset, its seed also from the disk blocks of the file.

        Nothing can be proven about its commitment afterwards. Forgetting what is not there does nothing.

        Raises:
            VaultError: the file cannot be written.
        """
        with self._database.writing() as connection:
            terms = "DELETE FROM search_terms WHERE note_key IN (SELECT key FROM notes WHERE dataset = ?)"
            connection.execute(terms, (dataset_id,))
            for table in ("openings", "parents", "sources", "notes"):
                connection.execute(f"DELETE FROM {table} WHERE dataset = ?", (dataset_id,))
        self._database.erase_log()
