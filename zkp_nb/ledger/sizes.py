"""The size of a receipt, checked before its entry is logged: a verifier refuses files over `MAX_RECEIPT_BYTES`."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from zkp_nb.errors import ReceiptError
from zkp_nb.formats.receipt import MAX_RECEIPT_BYTES
from zkp_nb.formats.records import AssertedEntry, DatasetRecord, ProofEntry

_INCLUSION: Final = 2_048
"""Bytes of one inclusion proof in a log of up to 2^40 entries: a receipt grows with its log."""

_ENVELOPE: Final = 4_096
"""Bytes for the checkpoint, the log's key and the names of fields."""


def check_receipt_size(
    key: bytes, records: Iterable[DatasetRecord], entries: Sequence[ProofEntry | AssertedEntry] = ()
) -> None:
    """Refuses what would not fit one receipt.

    Args:
        key: the verification key, which the receipt holds in base64.
        records: of the tables that the receipt names; repeated ones count once.
        entries: its entry and the steps before it, as far as they are known.

    Raises:
        ReceiptError: the receipt would be too large.
    """
    tables = {record.id: record for record in records}.values()
    size = _ENVELOPE + len(key) * 4 // 3
    size += sum(len(each.canonical()) + _INCLUSION for each in (*tables, *entries))
    if size > MAX_RECEIPT_BYTES:
        columns = sum(len(record.columns) for record in tables)
        raise ReceiptError(
            f"The receipt would take about {size:,} bytes, and the limit is {MAX_RECEIPT_BYTES:,}.",
            why=f"It lists every column of every table that it names, {columns:,} in all.",
            todo="Select the columns that you need before you commit the tables.",
        )
