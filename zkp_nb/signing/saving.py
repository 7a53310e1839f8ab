"""Writes the values of a requested table for its signer: exactly as CSV, and as a workbook of text cells."""

from __future__ import annotations

import io
import re
import zipfile
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from itertools import chain, islice
from pathlib import Path
from typing import Any, Final

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.errors import TableError
from zkp_nb.signing.values import Mask, Rows, Texts, ValueColumn
from zkp_nb.util.files import write_private
from zkp_nb.util.git import keep_from_git

_SHEET_ROWS: Final = 1_048_575
"""Below the header. Further rows go into further sheets."""

_SHEET_COLUMNS: Final = 16_384
_CELL_LENGTH: Final = 32_767
_NEEDS_ESCAPE: Final = re.compile(r"[\x00-\x08\x0b-\x1f\ufffe\uffff]|_(?=x[0-9A-Fa-f]{4}_)")
"""What XML cannot hold or would change, and text that looks like the escape for it."""

_FORMULA: Final = r"(?s)^[\s\pZ\x0b\x1c-\x1f\x85]*(?:=|[-+@].*[^\pN.,\s\pZ])"
"""What a spreadsheet program evaluates in a CSV file, with or without quotes. A signed number is no formula."""

_NAMED_CELLS: Final = 10


def write_csv(values: Sequence[ValueColumn], path: Path) -> None:
    """Writes the values exactly. Each is quoted, so that null differs from an empty string."""
    texts = _texts(values)
    lines = []
    for row in chain([texts.keys()], zip(*texts.values(), strict=True)):
        cells = ("" if text is None else '"' + text.replace('"', '""') + '"' for text in row)
        lines.append(",".join(cells) + "\r\n")
    _write_once(path, "".join(lines).encode(), bytes)


def write_workbook(values: Sequence[ValueColumn], path: Path) -> None:
    """Writes the values as text cells, which no spreadsheet program converts or evaluates."""
    from openpyxl import Workbook
    from openpyxl.cell import WriteOnlyCell
    from openpyxl.writer.excel import ExcelWriter

    def text_cell(text: str) -> object:
        cell = WriteOnlyCell(sheet, _NEEDS_ESCAPE.sub(_escape, text))
        cell.data_type = "s"
        cell.number_format = "@"
        return cell

    texts = _texts(values)
    _check_fits_workbook(texts)
    rows, size = zip(*texts.values(), strict=True), values[0].cells.rows
    workbook = Workbook(write_only=True)
    # Without a time in it, a second call can recognise the file.
    workbook.properties.created = workbook.properties.modified = datetime(2000, 1, 1)
    for number, _ in enumerate(range(0, size or 1, _SHEET_ROWS), 1):
        sheet = workbook.create_sheet(f"Values {number}" if size > _SHEET_ROWS else "Values")
        sheet.freeze_panes = "A2"
        sheet.append([text_cell(name) for name in texts])
        for row in islice(rows, _SHEET_ROWS):
            sheet.append([text_cell(text) if text else None for text in row])
    content = io.BytesIO()
    ExcelWriter(workbook, zipfile.ZipFile(content, "w", zipfile.ZIP_DEFLATED)).save()
    _write_once(path, content.getvalue(), _members_of)


def formula_warning(values: Sequence[ValueColumn]) -> str:
    """Returns a sentence that names the cells which a spreadsheet program would run as formulas, or ""."""
    count, named = 0, []
    for column in values:
        if _are_formulas(pa.array([column.name]))[0]:
            count += 1
            named.append(f"the heading {fence(column.name)}")
        rows = _formula_rows(column)
        count += len(rows)
        named += [f"{fence(column.name)} in data row {row + 1:,}" for row in rows[:_NAMED_CELLS]]
    if not count:
        return ""
    if count > _NAMED_CELLS:
        named[_NAMED_CELLS:] = [f"{count - _NAMED_CELLS:,} more"]
    return (
        f"In a CSV file, a spreadsheet program would run {count_of(count, 'cell')} as a formula, "
        f"and show something else than what you sign: {listed(named)}."
    )


def _formula_rows(column: ValueColumn) -> Rows:
    if column.kind == "text":
        formulas = pa.array(_are_formulas(column.strings.dictionary), pa.bool_())
        is_formula = formulas.take(column.strings.indices)
        return np.flatnonzero(is_formula.fill_null(False).to_numpy(zero_copy_only=False))
    if column.kind != "mixed":
        return []
    strings = [value if isinstance(value, str) else "" for value in column.objects(range(column.cells.rows))]
    return np.flatnonzero(_are_formulas(pa.array(strings)))


def _are_formulas(texts: Any) -> Mask:
    are_formulas: Mask = pc.match_substring_regex(texts, _FORMULA).to_numpy(zero_copy_only=False)
    return are_formulas


def _texts(values: Sequence[ValueColumn]) -> dict[str, Texts]:
    """Returns the cells of each column."""
    texts = {}
    for column in values:
        try:
            texts[column.name] = column.texts()
        except TableError:
            raise TableError(
                f"The column {fence(column.name)} cannot be written as text.",
                why="It has a date outside the years 1 to 9999.",
                todo="Ask the author for a request without that column.",
            ) from None
    return texts


def _escape(found: re.Match[str]) -> str:
    return f"_x{ord(found[0]):04X}_"


def _check_fits_workbook(columns: Mapping[str, Texts]) -> None:
    advice = "Read the CSV file with another program, or compare the table with your own file."
    if len(columns) > _SHEET_COLUMNS:
        raise TableError(f"A workbook holds at most {_SHEET_COLUMNS:,} columns.", todo=advice)
    for name, texts in columns.items():
        for text in filter(None, (name, *texts)):
            if len(text) > _CELL_LENGTH // 7 and len(_NEEDS_ESCAPE.sub(_escape, text)) > _CELL_LENGTH:
                raise TableError(
                    f"A text in {fence(name[:100])} is too long for a workbook.",
                    why=f"A cell holds at most {_CELL_LENGTH:,} characters.",
                    todo=advice,
                )


def _members_of(workbook: bytes) -> object:
    """Returns the content of a workbook without the times in its archive."""
    try:
        with zipfile.ZipFile(io.BytesIO(workbook)) as archive:
            return [(name, archive.read(name)) for name in archive.namelist()]
    except zipfile.BadZipFile:
        return None


def _write_once(path: Path, content: bytes, essence_of: Callable[[bytes], object]) -> None:
    """Writes a file, unless that would replace one with other content."""
    try:
        if path.exists() and essence_of(path.read_bytes()) != essence_of(content):
            raise TableError(f"{path} exists already.", todo="Move it away, or name another folder.")
        keep_from_git(path)
        write_private(path, content)
    except OSError as error:
        raise TableError(f"{path} cannot be written.", why=f"{error.strerror}.") from None
