"""Fixed-width text: cuts lines into fields at the positions that the user gives."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.table.readers.encoding import utf8_content
from zkp_nb.table.readers.layout import HEAD_ROWS, Grid, Row, is_value, skip_to_header, to_table
from zkp_nb.table.readers.options import DataFile, Reading, rows_words
from zkp_nb.table.readers.positions import Span, aligned_spans, format_spans, parse_spans
from zkp_nb.util.reason_kinds import skipped_content


def read_fixed_width(reading: Reading) -> pa.Table:
    """The table in a text file. Spaces around a field are padding.

    Raises:
        TableError: the positions are not given or do not fit, or the file is ambiguous.
    """
    file, skipped = reading.file, reading.file.skip_rows or 0
    # Old exports end with Ctrl-Z.
    lines = re.split(r"\r\n|\r|\n", utf8_content(reading).decode().removesuffix("\x1a"))[skipped:]
    filled = [(number, line) for number, line in enumerate(lines, skipped + 1) if line.strip()]
    body = dict(filled[: -(file.skip_footer or 0) or None])
    if file.fixed_width is None:
        aligned = aligned_spans([*body.values()])
        raise TableError(
            f"The positions of the fields in {file.name!r} are not known.",
            why=f"Its blank columns suggest {file.option('fixed_width', format_spans(aligned))}."
            * (len(aligned) > 1),
            todo=f"Give them as in its codebook, like {file.option('fixed_width', 'id=1-5,pay=6-12')}. "
            f"If it is delimited, add {file.option('delimiter', 'CHAR')}.",
        )
    spans = parse_spans(file.fixed_width)
    if file.skip_footer:  # by line, since a footer may have no text within the fields
        lines = lines[: max(body, default=skipped) - skipped]
        reading.omitted.append(skipped_content(f"the last {rows_words(file.skip_footer)}."))
        reading = replace(reading, file=(file := replace(file, skip_footer=0)))
    elif lines and not lines[-1]:
        lines.pop()
    else:
        _check_last_line(file, [*body.values()])
    fields = [*spans, *_gaps(spans, 4 * max(map(len, lines), default=0))]
    rows = _cut(reading, lines, fields, [*body.values()])
    _check_positions(reading, spans, body, [n for n in body if any(rows[n - skipped - 1][len(spans) :])])
    rows = [row[: len(spans)] for row in rows]
    # A title that is cut into fields cannot be told from a header, so none is searched for.
    above = skip_to_header(
        replace(reading, file=replace(file, skip_rows=skipped)), rows, range(skipped, skipped + len(rows))
    )
    rows, skipped = rows[above:], skipped + above
    if spans[0].name:
        names = [span.name for span in spans]
        n_header_rows = _count_header_rows(reading, names, rows)
        rows, skipped = [names, *rows[n_header_rows:]], skipped + n_header_rows - 1
        reading = replace(reading, file=replace(file, header_rows=1))
    columns = [pa.array(column, pa.large_string()) for column in zip(*rows, strict=True)]
    return to_table(reading, Grid(columns, skipped))


def _gaps(spans: Sequence[Span], length: int) -> list[Span]:
    """The parts of a line that are in no field."""
    gaps, position = [], 0
    for span in sorted([*spans, Span(length, length)]):
        if span.start > position:
            gaps.append(Span(position, span.start))
        position = max(position, span.stop)
    return gaps


def _cut(reading: Reading, lines: Sequence[str], spans: Sequence[Span], body: Sequence[str]) -> list[Row]:
    """Some programs pad to a number of bytes. Their lines have one length in bytes, but not in characters."""
    encoding = (reading.file.encoding or "utf-8").removesuffix("-sig")
    if len({*map(len, body)}) > 1 and len({len(line.encode(encoding)) for line in body}) == 1:
        with suppress(UnicodeError):
            encoded = (line.encode(encoding) for line in lines)
            rows = [
                [line[span.start : span.stop].decode(encoding).strip(" ") for span in spans]
                for line in encoded
            ]
            reading.notes.append(
                "Positions were counted in bytes, since all lines have the same number of them."
            )
            return rows
    if not all(map(str.isascii, body)):
        reading.notes.append("Positions were counted in characters, not in bytes.")
    return [[line[span.start : span.stop].strip(" ") for span in spans] for line in lines]


def _check_last_line(file: DataFile, lines: Sequence[str]) -> None:
    """A line without a line end that is shorter than all others may have lost digits."""
    lengths = {*map(len, lines[:-1])}
    if len(lengths) == 1 and len(lines[-1].encode()) < min(lengths) and file.short_rows != "pad":
        raise TableError(
            f"The last line of {file.name!r} is shorter than the others.",
            todo=f"Check that the file is complete. If it is, add {file.option('short_rows', 'pad')}.",
        )


def _check_positions(
    reading: Reading, spans: Sequence[Span], body: dict[int, str], overflowing: Sequence[int]
) -> None:
    """Widths must account for the whole line. Ranges may select a part of it.

    Args:
        body: the lines by their numbers.
        overflowing: the numbers of those with text outside the fields.
    """
    file = reading.file
    if tabbed := next((number for number, line in body.items() if "\t" in line), None):
        raise TableError(
            f"Line {tabbed:,} of {file.name!r} has a tab, whose width is not known.",
            todo=f"Replace tabs with spaces, or give {file.option('delimiter', 'tab')} in place of the positions.",
        )
    aligned = aligned_spans([*body.values()])
    is_cut = len(aligned) == len(spans) and any(
        block.start < edge < block.stop
        for block in aligned
        for span in spans
        for edge in (span.start, span.stop)
    )
    is_cut = is_cut and all(map(str.isascii, body.values()))
    mismatch = f"The fields cut through aligned columns, which are at {format_spans(aligned)}."
    if (overflowing or is_cut) and not re.search(r"\d-\d+\s*$", file.fixed_width or ""):
        raise TableError(
            f"The widths do not fit the lines of {file.name!r}.",
            why=f"Line {overflowing[0]:,} is longer than their sum." if overflowing else mismatch,
            todo=f"Correct them, or skip a title with {file.option('skip_rows', 'N')}. "
            f"If they are right, give them as {file.option('fixed_width', format_spans(spans))}.",
        )
    if is_cut:
        reading.notes.append(mismatch)
    if overflowing:
        reading.omitted.append(
            skipped_content(
                f"text outside the fields in {rows_words(len(overflowing))}, first in line {overflowing[0]:,}."
            )
        )


def _count_header_rows(reading: Reading, names: Row, rows: Sequence[Row]) -> int:
    """If the user names the fields, a file has no header unless they say so."""
    file = reading.file
    if file.header_rows:
        reading.omitted.append(skipped_content(f"the header of {rows_words(file.header_rows)}."))
    if file.header_rows is not None:
        return file.header_rows
    has_values_below = any(
        any(cells) and all(map(is_value, filter(None, cells)))
        for cells in zip(*rows[1:HEAD_ROWS], strict=True)
    )
    has_names = [*map(str.lower, rows[0])] == [*map(str.lower, names)]
    if has_names or (has_values_below and not any(map(is_value, rows[0]))):
        raise TableError(
            f"The first row of {file.name!r} does not look like data.",
            todo=f"Add {file.option('header_rows', 1)} to leave it out, or {file.option('header_rows', 0)} to keep it.",
        )
    return 0
