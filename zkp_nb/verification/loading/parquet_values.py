"""Reads the values of a flat Parquet column without pyarrow, by a decoder that the browser provides."""

from __future__ import annotations

import json
import zlib
from collections.abc import Callable
from importlib import import_module
from typing import Any, Final, TypeAlias

from zkp_nb.verification.loading.parquet import DATA_PAGE, DATA_PAGE_V2, DICTIONARY_PAGE, Chunk, Page
from zkp_nb.verification.loading.parquet_schema import (
    BYTE_ARRAY,
    DOUBLE,
    FIXED_BYTES,
    FLOAT,
    INT32,
    ParquetColumn,
)

Decoder: TypeAlias = Callable[[bytes, str], str]
"""Takes a page's content and the JSON that describes it. Returns the JSON of its definition levels and of its values
as strings, with bytes in hexadecimal; or `null`."""

_KINDS: Final = {DATA_PAGE: "data", DICTIONARY_PAGE: "dictionary", DATA_PAGE_V2: "data-v2"}
_TYPES: Final = (
    "BOOLEAN",
    "INT32",
    "INT64",
    "INT96",
    "FLOAT",
    "DOUBLE",
    "BYTE_ARRAY",
    "FIXED_LEN_BYTE_ARRAY",
)
_ENCODINGS: Final = {
    0: "PLAIN", 2: "PLAIN_DICTIONARY", 3: "RLE", 5: "DELTA_BINARY_PACKED", 6: "DELTA_LENGTH_BYTE_ARRAY",
    7: "DELTA_BYTE_ARRAY", 8: "RLE_DICTIONARY", 9: "BYTE_STREAM_SPLIT",
}  # fmt: skip
_UNCOMPRESSED, _SNAPPY, _GZIP, _ZSTD = 0, 1, 2, 6
_MAX_PAGE_BYTES: Final = 2**27


class NotReadable(Exception):
    """The file needs the full reader, which also says whether it is damaged."""


def read_chunk(data: bytes, chunk: Chunk, decode: Decoder) -> tuple[list[Any], list[Any]]:
    """Returns a chunk's values and its dictionary, as `stored_values` has them, and with None for null.

    Args:
        data: the whole file.

    Raises:
        NotReadable: a page is damaged, or has an unusual compression or encoding.
    """
    values: list[Any] = []
    dictionary: list[Any] = []
    for page in chunk.pages:
        try:
            levels, texts = json.loads(decode(*_for_decoder(data, chunk, page)))
            encoding = _ENCODINGS[page.details["encoding"]]
            if page.kind != DICTIONARY_PAGE and encoding.endswith("DICTIONARY"):
                present = [dictionary[code] for code in map(int, texts) if code >= 0]
            else:
                present = _parse_values(texts, chunk.column)
        except TypeError, ValueError, LookupError:
            raise NotReadable from None
        if page.kind == DICTIONARY_PAGE:
            dictionary = present
            continue
        levels = levels if chunk.column.is_optional else [1] * page.n_values
        if len(levels) != page.n_values or not {*levels} <= {0, 1} or sum(levels) != len(present):
            raise NotReadable
        if len(present) == page.n_values:
            values += present
        else:
            remaining = iter(present)
            values += [next(remaining) if level else None for level in levels]
    return values, dictionary


def _for_decoder(data: bytes, chunk: Chunk, page: Page) -> tuple[bytes, str]:
    column, details = chunk.column, page.details
    encoding = _ENCODINGS[details["encoding"]]
    # The decoder ignores these fields, and other libraries follow them.
    is_usual = (
        _ENCODINGS.get(details.get("definition_level_encoding", 3)) == "RLE" or not column.is_optional,
        not details.get("repetition_levels_byte_length"),
        column.is_optional or not details.get("definition_levels_byte_length"),
        encoding != "RLE" or column.type.kind == "bool",
        page.kind != DICTIONARY_PAGE or encoding in ("PLAIN", "PLAIN_DICTIONARY"),
    )
    if not all(is_usual) or max(page.size, page.n_values) > _MAX_PAGE_BYTES:
        raise NotReadable
    content = data[page.place.start : page.place.stop]
    if chunk.codec not in (_UNCOMPRESSED, _SNAPPY) and details.get("is_compressed", True):
        n_plain = details.get("definition_levels_byte_length", 0)
        content = content[:n_plain] + _decompress(content[n_plain:], chunk.codec, page.size - n_plain)
    description = {
        "kind": _KINDS[page.kind],
        "header": {**details, "encoding": encoding, "statistics": None},
        "size": page.size,
        "codec": "SNAPPY" if chunk.codec == _SNAPPY else "UNCOMPRESSED",
        "element": {
            "type": _TYPES[column.physical],
            "type_length": column.length,
            "repetition_type": "OPTIONAL" if column.is_optional else "REQUIRED",
        },
    }
    return content, json.dumps(description)


def _decompress(content: bytes, codec: int, size: int) -> bytes:
    if codec not in (_GZIP, _ZSTD) or size < 0:
        raise NotReadable
    zstd = import_module("compression.zstd")  # The browser's Python has it.
    decompressor = zlib.decompressobj(wbits=31) if codec == _GZIP else zstd.ZstdDecompressor()
    try:
        return bytes(decompressor.decompress(content, size + 1))
    except zlib.error, zstd.ZstdError:
        raise NotReadable from None


def _parse_values(texts: list[str], column: ParquetColumn) -> list[Any]:
    if column.physical in (FLOAT, DOUBLE):
        return list(map(float, texts))
    if column.physical in (BYTE_ARRAY, FIXED_BYTES):
        values = list(map(bytes.fromhex, texts))
        if column.type.kind == "decimal":
            return [int.from_bytes(value, "big", signed=True) for value in values]
        return values
    if column.type.is_signed:
        return list(map(int, texts))
    modulus = 2**32 if column.physical == INT32 else 2**64
    return [int(text) % modulus for text in texts]
