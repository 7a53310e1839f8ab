"""Reads the footer and the page headers of a Parquet file, and checks that they leave a reader no choice.

Libraries find a column's pages and count its rows by different fields. What the footer says of the values is
checked in `statistics`.
"""

from __future__ import annotations

import os
from io import BytesIO
from typing import BinaryIO, Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.verification.loading.bloom_filters import BLOCK_BYTES
from zkp_nb.verification.loading.notes import contradiction
from zkp_nb.verification.loading.parquet_schema import ParquetColumn, read_schema
from zkp_nb.verification.loading.parquet_structs import (
    BLOOM_FILTER_HEADER,
    COLUMN_INDEX,
    FILE_METADATA,
    OFFSET_INDEX,
    PAGE_HEADER,
)
from zkp_nb.verification.loading.schemas import StoredSchema
from zkp_nb.verification.loading.thrift import Definition, Struct, has_unknown_field, read_struct

MAGIC: Final = b"PAR1"
DATA_PAGE, DICTIONARY_PAGE, DATA_PAGE_V2 = 0, 2, 3
_DETAILS_OF_PAGE: Final = {
    DATA_PAGE: "data_page_header",
    DICTIONARY_PAGE: "dictionary_page_header",
    DATA_PAGE_V2: "data_page_header_v2",
}
_PLAIN_DICTIONARY, _RLE_DICTIONARY = 2, 8
_ENCRYPTION: Final = frozenset(
    {"encryption_algorithm", "footer_signing_key_metadata", "crypto_metadata", "encrypted_column_metadata"}
)
_DECODED_BY_DUCKDB: Final = frozenset({"variant", "geometry", "geography"})
"""The annotations of columns from whose bytes DuckDB makes other values."""


class Page(NamedTuple):
    """A page of a chunk.

    Attributes:
        details: the part of its header that belongs to its kind.
        size: of its content, once that is decompressed.
        place: the positions of its content in the file.
        start: the position of its header.
    """

    kind: int
    details: Struct
    size: int
    place: range
    start: int

    @property
    def n_values(self) -> int:
        """The number of its values, with nulls."""
        return int(self.details["num_values"])


class Chunk(NamedTuple):
    """The values of one leaf in one row group.

    Attributes:
        details: its metadata in the footer.
        column_index, offset_index, bloom_filter: empty if it has none.
    """

    column: ParquetColumn
    details: Struct
    pages: tuple[Page, ...]
    column_index: Struct
    offset_index: Struct
    bloom_filter: bytes

    @property
    def codec(self) -> int:
        """The number of its compression."""
        return int(self.details["codec"])

    @property
    def data_pages(self) -> list[Page]:
        """Its pages without the dictionary."""
        return [page for page in self.pages if page.kind != DICTIONARY_PAGE]


class RowGroup(NamedTuple):
    """Consecutive rows, with a chunk for each leaf.

    Attributes:
        sorting: the columns by which it is said to be sorted.
    """

    n_rows: int
    chunks: tuple[Chunk, ...]
    sorting: tuple[Struct, ...]


class ParquetLayout(NamedTuple):
    """All of a Parquet file but its values.

    Attributes:
        has_unknown_fields: it says something that a library may act on, and that no check covers.
    """

    schema: StoredSchema
    groups: tuple[RowGroup, ...]
    has_unknown_fields: bool

    @property
    def n_rows(self) -> int:
        """The number of rows in all groups."""
        return sum(group.n_rows for group in self.groups)


def read_layout(source: BinaryIO) -> ParquetLayout:
    """Reads a file's layout. Raises `ProofRejected` if it is damaged, or if its parts contradict each other."""
    try:
        footer = _read_footer(source)
        schema, columns = read_schema(footer)
        _check_footer(footer, columns)
        parts = _Parts(source)
        groups = tuple(_row_group(parts, group, columns) for group in footer["row_groups"])
        layout = ParquetLayout(schema, groups, parts.has_unknown_fields or _says_more(footer, groups))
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


def _check_footer(footer: Struct, columns: list[ParquetColumn]) -> None:
    chunks = [chunk for group in footer["row_groups"] for chunk in group["columns"]]
    if any(not _ENCRYPTION.isdisjoint(struct) for struct in (footer, *chunks)):
        raise contradiction("A part of it is encrypted, and a library with the key may load other values.")
    if "column_orders" in footer:
        for order, column in zip(footer["column_orders"], columns, strict=True):
            if len(order) != 1 or ("total_order" in order and column.type.kind != "float"):
                raise ValueError("a column has no order of its type")


def _says_more(footer: Struct, groups: tuple[RowGroup, ...]) -> bool:
    """Whether a file has a field that is not known here, or whose meaning cannot be verified."""
    annotations = {name for element in footer["schema"] for name in element.get("logical_type", ())}
    keys = {pair["key"] for pair in footer.get("key_value_metadata", ())}
    if has_unknown_field(footer) or annotations & _DECODED_BY_DUCKDB or b"geo" in keys:
        return True
    for chunk in (chunk for group in groups for chunk in group.chunks):
        if "geospatial_statistics" in chunk.details or any(
            page.details.get("is_sorted") for page in chunk.pages
        ):
            return True
    return False


