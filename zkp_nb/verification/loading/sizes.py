"""Measures what a file unpacks to, before it is read. One of 2 KB can hold gigabytes.

A record has no size in bytes. So the limit allows for ordinary compression, and besides that for long cells.
"""

from __future__ import annotations

import lzma
import os
import zipfile
from collections.abc import Collection, Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any, BinaryIO, Final

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from zkp_nb.errors import ProofRejected, TableError
from zkp_nb.verification.loading.arrow_values import leaves_of
from zkp_nb.verification.loading.parquet import DICTIONARY_PAGE, Chunk, Page, ParquetLayout, read_layout
from zkp_nb.verification.loading.parquet_schema import BYTE_ARRAY

_VARIABLE: Final = "ZKP_NB_UNPACK_MARGIN_MB"
_MARGIN_MB: Final = 256
_BYTES_PER_CELL: Final = 1024
_MEGABYTE: Final = 1024 * 1024
_BATCH_BYTES: Final = 64 * _MEGABYTE
_DELTA_BYTE_ARRAY: Final = 7
_CODABLE: Final = frozenset({0, 2, 8})
"""The plain and the dictionary encodings. pyarrow reads no other as categories."""
_CODECS: Final = {b"\x1f\x8b": "gzip", b"BZh": "bz2", b"\x28\xb5\x2f\xfd": "zstd", b"\x04\x22\x4d\x18": "lz4"}
"""By their first bytes, since some readers ignore a file's suffix."""


ORDINARY_RATIO: Final = 32
RAISE_THE_LIMIT: Final = f"If you trust the file, set {_VARIABLE} to the megabytes to allow."


def allowed_size(n_cells: int) -> int:
    """Returns the most bytes that the files of a table may unpack to, beside `ORDINARY_RATIO` times their own."""
    megabytes = os.environ.get(_VARIABLE) or str(_MARGIN_MB)
    if not megabytes.isdecimal():
        raise TableError(f"{_VARIABLE} is not a whole number.", todo="Give megabytes, such as 500.")
    return int(megabytes) * _MEGABYTE + _BYTES_PER_CELL * n_cells


def unpacked_size(path: Path, limit: int) -> int:
    """Returns the bytes that a compressed file holds, counted until they pass the limit; 0 for other files."""
    with path.open("rb") as file:
        start = file.read(8)
    size = 0
    # The table's reader reports a damaged file.
    with suppress(OSError, EOFError, ValueError, NotImplementedError, lzma.LZMAError, zipfile.BadZipFile):
        if start.startswith(b"PAR1"):
            with path.open("rb") as file:
                return parquet_size(file, limit)
        if start.startswith(b"PK"):  # also a workbook
            with zipfile.ZipFile(path) as archive:
                return sum(member.file_size for member in archive.infolist())
        if (stream := _open_compressed(path, start)) is not None:
            with stream:
                while size <= limit and (chunk := stream.read(_MEGABYTE)):
                    size += len(chunk)
    return size


def _open_compressed(path: Path, start: bytes) -> lzma.LZMAFile | pa.NativeFile | None:
    if start.startswith(b"\xfd7zXZ"):
        return lzma.LZMAFile(path)
    for magic, codec in _CODECS.items():
        if start.startswith(magic):
            return pa.input_stream(path, compression=codec)  # type: ignore[arg-type]
    return None


def columns_to_code(layouts: Iterable[ParquetLayout]) -> frozenset[str]:
    """Returns the columns to read as categories: those whose dictionary could repeat a long text in many rows."""
    long, unsuited = set(), set()
    for layout in layouts:
        for chunk in (chunk for group in layout.groups for chunk in group.chunks):
            name = chunk.column.path[0]
            encodings = {page.details["encoding"] for page in chunk.pages}
            if not (
                chunk.column.is_flat and chunk.column.type.kind in ("text", "bytes") and encodings <= _CODABLE
            ):
                unsuited.add(name)
            elif _longest_repeated(chunk) > _BYTES_PER_CELL:
                long.add(name)
    return frozenset(long - unsuited)


def parquet_size(source: BinaryIO, limit: int, coded: Collection[str] = ()) -> int:
    """Returns about the bytes of a Parquet file's values, counted until they pass the limit.

    Args:
        coded: columns that are read as categories, whose texts count once.
    """
    try:
        layout = read_layout(source)
    except ProofRejected:  # Whoever reads it says so, or takes the footer's word.
        metadata = pq.read_metadata(source)
        groups = map(metadata.row_group, range(metadata.num_row_groups))
        return sum(group.total_byte_size + 8 * group.num_rows for group in groups)
    chunks = [chunk for group in layout.groups for chunk in group.chunks]
    # Repeated values take almost no bytes even without compression, so each counts as one number more.
    size = sum(
        page.size + page.n_values * max(8, chunk.column.length) for chunk in chunks for page in chunk.pages
    )
    repeating = [
        (number, leaf, chunk)
        for number, group in enumerate(layout.groups)
        for leaf, chunk in enumerate(group.chunks)
        if _longest_repeated(chunk) and chunk.column.path[0] not in coded
    ]
    if size + sum(chunk.details["num_values"] * _longest_repeated(chunk) for *_, chunk in repeating) <= limit:
        return size
    for number, leaf, chunk in repeating:
        if size <= limit:
            size += _text_size(source, number, leaf, chunk, limit - size)
    return size


def _longest_repeated(chunk: Chunk) -> int:
    """Returns a bound on the length of a text that a chunk stores once, and that many of its rows can have."""
    if chunk.column.physical != BYTE_ARRAY:
        return 0
    sharing = (page for page in chunk.pages if page.kind == DICTIONARY_PAGE or _has_prefixes(page))
    return max((page.size for page in sharing), default=0)


def _has_prefixes(page: Page) -> bool:
    return bool(page.details["encoding"] == _DELTA_BYTE_ARRAY)


def _text_size(source: BinaryIO, group: int, leaf: int, chunk: Chunk, limit: int) -> int:
    """Adds up the lengths of a chunk's texts until they pass the limit, without holding many at once."""
    if not any(map(_has_prefixes, chunk.pages)):
        parquet, batch_size = pq.ParquetFile(source, read_dictionary=[leaf]), 2**16  # type: ignore[list-item]
    elif chunk.column.is_flat:
        parquet, batch_size = pq.ParquetFile(source), max(1, _BATCH_BYTES // _longest_repeated(chunk))
    else:  # One row may hold all of them.
        return int(chunk.details["num_values"]) * _longest_repeated(chunk)
    size = 0
    for batch in parquet.reader.iter_batches(batch_size, [group], [leaf], use_threads=False):
        for values, _ in leaves_of(batch.column(0), np.ones(batch.num_rows, np.bool_)):
            size += _total_length(values)
        if size > limit:
            break
    return size


def _total_length(values: Any) -> int:
    if not pa.types.is_dictionary(values.type):
        return int(values.nbytes)
    lengths = pc.binary_length(values.dictionary.cast(pa.large_binary()))
    return int(pc.sum(lengths.take(values.indices)).as_py() or 0)
