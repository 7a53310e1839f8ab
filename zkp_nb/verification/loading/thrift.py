"""Reads structs in Thrift's compact protocol, as a Parquet file has them.

A library's reader would hide what must be refused here: a field that is repeated or has the wrong type, which one
library skips and another reads. Every fault raises `ValueError`.
"""

from __future__ import annotations

from typing import Any, BinaryIO, Final, TypeAlias

BOOL, _FALSE, I8, I16, I32, I64, DOUBLE, BINARY, _LIST = range(1, 10)
_STRUCT: Final = 12
_MAX_DEPTH: Final = 16
_MAX_BINARY_BYTES: Final = 2**28

FieldType: TypeAlias = "int | Definition | list[FieldType]"
"""A list has the type of its items as its only item."""

Struct: TypeAlias = dict[str, Any]


class Definition:
    """The fields of a struct, which have the numbers 1, 2, 3 and so on.

    Args:
        required: the names of those that it must have, with spaces between them.
    """

    def __init__(self, required: str = "", /, **fields: FieldType) -> None:
        self.required = frozenset(required.split())
        self.fields = dict(enumerate(fields.items(), 1))


EMPTY: Final = Definition()


def read_struct(source: BinaryIO, definition: Definition, depth: int = 0) -> Struct:
    """Reads one struct, and leaves the source at its end. A field that is not defined has its number as its name."""
    fields: Struct = {}
    number = 0
    while header := _take(source, 1)[0]:
        step, wire_type = divmod(header, 16)
        number = number + step if step else _signed(source, 16)
        name, field_type = definition.fields.get(number, (str(number), None))
        if name in fields:
            raise ValueError("a field is repeated")
        if wire_type in (BOOL, _FALSE):  # The header is the value.
            _check_type(wire_type, field_type)
            fields[name] = wire_type == BOOL
        else:
            fields[name] = _read_value(source, wire_type, field_type, depth + 1)
    if not definition.required <= fields.keys():
        raise ValueError("a required field is missing")
    return fields


def _check_type(wire_type: int, field_type: FieldType | None) -> None:
    if field_type is None:
        return
    if isinstance(field_type, int):
        expected = field_type
    else:
        expected = _LIST if isinstance(field_type, list) else _STRUCT
    if expected != (BOOL if wire_type == _FALSE else wire_type):
        raise ValueError("a field has the wrong type")


def _read_value(source: BinaryIO, wire_type: int, field_type: FieldType | None, depth: int) -> object:
    _check_type(wire_type, field_type)
    if depth > _MAX_DEPTH:
        raise ValueError("structs are nested too deeply")
    if wire_type in (BOOL, _FALSE):  # An item of a list.
        return _boolean(_take(source, 1)[0])
    if wire_type == I8:
        return _take(source, 1)[0]
    if wire_type in (I16, I32, I64):
        return _signed(source, 64 if wire_type == I64 else 32)
    if wire_type == DOUBLE:
        return _take(source, 8)
    if wire_type == BINARY:
        return _take(source, _unsigned(source, 32))
    if wire_type == _STRUCT:
        return read_struct(source, field_type if isinstance(field_type, Definition) else EMPTY, depth)
    if wire_type != _LIST:
        raise ValueError("a footer has no field of this type")
    count, item_wire_type = divmod(_take(source, 1)[0], 16)
    if count == 15:
        count = _unsigned(source, 32)
    if item_wire_type > _STRUCT:
        raise ValueError("a list has items of an unknown type")
    item_type = field_type[0] if isinstance(field_type, list) else None
    return [_read_value(source, item_wire_type, item_type, depth + 1) for _ in range(count)]


def _boolean(byte: int) -> bool:
    if byte not in (0, BOOL, _FALSE):
        raise ValueError("libraries read such a boolean differently")
    return byte == BOOL


def has_unknown_field(value: object) -> bool:
    """Whether a struct or a list, or any that it holds, has a field that its definition lacks."""
    if isinstance(value, dict):
        return any(not name.isidentifier() or has_unknown_field(item) for name, item in value.items())
    return isinstance(value, list) and any(map(has_unknown_field, value))


def _take(source: BinaryIO, size: int) -> bytes:
    data = source.read(size) if size <= _MAX_BINARY_BYTES else b""
    if len(data) != size:
        raise ValueError("a struct is cut off")
    return data


def _unsigned(source: BinaryIO, bits: int) -> int:
    value = 0
    for shift in range(0, bits, 7):
        byte = _take(source, 1)[0]
        value |= (byte & 0x7F) << shift
        if byte < 0x80 and value < 2**bits:
            return value
    raise ValueError("an integer is too long")


def _signed(source: BinaryIO, bits: int) -> int:
    zigzag = _unsigned(source, bits)
    return (zigzag >> 1) ^ -(zigzag & 1)
