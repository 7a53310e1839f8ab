"""Finds the merged cells of a sheet. Calamine reports them for every format except .ods."""

from __future__ import annotations

import zipfile
from collections.abc import Iterator
from itertools import product
from pathlib import Path
from typing import Final
from xml.etree import ElementTree

from python_calamine import CalamineSheet, CalamineWorkbook, MergedCellsNotSupported

from zkp_nb.errors import TableError

CellRange = tuple[tuple[int, int], tuple[int, int]]
"""The first and the last cell, each as a row and a column from 0."""

_TABLE: Final = "{urn:oasis:names:tc:opendocument:xmlns:table:1.0}"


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
        return _opendocument_ranges(workbook, sheet)


def _opendocument_ranges(workbook: Path, sheet: CalamineSheet) -> list[CellRange]:
    try:
        with zipfile.ZipFile(workbook) as archive:
            content = archive.read("content.xml")
        if sheet.end is None or b"-spanned" not in content:
            return []
        tables = ElementTree.fromstring(content).iterfind("{*}body/{*}spreadsheet/{*}table")
        by_name = {table.get(f"{_TABLE}name"): table for table in tables}
        return [*_spanned_ranges(by_name[sheet.name], *sheet.end)]
    except (zipfile.BadZipFile, ElementTree.ParseError, KeyError, ValueError):
        raise TableError(
            f"The workbook {workbook.name!r} is damaged, so its merged cells cannot be found.",
            todo="Open it in a spreadsheet program and save it again.",
        ) from None


def _spanned_ranges(table: ElementTree.Element, last_row: int, last_column: int) -> Iterator[CellRange]:
    for rows, row in _with_positions(table.iter(f"{_TABLE}table-row"), "rows", last_row):
        for columns, cell in _with_positions(iter(row), "columns", last_column):
            height = _span(cell, "rows")
            width = _span(cell, "columns")
            if height > 1 or width > 1:
                for top, left in product(rows, columns):
                    yield (top, left), (top + height - 1, left + width - 1)


def _span(cell: ElementTree.Element, axis: str) -> int:
    written = int(cell.get(f"{_TABLE}number-{axis}-spanned", 1))
    return max(written, 1)  # pandas writes 0 for a single column.


def _with_positions(
    elements: Iterator[ElementTree.Element], axis: str, last: int
) -> Iterator[tuple[range, ElementTree.Element]]:
    """Pairs each row or cell with its positions up to `last`. One element can stand for a million equal ones."""
    start = 0
    for element in elements:
        stop = start + int(element.get(f"{_TABLE}number-{axis}-repeated", 1))
        yield range(start, min(stop, last + 1)), element
        start = stop
