"""Runs the queries that polars does not understand in DuckDB."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

import duckdb
import polars as pl
import pyarrow as pa

from zkp_nb.notebook.sql.memory import result_budget, too_large

_SANDBOX: Final[dict[str, str | bool | int | float | list[str]]] = {
    "enable_external_access": False,
    "autoinstall_known_extensions": False,
    "autoload_known_extensions": False,
    "python_enable_replacements": False,
    "temp_directory": "",
}
"""A query reads the given tables and nothing else, and no table is spilled to disk."""


def execute(query: str, tables: Mapping[str, pl.DataFrame]) -> pl.DataFrame | None:
    """The result of a query; None if DuckDB cannot run it. Its messages may hold values, so they are dropped.

    Raises:
        OutOfMemory: the result, or what DuckDB keeps to compute it, does not fit in memory.
    """
    budget = result_budget()
    try:
        with duckdb.connect(config=_SANDBOX | {"memory_limit": f"{budget}B"}) as database:
            for name, frame in tables.items():
                database.register(name, frame.to_arrow())
            relation = database.sql(query)
            wide = [str(each) in ("HUGEINT", "UHUGEINT") for each in relation.types]
            result = pl.DataFrame(_fetched(relation, budget))
    except (duckdb.Error, pl.exceptions.PolarsError, pa.ArrowException, OSError) as error:
        # An error in a later batch arrives through Arrow, as text.
        if isinstance(error, MemoryError) or str(error).startswith("Out of Memory"):
            raise too_large(budget) from None
        return None
    return pl.DataFrame([_narrowed(it) if is_wide else it for it, is_wide in zip(result, wide, strict=True)])


def _fetched(relation: duckdb.DuckDBPyRelation, budget: int) -> pa.Table:
    """The result, read in batches: DuckDB's memory limit does not cover it."""
    reader, batches, size = pa.RecordBatchReader.from_stream(relation), [], 0
    for batch in reader:
        size += batch.nbytes
        if size > budget:
            raise too_large(budget)
        batches.append(batch)
    # DuckDB numbers repeated column names in its own conversion to polars.
    names = relation.limit(0).pl().columns
    return pa.Table.from_batches(batches, reader.schema).rename_columns(names)


def _narrowed(column: pl.Series) -> pl.Series:
    """A sum of integers as 64-bit integers where it fits. Arrow has it as decimals."""
    narrow = column.cast(pl.Int64, strict=False)
    return narrow if narrow.null_count() == column.null_count() else column
