"""Checks a file against published values and the method's record of how they are written."""

from __future__ import annotations

from os.path import commonprefix
from pathlib import Path
from typing import Final

from zkp_nb.errors import ProofRejected
from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.util.files import beginning
from zkp_nb.verification.output_files.grid import Published
from zkp_nb.verification.output_files.text import text_bytes
from zkp_nb.verification.output_files.workbook import check_workbook
from zkp_nb.verification.table_files import check_rows

_COMPRESSED: Final = (".gz", ".bz2", ".xz", ".zst", ".zip")
_SAME_CELLS: Final = {"sep", "encoding", "lineterminator", "quoting", "float_format"}


def needs_data_library(file: OutputFile) -> bool:
    """Whether it has to be read as a table, rather than by `check_output_file`."""
    return file.format in ("parquet", "arrow") or file.path.lower().endswith(_COMPRESSED)


def check_output_file(path: Path, file: OutputFile, published: Published) -> str:
    """Returns a note on what else the file holds, and raises `ZkpError` if it does not hold the values."""
    if not path.is_file():
        raise ProofRejected("It is not a regular file.")
    if file.format == "excel":
        check_workbook(path, file, published)
        return ""
    expected = [text_bytes(file, published, newline) for newline in ("\n", "\r\n")]
    if (actual := beginning(path, len(expected[1]), "The table")) in expected:
        return ""
    table = file.tables[0]
    # What a script writes also depends on dtypes, as in 20 and 20.0, and a method does not fix those.
    if file.format == "csv" and not table.options.model_dump(exclude_defaults=True, exclude=_SAME_CELLS):
        return check_rows(path, *published[table.output])
    line = max((commonprefix([actual, text]) or b"").count(b"\n") for text in expected) + 1  # noqa: RUF071
    raise ProofRejected(f"Line {line:,} is not what the method writes for the published values.")
