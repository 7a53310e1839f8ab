"""The constants of a statement, and what each is used for. `fields` says which fields hold them."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cache
from typing import Any, Final

from pydantic import BaseModel

from zkp_nb.circuits.statement import Statement
from zkp_nb.verification.disclosure.fields import CONSTANTS, Role, field_key, role_of


@dataclass(frozen=True)
class Use:
    """One constant in a statement.

    Attributes:
        value: as the statement's document writes it.
        columns: the input columns that it is compared or combined with; empty if there are none.
        key: the field that holds it, as `Class.field`.
        holder: the model that has this field.
    """

    value: Any
    role: Role
    columns: tuple[str, ...]
    key: str = field(default="", compare=False)
    holder: Any = field(default=None, compare=False, repr=False)


_NEUTRAL: Final = {
    "Literal.value": "",
    "Measure.fraction": "",
    "Measure.frame": 0,
    "Measure.offset": 0,
    "Quotient.multiply": 1,
    "Scaled.add": 0,
    "Scaled.divide": 1,
    "Scaled.multiply": 1,
    "Sort.offset": 0,
}
"""Defaults that change nothing, and that sentences leave out."""


def constants_of(statement: Statement) -> list[Use]:
    """The constants among the parameters of a statement, without repeats. Its results are not among them."""
    uses = (use for part in statement.parts for use in constant_uses(part.claimed, seen=set()))
    return [*{(repr(use.value), use.role, use.columns): use for use in uses}.values()]


def constant_uses(
    model: BaseModel, columns: tuple[str, ...] = (), seen: set[object] | None = None
) -> Iterator[Use]:
    """Each use of a constant in a statement, a plan, or a part of either. With `seen`, a shared part counts once."""
    if seen is not None:
        if (id(model), columns) in seen:
            return
        seen.add((id(model), columns))
    columns = _related_columns(model) or columns
    for name in type(model).model_fields:
        key, role = field_key(type(model), name), role_of(type(model), name)
        if role is None or role is Role.PART:
            role = Role.LABEL
        elif role not in CONSTANTS:
            continue
        if key == "Compare.value" and getattr(model, "op", "") not in ("==", "!="):
            role = Role.NUMBER
        content = getattr(model, name)
        for value in content if isinstance(content, tuple) else (content,):
            if isinstance(value, BaseModel):
                yield from constant_uses(value, columns, seen)
            elif value is not None and value != _NEUTRAL.get(key):
                yield Use(value, role, columns, key, model)


def _related_columns(model: BaseModel) -> tuple[str, ...]:
    """The input columns that the constants of a part of a statement belong to."""
    names = _attributes_of(type(model))  # A model is slow to say that it lacks one.
    for name in ("across", "column"):
        if name in names and isinstance(column := getattr(model, name), str):
            return (column,)
    sides = (getattr(model, name) for name in ("left", "right", "formula") if name in names)
    return tuple(dict.fromkeys(name for side in sides for name in _column_references(side)))


@cache
def _attributes_of(kind: type[BaseModel]) -> frozenset[str]:
    return frozenset([*kind.model_fields, *dir(kind)])


def _column_references(formula: object) -> Iterator[str]:
    if getattr(formula, "op", None) == "join":
        return  # Its sides are plans, which may be shared, and not formulas.
    if getattr(formula, "op", None) == "column":
        yield getattr(formula, "name", "")
    for name in ("left", "right", "of"):
        if isinstance(inner := getattr(formula, name, None), BaseModel):
            yield from _column_references(inner)


NOUNS: Final = {
    "Aggregate.share": "quantile",
    "Measure.fraction": "quantile",
    "Measure.frame": "window frame",
    "Measure.offset": "shift",
    "PlaceLag.periods": "shift",
    "RunningSum.window": "window",
    "Shift.periods": "shift",
    "Slice.end": "limit",
    "Slice.start": "offset",
    "Sort.limit": "limit",
    "Sort.offset": "offset",
}
"""What each field with the role `ARGUMENT` is called in reports."""
