"""Shows a signer what they are asked to sign. None of the author's code runs, and nothing is written."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Final

import pyarrow.parquet as pq

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.errors import TableError, ZkpError
from zkp_nb.formats.bundles import FILES, REQUEST, BundleError
from zkp_nb.formats.methods.document import file_stem
from zkp_nb.proving.project.source_files import ReadTable
from zkp_nb.signing.comparison.outcome import TableComparison, compare_table
from zkp_nb.signing.messages import (
    Request,
    RequestedTable,
    check_self_contained,
    damaged,
    open_message,
)
from zkp_nb.signing.overview import Grid, column_ranges, file_warnings, first_rows
from zkp_nb.signing.saving import formula_warning, write_csv, write_workbook
from zkp_nb.signing.values import ValueColumn
from zkp_nb.srs import MAX_ROWS
from zkp_nb.table.files import data_file
from zkp_nb.util.memory import available_memory
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing.signed_data import terms_phrase
from zkp_nb.verification.loading.sizes import ORDINARY_RATIO, RAISE_THE_LIMIT, allowed_size, unpacked_size

LASTING: Final = (
    "You vouch for the tables, and not for a story. Every story that this author publishes from them, now or later, "
    "and the trail of every frame that they derive from them, will show your signature, the date and your statement. "
    "You will not be asked again."
)

_ROW_OPTIONS: Final = frozenset({"filters", "n_rows"})
"""With one of these, a table has only some rows of its Parquet file."""


@dataclass(frozen=True, repr=False)
class InspectedTable:
    """A table of a request, as the signer's own program has read it."""

    _requested: RequestedTable
    _file_name: str
    _read: ReadTable
    _file_warnings: Sequence[str] = ()
    _matches: list[bool] = field(default_factory=list, compare=False)

    @property
    def name(self) -> str:
        """Its name in the request."""
        return self._requested.name

    @cached_property
    def _values(self) -> list[ValueColumn]:
        return [ValueColumn(column, self._read.frame) for column in self._read.cells.columns]

    def warnings(self) -> list[str]:
        """Returns what your own program finds doubtful in its file and its cells."""
        formulas = formula_warning(self._values)
        return [*self._file_warnings, formulas] if formulas else [*self._file_warnings]

    def _grids(self) -> list[Grid]:
        return [first_rows(self._values), column_ranges(self._values)]

    def compare(self, file: str | os.PathLike[str]) -> TableComparison:
        """Compares its values with your own file, which is read without the request's help.

        If you then sign this inspected request, readers are told the outcome.

        Args:
            file: a path, or a `DataFile` if it needs reading options.

        Raises:
            TableError: the file cannot be read, or is ambiguous.
        """
        comparison = compare_table(self.name, self._values, data_file(file))
        self._matches.append(comparison.matches)
        return comparison

    @property
    def _comparison(self) -> str:
        """The outcome of the last comparison, as a signature records it."""
        if not self._matches:
            return "none"
        return "matched" if self._matches[-1] else "differed"

    def _not_compared(self) -> str:
        return f"No comparison of {fence(self.name)} with a file of yours was made."

    def sentences(self) -> Iterator[str]:
        """Yields its size, its columns, and how its file was read."""
        cells = self._read.cells
        size = f"{count_of(cells.n_rows, 'row')} and {count_of(len(cells.columns), 'column')}"
        yield f"{fence(self.name)} has {size}."
        yield f"Its columns are {listed(f'{fence(column.name)} ({column.type.kind})' for column in cells.columns)}."
        if query := " ".join(self._requested.query.split()):
            yield f"The author says that it is the result of the query {fence(printable(query))}."
        elif self._requested.is_prepared:
            yield "The author says that their notebook made it, in a step that no proof covers."
        else:
            yield "The author says that it is a file of theirs, unchanged."
        assert self._read.reading.library
        # The name in the reading is only the author's word.
        reading = self._read.reading.library.model_copy(update={"file": self._file_name})
        yield reading.sentence("The copy in the request") + "."
        yield from self._read.notes
        record = self._requested.dataset.record if self._requested.dataset else None
        if record and record.name != self.name:
            yield f"Readers will be told that you signed it under the name {fence(record.name)}."
        if record and record.source:
            yield f"Its public record says that it comes from {fence(str(record.source))}."

    def save(self, folder: str | os.PathLike[str]) -> Path:
        """Writes its exact values as CSV, and returns the path. An empty cell is null, and "" an empty string.

        Raises:
            TableError: the file exists with other content, cannot be written, or a date is outside the years 1 to 9999.
        """
        path = Path(folder) / f"{file_stem(self.name)}.values.csv"
        write_csv(self._values, path)
        return path

    def save_workbook(self, folder: str | os.PathLike[str]) -> Path:
        """Writes its values as a workbook whose cells are text, and returns the path.

        Raises:
            TableError: as for `save`, or the table exceeds the limits of a workbook.
        """
        path = Path(folder) / f"{file_stem(self.name)}.values.xlsx"
        write_workbook(self._values, path)
        return path

    def _save_both(self, folder: str | os.PathLike[str]) -> Iterator[str]:
        """Writes the CSV file and the workbook, and yields what to tell the signer."""
        exact = self.save(folder)
        try:
            yield f"Wrote {self.save_workbook(folder)}. Open this one in a spreadsheet program."
        except TableError as error:
            yield f"No workbook was written. {error}"
        yield f"Wrote {exact}, which has the exact values for other programs."
        if formulas := formula_warning(self._values):
            yield f"Do not open {exact.name} in a spreadsheet program. {formulas}"


