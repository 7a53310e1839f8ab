"""Checks that a file holds a committed table, by published values or by an opening.

Each check returns a note on what else the file holds, and raises `ZkpError` if it is another table. It raises
`ImportError` if the file needs a data library that is not installed.
"""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import ProofRejected, TableError
from zkp_nb.formats.published import MAX_CELLS, PublishedValues, Rows
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.reasons import as_reason
from zkp_nb.verification.loading.csv_files import csv_match
from zkp_nb.verification.loading.notes import FileMatch
from zkp_nb.verification.loading.parquet_values import NotReadable
from zkp_nb.verification.openings import Opening, recorded_rows
from zkp_nb.verification.published import check_values
from zkp_nb.verification.small_parquet import match_small_parquet
from zkp_nb.verification.strict_csv import OtherRows, read_rows
from zkp_nb.verification.verifiers import Verifier

_NOT_CSV: Final = re.compile(
    r"\.(parquet|pq|arrows?|feather|ipc|xls[xmb]?|ods|(nd)?jsonl?|gz|bz2|xz|zst|zip)"
)


def is_plain_csv(file: Path) -> bool:
    """Whether a table in this file would be uncompressed CSV."""
    return file.is_file() and not _NOT_CSV.fullmatch(file.suffix.lower())


def rows_in_file(file: Path, record: DatasetRecord) -> Rows:
    """Returns the canonical text of a file's values. A CSV file needs no data library."""
    if is_plain_csv(file):
        rows, _ = read_rows(file, record)
        return rows
    return recorded_rows(file, record)


def check_rows(file: Path, record: DatasetRecord, rows: Rows) -> str:
    """Checks a CSV file against known values. CSV cannot tell an empty string from null."""
    actual, note = read_rows(file, record)
    for number, (own, expected) in enumerate(zip(actual, rows, strict=True), 1):
        for column, left, right in zip(record.columns, own, expected, strict=True):
            if (left or "") != (right or ""):
                raise ProofRejected(f"Row {number:,} has another value of {quoted(column.name)}.")
    return note


def check_file(
    file: Path, record: DatasetRecord, evidence: PublishedValues | Opening, key: bytes, verifier: Verifier
) -> str:
    """Checks a file against the record's opening, or its values from a verified receipt."""
    if isinstance(evidence, PublishedValues):
        if is_plain_csv(file):
            return check_rows(file, record, evidence.rows)
        evidence = Opening(dataset=record.id, seed=evidence.seed, proof=evidence.proof)
    return match_file(file, record, evidence, key, verifier).note


def match_file(
    file: Path, record: DatasetRecord, opening: Opening, key: bytes, verifier: Verifier
) -> FileMatch:
    """Checks a file against the record's opening, and returns the notes one by one."""
    mismatch = None
    is_small = (
        not (record.partitions or record.is_padded) and 0 < record.n_rows * len(record.columns) <= MAX_CELLS
    )
    if is_small and opening.version in (2, 4) and is_plain_csv(file):
        try:
            return _match_small_csv(file, record, opening, key, verifier)
        except OtherRows as error:
            mismatch = ProofRejected(error.what)
        except TableError:
            pass  # The full reader knows more dialects.
        except ProofRejected:
            # The full reader may take a string such as NA for null.
            if not any(column.nullable and "head" in column.commitments for column in record.columns):
                mismatch = ProofRejected("At least one value differs, or stands in another row.")
    try:
        return opening.match(file, record, key, verifier)
    except ImportError:
        if mismatch:
            raise mismatch from None
        if file.suffix.lower() in (".parquet", ".pq"):
            with suppress(NotReadable):
                return match_small_parquet(file, record, opening, key, verifier)
        raise


def _match_small_csv(
    file: Path, record: DatasetRecord, opening: Opening, key: bytes, verifier: Verifier
) -> FileMatch:
    rows, note = read_rows(file, record)
    values = PublishedValues(rows=rows, labels=0, seed=opening.seed, proof=opening.proof)
    opening.check_seal(check_values(values, record, key, verifier))
    data = file.read_bytes()
    match = csv_match(data, decode_text(data).encode(), record, record.n_rows)
    if not note or any(as_reason(other).code == "row-numbers" for other in match.notes):
        return match
    return match._replace(notes=(note, *match.notes))
