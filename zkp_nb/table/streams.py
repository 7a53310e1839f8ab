"""Tables that are read partition by partition: Parquet files and folders, and the results of queries."""

from __future__ import annotations

import os
import shutil
import weakref
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from itertools import chain
from pathlib import Path
from tempfile import mkdtemp
from typing import Any, Final

import psutil
import pyarrow as pa
import pyarrow.parquet as pq
from pydantic import ByteSize, TypeAdapter, ValidationError

from zkp_nb.errors import TableError
from zkp_nb.srs import BLINDING, LANES, MAX_DEPTH, MAX_ROWS
from zkp_nb.table.exports import is_of
from zkp_nb.table.files import data_file, is_parquet, read, reading_errors
from zkp_nb.table.readers.columnar import RowRange, parquet_ranges, read_ranges
from zkp_nb.table.readers.options import DataFile, Reading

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

    source: object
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


@dataclass(frozen=True)
class Slice:
    """The rows of one partition. It can be pickled, and read wherever the files have the same paths."""

    file: DataFile
    ranges: tuple[RowRange, ...]

    @property
    def n_rows(self) -> int:
        """The number of its rows."""
        return sum(len(each.rows) for each in self.ranges)

    def head(self, n_rows: int) -> Slice:
        """At most that many of its first rows."""
        return Slice(self.file, *_regrouped(self.ranges, [min(n_rows, self.n_rows)]))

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
        schema: of the first file.
        notes: sentences about what was assumed.
        spool: holds them, if they are the result of a query.
    """

    stream: Stream
    file: DataFile
    ranges: Sequence[RowRange]
    schema: pa.Schema
    notes: Sequence[str] = ()
    spool: Spool | None = field(default=None, repr=False)

    @classmethod
    def of(cls, stream: Stream, file: DataFile, spool: Spool | None = None) -> Files:
        """Reads the footers.

        Raises:
            TableError: a file is missing or damaged.
        """
        with reading_errors(file):
            ranges = parquet_ranges(reading := Reading(file))
            schema = pa.schema([*pq.read_schema(ranges[0].path), *ranges[0].keys.schema])
        ranges = [each._replace(path=each.path.absolute()) for each in ranges]
        return cls(stream, file, ranges, schema, reading.notes, spool)

    @property
    def n_rows(self) -> int:
        """The number of rows in all files."""
        return sum(each.size for each in self.ranges)

    @property
    def is_large(self) -> bool:
        """Whether it exceeds one grid or the budget."""
        return self.n_rows > self.stream.most_rows(self.schema)

    def fingerprint(self) -> str:
        """Changes when a file or a reading option does."""
        with reading_errors(self.file):
            stats = [(each.path, each.path.stat()) for each in self.ranges]
        files = [(path, it.st_size, it.st_mtime_ns, it.st_ctime_ns) for path, it in stats]
        return sha256(ascii((files, sorted(self.file.types.items()))).encode()).hexdigest()

    def cut(self, earlier: Sequence[int] = ()) -> list[Slice]:
        """Partitions of equal size, which ignore where files end: a file's row count may be a private result.

        Args:
            earlier: the sizes of the partitions that were committed before. They are kept, within the user's limit.
        """
        size, left, sizes = self.stream.rows_per_partition(self.schema), self.n_rows, list[int]()
        for each in earlier:
            if each > left or (self.stream.is_limited and each > size):
                break
            sizes.append(each)
            left -= each
        sizes += [min(size, left - start) for start in range(0, left, size)]
        return [Slice(self.file, ranges) for ranges in _regrouped(self.ranges, sizes)]


def _regrouped(ranges: Sequence[RowRange], sizes: Iterable[int]) -> Iterator[tuple[RowRange, ...]]:
    waiting = [each for each in reversed(ranges) if each.rows]
    for size in sizes:
        taken, wanted = [], size
        while wanted:
            each = waiting.pop()
            taken.append(each._replace(rows=each.rows[:wanted]))
            waiting += [each._replace(rows=each.rows[wanted:])] if len(each.rows) > wanted else []
            wanted -= len(taken[-1].rows)
        yield tuple(taken)


def opened(stream: Stream, folder: Path) -> object:
    """`Files` for Parquet, and for a query with a large result, which is written to a folder within `folder`.
    Anything else gives a table in memory.

    Raises:
        TableError: it cannot be read.
    """
    source: Any = stream.source
    if isinstance(source, (str, os.PathLike)):
        file = data_file(source)
        return Files.of(stream, file) if is_parquet(file) else read(Reading(file))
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
