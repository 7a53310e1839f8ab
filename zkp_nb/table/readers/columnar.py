"""Parquet files and folders, and Arrow files."""

from __future__ import annotations

import re
import secrets
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, Final

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.feather as pf
import pyarrow.parquet as pq

from zkp_nb.errors import TableError
from zkp_nb.srs import MAX_ROWS
from zkp_nb.table.extensions import with_interval_strings
from zkp_nb.table.index import omitted_index, with_index_of_rows, with_pandas_index
from zkp_nb.table.readers.fields import Fields, typed_columns
from zkp_nb.table.readers.merging import merged
from zkp_nb.table.readers.options import Reading
from zkp_nb.table.sources.folders import committed_files, partition_values
from zkp_nb.table.sources.listings import Listing, RowRange, StoredFile, identity_of
from zkp_nb.table.sources.stores import READ_THREADS, Store
from zkp_nb.util.addresses import base_name
from zkp_nb.util.reason_kinds import skipped_content

_IPC_MAGIC: Final = b"ARROW1"
_HIVE_NULL: Final = "__HIVE_DEFAULT_PARTITION__"


def check_row_count(name: str, rows: int) -> None:
    """Refuses a file that has more rows than can be committed.

    Raises:
        TableError: it has too many rows.
    """
    if rows > MAX_ROWS:
        raise TableError(
            f"{name!r} has {rows:,} rows.",
            why=f"A table can have at most {MAX_ROWS:,}.",
            todo="Write it as Parquet and commit that file by its path, which partitions it.",
        )


def read_arrow(reading: Reading) -> pa.Table:
    """The table in an Arrow IPC or Feather file."""
    return with_declared_types(reading, _indexed(reading, ipc_rows(Path(reading.file))))


def ipc_rows(path: Path) -> pa.Table:
    """An Arrow file or stream as it is stored."""
    try:
        table = pf.read_table(path)
    except TypeError:  # raised by the interval type of pandas, once that is registered
        raise TableError(
            f"Arrow cannot read the categories of intervals in {path.name!r}, such as those of pd.cut.",
            todo='Write them as strings: df["band"].astype(str).',
        ) from None
    except pa.ArrowInvalid:  # not the file format: the stream format
        with pa.OSFile(str(path), "rb") as file, pa.ipc.open_stream(file) as stream:
            table = stream.read_all()
    # Arrow trusts the offsets and dictionary indices in a file.
    table.validate(full=True)
    return table


def ipc_schema(path: Path) -> pa.Schema:
    """Returns the schema of an Arrow file or stream."""
    with pa.OSFile(str(path), "rb") as file:
        is_file_format = file.read(len(_IPC_MAGIC)) == _IPC_MAGIC
        return pa.ipc.open_file(file).schema if is_file_format else ipc_rows(path).schema


def ipc_row_count(path: Path) -> int | None:
    """Returns the number of rows of an Arrow file without reading them; None for a stream, or if it cannot be read."""
    import pyarrow.dataset

    with suppress(pa.ArrowInvalid, TypeError):
        return int(pyarrow.dataset.dataset(path, format="ipc").count_rows())
    return None


def read_listing(reading: Reading, listing: Listing) -> pa.Table:
    """The rows of all files. Their number is checked before any is read.

    Raises:
        TableError: they are too many, or the files do not fit together.
    """
    check_row_count(reading.file.name, listing.n_rows)
    if not listing.files:
        return with_declared_types(reading, listing.schema.empty_table())
    return read_ranges(reading, [RowRange(file, range(file.n_rows)) for file in listing.files])


