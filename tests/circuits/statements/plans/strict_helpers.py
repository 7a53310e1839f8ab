"""What test_strict.py shares with other tests."""

from __future__ import annotations

import pytest

from tests.circuits.statements.plans.forgeries_helpers import proven
from zkp_nb.errors import ProofRejected, StatementFalse
from zkp_nb.proving.local import LocalProver
from zkp_nb.verification.verifiers import verify_all


def check_only_honest_witness_passes(plan, honest, forger, monkeypatch, *, honest_verifier):
    *context, claims = proven(plan, honest, monkeypatch)
    verify_all(*context, claims, verifier=honest_verifier)
    with pytest.raises(StatementFalse):
        proven(plan, forger, monkeypatch)
    # The engine makes no proof of a forged witness, so the forger offers the honest one.
    monkeypatch.setattr(LocalProver, "prove", lambda *_: [claim.proof for claim in claims])
    proofs = proven(plan, forger, monkeypatch)
    for verifier in ("native", "reference"):
        with pytest.raises(ProofRejected):
            verify_all(*proofs, verifier=verifier)
