"""The notes on a CSV file whose values match a table: where it departs from what every library takes for CSV."""

from __future__ import annotations

import codecs
import csv
import io
import re
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Final, NamedTuple

from zkp_nb.circuits.wording import count_of
from zkp_nb.formats.cells.hidden_names import HIDDEN_NAME
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.csv_fields import long_fields
from zkp_nb.util.reasons import Reason
from zkp_nb.verification.loading.notes import FileMatch, case_note, names_text, row_numbers_note

_DELIMITERS: Final = {",": "comma", ";": "semicolon", "\t": "tab", "|": "bar"}
_HEAD_ROWS: Final = 200
_BLOCK_ROWS: Final = 16_384
_SAMPLE_ROWS: Final = 100
"""The rows from which polars infers a type."""

_USUAL_SPELLING: Final = {
    # Libraries round the digits of a number after the fifteenth in different ways.
    **dict.fromkeys(
        ("int", "decimal", "float64"),
        re.compile(r"(?=.{1,16}$)(?!\d{16})-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?|", re.ASCII),
    ),
    "bool": re.compile("true|false|True|False|TRUE|FALSE|"),
}
_MISREAD_TEXT: Final = re.compile(
    r"""(?is)|#?n/?a|#n/a n/a|-?nan|null|none|<na>|-?1\.#\w+|['#\s].*|.*["\\\x00].*|.*\s"""
)
"""A string that a library takes for null, a quote or a comment, or that it strips."""

_NOT_TEXT: Final = re.compile(
    r"(?i)[-+.]*\d[-+\d\s.,:/_etz]*|0[xb][\da-f_]+|[-+]?inf(inity)?|true|false|[tf]|yes|no"
)
"""A string that a library takes for a number, a time or a boolean, if the others in its column are such too."""

_QUOTED_VALUE: Final = re.compile(rb'(?i)[,;|\t\n]"(?:[-+.\de]*|-?inf|true|false)"(?![^,;|\t\r\n])')

DUCKDB_GUESSES: Final = "DuckDB guesses the header, delimiter and quote of a CSV file, so give it all three."
"""Every CSV file gets this note, since those guesses change between its releases."""

_NO_PLAIN_HEADER: Final = Reason(
    "Its first line is not its whole header, so a library needs options to load it.", code="other-order"
)


class _Header(NamedTuple):
    """The row that names the columns.

    Attributes:
        position: the number of rows above it.
    """

    delimiter: str
    position: int
    cells: list[str]


def csv_match(data: bytes, text: bytes, record: DatasetRecord, n_rows: int) -> FileMatch:
    """Returns the notes on a CSV file that holds a record's table.

    Args:
        data, text: its content as it is stored, and as UTF-8 without a byte-order mark.
        n_rows: of the table, without padding.
    """
    notes = [*_text_notes(data, text)]
    with long_fields():
        header = _find_header(text, record)
        if header is None:
            return FileMatch((*notes, _NO_PLAIN_HEADER, DUCKDB_GUESSES))
        if header.position:
            notes.append(_NO_PLAIN_HEADER)
        if header.delimiter != ",":
            notes.append(f"Its delimiter is the {_DELIMITERS[header.delimiter]}. Give that when you load it.")
        names = _column_names(header.cells, record)
        kinds = _column_kinds(names, record)
        notes += _header_notes(header.cells, names)
        notes.append(case_note(header.cells))
        rows = islice(_rows(text, header.delimiter), header.position + 1, None)
        notes += _body_notes(rows, names, kinds, n_rows)
    return FileMatch.of([*notes, DUCKDB_GUESSES], [name for name in names if name], record)


def _rows(text: bytes, delimiter: str) -> Iterator[list[str]]:
    return csv.reader(io.TextIOWrapper(io.BytesIO(text), "utf-8", newline=""), delimiter=delimiter)


def _text_notes(data: bytes, text: bytes) -> Iterator[str]:
    if data.removeprefix(codecs.BOM_UTF8) != text:
        yield "It is not in UTF-8. Give its encoding when you load it."
    if b'"' in text and _QUOTED_VALUE.search(text, text.find(b"\n")):
        yield "It has numbers or empty fields in quotes, which polars loads as text."
    n_crlf = text.count(b"\r\n")
    if text.count(b"\r") != n_crlf or 0 < n_crlf < text.count(b"\n"):
        yield "It has line breaks of an old kind, or of two kinds, which polars and DuckDB may misread."


