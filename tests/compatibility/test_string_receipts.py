"""Receipts with string functions stay valid, for hashed and for packed strings."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.compatibility import fixtures
from zkp_nb.verification.verdict import verify

pytestmark = pytest.mark.quick

FOLDER = Path(__file__).with_name("strings")
PINNED = json.loads((FOLDER / "manifest.json").read_text())


@pytest.mark.parametrize(("name", "version"), [("hashed", 2), ("packed", 4)])
def test_a_receipt_with_string_functions_verifies(name: str, version: int) -> None:
    receipt = (FOLDER / f"{name}.zkp").read_bytes()
    assert json.loads(receipt)["version"] == version
    assert fixtures.pinned(receipt) == PINNED[name], (
        "A released program has changed: see docs/compatibility.md."
    )
    verdict = verify(receipt, verifier="both")
    assert (verdict.failure, verdict.status) == ("", "proven")
    assert not verdict.assumptions
