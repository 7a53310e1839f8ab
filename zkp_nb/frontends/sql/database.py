"""Runs a query in DuckDB, which is set up to compute what the query's plan means."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Final

import duckdb
import polars as pl
import pyarrow as pa

from zkp_nb.frontends.sql.memory import result_budget, too_large

_SANDBOX: Final[dict[str, str | bool | int | float | list[str]]] = {
    "enable_external_access": False,
    "autoinstall_known_extensions": False,
    "autoload_known_extensions": False,
    "python_enable_replacements": False,
    "temp_directory": "",
}
"""A query reads the given tables and nothing else, and no table is spilled to disk."""

_MACROS: Final = ";".join(
    f'CREATE TEMP MACRO "{name}"({parameters}) AS ' + body.format(f'system.main."{name}"')
    for names, parameters, body in (
        ("/ // % mod divide", "a, b", "{}(a, nullif(b, 0))"),
        ("sqrt ln log2 log10", "a", "{}(CASE WHEN a::DOUBLE >= 0 THEN a END)"),
        ("pow power ** ^", "a, b", "nullif({}(a, b), 'NaN')"),
    )
    for name in names.split()
)
"""A plan has null for a division by zero, and for a result that is no real number."""


def execute(
    query: str, tables: Mapping[str, pl.DataFrame], zone: str = "UTC", *, nulls_largest: bool = False
) -> pl.DataFrame | None:
    """The result of a query; None if DuckDB cannot run it. Its messages may hold values, so they are dropped.

    Args:
        zone: in which the calendar of times with a zone is read.
        nulls_largest: a descending order has nulls first unless the query says otherwise.

    Raises:
        OutOfMemory: the result, or what DuckDB keeps to compute it, does not fit in memory.
    """
    budget = result_budget()
    try:
        with duckdb.connect(config=_SANDBOX | {"memory_limit": f"{budget}B"}) as database:
            database.execute(f"{_MACROS}; SET TimeZone = {_string(zone)}")
            if nulls_largest:
                database.execute("SET default_null_order = 'nulls_last_on_asc_first_on_desc'")
            for name, frame in tables.items():
                _register(database, name, frame)
            relation = database.sql(query)
            wide = [str(type_) in ("HUGEINT", "UHUGEINT") for type_ in relation.types]
            result = pl.DataFrame(_fetched(relation, budget))
    except (
        duckdb.Error,
        pl.exceptions.PolarsError,
        pl.exceptions.PanicException,
        pa.ArrowException,
        OSError,
    ) as error:
        # An error in a later batch arrives through Arrow, as text.
        if isinstance(error, MemoryError) or str(error).startswith("Out of Memory"):
            raise too_large(budget) from None
        return None
    columns = zip(result, wide, strict=True)
    return pl.DataFrame([narrowed(column) if is_wide else column for column, is_wide in columns])


def _string(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


def _name(text: str) -> str:
    return '"' + text.replace('"', '""') + '"'


def _register(database: duckdb.DuckDBPyConnection, name: str, frame: pl.DataFrame) -> None:
    """Makes a frame a table. NaN is null, as in a committed table, and ordered categories keep their order."""
    table = frame.with_columns(pl.col(pl.Float32, pl.Float64).fill_nan(None)).to_arrow()
    casts = [
        f"{_name(column)}::ENUM({', '.join(map(_string, dtype.categories))}) AS {_name(column)}"
        for column, dtype in frame.schema.items()
        if isinstance(dtype, pl.Enum) and len(dtype.categories)
    ]
    source = f"{name} as strings" if casts else name
    database.register(source, table)
    if casts:
        database.execute(
            f"CREATE TEMP VIEW {_name(name)} AS SELECT * REPLACE ({', '.join(casts)}) FROM {_name(source)}"
        )


def _fetched(relation: duckdb.DuckDBPyRelation, budget: int) -> pa.Table:
    """The result, read in batches: DuckDB's memory limit does not cover it."""
    reader, batches, size = pa.RecordBatchReader.from_stream(relation), [], 0
    for batch in reader:
        size += batch.nbytes
        if size > budget:
            raise too_large(budget)
        batches.append(batch)
    names: dict[str, None] = {}
    for name in reader.schema.names:  # A frame cannot have a name twice.
        numbered = (f"{name}_{number}" if number else name for number in range(len(names) + 1))
        names[next(free for free in numbered if free not in names)] = None
    return pa.table(
        [*map(_without_intervals, pa.Table.from_batches(batches, reader.schema).columns)], [*names]
    )


def _without_intervals(column: pa.ChunkedArray[Any]) -> pa.ChunkedArray[Any]:
    """Intervals as durations, unless they count months."""
    if not pa.types.is_interval(column.type):
        return column
    cells = column.to_pylist()
    if any(cell and cell.months for cell in cells):
        raise pa.ArrowInvalid("A month is no duration.")
    lengths = [cell and cell.days * 86_400_000_000 + cell.nanoseconds // 1000 for cell in cells]
    return pa.chunked_array([pa.array(lengths, pa.duration("us"))])


def narrowed(column: pl.Series) -> pl.Series:
    """A sum of integers as 64-bit integers where it fits. Arrow has it as decimals."""
    narrow = column.cast(pl.Int64, strict=False)
    return narrow if narrow.null_count() == column.null_count() else column
