"""The fact `unique` as an aggregate: the number of keys that occur twice is 0."""

from __future__ import annotations

from zkp_nb.circuits.expressions.columns import distinct
from zkp_nb.circuits.facts.keys import Unique
from zkp_nb.circuits.partitions.facts import TABLE
from zkp_nb.circuits.partitions.splitting import SIZE
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, all_of, call


class Repeats:
    """Has what `Outline` reads of an `Aggregated`."""

    def __init__(self, fact: Unique, source: Source) -> None:
        if getattr(fact, "decimals", ()):
            raise StatementError("A fact can round only the floats that it calculates with, and no keys.")
        columns = [Column(name=column.name) for column in distinct(source, fact.columns)]
        present = all_of(call("not", call("is_null", column)) for column in columns)
        groups = op.Aggregate(
            input=op.Filter(input=op.Scan(table=TABLE), predicate=present),
            keys=tuple(op.Named(name=f"key {at}", expr=column) for at, column in enumerate(columns, 1)),
            measures=(SIZE,),
        )
        is_repeated = call("!=", Column(name=SIZE.name), Literal(type="number", value="1"))
        self.plan = op.Aggregate(input=op.Filter(input=groups, predicate=is_repeated), measures=(SIZE,))
        self.types = [ColumnType.integer()]

    def listed(self) -> tuple[tuple[int, ...], ...]:
        """The one row of the totals."""
        return ((0, 0, 0),)

    def bounds(self) -> tuple[tuple[int, int], ...]:
        """There are none, since the totals are listed."""
        return ()
