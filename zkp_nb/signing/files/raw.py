"""The cells of a text file or a sheet as they are written, before any reader has interpreted them."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

import numpy as np
import numpy.typing as npt
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.errors import TableError
from zkp_nb.formats.methods.heading_rules import match_key
from zkp_nb.table.readers.delimited import first_rows, split_grid
from zkp_nb.table.readers.encoding import utf8_content
from zkp_nb.table.readers.layout import Grid, Row, extent
from zkp_nb.table.readers.options import DataFile, Expected, Reading
from zkp_nb.table.recorded.stored import StoredReading

Mask: TypeAlias = npt.NDArray[np.bool_]
Positions: TypeAlias = npt.NDArray[np.intp]
Texts: TypeAlias = "pa.LargeStringArray"

_TEXT_SUFFIXES: Final = frozenset({"csv", "tsv", "tab", "psv", "txt"})
_WORKBOOK_SUFFIXES: Final = frozenset({"xlsx", "xlsm", "xlsb", "xls", "ods"})
_NO_QUOTING: Final = 3
_IRREGULAR_BY_AGREEMENT: Final = (
    "comment comment_prefix escapechar skipfooter skip_footer short_rows nrows n_rows lineterminator eol_char "
    "skipinitialspace skip_rows_after_header delim_whitespace"
)


class Sheet(NamedTuple):
    """A sheet of a workbook, with its first rows."""

    name: str
    is_hidden: bool
    head: list[Row]


@dataclass
class RawTable:
    """The cells of a file from its header on.

    Attributes:
        has_header: False if no row has the expected headings. The grid then starts at the first row that is not blank.
        irregularity: why `zkp commit` would refuse its lines, if it would.
        text_cells: for each column of a sheet, which cells are stored as text.
        merged: the first and the last cell of each merged range, as rows and columns of the sheet from 0.
    """

    grid: Grid
    has_header: bool
    irregularity: str = ""
    sheet: Sheet | None = None
    other_sheets: Sequence[Sheet] = ()
    text_cells: Sequence[Mask] = ()
    merged: Sequence[tuple[tuple[int, int], tuple[int, int]]] = field(default_factory=list)

    @cached_property
    def header(self) -> Row:
        """The heading of each column; none without a header."""
        return [column[0].as_py() for column in self.grid.columns] if self.has_header else []

    @cached_property
    def blank(self) -> list[Mask]:
        """For each column, which cells are empty."""
        return [*map(blank_cells, self.grid.columns)]

    def position_of(self, name: str) -> int | None:
        """The first column with this heading, or else with one that differs only in spaces or case."""
        if name in self.header:
            return self.header.index(name)
        return next(
            (at for at, heading in enumerate(self.header) if match_key(heading) == match_key(name)), None
        )


class ReaderOptions:
    """The options of a reading, whichever library they are for."""

    def __init__(self, reading: StoredReading) -> None:
        self.reader = reading.library.reader if reading.library else ""
        self.values = dict(reading.library.arguments() if reading.library else reading.options)
        suffixes = {*reading.suffix.split(".")}
        if self.is_library:
            self.is_workbook = self.reader.endswith(("_excel", "_ods"))
            self.is_text = self.reader.endswith(("_csv", "pandas.read_table"))
        else:
            self.is_workbook = bool(suffixes & _WORKBOOK_SUFFIXES)
            self.is_text = bool(suffixes & _TEXT_SUFFIXES) and "fixed_width" not in self.values

    @property
    def is_library(self) -> bool:
        """Whether the reader is not one of ours, which refuse ambiguous text themselves."""
        return bool(self.reader) and not self.reader.startswith("zkp_nb.")

    def get(self, names: str) -> object:
        """The value of the first of some options, separated by spaces, that is given; otherwise None."""
        return next((self.values[name] for name in names.split() if self.values.get(name) is not None), None)

    def text(self, names: str) -> str:
        """As `get`, for a string; "" if there is none."""
        value = self.get(names)
        return value if isinstance(value, str) else ""

    @property
    def decimal(self) -> str:
        """The stated decimal separator, or ""."""
        return "," if self.get("decimal_comma") else self.text("decimal")

    @property
    def skipped_rows(self) -> int:
        """The number of rows that the reader is told to skip at the top."""
        skipped = self.get("skiprows skip_rows skip_lines")
        return skipped if isinstance(skipped, int) else 0

    @property
    def delimiter(self) -> str:
        """The stated delimiter, or ""."""
        stated = self.text("sep delimiter separator")
        return {r"\s+": " ", r"\t": "\t"}.get(stated, stated)


def as_mask(flags: pa.BooleanArray) -> Mask:
    """Arrow's booleans, which have no nulls, for NumPy."""
    return flags.to_numpy(zero_copy_only=False)


