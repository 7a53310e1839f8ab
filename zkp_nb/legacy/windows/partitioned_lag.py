"""Shifts by several rows within groups: `groupby(...).shift(7)`.

A column of the table numbers the rows of each key, as proven by an earlier step. So the source row is looked
up by key and number, however many rows lie between.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Annotated, ClassVar, Final

from pydantic import Field

from zkp_nb.circuits.expressions.columns import Name, get_columns
from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds
from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.gadgets.matching import not_null_bit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.sources import Source, SourceColumn, common_unit_factors
from zkp_nb.circuits.statement import KeysOf, Records, register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import listed, name_of, quoted
from zkp_nb.errors import StatementError
from zkp_nb.legacy.columns.one_column import OneColumn
from zkp_nb.legacy.witness import no_witness

_ODD: Final = 0x9E3779B97F4A7C15


@register
class PlaceLag(OneColumn):
    """A column's value in the row of the same key that is some positions earlier; null if there is no such row.

    Attributes:
        by: key columns.
        place: a column that counts the rows of each key from 0 on.
        periods: how many places.
    """

    kind: ClassVar[str] = "place-lag"
    row_order = RowOrder.KEPT

    by: Annotated[tuple[Name, ...], Field(min_length=1, max_length=3)]
    place: Name
    periods: Annotated[int, Field(gt=0, lt=2**31)]

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        return {self.into: tables[self.inputs[0]][self.column]}

    def rule(self, names: Mapping[str, str]) -> str:
        place = quoted(self.place)
        return (
            f"{quoted(self.column)} of a row of the same {listed(map(quoted, self.by))} whose {place} is "
            f"{self.periods:,} less; null where {place} is below {self.periods:,}, or a key is null"
        )

    def freedoms(self, records: Records, names: Mapping[str, str]) -> Iterator[Freedom]:
        table, key = self.tie_key()
        yield Freedom(
            Cause.TIES,
            f"Rows of {name_of(names, table)} are not proven to be unique in {listed(map(quoted, key))}: "
            f"the prover could pick {quoted(self.into)} among tied rows.",
        )

    def tie_key(self) -> tuple[str, Collection[str]]:
        """The circuit does not check that `place` numbers the rows of a key."""
        return self.inputs[0], (*self.by, self.place)

    def unique_keys(self, known: KeysOf) -> Iterable[Collection[str]]:
        return [key for key in known(self.inputs[0]) if self.into not in key]

    def sides(self, source: Source, output: Source) -> tuple[SourceColumn, SourceColumn]:
        theirs, ours = source.column(self.column), output.column(self.into)
        common_unit_factors([ours, theirs])
        if not ours.nullable:
            raise StatementError(
                f"Column {ours.name!r} is not nullable, but rows with no row to shift from must be null."
            )
        if self.into in (*self.by, self.place):
            raise StatementError("The output column cannot be a group key or the position column.")
        return theirs, ours

    def _keys(self, output: Source) -> list[SourceColumn]:
        """Key columns, and last the places."""
        columns = get_columns(output, [*self.by, self.place])
        if columns[-1].type.kind != "int":
            raise StatementError(f"The position column {self.place!r} is not an integer column.")
        return columns

    def follow(self, builder: Builder, theirs: SourceColumn, ours: SourceColumn) -> None:
        output = ours.source
        keys = self._keys(output)
        place = builder.column(keys[-1])
        far = builder.bit(output, "far", no_witness)
        there = builder.both(not_null_bit(builder, keys), far)
        # Numbers of rows, which are fewer than the table has.
        width = max(output.extent.rows, self.periods).bit_length()
        beyond = place - self.periods
        builder.nonnegative(output, far * beyond + builder.negate(far) * (-1 - beyond), width)

        family = builder.family()
        value, taken = builder.fingerprints([[ours], [theirs]], family.alpha)
        null = builder.powers(family.alpha, len(ours.parts) + 1)[-1]
        builder.require(output, builder.negate(there) * (value - null))
        free = builder.powers(family.alpha, max(len(ours.parts), 2) + 2)[-1]
        row = builder.fingerprint(keys, family.alpha)
        (power,) = builder.powers_after(keys[:-1], family.alpha, 1)
        family.left(output, value + free * (row - power * self.periods), there)
        family.look_up_in(output, taken + free * row, "taken", no_witness)
