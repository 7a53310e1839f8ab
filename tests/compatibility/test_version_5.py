"""What format version 5 added keeps its meaning, its programs and its verdict."""

from __future__ import annotations

import json
from pathlib import Path

import pyarrow.parquet as pq
import pytest

from tests.compatibility import fixtures
from zkp_nb.circuits.kinds import MODULE_OF, OPERATION_MODULE_OF
from zkp_nb.server.backups import single
from zkp_nb.verification.verdict import verify

FOLDER = Path(__file__).with_name("v5")
RECEIPTS = fixtures.archived(FOLDER / "receipts.tar.xz")
PINNED = json.loads((FOLDER / "manifest.json").read_text())


@pytest.mark.quick(cases=["floats/mean.zkp"])
@pytest.mark.parametrize("name", RECEIPTS)
def test_a_released_receipt_verifies(name: str) -> None:
    assert fixtures.pinned(RECEIPTS[name]) == PINNED[name], (
        "A released statement or program has changed: see docs/compatibility.md."
    )
    verdict = verify(RECEIPTS[name], verifier="both")
    assert (verdict.failure, verdict.status) == ("", "proven")


def test_every_new_kind_has_a_receipt() -> None:
    assert {*RECEIPTS} == {*PINNED}
    kinds = {kind for pin in PINNED.values() for kind in pin["kinds"]}
    assert {
        *OPERATION_MODULE_OF.keys() & MODULE_OF.keys(),
        "plan",
        "partitioned",
        "trained",
        "sum",
        "mean",
    } - kinds == set()


def test_a_record_keeps_the_version_of_its_source() -> None:
    verdict = verify(FOLDER / "source" / "delta.zkp", verifier="both")
    assert verdict.failure == ""
    assert "version 0 of a Delta table" in verdict.sentence


def test_an_opening_of_a_partitioned_dataset_tells_its_table_from_another() -> None:
    receipt, opening, copy = (
        FOLDER / "opening" / f"facts-trial.{end}" for end in ("zkp", "opening", "parquet")
    )
    assert verify(receipt, table=copy, opening=opening).failure == ""
    refused = verify(receipt, table=pq.read_table(copy)[::-1], opening=opening)
    assert [check.name for check in refused.checks if not check.ok] == ["table"]


def test_an_encrypted_snapshot_restores(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("BACKUP_PASSPHRASE", fixtures.PASSPHRASE)
    snapshot = fixtures.unpack(fixtures.archived(FOLDER / "encrypted.tar.xz"), tmp_path / "snapshot")
    sizes, _ = single.restore(snapshot, tmp_path / "data", None, None)
    expected = json.loads(fixtures.archived(FOLDER / "stored.tar.xz")["expected.json"])
    assert [*sizes.values()] == [len(expected["server"]["entries"])]
