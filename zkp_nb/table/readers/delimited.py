"""CSV and its relatives: finds the delimiter and splits the text into columns of strings.

Arrow splits regular files. Python's `csv` module looks at the first lines, and splits the files that Arrow does not
take: those with padded fields or with lines of different lengths.
"""

from __future__ import annotations

import csv
import io
import re
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from itertools import islice
from typing import Any, Final

import pyarrow as pa
import pyarrow.csv

from zkp_nb.errors import TableError
from zkp_nb.table.readers.encoding import utf8_content
from zkp_nb.table.readers.layout import (
    HEAD_ROWS,
    Grid,
    Row,
    extent,
    find_header,
    is_value,
    skip_to_header,
    to_table,
)
from zkp_nb.table.readers.options import WORDS, Reading
from zkp_nb.table.readers.positions import aligned_spans, format_spans
from zkp_nb.util.csv_fields import long_fields

_DELIMITERS: Final = (",", ";", "\t", "|")
_LINE: Final = re.compile(rb"[^\r\n]*(?:\r\n|\r|\n|$)")
_SEP_LINE: Final = re.compile(rb'"?sep=([\t -!#-~])"?[,;]*(?:\r\n|\r|\n)', re.IGNORECASE)
"""A first line that tells Excel the delimiter."""


@dataclass(frozen=True)
class _Dialect:
    delimiter: str
    quote: str
    padded: bool = False
    """A space follows each delimiter."""

    def rows(self, data: bytes) -> Iterator[tuple[int, Row]]:
        """Each row with the number of lines before it."""
        reader = csv.reader(
            io.TextIOWrapper(io.BytesIO(data), "utf-8", newline=""),
            delimiter=self.delimiter,
            quotechar=self.quote or None,
            quoting=csv.QUOTE_MINIMAL if self.quote else csv.QUOTE_NONE,
            skipinitialspace=self.padded,
        )
        before = 0
        for row in reader:
            yield before, row
            before = reader.line_num

    def head(self, data: bytes) -> list[Row]:
        return [row for _, row in islice(self.rows(data), HEAD_ROWS)]


def read_delimited(reading: Reading, usual: str) -> pa.Table:
    """The table in a text file.

    Args:
        usual: the delimiter that the suffix suggests.

    Raises:
        TableError: the file is malformed or ambiguous.
    """
    file = reading.file
    data = utf8_content(reading)
    announced = _SEP_LINE.match(data)
    skipped = max(file.skip_rows or 0, 1 if announced else 0)
    data = _after_lines(data, skipped)
    with long_fields():
        given = file.delimiter or (announced[1].decode() if announced else None)
        dialect = _dialect(reading, data, given or _delimiter(reading, data, usual, skipped))
        head = list(islice(dialect.rows(data), HEAD_ROWS))
        above = skip_to_header(reading, [row for _, row in head], [skipped + before for before, _ in head])
        data, skipped = _after_lines(data, head[above][0]), skipped + head[above][0]
        _check_quotes(reading, data, dialect, skipped)
        columns = _split(reading, data, dialect, len(head[above][1]), skipped)
    return to_table(reading, Grid(columns, skipped, dialect.delimiter))


def first_rows(reading: Reading, data: bytes, delimiter: str) -> list[tuple[int, Row]]:
    """The rows in which the header is looked for, each with the number of lines before it."""
    with long_fields():
        return list(islice(_dialect(reading, data, delimiter).rows(data), HEAD_ROWS))


def split_grid(reading: Reading, data: bytes, delimiter: str, skipped: int) -> Grid:
    """The fields of a text whose header follows the `skipped` lines. Raises `TableError` if it is malformed."""
    data = _after_lines(data, skipped)
    with long_fields():
        dialect = _dialect(reading, data, delimiter)
        _check_quotes(reading, data, dialect, skipped)
        _, header = next(dialect.rows(data))
        return Grid(_split(reading, data, dialect, len(header), skipped), skipped, delimiter)


def _after_lines(data: bytes, count: int) -> bytes:
    return data[max((line.end() for line in islice(_LINE.finditer(data), count)), default=0) :]


def _dialect(reading: Reading, data: bytes, delimiter: str) -> _Dialect:
    plain = _Dialect(delimiter, '"' if reading.file.quote is None else reading.file.quote)
    rows = plain.head(data)
    names = rows[find_header(rows)][1:] if rows else []
    padded = bool(names) and all(name[:1] == " " and name not in reading.expected.types for name in names)
    return _Dialect(delimiter, plain.quote, padded or delimiter == " ")


