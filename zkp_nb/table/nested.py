"""Columns of lists and records, such as tokens, messages and images: each value is hashed with all its
contents.

Equal values have equal hashes, whatever types a library keeps them in.
The encoding is specified in docs/specification/cells.md.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, Final

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.types as pt

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import HASH_TAGS, Bytes, Cells
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.cells.vectors import hash_values
from zkp_nb.table.arrow import filled, hash_array, is_binary, is_null, is_text, physical, plain, printed
from zkp_nb.table.natural import empty

_KINDS: Final = {"bool": 1, "int": 2, "float": 3, "text": 4, "bytes": 5, "list": 6, "record": 7}
"""First byte of a code; 0 stands alone where there is no value."""

_AT_ONCE: Final = 1 << 20
"""Codes that are held at a time, unless one value has more parts."""


def is_nested(type_: pa.DataType) -> bool:
    """Whether a column holds lists or records; also as a library's own type, such as arrays of two dimensions."""
    tests = (
        *(pt.is_struct, pt.is_list, pt.is_large_list, pt.is_fixed_size_list),
        *(pt.is_list_view, pt.is_large_list_view),
    )
    return any(test(_storage(type_)) for test in tests)


def nested_column(name: str, data: pa.ChunkedArray[Any]) -> Column:
    """The column of hashes.

    Raises:
        TableError: a value has parts that have no code.
    """
    chunks = [chunk for chunk in data.chunks if len(chunk)]
    null = np.concatenate([is_null(_stored(chunk)) for chunk in chunks]) if data.null_count else None
    if null is not None and null.all():
        return empty(name, ColumnType.integer(), null)
    heads, tails = map(np.concatenate, zip(*(_hashed(name, chunk) for chunk in chunks), strict=True))
    return Column.of(name, ColumnType("nested"), (heads, tails), null)


def _storage(type_: Any) -> Any:
    return type_.storage_type if isinstance(type_, pa.BaseExtensionType) else type_


def _stored(values: Any) -> Any:
    return values.storage if isinstance(values, pa.ExtensionArray) else values


def _hashed(name: str, values: Any) -> tuple[Cells, Bytes]:
    """Heads and tails of lists or records, 0 where null."""
    values = _stored(values)
    hashed = _records(name, values) if pt.is_struct(values.type) else _lists(name, values)
    heads, tails = zip(*hashed, strict=True)
    return np.concatenate(heads), np.concatenate(tails)


def _lists(name: str, values: Any) -> Iterator[tuple[Cells, Bytes]]:
    lengths, null = np.asarray(pc.list_value_length(values).fill_null(0)), is_null(values)
    ends, parts, first = np.append(0, np.cumsum(lengths, dtype=np.int64)), values.flatten(), 0
    while first < len(values):
        last = max(first + 1, int(np.searchsorted(ends, ends[first] + _AT_ONCE, "right")) - 1)
        codes = _codes(name, parts.slice(ends[first], ends[last] - ends[first]))
        there = codes[:, 0] != 0
        places = ends[first : last + 1] - ends[first]
        if there.all():
            joined, places = codes.ravel(), places * codes.shape[1]
        else:
            used = there[:, None] | (np.arange(codes.shape[1]) == 0)
            joined, places = codes[used], _ends(used)[places]
        yield hash_values(HASH_TAGS["list"], joined, places, null[first:last])
        first = last


