"""Reads a file that is said to hold a record's table, and works out the notes on it. This needs pyarrow."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ProofRejected
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.table.arrow import is_text
from zkp_nb.table.files import format_of, has_types, list_files, read, reading_errors
from zkp_nb.table.readers.columnar import ipc_row_count, ipc_schema
from zkp_nb.table.readers.encoding import decompressed_content, utf8_content
from zkp_nb.table.readers.options import DataFile, Expected, Reading
from zkp_nb.table.recorded.stored import given_options
from zkp_nb.table.sources.folders import partition_values
from zkp_nb.table.sources.listings import Listing, StoredFile
from zkp_nb.table.sources.patterns import is_pattern
from zkp_nb.table.sources.stores import Store
from zkp_nb.util.reason_kinds import ReasonCode
from zkp_nb.util.reasons import Reason, as_reason
from zkp_nb.verification.loading.arrow_schema import parse_arrow_schema
from zkp_nb.verification.loading.arrow_values import check_statistics
from zkp_nb.verification.loading.csv_files import csv_match
from zkp_nb.verification.loading.notes import UNKNOWN_FIELDS, FileMatch, names_text
from zkp_nb.verification.loading.parquet import read_layout
from zkp_nb.verification.loading.schemas import StoredSchema
from zkp_nb.verification.loading.shards import numeric_order, shard_notes
from zkp_nb.verification.loading.sizes import (
    ORDINARY_RATIO,
    RAISE_THE_LIMIT,
    allowed_size,
    columns_to_code,
    parquet_size,
    unpacked_size,
)
from zkp_nb.verification.loading.statistics import is_all_checked
from zkp_nb.verification.loading.typed_files import EXACT_FLOATS, Contents, row_number_names, typed_notes

_OWN_RULES: Final = (
    "It was read by zkp-nb's rules for its format. A library may load other types or values from it."
)
_OWN_OPTIONS: Final = (
    "It was read with your options. With its defaults, a library may load other values from it."
)
_LOST_DIGITS: Final = {
    "workbook": "A workbook keeps only 15 digits of a number, which may be the cause. Ask for the table as Parquet.",
    "JSON": "JSON is often written with only 10 decimals, and with times as numbers, which may be the cause. "
    "Ask for the table as Parquet.",
}


def candidate_readings(file: DataFile, record: DatasetRecord) -> list[Reading]:
    """Returns the ways to read a file as the table of a record.

    In a string column with nulls, NA is null if the file was committed, but a string if a frame was committed
    and then written to the file.
    """
    types = {column.name: ColumnType.from_json(column.type) for column in record.data_columns}
    texts = frozenset(name for name, type_ in types.items() if type_.kind == "text")
    dense = texts - {column.name for column in record.columns if column.nullable}
    literal = [dense] if dense == texts or has_types(file) else [dense, texts]
    return [Reading(file, Expected(types, record.n_rows, names, dense, is_stored=True)) for names in literal]


class ReceivedFile:
    """One reading of a file. Its rows pass through `comparable`, at once or in parts, before `match` is called.

    Raises:
        TableError: the file cannot be reached or read.
    """

    def __init__(self, reading: Reading, record: DatasetRecord, listing: Listing | None = None) -> None:
        self.reading = reading
        self._record = record
        self._listing = listing or list_files(reading)
        self._format = "Parquet" if self._listing else format_of(reading.file)
        self._contents = Contents()
        self._names: dict[str, None] = {}
        self._n_rows = 0

    def in_numeric_order(self) -> ReceivedFile | None:
        """Returns the folder with its shards in the order of their numbers; None if that is no other order."""
        listing = self._listing
        if listing is None or listing.version:
            return None
        shards = sorted(listing.files, key=lambda shard: numeric_order(shard.path))
        if shards == list(listing.files):
            return None
        return ReceivedFile(replace(self.reading, omitted=[]), self._record, replace(listing, files=shards))

    def declared_rows(self) -> int | None:
        """Returns the number of rows if it is known before any is read. A small file may unpack to millions."""
        if self._listing:
            return self._listing.n_rows
        if self._format == "Arrow" and os.path.isfile(self.reading.file):
            with reading_errors(self.reading.file):
                return ipc_row_count(Path(self.reading.file))
        return None

    def code_long_texts(self) -> None:
        """Has `read` hold a long text once, however many rows of a Parquet file repeat it."""
        layouts = []
        # `match` reports a footer that cannot be read.
        with reading_errors(self.reading.file), suppress(ProofRejected):
            for shard in self._listing.files if self._listing and not self._listing.version else ():
                with shard.open(shard.path) as source:
                    layouts.append(read_layout(source))
            self.reading.coded = columns_to_code(layouts)

    def check_size(self) -> None:
        """Raises `ProofRejected` if the file unpacks to far more than the record's table needs. No row is loaded."""
        file = self.reading.file
        n_cells = self._record.n_rows * len(self._record.data_columns)
        room = allowed_size(n_cells)
        with reading_errors(file):
            for shard in self._listing.files if self._listing else ():
                with shard.open(shard.path) as source:
                    room += ORDINARY_RATIO * source.seek(0, os.SEEK_END)
                    room -= parquet_size(source, room, self.reading.coded)
            if not self._listing and os.path.isfile(file):
                room += ORDINARY_RATIO * os.path.getsize(file)
                room -= unpacked_size(Path(file), room)
        if room < 0:
            raise ProofRejected(
                "Your file was not read.",
                why=f"It unpacks to far more than a table of {n_cells:,} cells needs. {RAISE_THE_LIMIT}",
            )

    def read(self) -> pa.Table:
        """Returns all its rows, as `comparable` does."""
        return self.comparable(read(self.reading, self._listing))

    def comparable(self, table: pa.Table) -> pa.Table:
        """Returns its next rows without row numbers, and with their instants in the record's time zones."""
        if self._format in ("Parquet", "Arrow"):
            table = self._in_recorded_zones(self._without_row_numbers(table))
            for name, column in zip(table.column_names, table.columns, strict=True):
                self._survey(name, column)
        self._names |= dict.fromkeys(table.column_names)
        self._n_rows += table.num_rows
        return table

    def _without_row_numbers(self, table: pa.Table) -> pa.Table:
        integers = [field.name for field in table.schema if pa.types.is_integer(field.type)]
        names = row_number_names(integers, table.num_columns, self._record)
        positions = np.arange(self._n_rows, self._n_rows + table.num_rows)
        for name in names:
            are_positions = np.array_equal(table.column(name).to_numpy(), positions)
            self._contents.row_numbers[name] = are_positions and self._contents.row_numbers.get(name, True)
        return table.drop_columns(names)

    def _in_recorded_zones(self, table: pa.Table) -> pa.Table:
        for index, field in enumerate(table.schema):
            recorded = self.reading.expected.types.get(field.name)
            if recorded and recorded.zone and pa.types.is_timestamp(field.type) and field.type.tz:
                type_ = pa.timestamp(field.type.unit, recorded.zone)
                table = table.set_column(index, field.with_type(type_), table.column(index).cast(type_))
        return table

    def _survey(self, name: str, column: Any) -> None:
        contents = self._contents
        if pa.types.is_dictionary(column.type):
            for chunk in column.chunks:
                listed, used = chunk.dictionary, chunk.dictionary.take(chunk.indices.unique().drop_null())
                contents.categories.setdefault(name, set()).update(_hashable(listed))
                contents.used_categories.setdefault(name, set()).update(_hashable(used))
        elif pa.types.is_floating(column.type):
            if pc.any(pc.is_nan(column)).as_py():
                contents.with_nan[name] = None
        elif pa.types.is_integer(column.type) and 0 < column.null_count < len(column):
            ends = _least_and_greatest(column)
            if max(map(abs, ends)) > EXACT_FLOATS:
                contents.with_rounded_integers[name] = None

    def match(self) -> FileMatch:
        """Returns the notes on the file, once its values have matched.

        Raises:
            ProofRejected: its parts contradict each other, so that a library could load other values.
        """
        file, names = self.reading.file, list(self._names)
        skipped = [note for note in self.reading.omitted if as_reason(note).code == "skipped-content"]
        if given_options(file).keys() - {"version"}:
            return FileMatch.of([*self.reading.omitted, _OWN_OPTIONS], names, self._record)
        with reading_errors(file):
            if self._listing:
                return FileMatch.of([*skipped, *self._parquet_notes(self._listing)], names, self._record)
            if is_pattern(file) or self._format not in ("CSV", "Arrow"):
                return FileMatch.of([*self.reading.omitted, _OWN_RULES], names, self._record)
            with Store(file, file.storage_options).on_disk() as path:
                if self._format == "Arrow":
                    schema = parse_arrow_schema(ipc_schema(Path(path)).serialize().to_pybytes())
                    notes = typed_notes(schema, self._contents, self._record, self._n_rows)
                    return FileMatch.of([*skipped, *notes], names, self._record)
                local = Reading(replace(file, path=path), self.reading.expected)
                match = csv_match(
                    decompressed_content(local), utf8_content(local), self._record, self._n_rows
                )
        return match._replace(notes=(*skipped, *match.notes, *self._reading_notes("assumed-separator")))

    def _reading_notes(self, code: ReasonCode) -> list[str]:
        return [note for note in self.reading.notes if as_reason(note).code == code]

    def _parquet_notes(self, listing: Listing) -> Iterator[str]:
        file = self.reading.file
        if listing.version:
            yield "Load it as a Delta or Iceberg table, since its Parquet files may hold other rows too."
            return
        schemas: list[StoredSchema] = []
        for shard in listing.files:
            with shard.open(shard.path) as source:
                layout = read_layout(source)
                coded = [field.name for field in layout.schema.fields if field.name in self.reading.coded]
                parquet = pq.ParquetFile(source, read_dictionary=coded)
                check_statistics(layout, parquet)
                yield from _folder_key_notes(file, shard, parquet)
            schemas.append(layout.schema)
            if not is_all_checked(layout):
                yield UNKNOWN_FIELDS
            yield from typed_notes(layout.schema, self._contents, self._record, self._n_rows)
        store = Store(file, file.storage_options)
        if store.is_folder:
            shards = [shard.path.removeprefix(f"{store.root}/") for shard in listing.files]
            others = {path.removeprefix(f"{store.root}/") for path in store.stamps()} - {*shards}
            yield from shard_notes(shards, sorted(others), schemas)
        if keys := listing.files[0].keys.column_names:
            yield f"The names of its folders give {names_text(keys)}, whose type each library guesses."

    def likely_cause(self) -> str:
        """Returns why an honest file of this kind may not match, or ""."""
        if self._listing and len(self._listing.files) > 1 and not self._listing.version:
            store = Store(self.reading.file, self.reading.file.storage_options)
            if keys := partition_values(
                self.reading.file.name, self._listing.files[0].path.removeprefix(store.root)
            ):
                return (
                    f"The folder is partitioned by {names_text(keys)}, which reorders the rows. "
                    "Ask for the table as one Parquet file."
                )
            return "Its shards may have been written in another order. Ask for the table as one Parquet file."
        if self._reading_notes("assumed-encoding"):
            return "It is not in UTF-8, so its letters may have been misread. Save it as UTF-8, or ask for Parquet."
        types = self.reading.expected.types.values()
        has_long_numbers = any(type_.kind == "float64" or (type_.scale or 0) > 10 for type_ in types)
        has_times = any(type_.unit or type_.kind == "date" for type_ in types)
        if self._format in _LOST_DIGITS and (has_long_numbers or (has_times and self._format == "JSON")):
            return _LOST_DIGITS[self._format]
        if not has_types(self.reading.file) and _needs_typed_format(self._record):
            return (
                "CSV and spreadsheets cannot hold bytes, lists or mixed columns, nor tell an empty string from null. "
                "If the table has these, ask for it as Parquet."
            )
        return ""


