"""The cells of a published workbook, and the check that a file has those and nothing else.

Readers of workbooks skip what a spreadsheet would show, such as text boxes and number formats. So this reads the XML.
"""

from __future__ import annotations

import math
import re
import zlib
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Final, TypeAlias
from xml.etree.ElementTree import Element, ParseError, fromstring
from zipfile import ZIP_DEFLATED, ZIP_STORED, BadZipFile, ZipFile

from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import ProofRejected
from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.formats.published import MAX_BYTES
from zkp_nb.verification.output_files.grid import Cell, Grid, Published, Time

SheetCell: TypeAlias = str | bool | int | float | datetime

TIME_FORMAT: Final = "YYYY-MM-DD HH:MM:SS"

_MAX_PART_BYTES: Final = 8 * MAX_BYTES
_MAIN: Final = "{http://schemas.openxmlformats.org/spreadsheetml/2006/main}"
_RELATION: Final = "{http://schemas.openxmlformats.org/officeDocument/2006/relationships}id"
_LINKS: Final = {
    "officeDocument": "xl/workbook.xml", "core-properties": "docProps/core.xml", "styles": "xl/styles.xml",
    "extended-properties": "docProps/app.xml", "theme": "xl/theme/theme1.xml", "sharedStrings": "xl/sharedStrings.xml",
}  # fmt: skip
_PARTS: Final = {*_LINKS.values(), "[Content_Types].xml", "_rels/.rels", "xl/_rels/workbook.xml.rels"}
_PLAIN_TAG: Final = re.compile(
    re.escape(_MAIN)
    + "(workbook(Pr|Protection|View)?|bookViews|sheets?|definedNames|calcPr|sst|si|worksheet|outlinePr"
    "|sheet(Pr|Views?|FormatPr|Data)|pageSetUpPr|dimension|selection|pageMargins|row|c|v|is|t)"
)
_HIDING: Final = frozenset({"hidden", "ht", "zeroHeight", "showZeros", "date1904", "topLeftCell"})


def sheet_cells(grid: Grid) -> dict[str, SheetCell]:
    """Those that are not empty, by references such as `B2`."""
    options = grid.options
    rows: list[Sequence[Cell]] = [*grid.header(), *grid.rows]
    return {
        f"{_column_letters(column)}{number}": value
        for number, row in enumerate(rows, options.startrow + 1)
        for column, cell in enumerate(row, options.startcol + 1)
        if (value := _sheet_cell(grid, cell)) != ""
    }


def check_workbook(path: Path, file: OutputFile, published: Published) -> None:
    """Raises `ProofRejected` unless it has exactly the sheets and cells of the values."""
    try:
        with ZipFile(path) as archive:
            _check_archive(archive, [Grid(table, published, file.library) for table in file.tables])
    except (OSError, EOFError, BadZipFile, zlib.error, ParseError, LookupError, ValueError, RuntimeError):
        raise ProofRejected("It is not a plain workbook, or it is damaged.") from None


def _sheet_cell(grid: Grid, cell: Cell) -> SheetCell:
    if isinstance(cell, Time):
        return cell.value if cell.value.year > 1900 else cell.text
    if cell is None or isinstance(cell, Decimal) or (isinstance(cell, int | float) and abs(cell) > 2**53):
        return grid.spell(cell)
    return re.sub(r"[\x00-\x08\x0b-\x1f]", " ", cell) if isinstance(cell, str) else cell


