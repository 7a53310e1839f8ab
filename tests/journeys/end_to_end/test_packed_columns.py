"""A column of packed strings from the commit to the reader's check, on either ledger."""

from __future__ import annotations

import pandas as pd
import pytest

from zkp_nb.proving import claims
from zkp_nb.verification.verdict import verify

pytestmark = pytest.mark.slow("workflows")

LONG = "special deposits haggle about the requests"
ORDERS = pd.DataFrame({"comment": [LONG, "", None, "é, and more", LONG + "!"], "paid": [True] * 4 + [False]})


def test_commit_filter_search_and_open(project, tmp_path):
    project.commit(ORDERS, "orders", widths={"comment": 50})
    kept = ORDERS[ORDERS.comment.isin([LONG, ""])]
    receipt = project.prove(
        kept, [claims.filter(f"comment in [{LONG!r}, '']")], parents=[ORDERS], name="kept"
    )
    assert {each.columns[0].type["length"] for each in receipt.file.records().values()} == {62}
    assert receipt.file.version == 4

    kept.to_parquet(path := tmp_path / "kept.parquet")
    opening = project.opening(kept)
    assert verify(receipt, table=path, opening=opening, verifier="both").ok
    assert not verify(receipt, table=kept.replace(LONG, LONG + "\0"), opening=opening).valid

    query = claims.query("SELECT count(*) > 1 AS many FROM t WHERE comment LIKE '%deposits%'", t=ORDERS)
    receipt = project.prove(pd.DataFrame({"many": [True]}), [query])
    assert receipt.exact
    assert verify(receipt).ok
    assert b"haggle" not in receipt.to_bytes()


def test_two_packed_columns_are_compared(project):
    pairs = pd.DataFrame({"a": [LONG, LONG, "x"], "b": [LONG, LONG + "!", "x"]})
    project.commit(pairs, "pairs", widths={"a": 50, "b": 50})
    receipt = project.prove(pairs[pairs.a == pairs.b], [claims.filter("a == b")], parents=[pairs])
    assert verify(receipt).ok
