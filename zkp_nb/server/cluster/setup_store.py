"""The trusted setups of a cluster in its database, which replicates them and backs them up with the log.

One setup is current. The others are kept, because commitments stay bound to the setup under which they were made.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from zkp_nb.errors import LedgerError, SetupError
from zkp_nb.srs import most_rows, srs_id_of
from zkp_nb.storage.sql import Database, Schema
from zkp_nb.util.files import write_private

CHUNK_BYTES: Final = 4 * 2**20

_FIRST_FILE_CELLS: Final = 2**16
"""The cells in the first file of a grid. Each further file doubles the grid."""

KEY_FILE: Final = "vk"
"""The verification key in a setup's folder. A folder that has it counts as complete."""

SECRET_FILE: Final = "trapdoor"
"""The secret of a development setup, from which each node generates the points that it needs."""

# A kind of its own: nodes of earlier releases, which run beside new ones during an update, refuse a newer version
# of the kinds that they know. Only nodes of 0.5.0 use `setup_commitments`, and they may run again after a rollback.
SCHEMA: Final = Schema(
    label="trusted setup",
    application_id=0x7A6B7073,  # "zkps"
    version=1,
    script="""
        CREATE TABLE setups (srs_id TEXT PRIMARY KEY, key BLOB NOT NULL, files TEXT NOT NULL);
        CREATE TABLE setup_chunks (sha256 TEXT PRIMARY KEY, data BLOB NOT NULL);
        CREATE TABLE current_setup (srs_id TEXT NOT NULL REFERENCES setups, provisional INTEGER NOT NULL);
        CREATE TABLE setup_commitments (point TEXT PRIMARY KEY, srs_id TEXT NOT NULL);
    """,
    error=LedgerError,
)


