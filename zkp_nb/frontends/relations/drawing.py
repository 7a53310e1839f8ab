"""Rows that a split or a sample takes by their positions, so that it takes the same rows of every table."""

from __future__ import annotations

from dataclasses import dataclass, replace
from numbers import Integral
from typing import Any

from zkp_nb.formats.plan.expressions import Expr, Unsupported, all_of, call
from zkp_nb.formats.plan.shuffles import Shuffle, check_limits
from zkp_nb.frontends.relations.rows import Rows, ascending
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic, literal, refusal


@dataclass(frozen=True)
class Draw(Symbolic):
    """The rows with a place from `start` to before `stop`. It stands for the index arrays that splitters yield.

    Attributes:
        total: the number of rows that it is drawn from.
        shuffle: gives the places; None if they are the positions.
        is_sorted: the rows are ordered by their places. Otherwise they keep their order.
        is_rest: it has all other rows instead.
    """

    total: int
    shuffle: Shuffle | None
    start: int
    stop: int
    is_sorted: bool = True
    is_rest: bool = False

    def __len__(self) -> int:
        return self.total - (self.stop - self.start) if self.is_rest else self.stop - self.start

    def condition(self, rows: Rows) -> Expr:
        """Whether a row is drawn."""
        CONTEXT.get().places.update(map(literal, (self.total, self.start, self.stop)))
        place = self._place(rows)
        lower = [call(">=", place, literal(self.start))] if self.start else []
        upper = [call("<", place, literal(self.stop))] if self.stop < self.total else []
        within = all_of([*lower, *upper])
        return call("not", within) if self.is_rest else within

    def of(self, rows: Rows) -> Rows:
        """The drawn rows."""
        drawn = rows.filter(self.condition(rows))
        if self.shuffle and self.is_sorted:
            return replace(drawn, order=ascending([self._place(rows)]), firm=None)
        return drawn

    def _place(self, rows: Rows) -> Expr:
        if self.shuffle is None:
            return rows.position()
        CONTEXT.get().places.add(literal(self.shuffle.draw))
        return self.shuffle.applied(rows.position())


def count_of(*tables: Any) -> int:
    """The number of rows of stand-ins that are equally long. It must be public, as that of a committed table is."""
    if any(vars(table).get("group_scope") for table in tables if isinstance(table, Symbolic)):
        raise Unsupported("Rows that are drawn from each group cannot be proven.")
    rows = [vars(table).get("rows") for table in tables if isinstance(table, Symbolic)]
    counts = (each.count for each in rows if isinstance(each, Rows) and each.count is not None)
    if (count := next(counts, None)) is None:
        raise refusal(tables[0], "The table that the rows are drawn from must be committed first.")
    return count


def seeded(total: int, seed: Any, draw: int = 0) -> Shuffle:
    """The shuffle that a `random_state` gives."""
    if not isinstance(seed, Integral):
        raise Unsupported("Which rows are drawn can be proven only if `random_state` is an integer.")
    shuffle = Shuffle(total, int(seed), draw)
    check_limits(shuffle)
    return shuffle
