"""What a signer sees of a table before they sign it: its first rows, its columns, and warnings about its file."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final, NamedTuple

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.formats.cells.encoding import to_ints
from zkp_nb.formats.methods.document import type_family
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.signing.files.inspection import inspect_file
from zkp_nb.signing.files.located import LocatedTable
from zkp_nb.signing.files.values import LabelUse
from zkp_nb.signing.values import NUMBER_KINDS, OBJECT_KINDS, TIME_KINDS, ValueColumn
from zkp_nb.table.files import data_file
from zkp_nb.util.text import printable

_FIRST_ROWS: Final = 5
_LISTED_LABELS: Final = 6
_CELL_WIDTH: Final = 40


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


def first_rows(columns: Sequence[ValueColumn]) -> Grid:
    """Returns the first rows of a table, with long cells shortened."""
    size = columns[0].cells.rows if columns else 0
    count = min(_FIRST_ROWS, size)
    rows = [[shortened(column.shown(row) or "") for column in columns] for row in range(count)]
    caption = "All rows" if count == size else f"The first {count} rows"
    return Grid(caption, [column.name for column in columns], rows)


def column_ranges(columns: Sequence[ValueColumn]) -> Grid:
    """Returns the range and the number of empty cells of each column."""
    rows = []
    for column in columns:
        empty = int((column.is_null | column.is_empty_text).sum())
        rows.append([column.name, _range_of(column), f"{empty:,}"])
    return Grid("The columns", ["Column", "Values", "Empty cells"], rows)


def shortened(text: str) -> str:
    """Returns the start of a long cell."""
    return text if len(text) <= _CELL_WIDTH else f"{text[: _CELL_WIDTH - 1]}…"


def _range_of(column: ValueColumn) -> str:
    rows = np.flatnonzero(~column.is_null & ~column.is_empty_text)
    if not len(rows):
        return "none"
    if column.kind in NUMBER_KINDS | TIME_KINDS | {"duration"}:
        cells = column.cells.data[0][rows]
        ordered = np.array(to_ints(cells), object) if column.cells.type.wide else cells
        least, greatest = int(rows[ordered.argmin()]), int(rows[ordered.argmax()])
        return f"{column.shown(least)} to {column.shown(greatest)}"
    if column.kind == "text":
        labels = column.strings.dictionary.take(column.strings.indices.take(rows).unique())
    elif column.kind in OBJECT_KINDS - {"mixed"}:
        return f"{len(np.unique(column.cells.data[0][rows])):,} different"
    else:
        _, first = np.unique(column.cells.data[0][rows], return_index=True)
        labels = pa.array([column.shown(row) for row in rows[first].tolist()], pa.large_string())
    # The quotes show a space at the end of a label.
    if len(labels) <= _LISTED_LABELS:
        return ", ".join(repr(shortened(text)) for text in sorted(labels.to_pylist()))
    lowest, highest = (repr(shortened(end(labels).as_py())) for end in (pc.min, pc.max))
    return f"{len(labels):,} different, from {lowest} to {highest}"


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
