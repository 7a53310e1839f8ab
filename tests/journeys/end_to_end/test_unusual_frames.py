"""Series, labelled indexes, mixed columns and empty results, from the commitment to a verified receipt."""

from __future__ import annotations

import datetime as dt
import uuid

import pandas as pd
import polars as pl
import pytest

import zkp_nb as zkp
from zkp_nb.errors import ReceiptError, StatementError, StatementFalse
from zkp_nb.ledger import sizes
from zkp_nb.proving.project import Project

SALES = pd.DataFrame(
    {"id": range(12), "shop": [*"abc"] * 4, "remark": pd.Series([1.5, "n/a", 3] * 4, dtype=object)}
)
NONE = SALES[SALES.id > 99]


@pytest.fixture
def local(tmp_path):
    opened = Project(tmp_path / "project")
    yield opened
    opened.close()


def sentence(receipt):
    assert zkp.verify(receipt.to_bytes(), verifier="both").status == "proven"
    return receipt.sentence


def test_series_have_the_accessor():
    for series in (SALES.id, pl.Series([1])):
        assert callable(series.zkp.commit)


def test_claims_about_a_series_and_its_index(local):
    counts = SALES.shop.value_counts()
    assert " is 12" in sentence(local.prove(counts, [zkp.sum("count"), zkp.value_counts("shop")]))


def test_a_commitment_says_that_an_integer_index_is_left_out(local):
    by_year = pd.DataFrame({"x": [3, 7]}, index=[2020, 2021])
    assert "index is not committed" in str(local.commit(by_year))
    assert "index" not in str(local.commit(by_year.reset_index(drop=True)))


def test_a_filter_that_leaves_one_kind_of_a_mixed_column(local):
    numbers = SALES[SALES.remark != "n/a"]
    assert "exactly the rows" in sentence(
        local.prove(numbers, [zkp.filter("remark != 'n/a'")], parents=SALES)
    )
    converted = numbers.astype({"remark": float})
    assert " is 18.0" in sentence(local.prove(converted, [zkp.sum("remark")], parents=SALES))


@pytest.mark.parametrize("claim", [zkp.sum("remark"), zkp.value_counts("remark"), zkp.share("remark > 1")])
def test_numbers_in_a_mixed_column_are_not_computed_with(local, claim):
    with pytest.raises(zkp.ZkpError, match="mixed"):
        local.prove(SALES, [claim])


def test_predicates_on_uuids_and_times_of_day(local):
    visits = pd.DataFrame({"id": [uuid.UUID(int=1), uuid.UUID(int=2)], "at": [dt.time(9), dt.time(17)]})
    for predicate in (zkp.col("id") == uuid.UUID(int=1), zkp.col("at") < dt.time(12)):
        assert sentence(local.prove(visits, [zkp.share(predicate)])).startswith("1 of the 2 rows")


def test_an_empty_result_is_proven_as_a_filter(project, tmp_path):
    parent = project.commit(SALES, "sales")
    receipt = project.prove(NONE, name="none", parents=SALES, hints=[zkp.filter("id > 99")])
    assert "`none` is exactly the rows of `sales` with id > 99" in sentence(receipt)
    receipt.save(tmp_path / "none.zkp")
    assert zkp.trace(tmp_path / "none.zkp").came_from(project.dataset(NONE).id, parent.id)


def test_an_empty_result_needs_a_filter_that_leaves_no_row(local):
    with pytest.raises(StatementFalse, match="lacks 1 row"):
        local.prove(NONE, [zkp.filter("id > 10")], parents=SALES)
    assert local.prove(NONE, parents=SALES, hints=[zkp.filter("id > 10")]).status == "asserted"


def test_an_empty_table_is_committed_and_opened(local):
    receipt = local.prove(NONE, name="none")
    assert str(receipt) == "`none` is committed: 0 rows, 3 columns. [committed]"
    opening = local.opening(NONE)
    assert zkp.verify(receipt, table=NONE, opening=opening, verifier="both")
    assert not zkp.verify(receipt, table=SALES, opening=opening).valid


def test_other_claims_about_an_empty_table_are_refused(local):
    for frame, claim in ((NONE, zkp.mean("id")), (SALES, zkp.in_key("id", NONE)), (SALES, zkp.split(NONE))):
        with pytest.raises(StatementError, match="has no rows"):
            local.prove(frame, [claim], parents=SALES)
    assert local.prove(SALES, parents=NONE).status == "asserted"


def test_a_receipt_that_would_be_too_large_is_not_logged(local):
    wide = pd.DataFrame({"x": [1, 2], "y" * (sizes.MAX_RECEIPT_BYTES // 2): [3, 4]})
    for frame in (wide, wide[:1]):
        local.commit(frame)
    for claims in ([zkp.filter("x < 2")], []):
        with pytest.raises(ReceiptError, match="limit is 4,194,304"):
            local.prove(wide[:1], claims, parents=wide)
    assert local.ledger.size == 2
