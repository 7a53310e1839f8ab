"""How many rows each step of a method has, from the records of its sources and from its proven counts."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from functools import cache

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.idioms import (
    Presence,
    has_unique_partners,
    only_adds_columns,
    rows_with_partners,
)
from zkp_nb.formats.methods.explanation.paths import data_part, inputs_of, is_detailed
from zkp_nb.formats.methods.row_counts import Bounds
from zkp_nb.formats.records import DatasetRecord


class StepSizes:
    """The sizes of steps. Its methods must run under a limit on work, and raise `NoWording` beyond it.

    Attributes:
        proven: the bounds of the steps that are counted.
        presence: knows the columns that are committed without nulls.
    """

    def __init__(self, records: Mapping[str, DatasetRecord], proven: Mapping[t.Rows, Bounds]) -> None:
        self._records = records
        self.proven = proven
        complete = {
            (name, column.name)
            for name, record in records.items()
            for column in record.columns
            if not column.nullable
        }
        self.presence = Presence(lambda source, column: (source, column) in complete)
        # A plan uses one step in many places.
        self.sources_of = cache(self._sources_of)
        self.may_repeat = cache(self._may_repeat)

    def bounds(self, rows: t.Rows) -> Bounds | None:
        """The number of rows at a step, or None if it is not counted."""
        if isinstance(rows, t.Source):
            record = self._records.get(rows.name)
            return Bounds(0 if record.is_padded else record.n_rows, record.n_rows) if record else None
        if rows not in self.proven and self._keeps_all_rows(rows):
            return self.bounds(inputs_of(rows)[0])
        return self.proven.get(rows)

    def counts_for(self, rows: t.Rows) -> Iterator[t.Rows]:
        """Yields what must be counted for a reader to know what a step does to the rows."""
        if isinstance(rows, t.Source) or self._keeps_all_rows(rows):
            return
        if is_detailed(rows):
            # A product that a later filter narrows is never built whole.
            if not (isinstance(rows, t.Joined) and rows.test is t.TRUE):
                yield from filter(None, [self.matched(rows), rows])
        elif may_drop_groups(rows) and (parent := self.counted_input(rows)):
            yield from (parent, rows)
        elif isinstance(rows, t.Groups) and not is_detailed(rows.members):
            yield from filter(None, [self.counted_input(rows)])

    def counted_input(self, rows: t.Rows) -> t.Rows | None:
        """The nearest step before this one whose size does not follow from its own input."""
        parent = self.main_input(rows)
        while parent is not None and self._keeps_all_rows(parent):
            parent = self.main_input(parent)
        return parent

    def matched(self, rows: t.Rows) -> t.Rows | None:
        """The rows that find a partner in a join which could both drop and repeat rows, and so hide a loss."""
        if not isinstance(rows, t.Joined) or rows.how != "inner" or not is_detailed(rows):
            return None
        side = self._main_side(rows)
        return None if has_unique_partners(rows, side) else rows_with_partners(rows, side)

    def drops_nothing(self, rows: t.Rows) -> bool:
        """Whether a step is known to have as many rows as its input."""
        parent = self.main_input(rows)
        bounds = self.bounds(rows)
        is_same = bool(parent and bounds and bounds.is_exact and bounds == self.bounds(parent))
        return is_same or self._keeps_all_rows(rows)

    def main_input(self, rows: t.Rows) -> t.Rows | None:
        """The input whose rows a step continues."""
        if isinstance(rows, t.Joined):
            return rows.parent.sides[self._main_side(rows)]
        inputs = inputs_of(rows)
        part = data_part(rows) if isinstance(rows, t.Stack) else None
        return inputs[part or 0] if inputs else None

    def size_of(self, sources: Iterable[str]) -> int:
        """The rows of some sources together."""
        return sum(self._records[name].n_rows for name in sources if name in self._records)

    def _keeps_all_rows(self, rows: t.Rows) -> bool:
        t.charge(1)
        if isinstance(rows, t.Filtered):
            return self.presence.holds_for(rows)
        return isinstance(rows, t.Joined) and only_adds_columns(rows)

    def _main_side(self, join: t.Joined) -> int:
        """The side with the larger sources. The other one is a lookup table."""
        if only_adds_columns(join):
            return 0
        sides = join.parent.sides
        alike = [side for side in (0, 1) if is_detailed(sides[side]) == is_detailed(join)]
        return max(alike, key=lambda side: self.size_of(self.sources_of(sides[side])))

    def _sources_of(self, rows: t.Rows) -> frozenset[str]:
        """The sources whose rows a step continues."""
        t.charge(1 + len(rows.children))
        if isinstance(rows, t.Source):
            return frozenset([rows.name])
        parts = rows.parts if isinstance(rows, t.Stack) else filter(None, [self.main_input(rows)])
        return frozenset(name for part in parts for name in self.sources_of(part))

    def _may_repeat(self, rows: t.Rows) -> bool:
        """Whether the rows of a step may be more than some rows of its sources, each once."""
        t.charge(1 + len(rows.children))
        if isinstance(rows, t.Stack):
            names = [name for part in rows.parts for name in self.sources_of(part)]
            return len(set(names)) < len(names) or any(map(self.may_repeat, rows.parts))
        parent = self.main_input(rows)
        if parent is None:
            return not isinstance(rows, t.Source)
        return self.may_repeat(parent) or (isinstance(rows, t.Joined) and self._may_add_rows(rows))

    def _may_add_rows(self, join: t.Joined) -> bool:
        side = self._main_side(join)
        if join.how not in ("inner", ("left", "right")[side]):
            return True
        if has_unique_partners(join, side):
            return False
        once = self.matched(join) if join.how == "inner" else join.parent.sides[side]
        bounds = self.bounds(join)
        return bounds is None or once is None or bounds != self.bounds(once)


def may_drop_groups(rows: t.Rows) -> bool:
    """Whether it is a step after a grouping that keeps only some of the groups."""
    if is_detailed(rows) or not isinstance(rows, t.Subset) or isinstance(rows.table, t.Regression):
        return False
    return not isinstance(rows, t.Joined) or (rows.how == "inner" and rows.test is not t.TRUE)
