"""What a signer sees of a table before they sign it: its first rows, its columns, and warnings about its file."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from decimal import Decimal
from pathlib import Path
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.formats.methods.document import type_family
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.signing.files.inspection import inspect_file
from zkp_nb.signing.files.located import LocatedTable
from zkp_nb.signing.files.values import LabelUse
from zkp_nb.signing.values import NUMBER_KINDS, TIME_KINDS, TableValues, TextColumn
from zkp_nb.table.files import data_file
from zkp_nb.util.text import printable

_FIRST_ROWS: Final = 5
_LISTED_LABELS: Final = 6
_CELL_WIDTH: Final = 40
_ORDERS: Final[Mapping[str, Callable[[str], Decimal | str]]] = {
    **dict.fromkeys(NUMBER_KINDS, Decimal),
    **dict.fromkeys(TIME_KINDS, str),
}


class Grid(NamedTuple):
    """A small table of text, for a terminal or a page."""

    caption: str
    heads: list[str]
    rows: list[list[str]]

    def lines(self) -> Iterator[str]:
        """Yields its caption, and its rows with aligned cells."""
        rows = [[printable(cell) for cell in row] for row in (self.heads, *self.rows)]
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        yield f"{self.caption}:"
        for row in rows:
            cells = (cell.ljust(width) for cell, width in zip(row, widths, strict=True))
            yield f"  {'  '.join(cells).rstrip()}"


def first_rows(values: TableValues) -> Grid:
    """Returns the first rows of a table, with long cells shortened."""
    count = min(_FIRST_ROWS, values.n_rows)
    rows = []
    for row in range(count):
        texts = ("…" if column.texts is None else column.texts[row] for column in values.columns)
        rows.append([shortened(text or "") for text in texts])
    caption = "All rows" if count == values.n_rows else f"The first {count} rows"
    return Grid(caption, [column.name for column in values.columns], rows)


def column_ranges(values: TableValues) -> Grid:
    """Returns the range and the number of empty cells of each column."""
    rows = []
    for column in values.columns:
        empty = "" if column.texts is None else f"{sum(not text for text in column.texts):,}"
        rows.append([column.name, _range_of(column), empty])
    return Grid("The columns", ["Column", "Values", "Empty cells"], rows)


def shortened(text: str) -> str:
    """Returns the start of a long cell."""
    return text if len(text) <= _CELL_WIDTH else f"{text[: _CELL_WIDTH - 1]}…"


def _range_of(column: TextColumn) -> str:
    if column.texts is None:
        return "cannot be shown"
    distinct = {text for text in column.texts if text}
    if not distinct:
        return "none"
    if order := _ORDERS.get(column.kind):
        return f"{min(distinct, key=order)} to {max(distinct, key=order)}"
    # The quotes show a space at the end of a label.
    labels = [repr(shortened(text)) for text in sorted(distinct)]
    if len(labels) <= _LISTED_LABELS:
        return ", ".join(labels)
    return f"{len(labels):,} different, from {labels[0]} to {labels[-1]}"


def file_warnings(file: Path, table: ReadTable) -> Iterator[str]:
    """Yields what is doubtful in a table's file and in how it is read.

    Every column is inspected, since a later story may use any of them.
    """
    library = table.reading.library
    assert library
    if library.changing_options:
        options = listed(map(fence, library.changing_options))
        yield f"The author reads the file with options that can drop or change values: {options}."
    families = {column.name: type_family(column.type.kind) for column in table.cells.columns}
    reading = table.reading.model_copy(update={"families": families})
    located = LocatedTable(data_file(file), reading, table.frame)
    uses = {name: LabelUse() for name, family in families.items() if family == "string"}
    findings, notes = inspect_file(located, uses, read_sheets=())
    for finding in findings:
        # The advice is for whoever can correct the file.
        yield replace(finding, advice="").summary()
    yield from notes
