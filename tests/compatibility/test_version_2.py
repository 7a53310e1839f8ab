"""What format version 2 adds stays readable: type proofs, code hashes and openings of version 2."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.compatibility import fixtures
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.verdict import read_receipt, verify

FOLDER = Path(__file__).with_name("v2")
PINNED = json.loads((FOLDER / "manifest.json").read_text())


@pytest.mark.quick(cases=["numbers"])
@pytest.mark.parametrize("name", PINNED)
def test_a_receipt_with_type_proofs_verifies(name: str) -> None:
    receipt = (FOLDER / f"{name}.zkp").read_bytes()
    assert read_receipt(receipt).entry.type_proofs
    assert fixtures.pinned(receipt) == PINNED[name], (
        "A released program has changed: see docs/compatibility.md."
    )
    verdict = verify(receipt, verifier="both")
    assert (verdict.failure, verdict.status) == ("", "proven")
    assert not verdict.assumptions


def test_an_asserted_entry_with_a_code_hash_verifies() -> None:
    assert read_receipt(FOLDER / "asserted.zkp").entry.code_hash
    verdict = verify(FOLDER / "asserted.zkp")
    assert (verdict.failure, verdict.status) == ("", "asserted")


@pytest.mark.quick
def test_an_opening_checks_its_table() -> None:
    opening = Opening.read(FOLDER / "loans.opening")
    assert opening.version == 2
    verdict = verify(FOLDER / "numbers.zkp", table=fixtures.loans(), opening=opening, verifier="both")
    assert verdict.valid, verdict.failure
