"""Checks that a record which another party made describes exactly a table's values, and says nothing else."""

from __future__ import annotations

from zkp_nb.formats.datasets import DatasetRecord
from zkp_nb.srs import MAX_ROWS, table_depth
from zkp_nb.table import ColumnType, Table
from zkp_nb.table.padding import bucket_of, unpad
from zkp_nb.verification.openings import cast_to_record


def record_fault(record: DatasetRecord, table: Table, srs_id: str, *, is_padded: bool) -> str:
    """How a record differs from one for the table, as the end of a sentence; "" if only its commitments could.

    Raises:
        ProofRejected: its columns, rows or types cannot hold the table.
    """
    if record.srs_id != srs_id:
        return "is under another trusted setup"
    if record.partitions or record.labels or record.depth != table_depth(record.n_rows):
        return "has an unusual layout"
    if record.n_rows > bucket_of(table.n_rows, MAX_ROWS):
        return "has more rows than the table needs"
    if record.is_padded != is_padded:
        return "hides its row count" if record.is_padded else "shows its row count"
    if tuple(column.name for column in record.data_columns) != table.names:
        return "has other columns"
    if any(ColumnType.from_json(column.type).rounded for column in record.data_columns):
        return "has rounded values"
    cells = cast_to_record(table, record)
    if (unpad(cells) if record.is_padded else cells).digest != table.digest:
        return "has types that change some values"
    return ""
