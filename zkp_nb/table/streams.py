"""Tables that are read partition by partition: Parquet, Delta and Iceberg tables, and the results of queries."""

from __future__ import annotations

import os
import shutil
import weakref
from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import accumulate, chain, pairwise, repeat
from pathlib import Path
from tempfile import mkdtemp
from typing import Any, Final, NamedTuple

import psutil
import pyarrow as pa
import pyarrow.parquet as pq
from pydantic import ByteSize, TypeAdapter, ValidationError

from zkp_nb.errors import TableError
from zkp_nb.srs import BLINDING, LANES, MAX_DEPTH, MAX_ROWS
from zkp_nb.table.exports import is_of, is_stored
from zkp_nb.table.files import data_file, list_files, read, reading_errors
from zkp_nb.table.readers.columnar import read_ranges
from zkp_nb.table.readers.options import DataFile, Reading
from zkp_nb.table.sources.listings import Listing, RowRange, identity_of

DEFAULT_MEMORY: Final = 4 * 10**9
"""The budget that sizes partitions by default. It is fixed, so that other machines cut a table in the same places."""

# Peak resident memory of a filter that keeps all rows; benchmarks/out_of_core.py measures it.
_BASE_BYTES: Final = 500 * 10**6
_ROW_BYTES: Final = 600
_CELL_BYTES: Final = 40
_STRING_BYTES: Final = 300

_MIN_LANES: Final = 64


