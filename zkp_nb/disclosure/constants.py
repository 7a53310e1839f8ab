"""The constants of a statement, and what each is used for.

Every field of a statement that can hold a value of any type is a constant. One that `_ROLES` does not name is
taken for a label, which has the strictest rule, so that a new kind of statement is covered without being listed.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any, Final, get_args

from pydantic import BaseModel

from zkp_nb.statements.statement import ROLES, Statement


class Role(Enum):
    """What a statement does with a constant."""

    LABEL = auto()
    """Cells are tested for equality with it."""
    NUMBER = auto()
    """It is a bound, or a term of a formula."""
    OUTPUT = auto()
    """It is written into the output."""
    PARAMETER = auto()
    """It is no value of a column: a seed, a window, a format, a round limit."""


@dataclass(frozen=True)
class Use:
    """One constant in a statement.

    Attributes:
        value: as the statement's document writes it.
        columns: the input columns that it is compared or combined with; empty if there are none.
    """

    value: Any
    role: Role
    columns: tuple[str, ...]


_ROLES: Final = {
    Role.NUMBER: """AsofJoin.tolerance Between.high Between.low Clipped.high Clipped.low Constant.value Cut.edges
        Histogram.edges Literal.value Moment.value Quotient.multiply Scaled.add Scaled.divide Scaled.multiply""",
    Role.OUTPUT: "Cut.labels Filled.value Labelled.labels Melted.label Replacement.new",
    Role.LABEL: "Parsed.missing",
    Role.PARAMETER: """Parsed.formats Parsed.high Parsed.low PlaceLag.periods RunningSum.window Sample.seed
        Shift.periods Slice.end Slice.start Stratified.tolerance""",
}

_ROLE_OF: Final = {field: role for role, fields in _ROLES.items() for field in fields.split()}

_NEUTRAL: Final = {
    "Literal.value": "",
    "Quotient.multiply": 1,
    "Scaled.add": 0,
    "Scaled.divide": 1,
    "Scaled.multiply": 1,
}
"""Defaults that change nothing, and that sentences leave out."""


def constants_of(statement: Statement) -> list[Use]:
    """The constants among the parameters of a statement, without repeats. Its results are not among them."""
    uses = (use for part in statement.parts for use in _walk(part, (), {*ROLES, *part.result_fields}))
    return [*{(repr(use.value), use.role, use.columns): use for use in uses}.values()]


def _walk(model: BaseModel, columns: tuple[str, ...], skipped: set[str]) -> Iterator[Use]:
    columns = _columns(model) or columns
    for name, field in type(model).model_fields.items():
        if name in skipped:
            continue
        key = f"{type(model).__name__}.{name}"
        role = _ROLE_OF.get(key, Role.LABEL if _holds_any(field.annotation) else None)
        if key == "Compare.value" and getattr(model, "op", "") not in ("==", "!="):
            role = Role.NUMBER
        held = getattr(model, name)
        for each in held if isinstance(held, tuple) else (held,):
            if isinstance(each, BaseModel):
                yield from _walk(each, columns, set())
            elif role is not None and each is not None and each != _NEUTRAL.get(key):
                yield Use(each, role, columns)


def _holds_any(annotation: object) -> bool:
    return annotation is Any or any(map(_holds_any, get_args(annotation)))


def _columns(model: BaseModel) -> tuple[str, ...]:
    """The input columns that the constants of a part of a statement belong to."""
    for name in ("across", "column"):
        if isinstance(column := getattr(model, name, None), str):
            return (column,)
    sides = (getattr(model, name, None) for name in ("left", "right", "formula"))
    return tuple(dict.fromkeys(name for side in sides for name in _references(side)))


def _references(formula: object) -> Iterator[str]:
    if getattr(formula, "op", None) == "column":
        yield getattr(formula, "name", "")
    for name in ("left", "right", "of"):
        if isinstance(inner := getattr(formula, name, None), BaseModel):
            yield from _references(inner)
