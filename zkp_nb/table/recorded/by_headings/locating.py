"""Finds the table with the agreed headings in a file: its sheet or separator, and its header row."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Final
from xml.etree import ElementTree

import pyarrow as pa
from python_calamine import CalamineError, CalamineSheet, CalamineWorkbook, SheetTypeEnum, SheetVisibleEnum

from zkp_nb.errors import TableError
from zkp_nb.formats.methods.heading_rules import HeadingRules, match_key
from zkp_nb.table.readers import delimited, sheets
from zkp_nb.table.readers.encoding import utf8_content
from zkp_nb.table.readers.layout import HEAD_ROWS, Row, extent
from zkp_nb.table.readers.merged_cells import load_sheet
from zkp_nb.table.readers.options import WORDS, DataFile, Expected, Reading, name_list
from zkp_nb.table.readers.sheet_xml import is_xlsx
from zkp_nb.util.csv_fields import long_fields
from zkp_nb.util.suggestions import did_you_mean

UNCALCULATED: Final = "#a formula without a stored result"
"""Stands for such a cell, which would otherwise look empty."""


@dataclass(frozen=True)
class LocatedTable:
    """The cells of a table.

    Attributes:
        above: the rows before the header.
        columns: the cells below the header. Those of a CSV file are strings, and an empty cell is "".
        sheet: empty for a CSV file.
    """

    above: Sequence[Row]
    header: Row
    columns: Sequence[Sequence[object]]
    sheet: str = ""
    notes: tuple[str, ...] = ()


def locate_in_text(path: Path, rules: HeadingRules) -> LocatedTable:
    """The table in a CSV file. Its separator is the one that sets the agreed headings apart."""
    # Only agreements with the settings of a released edition state no encoding.
    reading = Reading(DataFile(path, encoding=rules.encoding), Expected(is_stored=True))
    agreed = (rules.encoding or "utf-8").upper()
    with _advising(
        f"Save it as CSV in {agreed}, or agree on its encoding with a setting such as encoding=cp1252."
    ):
        data = utf8_content(reading)
    notes = tuple(reading.notes)
    with long_fields():
        heads = {
            separator: [*islice(delimited._Dialect(separator, '"', padded=True).rows(data), HEAD_ROWS)]
            for separator in delimited._DELIMITERS
        }
        rows = {separator: [row for _, row in head] for separator, head in heads.items()}
        headers = _find_headers(rows, rules)
        if not headers:
            raise _missing_header_error(path.name, [(path.name, head) for head in rows.values()], rules)
        separator = min(headers, key=headers.__getitem__)
        if rules.sep not in (None, separator):
            raise TableError(
                f"The fields of {path.name} are separated by {WORDS[separator]}s, which is not the agreed separator.",
                todo="Export it again, or agree on the method without the setting `separator`.",
            )
        lines_above, header = heads[separator][headers[separator]]
        data = delimited._after_lines(data, lines_above)
        dialect = delimited._Dialect(separator, '"', padded=f'{separator} "'.encode() in data)
        with _advising("Correct that line, or delete it if it is not part of the table."):
            delimited._check_quotes(reading, data, dialect, lines_above)
            columns = delimited._split(reading, data, dialect, len(header), lines_above)
    cells = [_shared_strings(column[1:]) for column in columns]
    _refuse_shifted_rows(cells[extent(header) :], headers[separator] + 2, path)
    return LocatedTable(rows[separator][: headers[separator]], header, cells, notes=notes)


def locate_in_workbook(path: Path, rules: HeadingRules) -> LocatedTable:
    """The table in the agreed sheet, or else in the only visible sheet that has the agreed headings."""
    damaged = TableError(
        f"{path.name} cannot be read as a workbook.",
        why="It is empty, damaged, protected by a password, or of another format than .xlsx.",
        todo="Open it in a spreadsheet program, and save it as .xlsx without a password.",
    )
    if not is_xlsx(path):
        raise damaged
    try:
        with path.open("rb") as stream:
            return _locate_in_sheets(CalamineWorkbook.from_filelike(stream), path, rules)
    except CalamineError, ElementTree.ParseError, LookupError, StopIteration:
        raise damaged from None


def cell_text(cell: object) -> str:
    """A cell as it would stand in a CSV file."""
    return sheets._spelled(cell)


def _refuse_shifted_rows(unnamed: Sequence[Sequence[object]], first_row: int, path: Path) -> None:
    """Where lines end in a separator, an unquoted 1,500 can become two fields without making its line longer."""
    for number, row in enumerate(zip(*unnamed, strict=True), first_row):
        if any(str(cell).strip() for cell in row):
            raise TableError(
                f"Row {number} of {path.name} has a value beyond the last heading.",
                todo="Put quotes around any field that holds the separator, or give that column a heading.",
            )


def _locate_in_sheets(book: CalamineWorkbook, path: Path, rules: HeadingRules) -> LocatedTable:
    candidates = {name: load_sheet(book, name) for name in _candidate_sheets(book, path, rules)}
    heads = {name: _first_rows(sheet) for name, sheet in candidates.items()}
    headers = _find_headers(heads, rules)
    if not headers:
        searched = "the agreed sheet" if rules.sheet_name else "the visible sheets"
        places = [(f"the sheet {name!r} of {path.name}", head) for name, head in heads.items()]
        raise _missing_header_error(f"{searched} of {path.name}", places, rules)
    if len(headers) > 1:
        raise TableError(
            f"Several sheets of {path.name} have the agreed headings: {name_list(headers)}.",
            todo="Hand over a copy that has everyone in one sheet, or agree on the setting sheet=NAME.",
        )
    ((name, position),) = headers.items()
    header = heads[name][position]
    _refuse_merged_rows(candidates[name], header, position, rules)
    rows = _rows_with_errors(candidates[name], path)[position + 1 :]
    return LocatedTable(heads[name][:position], header, [*zip(*rows, strict=True)], name)


def _candidate_sheets(book: CalamineWorkbook, path: Path, rules: HeadingRules) -> list[str]:
    worksheets = [sheet for sheet in book.sheets_metadata if sheet.typ == SheetTypeEnum.WorkSheet]
    if rules.sheet_name is None:
        return [sheet.name for sheet in worksheets if sheet.visible == SheetVisibleEnum.Visible]
    if names := [sheet.name for sheet in worksheets if match_key(sheet.name) == match_key(rules.sheet_name)]:
        return names
    raise TableError(
        f"{path.name} has no sheet {rules.sheet_name!r}.",
        why=f"Its sheets are {name_list(book.sheet_names)}.",
        todo="Rename the sheet, or agree on another value of the setting `sheet`.",
    )


def _first_rows(sheet: CalamineSheet) -> list[Row]:
    if sheet.end and (sheet.end[0] + 1) * (sheet.end[1] + 1) > sheets._MAX_CELLS:
        raise TableError(
            f"The sheet {sheet.name!r} spans more than {sheets._MAX_CELLS:,} cells.",
            todo="Delete stray cells far from the table.",
        )
    return [[*map(cell_text, row)] for row in sheet.to_python(skip_empty_area=False, nrows=HEAD_ROWS)]


def _rows_with_errors(sheet: CalamineSheet, path: Path) -> list[list[object]]:
    """All rows, with text for errors such as #N/A and for uncalculated formulas, which calamine leaves empty."""
    rows: list[list[object]] = [[*row] for row in sheet.to_python(skip_empty_area=False)]
    width = len(rows[0])
    for row, column, text in sheets.failed_cells_of(path, sheet.name):
        if column < width:
            # A failed cell below the last value needs a row too.
            rows += ([""] * width for _ in range(len(rows), row + 1))
            rows[row][column] = UNCALCULATED if text.startswith("=") else text
    return rows


