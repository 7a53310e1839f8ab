"""Data files to Arrow tables: chooses the reader for a path (docs/supported.md#reading-files)."""

from __future__ import annotations

import lzma
import os
import zipfile
import zlib
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from typing import Any, Final

import pyarrow as pa

from zkp_nb.errors import TableError, ZkpError, reporting_memory
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.table.exports import is_of, is_stored
from zkp_nb.table.readers.options import DataFile, Expected, Reading
from zkp_nb.table.sources.folders import check_parents, folder_format
from zkp_nb.table.sources.listings import Listing
from zkp_nb.table.sources.patterns import is_pattern, matching_files
from zkp_nb.table.sources.stores import Store, access_error
from zkp_nb.util.addresses import CATALOG, is_iceberg_metadata, scheme_of
from zkp_nb.util.files import beginning
from zkp_nb.util.suggestions import column_advice

_DELIMITED: Final = {"csv": ",", "txt": ",", "tsv": "\t", "tab": "\t", "psv": "|"}
_FIXED_WIDTH: Final = ("fwf", "dat", "prn", "asc")
_DATABASES: Final = ("sqlite", "sqlite3", "db", "db3", "duckdb", "ddb")
_RECORDS: Final = ("jsonl", "ndjson", "json")
_WORKBOOKS: Final = ("xlsx", "xlsm", "xlsb", "xls", "ods")
_ARROW: Final = ("arrow", "arrows", "feather", "ipc")
_DAMAGED: Final = (OSError, EOFError, ValueError, NotImplementedError)
_BADLY_PACKED: Final = (lzma.LZMAError, zipfile.BadZipFile, zlib.error)


def read_file(path: str | os.PathLike[str], texts: Collection[str] = ()) -> pa.Table:
    """The Arrow table in a file, a folder of Parquet files, or a Delta or Iceberg table, on disk or at an address.

    Args:
        path: a `DataFile` if the file needs options. A pattern such as `pay_*.csv` gives the rows of all its files.
        texts: columns of a file without types that are text, whatever they look like.

    Raises:
        TableError: there is no such file, its format is unknown, or it is damaged or ambiguous.
    """
    return read(Reading(data_file(path), Expected(dict.fromkeys(texts, ColumnType("text")))))


def data_file(path: Any) -> DataFile:
    """A path, an address or a table object with its options; by default all are detected."""
    return path if isinstance(path, DataFile) else DataFile(path)


def with_options(
    path: object, version: int | str | None, storage_options: Mapping[str, Any] | None
) -> DataFile:
    """As `data_file`, with the options that are not None.

    Raises:
        TableError: it names no files.
    """
    if not is_stored(path):
        raise TableError(
            f"A {type(path).__name__} has no version and no storage options.",
            todo="Give them with a path or an address.",
        )
    file = data_file(path)
    version = file.version if version is None else version
    return replace(file, version=version, storage_options=storage_options or file.storage_options)


def has_types(file: DataFile) -> bool:
    """Whether the format stores the types of columns."""
    return os.path.isdir(file) or _suffix(file) not in (*_DELIMITED, *_FIXED_WIDTH, *_RECORDS, *_WORKBOOKS)


def spells_times(file: DataFile) -> bool:
    """Whether the format stores a time as text, with an offset from UTC in place of a zone."""
    return not has_types(file) or (_suffix(file) in _DATABASES and not _is_duckdb(file))


def _is_duckdb(file: DataFile) -> bool:
    """DuckDB and SQLite both use the suffix .db."""
    if _suffix(file) in ("duckdb", "ddb"):
        return True
    return os.path.isfile(file) and beginning(file, 11, "The file")[8:] == b"DUCK"


def format_of(file: DataFile) -> str:
    """Returns CSV, JSON, workbook or Arrow, by the file's suffix; "" for the other formats."""
    formats = {"CSV": _DELIMITED, "JSON": _RECORDS, "workbook": _WORKBOOKS, "Arrow": _ARROW}
    return next((name for name, suffixes in formats.items() if _suffix(file) in suffixes), "")


@reporting_memory("read the file")
def read(reading: Reading, listing: Listing | None = None) -> pa.Table:
    """As `read_file`; adds to the reading what was left out or assumed.

    Args:
        listing: its files, if they have been listed.
    """
    from zkp_nb.table.readers.columnar import check_row_count

    file = reading.file
    if is_pattern(file):
        from zkp_nb.table.readers.stacking import read_stacked

        parts = {name: replace(file, path=path) for name, path in matching_files(file).items()}
        table = read_stacked(reading, "file", parts, _read_one)
    else:
        table = _read_one(reading, listing)
    check_row_count(file.name, table.num_rows)
    for name in file.types:
        if name not in table.column_names:
            several = file.type_option(name, file.types[name]).replace(file.name, "FILE", 1)
            raise TableError(
                f"The file {file.name!r} has no column {name!r} to declare a type for.",
                why=column_advice(name, table.column_names),
                todo=f"To declare it for one file only, write {several}." if file.flag_prefix else "",
            )
    return table


def _read_one(reading: Reading, listing: Listing | None = None) -> pa.Table:
    from zkp_nb.table.readers.columnar import read_listing

    file = reading.file
    listing = listing or list_files(reading)
    with reading_errors(file):
        if listing:
            table = read_listing(reading, listing)
            check_unchanged(file, listing)
        else:
            with Store(file, file.storage_options).on_disk() as path:
                table = _by_format(replace(reading, file=replace(file, path=path)))
    return table


