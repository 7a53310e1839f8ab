"""The signed receipts and the openings that lie beside a custodian's file."""

from __future__ import annotations

import glob
import re
from contextlib import suppress
from dataclasses import dataclass
from itertools import count
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import ReceiptError
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.project.openings import opened_record
from zkp_nb.table import DataFile
from zkp_nb.table.recorded.names import fixed_folder, format_suffix, source_name
from zkp_nb.table.recorded.stored import StoredReading, chosen_part
from zkp_nb.util.addresses import scheme_of
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.verdict import read_receipt


@dataclass(frozen=True)
class SignedTable:
    """What a handover wrote for one table, unverified."""

    receipt: ReceiptFile
    opening: Opening
    record: DatasetRecord
    reading: StoredReading | None

    @classmethod
    def load(cls, receipt_path: Path) -> SignedTable:
        """Raises `ReceiptError` if a file is missing or damaged."""
        opening_path = receipt_path.with_suffix(".opening")
        if missing := [str(place) for place in (receipt_path, opening_path) if not place.exists()]:
            raise ReceiptError(
                f"There is no {listed(missing, 'or')}.",
                todo="The custodian makes them with `zkp handover FILE`. Keep them beside the table, under its name.",
            )
        receipt, opening = read_receipt(receipt_path), Opening.read(opening_path)
        return cls(receipt, opening, opened_record(receipt, opening), StoredReading.parse(opening.reading))


def default_name(file: DataFile) -> str:
    """The name of a file's table."""
    return source_name(Path(file.name) if scheme_of(file) else Path(file).absolute())


def signed_tables(file: DataFile) -> list[SignedTable]:
    """Those of a file, or of its chosen sheet. Raises `ReceiptError` if there is none."""
    tables = [*map(SignedTable.load, _receipt_paths(file) or [_receipt_path(file, 1)])]
    suffix = format_suffix(file.name)
    tables = [table for table in tables if not table.reading or table.reading.suffix == suffix] or tables
    return [it for it in tables if it.reading and it.reading.part == chosen_part(file)] or tables


def place_for(file: DataFile, name: str, reading: StoredReading) -> Path:
    """Where a new receipt goes: in place of one for the same table, or else under the next free number.

    Raises:
        ReceiptError: another sheet is signed under that name.
    """
    earlier = {}
    for path in _receipt_paths(file):
        with suppress(ReceiptError):  # Signing again is how a damaged handover is mended.
            earlier[path] = SignedTable.load(path)
    for path, table in earlier.items():
        if split_version(table.record.name)[0] != split_version(name)[0]:
            continue
        if table.reading and table.reading.part != reading.part and not reading.library:
            raise ReceiptError(
                f"Another part of {file.name} is signed as {fence(name)}.",
                todo=f"Give this one another name with --name, or delete {path} to replace it.",
            )
        return path
    return next(path for number in count(1) if (path := _receipt_path(file, number)) not in earlier)


def _receipt_path(file: DataFile, number: int) -> Path:
    """For an address, it is in the working directory."""
    folder = Path() if scheme_of(file) else fixed_folder(Path(file))
    return folder / f"{default_name(file)}.signed{f'.{number}' * (number > 1)}.zkp"


def _receipt_paths(file: DataFile) -> list[Path]:
    first = _receipt_path(file, 1)
    paths = first.parent.glob(f"{glob.escape(first.stem)}*.zkp")
    numbered = (path for path in paths if re.fullmatch(r"(\.\d+)?", path.stem.removeprefix(first.stem)))
    return sorted(numbered, key=lambda path: (len(path.name), path))
