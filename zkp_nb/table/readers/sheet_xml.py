"""What the XML of an .xlsx file says about cells that the libraries read as empty or as 0."""

from __future__ import annotations

import re
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import Final
from xml.etree import ElementTree

_ERROR_OR_FORMULA: Final = re.compile(rb"""t=["']e["']|<(?:\w+:)?f[ >/]""")


def is_xlsx(path: Path) -> bool:
    """By its content, as the libraries decide."""
    if not zipfile.is_zipfile(path):
        return False
    with zipfile.ZipFile(path) as archive:
        return "xl/workbook.xml" in archive.namelist()


def cells_of(sheet: ElementTree.Element) -> Iterator[tuple[int, int, ElementTree.Element]]:
    """Each cell with its row and column from 0. A row or cell without a reference follows the one before."""
    row = -1
    for line in sheet.iterfind("{*}sheetData/{*}row"):
        row = int(line.get("r", row + 2)) - 1
        column = -1
        for cell in line.iterfind("{*}c"):
            letters = cell.get("r", "").rstrip("0123456789")[::-1]
            number = sum((ord(letter) - 64) * 26**at for at, letter in enumerate(letters))
            column = number - 1 if letters else column + 1
            yield row, column, cell


def failed_cells_in(sheet: ElementTree.Element) -> Iterator[tuple[int, int, ElementTree.Element]]:
    """Those of `cells_of` that hold an error, or a formula without a stored result."""
    for row, column, cell in cells_of(sheet):
        has_result = cell.findtext("{*}v") or cell.get("t") in ("str", "inlineStr")
        if cell.get("t") == "e" or (not has_result and cell.find("{*}f") is not None):
            yield row, column, cell


def stored_zeros_in(sheet: ElementTree.Element) -> Iterator[tuple[int, int]]:
    """Yields the row and column of each formula whose stored result is 0."""
    for row, column, cell in cells_of(sheet):
        if cell.find("{*}f") is not None and cell.findtext("{*}v") == "0":
            yield row, column


def awaits_calculation(workbook: Path) -> bool:
    """Whether its writer left the formulas to a spreadsheet program. Some then store 0 for each."""
    with zipfile.ZipFile(workbook) as archive:
        settings = ElementTree.fromstring(archive.read("xl/workbook.xml")).find("{*}calcPr")
    if settings is None:
        return False
    is_manual = settings.get("calcMode") == "manual" and settings.get("calcOnSave") in ("0", "false")
    return is_manual or settings.get("fullCalcOnLoad") in ("1", "true")


def fill_failed_cells(workbook: Path, copy: Path, number: int) -> bool:
    """Writes a copy with a number for each error and uncalculated formula. False, and no copy, if there is none."""
    with zipfile.ZipFile(workbook) as archive:
        parts = {name: archive.read(name) for name in archive.namelist()}
    filled = {}
    for name, content in parts.items():
        if name.endswith(".xml") and b"sheetData" in content and _ERROR_OR_FORMULA.search(content):
            sheet = ElementTree.fromstring(content)
            failed = [cell for _, _, cell in failed_cells_in(sheet)]
            for cell in failed:
                cell.set("t", "n")
                cell[:] = [ElementTree.Element(cell.tag.removesuffix("c") + "v")]
                cell[0].text = str(number)
            if failed:
                filled[name] = ElementTree.tostring(sheet)
    if filled:
        with zipfile.ZipFile(copy, "w") as archive:
            for name, content in (parts | filled).items():
                archive.writestr(name, content)
    return bool(filled)
