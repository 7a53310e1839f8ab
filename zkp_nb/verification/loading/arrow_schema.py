"""Reads an Arrow schema from its IPC message, without pyarrow. Numbers are those of Schema.fbs."""

from __future__ import annotations

import struct
from collections.abc import Iterator
from typing import Any, Final

from zkp_nb.verification.loading.schemas import Leaf, StoredField, StoredSchema, StoredType, unique_keys

_CONTINUATION: Final = b"\xff" * 4
_UNITS: Final = ("s", "ms", "us", "ns")
_INT, _FLOAT, _DECIMAL, _TIME, _TIMESTAMP, _STRUCT, _DURATION = 2, 3, 7, 9, 10, 13, 18
_PLAIN_KINDS: Final = {
    1: "null", 4: "bytes", 5: "text", 6: "bool", 8: "date", 15: "bytes", 19: "bytes", 20: "text", 23: "bytes",
    24: "text",
}  # fmt: skip


class _Buffer:
    """A FlatBuffer. Its parts may point to each other, so the bytes that are read from it are counted."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._bytes_left = 64 * len(data)

    def take(self, start: int, size: int) -> bytes:
        self._bytes_left -= size
        if start < 0 or start + size > len(self._data) or self._bytes_left < 0:
            raise ValueError("the Arrow schema is damaged")
        return self._data[start : start + size]

    def number(self, start: int, code: str) -> Any:
        return struct.unpack(f"<{code}", self.take(start, struct.calcsize(f"<{code}")))[0]

    def follow(self, start: int) -> int:
        return start + int(self.number(start, "I"))


class _Table:
    """A table of a FlatBuffer, whose fields are read by their slots."""

    def __init__(self, buffer: _Buffer, start: int) -> None:
        self._buffer = buffer
        self._start = start
        self._slots = start - buffer.number(start, "i")

    def _place(self, slot: int) -> int | None:
        entry = 4 + 2 * slot
        if entry >= self._buffer.number(self._slots, "H"):
            return None
        offset: int = self._buffer.number(self._slots + entry, "H")
        return self._start + offset if offset else None

    def has(self, slot: int) -> bool:
        return self._place(slot) is not None

    def number(self, slot: int, code: str, default: int = 0) -> int:
        place = self._place(slot)
        return default if place is None else int(self._buffer.number(place, code))

    def table(self, slot: int) -> _Table:
        if (place := self._place(slot)) is None:
            raise ValueError("the Arrow schema lacks a part")
        return _Table(self._buffer, self._buffer.follow(place))

    def _vector(self, slot: int) -> tuple[int, int]:
        """Returns where its items start, and their number."""
        if (place := self._place(slot)) is None:
            return 0, 0
        start = self._buffer.follow(place)
        return start + 4, self._buffer.number(start, "I")

    def string(self, slot: int) -> bytes:
        return self._buffer.take(*self._vector(slot))

    def tables(self, slot: int) -> Iterator[_Table]:
        start, count = self._vector(slot)
        for index in range(count):
            yield _Table(self._buffer, self._buffer.follow(start + 4 * index))


def parse_arrow_schema(message: bytes) -> StoredSchema:
    """Returns the schema in an IPC message.

    Raises:
        ValueError, IndexError, RecursionError: it is damaged.
    """
    buffer = _Buffer(message.removeprefix(_CONTINUATION)[4:])
    schema = _Table(buffer, buffer.follow(0)).table(2)
    return StoredSchema(tuple(map(_field, schema.tables(1))), _metadata(schema, 2))


def _metadata(owner: _Table, slot: int) -> dict[bytes, bytes]:
    return unique_keys([(pair.string(0), pair.string(1)) for pair in owner.tables(slot)])


def _field(field: _Table) -> StoredField:
    name = field.string(0).decode()
    leaves = tuple(_leaves(field, (name,)))
    type_ = StoredType("nested") if any(field.tables(5)) else leaves[0].type
    return StoredField(name, type_, leaves, bool(field.number(1, "B")), _metadata(field, 6), field.has(4))


def _leaves(field: _Table, path: tuple[str, ...]) -> Iterator[Leaf]:
    """Only the members of a struct have names that a user sees."""
    children = list(field.tables(5))
    if not children:
        yield Leaf(path, _leaf_type(field))
    is_struct = field.number(2, "B") == _STRUCT
    for child in children:
        yield from _leaves(child, (*path, child.string(0).decode()) if is_struct else path)


def _leaf_type(field: _Table) -> StoredType:
    type_number, details = field.number(2, "B"), field.table(3)
    if type_number == _INT:
        return StoredType("int", bits=details.number(0, "i"), is_signed=bool(details.number(1, "B")))
    if type_number == _FLOAT:
        return StoredType("float", bits=(16, 32, 64)[details.number(0, "H")])
    if type_number == _DECIMAL:
        return StoredType("decimal", scale=details.number(1, "i"))
    if type_number == _TIMESTAMP:
        return StoredType("timestamp", unit=_UNITS[details.number(0, "H")], zone=details.string(1).decode())
    if type_number in (_TIME, _DURATION):
        kind = "time" if type_number == _TIME else "duration"
        return StoredType(kind, unit=_UNITS[details.number(0, "H", default=1)])
    return StoredType(_PLAIN_KINDS.get(type_number, "other"))
