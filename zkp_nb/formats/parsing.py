"""Bounds on the cost of refusing a damaged document."""

from __future__ import annotations

from functools import partial
from typing import Any, Final, Self

from pydantic import BaseModel, GetCoreSchemaHandler, ValidationError, ValidationInfo
from pydantic_core import CoreSchema, PydanticCustomError, core_schema

MAX_WEIGHT: Final = 3_000_000
_WEIGHTS: Final = {b"{": 5, b"[": 5, b":": 2, b",": 1}  # In proportion to the memory of the parsed value.
_CHUNK_BYTES: Final = 2**16
_SCALARS: Final = ("str", "int", "float", "bool", "literal")


def check_weight(data: bytes) -> bytes:
    """Returns the JSON, or raises `ValidationError` if it has too many values: `[]` takes 300 bytes once parsed."""
    if len(data) * max(_WEIGHTS.values()) <= MAX_WEIGHT:
        return data
    total, quotes, escape = 0, 0, b""
    for start in range(0, len(data), _CHUNK_BYTES):
        chunk = (escape + data[start : start + _CHUNK_BYTES]).replace(b"\\\\", b"").replace(b'\\"', b"")
        pieces = chunk.split(b'"')
        outside_strings = b"".join(pieces[quotes % 2 :: 2])
        total += sum(weight * outside_strings.count(mark) for mark, weight in _WEIGHTS.items())
        quotes, escape = quotes + len(pieces) - 1, b"\\" * chunk.endswith(b"\\")
        if max(total, quotes // 2) > MAX_WEIGHT:
            error = PydanticCustomError("too_many_values", "It has too many values")
            raise ValidationError.from_exception_data("JSON", [{"type": error, "input": None}])
    return data


class FailFastModel(BaseModel):
    """Base of all models that parse input. It stops at the first error, where pydantic would collect them all.

    Fields receive JSON as Python values, so a strict field of a type that JSON lacks needs a validator.
    """

    model_config = {"defer_build": True}

    @classmethod
    def model_validate_json(cls, json_data: str | bytes | bytearray, **options: Any) -> Self:
        """Parses JSON that passes `check_weight`."""
        check_weight(json_data.encode(errors="replace") if isinstance(json_data, str) else bytes(json_data))
        return super().model_validate_json(json_data, **options)

    @classmethod
    def __get_pydantic_core_schema__(
        cls, source: type[BaseModel], handler: GetCoreSchemaHandler
    ) -> CoreSchema:
        schema = handler(source)
        parent: Any = handler.resolve_ref_schema(schema)
        while parent["schema"]["type"] != "model-fields":
            parent = parent["schema"]
        if "fails_fast" not in parent.get("metadata", ()):  # A model that is built returns its own schema.
            fields = parent["schema"]["fields"]
            for position, field in enumerate(fields.values()):
                holder = field["schema"] if field["schema"]["type"] == "default" else field
                holder["schema"] = inner = _stop_at_first_item(holder["schema"])
                if position and inner["type"] not in _SCALARS:
                    skip = partial(_skip_after_error, position)
                    holder["schema"] = core_schema.with_info_before_validator_function(skip, inner)
            keys = {field.get("validation_alias", name) for name, field in fields.items()}
            parent["schema"] = core_schema.no_info_before_validator_function(
                partial(_keep_one_unknown_key, keys), parent["schema"], metadata={"fails_fast": True}
            )
        return schema


def _stop_at_first_item(schema: Any) -> Any:
    if isinstance(schema, list | tuple):
        return type(schema)(map(_stop_at_first_item, schema))
    if not isinstance(schema, dict) or "ref" in schema:  # Another model takes care of itself.
        return schema
    nested = (key for key in schema if key.endswith(("schema", "choices", "steps")) and schema[key])
    if schema["type"] != "tagged-union":
        schema = schema | {key: _stop_at_first_item(schema[key]) for key in nested}
    if schema["type"] in ("list", "tuple", "set", "frozenset", "dict"):
        schema["fail_fast"] = True
    if schema["type"] == "tuple":
        return core_schema.with_info_before_validator_function(_array_as_tuple, schema)
    return schema


def _array_as_tuple(value: object, info: ValidationInfo) -> object:
    return tuple(value) if type(value) is list and info.mode == "json" else value


def _skip_after_error(position: int, value: object, info: ValidationInfo) -> object:
    if len(info.data) < position:  # Otherwise a tree would collect the errors of all its branches.
        raise ValueError("an earlier field is invalid")
    return value


def _keep_one_unknown_key(keys: set[str], value: object) -> object:
    if not isinstance(value, dict) or len(value) <= len(keys):
        return value
    unknown = next(key for key in value if key not in keys)
    return {key: value[key] for key in (*keys, unknown) if key in value}
