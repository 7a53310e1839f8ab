"""Vaults store digests, so they must not depend on how they are computed."""

import numpy as np
import pandas as pd
import pytest

from zkp_nb import _core
from zkp_nb.table import digests, from_frame

FIRST_RELEASE = "d111a2e8aaa3621e973d99a2e92dfe6ff38eb01aea1663f0dd149df8760e95d5"
"""The digest of the frame below, computed by e31a740."""


@pytest.mark.parametrize("in_batches", [False, True])
def test_a_long_table_keeps_its_digest(in_batches, monkeypatch):
    monkeypatch.setattr(_core, "sha256_prefers_batches", lambda: in_batches)
    monkeypatch.setattr(digests, "_digests", digests.WeakKeyDictionary())
    rows = np.arange(70_000)
    frame = pd.DataFrame(
        {
            **{f"n{power}": rows**power - 5 for power in range(1, 4)},
            **{f"m{modulus}": rows % modulus for modulus in range(2, 16)},
            "price": np.where(rows % 9, rows / 4, np.nan),
            "state": np.array(["CA", "NY", None], object)[rows % 3],
            "note": [f"é{row}" * (row % 31) for row in rows],
            "code": [f"{row % 5000}" for row in rows],
        }
    )
    assert from_frame(frame).digest.hex() == FIRST_RELEASE
