"""One type for a column whose partitions are read separately, each in the natural type of its own rows."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from fractions import Fraction
from typing import Any, NamedTuple

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.types import UNITS, ColumnType
from zkp_nb.formats.cells.zones import zone_rules
from zkp_nb.table.mixed import MIXED
from zkp_nb.table.natural import cast


class ColumnSurvey(NamedTuple):
    """A column of one partition.

    Attributes:
        type: its natural type; None if it has no value.
        largest: the greatest magnitude of its numbers.
        refused: the proposed types that cannot hold it.
        stored: the integer type of its file, if that is narrower than 64 bits.
        has_negatives: whether any of its numbers is below zero.
    """

    type: ColumnType | None
    nullable: bool
    largest: Fraction = Fraction(0)
    refused: tuple[ColumnType, ...] = ()
    stored: ColumnType | None = None
    has_negatives: bool = False

    def to_json(self) -> list[Any]:
        """Its fields except `refused`, which depends on what was proposed."""
        own, stored = (type_ and type_.to_json() for type_ in (self.type, self.stored))
        return [own, stored, self.nullable, str(self.largest), self.has_negatives]

    @classmethod
    def from_json(cls, fields: Sequence[Any]) -> ColumnSurvey:
        """The inverse of `to_json`."""
        own, stored = (type_ and ColumnType.from_json(type_) for type_ in fields[:2])
        return cls(own, fields[2], Fraction(fields[3]), (), stored, fields[4])


def surveyed(
    column: Column, proposed: Iterable[ColumnType], stored: pa.DataType | None = None
) -> ColumnSurvey:
    """Surveys a column of one partition.

    Args:
        proposed: types to try; `common_type` may prefer only these.
        stored: the type in its file.
    """
    cells, least, largest, narrow = column.data[0], 0, Fraction(0), None
    has_values = len(cells) > 0 and (column.null is None or not column.null.all())
    if has_values and column.type.kind in ("int", "decimal") and not column.type.wide:
        least = int(cells.min())
        largest = Fraction(max(-least, int(cells.max())), 10 ** (column.type.scale or 0))
    if stored is not None and pa.types.is_integer(stored) and stored.bit_width < 64:
        narrow = ColumnType.integer(stored.bit_width, signed=pa.types.is_signed_integer(stored))
    refused = tuple(each for each in proposed if not _holds(each, column))
    type_ = column.type if has_values else None
    return ColumnSurvey(type_, column.nullable, largest, refused, narrow, least < 0)


def _holds(type_: ColumnType, column: Column) -> bool:
    with suppress(TableError):
        cast(column, type_)
        return True
    return False


def common_type(
    name: str, columns: Sequence[ColumnSurvey], preferred: Iterable[ColumnType] = ()
) -> ColumnType:
    """The first preferred type that holds a column of all partitions, or else the narrowest that does.

    Raises:
        TableError: there is none.
    """
    for type_ in preferred:
        if not any(type_ in each.refused for each in columns):
            return type_
    types = {each.type for each in columns if each.type}
    kinds, stored = {each.kind for each in types}, {each.stored for each in columns if each.type}
    if len(stored) == 1 and (narrow := stored.pop()):
        return narrow
    if len(types) <= 1:
        return types.pop() if types else ColumnType.integer()
    if MIXED in types:
        return MIXED
    if kinds == {"int"} and not any(each.has_negatives for each in columns):
        return ColumnType.integer(64, signed=False)
    if kinds <= {"int", "decimal", "float64"}:
        if "float64" in kinds:
            return ColumnType("float64")
        scale = max(each.scale or 0 for each in types)
        if any(each.wide for each in types) or max(each.largest for each in columns) * 10**scale >= 2**63:
            return ColumnType.decimal(scale, 128)
        return ColumnType.decimal(scale)
    if len({(type_.kind, zone_rules(type_.zone)) for type_ in types}) == 1:
        zone = next(column.type.zone for column in columns if column.type)
        return replace(max(types, key=lambda type_: UNITS[type_.unit or "s"]), zone=zone)
    raise TableError(
        f"Column {name!r} is {' in some rows and '.join(sorted({it.describe() for it in types})[:2])} in others.",
        todo="Convert it to one type in all files or partitions. The command line can also declare one with --type.",
    )