@dataclass(frozen=True)
class Stream:
    """A path or a query, with the limits for reading it.

    Attributes:
        memory: the budget, in bytes or like "8GB"; by default `$ZKP_NB_MEMORY`.
        partition_rows: the size of partitions, in place of what the budget allows.

    Raises:
        TableError: a limit is not valid.
    """

    source: object = field(repr=False)
    memory: int | str | None = None
    partition_rows: int | None = None

    def __post_init__(self) -> None:
        rows = self.partition_rows
        if rows is not None and (type(rows) is not int or not 1 <= rows <= MAX_ROWS):
            raise TableError(f"A partition must have 1 to {MAX_ROWS:,} rows.")
        self._budget()

    def _budget(self) -> int | None:
        given = os.environ.get("ZKP_NB_MEMORY") or None if self.memory is None else self.memory
        try:
            return None if given is None else int(TypeAdapter(ByteSize).validate_python(given))
        except ValidationError:
            raise TableError(
                "The memory budget cannot be read.", todo="Write it like 8GB or 512MiB."
            ) from None

    @property
    def is_limited(self) -> bool:
        """Whether the user has set a limit."""
        return self.partition_rows is not None or self._budget() is not None

    def most_rows(self, schema: pa.Schema) -> int:
        """The most rows that are read as one table. Without a budget, the limit is the machine's memory."""
        if self.is_limited:
            return self.partition_rows or max(_rows_within(self._budget() or 0, schema), 0)
        return max(_rows_within(psutil.virtual_memory().total, schema), _filling(_MIN_LANES))

    def rows_per_partition(self, schema: pa.Schema) -> int:
        """Rows per partition. They fill a power of two of lanes, since fewer would cost nearly as much to prove."""
        if self.partition_rows:
            return self.partition_rows
        budget = self._budget()
        if budget is None:
            budget = min(DEFAULT_MEMORY, psutil.virtual_memory().total * 3 // 4)
        lanes = LANES
        while _filling(lanes) > _rows_within(budget, schema):
            if (lanes := lanes // 2) < _MIN_LANES:
                least = _BASE_BYTES + _filling(_MIN_LANES) * _row_bytes(schema)
                raise TableError(
                    "The memory budget is too small for this table.",
                    todo=f"Allow at least {-(-least // 10**6):,}MB, or select fewer columns.",
                )
        return _filling(lanes)


def _filling(lanes: int) -> int:
    return (MAX_DEPTH - BLINDING) * lanes - 1


def _row_bytes(schema: pa.Schema) -> int:
    return _ROW_BYTES + sum(
        _CELL_BYTES if pa.types.is_primitive(it) or pa.types.is_decimal(it) else _STRING_BYTES
        for it in schema.types
    )


def _rows_within(budget: int, schema: pa.Schema) -> int:
    return min((budget - _BASE_BYTES) // _row_bytes(schema), MAX_ROWS)


class Place(NamedTuple):
    """Finds the rows of a partition in a later state of their table.

    Attributes:
        file: the identity of the file that has its first row.
        position: of that row in the file.
        identity: changes with its rows, and with the options that they are read with.
    """

    file: str
    position: int
    identity: str


@dataclass(frozen=True)
class Slice:
    """The rows of one partition. It can be pickled, and read wherever the files have the same paths or addresses."""

    file: DataFile
    ranges: tuple[RowRange, ...] = field(repr=False)

    @property
    def place(self) -> Place:
        """Where its rows are. None is read."""
        first, options = self.ranges[0], replace(self.file, path="", version=None)
        identity = identity_of(options, [rows.identity for rows in self.ranges])
        return Place(first.file.identity, first.positions.start, identity)

    @property
    def n_rows(self) -> int:
        """The number of its rows."""
        return sum(len(part.rows) for part in self.ranges)

    def read(self, omitted: list[str] | None = None) -> pa.Table:
        """Its rows. Sentences about what is left out are added to `omitted`.

        Raises:
            TableError: a file is missing or damaged.
        """
        with reading_errors(self.file):
            return read_ranges(Reading(self.file, omitted=[] if omitted is None else omitted), self.ranges)


class Spool:
    """A temporary file for the result of a query. It is deleted by `cleanup`, or else with this object."""

    def __init__(self, folder: Path) -> None:
        self.path = Path(mkdtemp(prefix="spool-", dir=folder), "rows.parquet")
        self.cleanup = weakref.finalize(self, shutil.rmtree, self.path.parent, ignore_errors=True)


@dataclass(frozen=True)
class Files:
    """The Parquet files of a stream.

    Attributes:
        notes: sentences about what was assumed.
        spool: holds them, if they are the result of a query.
    """

    stream: Stream
    file: DataFile
    listing: Listing = field(repr=False)
    notes: Sequence[str] = ()
    spool: Spool | None = field(default=None, repr=False)

    @classmethod
    def of(cls, stream: Stream, file: DataFile, spool: Spool | None = None) -> Files:
        """Lists the files. A Delta or Iceberg table stays at the version that it has now.

        Raises:
            TableError: a file is missing or damaged, or it is no Parquet.
        """
        if (files := cls.find(stream, file)) is None:
            raise TableError(f"{file.name!r} cannot be read in partitions.", todo="Write it as Parquet.")
        return replace(files, spool=spool)

    @classmethod
    def find(cls, stream: Stream, file: DataFile) -> Files | None:
        """As `of`; None for a file of another format."""
        listing = list_files(reading := Reading(file))
        return None if listing is None else cls(stream, replace(file, table=None), listing, reading.notes)

    @property
    def schema(self) -> pa.Schema:
        """That of the table, or of the first file."""
        return self.listing.schema

    @property
    def n_rows(self) -> int:
        """The number of rows in all files."""
        return self._starts[-1]

    @cached_property
    def _starts(self) -> list[int]:
        return [0, *accumulate(file.n_rows for file in self.listing.files)]

    @cached_property
    def _numbers(self) -> dict[str, int]:
        return {file.identity: at for at, file in enumerate(self.listing.files)}

    @property
    def is_large(self) -> bool:
        """Whether it exceeds one grid or the budget."""
        return self.n_rows > self.stream.most_rows(self.schema)

    def read(self) -> pa.Table:
        """All rows as one table.

        Raises:
            TableError: they are too many, or a file is missing, damaged or changed.
        """
        return read(Reading(self.file), self.listing)

    def fingerprint(self) -> str:
        """Changes when a file, the table's version or a reading option does."""
        return identity_of(self._slice(0, self.n_rows).place, self.listing.version)

    def cut(self, earlier: Sequence[int] = (), places: Sequence[Place] = ()) -> list[Slice]:
        """Partitions of equal size, which ignore where files end: a file's row count may be a private result.

        Args:
            earlier: the sizes of the partitions that were committed before. They are kept, within the user's limit.
            places: of those partitions. One whose rows are unchanged is kept even if rows before it are gone.
        """
        size = self.stream.rows_per_partition(self.schema)
        limit = size if self.stream.is_limited else MAX_ROWS
        ends, changed = [0], list[int]()

        def fill(stop: int) -> None:
            for n_rows in changed:
                if n_rows > min(stop - ends[-1], limit):
                    break
                ends.append(ends[-1] + n_rows)
            ends.extend(min(start + size, stop) for start in range(ends[-1], stop, size))
            changed.clear()

        for n_rows, place in zip(earlier, chain(places, repeat(None)), strict=False):
            start = self._start_of(place, n_rows) if place and n_rows <= limit else None
            if start is None or start < ends[-1]:
                changed.append(n_rows)
            else:
                fill(start)
                ends.append(start + n_rows)
        fill(self.n_rows)
        return [self._slice(start, stop) for start, stop in pairwise(ends)]

    def _start_of(self, place: Place, n_rows: int) -> int | None:
        """The number of the first row of a partition; None if its rows have changed."""
        if (at := self._numbers.get(place.file)) is None:
            return None
        start = self._starts[at] + self.listing.files[at].row_at(place.position)
        return (
            start
            if start + n_rows <= self.n_rows and self._slice(start, start + n_rows).place == place
            else None
        )

    def _slice(self, start: int, stop: int) -> Slice:
        ranges = []
        while start < stop:
            at = bisect_right(self._starts, start) - 1
            first, end = self._starts[at], min(self._starts[at + 1], stop)
            ranges.append(RowRange(self.listing.files[at], range(start - first, end - first)))
            start = end
        return Slice(self.file, tuple(ranges))


def opened(stream: Stream, folder: Path) -> object:
    """`Files` for Parquet, Delta and Iceberg, and for a query with a large result, which is written to a folder
    within `folder`. Anything else gives a table in memory.

    Raises:
        TableError: it cannot be read.
    """
    source: Any = stream.source
    if is_stored(source):
        file = data_file(source)
        return Files.find(stream, file) or read(Reading(file))
    try:
        if is_of(source, "polars", "LazyFrame"):
            spool = Spool(folder)
            source.sink_parquet(spool.path)
            return Files.of(stream, DataFile(spool.path), spool)
        # Through Arrow, since DuckDB writes its 128-bit integers to Parquet as floats.
        return _drained(stream, pa.RecordBatchReader.from_stream(source), folder)
    except TableError:
        raise
    except Exception as error:  # noqa: BLE001 - a query of any library may fail in any way
        raise TableError(
            f"The {type(source).__name__} could not be read as an Arrow table.",
            why=f"Reading it ends with {type(error).__name__}.",
            todo=f"Check that it runs, and that {folder} has room for its result.",
        ) from None


def _drained(stream: Stream, reader: pa.RecordBatchReader, folder: Path) -> object:
    batches, rows, most = [], 0, stream.most_rows(reader.schema)
    for batch in reader:
        batches.append(batch)
        if (rows := rows + len(batch)) > most:
            break
    else:
        return pa.Table.from_batches(batches, reader.schema)
    spool = Spool(folder)
    with pq.ParquetWriter(spool.path, reader.schema) as writer:
        for batch in chain(batches, reader):
            writer.write_batch(batch)
    return Files.of(stream, DataFile(spool.path), spool)
