"""Reads the footer and the page headers of a Parquet file, and checks that they leave a reader no choice.

Libraries find a column's pages and count its rows by different fields.
"""

from __future__ import annotations

import os
from io import BytesIO
from typing import BinaryIO, Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.verification.loading.notes import contradiction
from zkp_nb.verification.loading.parquet_schema import ParquetColumn, read_schema
from zkp_nb.verification.loading.parquet_structs import FILE_METADATA, PAGE_HEADER
from zkp_nb.verification.loading.schemas import StoredSchema
from zkp_nb.verification.loading.thrift import Struct, read_struct

MAGIC: Final = b"PAR1"
DATA_PAGE, DICTIONARY_PAGE, DATA_PAGE_V2 = 0, 2, 3
_DETAILS_OF_PAGE: Final = {
    DATA_PAGE: "data_page_header",
    DICTIONARY_PAGE: "dictionary_page_header",
    DATA_PAGE_V2: "data_page_header_v2",
}


class Page(NamedTuple):
    """A page of a chunk.

    Attributes:
        details: the part of its header that belongs to its kind.
        size: of its content, once that is decompressed.
        place: the positions of its content in the file.
    """

    kind: int
    details: Struct
    size: int
    place: range

    @property
    def n_values(self) -> int:
        """The number of its values, with nulls."""
        return int(self.details["num_values"])


class Chunk(NamedTuple):
    """The values of one leaf in one row group."""

    column: ParquetColumn
    codec: int
    pages: tuple[Page, ...]
    statistics: Struct


class RowGroup(NamedTuple):
    """Consecutive rows, with a chunk for each leaf."""

    n_rows: int
    chunks: tuple[Chunk, ...]


class ParquetLayout(NamedTuple):
    """All of a Parquet file but its values."""

    schema: StoredSchema
    groups: tuple[RowGroup, ...]

    @property
    def n_rows(self) -> int:
        """The number of rows in all groups."""
        return sum(group.n_rows for group in self.groups)


def read_layout(source: BinaryIO) -> ParquetLayout:
    """Reads a file's layout. Raises `ProofRejected` if it is damaged, or if its parts contradict each other."""
    try:
        footer = _read_footer(source)
        schema, columns = read_schema(footer)
        layout = ParquetLayout(
            schema, tuple(_row_group(source, group, columns) for group in footer["row_groups"])
        )
        if layout.n_rows != footer["num_rows"]:
            raise contradiction("Its footer gives two different numbers of rows.")
    except ValueError, LookupError, RecursionError:
        raise contradiction("It is no Parquet file, or its metadata is damaged.") from None
    return layout


def _read_footer(source: BinaryIO) -> Struct:
    end = source.seek(0, os.SEEK_END) - 8
    source.seek(max(end, 0))
    size = int.from_bytes(source.read(4), "little")
    if source.read(4) != MAGIC or size > end - len(MAGIC):
        raise ValueError("there is no footer")
    source.seek(end - size)
    return read_struct(BytesIO(source.read(size)), FILE_METADATA)


def _row_group(source: BinaryIO, group: Struct, columns: list[ParquetColumn]) -> RowGroup:
    n_rows = group["num_rows"]
    if n_rows < 0:
        raise ValueError("a row group has a negative number of rows")
    pairs = zip(group["columns"], columns, strict=True)
    return RowGroup(n_rows, tuple(_chunk(source, chunk, column, n_rows) for chunk, column in pairs))


def _chunk(source: BinaryIO, chunk: Struct, column: ParquetColumn, n_rows: int) -> Chunk:
    details = chunk["meta_data"]
    path = tuple(name.decode() for name in details["path_in_schema"])
    if chunk.get("file_path") or path != column.path or details["type"] != column.physical:
        raise contradiction(f"The values of column {fence(column.path[0])} are labelled as another column's.")
    data_start, index_start = details["data_page_offset"], details.get("index_page_offset")
    start = details.get("dictionary_page_offset") or data_start
    place = range(start, start + details["total_compressed_size"])
    if n_rows and not len(MAGIC) <= start == min(data_start, start, index_start or start):
        raise contradiction(f"Its footer gives two places for the values of column {fence(column.path[0])}.")
    pages = _read_pages(source, place, is_flat=column.is_flat) if n_rows else ()
    n_values = sum(page.n_values for page in pages if page.kind != DICTIONARY_PAGE)
    if n_values != details["num_values"] or (column.is_flat and n_values != n_rows):
        raise contradiction(
            f"Column {fence(column.path[0])} has another number of values than its footer says."
        )
    sizes = details.get("size_statistics", {})
    for levels, count in (("repetitions", 1), ("definitions", 1 + column.is_optional)):
        if column.is_flat and len(sizes.get(levels, ())) not in (0, count):
            raise ValueError("pyarrow refuses a histogram of another length")
    return Chunk(column, details["codec"], pages, details.get("statistics", {}))


def _read_pages(source: BinaryIO, place: range, *, is_flat: bool) -> tuple[Page, ...]:
    pages: list[Page] = []
    position = place.start
    while position < place.stop:
        source.seek(position)
        header = read_struct(source, PAGE_HEADER)
        kind, stored_size = header["type"], header["compressed_page_size"]
        content = range(source.tell(), source.tell() + stored_size)
        page = Page(kind, header[_DETAILS_OF_PAGE[kind]], header["uncompressed_page_size"], content)
        if min(stored_size, page.size, page.n_values) < 0 or (kind == DICTIONARY_PAGE and pages):
            raise ValueError("a page is invalid")
        if kind == DATA_PAGE_V2 and is_flat and page.details["num_rows"] != page.n_values:
            raise ValueError("a page has two numbers of rows")
        pages.append(page)
        position = content.stop
    if position != place.stop:
        raise ValueError("a page is longer than its chunk")
    return tuple(pages)
