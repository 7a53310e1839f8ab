"""Gives the checks of a Parquet file's statistics its values, as pyarrow reads them."""

from __future__ import annotations

from collections.abc import Iterator
from decimal import Context, Decimal
from typing import Any, Final

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from zkp_nb.formats.cells.types import UNITS
from zkp_nb.table.arrow import is_binary, is_text
from zkp_nb.verification.loading.notes import contradiction
from zkp_nb.verification.loading.parquet import ParquetLayout
from zkp_nb.verification.loading.parquet_schema import ParquetColumn
from zkp_nb.verification.loading.statistics import GroupCheck
from zkp_nb.verification.loading.stored_values import Summary, has_known_order

_ALL_DIGITS: Final = Context(prec=80)


def check_statistics(layout: ParquetLayout, parquet: pq.ParquetFile) -> None:
    """Raises `ProofRejected` unless all that a file says of its values is true.

    A row group may be larger than memory, so it is read in batches.
    """
    for number, group in enumerate(layout.groups):
        check = GroupCheck(group)
        for batch in parquet.iter_batches(row_groups=[number]) if group.n_rows else ():
            every_row = np.ones(batch.num_rows, np.bool_)
            leaves = [leaf for column in batch.columns for leaf in leaves_of(column, every_row)]
            if len(leaves) != len(group.chunks):
                raise contradiction("Its schema has other columns than its row groups.")
            pairs = zip(leaves, group.chunks, strict=True)
            check.add(
                [_ArrowValues(values, begins_row, chunk.column) for (values, begins_row), chunk in pairs]
            )
        check.finish()


def leaves_of(array: Any, begins_row: Any) -> Iterator[tuple[Any, Any]]:
    """Yields the values of each leaf of a column, and which of them begin a row.

    As in the file, an empty or missing list has one null: [[1, 2], [], [3]] gives [1, 2, None, 3].
    """
    if isinstance(array, pa.ExtensionArray):
        array = array.storage
    if pa.types.is_map(array.type):
        array = array.cast(pa.list_(pa.struct([array.type.key_field, array.type.item_field])))
    if pa.types.is_struct(array.type):
        for field in array.flatten():
            yield from leaves_of(field, begins_row)
    elif pa.types.is_nested(array.type):
        lengths = pc.list_value_length(array).fill_null(0).to_numpy()
        n_slots = np.maximum(lengths, 1)
        is_item = np.repeat(lengths > 0, n_slots)
        items = array.flatten().take(pa.array(np.cumsum(is_item) - 1, mask=~is_item))
        item_begins_row = np.zeros(len(is_item), np.bool_)
        item_begins_row[np.cumsum(n_slots) - n_slots] = begins_row
        yield from leaves_of(items, item_begins_row)
    else:
        yield array, begins_row


class _ArrowValues:
    """The `LeafValues` of an array. Categories are not expanded, since many rows may repeat a long one."""

    def __init__(self, array: Any, begins_row: Any, column: ParquetColumn) -> None:
        self._codes = None
        if pa.types.is_dictionary(array.type):
            if is_text(array.type.value_type) or is_binary(array.type.value_type):
                self._codes, array = array.indices, array.dictionary
            else:
                array = array.dictionary_decode()
        self._column = column
        self._unit: str = getattr(array.type, "unit", "") if column.type.unit else ""
        self._values = _comparable(array) if has_known_order(column) else array
        self._begins_row = begins_row

    def __len__(self) -> int:
        return len(self._begins_row)

    def summary(self, start: int, stop: int) -> Summary:
        begins_row = self._begins_row[start:stop]
        values = self._values[start:stop] if self._codes is None else self._codes[start:stop]
        n_values, n_nulls = len(values), values.null_count
        if self._codes is not None:
            values = self._values.take(values.unique())
        n_nans = pc.is_nan(values).true_count if pa.types.is_floating(values.type) else 0
        counts = Summary(n_values, n_nulls, n_nans, int(begins_row.sum()), bool(begins_row[:1].all()))
        if not has_known_order(self._column) or n_nulls + n_nans == n_values:
            return counts
        ends: Any = pc.min_max(values)
        least, greatest = (self._as_stored(ends[name].as_py()) for name in ("min", "max"))
        return counts._replace(least=least, greatest=greatest)

    def to_list(self) -> list[Any]:
        values = [*map(self._as_stored, self._values.to_pylist())]
        if self._codes is None:
            return values
        return [None if code is None else values[code] for code in self._codes.to_pylist()]

    def distinct(self) -> list[Any]:
        values = self._values.unique() if self._codes is None else self._values.take(self._codes.unique())
        return [*map(self._as_stored, values.drop_null().to_pylist())]

    def _as_stored(self, value: Any) -> Any:
        if isinstance(value, Decimal):
            return int(value.scaleb(self._column.type.scale, _ALL_DIGITS))
        if self._unit and value is not None:
            return value * UNITS[self._column.type.unit] // UNITS[self._unit]
        return value


def _comparable(values: Any) -> Any:
    """Returns the values in a type that pyarrow can compare, and that has the order of the stored ones."""
    type_ = values.type
    if is_text(type_) or is_binary(type_):
        return values.cast(pa.large_binary())
    if pa.types.is_date(type_):
        return values.cast(pa.date32()).cast(pa.int32())
    if pa.types.is_temporal(type_):
        return values.cast(pa.int32() if type_.bit_width == 32 else pa.int64())
    if pa.types.is_decimal(type_):
        return values.cast(pa.decimal256(76, type_.scale))
    return values.cast(pa.float32()) if pa.types.is_float16(type_) else values
