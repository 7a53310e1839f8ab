"""The values of a Parquet leaf as they are stored: bytes, a float, or an integer without its scale or unit."""

from __future__ import annotations

import struct
from collections.abc import Iterable
from typing import Any, Final, NamedTuple, Protocol

from zkp_nb.verification.loading.parquet_schema import (
    BOOLEAN,
    DOUBLE,
    FIXED_BYTES,
    FLOAT,
    INT32,
    INT64,
    INT96,
    ParquetColumn,
)

_CODES: Final = {BOOLEAN: "?", FLOAT: "f", DOUBLE: "d", INT32: "i", INT64: "q"}


class Summary(NamedTuple):
    """What some consecutive values really hold.

    Attributes:
        n_values: with nulls. In a list, an empty or missing list counts as one null.
        n_rows: that begin among them.
        begins_row: whether the first of them does.
        least, greatest: None if there is no value but null and NaN, or if the type has no known order.
    """

    n_values: int = 0
    n_nulls: int = 0
    n_nans: int = 0
    n_rows: int = 0
    begins_row: bool = True
    least: Any = None
    greatest: Any = None

    def followed_by(self, other: Summary) -> Summary:
        """Returns the summary of its values and then those of another."""
        ordered = [summary for summary in (self, other) if summary.least is not None]
        return Summary(
            n_values=self.n_values + other.n_values,
            n_nulls=self.n_nulls + other.n_nulls,
            n_nans=self.n_nans + other.n_nans,
            n_rows=self.n_rows + other.n_rows,
            begins_row=self.begins_row if self.n_values else other.begins_row,
            least=min((summary.least for summary in ordered), default=None),
            greatest=max((summary.greatest for summary in ordered), default=None),
        )


class LeafValues(Protocol):
    """The values of one leaf in consecutive rows, as a library has read them."""

    def __len__(self) -> int: ...

    def summary(self, start: int, stop: int) -> Summary:
        """Describes some of them."""

    def to_list(self) -> list[Any]:
        """Returns all of them, with None for null."""

    def distinct(self) -> Iterable[Any]:
        """Returns each value but null at least once."""


class ListedValues:
    """The `LeafValues` of a flat column, from a list."""

    def __init__(self, values: list[Any]) -> None:
        self._values = values

    def __len__(self) -> int:
        return len(self._values)

    def summary(self, start: int, stop: int) -> Summary:
        """See `LeafValues`."""
        present = [value for value in self._values[start:stop] if value is not None]
        ordered = [value for value in present if value == value]
        return Summary(
            n_values=stop - start,
            n_nulls=stop - start - len(present),
            n_nans=len(present) - len(ordered),
            n_rows=stop - start,
            least=min(ordered, default=None),
            greatest=max(ordered, default=None),
        )

    def to_list(self) -> list[Any]:
        """See `LeafValues`."""
        return self._values

    def distinct(self) -> Iterable[Any]:
        """See `LeafValues`. A set would keep only one of 0.0 and -0.0."""
        zeros = (value for value in self._values if value == 0)
        return [*{*self._values} - {None}, *{repr(zero): zero for zero in zeros}.values()]


def has_known_order(column: ParquetColumn) -> bool:
    """Whether the stored form of a leaf's values follows from what pyarrow reads."""
    return column.type.kind != "other" and column.physical != INT96


def decode(column: ParquetColumn, data: bytes) -> Any:
    """Returns the value with this plain encoding. Raises `struct.error` if it has the wrong length."""
    if code := _struct_code(column):
        return struct.unpack(code, data)[0]
    return int.from_bytes(data, "big", signed=True) if column.type.kind == "decimal" else data


def encode(column: ParquetColumn, value: Any) -> bytes:
    """Returns the plain encoding of a value, without a length."""
    if code := _struct_code(column):
        return struct.pack(code, value)
    if column.type.kind != "decimal":
        return bytes(value)
    length = column.length if column.physical == FIXED_BYTES else max(value, ~value).bit_length() // 8 + 1
    return int(value).to_bytes(length, "big", signed=True)


def _struct_code(column: ParquetColumn) -> str:
    if (column.type.kind, column.type.bits) == ("float", 16):
        return "<e"
    code = _CODES.get(column.physical, "")
    return code and f"<{code if column.type.is_signed else code.upper()}"
