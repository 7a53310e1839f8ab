"""Reads the cells of a file, and writes other cells in the same layout.

Cells of text files stay text, so that any reader infers the same types from the dummy as from the real file.
A dummy file is built anew, so no title, comment or metadata of the real one can reach it.
"""

from __future__ import annotations

import csv
import gzip
import io
import json
from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass, field, replace
from itertools import zip_longest
from json import detect_encoding
from pathlib import Path
from typing import Any, Final, NamedTuple, TypeAlias

import openpyxl
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
from pyarrow import feather
from python_calamine import CalamineError, CalamineWorkbook, SheetTypeEnum

from zkp_nb.errors import TableError
from zkp_nb.stories.dummies.headers import continues_its_rows, is_like_its_rows, require_header
from zkp_nb.table.files import reading_errors
from zkp_nb.table.readers import delimited, encoding, layout
from zkp_nb.table.readers.options import DataFile, Reading
from zkp_nb.util.csv_fields import long_fields

Cells: TypeAlias = list[Hashable]

_LEFT_OUT: Final = "# Dummy data"
_MIN_ROWS_OF_TEXT: Final = 10


@dataclass(eq=False)
class Sheet:
    """One table of a file.

    Attributes:
        name: "" unless the file is a workbook.
        above, below: the rows around the data, in which only the headings are real.
        limits: the largest integer that the type of a column holds, if it has one.
        has_doubtful_header: the row that was taken for the header could be data.
        is_header_made_up: the first row was taken for data, although nobody said so.
    """

    columns: dict[str, Cells] = field(repr=False)
    name: str = ""
    above: Sequence[Sequence[Hashable]] = ()
    below: Sequence[Sequence[Hashable]] = ()
    limits: dict[str, int] = field(default_factory=dict)
    has_doubtful_header: bool = False
    is_header_made_up: bool = False

    @property
    def n_rows(self) -> int:
        """The number of rows of data."""
        return max(map(len, self.columns.values()), default=0)

    def all_rows(self) -> list[Sequence[Hashable]]:
        """The rows of the file."""
        return [*self.above, *zip(*self.columns.values(), strict=True), *self.below]


class OpenedFile(NamedTuple):
    """The tables of a file, and a function that gives the content of a like file with other tables."""

    sheets: list[Sheet]
    encode: Callable[[Sequence[Sheet]], bytes]


def open_file(file: DataFile) -> OpenedFile:
    """Raises `TableError` if the file cannot be read, or if its format cannot be written."""
    name = file.name.lower()
    for suffixes, opener in _OPENERS.items():
        if name.endswith(suffixes):
            with reading_errors(file):
                return opener(file)
    raise TableError(
        f"No dummy file can be made in the format of {file.name}.",
        todo="Export the table as CSV, .xlsx, Parquet, Feather or Stata, and have the script read that file.",
    )


def _open_text(file: DataFile) -> OpenedFile:
    reading = Reading(file)
    data = encoding.utf8_content(reading)
    usual = "\t" if ".tsv" in file.name.lower() else ","
    with long_fields():
        delimiter = file.delimiter or delimited._delimiter(reading, data, usual, 0)
        rows = [
            *csv.reader(
                io.StringIO(data.decode(), newline=""), delimiter=delimiter, quotechar=file.quote or '"'
            )
        ]
    codec = file.encoding or detect_encoding(encoding.decompressed_content(reading))

    def encode(sheets: Sequence[Sheet]) -> bytes:
        text = io.StringIO()
        writer = csv.writer(text, delimiter=delimiter, quotechar=file.quote or '"', lineterminator="\n")
        writer.writerows(sheets[0].all_rows())
        content = text.getvalue().encode(codec, "replace")
        return gzip.compress(content) if file.name.lower().endswith(".gz") else content

    return OpenedFile([_sheet_of(file, rows)], encode)


def _open_workbook(file: DataFile) -> OpenedFile:
    try:
        book = CalamineWorkbook.from_filelike(io.BytesIO(Path(file).read_bytes()))
        names = [entry.name for entry in book.sheets_metadata if entry.typ == SheetTypeEnum.WorkSheet]
        contents = {
            name: book.get_sheet_by_name(name, load_merged_cells=False).to_python(skip_empty_area=False)
            for name in names
        }
    except CalamineError:
        raise TableError(
            f"The file {file.name!r} is damaged, protected by a password, or no workbook."
        ) from None
    sheets = [
        _sheet_of(file, rows, name) if len(names) == 1 or _is_table(rows) else Sheet({}, name)
        for name, rows in contents.items()
    ]
    return OpenedFile(sheets, _encode_workbook)


def _is_table(rows: Sequence[Sequence[Hashable]]) -> bool:
    """The first line of a cover sheet or of notes must not be copied as a header."""
    head = _head_of(rows)
    top = layout.find_header(head)
    if len(head) < top + 3 or layout.extent(head[top]) < 2:
        return False
    return len(head) > top + _MIN_ROWS_OF_TEXT or layout._heads_values(head, top)


def _encode_workbook(sheets: Sequence[Sheet]) -> bytes:
    book = openpyxl.Workbook()
    book.remove(book.worksheets[0])
    for sheet in sheets:
        written = book.create_sheet(sheet.name)
        for row in sheet.all_rows():
            written.append([None if cell == "" else cell for cell in row])
        for cell in (cell for cells in written for cell in cells if isinstance(cell.value, str)):
            cell.data_type = "s"  # A label that begins with = is no formula.
    book.save(content := io.BytesIO())
    return content.getvalue()