def list_files(reading: Reading) -> Listing | None:
    """The Parquet files that hold a table; None if it is a pattern, or one file of another format.

    Raises:
        TableError: it cannot be reached or read.
    """
    from zkp_nb.table.readers.columnar import list_parquet

    file = reading.file
    if is_pattern(file):
        return None
    with reading_errors(file):
        store = Store(file, file.storage_options)
        table_format = _table_format(file, store)
    if table_format == "Delta":
        with reading_errors(file, "a Delta table"):
            from zkp_nb.table.sources.delta import list_delta

            return list_delta(file, store)
    if table_format == "Iceberg":
        with reading_errors(file, "an Iceberg table"):
            from zkp_nb.table.sources.iceberg import list_iceberg

            return list_iceberg(reading, store)
    if file.version is not None:
        raise TableError(
            f"{file.name!r} is not a Delta or Iceberg table, so it has no versions.",
            todo="Write --table-version TABLE:VERSION to name that of one table." if file.flag_prefix else "",
        )
    if not store.is_folder and _suffix(file) not in ("parquet", "pq"):
        return None
    with reading_errors(file, "Parquet" if store.is_folder else None):
        return list_parquet(reading, store)


def _table_format(file: DataFile, store: Store) -> str | None:
    """Delta, Iceberg or Spark streaming; None for a plain file or folder."""
    if file.table is not None:
        return "Delta" if is_of(file.table, "deltalake", "DeltaTable") else "Iceberg"
    if store.address.startswith(CATALOG) or is_iceberg_metadata(store.location):
        return "Iceberg"
    if not store.is_folder:
        return None
    if (table_format := folder_format(store, store.root)) is None:
        check_parents(store, file.name)
    return table_format


def check_unchanged(file: DataFile, listing: Listing) -> None:
    """Refuses files that have changed since they were listed, whose rows may be of two states.

    Raises:
        TableError: they have.
    """
    with reading_errors(file):
        if listing.has_changed():
            raise TableError(
                f"{file.name!r} changed while it was read.", todo="Try again when nothing writes to it."
            )


@contextmanager
def reading_errors(file: DataFile, read_as: str | None = None) -> Iterator[None]:
    """Turns the errors of reading a file into ours.

    Args:
        read_as: its format; by default what its name says.
    """
    is_local = not scheme_of(file)
    if is_local and not os.path.exists(file):
        raise TableError(f"There is no file {file.name!r} at that place.", todo="Check the path.")
    is_plain = is_local and not read_as and not os.path.isdir(file)
    try:
        yield
    except ZkpError, MemoryError:
        raise
    except Exception as error:
        if is_local and isinstance(error, PermissionError):
            raise TableError(
                f"There is no permission to read {file.name!r}.", todo="Check its owner."
            ) from None
        if is_plain and not isinstance(error, (pa.ArrowException, *_DAMAGED, *_BADLY_PACKED)):
            raise
        if not is_plain and (known := access_error(error, file)):
            raise known from None
        # The libraries' messages may quote the file's contents, or credentials.
        read_as = read_as or ("Parquet" if os.path.isdir(file) or "." not in file.name else _suffix(file))
        raise TableError(
            f"The file {file.name!r} cannot be read as {read_as}.",
            why=f"The reader reports {type(error).__name__}.",
            todo="Check that the file is complete and has the format that its suffix says."
            if is_plain
            else f"Check that its files are complete{'' if is_local else ', and that the storage options are valid'}.",
        ) from None


def _suffix(file: DataFile) -> str:
    """The suffix in lower case; of a compressed file the one before the last."""
    from zkp_nb.table.readers.encoding import COMPRESSIONS

    *_, inner, last = ["", *file.name.lower().split(".")]
    return inner if last in COMPRESSIONS else last


def _by_format(reading: Reading) -> pa.Table:
    from zkp_nb.table.readers import columnar, delimited, fixed_width, readstat, records

    file, suffix = reading.file, _suffix(reading.file)
    if suffix in _FIXED_WIDTH and file.delimiter and not file.fixed_width:
        return delimited.read_delimited(reading, file.delimiter)
    if suffix in _FIXED_WIDTH or (suffix in _DELIMITED and file.fixed_width):
        return fixed_width.read_fixed_width(reading)
    if suffix in readstat.FORMATS:
        return readstat.read_statistical(reading, suffix)
    if suffix in _DATABASES and _is_duckdb(file):
        from zkp_nb.table.readers.duckdb_file import read_duckdb

        return read_duckdb(reading)
    if suffix in _DATABASES:
        from zkp_nb.table.readers.sqlite import read_sqlite

        return read_sqlite(reading)
    if suffix in _DELIMITED:
        return delimited.read_delimited(reading, _DELIMITED[suffix])
    if suffix in _RECORDS:
        return records.read_records(reading)
    if suffix in _WORKBOOKS:
        from zkp_nb.table.readers.sheets import read_workbook

        return read_workbook(reading)
    if suffix in _ARROW:
        return columnar.read_arrow(reading)
    raise TableError(
        f"The format of {reading.file.name!r} is not known.",
        todo="Use a name that ends in .csv, .tsv, .xlsx, .xls, .ods, .jsonl, .parquet, .arrow, .feather, "
        ".dta, .sav, .sas7bdat, .xpt, .sqlite, .duckdb or, for fixed-width text, .fwf.",
    )
