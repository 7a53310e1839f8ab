"""The size of proofs as the manual states it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

from zkp_nb.formats.receipt import ReceiptFile

_POINT_BYTES: Final = 32


class ProofSize(NamedTuple):
    """The distinct proofs of some receipts, and the commitments to the tables that exist only for those proofs."""

    proofs: int
    proof_bytes: int
    witness_bytes: int

    @property
    def total_bytes(self) -> int:
        """A verifier needs both the proofs and the witness commitments."""
        return self.proof_bytes + self.witness_bytes


def proof_size(receipts: Sequence[ReceiptFile]) -> ProofSize:
    """Counts each proof and each witness table once."""
    proofs = {proof for receipt in receipts for proof in (*receipt.proofs, *receipt.type_proofs)}
    records = {record.id: record for receipt in receipts for record in receipt.records().values()}
    witnesses = [record for record in records.values() if record.made_for_a_proof]
    points = sum(len(column.commitments) for record in witnesses for column in record.columns)
    return ProofSize(len(proofs), sum(map(len, proofs)), _POINT_BYTES * points)
