"""Checks a file against published values and the record of how they are written."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from zkp_nb.errors import ProofRejected
from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.util.files import beginning
from zkp_nb.util.prefixes import shared_length
from zkp_nb.verification.output_files.content import file_bytes
from zkp_nb.verification.output_files.grid import Published
from zkp_nb.verification.table_files import check_rows, is_plain_csv

_SAME_CELLS: Final = {"sep", "encoding", "lineterminator", "quoting", "float_format"}


def check_output_file(path: Path, file: OutputFile, published: Published, *, exact: bool = True) -> None:
    """Raises `ZkpError` unless the file has the values and nothing more, or as `file_bytes`.

    Args:
        exact: it must have exactly their bytes. Otherwise text may have either line ending, and a simple
            CSV file may show the same values as a script wrote them.
    """
    if not path.is_file():
        raise ProofRejected("It is not a regular file.")
    expected = [file_bytes(file, published, newline) for newline in (["\n"] if exact else ["\n", "\r\n"])]
    if (actual := beginning(path, max(map(len, expected)), "The table")) in expected:
        return
    table, is_csv = file.tables[0], file.format == "csv" and is_plain_csv(path)
    if is_csv and not table.options.model_dump(exclude_defaults=True, exclude=_SAME_CELLS):
        record, rows = published[table.output]
        if uncovered := check_rows(path, record, rows):
            raise ProofRejected(uncovered)
        # Reading a rounded type would hide other digits.
        if not exact and not any(column.type.get("rounded") for column in record.columns):
            return
    matching = max(shared_length(actual, text) for text in expected)
    line = actual.count(b"\n", 0, matching) + 1
    place = f"Line {line:,}" if is_csv or file.format in ("json", "latex", "markdown", "text") else "It"
    raise ProofRejected(f"{place} is not what `zkp run --method FILE` writes for the published values.")