def _needs_typed_format(record: DatasetRecord) -> bool:
    """Whether the table may have values that do not survive a file without types."""
    kinds = [(column.type.get("kind"), column.nullable) for column in record.columns]
    return any(
        kind in ("bytes", "nested", "mixed") or (kind == "text" and nullable) for kind, nullable in kinds
    )


def _hashable(values: Any) -> list[object]:
    """Intervals, which `pd.cut` makes, are records."""
    values = values.storage if isinstance(values, pa.ExtensionArray) else values
    items: list[object] = values.drop_null().to_pylist()
    return items if is_text(values.type) else list(map(repr, items))


def _folder_key_notes(file: DataFile, shard: StoredFile, parquet: pq.ParquetFile) -> Iterator[str]:
    """DuckDB takes a column from any folder named `key=value` in the path, even if the file stores it."""
    for key, value in partition_values(file.name, shard.path).items():
        for name in parquet.schema_arrow.names:
            if name.lower() == key.lower() and not _is_constant(parquet.read([name]).column(name), value):
                sentence = f"DuckDB loads {fence(name)} from the name of a folder in its path, which has another value."
                yield Reason(sentence, "Give that folder a name without `=`.", code="loads-otherwise")


def _is_constant(column: Any, text: str) -> bool:
    if column.null_count:
        return column.null_count == len(column) and text in ("__HIVE_DEFAULT_PARTITION__", "NULL")
    with suppress(pa.ArrowException):
        values = column.unique()
        values = values.dictionary_decode() if pa.types.is_dictionary(values.type) else values
        return values.to_pylist() in ([], pa.array([text]).cast(values.type).to_pylist())
    return False


def _least_and_greatest(values: Any) -> list[Any]:
    ends: Any = pc.min_max(values)
    return [ends["min"].as_py(), ends["max"].as_py()]
