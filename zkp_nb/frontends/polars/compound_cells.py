"""Lists and structs that come from splitting a string, and the methods that take them apart."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any, Final

from zkp_nb.formats.plan.expressions import Opaque, Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import strings
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.compound_cells import compound, parts_in
from zkp_nb.frontends.polars.namespaces import PARTS
from zkp_nb.util.reasons import Reason


def split(col: Col, by: str) -> Col:
    """`str.split`."""
    if not (isinstance(by, str) and by):
        raise Unsupported("A separator must be a constant that is not empty.")
    return compound([col, c.constant(by)], "split")


def fields_of(col: Col) -> dict[str, Col]:
    """The fields of a struct."""
    if not (parts := parts_in(col, "row")):
        raise Unsupported(
            col.expr.reason
            if isinstance(col.expr, Opaque)
            else "A struct is supported only if it is made by splitting a string."
        )
    return dict(zip(col.categories or (), parts, strict=True))


def _struct(parts: Sequence[Col], names: Sequence[str] | None = None) -> Col:
    names = [f"field_{number}" for number in range(len(parts))] if names is None else names
    return replace(compound(parts[: len(names)], "row"), categories=tuple(names[: len(parts)]))


def _part(col: Col, by: str, number: int, limit: int = -1) -> Col:
    return replace(strings.part(col, by, number, limit), masked=col.masked)


def _split_exact(col: Col, by: str, n: int) -> Col:
    return _struct([_part(col, by, number) for number in range(n + 1)])


def _splitn(col: Col, by: str, n: int) -> Col:
    return _struct([_part(col, by, number, n - 1) for number in range(n)] if n > 1 else [col])


def _to_struct(col: Col, by: str, fields: Any = None) -> Col:
    if not isinstance(fields, list | tuple):
        raise Unsupported(Reason("The data decide which fields this struct has.", "List its `fields`."))
    return _struct([_part(col, by, number) for number in range(len(fields))], fields)


def _on_list(function: Callable[..., Col]) -> Callable[..., Col]:
    def method(col: Col, *args: Any, **options: Any) -> Col:
        if not (parts := parts_in(col, "split")):
            raise Unsupported("A list is supported only if it is made by `str.split`.")
        return function(parts[0], c.value_of(parts[1]), *args, **options)

    return method


AFTER_SPLIT: Final[dict[str, Callable[..., Col]]] = {**PARTS, "to_struct": _to_struct}
"""Of `list`, with the string and the separator as their first arguments."""

STR: Final[dict[str, Callable[..., Col]]] = {"split_exact": _split_exact, "splitn": _splitn}
LIST: Final = {name: _on_list(function) for name, function in AFTER_SPLIT.items()}
STRUCT: Final[dict[str, Callable[..., Col]]] = {
    "rename_fields": lambda col, names: _struct([*fields_of(col).values()], names),
}
