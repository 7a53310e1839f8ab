"""One table from the Parquet files of a folder, whose columns may differ in type."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.table.arrow import is_binary, is_text, plain
from zkp_nb.table.readers import numbers
from zkp_nb.table.readers.options import DataFile


def merged(file: DataFile, parts: Sequence[pa.Table]) -> pa.Table:
    """The rows of all parts, with every value unchanged. A column that a part lacks is null there.

    Raises:
        TableError: no type holds the values of a column.
    """
    if all(part.schema.equals(parts[0].schema) for part in parts):
        return pa.concat_tables(parts)
    columns = {
        name: _merged_column(
            file, name, [part[name] if name in part.column_names else pa.nulls(len(part)) for part in parts]
        )
        for name in dict.fromkeys(name for part in parts for name in part.column_names)
    }
    return pa.table(columns).replace_schema_metadata(parts[0].schema.metadata)


def _merged_column(file: DataFile, name: str, pieces: list[Any]) -> Any:
    if any(piece.null_count < len(piece) for piece in pieces):
        # Writers give any type to a column without values.
        pieces = [piece if piece.null_count < len(piece) else pa.nulls(len(piece)) for piece in pieces]
    if len(_types(pieces)) > 1:
        pieces = [_decoded(name, piece) for piece in pieces]
    types = _types(pieces)
    # Arrow would round decimals, and give a 32-bit float digits that it never had.
    fractional = [type_ for type_ in types if pa.types.is_floating(type_) or pa.types.is_decimal(type_)]
    if len(types) < 2 or fractional == [pa.float64()] or not any(map(pa.types.is_floating, fractional)):
        with suppress(pa.ArrowException):
            tables = [pa.table([piece], names=[name]) for piece in pieces]
            return pa.concat_tables(tables, promote_options="permissive").column(0)
    kind = "text"
    if all(type_ in fractional or pa.types.is_integer(type_) for type_ in types):
        digits = pa.concat_tables([pa.table({name: piece.cast(pa.large_string())}) for piece in pieces])
        is_long = any(
            pa.types.is_decimal(type_) and type_.precision > numbers.FLOAT_DIGITS for type_ in types
        )
        found, is_exact = numbers.to_numbers(
            digits.column(0).combine_chunks(), "decimal" if is_long else None
        )
        if found is not None and is_exact:
            return found
        kind = "float"
    raise TableError(
        f"The files in the folder {file.name!r} are not parts of one table.",
        why=f"Column {name!r} is {types[0]} in some and {types[1]} in others, and no type holds all its values.",
        todo=f"Convert it to one type in all files, or add {file.type_option(name, kind)}.",
    )


def _types(pieces: list[Any]) -> list[pa.DataType]:
    return [*dict.fromkeys(piece.type for piece in pieces if not pa.types.is_null(piece.type))]


def _decoded(name: str, piece: Any) -> Any:
    """Without dictionaries, and with one layout for strings and one for bytes."""
    if pa.types.is_null(piece.type):
        return piece
    piece = plain(name, piece)
    if pa.types.is_dictionary(piece.type):
        piece = piece.cast(piece.type.value_type)
    if is_text(piece.type):
        return piece.cast(pa.large_string())
    return piece.cast(pa.large_binary()) if is_binary(piece.type) else piece
