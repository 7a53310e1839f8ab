"""Finds the merged cells of a sheet. Calamine reports them for every format except .ods."""

from __future__ import annotations

from pathlib import Path

from python_calamine import CalamineSheet, CalamineWorkbook, MergedCellsNotSupported

from zkp_nb.table.readers.opendocument import CellRange, spanned_ranges


def load_sheet(book: CalamineWorkbook, name: str) -> CalamineSheet:
    """Loads a sheet so that `merged_ranges` can be called on it."""
    try:
        return book.get_sheet_by_name(name, load_merged_cells=True)
    except MergedCellsNotSupported:
        return book.get_sheet_by_name(name, load_merged_cells=False)


def merged_ranges(workbook: Path, sheet: CalamineSheet) -> list[CellRange]:
    """The ranges of merged cells in one sheet of a workbook."""
    try:
        return sheet.merged_cell_ranges
    except MergedCellsNotSupported:
        return [*spanned_ranges(workbook, sheet)]