def _records(name: str, values: Any) -> Iterator[tuple[Cells, Bytes]]:
    fields = sorted((field.name.encode(), at) for at, field in enumerate(values.type))
    called = _codes(name, pa.array([each.decode() for each, _ in fields], pa.string()))
    step = max(1, _AT_ONCE // max(1, 2 * len(fields)))
    for first in range(0, len(values), step):
        rows = values.slice(first, step)
        held = rows.flatten()  # null where the record is
        codes = [np.empty((len(rows), 0), np.uint8)]
        used: list[Cells] = [np.empty((len(rows), 0), np.bool_)]
        for place, (_, at) in enumerate(fields):
            code = _codes(name, held[at])
            pair = np.concatenate([np.broadcast_to(called[place], (len(rows), 32)), code], axis=1)
            codes.append(pair)
            # Not every library distinguishes a null field from a missing one.
            used.append(np.broadcast_to(code[:, :1] != 0, pair.shape))
        joined, there = np.concatenate(codes, axis=1), np.concatenate(used, axis=1)
        yield hash_values(HASH_TAGS["record"], joined[there], _ends(there), is_null(rows))


def _ends(used: Cells) -> Cells:
    """The offset of each row's used bytes among all used bytes, followed by their total."""
    return np.append(0, np.cumsum(used.sum(axis=1), dtype=np.int64))


def _codes(name: str, values: Any) -> Bytes:
    """The codes of some parts, a row for each; 0 and nothing else where there is no value."""
    if not len(values) or pt.is_null(values.type):
        return np.zeros((len(values), 1), np.uint8)
    if is_nested(values.type):
        kind, hashed = "record" if pt.is_struct(_storage(values.type)) else "list", _hashed(name, values)
        return _of_hashes(kind, *hashed, is_null(_stored(values)))
    column = plain(name, pa.chunked_array([values]))
    if pt.is_dictionary(column.type):
        coded: Any = column.chunk(0)
        entries = np.pad(_codes(name, coded.dictionary), ((0, 1), (0, 0)))  # the last one stands for null
        return np.take(entries, np.asarray(coded.indices.cast(pa.int64()).fill_null(-1)), axis=0)
    if is_text(column.type) or is_binary(column.type):
        kind = "text" if is_text(column.type) else "bytes"
        return _of_hashes(kind, *hash_array(name, kind, column.chunk(0)), is_null(column.chunk(0)))
    return _of_numbers(name, column)


def _of_hashes(kind: str, heads: Cells, tails: Bytes, null: Cells) -> Bytes:
    codes = np.empty((len(heads), 32), np.uint8)
    codes[:, 0] = _KINDS[kind]
    codes[:, 1:9] = heads.astype("<u8").view(np.uint8).reshape(-1, 8)
    codes[:, 9:] = tails[:, :23]
    codes[null] = 0
    return codes


def _of_numbers(name: str, column: pa.ChunkedArray[Any]) -> Bytes:
    null, codes = is_null(column.chunk(0)), np.full((len(column), 9), _KINDS["int"], np.uint8)
    if pt.is_boolean(column.type):
        column, codes[:, 0] = column.cast(pa.int8()), _KINDS["bool"]
    type_ = column.type
    if pt.is_integer(type_):
        numbers = filled(column, physical(type_), physical(type_), null)
        if pt.is_uint64(type_) and int(numbers.max()) >= 2**63:
            raise _refused(name, "whole numbers from 2^63 on")
    elif pt.is_floating(type_):
        floats = filled(column, physical(type_), physical(type_), null)
        null |= np.isnan(floats)
        floats[null] = 0
        floats = floats if type_.bit_width == 64 else printed(floats)
        whole = (np.rint(floats) == floats) & (floats >= -(2.0**63)) & (floats < 2.0**63)
        numbers = np.where(whole, floats, 0.0).astype(np.int64)
        numbers[~whole] = floats[~whole].view(np.int64)
        codes[:, 0] = np.where(whole, _KINDS["int"], _KINDS["float"])
    else:
        raise _refused(name, f"values of type {type_}")
    codes[:, 1:] = numbers.astype("<i8").view(np.uint8).reshape(-1, 8)
    codes[null] = 0
    return codes


def _refused(name: str, what: str) -> TableError:
    return TableError(
        f"Column {name!r} holds {what} within lists or records, which cannot be committed.",
        why="There can be numbers, bool, text and bytes, and lists and records of these.",
        todo="Convert them to text, or leave the column out.",
    )