def _refuse_merged_rows(sheet: CalamineSheet, header: Row, position: int, rules: HeadingRules) -> None:
    """A merged cell seems to hold its value for several people, but only the first of them has it."""
    agreed = {*map(match_key, rules.headings)}
    for (top, left), (bottom, right) in sheet.merged_cell_ranges:
        headings = [heading for heading in header[left : right + 1] if match_key(heading) in agreed]
        if headings and position < top < bottom:
            raise TableError(
                f"Rows {top + 1} to {bottom + 1} of the sheet {sheet.name!r} are merged in column {headings[0]!r}.",
                todo="Unmerge the cells, and fill in each row.",
            )


def _find_headers(heads: Mapping[str, Sequence[Row]], rules: HeadingRules) -> dict[str, int]:
    """The position of the first row with all agreed headings, for each sheet or separator that has one."""
    headers = {}
    for name, rows in heads.items():
        for position, row in enumerate(rows):
            if not _missing_headings(row, rules):
                headers[name] = position
                break
    return headers


def _missing_headings(row: Row, rules: HeadingRules) -> list[str]:
    present = {*map(match_key, row)}
    return [heading for heading in rules.headings if match_key(heading) not in present]


def _missing_header_error(
    searched: str, heads: Sequence[tuple[str, Sequence[Row]]], rules: HeadingRules
) -> TableError:
    """Names what is missing from the row that comes closest."""
    rows = [
        (place, number, row) for place, head in heads for number, row in enumerate(head, 1) if extent(row)
    ]
    if not rows:
        return TableError(f"There is no table in {searched}: it is empty.", todo="Export the table again.")
    place, number, row = min(rows, key=lambda candidate: len(_missing_headings(candidate[2], rules)))
    missing = _missing_headings(row, rules)
    todo = "Correct the headings, or agree on settings that name those of the file."
    if missing == rules.headings:
        return TableError(
            f"No header was found in {searched}.",
            why=f"None of the first {HEAD_ROWS} rows has any of the agreed headings {name_list(missing)}.",
            todo=todo,
        )
    return TableError(
        f"The header in row {number} of {place} lacks {name_list(missing)}.",
        why=did_you_mean(missing[0], row),
        todo=todo,
    )


def _shared_strings(column: pa.Array[pa.LargeStringScalar]) -> list[object]:
    """Equal cells are one object, which saves most of the memory."""
    coded = column.dictionary_encode()
    distinct = coded.dictionary.to_pylist()
    return [distinct[code] for code in coded.indices.to_numpy().tolist()]


@contextmanager
def _advising(todo: str) -> Iterator[None]:
    """Replaces advice about reading options, which a custodian cannot add to an agreed reading."""
    try:
        yield
    except TableError as error:
        raise TableError(error.what, why=error.why, todo=todo) from None
