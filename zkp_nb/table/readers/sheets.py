"""Workbooks of Excel and LibreOffice, read by calamine."""

from __future__ import annotations

import datetime as dt
import posixpath
import re
import zipfile
from collections.abc import Iterator
from dataclasses import replace
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any, Final
from xml.etree import ElementTree

import pyarrow as pa
from python_calamine import (
    CalamineError,
    CalamineSheet,
    CalamineWorkbook,
    CellError,
    SheetTypeEnum,
    SheetVisibleEnum,
)

from zkp_nb.errors import TableError
from zkp_nb.table.readers.layout import HEAD_ROWS, Grid, skip_to_header, to_table
from zkp_nb.table.readers.merged_cells import load_sheet, merged_ranges
from zkp_nb.table.readers.opendocument import failed_formulas, is_opendocument
from zkp_nb.table.readers.options import Reading, name_list
from zkp_nb.table.readers.sheet_xml import (
    awaits_calculation,
    cells_of,
    failed_cells_in,
    is_xlsx,
    stored_zeros_in,
)
from zkp_nb.table.readers.stacking import read_stacked
from zkp_nb.table.sources.patterns import has_wildcards
from zkp_nb.util.reason_kinds import join_sentences, skipped_content

_MAX_CELLS: Final = 200_000_000
_TO_CHECK: Final = re.compile(rb"""t=["']e["']|<(?:\w+:)?f[ >/]|v>-""")
"""An error, a formula or a negative number."""


def read_workbook(reading: Reading) -> pa.Table:
    """The table in one sheet of a workbook, or in those that a pattern names.

    Raises:
        TableError: the workbook is damaged, or its sheet or layout is ambiguous.
    """
    file = reading.file
    try:
        with Path(file).open("rb") as stream:  # by content: suffixes are often wrong or in upper case
            book = CalamineWorkbook.from_filelike(stream)
        if sheets := _matching_sheets(reading, book):
            parts = {name: replace(file, sheet=name) for name in sheets}
            return read_stacked(
                reading, "sheet", parts, lambda part: _read_sheet(part, sheets[str(part.file.sheet)])
            )
        return _read_sheet(reading, _sheet(reading, book))
    except CalamineError, ElementTree.ParseError, LookupError, StopIteration:
        raise TableError(
            f"The file {file.name!r} cannot be read as a workbook.",
            why="It is damaged, protected by a password, or of another format than its suffix says.",
            todo="Open it in a spreadsheet program and save it as .xlsx without a password.",
        ) from None


def _matching_sheets(reading: Reading, book: CalamineWorkbook) -> dict[str, CalamineSheet]:
    """The visible sheets with content whose names match, if the option is a pattern."""
    pattern = reading.file.sheet
    if not isinstance(pattern, str) or pattern in book.sheet_names or not has_wildcards(pattern):
        return {}
    visible = (
        entry.name
        for entry in book.sheets_metadata
        if entry.typ == SheetTypeEnum.WorkSheet and entry.visible == SheetVisibleEnum.Visible
    )
    matching = (load_sheet(book, name) for name in visible if fnmatchcase(name, pattern))
    sheets = {sheet.name: sheet for sheet in matching if sheet.height}
    if others := [name for name in book.sheet_names if name not in sheets]:
        reading.omitted.append(f"Left out, as hidden, empty or not matching: the sheets {name_list(others)}.")
    return sheets


