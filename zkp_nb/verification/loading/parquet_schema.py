"""A Parquet file's schema, checked against the Arrow schema in its metadata. Numbers are those of parquet.thrift."""

from __future__ import annotations

import base64
from collections.abc import Iterator
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.verification.loading.arrow_schema import parse_arrow_schema
from zkp_nb.verification.loading.notes import contradiction
from zkp_nb.verification.loading.schemas import Leaf, StoredField, StoredSchema, StoredType, unique_keys
from zkp_nb.verification.loading.thrift import Struct

BOOLEAN, INT32, INT64, INT96, FLOAT, DOUBLE, BYTE_ARRAY, FIXED_BYTES = range(8)
_OPTIONAL, _REPEATED = 1, 2
_CONVERTED_DECIMAL: Final = 5

_TEXT: Final = StoredType("text")
_BYTES: Final = StoredType("bytes")
_OTHER: Final = StoredType("other")
_INT64: Final = StoredType("int", bits=64)

_PHYSICAL: Final = {
    BOOLEAN: StoredType("bool"),
    INT32: StoredType("int", bits=32),
    INT64: _INT64,
    INT96: StoredType("timestamp"),
    FLOAT: StoredType("float", bits=32),
    DOUBLE: StoredType("float", bits=64),
    BYTE_ARRAY: _BYTES,
    FIXED_BYTES: _BYTES,
}
_CONVERTED: Final = {
    0: _TEXT,
    4: _TEXT,  # ENUM
    6: StoredType("date"),
    7: StoredType("time", unit="ms"),
    8: StoredType("time", unit="us"),
    9: StoredType("timestamp", unit="ms"),
    10: StoredType("timestamp", unit="us"),
    **{11 + step: StoredType("int", bits=8 << step, is_signed=False) for step in range(4)},
    **{15 + step: StoredType("int", bits=8 << step) for step in range(4)},
    19: _TEXT,  # JSON
}
_LOGICAL: Final = {
    "string": _TEXT,
    "enum": _TEXT,
    "json": _TEXT,
    "date": StoredType("date"),
    "null": StoredType("null"),
    "uuid": _BYTES,
    "float16": StoredType("float", bits=16),
}


class ParquetColumn(NamedTuple):
    """A leaf of the Parquet schema, which has a chunk in each row group.

    Attributes:
        length: of fixed-length bytes.
        precision: of a decimal.
        is_flat: it is a whole column, with one value in each row.
    """

    path: tuple[str, ...]
    type: StoredType
    physical: int
    length: int
    precision: int
    is_optional: bool
    is_flat: bool


def read_schema(footer: Struct) -> tuple[StoredSchema, list[ParquetColumn]]:
    """Returns the schema, with Arrow's types if it has those, and the leaves.

    Raises:
        ProofRejected: its descriptions of a column contradict each other.
        ValueError, LookupError, RecursionError: it is damaged.
    """
    elements = footer["schema"][::-1]
    fields, columns = list[StoredField](), list[ParquetColumn]()
    for _ in range(elements.pop()["num_children"]):
        own = list(_columns(elements, ()))
        leaves = tuple(Leaf(column.path, column.type) for column in own)
        type_ = own[0].type if own[0].is_flat else StoredType("nested")
        fields.append(StoredField(own[0].path[0], type_, leaves, own[0].is_flat and own[0].is_optional))
        columns += own
    if elements:
        raise ValueError("the schema has elements outside of its tree")
    metadata = unique_keys(
        [(pair["key"], pair.get("value", b"")) for pair in footer.get("key_value_metadata", ())]
    )
    schema = StoredSchema(tuple(fields), metadata)
    if encoded := metadata.get(b"ARROW:schema"):
        schema = _with_arrow_types(schema, parse_arrow_schema(base64.b64decode(encoded, validate=True)))
    return schema, columns


