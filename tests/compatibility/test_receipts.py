"""Receipts of released format versions keep their meaning, their programs and their verdict."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.compatibility import fixtures
from zkp_nb.circuits.kinds import MODULE_OF
from zkp_nb.circuits.statement import parse
from zkp_nb.srs import MAX_DEPTH
from zkp_nb.table import ColumnType
from zkp_nb.verification.verdict import read_receipt, verify

FOLDER = Path(__file__).with_name("v1")
MANIFEST = json.loads((FOLDER / "manifest.json").read_text())
PINNED = MANIFEST["receipts"]


@pytest.fixture(scope="module")
def receipts() -> dict[str, bytes]:
    return fixtures.receipts(FOLDER)


@pytest.mark.quick(cases=["receipts/filter.zkp"])
@pytest.mark.parametrize("name", PINNED)
def test_a_released_receipt_verifies(name: str, receipts: dict[str, bytes]) -> None:
    receipt, pinned = receipts[name], PINNED[name]
    claims = fixtures.claims_of(receipt)
    assert fixtures.digest(claims) == pinned["claims"], f"The statement is now read as {claims}."
    assert fixtures.program_digests(receipt) == pinned["programs"], (
        f"The program of a released statement ({', '.join(pinned['kinds'])}) has changed, so issued receipts would "
        "fail like forgeries. Restore it and add a new kind instead: see docs/compatibility.md."
    )
    verdict = verify(receipt, verifier="both", ledger_keys=[read_receipt(receipt).ledger_key])
    assert verdict.valid, verdict.failure
    assert verdict.status == "proven"


def test_every_receipt_is_pinned(receipts: dict[str, bytes]) -> None:
    assert set(receipts) == set(PINNED)


@pytest.mark.parametrize("group", ["receipts", "nullable", "narrow", "large"])
def test_every_released_kind_has_a_receipt(group: str, receipts: dict[str, bytes]) -> None:
    def belongs(name: str) -> bool:
        records = [
            each for each in read_receipt(receipts[name]).records().values() if not each.made_for_a_proof
        ]
        columns = [column for record in records for column in record.columns]
        if group == "large":
            return any(record.depth == MAX_DEPTH for record in records)
        if group == "nullable":
            return any(column.nullable for column in columns)
        return group != "narrow" or any(ColumnType.from_json(each.type).bits in (8, 16) for each in columns)

    names = [name for name in PINNED if name.startswith(f"{group}/") and belongs(name)]
    assert {kind for name in names for kind in PINNED[name]["kinds"]} == set(MANIFEST["kinds"])


def test_every_retired_circuit_has_a_stored_receipt_and_a_pin(receipts: dict[str, bytes]) -> None:
    """Nothing proves these circuits any longer, so this is all that keeps them unchanged."""
    pinned_kinds = set()
    for name, receipt in receipts.items():
        if name.startswith("receipts/") and PINNED[name]["programs"]:
            statement = parse(read_receipt(receipt).entry.statement)
            pinned_kinds |= {part.kind for part in statement.parts if part.is_legacy}
    retired_kinds = {kind for kind, module in MODULE_OF.items() if module.startswith("zkp_nb.legacy.")}
    assert pinned_kinds == retired_kinds
