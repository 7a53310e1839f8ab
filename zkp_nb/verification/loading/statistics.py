"""Checks the statistics of a Parquet chunk, by which DuckDB and polars skip rows and answer some queries."""

from __future__ import annotations

import math
import struct
from typing import Any, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.verification.loading.notes import contradiction
from zkp_nb.verification.loading.parquet import Chunk
from zkp_nb.verification.loading.parquet_schema import BOOLEAN, DOUBLE, FLOAT, INT32, INT64, ParquetColumn
from zkp_nb.verification.loading.thrift import Struct


class Extremes(NamedTuple):
    """What a chunk really holds.

    Attributes:
        least, greatest: as they are stored: bytes, a float, or an integer without its scale or unit. None if there is
            no value but null and NaN, or if the type has no order.
    """

    least: Any
    greatest: Any
    n_nulls: int


def check_statistics(chunk: Chunk, actual: Extremes) -> None:
    """Raises `ProofRejected` unless the footer tells the truth about a chunk of a flat column."""
    column, name = chunk.column, fence(chunk.column.path[0])
    is_decimal = column.type.kind == "decimal" and actual.least is not None
    # DuckDB chooses the width of its integers by the precision.
    if is_decimal and max(-actual.least, actual.greatest) >= 10 ** min(column.precision, 80):
        raise contradiction(f"Column {name} has more digits than its type allows.")
    try:
        is_true = _are_true(chunk.statistics, column, actual)
    except ValueError, struct.error:
        is_true = False
    if not is_true:
        raise contradiction(f"Its statistics of column {name} are false, so a query may skip rows.")


def _are_true(statistics: Struct, column: ParquetColumn, actual: Extremes) -> bool:
    if statistics.get("null_count") not in (None, actual.n_nulls):
        return False
    if actual.least is None:
        return True
    # Each bound has an old and a new field.
    lower = _bounds(column, statistics.get("min"), statistics.get("min_value"))
    upper = _bounds(column, statistics.get("max"), statistics.get("max_value"))
    if isinstance(actual.least, bytes):  # Writers shorten long strings.
        return all(bound <= actual.least for bound in lower) and all(
            bound >= actual.greatest for bound in upper
        )
    return all(bound == actual.least for bound in lower) and all(bound == actual.greatest for bound in upper)


def _bounds(column: ParquetColumn, *fields: bytes | None) -> list[Any]:
    bounds = [_decode(column, field) for field in fields if field is not None]
    return [bound for bound in bounds if not (isinstance(bound, float) and math.isnan(bound))]


def _decode(column: ParquetColumn, data: bytes) -> object:
    codes = {BOOLEAN: "?", FLOAT: "f", DOUBLE: "d", INT32: "i", INT64: "q"}
    if code := codes.get(column.physical):
        return struct.unpack(f"<{code if column.type.is_signed else code.upper()}", data)[0]
    return int.from_bytes(data, "big", signed=True) if column.type.kind == "decimal" else data
