"""Runs the queries that polars does not understand in DuckDB."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

import duckdb
import polars as pl

_SANDBOX: Final[dict[str, str | bool | int | float | list[str]]] = {
    "enable_external_access": False,
    "autoinstall_known_extensions": False,
    "autoload_known_extensions": False,
    "python_enable_replacements": False,
    "temp_directory": "",
}
"""A query reads the given tables and nothing else, and no table is spilled to disk."""


def execute(query: str, tables: Mapping[str, pl.DataFrame]) -> pl.DataFrame | None:
    """The result of a query; None if DuckDB cannot run it. Its messages may hold values, so they are dropped."""
    try:
        with duckdb.connect(config=_SANDBOX) as database:
            for name, frame in tables.items():
                database.register(name, frame.to_arrow())
            relation = database.sql(query)
            wide = [str(each) in ("HUGEINT", "UHUGEINT") for each in relation.types]
            result = relation.pl()
    except (duckdb.Error, pl.exceptions.PolarsError):
        return None
    return pl.DataFrame([_narrowed(it) if is_wide else it for it, is_wide in zip(result, wide, strict=True)])


def _narrowed(column: pl.Series) -> pl.Series:
    """A sum of integers as 64-bit integers where it fits. Arrow has it as decimals."""
    narrow = column.cast(pl.Int64, strict=False)
    return narrow if narrow.null_count() == column.null_count() else column