@dataclass(frozen=True, repr=False)
class InspectedRequest:
    """A request for a signature with its tables, by their names."""

    path: Path
    _request: Request
    tables: Mapping[str, InspectedTable]

    def _introduction(self) -> Iterator[str]:
        """Yields who asks, and for what."""
        request = self._request
        yield f"The author of {fence(request.title)} asks you to sign {count_of(len(self.tables), 'table')}."
        yield f"Your signature will hold only for their key, {request.author}"
        if terms := terms_phrase(request.organisation, request.period):
            yield f"It will say that you signed{terms}."

    def __repr__(self) -> str:
        return "\n".join(map(printable, self.lines()))

    def lines(self) -> Iterator[str]:
        """Yields all that a signer should read."""
        yield from self._introduction()
        for table in self.tables.values():
            first, *others = table.sentences()
            yield first
            yield from (f"  {sentence}" for sentence in others)
            for grid in table._grids():
                yield from (f"  {line}" for line in grid.lines())
            yield from (f"! {warning}" for warning in table.warnings())
        yield LASTING

    def _chosen(self, names: Sequence[str]) -> list[InspectedTable]:
        """The tables with these names; all without any. Raises `TableError` for an unknown one."""
        if unknown := set(names) - self.tables.keys():
            raise TableError(
                f"The request has no table {fence(min(unknown))}.",
                todo=f"Choose among {listed(map(fence, self.tables))}.",
            )
        return [table for name, table in self.tables.items() if name in names or not names]


def inspect_request(path: str | os.PathLike[str]) -> InspectedRequest:
    """Reads the tables in an author's request for a signature, and returns them for you to inspect.

    None of the author's code runs. `tables[NAME].compare(FILE)` compares a table with your own file, and
    `tables[NAME].save_workbook(FOLDER)` writes its values for a spreadsheet program.

    Raises:
        ZkpError: the file is damaged, or is encrypted to another key.

    Examples:
        >>> list(zkp.inspect_request("pay.request").tables)
        ['staff']
    """
    return open_request(path, inspects_files=True)


def open_request(path: str | os.PathLike[str], *, inspects_files: bool) -> InspectedRequest:
    """Reads the tables of a request. Inspecting their files for warnings reads each a second time."""
    with confidential_folder() as scratch, open_message(path, "request", REQUEST, Request, scratch) as opened:
        bundle, request = opened
        if len(bundle.manifest.tables) != len(request.tables):
            raise damaged(bundle.name, "It does not have one file for each table.")
        folder = bundle.extract(FILES, scratch)
        for table, place in zip(request.tables, bundle.manifest.tables, strict=True):
            _check_parquet_size(bundle.name, table, folder / place, request.rows)
        _check_size(bundle.name, folder)
        tables = {
            table.name: _read(bundle.name, table, folder / place, inspects_files)
            for table, place in zip(request.tables, bundle.manifest.tables, strict=True)
        }
    return InspectedRequest(Path(path), request, tables)


def _check_parquet_size(name: str, table: RequestedTable, place: Path, most_rows: int) -> None:
    """Refuses Parquet files that hold far more than the request asks to have signed, by their footers and pages."""
    files = sorted(place.rglob("*")) if place.is_dir() else [place]
    n_rows = n_cells = 0
    for file in filter(Path.is_file, files):
        with suppress(OSError, ValueError):  # It has another format, or its reader says what is wrong.
            metadata = pq.read_metadata(file)
            groups = map(metadata.row_group, range(metadata.num_row_groups))
            rows = max(metadata.num_rows, sum(group.num_rows for group in groups))
            n_rows += rows
            n_cells += rows * metadata.num_columns
    assert table.reading.library
    is_read_whole = _ROW_OPTIONS.isdisjoint(table.reading.library.options)
    if is_read_whole and most_rows < min(n_rows, MAX_ROWS):
        raise damaged(
            name, f"The file of {fence(table.name)} has {n_rows:,} rows, which is more than it asks for."
        )
    room = allowed_size(n_cells)
    for file in filter(Path.is_file, files if n_cells else ()):
        room += ORDINARY_RATIO * file.stat().st_size
        room -= unpacked_size(file, room)
        if room < 0:
            raise BundleError(
                f"The file of {fence(table.name)} in {name} unpacks to far more than its {n_cells:,} cells need.",
                todo=f"Ask the author for the request again. {RAISE_THE_LIMIT}",
            )


def _check_size(name: str, folder: Path) -> None:
    room = available_memory()
    for path in filter(Path.is_file, folder.rglob("*")):
        room -= unpacked_size(path, room)
        if room < 0:
            raise BundleError(
                f"The data in {name} unpack to more than this machine's free memory.",
                todo="Sign on a larger machine, or ask the author for files with only the columns that they use.",
            )


def _read(name: str, table: RequestedTable, file: Path, inspects_file: bool) -> InspectedTable:
    check_self_contained(table)
    try:
        read = ReadTable(table.reading, *table.reading.read(data_file(file), is_stored=True))
        digest = read.cells.digest
    except ZkpError as error:
        raise BundleError(
            f"The table {fence(table.name)} in {name} cannot be read.",
            why=str(error).replace(f"{file.parent}{os.sep}", ""),
            todo="Install what is missing, or ask the author for the request again.",
        ) from None
    if digest.hex() != table.digest:
        raise BundleError(
            f"The table {fence(table.name)} in {name} has other values here than the author read.",
            why="Its file was changed, or your version of its reader differs from theirs.",
            todo="Ask for the request again, or for the table as Parquet.",
        )
    warnings = list(file_warnings(file, read)) if inspects_file else []
    return InspectedTable(table, file.name, read, warnings)
