"""A cache of the columns from earlier reads, which lasts as long as some table has them.

A frame is read again for every claim about it, and a step often leaves most columns unchanged. Comparing values takes
a fraction of the time of converting them. Columns that share their cells also share their digest and, in the local
prover, their commitment before blinding.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from dataclasses import replace
from threading import Lock
from typing import Any, Final, TypeAlias
from weakref import WeakKeyDictionary, WeakValueDictionary

import numpy as np
import pyarrow as pa
import pyarrow.types as pt

from zkp_nb.formats.cells.columns import Column, Part
from zkp_nb.formats.cells.encoding import Cells, float_values, row_blocks

_FEWEST: Final = 1 << 12
"""Shorter columns are converted faster than they are looked up."""

_PROBE: Final = 64

_SAMPLE: Final = 1 << 12
"""Values in the key of a column. Indicator columns differ in few rows, so a short sample would not tell them apart."""

_Bucket: TypeAlias = "WeakKeyDictionary[Column, object]"

_buckets: Final[WeakValueDictionary[Hashable, _Bucket]] = WeakValueDictionary()
"""The columns that may be equal, by a key of their cells or of the values that they were read from. Strings map to a
copy of those values. A key only narrows the search: all values are compared."""

_owners: Final[WeakKeyDictionary[Column, list[_Bucket]]] = WeakKeyDictionary()
"""Keeps each bucket alive as long as one of its columns is."""

_lock: Final = Lock()
"""Tracking reads frames in two threads."""


def same_cells(a: Cells, b: Cells) -> bool:
    """Whether two vectors of the same kind hold the same cells."""
    return a is b or (len(a) == len(b) and _agree(a, b))


def same_values(column: Column, other: Column) -> bool:
    """Whether two columns have the same type and cells."""
    if column.type != other.type or column.nullable != other.nullable:
        return False
    return all(map(Part.equals, column.parts, other.parts))


def numbers(name: str, values: Sequence[Cells], null: Cells | None, convert: Callable[[], Column]) -> Column:
    """A column of numbers: a cached one that was made of the same values, or a new one.

    Args:
        values: consecutive chunks of one type; arbitrary where null.
        null: the null mask; None if there are no nulls.
        convert: makes the column.
    """
    if sum(map(len, values)) < _FEWEST:
        return convert()
    key = _numbers_key(values, null)
    for column, _ in _cached(key):
        if _holds(column, values, null):
            return _named(column, name, key)
    column = convert()
    # NaN is null too, but not marked as such.
    return _keep(column, key) if column.nullable == (null is not None) else shared(column)


def strings(
    name: str, data: pa.ChunkedArray[Any], convert: Callable[[pa.ChunkedArray[Any]], Column]
) -> Column:
    """A column of strings or bytes: a cached one that was made of the same values, or a new one."""
    if len(data) < _FEWEST:
        return convert(data)
    is_text = pt.is_string(data.type) or pt.is_large_string(data.type)
    data = data.cast(pa.large_string() if is_text else pa.large_binary())
    key = (len(data), data.type, data.null_count)
    for column, origin in _cached(key):
        if isinstance(origin, pa.ChunkedArray) and origin.equals(data):
            return _named(column, name, key, origin)
    # The frame's own buffers may be written to later.
    copy = pa.chunked_array([pa.concat_arrays(data.chunks)])
    return _keep(convert(copy), key, copy)


def shared(column: Column) -> Column:
    """The same column, sharing the cells of a cached one if they are equal."""
    if column.rows < _FEWEST:
        return column
    known = next((other for other, _ in _cached(_cells_key(column)) if same_values(column, other)), None)
    return _keep(column if known is None else replace(column, parts=known.parts))


def _stride(rows: int) -> int:
    return max(rows // _SAMPLE, 1)


def _cells_key(column: Column) -> Hashable:
    sample = column.parts[0].at(slice(None, None, _stride(column.rows)))
    return column.rows, column.type, hash(sample.tobytes())


def _numbers_key(values: Sequence[Cells], null: Cells | None) -> Hashable:
    """A key that does not depend on how the values are chunked, or on what the null rows hold."""
    rows = sum(map(len, values))
    stride = _stride(rows)
    samples, start = [], 0
    for chunk in values:
        samples.append(chunk[-start % stride :: stride])
        start += len(chunk)
    sample = np.concatenate(samples)
    if null is not None:
        sample[null[::stride]] = 0
    return rows, sample.dtype, hash(sample.tobytes())


def _cached(key: Hashable) -> list[tuple[Column, object]]:
    with _lock:
        return [*_buckets.get(key, {}).items()]


def _keep(column: Column, key: Hashable = None, origin: object = None) -> Column:
    """Caches a column under the key of its cells, and under any key of the values that it was read from."""
    keys = [_cells_key(column)] if key is None else [_cells_key(column), key]
    with _lock:
        buckets = [_buckets.setdefault(own_key, WeakKeyDictionary()) for own_key in keys]
        for bucket in buckets:
            bucket[column] = origin
        _owners.setdefault(column, []).extend(buckets)
    return column


def _named(column: Column, name: str, key: Hashable, origin: object = None) -> Column:
    return column if column.name == name else _keep(replace(column, name=name), key, origin)


def _holds(column: Column, values: Sequence[Cells], null: Cells | None) -> bool:
    if column.nullable != (null is not None):
        return False
    if null is not None and not same_cells(column.part("null").cells, null):
        return False
    cells, scale, at = column.data[0], column.type.scale, 0
    dtype = values[0].dtype

    def value_of(cells: Cells) -> Cells:
        # What was read from floats gives the same floats again (`have_scale`); integers have no scale.
        found = (
            float_values(cells) if column.type.kind == "float64" else cells / 10.0**scale if scale else cells
        )
        return found.astype(dtype, copy=False) if dtype.kind == "f" else found

    for part in values:
        if part.dtype == np.uint64:
            part = part.view(cells.dtype)  # int64 where all of them fit in
        rows = slice(at, at + len(part))
        if not _agree(cells[rows], part, value_of, None if null is None else null[rows]):
            return False
        at += len(part)
    return True


def _agree(
    cells: Cells,
    values: Cells,
    value_of: Callable[[Cells], Cells] = lambda cells: cells,
    null: Cells | None = None,
) -> bool:
    def agree(block: slice) -> bool:
        same = value_of(cells[block]) == values[block]
        return bool((same if null is None else same | null[block]).all())

    # Most columns differ in the first rows.
    return agree(slice(_PROBE)) and all(map(agree, row_blocks(len(cells))))