@dataclass(frozen=True)
class StoredSetup:
    """A setup's verification key, and for each of its other files the SHA-256 of every chunk."""

    key: bytes
    files: dict[str, list[str]]

    @property
    def srs_id(self) -> str:
        """Its id."""
        return srs_id_of(self.key)

    @property
    def rows(self) -> int:
        """The most rows of a table. The setup of an agreement may have only the first files of its deepest grid."""
        from zkp_nb.proving.setup_size import key_grids

        lanes, depths = key_grids(self.key)
        if files := sum(
            name.startswith(f"grid-{max(depths)}-") and "multiples" not in name for name in self.files
        ):
            lanes = min(lanes, _FIRST_FILE_CELLS // max(depths) * 2 ** (files - 1))
        return most_rows(lanes, depths)

    @property
    def is_development(self) -> bool:
        """Whether it is generated from a known secret."""
        return SECRET_FILE in self.files


class SetupStore:
    """Setups in a database. Every method may raise `LedgerError`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    def current(self) -> StoredSetup | None:
        """The setup under which tables are committed; None until a node has started."""
        return next(iter(self._select("WHERE srs_id IN (SELECT srs_id FROM current_setup)")), None)

    def get(self, srs_id: str) -> StoredSetup | None:
        """The setup with this id, whether current or not."""
        return next(iter(self._select("WHERE srs_id = ?", srs_id)), None)

    def all(self) -> list[StoredSetup]:
        """Every setup, ordered by id."""
        return self._select("ORDER BY srs_id")

    def add(self, folder: Path, progress: Callable[[int, int], None] | None = None) -> StoredSetup:
        """Stores the setup in a folder, or repairs its stored copy. Nobody sees it before it is complete."""
        from zkp_nb.proving.setup_size import complete_setup

        if not (folder / SECRET_FILE).exists():
            complete_setup(folder, progress)  # Other nodes get the points, and not the powers of tau.
        setup = describe_folder(folder)
        for name, digests in setup.files.items():
            for digest, chunk in zip(digests, _chunks(folder / name), strict=True):
                with self._database.writing() as connection:
                    connection.execute(
                        "INSERT INTO setup_chunks VALUES (?, ?) ON CONFLICT (sha256)"
                        " DO UPDATE SET data = excluded.data WHERE setup_chunks.data <> excluded.data",
                        (digest, chunk),
                    )
        if stored := self.get(setup.srs_id):  # An agreement may bring fewer lanes of the same setup.
            setup = StoredSetup(setup.key, stored.files | setup.files)
        with self._database.writing() as connection:
            connection.execute(
                "INSERT INTO setups VALUES (?, ?, ?) ON CONFLICT (srs_id) DO UPDATE SET files = excluded.files",
                (setup.srs_id, setup.key, json.dumps(setup.files)),
            )
        return setup

    def add_first(self, folder: Path) -> None:
        """Makes the development setup in a folder current, unless the cluster has one. Otherwise it is not stored."""
        setup = describe_folder(folder)
        with self._database.writing() as connection:
            if connection.execute("SELECT 1 FROM current_setup").fetchone() is None:
                secret = (*setup.files[SECRET_FILE], (folder / SECRET_FILE).read_bytes())
                connection.execute("INSERT INTO setup_chunks VALUES (?, ?)", secret)
                connection.execute(
                    "INSERT INTO setups VALUES (?, ?, ?)", (setup.srs_id, setup.key, json.dumps(setup.files))
                )
                connection.execute("INSERT INTO current_setup VALUES (?, 1)", (setup.srs_id,))

    def offer(self, setup: StoredSetup) -> None:
        """Makes a node's stored setup current if there is none. A ceremony's also replaces a provisional one."""
        with self._database.writing() as connection:
            if not setup.is_development:
                connection.execute("DELETE FROM current_setup WHERE provisional = 1")
            connection.execute(
                "INSERT INTO current_setup SELECT ?, ? WHERE NOT EXISTS (SELECT 1 FROM current_setup)",
                (setup.srs_id, int(setup.is_development)),
            )

    def choose(self, setup: StoredSetup) -> None:
        """Makes a stored setup current, as the operator's choice, which no node overrules."""
        with self._database.writing() as connection:
            connection.execute("DELETE FROM current_setup")
            connection.execute("INSERT INTO current_setup VALUES (?, 0)", (setup.srs_id,))

    def fetch(self, setup: StoredSetup, folder: Path) -> None:
        """Writes those files of a setup that a folder lacks or has damaged. Several processes may share the folder.

        Raises:
            SetupError: the stored copy is damaged.
            OSError: the folder cannot be written.
        """
        folder.mkdir(parents=True, exist_ok=True)
        for name, digests in setup.files.items():
            path = folder / Path(name).name
            if not path.exists() or _digests(path) != digests:
                write_private(path, (self._chunk(setup, digest) for digest in digests))
        key = folder / KEY_FILE
        if not key.exists() or key.read_bytes() != setup.key:
            write_private(key, setup.key)

    def _select(self, clause: str, *parameters: str) -> list[StoredSetup]:
        with self._database.reading() as connection:
            rows = connection.execute(f"SELECT key, files FROM setups {clause}", parameters).fetchall()
        return [StoredSetup(bytes(key), json.loads(files)) for key, files in rows]

    def _chunk(self, setup: StoredSetup, digest: str) -> bytes:
        with self._database.reading() as connection:
            row = connection.execute("SELECT data FROM setup_chunks WHERE sha256 = ?", (digest,)).fetchone()
        if row is None or hashlib.sha256(row[0]).hexdigest() != digest:
            raise SetupError(
                f"The setup {setup.srs_id[:16]} is damaged in the cluster's database.",
                todo="Its operator must install one again with `zkp setup cluster FILE`.",
            )
        return bytes(row[0])


def describe_folder(folder: Path) -> StoredSetup:
    """What is stored of the setup in a folder: the secret of a development setup, or the points of a ceremony's."""
    paths = [folder / SECRET_FILE] if (folder / SECRET_FILE).exists() else sorted(folder.glob("*.bin"))
    return StoredSetup((folder / KEY_FILE).read_bytes(), {path.name: _digests(path) for path in paths})


def _chunks(path: Path) -> Iterator[bytes]:
    with path.open("rb") as file:
        while chunk := file.read(CHUNK_BYTES):
            yield chunk


def _digests(path: Path) -> list[str]:
    return [hashlib.sha256(chunk).hexdigest() for chunk in _chunks(path)]