class _Parts:
    """Reads the structs that a footer points to. Many could point to one place, so their bytes are counted."""

    def __init__(self, source: BinaryIO) -> None:
        self._source = source
        self._bytes_left = source.seek(0, os.SEEK_END)
        self.has_unknown_fields = False

    def struct(self, position: int, definition: Definition, length: int | None = None) -> tuple[Struct, int]:
        """Returns the struct at a position, and where it ends."""
        if position < len(MAGIC):
            raise ValueError("a part lies before the file")
        self._source.seek(position)
        struct = read_struct(self._source, definition)
        end = self._source.tell()
        self.count(end - position)
        if length is not None and length < end - position:
            raise ValueError("a part is longer than the footer says")
        self.has_unknown_fields |= has_unknown_field(struct)
        return struct, end

    def next_bytes(self, size: int) -> bytes:
        """Returns the bytes after the last struct."""
        self.count(size)
        data = self._source.read(size)
        if len(data) != size:
            raise ValueError("a part is cut off")
        return data

    def count(self, size: int) -> None:
        """Notes that some bytes belong to a part."""
        self._bytes_left -= size
        if size < 0 or self._bytes_left < 0:
            raise ValueError("its parts overlap")


def _row_group(parts: _Parts, group: Struct, columns: list[ParquetColumn]) -> RowGroup:
    n_rows = group["num_rows"]
    if n_rows < 0:
        raise ValueError("a row group has a negative number of rows")
    sorting = tuple(group.get("sorting_columns", ()))
    if not all(0 <= order["column"] < len(columns) for order in sorting):
        raise ValueError("a row group is sorted by no column")
    pairs = zip(group["columns"], columns, strict=True)
    return RowGroup(n_rows, tuple(_chunk(parts, chunk, column, n_rows) for chunk, column in pairs), sorting)


def _chunk(parts: _Parts, chunk: Struct, column: ParquetColumn, n_rows: int) -> Chunk:
    details = chunk["meta_data"]
    path = tuple(name.decode() for name in details["path_in_schema"])
    if chunk.get("file_path") or path != column.path or details["type"] != column.physical:
        raise contradiction(f"The values of column {fence(column.path[0])} are labelled as another column's.")
    data_start, index_start = details["data_page_offset"], details.get("index_page_offset")
    start = details.get("dictionary_page_offset") or data_start
    place = range(start, start + details["total_compressed_size"])
    pages = _read_pages(parts, place) if n_rows else ()
    data_pages = [page for page in pages if page.kind != DICTIONARY_PAGE]
    # Some writers give the dictionary's place as that of the data.
    is_one_place = data_start in [page.start for page in (*pages[:1], *data_pages[:1])]
    if n_rows and not (is_one_place and start <= (index_start or start)):
        raise contradiction(f"Its footer gives two places for the values of column {fence(column.path[0])}.")
    n_values = sum(page.n_values for page in data_pages)
    if n_values != details["num_values"] or (column.is_flat and n_values != n_rows):
        raise contradiction(
            f"Column {fence(column.path[0])} has another number of values than its footer says."
        )
    sizes = details.get("size_statistics", {})
    for levels, count in (("repetitions", 1), ("definitions", 1 + column.is_optional)):
        if column.is_flat and len(sizes.get(levels, ())) not in (0, count):
            raise ValueError("pyarrow refuses a histogram of another length")
    _check_encodings(details, data_pages, column)
    column_index = _read_index(parts, chunk, "column_index", COLUMN_INDEX)
    offset_index = _read_index(parts, chunk, "offset_index", OFFSET_INDEX)
    return Chunk(column, details, pages, column_index, offset_index, _read_bloom_filter(parts, details))


def _read_pages(parts: _Parts, place: range) -> tuple[Page, ...]:
    pages: list[Page] = []
    position = place.start
    while position < place.stop:
        header, end = parts.struct(position, PAGE_HEADER)
        kind, stored_size = header["type"], header["compressed_page_size"]
        parts.count(stored_size)
        content = range(end, end + stored_size)
        page = Page(kind, header[_DETAILS_OF_PAGE[kind]], header["uncompressed_page_size"], content, position)
        if min(page.size, page.n_values) < 0 or (kind == DICTIONARY_PAGE and pages):
            raise ValueError("a page is invalid")
        pages.append(page)
        position = content.stop
    if position != place.stop:
        raise ValueError("a page is longer than its chunk")
    return tuple(pages)


def _check_encodings(details: Struct, data_pages: list[Page], column: ParquetColumn) -> None:
    """A library that is told that all pages use the dictionary looks only there for a value."""
    lists = [details["encodings"]]
    if "encoding_stats" in details:
        counts = (count for count in details["encoding_stats"] if count["page_type"] != DICTIONARY_PAGE)
        lists.append([count["encoding"] for count in counts if count["count"] > 0])
    used = {_encoding(page.details["encoding"]) for page in data_pages}
    if not all(used <= {*map(_encoding, listed)} for listed in lists):
        raise contradiction(f"Column {fence(column.path[0])} has another encoding than its footer says.")


def _encoding(number: int) -> int:
    return _RLE_DICTIONARY if number == _PLAIN_DICTIONARY else number


def _read_index(parts: _Parts, chunk: Struct, name: str, definition: Definition) -> Struct:
    if f"{name}_offset" not in chunk:
        return {}
    index, _ = parts.struct(chunk[f"{name}_offset"], definition, chunk.get(f"{name}_length"))
    return index


def _read_bloom_filter(parts: _Parts, details: Struct) -> bytes:
    if "bloom_filter_offset" not in details:
        return b""
    start = details["bloom_filter_offset"]
    header, end = parts.struct(start, BLOOM_FILTER_HEADER)
    size = header["n_bytes"]
    length = end + size - start
    if not size or size % BLOCK_BYTES or details.get("bloom_filter_length", length) != length:
        raise ValueError("a Bloom filter has a wrong size")
    return parts.next_bytes(size)
