"""The columns of a dataset record, and their compact form in the record of a witness table."""

from __future__ import annotations

import base64
from collections.abc import Sequence
from typing import Annotated, Final, TypeAlias

from pydantic import GetCoreSchemaHandler, GetPydanticSchema, JsonValue, field_validator
from pydantic_core import core_schema

from zkp_nb.errors import LedgerError
from zkp_nb.formats.documents import Document, check_hex32
from zkp_nb.formats.note import NoteError, decode_base64

COMMITMENT_PARTS: Final = ("value", "head", "tail", *(f"word{at}" for at in range(64)), "null")
"""Labels of a column's commitments, in canonical order."""

_WITNESS_TYPES: Final[dict[str, dict[str, JsonValue]]] = {
    "b": {"kind": "bool"},
    "i": {"kind": "int", "bits": 64, "signed": True},
    "f": {"kind": "decimal", "bits": 128, "signed": True, "scale": 0},
}
"""The types of witness columns, by their letters in the compact form."""

_COMMITMENT_BYTES: Final = 32


class ColumnRecord(Document):
    """One committed column.

    Attributes:
        name: the column's name in the frame.
        type: its logical type, as the table layer writes it; opaque here.
        nullable: whether a null companion is committed with it.
        commitments: part label to the commitment, 32 bytes in hexadecimal; empty in a partitioned dataset.
    """

    name: str
    type: dict[str, JsonValue]
    nullable: bool
    commitments: dict[str, str]

    @field_validator("commitments")
    @classmethod
    def _check_and_sort_parts(cls, value: dict[str, str]) -> dict[str, str]:
        if not set(value) <= set(COMMITMENT_PARTS):
            allowed = "value, head, tail, word0 to word63, null"
            raise LedgerError(f"The labels of a column's commitments must be among {allowed}.")
        return {part: check_hex32(value[part], "A commitment") for part in COMMITMENT_PARTS if part in value}


class CompactColumns(tuple[ColumnRecord, ...]):
    """Witness columns, written as one string: a letter for each type, a colon, and the commitments in base64."""

    __slots__ = ()

    @classmethod
    def parse(cls, text: str) -> CompactColumns:
        """The inverse of `compact_text`.

        Raises:
            LedgerError: the string is not one that `compact_text` returns.
        """
        letters, _, encoded = text.partition(":")
        try:
            points = decode_base64(encoded, "the commitments of a witness table")
        except NoteError as error:
            raise LedgerError(error.what) from None
        if not (
            letters and {*letters} <= {*_WITNESS_TYPES} and len(points) == _COMMITMENT_BYTES * len(letters)
        ):
            raise LedgerError("The columns of a witness table are not a type and a commitment each.")
        view = memoryview(points)
        return cls(
            ColumnRecord(
                name=f"w{number}",
                type=_WITNESS_TYPES[letter],
                nullable=False,
                commitments={"value": view[_COMMITMENT_BYTES * number :][:_COMMITMENT_BYTES].hex()},
            )
            for number, letter in enumerate(letters)
        )


def compact_text(columns: Sequence[ColumnRecord]) -> str | None:
    """The compact form of some columns; None unless they are those of a witness table."""
    letters = [_type_letter(column, number) for number, column in enumerate(columns)]
    if not letters or "" in letters:
        return None
    points = bytes.fromhex("".join(column.commitments["value"] for column in columns))
    return f"{''.join(letters)}:{base64.b64encode(points).decode()}"


def _type_letter(column: ColumnRecord, number: int) -> str:
    if (column.name, column.nullable, [*column.commitments]) != (f"w{number}", False, ["value"]):
        return ""
    return next((letter for letter, type_ in _WITNESS_TYPES.items() if type_ == column.type), "")


def _list_or_string_schema(source: object, handler: GetCoreSchemaHandler) -> core_schema.CoreSchema:
    listed = handler(source)
    compact = core_schema.no_info_after_validator_function(CompactColumns.parse, core_schema.str_schema())
    return core_schema.union_schema(
        [(listed, "list"), (compact, "string")],
        mode="left_to_right",
        serialization=core_schema.wrap_serializer_function_ser_schema(
            _serialize, schema=listed, info_arg=True
        ),
    )


def _serialize(
    columns: tuple[ColumnRecord, ...],
    as_list: core_schema.SerializerFunctionWrapHandler,
    info: core_schema.SerializationInfo,
) -> object:
    is_whole = info.include is None and info.exclude is None  # the string cannot leave fields out
    return compact_text(columns) if is_whole and isinstance(columns, CompactColumns) else as_list(columns)


Columns: TypeAlias = Annotated[tuple[ColumnRecord, ...], GetPydanticSchema(_list_or_string_schema)]
"""The columns of a record: a list in its document, or the string of `CompactColumns`."""