def _read_sheet(reading: Reading, sheet: CalamineSheet) -> pa.Table:
    file = reading.file
    if sheet.end and (sheet.end[0] + 1) * (sheet.end[1] + 1) > _MAX_CELLS:
        raise TableError(
            f"The sheet {sheet.name!r} spans more than {_MAX_CELLS:,} cells.",
            todo="Delete stray cells far from the table, or export it as CSV.",
        )
    values: list[list[Any]] = sheet.to_python(skip_empty_area=False)
    shows_errors = _restore_errors(reading, sheet, values)
    skipped = file.skip_rows or 0
    skipped += next((at for at, row in enumerate(values[skipped:]) if any(each != "" for each in row)), 0)
    rows = [[_spelled(value) for value in row] for row in values[skipped:]]
    above = skip_to_header(reading, rows[:HEAD_ROWS], range(skipped, skipped + HEAD_ROWS))
    top = skipped + above
    kinds = {}
    for at, column in enumerate(zip(*values[top + 1 :], strict=True)):
        stored = {type(value) for value in column if value != ""}
        if dt.time in stored and stored & {dt.date, dt.datetime}:
            raise _early_date(reading, top + 2 + [*map(type, column)].index(dt.time))
        # Whole numbers read alike under any separators, so text beside them is read as in a CSV file.
        if any(isinstance(value, float) and not value.is_integer() for value in column):
            kinds[at] = "number"
            _check_typed_numbers(reading, column, top + 2)
        elif stored and stored <= {dt.time, dt.timedelta}:
            kinds[at] = "duration"
    if any(start[0] > top for start, _ in merged_ranges(Path(file), sheet)):
        reading.notes.append("The sheet has merged cells. The first has the value, and the others are null.")
    columns = [pa.array(column, pa.large_string()) for column in zip(*rows[above:], strict=True)]
    table = to_table(reading, Grid(columns, top, kinds=kinds))
    if not shows_errors and any(column.null_count for column in table.columns):
        reading.notes.append("In this format an error such as #DIV/0! is read as null; in .xlsx it is not.")
    if not shows_errors and any(isinstance(value, dt.time) for row in values for value in row):
        reading.notes.append(
            "In this format a date before 1900 may be read as a time of day; in .xlsx it is not."
        )
    return table


def _early_date(reading: Reading, row: int) -> TableError:
    """Calamine drops the day of a number below 1, and spreadsheet programs disagree on what it means."""
    return TableError(
        f"A date or time in row {row:,} of {reading.file.name!r} cannot be read.",
        why="Workbooks store dates as numbers from 1900 on. This one is earlier, or it is a time without a date.",
        todo="Store the column as text, in the form 1850-03-04.",
    )


def _sheet(reading: Reading, book: CalamineWorkbook) -> CalamineSheet:
    """The sheet that is asked for, or else the only visible one that holds a table."""
    file = reading.file
    sheets = [each for each in book.sheets_metadata if each.typ == SheetTypeEnum.WorkSheet]
    names = [each.name for each in sheets]
    if file.sheet is not None:
        numbered = {str(at + 1): name for at, name in enumerate(names)}
        if isinstance(file.sheet, str):
            numbered |= {name: name for name in names}
        if str(file.sheet) not in numbered:
            raise TableError(
                f"The workbook {file.name!r} has no sheet {file.sheet!r}.",
                todo=f"Its sheets are {', '.join(map(repr, names))}.",
            )
        chosen = load_sheet(book, numbered[str(file.sheet)])
        others = [name for name in names if name != chosen.name]
    else:
        loaded = (load_sheet(book, name) for name in names)
        filled = [sheet for sheet in loaded if sheet.height]
        hidden = {each.name for each in sheets if each.visible != SheetVisibleEnum.Visible}
        visible = [sheet for sheet in filled if sheet.name not in hidden] or filled
        tables = [sheet for sheet in visible if sheet.height > 1 and sheet.width > 1] or visible
        if not tables:
            raise TableError(f"The workbook {file.name!r} is empty.", todo="Check that it is the right file.")
        if len(tables) > 1:
            raise TableError(
                f"The workbook {file.name!r} has tables in {len(tables)} sheets.",
                todo=f"Add {' or '.join(file.option('sheet', sheet.name) for sheet in tables[:10])}. "
                f"For the rows of all, add {file.option('sheet', '*')}.",
            )
        chosen = tables[0]
        others = [sheet.name for sheet in filled if sheet is not chosen]
    if others:
        skipped = skipped_content(f"{', '.join(map(repr, others))}.")
        reading.omitted.append(join_sentences([f"Read sheet {chosen.name!r}.", skipped]))
    return chosen


def _check_typed_numbers(reading: Reading, column: tuple[Any, ...], first_row: int) -> None:
    """Refuses text such as 1.200 among stored fractions, where it would be taken for 1.2."""
    file = reading.file
    for row, value in enumerate(column if file.known_decimal != "." else (), first_row):
        if isinstance(value, str) and re.fullmatch(r"\s*[-+−]?[1-9]\d{0,2}\.\d{3}\s*", value):
            raise TableError(
                f"A number in row {row:,} of {file.name!r} is stored as text, and is ambiguous.",
                why="Its point may separate thousands or decimals.",
                todo=f"Store it as a number, or add {file.option('decimal', 'point')}.",
            )


