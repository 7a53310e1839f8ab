"""The columns of a Parquet or Arrow file, as its schemas declare them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, NamedTuple

EXTENSION: Final = b"ARROW:extension:name"
"""The key of a field's metadata that names its extension type."""


class StoredType(NamedTuple):
    """A type, without what changes no value, such as a dictionary or the width of offsets.

    Attributes:
        kind: null, bool, int, float, decimal, text, bytes, date, time, timestamp, duration, nested or other.
        bits: of an int or a float.
        unit: of a time, timestamp or duration; "" for the INT96 timestamps of Spark.
        zone: of a timestamp, or "". Parquet's own schema knows only UTC.
    """

    kind: str
    bits: int = 0
    is_signed: bool = True
    scale: int = 0
    unit: str = ""
    zone: str = ""


class Leaf(NamedTuple):
    """A part of a column that holds values, and the names that lead to it. A flat column is its only leaf."""

    path: tuple[str, ...]
    type: StoredType


class StoredField(NamedTuple):
    """A column.

    Attributes:
        metadata: that of an Arrow field, which names extension types and lists the categories of polars.
    """

    name: str
    type: StoredType
    leaves: tuple[Leaf, ...]
    is_nullable: bool
    metadata: Mapping[bytes, bytes] = {}
    is_categorical: bool = False


class StoredSchema(NamedTuple):
    """The columns of a file, and its metadata."""

    fields: tuple[StoredField, ...]
    metadata: Mapping[bytes, bytes]


def unique_keys(pairs: list[tuple[bytes, bytes]]) -> dict[bytes, bytes]:
    """Returns metadata by key. Raises `ValueError` if a key has two values, since libraries choose differently."""
    metadata = dict(pairs)
    if len(metadata) < len(set(pairs)):
        raise ValueError("a key of the metadata has two values")
    return metadata