def _find_header(text: bytes, record: DatasetRecord) -> _Header | None:
    """Returns the first row that has the most of the record's names, unless it lacks some that are not hidden."""
    recorded = {column.name for column in record.data_columns}
    candidates = [
        _Header(delimiter, position, cells)
        for delimiter in _DELIMITERS
        for position, cells in enumerate(islice(_rows(text, delimiter), _HEAD_ROWS))
        if len(cells) >= len(recorded)
    ]

    def missing_names(header: _Header) -> set[str]:
        return recorded - {*_column_names(header.cells, record)}

    best = min(candidates, key=lambda header: len(missing_names(header)), default=None)
    if best is None or not all(map(HIDDEN_NAME.fullmatch, missing_names(best))):
        return None
    return best


def _column_names(cells: Sequence[str], record: DatasetRecord) -> list[str]:
    """Returns the name of each field's column in the table, or "" if the table does not have it."""
    recorded = {column.name for column in record.data_columns}
    names = [cell if cell in recorded else cell.strip().strip('"') for cell in cells]
    for level, name in enumerate(names):
        if name:
            break
        unnamed = (other for other in ("index", f"level_{level}") if other in recorded and other not in names)
        names[level] = next(unnamed, "")
    return names


def _column_kinds(names: Sequence[str], record: DatasetRecord) -> list[str]:
    """Returns the kind of each field's column, or "" if the table does not have it."""
    kinds = {column.name: str(column.type.get("kind")) for column in record.data_columns}
    hidden_kinds = iter([kind for name, kind in kinds.items() if name not in names])
    return [kinds.get(name) or next(hidden_kinds, "") if name else "" for name in names]


def _header_notes(cells: Sequence[str], names: Sequence[str]) -> Iterator[str]:
    if renamed := [name for cell, name in zip(cells, names, strict=True) if name and cell != name]:
        yield f"Its header does not spell {names_text(renamed)} as the table does."
    if "" in names[1:]:
        yield "It has further columns without a name, which a library loads too."


def _body_notes(
    rows: Iterator[list[str]], names: Sequence[str], kinds: Sequence[str], n_rows: int
) -> Iterator[str]:
    n_loaded = n_blank = 0
    has_other_width, has_numbers, are_positions = False, False, True
    guessed: dict[str, None] = {}
    while block := list(islice(rows, _BLOCK_ROWS)):
        filled = [row for row in block if len(row) > 1 or (row and (row[0].strip() or not row[0]))]
        n_blank += len(block) - len(filled)
        has_other_width |= any(len(row) != len(names) for row in filled)
        columns = list(zip(*filled, strict=False))
        for name, kind, cells in zip(names, kinds, columns, strict=False):
            if name and name not in guessed and not _loads_as_written(cells, kind):
                guessed[name] = None
        if columns and not names[0]:
            has_numbers = True
            are_positions &= list(columns[0]) == [str(n_loaded + offset) for offset in range(len(filled))]
        n_loaded += len(filled)
    if has_other_width:
        yield Reason(
            "Its rows have another number of fields than its header, so pandas may load a column's values under "
            "another column's name.",
            code="loads-otherwise",
        )
    if n_loaded > n_rows:
        yield Reason(
            f"A library loads {n_loaded:,} rows from it, and not {n_rows:,}.", code="loads-otherwise"
        )
    if n_blank:
        sentence = f"It has {count_of(n_blank, 'blank line')}, which polars loads as rows and pandas skips."
        yield Reason(sentence, code="other-order")
    if has_numbers:
        yield row_numbers_note("its first column", are_positions=are_positions)
    if guessed:
        yield (
            f"CSV has no types, so a library may load other types or values of {names_text(guessed)}. "
            "Give their types and formats when you load it, or ask for Parquet."
        )


def _loads_as_written(cells: Sequence[str], kind: str) -> bool:
    """Whether every library infers the kind of a column from these cells, and loads their values."""
    distinct = set(cells)
    if kind == "text":
        return not (
            any(map(_MISREAD_TEXT.fullmatch, distinct)) or all(map(_NOT_TEXT.fullmatch, cells[:_SAMPLE_ROWS]))
        )
    return kind in _USUAL_SPELLING and all(map(_USUAL_SPELLING[kind].fullmatch, distinct))