def list_parquet(reading: Reading, store: Store) -> Listing:
    """A Parquet file, or those of a folder in the order of their paths. Folders named key=value give columns.

    Only the footers are read.

    Raises:
        TableError: the folder holds something else.
    """
    name = reading.file.name
    stamps, n_skipped = committed_files(store, name)
    if n_skipped:
        reading.notes.append(
            skipped_content(f"{n_skipped:,} of the folder's files, which Spark does not list as committed.")
        )
    paths = [*stamps]
    relatives = [path.removeprefix(store.root) for path in paths]
    named = [partition_values(name, relative) for relative in relatives]
    with ThreadPoolExecutor(READ_THREADS) as threads:
        footers = [*threads.map(partial(_footer, store, name), paths)]
    schemas = [footer.schema.to_arrow_schema() for footer in footers]
    if len({frozenset([*schema.names, *keys]) for schema, keys in zip(schemas, named, strict=True)}) > 1:
        reading.notes.append("Some files of the folder lack columns that others have; these are null there.")
    columns = {}
    for key in dict.fromkeys(key for folders in named for key in folders):
        stored = [schema.field(key).type for schema in schemas if key in schema.names]
        if len(stored) < len(paths):
            columns[key] = _key_column(
                reading, key, [folders.get(key, _HIVE_NULL) for folders in named], stored
            )
    keys, files = pa.table(columns), []
    for at, (path, relative) in enumerate(zip(paths, relatives, strict=True)):
        own = keys.take([at]) if columns else keys
        # A file whose store cannot tell whether it has changed is never taken for one that was read before.
        stamp = stamps[path] or secrets.token_hex()
        identity = identity_of(store.location, relative, stamp, str(own.schema), own.to_pylist())
        files.append(StoredFile(store.open, path, footers[at].num_rows, identity, own))
    schema = pa.schema([*schemas[0], *keys.schema])
    return Listing(
        files, schema, store.location, has_changed=lambda: committed_files(store, name).stamps != stamps
    )


def _key_column(reading: Reading, key: str, values: list[str], stored: Sequence[pa.DataType]) -> Any:
    """The values that folders give to a key, one for each file.

    Args:
        stored: the types of the key in the files that store it.
    """
    text = pa.array([None if value == _HIVE_NULL else value for value in values], pa.large_string())
    if stored and key not in reading.file.types:
        with suppress(pa.ArrowException):
            return text.cast(stored[0])
    written = {*values} - {_HIVE_NULL}
    is_number = all(re.fullmatch(r"-?\d+(?:\.\d+)?|true|false", value) for value in written)
    if is_number and key not in reading.file.types and not _are_printed_numbers(written):
        reading.notes.append(
            f"Column {key!r} was read as text: as numbers, the names of its folders would lose zeros. "
            f"To read numbers, add {reading.file.type_option(key, 'decimal')}."
        )
        return text
    fields = Fields(key, text, range(1, len(values) + 1), "number" if is_number else "string")
    return typed_columns(reading, [fields], "")[0]


def _are_printed_numbers(values: set[str]) -> bool:
    """Whether they have one scale, or are as short as floats are printed. Versions such as 1.2 and 1.10 are neither."""
    fractions = [value.partition(".")[2] for value in values]
    if len({*map(len, fractions)}) <= 1:
        return True
    is_short = all(digits == "0" or not digits.endswith("0") for digits in fractions)
    return is_short and len({value.removesuffix(".0") for value in values}) == len(values)


def read_ranges(reading: Reading, ranges: Sequence[RowRange]) -> pa.Table:
    """The rows of some ranges, as one table.

    Raises:
        TableError: their files do not fit together.
    """
    parts = [with_declared_types(reading, _range_rows(reading, rows)) for rows in ranges]
    keys = ranges[0].file.keys.column_names
    names = dict.fromkeys([*(name for part in parts for name in part.column_names), *keys])
    for at, rows in enumerate(ranges):
        for key in (key for key in keys if key not in parts[at].column_names):
            parts[at] = parts[at].append_column(
                key, rows.file.keys[key].take(np.zeros(len(parts[at]), np.int32))
            )
    table = merged(reading.file, parts)
    return table.select([*names]) if keys else table


def _footer(store: Store, name: str, path: str) -> pq.FileMetaData:
    if store.scheme or not store.is_folder or Path(path).is_file():
        with store.open(path) as source:
            if not store.is_folder or source.read(4) == b"PAR1":
                return pq.read_metadata(source)
    raise TableError(
        f"{name!r} is a folder, and {path.removeprefix(store.root)[1:]!r} in it is not a Parquet file.",
        why="A folder is read as one table of Parquet files.",
        todo="Name a single file, or move the others out of the folder.",
    )


