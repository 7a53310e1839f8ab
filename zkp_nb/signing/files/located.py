"""A table that a method read, with the place in its file of every row.

Libraries do not tell where a row came from, and they skip titles, comments and blank lines by rules of their own.
So the rows are matched with the raw cells: by their number if that decides it, and otherwise by their values.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cached_property, partial
from itertools import pairwise
from pathlib import Path
from typing import TYPE_CHECKING, Final, cast

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.errors import TableError
from zkp_nb.signing.files.findings import BadRow, Finding
from zkp_nb.signing.files.raw import (
    Mask,
    Positions,
    RawTable,
    ReaderOptions,
    Texts,
    blank_cells,
    read_raw,
)
from zkp_nb.table.exports import is_of
from zkp_nb.table.files import reading_errors
from zkp_nb.table.index import name_text
from zkp_nb.table.readers.fields import Fields
from zkp_nb.table.readers.options import DataFile
from zkp_nb.table.recorded.stored import StoredReading
from zkp_nb.table.sources.patterns import is_pattern, matching_files
from zkp_nb.util.addresses import scheme_of

if TYPE_CHECKING:
    import pandas as pd
    import polars as pl

_KEY_COLUMNS: Final = 6
_KEY_FACTOR: Final = 1_000_003


class FrameTexts:
    """The columns of a pandas, polars or Arrow table as text, in which null is the empty string."""

    def __init__(self, frame: object) -> None:
        self.attrs: Mapping[object, object] = {}
        self._texts: dict[str, Texts] = {}
        self._columns: dict[str, object] = {}
        if is_of(frame, "pandas", "DataFrame"):
            data = cast("pd.DataFrame", frame)
            self.attrs = dict(data.attrs.items())
            for level, name in enumerate(data.index.names):
                if name is not None:
                    self._columns[name_text(name)] = data.index.get_level_values(level)
            self._columns |= {name_text(name): column for name, column in data.items()}
            self.n_rows = len(data)
        elif isinstance(frame, pa.Table):
            self._columns = dict(zip(frame.column_names, frame.columns, strict=True))
            self.n_rows = frame.num_rows
        else:
            self._columns = {column.name: column for column in cast("pl.DataFrame", frame)}
            self.n_rows = cast("pl.DataFrame", frame).height
        self.names = [*self._columns]

    def __getitem__(self, name: str) -> Texts:
        if name not in self._texts:
            self._texts[name] = _as_texts(self._columns[name])
        return self._texts[name]


def _as_texts(column: object) -> Texts:
    if isinstance(column, pa.ChunkedArray):
        with suppress(pa.ArrowException):
            return cast(Texts, column.cast(pa.large_string()).combine_chunks().fill_null(""))
        cells = ["" if cell is None else str(cell) for cell in column.to_pylist()]
    elif is_of(column, "polars", "Series"):
        values = cast("pl.Series", column)
        with suppress(pa.ArrowException):  # Arrow has no integers of 128 bits.
            return _as_texts(pa.chunked_array([values.to_arrow()]))
        cells = ["" if cell is None else str(cell) for cell in values]
    else:
        series = cast("pd.Series[str]", column)
        with suppress(pa.ArrowException, OverflowError):
            return _as_texts(pa.table({"cells": cast("Sequence[object]", series)}).column(0))
        cells = ["" if is_null else str(cell) for cell, is_null in zip(series, series.isna(), strict=True)]
    return pa.array(cells, pa.large_string())


class LocatedFile:
    """The rows that were read from one file.

    Args:
        frame: None if the method's reader failed. All rows below the header then count as read.

    Attributes:
        families: the type of each column that the method reads.
        failure: why our reader cannot read the file, if it cannot.
        first_row: the position of its first row in a source of several files.
    """

    def __init__(self, file: DataFile, reading: StoredReading, frame: FrameTexts | None) -> None:
        self.file = file
        self.frame = frame
        self.options = ReaderOptions(reading)
        self.families = reading.families
        self.raw: RawTable | None = None
        self.failure = ""
        self.first_row = 0
        if scheme_of(file) or not Path(file).is_file():
            return
        sheet = frame.attrs.get("sheet") if frame else None
        try:
            with reading_errors(file):
                names = frame.names if frame else self.families
                self.raw = read_raw(Path(file), self.options, names, str(sheet or ""))
        except TableError as error:
            self.failure = f"{error.what} {error.why}".strip()

    @property
    def n_rows(self) -> int:
        """The number of rows that were read."""
        if self.frame:
            return self.frame.n_rows
        return 0 if self.grid_rows is None else len(self.grid_rows)

    @cached_property
    def positions(self) -> dict[str, int]:
        """The column of the raw table for each name that can be found there."""
        if self.raw is None:
            return {}
        names = self.frame.names if self.frame else [*self.families]
        is_renamed = self.options.get("names new_columns") or not self.raw.has_header
        if self.frame and is_renamed and len(names) == len(self.raw.grid.columns):
            return {name: at for at, name in enumerate(names)}
        return {name: at for name in names if (at := self.raw.position_of(name)) is not None}

    @cached_property
    def grid_rows(self) -> Positions | None:
        """The row of the raw table for each row that was read; None if they cannot be matched."""
        if self.raw is None:
            return None
        if self.frame and self.frame.attrs.get("header_row") == self.raw.grid.above + 1:
            # The reader of the standard methods tells the numbers of its rows.
            told = np.array(self.frame.attrs["rows"], np.intp) - self.raw.grid.above - 1
            if told[-1] < len(self.raw.grid.columns[0]):
                return told
        is_blank = np.logical_and.reduce(self.raw.blank)
        below = np.arange(int(self.raw.has_header), len(is_blank))
        filled: Positions = below[~is_blank[below]]
        if self.frame is None or len(filled) == self.frame.n_rows:
            return filled
        if len(below) == self.frame.n_rows:
            return below
        return self._match_by_values(self.raw, self.frame)

    def _match_by_values(self, raw: RawTable, frame: FrameTexts) -> Positions | None:
        """Takes for each row the next raw one that agrees in the columns which the reader left as they are written."""
        read_keys = np.zeros(frame.n_rows, np.int64)
        raw_keys = np.zeros(len(raw.grid.columns[0]), np.int64)
        is_keyed = False
        for name, position in [*self.positions.items()][:_KEY_COLUMNS]:
            read = _comparable(frame[name])
            values = pc.unique(read.filter(~blank_cells(read)))
            codes = pc.index_in(_comparable(raw.grid.columns[position]), values)
            if pc.count_distinct(codes).as_py() == len(values):
                is_keyed = True
                read_keys = read_keys * _KEY_FACTOR + pc.index_in(read, values).fill_null(-1).to_numpy()
                raw_keys = raw_keys * _KEY_FACTOR + codes.fill_null(-1).to_numpy()
        candidates = raw_keys.tolist()
        rows = [int(raw.has_header) - 1]
        try:
            for key in read_keys.tolist():
                rows.append(candidates.index(key, rows[-1] + 1))
        except ValueError:
            return None
        return np.array(rows[1:], np.intp) if is_keyed else None

    @cached_property
    def row_numbers(self) -> Positions:
        """The `row` of a `BadRow` for each row that was read."""
        if self.raw is None or self.grid_rows is None:
            return np.arange(1, self.n_rows + 1)
        return self.grid_rows + self.raw.grid.above + 1

    def written(self, name: str) -> Texts:
        """A column as the file spells it, or else as it was read."""
        if self.grid_rows is not None and name in self.positions:
            return cast(Texts, self.fields[self.positions[name]].text)
        assert self.frame
        return self.frame[name]

    @cached_property
    def fields(self) -> list[Fields]:
        """All raw columns in the rows that were read. Without them, the frame's first columns and the method's."""
        rows = self.grid_rows
        if self.raw is None or rows is None:
            names = self.frame.names if self.frame else []
            chosen = [name for name in names if name in names[:3] or name in self.families]
            return [Fields(name, self.written(name), self.row_numbers, "number") for name in chosen]
        is_block = len(rows) and rows[-1] - rows[0] == len(rows) - 1
        headings = dict(enumerate(self.raw.header)) | {at: name for name, at in self.positions.items()}
        return [
            Fields(
                headings.get(at) or f"column {at + 1}",
                column.slice(rows[0], len(rows)) if is_block else column.take(rows),
                self.row_numbers,
                self.raw.grid.kinds.get(at),
            )
            for at, column in enumerate(self.raw.grid.columns)
        ]

    @cached_property
    def blank(self) -> list[Mask]:
        """For each of the `fields`, which cells are empty."""
        if self.raw is None or self.grid_rows is None:
            return [blank_cells(column.text) for column in self.fields]
        return [column[self.grid_rows] for column in self.raw.blank]

    def columns_of(self, family: str) -> list[str]:
        """The method's columns of one type that the file has."""
        present = self.frame.names if self.frame else self.positions
        return [name for name, own in self.families.items() if own == family and name in present]

    def bad_row(self, number: int, values: dict[str, str]) -> BadRow:
        """Some cells in the row with this number."""
        sheet = self.raw.sheet.name if self.raw and self.raw.sheet else ""
        return BadRow(self.file.name, sheet, int(number), values, self.grid_rows is not None)

    def bad_rows(self, rows: Positions, columns: Collection[str]) -> Iterator[BadRow]:
        """Yields these cells. Without columns, it yields the first few cells of each row that are not empty."""
        texts = {name: self.written(name) for name in columns}
        texts = texts or {column.name: column.text for column in self.fields}
        for row in rows.tolist():
            values = {name: column[row].as_py() for name, column in texts.items()}
            if not columns:
                values = dict([cell for cell in values.items() if cell[1]][:4])
            yield self.bad_row(self.row_numbers[row], values)

    def finding(self, kind: str, sentence: str, advice: str, where: Mask, column: str = "") -> list[Finding]:
        """A finding on the marked rows, if there are any."""
        rows = np.flatnonzero(where)
        listing = partial(self.bad_rows, rows, [column] if column else [])
        return [Finding(sentence, advice, kind, column, listing, len(rows))] if len(rows) else []