def _spelled(value: object) -> str:
    """A cell as it would stand in a CSV file, with all its digits."""
    if isinstance(value, float):
        return repr(value).removesuffix(".0")
    return str(value)


def _restore_errors(reading: Reading, sheet: CalamineSheet, values: list[list[Any]]) -> bool:
    """Puts errors such as #DIV/0! in their cells, which calamine leaves empty. False if the format is not .xlsx.

    Raises:
        TableError: a formula was never calculated, or a date is a negative number.
    """
    workbook = Path(reading.file)
    if is_opendocument(workbook):
        for row, column, _ in failed_formulas(workbook, sheet):
            values[row][column] = ""  # It may be stored as 0.
    if not is_xlsx(workbook):
        return False
    content = _content_to_check(workbook, sheet.name)
    for row, column, cell in failed_cells_in(content):
        if cell.get("t") != "e":
            raise TableError(
                f"A formula in row {row + 1:,} of {reading.file.name!r} has no stored result.",
                why="The program that wrote the workbook did not calculate it.",
                todo="Open the workbook in a spreadsheet program, recalculate all formulas, and save it again.",
            )
        values[row][column] = cell.findtext("{*}v") or "#VALUE!"
    if awaits_calculation(workbook) and (zero := next(stored_zeros_in(content), None)):
        reading.notes.append(
            f"Formulas, as in row {zero[0] + 1:,}, are read as the stored 0, but may never have been calculated. "
            "Recalculate the workbook in a spreadsheet program, and save it again."
        )
    for row, column, cell in cells_of(content):
        if cell.findtext("{*}v", "").startswith("-") and isinstance(values[row][column], dt.time):
            raise _early_date(reading, row + 1)
    return True


def failed_cells_of(workbook: Path, sheet: str) -> Iterator[tuple[int, int, str]]:
    """Yields the row and column, from 0, and the text of each error, and in .xlsx and .ods of uncalculated formulas."""
    if not is_xlsx(workbook):
        yield from _error_cells(workbook, sheet)
        return
    for row, column, cell in failed_cells_in(_content_to_check(workbook, sheet)):
        if cell.get("t") == "e":
            yield row, column, cell.findtext("{*}v") or "#VALUE!"
        else:
            yield row, column, f"={cell.findtext('{*}f')}"


def stored_zeros_of(workbook: Path, sheet: str) -> Iterator[tuple[int, int]]:
    """Yields the row and column, from 0, of each formula of an .xlsx file whose stored 0 may be a placeholder."""
    if awaits_calculation(workbook):
        yield from stored_zeros_in(_content_to_check(workbook, sheet))


def _content_to_check(workbook: Path, sheet: str) -> ElementTree.Element:
    """The XML of a sheet. Parsing is slow, so it is left empty if it has nothing to check."""
    with zipfile.ZipFile(workbook) as archive:
        content = archive.read(_part(archive, sheet))
    return ElementTree.fromstring(content if _TO_CHECK.search(content) else b"<worksheet/>")


def _error_cells(workbook: Path, name: str) -> Iterator[tuple[int, int, str]]:
    with workbook.open("rb") as stream:
        book = CalamineWorkbook.from_filelike(stream)
    sheet = book.get_sheet_by_name(name, load_merged_cells=False)
    if is_opendocument(workbook):
        yield from failed_formulas(workbook, sheet)
        return
    rows: list[list[Any]] = sheet.to_python(skip_empty_area=False, preserve_errors=True)
    for row, cells in enumerate(rows):
        for column, cell in enumerate(cells):
            if isinstance(cell, CellError):
                yield row, column, cell.value


def _part(archive: zipfile.ZipFile, sheet: str) -> str:
    """The name of a sheet's XML file."""
    listed = ElementTree.fromstring(archive.read("xl/workbook.xml")).iterfind("{*}sheets/{*}sheet")
    entry = next(each for each in listed if each.get("name") == sheet)
    key = next(value for name, value in entry.items() if name.endswith("}id"))
    links = ElementTree.fromstring(archive.read("xl/_rels/workbook.xml.rels"))
    target = next(link.attrib["Target"] for link in links if link.get("Id") == key)
    return posixpath.normpath(posixpath.join("/xl", target)).lstrip("/")