def _range_rows(reading: Reading, wanted: RowRange) -> pa.Table:
    stored, positions = wanted.file, wanted.positions
    with stored.open(stored.path) as source:
        footer = pq.read_metadata(source)
        if footer.num_rows != stored.size:
            raise TableError(
                f"{reading.file.name!r} has changed since it was committed or listed.",
                why="One of its files has another number of rows than was listed.",
                todo="Restore it, or commit it again when nothing writes to it.",
            )
        table = _parquet_rows(reading, source, footer, wanted)
    if stored.projection is None:
        is_whole = len(positions) == stored.size
        return _indexed(reading, table if is_whole else with_index_of_rows(table, positions, stored.size))
    if len(deleted := wanted.deleted):
        is_kept = np.ones(len(positions), np.bool_)
        is_kept[deleted] = False
        table = table.filter(is_kept)
    return stored.projection(table)


def _parquet_rows(reading: Reading, source: Any, footer: pq.FileMetaData, wanted: RowRange) -> pa.Table:
    """The stored rows from the first of a range to its last."""
    rows = wanted.positions

    def read(unit: str, columns: list[str] | None = None) -> pa.Table:
        file = pq.ParquetFile(
            source,
            read_dictionary=[name for name in reading.coded if name in footer.schema.names],
            coerce_int96_timestamp_unit=unit,
            page_checksum_verification=True,
        )
        return file.read(columns) if len(rows) == footer.num_rows else _some(file, rows, columns)

    try:
        # Spark and Hive write INT96 timestamps, which overflow nanoseconds after the year 2262.
        table = read("us")
    except OSError as error:
        if "checksum" not in str(error):
            raise
        raise TableError(
            f"The file {base_name(wanted.file.path)!r} is damaged.",
            why="A page does not match its checksum.",
            todo="Get a new copy of it.",
        ) from None
    if wanted.file.projection:  # the table's schema sets the unit
        return table
    schema = footer.schema
    int96 = {each.path for each in map(schema.column, range(len(schema))) if each.physical_type == "INT96"}
    for at, field in enumerate(table.schema):
        if field.name not in int96:
            continue
        fine: Any = read("ns", [field.name]).column(0)
        rest = pc.subtract(
            fine.cast(pa.int64()), pc.multiply(table.column(at).cast(pa.int64()), pa.scalar(1000))
        )
        if pc.any(pc.not_equal(rest, pa.scalar(0))).as_py():  # both sides wrap around alike
            if (pc.max(pc.abs(table.column(at).cast(pa.int64()))).as_py() + 1) * 1000 < 2**63:
                table = table.set_column(at, field.with_type(fine.type), fine)
            else:
                reading.omitted.append(
                    skipped_content(
                        f"the nanoseconds of column {field.name!r}, whose dates are too far apart for them."
                    )
                )
    return table


def _some(file: pq.ParquetFile, rows: range, columns: list[str] | None) -> pa.Table:
    """Some rows of a file. A row group may be larger than memory, so it is read in batches."""
    batches, start = [], 0
    for group in range(file.num_row_groups):
        end = start + file.metadata.row_group(group).num_rows
        for batch in file.iter_batches(row_groups=[group], columns=columns) if end > rows.start else ():
            if start >= rows.stop:
                break
            skipped = max(rows.start - start, 0)
            if skipped < len(batch):
                batches.append(batch.slice(skipped, rows.stop - start - skipped))
            start += len(batch)
        if (start := end) >= rows.stop:
            break
    return pa.Table.from_batches(batches)


def _indexed(reading: Reading, table: pa.Table) -> pa.Table:
    """With the index that pandas stored, as a frame has it."""
    table = with_interval_strings(with_pandas_index(table))
    if (sentence := omitted_index(table)) and sentence not in reading.omitted:
        reading.omitted.append(sentence)
    return table


def with_declared_types(reading: Reading, table: pa.Table) -> pa.Table:
    """With declared types, to which columns are converted by way of their text."""
    for at, field in enumerate(table.schema):
        if field.name in reading.file.types:
            try:
                text = table.column(at).cast(pa.large_string()).combine_chunks()
            except pa.ArrowException:
                raise TableError(
                    f"Column {field.name!r} of type {field.type} cannot be converted.",
                    todo="Do not declare a type for it.",
                ) from None
            is_number = pa.types.is_floating(field.type) or pa.types.is_decimal(field.type)
            fields = Fields(
                field.name, text, np.arange(1, len(text) + 1), "number" if is_number else "string"
            )
            table = table.set_column(at, field.name, typed_columns(reading, [fields], "")[0])
    return table