def matches(texts: Texts, pattern: str) -> Mask:
    """Which cells contain a regular expression."""
    return as_mask(pc.match_substring_regex(texts, pattern))


def blank_cells(texts: Texts) -> Mask:
    """Which cells have nothing but spaces."""
    return as_mask(pc.or_(pc.equal(texts, pa.scalar("")), pc.utf8_is_space(texts)))


def locate_header(rows: Sequence[Row], names: Collection[str], start: int = 0) -> tuple[int, int]:
    """The largest number of these names in one row from `start` on, and the position of that row.

    If no row has any, it is the first that is not blank.
    """
    wanted = {*map(match_key, names)} - {""}
    counts = {
        at: len(wanted.intersection(map(match_key, row)))
        for at, row in enumerate(rows)
        if at >= start and extent(row)
    }
    best = max(counts, key=counts.__getitem__, default=0)
    return counts.get(best, 0), best


def read_raw(path: Path, options: ReaderOptions, names: Collection[str], sheet: str = "") -> RawTable | None:
    """The cells below the row that has most of these names; None for a format that stores its types.

    Args:
        sheet: the sheet that the reader took, if it tells.

    Raises:
        TableError: our reader cannot read the file.
    """
    if options.is_workbook:
        from zkp_nb.signing.files.workbooks import read_sheet  # It imports calamine.

        return read_sheet(path, options, names, sheet)
    return _read_text(path, options, names) if options.is_text else None


def _read_text(path: Path, options: ReaderOptions, names: Collection[str]) -> RawTable:
    is_unquoted = options.get("quoting") == _NO_QUOTING or options.values.get("quote_char", '"') is None
    quote = "" if is_unquoted else options.get("quotechar quote_char quote")
    encoding = options.text("encoding").removesuffix("-lossy") or None
    file = DataFile(path, encoding=encoding, quote=quote if isinstance(quote, str) else None)
    # The table comes from another reading. This one only explains it, also under an agreement without an encoding.
    reading = Reading(file, Expected(is_stored=True))
    data = utf8_content(reading)
    if len(options.delimiter.encode()) > 1:
        raise TableError("Its delimiter is not a single ASCII character.")
    headers = {}
    for delimiter in dict.fromkeys(options.delimiter + ",;\t|"):
        rows = first_rows(reading, data, delimiter)
        count, position = locate_header([row for _, row in rows], names, options.skipped_rows)
        if not rows or not extent(rows[position][1]):
            raise TableError(f"The file {path.name!r} is empty.")
        headers[delimiter] = (count, len(rows[position][1]), rows[position][0])
    delimiter = max(headers, key=lambda candidate: headers[candidate][:2])
    count, _, skipped = headers[delimiter]
    try:
        return RawTable(split_grid(reading, data, delimiter, skipped), count > 0)
    except TableError as error:
        # Such options tell the method's reader what to do with the lines that ours refuses.
        is_agreed = (
            not options.is_library
            or delimiter == " "
            or options.get(_IRREGULAR_BY_AGREEMENT)
            or isinstance(options.get("skiprows"), list | tuple)
        )
        irregularity = "" if is_agreed else f"{error.what} {error.why}"
    # The lengths of the lines in a footer are not checked, so this takes any line.
    lenient = replace(reading.file, skip_footer=len(data))
    with suppress(TableError):
        return RawTable(split_grid(Reading(lenient), data, delimiter, skipped), count > 0, irregularity)
    unquoted = Reading(replace(lenient, quote=""))
    return RawTable(split_grid(unquoted, data, delimiter, skipped), count > 0, irregularity)
