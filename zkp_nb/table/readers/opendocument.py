"""What the XML of an .ods file says about cells, and calamine does not: merged ranges and failed formulas."""

from __future__ import annotations

import re
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import product
from pathlib import Path
from typing import Final, TypeAlias
from xml.etree.ElementTree import Element, ParseError, fromstring

from python_calamine import CalamineSheet

from zkp_nb.errors import TableError

CellRange: TypeAlias = tuple[tuple[int, int], tuple[int, int]]
"""The first and the last cell, each as a row and a column from 0."""

_TABLE: Final = "{urn:oasis:names:tc:opendocument:xmlns:table:1.0}"
_TYPE: Final = "{urn:oasis:names:tc:opendocument:xmlns:office:1.0}value-type"
_EXTENDED_TYPE: Final = "{urn:org:documentfoundation:names:experimental:calc:xmlns:calcext:1.0}value-type"
_ERROR: Final = re.compile(r"#N/?[ADV]|#\S+[!?]|Err:\d+")


def is_opendocument(path: Path) -> bool:
    """By its content, as the libraries decide."""
    if not zipfile.is_zipfile(path):
        return False
    with zipfile.ZipFile(path) as archive:
        return "content.xml" in archive.namelist()


def spanned_ranges(workbook: Path, sheet: CalamineSheet) -> Iterator[CellRange]:
    """Yields the ranges of merged cells."""
    with _reporting_damage(workbook):
        for rows, columns, cell in _cells(workbook, sheet, rb"-spanned"):
            height = _span(cell, "rows")
            width = _span(cell, "columns")
            if height > 1 or width > 1:
                for top, left in product(rows, columns):
                    yield (top, left), (top + height - 1, left + width - 1)


def failed_formulas(workbook: Path, sheet: CalamineSheet) -> Iterator[tuple[int, int, str]]:
    """Yields the row and column, from 0, and the text of each error and of each formula without a result."""
    with _reporting_damage(workbook):
        for rows, columns, cell in _cells(workbook, sheet, rb":formula|error"):
            if text := _failure_text(cell):
                for row, column in product(rows, columns):
                    yield row, column, text


def _failure_text(cell: Element) -> str:
    paragraph = cell.find("{*}p")
    text = "" if paragraph is None else "".join(paragraph.itertext())
    if cell.get(_EXTENDED_TYPE) == "error":
        return text or "#VALUE!"
    formula = cell.get(f"{_TABLE}formula")
    if formula is None or cell.get(_EXTENDED_TYPE):
        return ""
    # A formula that gives the empty string has no type either, but it has an empty paragraph.
    if paragraph is None and not cell.get(_TYPE):
        return formula.removeprefix("of:")
    # The standard has no type for errors, so they are stored as 0 and only their text tells.
    return text if _ERROR.fullmatch(text) else ""


def _cells(workbook: Path, sheet: CalamineSheet, marker: bytes) -> Iterator[tuple[range, range, Element]]:
    """Yields each cell with its rows and columns. Parsing is slow, so it yields none unless the file has the marker."""
    with zipfile.ZipFile(workbook) as archive:
        content = archive.read("content.xml")
    if sheet.end is None or not re.search(marker, content):
        return
    last_row, last_column = sheet.end
    tables = fromstring(content).iterfind("{*}body/{*}spreadsheet/{*}table")
    by_name = {table.get(f"{_TABLE}name"): table for table in tables}
    for rows, row in _with_positions(by_name[sheet.name].iter(f"{_TABLE}table-row"), "rows", last_row):
        for columns, cell in _with_positions(iter(row), "columns", last_column):
            yield rows, columns, cell


def _span(cell: Element, axis: str) -> int:
    written = int(cell.get(f"{_TABLE}number-{axis}-spanned", 1))
    return max(written, 1)  # pandas writes 0 for a single column.


def _with_positions(elements: Iterator[Element], axis: str, last: int) -> Iterator[tuple[range, Element]]:
    """Pairs each row or cell with its positions up to `last`. One element can stand for a million equal ones."""
    start = 0
    for element in elements:
        stop = start + int(element.get(f"{_TABLE}number-{axis}-repeated", 1))
        yield range(start, min(stop, last + 1)), element
        start = stop


@contextmanager
def _reporting_damage(workbook: Path) -> Iterator[None]:
    try:
        yield
    except zipfile.BadZipFile, ParseError, KeyError, ValueError:
        raise TableError(
            f"The workbook {workbook.name!r} is damaged, so its merged cells and errors cannot be found.",
            todo="Open it in a spreadsheet program and save it again.",
        ) from None
