"""Released receipts verify, and are weak where the prover's choices could change what a constant means."""

from __future__ import annotations

import tarfile
from pathlib import Path

import pytest

import zkp_nb as zkp

REASONS = {
    "v1/table-case": "combined with floats",
    "v2/table-case": "combined with floats",
    "v1/partitions-key": "combined with floats",
    "v1/partitions-cast": "cast to FLOAT",
    "v2/partitions-cast": "cast to FLOAT",
    **dict.fromkeys(["v1/table-key", "v2/table-key", "v1/partitions-literal", "v2/partitions-literal"]),
}


@pytest.mark.parametrize(("name", "reason"), REASONS.items())
def test_only_an_affected_receipt_is_weak(name, reason, tmp_path):
    path = tmp_path / "receipt.zkp"
    with tarfile.open(Path(__file__).with_name("meaning.tar.xz")) as archive:
        path.write_bytes(archive.extractfile(f"{name}.zkp").read())
    verdict = zkp.verify(path)
    audit = zkp.audit([path], {"allow": {"untrusted_setup": True}})
    assert (verdict.failure, verdict.exact, audit.ok) == ("", not reason, not reason)
    if reason:
        assert reason in verdict.weaknesses[0]
        assert "exactly" not in verdict.sentence
        assert reason in " ".join(str(audit).split())
        assert zkp.audit([path], {"allow": {"untrusted_setup": True, "weak": True}}).ok