def _delimiter(reading: Reading, data: bytes, usual: str, skipped: int) -> str:
    """The delimiter under which most rows are as long as the header."""
    file = reading.file
    heads = {each: _dialect(reading, data, each).head(data) for each in _DELIMITERS}
    scores = {}
    for delimiter, rows in heads.items():
        header, *body = rows[find_header(rows) if file.skip_rows is None else 0 :] or [[]]
        header, *body = [row for row in (header, *body) if extent(row)] or [[]]
        if len(header) > 1:
            even = [len(row) >= extent(header) and extent(row) <= len(header) for row in body]
            known = sum(name in reading.expected.types for name in header)
            scores[delimiter] = (known, sum(even) / len(even) if even else 1)
    best = [each for each, score in scores.items() if score == max(scores.values())]
    # The name .tsv promises tabs. The name .csv promises nothing: spreadsheets write semicolons under it.
    if usual in best and (usual != "," or not scores[usual][1]):
        return usual
    if len(best) == 1:
        return best[0]
    if best:
        raise TableError(
            f"The delimiter of {file.name!r} is ambiguous.",
            why=f"Its lines can be split at {' and at '.join(f'{WORDS[each]}s' for each in best)}.",
            todo=f"Add {' or '.join(file.option('delimiter', WORDS[each]) for each in best)}.",
        )
    _check_single_column(reading, data, heads, usual, skipped)
    return usual


def _check_single_column(
    reading: Reading, data: bytes, heads: dict[str, list[Row]], usual: str, skipped: int
) -> None:
    """Refuses a file whose header has no delimiter, if its lines look like several columns all the same."""
    file = reading.file
    if len(reading.expected.types) == 1:
        return
    header, *body = [
        row[: extent(row)] for row in _dialect(reading, data, " ").head(data) if extent(row)
    ] or [[]]
    is_even = len(header) > 1 and body and all(len(row) == len(header) for row in body)
    if is_even and all(is_value(row[-1]) for row in body):
        raise TableError(
            f"The delimiter of {file.name!r} is ambiguous.",
            why="Its lines can be split at spaces only.",
            todo=f"Add {file.option('delimiter', 'space')}, or {file.option('delimiter', WORDS[usual])} "
            "if the file has one column.",
        )
    lines = [row[0] for row in heads[usual] if extent(row)]
    if len(lines) > 2 and any("  " in line for line in lines) and len(aligned_spans(lines)) > 1:
        positions = format_spans(aligned_spans(data.decode().splitlines()))
        reading.notes.append(
            "The file was read as one column. "
            f"If it has fixed-width fields, add {file.option('fixed_width', positions)}."
        )
    for delimiter, rows in heads.items():
        lengths = [len(row) for row in rows if extent(row)]
        wide = [length for length in lengths if length > 1]
        is_table = len(wide) > 1 and len(set(wide)) == 1 and lengths[-len(wide) :] == wide
        if is_table and delimiter != usual:
            above = next(at for at, row in enumerate(rows) if len(row) > 1)
            raise TableError(
                f"The header of {file.name!r} is ambiguous.",
                why=f"Its first line has one field, but the lines below can be split at {WORDS[delimiter]}s.",
                todo=f"Add {file.option('skip_rows', skipped + above)} if it is a title, or "
                f"{file.option('delimiter', WORDS[usual])} if the file has one column.",
            )


def _check_quotes(reading: Reading, data: bytes, dialect: _Dialect, skipped: int) -> None:
    """Both splitters let a stray quote swallow the lines after it, so quoting is checked against RFC 4180."""
    file = reading.file
    quote, delimiter = dialect.quote.encode(), re.escape(dialect.delimiter.encode())
    if not quote or quote not in data:
        return
    quoted = rb"Q(?:[^Q]*+QQ)*+[^Q]*+Q *(?=[D\r\n]|\Z)"
    field = rb"%b(?:%b|(?!Q)[^D\r\n]*+)" % (b" *+" if dialect.padded else b"", quoted)
    pattern = (rb"(?:%b(?:[D\r\n]|\Z))*+" % field).replace(b"Q", quote).replace(b"D", delimiter)
    valid = re.match(pattern, data)
    if valid and valid.end() < len(data):
        line = skipped + len(data[: valid.end() + 1].splitlines())
        raise TableError(
            f"A quote in line {line:,} of {file.name!r} is not closed at the end of its field.",
            why="The text after it would be read as part of that field.",
            todo=f"Correct the line, or add {file.option('quote', 'none')} if quotes are ordinary characters.",
        )
    if dialect.delimiter == "\t" and file.quote is None:
        # Many programs write tab-separated files without quoting, so two stray quotes may look like one field.
        tabs = [line.count(b"\t") for line in data.splitlines() if line]
        if tabs[0] and len(set(tabs)) == 1:
            rows = sum(1 for _, row in dialect.rows(data) if row)
            if rows < len(tabs) and rows - 1 != reading.expected.n_rows:
                raise TableError(
                    f"The quotes in {file.name!r} are ambiguous.",
                    why="A quoted field spans several lines, each of which could be a row.",
                    todo=f"Add {file.option('quote', 'none')} if quotes are ordinary characters, or "
                    f"{file.option('quote', 'double')} if they enclose fields.",
                )


