"""The database interface used by the vault, the ledger and the server.

SQL is written once, in the subset common to SQLite and PostgreSQL: parameters are `?`, existing rows are kept
with `ON CONFLICT DO NOTHING`, and the only column types that matter are text, blob and number.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import Any, Protocol

from zkp_nb.errors import ZkpError


@dataclass(frozen=True)
class Schema:
    """Tables of one kind, which lie in one file or in one schema of a server.

    Attributes:
        label: the kind in words ("ledger"), for sentences.
        application_id: tells the kinds apart, 32 bits.
        version: counts the changes of the tables; what has a higher one was written by a newer package.
        script: statements, separated by semicolons, that make the empty tables.
        error: class of every error raised about them.
        changes: for each version after the first, the statements that make it of the one before.
    """

    label: str
    application_id: int
    version: int
    script: str
    error: type[ZkpError]
    changes: tuple[str, ...] = ()

    def since(self, version: int) -> list[str]:
        """The statements that make the tables of those of an older version; of nothing, where that is 0."""
        scripts = self.changes[version - 1 :] if version else (self.script,)
        return [each.strip() for script in scripts for each in script.split(";") if each.strip()]


class Rows(Protocol):
    """What a statement gives."""

    @property
    def rowcount(self) -> int:
        """Number of rows that a change met."""

    def fetchone(self) -> Any:
        """The next row, None where there is none."""

    def fetchall(self) -> list[Any]:
        """All rows that are left."""

    def __iter__(self) -> Iterator[Any]: ...


class Connection(Protocol):
    """An open transaction."""

    def execute(self, sql: str, parameters: Sequence[Any] = (), /) -> Rows:
        """Run one statement."""

    def executemany(self, sql: str, parameters: Iterable[Sequence[Any]], /) -> object:
        """Run one statement for each row of parameters."""


class Database(Protocol):
    """Tables of one kind, safe to use from several threads and processes."""

    @property
    def place(self) -> str:
        """Where they are, for sentences."""

    def reading(self) -> AbstractContextManager[Connection]:
        """A snapshot: everything read inside is of one moment."""

    def writing(self) -> AbstractContextManager[Connection]:
        """The only writer of these tables: commits at the end, durably; any exception inside undoes all of it."""

    def noting(self) -> AbstractContextManager[Connection]:
        """A change that need not last and is made all the time, such as progress: no other writer waits for it where
        the database allows that, so what it reads may change until it ends. A crash may undo it."""

    def check(self) -> bool:
        """The database's own look at what is stored; False where it finds damage."""

    def close(self) -> None:
        """Release connections."""
