"""What test_chains.py shares with other tests."""

from __future__ import annotations

from zkp_nb.circuits.statement import Statement
from zkp_nb.proving.project import Project
from zkp_nb.proving.statements.conjunctions import conjunction
from zkp_nb.receipt import Receipt


def proven(project: Project, *statements: Statement) -> Receipt:
    project._gate.clear_claims(statements)
    receipt = project._recorder.prove(conjunction(statements), None)
    assert receipt.verify().valid
    return receipt