def _comparable(texts: Texts) -> Texts:
    """Cells without the spaces and final zeros that a reader drops from a number."""
    trimmed = pc.utf8_trim_whitespace(texts)
    shortened = pc.utf8_rtrim(pc.utf8_rtrim(trimmed, "0"), ".")
    return cast(Texts, pc.if_else(pc.match_substring(trimmed, "."), shortened, trimmed))


class LocatedTable:
    """A source of a method, which may consist of the files of a pattern."""

    def __init__(self, file: DataFile, reading: StoredReading, frame: object) -> None:
        self.frame = FrameTexts(frame)
        self.parts: list[LocatedFile] = []
        if is_pattern(file):
            with suppress(TableError):
                files = map(DataFile, matching_files(file).values())
                self.parts = [LocatedFile(part, reading, FrameTexts(reading.read(part)[0])) for part in files]
        is_complete = all(part.frame and {*reading.families} <= {*part.frame.names} for part in self.parts)
        if not (self.parts and is_complete and sum(part.n_rows for part in self.parts) == self.frame.n_rows):
            self.parts = [LocatedFile(file, reading, self.frame)]
        for previous, part in pairwise(self.parts):
            part.first_row = previous.first_row + previous.n_rows

    def bad_rows(self, rows: Positions, columns: Sequence[str]) -> Iterator[BadRow]:
        """As for `LocatedFile`, with positions in the whole table."""
        columns = [name for name in columns if name in self.frame.names]
        for part in self.parts:
            start = part.first_row
            yield from part.bad_rows(rows[(rows >= start) & (rows < start + part.n_rows)] - start, columns)
