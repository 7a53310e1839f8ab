"""Which column types a statement relies on, and which it proves itself (specification, type safety).

The builder records this while it compiles, so no statement has to list its columns. Every committed column that
reaches an operand is relied on unless the statement declares that it only copies it. Forgetting that declaration
costs a range proof, never soundness.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from enum import Flag, auto
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.formats.cells.types import ColumnType

if TYPE_CHECKING:
    from zkp_nb.circuits.programs.sources import SourceColumn

INFINITY_BITS: Final = 0x7FF << 52
"""IEEE 754 bits of positive infinity; larger magnitudes are NaN."""

FLOAT_CODES: Final = ((2**63 - 1 - INFINITY_BITS, 2**63 - 2), (2**63, 2**63 + INFINITY_BITS))
"""The codes of negative and of non-negative floats. Between them lies -0.0 and outside them NaN, which no table has."""


class Property(Flag):
    """The properties that together make a column well typed."""

    NONE = 0
    BOOLEAN_NULLS = auto()
    ZERO_BEHIND_NULLS = auto()
    IN_RANGE = auto()


class ColumnUse(NamedTuple):
    """Properties of one column of a dataset."""

    dataset: str
    column: str
    properties: Property


def properties_of(type_: ColumnType, nullable: bool) -> Property:
    """All that a column of this type must satisfy. Any pair of cells can stand for a hash."""
    nulls = Property.BOOLEAN_NULLS | Property.ZERO_BEHIND_NULLS if nullable else Property.NONE
    return nulls if type_.is_hashed else nulls | Property.IN_RANGE


def holds_interval(type_: ColumnType, low: int, high: int) -> bool:
    """Whether every integer from `low` to `high` is a cell of the type."""
    intervals = FLOAT_CODES if type_.kind == "float64" else [type_.interval() or (1, 0)]
    return any(least <= low and high <= greatest for least, greatest in intervals)


class Properties:
    """A set of properties per column."""

    def __init__(self, uses: Iterable[ColumnUse] = ()) -> None:
        self._found: dict[tuple[str, str], Property] = {}
        for use in uses:
            self.add(*use)

    def add(self, dataset: str, column: str, properties: Property) -> None:
        if properties:
            known = self._found.setdefault((dataset, column), properties)
            if known is not properties:  # Joining flags is slow, and a circuit has thousands of columns.
                self._found[dataset, column] = known | properties

    def of(self, dataset: str, column: str) -> Property:
        return self._found.get((dataset, column), Property.NONE)

    def __iter__(self) -> Iterator[ColumnUse]:
        return (ColumnUse(*key, properties) for key, properties in self._found.items())

    def __bool__(self) -> bool:
        return bool(self._found)

    def __or__(self, other: Properties) -> Properties:
        return Properties([*self, *other])

    def __sub__(self, other: Properties) -> Properties:
        return Properties(ColumnUse(at, name, own & ~other.of(at, name)) for at, name, own in self)


class TypeUsage:
    """What the programs of one statement rely on and prove about the types of their tables."""

    def __init__(self) -> None:
        self.relied = Properties()
        self.proven = Properties()
        self._copies: dict[SourceColumn, dict[SourceColumn, None]] = {}

    def link(self, columns: Sequence[SourceColumn]) -> None:
        """Records that cells are copied between these columns.

        A copy between different types is a conversion, which could turn an ill-typed cell into a well-typed one. Then
        all columns on the way are relied on, also those that only reach each other through a witness table.
        """
        linked = self._copies.setdefault(columns[0], {columns[0]: None})
        new = [
            copy for column in columns if column not in linked for copy in self._copies.get(column, (column,))
        ]
        linked.update(dict.fromkeys(new))
        self._copies.update(dict.fromkeys(new, linked))
        if new and len({each.type for each in linked}) > 1:
            for member in linked:
                member.rely()
