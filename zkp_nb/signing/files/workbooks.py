"""The cells of the sheet that a reader takes from a workbook, and the first rows of the other sheets."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from pathlib import Path

import numpy as np
import pyarrow as pa
from python_calamine import CalamineError, CalamineSheet, CalamineWorkbook, SheetTypeEnum, SheetVisibleEnum

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import TableError
from zkp_nb.signing.files.raw import RawTable, ReaderOptions, Sheet, locate_header
from zkp_nb.table.readers.layout import HEAD_ROWS, Grid, Row
from zkp_nb.table.readers.merged_cells import load_sheet, merged_ranges
from zkp_nb.table.readers.sheets import _MAX_CELLS, _spelled


def read_sheet(path: Path, options: ReaderOptions, names: Collection[str], taken: str) -> RawTable:
    """See `read_raw`."""
    try:
        with path.open("rb") as stream:
            book = CalamineWorkbook.from_filelike(stream)
        entries = [entry for entry in book.sheets_metadata if entry.typ == SheetTypeEnum.WorkSheet]
        contents = {entry.name: load_sheet(book, entry.name) for entry in entries}
    except CalamineError:
        raise TableError(
            f"The file {path.name!r} is damaged, protected by a password, or no workbook."
        ) from None
    sheets = [
        Sheet(entry.name, entry.visible != SheetVisibleEnum.Visible, _head(contents[entry.name]))
        for entry in entries
    ]
    sheet = _chosen_sheet(sheets, options, names, taken)
    if sheet is None or not sheet.head:
        raise TableError(
            f"The sheet that the method reads from {path.name} is {'empty' if sheet else 'missing'}.",
            why=f"The workbook has: {listed(map(fence, contents or ['no sheet']))}.",
        )
    content = contents[sheet.name]
    if content.end and (content.end[0] + 1) * (content.end[1] + 1) > _MAX_CELLS:
        raise TableError(f"The sheet {fence(sheet.name)} spans more than {_MAX_CELLS:,} cells.")
    count, top = locate_header(sheet.head, names, options.skipped_rows)
    stored = [*zip(*content.to_python(skip_empty_area=False)[top:], strict=True)]
    columns = [pa.array([*map(_spelled, column)], pa.large_string()) for column in stored]
    return RawTable(
        Grid(columns, top, kinds=dict.fromkeys(range(len(columns)), "number")),
        has_header=count > 0,
        sheet=sheet,
        other_sheets=[other for other in sheets if other is not sheet and other.head],
        text_cells=[np.array([type(cell) is str for cell in column]) for column in stored],
        merged=merged_ranges(path, content),
    )


def _head(sheet: CalamineSheet) -> list[Row]:
    rows = sheet.to_python(skip_empty_area=False, nrows=HEAD_ROWS) if sheet.height else []
    return [[*map(_spelled, row)] for row in rows]


def _chosen_sheet(
    sheets: Sequence[Sheet], options: ReaderOptions, names: Collection[str], taken: str
) -> Sheet | None:
    stated = taken or options.get("sheet_name sheet_id sheet")
    if stated is None and options.is_library:
        return sheets[0] if sheets else None
    if stated is None:
        return max(
            sheets, key=lambda sheet: (locate_header(sheet.head, names)[0], not sheet.is_hidden), default=None
        )
    if isinstance(stated, str) and (named := [sheet for sheet in sheets if sheet.name == stated]):
        return named[0]
    first = 0 if options.reader.startswith("pandas") else 1
    return next((sheet for number, sheet in enumerate(sheets, first) if str(number) == str(stated)), None)
