"""Checks witnesses in place of proving them, for table-driven cases about which statements a cell leads to.

Everything else stays real: the statements, their programs and witnesses, the type proofs that they need, the ledger and
the receipt. The engine still reads each program and each witness column.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

import numpy as np
import pytest

from tests.circuits.statements.model import check
from zkp_nb import _core
from zkp_nb.progress import Progress
from zkp_nb.proving import LocalProver, Task
from zkp_nb.verification import entries
from zkp_nb.verification.verifiers import Claim, verify_all

_PROVE = LocalProver.prove


class WitnessCheck:
    """Hands out random bytes as the proof of a satisfied program, and accepts them for that very claim alone."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self._monkeypatch = monkeypatch
        self._issued: dict[bytes, tuple[Any, ...]] = {}

    @contextmanager
    def instead_of_proofs(self) -> Iterator[None]:
        """What is issued inside verifies until the test ends."""
        self._monkeypatch.setattr(entries, "verify_all", self._verify_all)
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(LocalProver, "prove", lambda *given, **named: self._prove(*given, **named))
            yield

    def _prove(self, prover: LocalProver, task: Task, progress: Progress | None = None) -> tuple[bytes, ...]:
        statement, records = task.statement, task.records
        layouts = statement.layouts(records)
        tables = {name: held.table for name, held in task.tables.items()}
        common = (
            prover.verification_key(),
            task.context.encode(),
            statement.transcript_bytes(layouts, records),
        )
        witnesses = statement.witness(records, tables, layouts)
        proofs = []
        for part, (program, aux) in enumerate(
            zip(statement.programs(records, layouts), witnesses, strict=True)
        ):
            if check(program, tables, aux):
                return _PROVE(prover, task, progress)  # for the engine's own error
            for cells in aux:
                _core.Column(np.ascontiguousarray(cells))
            commitments = [
                bytes.fromhex(records[name].columns[number].commitments[label])
                for name, number, label in program.commitments
            ]
            proof, source = os.urandom(program.proof_bytes), program.to_json()
            with pytest.raises(_core.Rejected):  # a program that the engine cannot take is a CoreError
                _core.verify(*common, [(part, source, commitments, proof)])
            self._issued[proof] = (*common, part, source, commitments)
            proofs.append(proof)
        return tuple(proofs)

    def _verify_all(
        self, key: bytes, context: bytes, statement: bytes, claims: Sequence[Claim], **options: Any
    ) -> None:
        issued = all(
            self._issued.get(proof) == (key, context, statement, part, program.to_json(), list(commitments))
            for part, (program, commitments, proof) in enumerate(claims)
        )
        if not (claims and issued):
            verify_all(key, context, statement, claims, **options)
