"""Reads a small CSV file as the table of a record, without data libraries.

Unlike the readers of sources it skips no title, comment or footer, since a sender could put other numbers there.
"""

from __future__ import annotations

import csv
import io
import re
from collections.abc import Sequence
from contextlib import suppress
from itertools import product
from pathlib import Path
from typing import Final, NamedTuple

from zkp_nb.circuits.wording import count_of, first_few, listed, quoted
from zkp_nb.errors import TableError
from zkp_nb.formats.cells.spelling import format_cell, parse_cells
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.published import MAX_BYTES, MAX_CELLS, Rows
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import beginning
from zkp_nb.util.reason_kinds import ReasonCode
from zkp_nb.util.reasons import Reason

_MAX_FILE_BYTES: Final = 4 * MAX_BYTES
_MAX_HEADER_ROWS: Final = 8
_MAX_INDEX_LEVELS: Final = 32
_SHIFTED: Final = re.compile(r"-?(\d\d|0\.0*[1-9])[\d.]*[eE]")  # 3000e-2 would be read as 3000.
_NULLS: Final = ("", "NA", "N/A", "NaN", "nan", "NaT", "<NA>", "null", "NULL")


class OtherRows(TableError):
    """A file has the table's header, but a number of rows that no blank lines explain."""


class _Layout(NamedTuple):
    """The rows of the header, and the leading columns: either labels, or one of row numbers."""

    header_rows: int
    labels: int
    numbers: int
    level_names: Sequence[str]


def read_rows(file: Path, record: DatasetRecord) -> tuple[Rows, str]:
    """The canonical text of a file's values in the record's order of columns, and a note on what else it holds.

    Raises:
        TableError: it does not have exactly the record's header, row count and types.
        ReceiptError: it cannot be read.
    """
    names = [column.name for column in record.columns]
    # A table that is too large to publish is read only by its owner, or once it has matched its opening.
    is_large = record.n_rows * len(names) > MAX_CELLS and file.is_file()
    max_bytes = file.stat().st_size if is_large else _MAX_FILE_BYTES
    lines, layout = _parse_csv(file, names, max_bytes)
    body = lines[layout.header_rows :]
    while len(body) > record.n_rows and body[-1] == [""]:
        body.pop()
    if len(body) != record.n_rows:
        n_filled = sum(any(map(str.strip, line)) for line in body)
        error_class = TableError if n_filled <= record.n_rows < len(body) else OtherRows
        raise error_class(f"It has {count_of(len(body), 'row')}, and not {record.n_rows:,}.")
    types, rows = [ColumnType.from_json(column.type) for column in record.columns], []
    for number, line in enumerate(body, 1):
        if len(line) != len(lines[0]) or (layout.numbers and not re.fullmatch("-?[0-9]+", line[0])):
            raise TableError(f"Row {number:,} does not fit the header.")
        fields = [*line[layout.labels + layout.numbers :], *line[: layout.labels]]
        row: list[str | None] = []
        for column, type_, text in zip(record.columns, types, fields, strict=True):
            try:
                row.append(_canonical_text(text, type_, column.nullable))
            except ValueError, OverflowError:
                raise TableError(f"Row {number:,} has another value of {quoted(column.name)}.") from None
        rows.append(tuple(row))
    uncovered = [f"the heading {quoted(name)}" for name in layout.level_names if name]
    code: ReasonCode = ""
    if layout.numbers and any(line[0] != str(at) for at, line in enumerate(body)):
        uncovered.append("the row numbers in its first column")
        code = "row-numbers"
    return tuple(rows), Reason(f"No proof covers {listed(uncovered)}.", code=code) if uncovered else ""


def _canonical_text(text: str, type_: ColumnType, nullable: bool) -> str | None:
    if type_.kind == "text":
        return None if nullable and not text else text
    if nullable and text in _NULLS:
        return None
    if _SHIFTED.match(text) or (cells := parse_cells(type_, text)) is None:
        raise ValueError("not of the column's type")
    return format_cell(type_, cells[0])


def _parse_csv(file: Path, names: Sequence[str], max_bytes: int) -> tuple[list[list[str]], _Layout]:
    data = beginning(file, max_bytes, "The table")
    if len(data) > max_bytes:
        raise TableError(f"It is longer than {max_bytes:,} bytes.")
    try:
        text = decode_text(data)
    except UnicodeDecodeError:
        raise TableError("It is not UTF-8 text.") from None
    for delimiter in ",;\t|":
        with suppress(csv.Error):
            reader = csv.reader(io.StringIO(text, newline=""), delimiter=delimiter, strict=True)
            lines = [line or [""] for line in reader]
            if lines and (layout := _detect_layout(lines, names)):
                return lines, layout
    expected = listed(first_few([*map(quoted, names)], 8))
    raise TableError(
        f"Its header does not have {expected} in this order, with any index first, or it is not CSV."
    )


def _detect_layout(lines: Sequence[Sequence[str]], names: Sequence[str]) -> _Layout | None:
    """pandas writes its index first. Below a header of several rows, the index's names get a row of their own."""
    width = len(lines[0])
    if (numbers := width - len(names)) not in (0, 1):
        return None
    most_labels = 0 if numbers else min(width, _MAX_INDEX_LEVELS)
    for depth, labels in product(range(1, min(len(lines), _MAX_HEADER_ROWS) + 1), range(most_labels + 1)):
        header, start, cut = lines[:depth], labels + numbers, len(names) - labels
        if any(len(line) != width for line in header):
            return None
        headings = [*zip(*(line[start:] for line in header), strict=True)]
        index_names = [""] if numbers else names[cut:]
        if depth == 1 and [*header[0][start:]] == names[:cut]:
            if _matches_index_names(header[0][:start], index_names):
                return _Layout(1, labels, numbers, ())
        elif (
            headings
            and [*map(str, headings)] == names[:cut]
            and not any(any(line[1:start]) for line in header)
        ):
            level_names = [line[0] for line in header] if start else []
            below = lines[depth] if depth < len(lines) else []
            if any(below) and not any(below[start:]) and _matches_index_names(below[:start], index_names):
                return _Layout(depth + 1, labels, numbers, level_names)
            if _matches_index_names([""] * start, index_names):
                return _Layout(depth, labels, numbers, level_names)
    return None


def _matches_index_names(headings: Sequence[str], names: Sequence[str]) -> bool:
    """Whether levels with these headings are committed under these names (docs/specification/cells.md)."""
    return len(headings) == len(names) and all(
        name in ((heading, f"{heading}_index") if heading else ("", "index", f"level_{level}"))
        for level, (heading, name) in enumerate(zip(headings, names, strict=True))
    )