def _column_letters(number: int) -> str:
    return _column_letters((number - 1) // 26) + chr(ord("A") + (number - 1) % 26) if number else ""


def _check_archive(archive: ZipFile, grids: Sequence[Grid]) -> None:
    names, parts = (
        archive.namelist(),
        [f"xl/worksheets/sheet{number + 1}.xml" for number in range(len(grids))],
    )
    _read_links(archive, "_rels/.rels", "")
    links = _read_links(archive, "xl/_rels/workbook.xml.rels", "xl/")
    sheets = _read_plain(archive, "xl/workbook.xml").iter(f"{_MAIN}sheet")
    if [(it.get("name"), it.get("state", "visible"), links[it.attrib[_RELATION]]) for it in sheets] != [
        (grid.table.sheet, "visible", part) for grid, part in zip(grids, parts, strict=True)
    ]:
        raise ProofRejected("It does not show exactly the sheets of the method.")
    if len({*names} & {*_PARTS, *parts}) < len(names):
        raise ProofRejected("It holds more than cells, such as a drawing or a comment.")
    shared = _read_plain(archive, _LINKS["sharedStrings"]) if _LINKS["sharedStrings"] in names else ()
    strings = {str(number): _text_of(item) for number, item in enumerate(shared)}
    unused, formats = {*strings.values()} - {""}, _number_formats(_read_part(archive, _LINKS["styles"]))
    for grid, part in zip(grids, parts, strict=True):
        expected, sheet = sheet_cells(grid), quoted(grid.table.sheet or "")
        for place, cell in _cells_of(_read_plain(archive, part)):
            kind, text = cell.get("t", "n"), _text_of(cell)
            text = strings[text] if kind == "s" else text
            if text and not _shows(expected.pop(place, ""), kind, text, formats[cell.get("s", "0")]):
                raise ProofRejected(f"Cell {place} of the sheet {sheet} has another value or format.")
            unused.discard(text)
        if expected:
            raise ProofRejected(f"Cell {next(iter(expected))} of the sheet {sheet} is empty.")
    if unused:
        raise ProofRejected("It holds text that is in no cell.")


def _shows(value: SheetCell, kind: str, text: str, number_format: str) -> bool:
    if isinstance(value, datetime):
        days = (value - datetime(1899, 12, 30)) / timedelta(days=1)
        return (kind, number_format) == ("n", TIME_FORMAT) and math.isclose(float(text), days, rel_tol=1e-14)
    if number_format != "General":
        return False
    if isinstance(value, bool):
        return (kind, text) == ("b", str(int(value)))
    if kind != "n":
        return kind in ("s", "inlineStr") and text == value
    # A heading may be a number. Writers keep 16 digits.
    return text == value if isinstance(value, str) else text in (str(value), f"{value:.16g}")


def _cells_of(sheet: Element) -> Iterator[tuple[str, Element]]:
    cells = [(row.get("r"), cell) for row in sheet.iterfind(f"{_MAIN}sheetData/{_MAIN}row") for cell in row]
    if len({cell.get("r") for _, cell in cells}) != max(len(cells), len([*sheet.iter(f"{_MAIN}c")])):
        raise ValueError("a cell is repeated, or outside the rows")
    for row, cell in cells:
        place = re.fullmatch("[A-Z]{1,3}([0-9]{1,7})", cell.attrib["r"])
        content = f"{_MAIN}{'is' if cell.get('t') == 'inlineStr' else 'v'}"
        if (
            not place
            or place[1] != row
            or [part.tag for part in cell.iter()][:2] not in ([cell.tag], [f"{_MAIN}c", content])
        ):
            raise ValueError("a cell is malformed")
        yield place[0], cell


def _text_of(element: Element) -> str:
    """Programs disagree on a cell with several values."""
    parts = [*element.iter()]
    if "/".join(part.tag.removeprefix(_MAIN) for part in parts[1:]) not in ("", "v", "t", "is", "is/t"):
        raise ValueError("several values")
    return parts[-1].text or ""


def _number_formats(styles: Element) -> dict[str, str]:
    codes = {it.get("numFmtId"): it.attrib["formatCode"] for it in styles.iter(f"{_MAIN}numFmt")}
    if any(
        entry.attrib["formatCode"].upper() not in (TIME_FORMAT, "YYYY-MM-DD H:MM:SS")
        for entry in styles.iter(f"{_MAIN}numFmt")
    ):
        raise ProofRejected("It has a number format, which could show another value.")
    codes.setdefault("0", "General")
    if any(style.get("numFmtId") not in codes for style in styles.iter(f"{_MAIN}xf")):
        raise ProofRejected("It has a number format, which could show another value.")
    cell_styles = styles.iterfind(f"{_MAIN}cellXfs/{_MAIN}xf")
    return {str(number): codes[style.get("numFmtId")] for number, style in enumerate(cell_styles)}


def _read_links(archive: ZipFile, name: str, folder: str) -> dict[str, str]:
    """A spreadsheet follows these, so they must lead to the parts that are checked."""
    links: dict[str, str] = {}
    for link in _read_part(archive, name):
        kind, target = link.attrib["Type"].rpartition("/")[2], link.attrib["Target"]
        part = target[1:] if target.startswith("/") else folder + target
        if (
            link.attrib["Id"] in links
            or link.get("TargetMode")
            or (kind != "worksheet" and _LINKS[kind] != part)
        ):
            raise ValueError("an unusual link")
        links[link.attrib["Id"]] = part
    return links


def _read_plain(archive: ZipFile, name: str) -> Element:
    root = _read_part(archive, name)
    for element in root.iter():
        has_text = element.tail or (element.text and element.tag not in (f"{_MAIN}v", f"{_MAIN}t"))
        if has_text or not _PLAIN_TAG.fullmatch(element.tag) or not _HIDING.isdisjoint(element.attrib):
            raise ProofRejected("It holds more than values, such as formulas, or merged or hidden cells.")
    return root


def _read_part(archive: ZipFile, name: str) -> Element:
    if archive.getinfo(name).compress_type not in (ZIP_STORED, ZIP_DEFLATED):
        raise ValueError("its size cannot be bounded")
    with archive.open(name) as part:
        data = part.read(_MAX_PART_BYTES + 1)
    if len(data) > _MAX_PART_BYTES or b"<!" in data or b"\0" in data:
        raise ValueError("too long, or with entities or comments")
    return fromstring(data.decode())
