"""Rows that a split or a sample takes by their positions, so that it takes the same rows of every table."""

from __future__ import annotations

from dataclasses import dataclass, replace
from numbers import Integral
from typing import Any

import numpy as np
import pandas as pd

from zkp_nb.formats.plan.expressions import Column, Expr, Unsupported, all_of, call
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.formats.plan.shuffles import Shuffle, check_limits
from zkp_nb.frontends.relations.rows import Rows, ascending
from zkp_nb.frontends.symbolic import CONTEXT, SPLIT_OF, Symbolic, literal, refusal


@dataclass(frozen=True)
class Draw(Symbolic):
    """The rows with a place from `start` to before `stop`. It stands for the index arrays that splitters yield.

    Attributes:
        total: the number of rows that it is drawn from.
        shuffle: gives the places, or is a table that lists them; None if they are the positions.
        is_sorted: the rows are ordered by their places. Otherwise they keep their order.
        is_rest: it has all other rows instead.
    """

    total: int
    shuffle: Shuffle | Rows | None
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
        # Without a shuffle, the verifier tells a split from `head` and `tail` by its two bounds.
        has_both = self.shuffle is None
        lower = [call(">=", place, literal(self.start))] if self.start or has_both else []
        upper = [call("<", place, literal(self.stop))] if self.stop < self.total or has_both else []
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
        if isinstance(self.shuffle, Rows):
            return call(
                "-",
                self.shuffle.lookup(Column(name="place"), self.shuffle.key, [rows.position()]),
                literal(1),
            )
        CONTEXT.get().places.add(literal(self.shuffle.draw))
        return self.shuffle.applied(rows.position())


def _counted(*tables: Any) -> Rows:
    """The rows of one of some equally long stand-ins. Their number must be public, as that of a committed table is."""
    states = [vars(table) for table in tables if isinstance(table, Symbolic)]
    if any(state.get("group_scope") for state in states):
        raise Unsupported("Rows that are drawn from each group cannot be proven.")
    for state in states:
        if isinstance(rows := state.get("rows"), Rows) and rows.count is not None:
            return rows
    raise refusal(tables[0], "The table that the rows are drawn from must be committed first.")


def count_of(*tables: Any) -> int:
    """The number of rows of equally long stand-ins."""
    return _counted(*tables).count or 0


def chosen(train: Any, test: Any, *tables: Any) -> tuple[Draw, Draw]:
    """The draws of two arrays of positions that nothing determines. A hidden table lists a place for each row."""
    rows, total, taken = _counted(*tables), count_of(*tables), np.concatenate([test, train])
    if len(np.intersect1d(taken, np.arange(total))) < len(taken):
        raise Unsupported("The rows of the split are not known.")
    places = pd.DataFrame({"place": np.argsort(np.append(taken, np.setdiff1d(np.arange(total), taken))) + 1})
    places.attrs[SPLIT_OF] = table = tables_of(rows.result(()).plan)[0]
    listed = Rows.scan(CONTEXT.get().add_source(places, f"{table[:150]}: split"))
    return Draw(total, listed, len(test), len(taken)), Draw(total, listed, 0, len(test))


def seeded(total: int, seed: Any, draw: int = 0) -> Shuffle:
    """The shuffle that a `random_state` gives."""
    if not isinstance(seed, Integral):
        raise Unsupported("Which rows are drawn can be proven only if `random_state` is an integer.")
    shuffle = Shuffle(total, int(seed), draw)
    check_limits(shuffle)
    return shuffle
