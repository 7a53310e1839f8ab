"""Data files to Arrow tables: CSV, workbooks, JSON lines, Parquet, Arrow (docs/files.md)."""

from __future__ import annotations

import lzma
import os
import zipfile
import zlib
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

import pyarrow as pa

from zkp_nb.errors import TableError, reporting_memory
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.table.readers.options import DataFile, Expected, Reading
from zkp_nb.util.suggestions import column_advice

_DELIMITED: Final = {"csv": ",", "txt": ",", "tsv": "\t", "tab": "\t", "psv": "|"}
_RECORDS: Final = ("jsonl", "ndjson", "json")
_WORKBOOKS: Final = ("xlsx", "xlsm", "xlsb", "xls", "ods")
_DAMAGED: Final = (OSError, EOFError, ValueError, NotImplementedError)
_BADLY_PACKED: Final = (lzma.LZMAError, zipfile.BadZipFile, zlib.error)


def read_file(path: str | os.PathLike[str], texts: Collection[str] = ()) -> pa.Table:
    """The Arrow table in a file, or in a folder of Parquet files. The suffix tells the format.

    Args:
        path: a `DataFile` if the file needs options.
        texts: columns of a file without types that are text, whatever they look like.

    Raises:
        TableError: there is no such file, its format is unknown, or it is damaged or ambiguous.
    """
    return read(Reading(data_file(path), Expected(dict.fromkeys(texts, ColumnType("text")))))


def data_file(path: str | os.PathLike[str]) -> DataFile:
    """A path with its options; by default all are detected."""
    return path if isinstance(path, DataFile) else DataFile(path)


def has_types(file: DataFile) -> bool:
    """Whether the format stores the types of columns."""
    return os.path.isdir(file) or _suffix(file) not in (*_DELIMITED, *_RECORDS, *_WORKBOOKS)


@reporting_memory("read the file")
def read(reading: Reading) -> pa.Table:
    """As `read_file`; adds to the reading what was left out or assumed."""
    from zkp_nb.table.readers.columnar import check_row_count

    file = reading.file
    with reading_errors(file):
        table = _by_format(reading)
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


@contextmanager
def reading_errors(file: DataFile) -> Iterator[None]:
    """Turns the errors of reading a file into ours."""
    if not os.path.exists(file):
        raise TableError(f"There is no file {file.name!r} at that place.", todo="Check the path.")
    try:
        yield
    except PermissionError:
        raise TableError(f"There is no permission to read {file.name!r}.", todo="Check its owner.") from None
    except (pa.ArrowException, *_DAMAGED, *_BADLY_PACKED) as error:
        # The libraries' messages may quote the file's contents.
        raise TableError(
            f"The file {file.name!r} cannot be read as {'Parquet' if os.path.isdir(file) else _suffix(file)}.",
            why=f"The reader reports {type(error).__name__}.",
            todo="Check that the file is complete and has the format that its suffix says.",
        ) from None


def is_parquet(file: DataFile) -> bool:
    """Whether it is read as a Parquet file or a folder of them."""
    return os.path.isdir(file) or _suffix(file) in ("parquet", "pq")


def _suffix(file: DataFile) -> str:
    """The suffix in lower case; of a compressed file the one before the last."""
    from zkp_nb.table.readers.encoding import COMPRESSIONS

    *_, inner, last = ["", *file.name.lower().split(".")]
    return inner if last in COMPRESSIONS else last


def _by_format(reading: Reading) -> pa.Table:
    from zkp_nb.table.readers import columnar, delimited, records

    suffix = _suffix(reading.file)
    if Path(reading.file).is_dir():
        return columnar.read_folder(reading)
    if suffix in _DELIMITED:
        return delimited.read_delimited(reading, _DELIMITED[suffix])
    if suffix in _RECORDS:
        return records.read_records(reading)
    if suffix in _WORKBOOKS:
        from zkp_nb.table.readers.sheets import read_workbook

        return read_workbook(reading)
    if suffix in ("parquet", "pq"):
        return columnar.read_parquet(reading)
    if suffix in ("arrow", "arrows", "feather", "ipc"):
        return columnar.read_arrow(reading)
    raise TableError(
        f"The format of {reading.file.name!r} is not known.",
        todo="Use a name that ends in .csv, .tsv, .xlsx, .xls, .ods, .jsonl, .parquet, .arrow or .feather.",
    )
