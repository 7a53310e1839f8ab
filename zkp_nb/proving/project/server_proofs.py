"""Proves on a server under a signer's setup."""

from __future__ import annotations

from typing import TYPE_CHECKING

from zkp_nb import srs
from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ProofRejected
from zkp_nb.progress import Progress
from zkp_nb.proving import CommittedTable, LocalProver, Task
from zkp_nb.proving.project.committing import has_commitments
from zkp_nb.proving.setup_size import key_grids
from zkp_nb.table import Table

if TYPE_CHECKING:
    from zkp_nb.proving.remote import RemoteProver


class ServerProofs:
    """Has a server make the proofs, and trusts it with nothing else: it may be run by the maker of the setup."""

    def __init__(self, local: LocalProver, server: RemoteProver) -> None:
        self._local, self._server = local, server

    def verification_key(self) -> bytes:
        return self._local.verification_key()

    def commit(
        self, table: Table, depth: int, seed: bytes, progress: Progress | None = None
    ) -> list[dict[str, bytes]]:
        return self._local.commit(table, depth, seed, progress)

    def prove(self, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        for held in task.tables.values():
            self._check_commitments(held)
        key = self.verification_key()
        rows = max(held.record.n_rows for held in task.tables.values())
        setup = srs.SetupOverride(srs.srs_id_of(key), srs.lanes_to_send(rows, *key_grids(key)))
        return self._server.under(setup).prove(task, progress)

    def _check_commitments(self, held: CommittedTable) -> None:
        """The server may have committed a table earlier, if the signer's setup is its own."""
        if not has_commitments(self._local, held.table, held.record, held.seed):
            raise ProofRejected(
                f"The server's commitment to {fence(held.record.name)} is to other values than yours.",
                todo="Tell its operator, and go on in a new project folder.",
            )

    def open(self, held: CommittedTable, progress: Progress | None = None) -> bytes:
        return self._local.open(held, progress)

    def close(self) -> None:
        self._local.close()