def _columns(elements: list[Struct], parents: tuple[str, ...]) -> Iterator[ParquetColumn]:
    """Takes one element and its descendants from the end of the list, and yields its leaves."""
    element = elements.pop()
    path = (*parents, element["name"].decode())
    physical, repetition = element.get("type"), element["repetition_type"]
    if physical is None:
        for _ in range(element["num_children"]):
            yield from _columns(elements, path)
        return
    if element.get("num_children") or repetition not in range(3):
        raise ValueError("an element is neither a group nor a leaf")
    yield ParquetColumn(
        path=path,
        type=_leaf_type(element, physical, path[0]),
        physical=physical,
        length=element.get("type_length", 0),
        precision=element.get("precision", 0),
        is_optional=repetition == _OPTIONAL,
        is_flat=not parents and repetition != _REPEATED,
    )


def _leaf_type(element: Struct, physical: int, name: str) -> StoredType:
    """An element has an old and a new annotation, and libraries prefer different ones."""
    number, annotation = element.get("converted_type"), element.get("logical_type")
    converted = None if number is None else _CONVERTED.get(number, _OTHER)
    old_decimal = StoredType("decimal", scale=element.get("scale", 0))
    if number == _CONVERTED_DECIMAL:
        converted = old_decimal
    if annotation is None:
        return converted or _PHYSICAL[physical]
    logical = _logical_type(annotation, element)
    if (
        logical.kind == "decimal"
    ):  # DuckDB takes the scale from the old field even without the old annotation.
        converted = converted or old_decimal
    if logical.kind in ("text", "date", "int"):  # DuckDB knows these only by the old annotation.
        converted = converted or _PHYSICAL[physical]
    if converted and converted != logical._replace(zone=""):
        raise contradiction(f"Its Parquet schema gives column {fence(name)} two types.")
    return logical


def _logical_type(annotation: Struct, element: Struct) -> StoredType:
    ((name, details),) = annotation.items()
    if name == "decimal":
        if details["precision"] != element["precision"]:
            raise ValueError("a decimal has two precisions")
        return StoredType("decimal", scale=details["scale"])
    if name == "integer":
        return StoredType("int", bits=details["bits"], is_signed=details["is_signed"])
    if name not in ("time", "timestamp"):
        return _LOGICAL.get(name, _OTHER)
    (unit,) = details["unit"]
    return StoredType(name, unit=unit, zone="UTC" if name == "timestamp" and details["is_utc"] else "")


def _with_arrow_types(parquet: StoredSchema, arrow: StoredSchema) -> StoredSchema:
    """pyarrow takes only details from the Arrow schema, but polars takes its names and types."""
    if [field.name for field in parquet.fields] != [field.name for field in arrow.fields]:
        raise contradiction("Its Parquet schema and its Arrow schema have different column names.")
    for stored, declared in zip(parquet.fields, arrow.fields, strict=True):
        has_same_shape = len(stored.leaves) == len(declared.leaves) and (
            (stored.type.kind == "nested") == (declared.type.kind == "nested")
        )
        loses_nulls = stored.is_nullable and not declared.is_nullable
        if loses_nulls or not has_same_shape or not all(map(_is_stored_as, declared.leaves, stored.leaves)):
            raise contradiction(
                f"Its Parquet schema and its Arrow schema give column {fence(stored.name)} different types."
            )
    copies = {schema.metadata[b"pandas"] for schema in (parquet, arrow) if b"pandas" in schema.metadata}
    if len(copies) > 1:
        raise contradiction("It has two different versions of its metadata for pandas.")
    return StoredSchema(arrow.fields, {**parquet.metadata, **arrow.metadata})


def _is_stored_as(arrow: Leaf, parquet: Leaf) -> bool:
    """Whether a writer stores this leaf of Arrow as that one of Parquet."""
    names = iter(parquet.path)  # It also names the levels of lists.
    if not all(name in names for name in arrow.path):
        return False
    declared, stored = arrow.type, parquet.type
    if declared.kind == "duration":
        return stored == _INT64
    if declared.kind == stored.kind == "timestamp":  # Every library converts from the stored unit.
        return not stored.unit or bool(declared.zone) == bool(stored.zone)
    if declared.kind == stored.kind == "time":
        return stored.unit == ("ms" if declared.unit == "s" else declared.unit)
    return declared == stored
