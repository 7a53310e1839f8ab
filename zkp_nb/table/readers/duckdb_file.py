"""One table of a DuckDB database, which is opened read-only."""

from __future__ import annotations

import os
from typing import Final

import duckdb
import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.table.readers.columnar import check_row_count, with_declared_types
from zkp_nb.table.readers.options import Reading
from zkp_nb.table.readers.sqlite import choose_table, quote_name

# Whoever made the file must not be able to reach another one, or the network.
_SETTINGS: Final[dict[str, str | bool | int | float | list[str]]] = {
    "enable_external_access": False,
    "autoinstall_known_extensions": False,
    "autoload_known_extensions": False,
}
_CONTENTS: Final = """
    SELECT table_schema, table_name, table_type = 'BASE TABLE' FROM information_schema.tables
    WHERE table_catalog = current_database() ORDER BY ALL
"""


def read_duckdb(reading: Reading) -> pa.Table:
    """Returns the rows in their stored order. A table outside the schema `main` is called SCHEMA.NAME.

    Raises:
        TableError: the database is damaged or in use, or its table is ambiguous.
    """
    file = reading.file
    try:
        with duckdb.connect(os.path.abspath(file), read_only=True, config=_SETTINGS) as database:
            database.execute("SET TimeZone = 'UTC'")  # The file stores instants, and no zone.
            places, is_stored = {}, {}
            for schema, table, is_table in database.execute(_CONTENTS).fetchall():
                name = table if schema == "main" else f"{schema}.{table}"
                places[name], is_stored[name] = f"{quote_name(schema)}.{quote_name(table)}", is_table
            rows = database.sql(f"FROM {places[choose_table(reading, is_stored)]}")
            check_row_count(file.name, len(rows))
            return with_declared_types(reading, rows.to_arrow_table())
    except duckdb.Error as error:
        # Its message may quote a value.
        raise TableError(
            f"The database {file.name!r} cannot be read.",
            why=f"DuckDB reports {type(error).__name__}.",
            todo="Close every connection to it, and check that it is complete.",
        ) from None
