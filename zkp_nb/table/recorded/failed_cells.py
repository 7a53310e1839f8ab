"""Refuses errors and uncalculated formulas in a workbook, which pandas and polars read as empty cells."""

from __future__ import annotations

from collections.abc import Collection
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import TableError
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.table import from_frame
from zkp_nb.table.readers.sheet_xml import fill_failed_cells, is_xlsx
from zkp_nb.table.recorded.columns import committable_part
from zkp_nb.table.recorded.libraries import read_source
from zkp_nb.table.sources.patterns import is_pattern, matching_files

_FILLER: Final = 113
"""It fits every numeric type, is a valid date, and is no usual code for a missing value."""


def refuse_failed_cells(reading: SourceReading, path: Path, columns: Collection[str]) -> None:
    """Only the reader knows which cells end up in these columns, so it also reads a copy in which they are filled."""
    for workbook in filter(is_xlsx, matching_files(path).values() if is_pattern(path) else [path]):
        with TemporaryDirectory() as folder:
            if not fill_failed_cells(workbook, copy := Path(folder, "filled.xlsx"), _FILLER):
                continue
            original = _digests(reading, workbook)
            try:
                filled = _digests(reading, copy)
            except TableError:
                raise _refusal(workbook.name) from None  # The reader met a filled cell.
        if changed := [name for name in columns if filled.get(name) != original.get(name)]:
            raise _refusal(f"Column {quoted(changed[0])} of {workbook.name}")


def _digests(reading: SourceReading, workbook: Path) -> dict[str, bytes]:
    table = from_frame(committable_part(read_source(reading, workbook), ()))
    return dict(zip(table.names, table.column_digests, strict=True))


def _refusal(place: str) -> TableError:
    return TableError(
        f"{place} has an error such as #N/A, or a formula without a stored result.",
        why="The method would take it for an empty cell.",
        todo="Open the workbook in a spreadsheet program, correct or clear the errors, and save it.",
    )
