"""Adopts the tables of a file that lies beside its custodian's signature."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

from zkp_nb.errors import ReceiptError, TableError
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.proving.project.signed_files import SignedTable, signed_tables
from zkp_nb.receipt import Dataset
from zkp_nb.table import DataFile
from zkp_nb.table.files import data_file
from zkp_nb.table.recorded.stored import read_as_signed
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.slips import check_signer

if TYPE_CHECKING:
    from zkp_nb.proving.project.project import Project


def read_handover(
    path: str | os.PathLike[str], custodian: str | None = None
) -> tuple[object, ReceiptFile, Opening]:
    """The first signed table of a file or its chosen sheet, its receipt and its opening. The caller verifies them.

    Raises:
        ReceiptError: a file is missing or damaged, or the receipt lacks the custodian's signature.
    """
    file = data_file(path)
    return _read_signed(file, signed_tables(file)[0], custodian)


def adopt_file(
    project: Project, path: str | os.PathLike[str], custodian: str | None = None
) -> list[tuple[Dataset, ReceiptFile]]:
    """Adopts the signed tables of a file. One that fails gets a warning, unless all do: it may be an outdated one."""
    file, tables = data_file(path), project.workspace.tables
    adopted, failures = [], []
    for signed in signed_tables(file):
        try:
            adopted.append((project.adopt(*_read_signed(file, signed, custodian)), signed.receipt))
        except (ReceiptError, TableError) as error:
            failures.append((signed.record, error))
        else:
            tables.adopted().note_file(signed.record, file, signed.reading)
    if not adopted:
        raise failures[0][1]
    for record, failure in failures:
        tables.warn(record, f"It is not adopted. {failure}")
    return adopted


def _read_signed(
    file: DataFile, signed: SignedTable, custodian: str | None
) -> tuple[object, ReceiptFile, Opening]:
    check_signer(signed.record, signed.receipt.signatures_on(signed.record.id), custodian)
    return read_as_signed(file, signed.record, signed.reading), signed.receipt, signed.opening
