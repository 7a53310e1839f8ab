"""Receipts about partitioned datasets stay valid: neither the split of a claim nor its programs change."""

from __future__ import annotations

from pathlib import Path

import pytest

from zkp_nb import verify


@pytest.mark.quick(cases=["facts"])
@pytest.mark.parametrize("name", ["facts", "filter", "join"])
def test_a_receipt_about_partitions_verifies(name: str) -> None:
    verdict = verify(Path(__file__).with_name("partitions") / f"{name}.zkp", verifier="both")
    assert (verdict.failure, verdict.exact) == ("", True)
