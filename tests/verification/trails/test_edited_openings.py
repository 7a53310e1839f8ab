"""Whoever passes an opening on can edit it. No edit makes another file pass."""

import json
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.verification.trails.conftest import check, parts_of
from zkp_nb.errors import ReceiptError
from zkp_nb.verification.openings import Opening


def with_reading(suffix, reader, **options):
    library = {"file": "the file", "reader": reader, "options": {k: repr(v) for k, v in options.items()}}
    reading = json.dumps({"suffix": suffix, "library": library})
    return Opening.read("older.opening").model_copy(update={"reading": reading})


def test_a_reading_is_never_applied_to_a_frame(signed):
    frame = pd.read_csv("older.csv")
    frame.assign(pay=99_000, ref=frame.pay).to_csv("other_pay.csv", index=False)
    pd.concat([frame, frame.assign(pay=250_000)]).to_csv("more.csv", index=False)
    pd.concat([frame.assign(pay=250_000), frame]).to_parquet("more.parquet", index=False)
    renamed = {"header": 0, "names": ["team", "age", "x", "pay"], "usecols": ["team", "age", "pay"]}
    forgeries = {
        "other_pay.csv": with_reading(".csv", "pandas.read_csv", **renamed),
        "more.csv": with_reading(".csv", "pandas.read_csv", nrows=len(frame)),
        "more.parquet": with_reading(".parquet", "pandas.read_parquet", filters=[("pay", "<", 250_000)]),
    }
    manifest, receipts = parts_of("older.html")
    receipt = next(receipt for receipt in receipts if manifest.frame in receipt.spoken_of)
    assert zkp.verify(receipt, table="older.csv", opening=forgeries["more.csv"]).valid
    for file, opening in forgeries.items():
        assert check("older.html", signed.editor, table=file, opening=opening).status == "failed"
        unsealed = opening.model_copy(update={"version": 2, "seal": None})
        assert not zkp.verify(receipt, table=file, opening=opening).valid
        assert not zkp.verify(receipt, table=file, opening=unsealed).valid


def test_the_limit_of_an_opening_is_named(tmp_path):
    Path(tmp_path, "large.opening").write_bytes(b" " * 2**19)
    with pytest.raises(ReceiptError, match="at most 256 KiB"):
        Opening.read(tmp_path / "large.opening")
