"""The parts of a dry run: a throwaway vault and ledger, and a prover that returns placeholders.

Everything else is the code of a real run, so that both disclose the same.
"""

from __future__ import annotations

import secrets
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from zkp_nb.errors import ZkpError
from zkp_nb.ledger import Ledger
from zkp_nb.progress import Progress
from zkp_nb.proving import CommittedTable, Prover, Task
from zkp_nb.proving.vault import Vault
from zkp_nb.table import Table


class DryProver:
    """Has the trusted setup of a real prover. It computes nothing, and sends nothing anywhere."""

    def __init__(self, real: Prover) -> None:
        self._real = real

    @property
    def has_servers_setup(self) -> bool:
        """See `TeamProver`."""
        return getattr(self._real, "has_servers_setup", False)

    def verification_key(self) -> bytes:
        """That of the real prover."""
        return self._real.verification_key()

    def commit(
        self, table: Table, depth: int, seed: bytes, progress: Progress | None = None
    ) -> list[dict[str, bytes]]:
        """Random bytes in place of commitments."""
        return [{part.label: secrets.token_bytes(32) for part in column.parts} for column in table.columns]

    def prove(self, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        """Zeros in place of proofs. The statement was checked against the data when it was made."""
        return (bytes(32),) * len(task.statement.layouts(task.records))

    def open(self, held: CommittedTable, progress: Progress | None = None) -> bytes:
        """Refuses, as nothing is committed."""
        raise ZkpError("A dry run has no openings.", todo="Run it without dry_run first.")

    def close(self) -> None:
        """Holds nothing."""


@contextmanager
def temporary_storage(vault: Vault, folder: Path) -> Iterator[tuple[Vault, Ledger]]:
    """A copy of a vault, and an empty ledger. They lie in the project's private folder until the block ends."""
    with (
        TemporaryDirectory(prefix="dry-run-", dir=folder) as scratch,
        closing(vault.copy(Path(scratch, "vault.sqlite"))) as copy,
        closing(Ledger.open(Path(scratch, "ledger.sqlite"))) as ledger,
    ):
        yield copy, ledger