def _split(reading: Reading, data: bytes, dialect: _Dialect, width: int, skipped: int) -> list[pa.Array[Any]]:
    """The columns, from the header on."""
    if width > 1:  # in a single column an empty line may be a null
        data = data.rstrip(b"\r\n") + b"\n"
    if not dialect.padded:
        names = [str(at) for at in range(width)]
        with suppress(pa.ArrowInvalid):
            table = pyarrow.csv.read_csv(
                pa.BufferReader(_arrow_copy(data)),
                pyarrow.csv.ReadOptions(column_names=names, block_size=1 << 24),
                pyarrow.csv.ParseOptions(
                    delimiter=dialect.delimiter,
                    quote_char=dialect.quote or False,
                    newlines_in_values=True,
                    ignore_empty_lines=False,
                ),
                pyarrow.csv.ConvertOptions(column_types=dict.fromkeys(names, pa.large_string())),
            )
            return [column.combine_chunks() for column in table.columns]
    numbered = list(dialect.rows(data))
    _check_lengths(reading, [(skipped + before + 1, row) for before, row in numbered if extent(row)], data)
    return [
        pa.array([row[at] if at < len(row) else "" for _, row in numbered], pa.large_string())
        for at in range(max(len(row) for _, row in numbered))
    ]


def _arrow_copy(data: bytes) -> pa.Buffer:
    """A thread of Arrow needs the GIL to release Python's bytes, which aborts a process that is exiting."""
    buffer = pa.allocate_buffer(len(data))
    pa.FixedSizeBufferWriter(buffer).write(data)
    return buffer


def _check_lengths(reading: Reading, lines: list[tuple[int, Row]], data: bytes) -> None:
    """Rows all have one length, which differs from the header's by trailing delimiters at most."""
    file = reading.file
    header = lines[0][1]
    body = lines[max(file.header_rows or 1, 1) : max(len(lines) - (file.skip_footer or 0), 0)]
    if not body:
        return
    usual = Counter(len(row) for _, row in body).most_common(1)[0][0]
    if usual < extent(header) or any(extent(row) > len(header) for _, row in body):
        usual = len(header)
    if file.short_rows == "pad":
        usual = len(header)
        odd = [at for at, (_, row) in enumerate(body) if extent(row) > usual]
    else:
        odd = [at for at, (_, row) in enumerate(body) if len(row) != usual]
    if not odd:
        return
    line, row = body[odd[0]]
    todo = "Correct the line; a field that holds the delimiter needs quotes."
    unused = [each for each in _DELIMITERS if each.encode() not in data]
    last = body[-1][1]
    if odd[0] and len(odd) == len(body) - odd[0] and len(row) < usual:
        footer = len(odd) + (file.skip_footer or 0)
        todo = (
            f"Check that the file is complete. If this is a footer, add {file.option('skip_footer', footer)}."
        )
    elif odd[0] == 0 and len(body) > 1 and len(last) > len(header):
        start, first = next((number, each) for number, each in body if len(each) == len(last))
        todo += f" If the table begins in line {start:,}, add {file.option('skip_rows', start - 1)}"
        todo += f" and {file.option('header_rows', 0)}." if any(map(is_value, first)) else "."
    if all(extent(each) <= len(header) for _, each in body):
        todo += f" If the missing fields are null, add {file.option('short_rows', 'pad')}."
    if len(header) == 1 and unused:
        todo += f" If the file has one column, add {file.option('delimiter', WORDS[unused[0]])}."
    raise TableError(
        f"The lines of {file.name!r} have different numbers of fields.",
        why=f"The header has {len(header):,}, and line {line:,} has {len(row):,}."
        if usual == len(header)
        else f"Most rows have {usual:,}, and line {line:,} has {len(row):,}.",
        todo=todo,
    )
