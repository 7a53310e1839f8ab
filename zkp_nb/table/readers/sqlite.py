"""One table of a SQLite database, which is opened read-only."""

from __future__ import annotations

import re
import sqlite3
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from pathlib import Path
from typing import Final

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.table.readers.columnar import check_row_count
from zkp_nb.table.readers.fields import Fields, marker_advice, typed_columns
from zkp_nb.table.readers.options import Reading, name_list
from zkp_nb.table.readers.stored import Array, Value, to_text, without_markers
from zkp_nb.util.reason_kinds import join_sentences, skipped_content

_CONTENTS: Final = """
    SELECT name, rootpage > 0 FROM sqlite_master WHERE type IN ('table', 'view') AND name NOT GLOB 'sqlite_*'
"""


def read_sqlite(reading: Reading) -> pa.Table:
    """The rows in the order of their rowid, or else of the primary key.

    Raises:
        TableError: the database is damaged or locked, or its table or a column's type is ambiguous.
    """
    file, path = reading.file, Path(reading.file).resolve()
    with path.open("rb") as stream:
        if stream.read(16) != b"SQLite format 3\0":
            raise TableError(
                f"The file {file.name!r} is not a SQLite database.",
                todo="Unpack or decrypt it. From another kind of database, export the table as Parquet or CSV.",
            )
    try:
        with closing(sqlite3.connect(f"{path.as_uri()}?mode=ro", uri=True)) as database:
            database.text_factory = lambda data: data.decode(file.encoding or "utf-8")
            database.execute("PRAGMA trusted_schema = OFF")
            database.execute("BEGIN")  # one snapshot for all queries
            is_stored = dict(database.execute(_CONTENTS))
            table = _read_table(reading, database, choose_table(reading, is_stored))
    except UnicodeError:
        raise TableError(
            f"The text in {file.name!r} is not {file.encoding or 'UTF-8'}.",
            todo=f"Name its encoding like this: {file.option('encoding', 'cp1252')}.",
        ) from None
    except sqlite3.Error as error:
        # Its message may quote a value.
        raise TableError(
            f"The database {file.name!r} cannot be read.",
            why=f"SQLite reports {getattr(error, 'sqlite_errorname', 'an error')}.",
            todo="Check that it is complete, and that nothing writes to it. In WAL mode its folder must be writable.",
        ) from None
    with suppress(FileNotFoundError):
        if Path(f"{path}-wal").stat().st_size:
            reading.notes.append(
                f"Recent changes were read from {path.name}-wal. Before you copy the database, run "
                "PRAGMA wal_checkpoint(TRUNCATE) in it."
            )
    return table


def quote_name(name: str) -> str:
    """Returns a name as an identifier of SQL."""
    return '"' + name.replace('"', '""') + '"'


def choose_table(reading: Reading, is_stored: Mapping[str, bool]) -> str:
    """Returns the table of a database that is asked for, or its only one.

    Only stored tables count: a view is code, which may never end or give other rows each time.
    """
    file = reading.file
    tables = [name for name in is_stored if is_stored[name]]
    options = " or ".join(file.option("db_table", name) for name in tables[:20])
    if file.db_table in is_stored and file.db_table not in tables:
        raise TableError(
            f"{file.db_table!r} in {file.name!r} is a view or a virtual table, whose rows are not stored.",
            todo="Store them with CREATE TABLE ... AS SELECT, and name that table.",
        )
    if not tables:
        raise TableError(
            f"The database {file.name!r} has no tables.", todo="Check that it is the right file."
        )
    if file.db_table is None and len(tables) > 1:
        raise TableError(f"The database {file.name!r} has {len(tables):,} tables.", todo=f"Add {options}.")
    chosen = file.db_table or tables[0]
    if chosen not in tables:
        raise TableError(f"The database {file.name!r} has no table {chosen!r}.", todo=f"Use {options}.")
    if others := [name for name in is_stored if name != chosen]:
        skipped = skipped_content(f"{name_list(others)}.")
        reading.omitted.append(join_sentences([f"Read table {chosen!r}.", skipped]))
    return chosen


def _read_table(reading: Reading, database: sqlite3.Connection, table: str) -> pa.Table:
    quoted = quote_name(table)
    check_row_count(reading.file.name, database.execute(f"SELECT count(*) FROM {quoted}").fetchone()[0])
    sql_types = {row[1]: row[2] for row in database.execute(f"PRAGMA table_xinfo({quoted})")}
    # This lists the key of a table WITHOUT ROWID. An index must not decide the order of the rows.
    key = ", ".join(quote_name(row[2]) for row in database.execute(f"PRAGMA index_info({quoted})"))
    rows = database.execute(
        f"SELECT * FROM {quoted} {f'ORDER BY {key}' if key else 'NOT INDEXED'}"
    ).fetchall()
    return pa.table(
        {
            name: _to_array(reading, name, sql_type, [row[position] for row in rows])
            for position, (name, sql_type) in enumerate(sql_types.items())
        }
    )


def _to_array(reading: Reading, name: str, sql_type: str, values: Sequence[Value]) -> Array:
    """SQLite does not enforce the type of a column, so its values decide."""
    file = reading.file
    values = without_markers(values, file.null_values)
    types = {type(value) for value in values if value is not None}
    is_declared, is_time = name in file.types, re.search("(?i)date|time", sql_type)
    if bytes in types and (is_declared or len(types) > 1):
        raise TableError(
            f"Column {name!r} of {file.name!r} has blobs, which cannot be converted to another type.",
            todo="Give all its values one type with CAST, and do not declare a type for it.",
        )
    if str in types and len(types) > 1 and not is_declared and reading.expected.kind(name) != "text":
        raise TableError(
            f"Column {name!r} of {file.name!r} has both numbers and text.",
            why=f"The first text is in row {[*map(type, values)].index(str) + 1:,}.",
            todo=f"Add {file.type_option(name, 'text')}. {marker_advice(file)}",
        )
    if is_time and types & {int, float} and not is_declared:
        reading.notes.append(
            f"Column {name!r} stores times as numbers of an unknown unit. They were not converted."
        )
    if len(types) < 2 and not is_declared and not (is_time and str in types):
        return pa.array(values, pa.large_string() if str in types else None)
    text = pa.array(map(to_text, values), pa.large_string())
    has_fractions = float in types and file.types.get(name) != "text"
    kind = "number" if str not in types or (is_declared and has_fractions) else "string"
    array: Array = typed_columns(reading, [Fields(name, text, range(1, len(text) + 1), kind)], "")[0]
    return array
