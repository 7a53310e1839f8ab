"""The interface of a prover, local or remote."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Protocol

from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.progress import Progress
from zkp_nb.table import Table


@dataclass(frozen=True)
class CommittedTable:
    """A table with its record and, kept out of every repr, the seed that opens its commitments."""

    record: DatasetRecord
    table: Table
    seed: bytes = field(repr=False)


@dataclass(frozen=True)
class Task:
    """One statement to prove, about tables that the prover may see."""

    statement: Statement
    context: str
    """Ledger id that the proof is bound to."""
    tables: Mapping[str, CommittedTable]
    """Every dataset that the statement names, by id; for the kind `partitioned`, only its tables of checksums."""

    @property
    def records(self) -> dict[str, DatasetRecord]:
        return {name: table.record for name, table in self.tables.items()}


class Prover(Protocol):
    """Commits tables and proves statements about them."""

    def verification_key(self) -> bytes:
        """The encoded verification key of the trusted setup that this prover uses."""

    def commit(
        self, table: Table, depth: int, seed: bytes, progress: Progress | None = None
    ) -> list[dict[str, bytes]]:
        """Commits every part of every column.

        Returns:
            For each column its 32-byte commitments by part label.

        Raises:
            SetupError: there is no trusted setup for this depth.
            ProvingInterrupted: stopped by the user.
        """

    def prove(self, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        """One proof for each program of the statement, in order.

        Raises:
            StatementFalse: the statement does not hold for the cells.
            SetupError, ProvingInterrupted: as above.
        """

    def open(self, held: CommittedTable, progress: Progress | None = None) -> bytes:
        """The 96-byte proof that opens a table's commitments to anybody who has the table and its seed.

        Raises:
            SetupError, ProvingInterrupted: as above.
        """

    def close(self) -> None:
        """Releases its resources, such as the connections of a remote prover."""