def _head_of(rows: Sequence[Sequence[Hashable]]) -> list[layout.Row]:
    return [[str(cell).removesuffix(".0") for cell in row] for row in rows[: layout.HEAD_ROWS]]


def _sheet_of(file: DataFile, rows: Sequence[Sequence[Hashable]], name: str = "") -> Sheet:
    skipped = file.skip_rows or 0
    before = range(skipped, skipped + layout.HEAD_ROWS)
    top = skipped + layout.skip_to_header(Reading(file), _head_of(rows[skipped:]), before)
    start = top + (1 if file.header_rows is None else file.header_rows)
    body = [row for row in rows[start:] if row and not (len(row) == 1 and str(row[0]).isspace())]
    body = body[: max(len(body) - (file.skip_footer or 0), 0)]
    if not body:
        raise TableError(
            f"The file {file.name!r} has no rows below its header.", todo="Check that it is complete."
        )
    header = _head_of([rows[top]])[0] if start > top else []
    is_doubtful = False
    if file.header_rows is None:
        require_header(file, header, _head_of(body))
        if continues_its_rows(header, _head_of(body)):
            return replace(_sheet_of(replace(file, header_rows=0), rows, name), is_header_made_up=True)
        is_doubtful = is_like_its_rows(header, _head_of(body))
    columns: dict[str, Cells] = {}
    for place, (heading, *cells) in enumerate(zip_longest(header, *body, fillvalue=""), 1):
        columns[str(heading) if heading and heading not in columns else f"{heading}#{place}"] = cells
    titles = [[_LEFT_OUT if cell else "" for cell in row] for row in rows[:top]]
    footer = [[_LEFT_OUT]] * (file.skip_footer or 0)
    return Sheet(columns, name, [*titles, *rows[top:start]], footer, has_doubtful_header=is_doubtful)


def _open_arrow(file: DataFile) -> OpenedFile:
    is_parquet = file.name.lower().endswith((".parquet", ".pq"))
    table = pq.read_table(Path(file)) if is_parquet else feather.read_table(Path(file))

    def encode(sheets: Sequence[Sheet]) -> bytes:
        content = io.BytesIO()
        if is_parquet:
            pq.write_table(_like_table(table, sheets[0]), content)
        else:
            feather.write_feather(_like_table(table, sheets[0]), content)
        return content.getvalue()

    return OpenedFile([_typed_sheet(file, table)], encode)


def _open_stata(file: DataFile) -> OpenedFile:
    table = pa.Table.from_pandas(pd.read_stata(Path(file)), preserve_index=False)
    sheet = _typed_sheet(file, table)
    # Stata keeps the largest values of each type for its missing codes.
    sheet.limits = {name: limit - 27 for name, limit in sheet.limits.items()}

    def encode(sheets: Sequence[Sheet]) -> bytes:
        _like_table(table, sheets[0]).to_pandas().to_stata(
            content := io.BytesIO(), write_index=False, version=118
        )
        return content.getvalue()

    return OpenedFile([sheet], encode)


def _typed_sheet(file: DataFile, table: pa.Table) -> Sheet:
    sheet = Sheet({})
    for name, cells in zip(table.column_names, table.columns, strict=True):
        if pa.types.is_nested(cells.type) or isinstance(cells.type, pa.BaseExtensionType):
            raise TableError(
                f"No dummy values can be made for the type of column {name!r} in {file.name}.",
                todo="Save the table without that column, or with its parts as numbers, text or dates.",
            )
        sheet.columns[name] = [*cells.to_pylist()]
        if pa.types.is_integer(cells.type):
            sheet.limits[name] = 2 ** (cells.type.bit_width - pa.types.is_signed_integer(cells.type)) - 1
        elif pa.types.is_decimal(cells.type):
            sheet.limits[name] = 10 ** (cells.type.precision - cells.type.scale) - 1
    return sheet


def _like_table(real: pa.Table, sheet: Sheet) -> pa.Table:
    table = pa.table({name: _like_array(real[name], cells) for name, cells in sheet.columns.items()})
    if not (described := real.schema.pandas_metadata):
        return table
    # A range index would tell the number of rows, and the attributes of a frame can hold anything.
    metadata = {
        "index_columns": [name for name in described["index_columns"] if isinstance(name, str)],
        "columns": described["columns"],
        "column_indexes": described.get("column_indexes", []),
    }
    return table.replace_schema_metadata({"pandas": json.dumps(metadata)})


def _like_array(real: Any, cells: Sequence[Any]) -> Any:
    if not pa.types.is_dictionary(real.type):
        return pa.array(cells, real.type)
    order = real.combine_chunks().dictionary.to_pylist()
    labels = sorted({*cells} - {None})
    if order != sorted(order):
        places = {label: place for place, label in enumerate(order)}
        labels.sort(key=lambda label: places.get(label, len(places)))
    codes = pa.array([None if cell is None else labels.index(cell) for cell in cells], pa.int32())
    return pa.DictionaryArray.from_arrays(
        codes, pa.array(labels, real.type.value_type), ordered=real.type.ordered
    )


_OPENERS: Final[dict[tuple[str, ...], Callable[[DataFile], OpenedFile]]] = {
    (".csv", ".tsv", ".tab", ".psv", ".txt", ".csv.gz", ".tsv.gz"): _open_text,
    (".xlsx",): _open_workbook,
    (".parquet", ".pq", ".feather", ".arrow", ".ipc"): _open_arrow,
    (".dta",): _open_stata,
}
