"""The Parquet files that make up a table at one moment."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from typing import Any, NamedTuple

import numpy as np
import numpy.typing as npt
import pyarrow as pa
import pyarrow.parquet as pq

from zkp_nb.errors import TableError
from zkp_nb.formats.records import TableVersion


def identity_of(*parts: object) -> str:
    """A digest of values whose `repr` is stable."""
    return sha256(ascii(parts).encode()).hexdigest()


@dataclass(frozen=True, eq=False, repr=False)
class StoredFile:
    """One Parquet file of a table. It can be pickled.

    Attributes:
        open: opens a path for reading.
        size: the number of rows that it stores, including deleted ones.
        identity: changes with its stored rows, and with the columns that they are read as.
        keys: one row, with the columns that the file's folders give.
        projection: in a Delta or Iceberg table, gives stored rows the table's columns.
        deleted: the positions of deleted rows, ascending.
    """

    open: Callable[[str], Any]
    path: str
    size: int
    identity: str
    keys: pa.Table = field(default_factory=lambda: pa.table({}))
    projection: Callable[[pa.Table], pa.Table] | None = None
    deleted: npt.NDArray[np.int64] = field(default_factory=lambda: np.zeros(0, np.int64))

    @property
    def n_rows(self) -> int:
        """The number of rows that are not deleted."""
        return self.size - len(self.deleted)

    def row_at(self, position: int) -> int:
        """The number of undeleted rows before a position."""
        return position - int(np.searchsorted(self.deleted, position))


def files_with_rows(name: str, files: Sequence[StoredFile]) -> list[StoredFile]:
    """Drops the files that a log shows as empty. They are never read, so their row counts are checked here.

    Raises:
        TableError: a count is wrong.
    """
    for file in files:
        if file.n_rows <= 0:
            with file.open(file.path) as source:
                if file.n_rows or pq.read_metadata(source).num_rows != file.size:
                    raise TableError(
                        f"The metadata of the table {name!r} has a wrong row count for one of its files.",
                        todo="Restore the table, or rewrite it with the engine that wrote it.",
                    )
    return [file for file in files if file.n_rows]


class RowRange(NamedTuple):
    """Consecutive rows of one file, counted without its deleted rows."""

    file: StoredFile
    rows: range

    @property
    def positions(self) -> range:
        """The stored rows from its first to its last."""
        if not self.rows:
            return range(0)
        rows_before = self.file.deleted - np.arange(len(self.file.deleted))
        first, last = (
            row + int(np.searchsorted(rows_before, row, "right")) for row in (self.rows[0], self.rows[-1])
        )
        return range(first, last + 1)

    @property
    def deleted(self) -> npt.NDArray[np.int64]:
        """The deleted rows among `positions`, counted from the first."""
        positions, deleted = self.positions, self.file.deleted
        return deleted[(deleted >= positions.start) & (deleted < positions.stop)] - positions.start

    @property
    def identity(self) -> str:
        """Changes with its rows, but not if rows elsewhere in the file are deleted."""
        return identity_of(self.file.identity, self.positions, sha256(self.deleted.tobytes()).digest())


@dataclass(frozen=True, repr=False)
class Listing:
    """The files of a table, in the order of their rows.

    Attributes:
        schema: of the table; for a folder, of its first file.
        location: identifies the table in all its versions, and holds no credentials.
        version: of a Delta or Iceberg table.
        has_changed: whether the files are others by now. Those of a version never are.
    """

    files: Sequence[StoredFile]
    schema: pa.Schema
    location: str
    version: TableVersion | None = None
    has_changed: Callable[[], bool] = lambda: False

    @property
    def n_rows(self) -> int:
        """The number of rows in all files."""
        return sum(file.n_rows for file in self.files)
