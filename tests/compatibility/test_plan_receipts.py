"""Receipts of the statement `plan` stay valid: the order of its witness columns and constraints does not change."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.compatibility import fixtures
from zkp_nb.verification.verdict import verify

FOLDER = Path(__file__).with_name("plans")
PINNED = json.loads((FOLDER / "manifest.json").read_text())


@pytest.mark.quick(cases=["groups"])
@pytest.mark.parametrize("name", PINNED)
def test_a_receipt_of_a_plan_verifies(name: str) -> None:
    receipt = (FOLDER / f"{name}.zkp").read_bytes()
    assert fixtures.pinned(receipt) == PINNED[name], (
        "A released program has changed: see docs/compatibility.md."
    )
    verdict = verify(receipt, verifier="both")
    assert (verdict.failure, verdict.status) == ("", "proven")
    assert not verdict.assumptions
