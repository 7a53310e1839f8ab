"""One table from several files or sheets, whose columns may differ in type."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.zones import zone_rules
from zkp_nb.table.arrow import is_binary, is_text, plain
from zkp_nb.table.extensions import converted
from zkp_nb.table.readers import numbers
from zkp_nb.table.readers.options import DataFile


def merged(file: DataFile, parts: Sequence[pa.Table], subject: str = "The files in the folder") -> pa.Table:
    """The rows of all parts, with every value unchanged. A column that a part lacks is null there.

    Raises:
        TableError: no type holds the values of a column.
    """
    if all(part.schema.equals(parts[0].schema) for part in parts):
        return pa.concat_tables(parts)
    columns = {
        name: _merged_column(
            file,
            name,
            [part[name] if name in part.column_names else pa.nulls(len(part)) for part in parts],
            subject,
        )
        for name in dict.fromkeys(name for part in parts for name in part.column_names)
    }
    return pa.table(columns).replace_schema_metadata(parts[0].schema.metadata)


def _merged_column(file: DataFile, name: str, pieces: list[Any], subject: str) -> Any:
    if any(piece.null_count < len(piece) for piece in pieces):
        # Writers give any type to a column without values.
        pieces = [piece if piece.null_count < len(piece) else pa.nulls(len(piece)) for piece in pieces]
    if len(_types(pieces)) > 1:
        pieces = _with_one_zone_name([_decoded(name, piece) for piece in pieces])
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
        f"{subject} {file.name!r} are not parts of one table.",
        why=f"Column {name!r} is {types[0]} in some and {types[1]} in others, and no type holds all its values.",
        todo=f"Convert it to one type in all files, or add {file.type_option(name, kind)}.",
    )


def _types(pieces: list[Any]) -> list[pa.DataType]:
    return [*dict.fromkeys(piece.type for piece in pieces if not pa.types.is_null(piece.type))]


def _with_one_zone_name(pieces: list[Any]) -> list[Any]:
    """Timestamps take the first piece's name for their zone, if all have the same zone."""
    zones = [getattr(type_, "tz", None) for type_ in _types(pieces)]
    if not all(zones) or len({*map(zone_rules, zones)}) > 1:
        return pieces
    return [
        piece if pa.types.is_null(piece.type) else piece.cast(pa.timestamp(piece.type.unit, zones[0]))
        for piece in pieces
    ]


def _decoded(name: str, piece: Any) -> Any:
    if pa.types.is_null(piece.type):
        return piece
    piece = plain(name, piece)
    if isinstance(piece.type, pa.BaseExtensionType):
        piece = converted(name, piece)
    return piece.cast(_plain_type(piece.type))


def _plain_type(type_: Any) -> pa.DataType:
    """Without dictionaries, and with one layout each for strings, bytes and lists, at any depth."""
    if pa.types.is_dictionary(type_):
        return _plain_type(type_.value_type)
    if pa.types.is_struct(type_):
        return pa.struct([(field.name, _plain_type(field.type)) for field in type_])
    if isinstance(type_, (pa.ListType, pa.LargeListType, pa.FixedSizeListType)):
        return pa.large_list(_plain_type(type_.value_type))
    return pa.large_string() if is_text(type_) else pa.large_binary() if is_binary(type_) else type_
