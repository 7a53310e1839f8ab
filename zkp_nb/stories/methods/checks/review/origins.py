"""What is known of where the cells of a column come from, and how a formula combines that."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import IntEnum
from typing import Final

import numpy as np

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.stories.methods.checks.review.row_sets import EMPTY, RowSets


class Role(IntEnum):
    """What a cell says about its rows, from the least revealing to the most."""

    LABEL = 0
    """A value that they share."""
    STATISTIC = 1
    DOMINATED = 2
    """A sum or a mean that comes almost wholly from two people."""
    EXTREME = 3
    """Their value, which is the least or the greatest of a group."""
    OWN = 4
    """The value of a source row."""
    NAME_PART = 5
    NAME = 6


COUNT: Final = 0
"""The topic of a count."""

COLUMN_BITS: Final = 60
FROM_EXTREME: Final = 1 << COLUMN_BITS
"""A further bit of a topic: the value is calculated from a rare extreme, as the edge of a histogram's bin is."""

FROM_DATES: Final = FROM_EXTREME << 1
"""A further bit: the value comes from a column of dates, which may be text."""

FROM_LIFE_DATES: Final = FROM_EXTREME << 2
"""A further bit: the value comes from dates of birth or death, of which even the earliest identifies someone."""


@dataclass(frozen=True, eq=False)
class Origins:
    """Three arrays with an item for each row of a step. One with a single item applies to all rows.

    Attributes:
        sets: the source rows behind each cell, as numbered by `RowSets`.
        topics: a bit for each source column that a cell measures.
        partition: if the column numbers the rows within groups, the group of each row.
    """

    sets: Places
    roles: Places
    topics: Places
    partition: Places | None = None

    @classmethod
    def of(cls, sets: Places, role: Role, topic: int = COUNT) -> Origins:
        """Cells of one role and one topic."""
        return cls(sets, np.array([role]), np.array([topic]))

    def take(self, rows: Places) -> Origins:
        """Those of some rows. The row -1 has no origin."""
        roles, topics = (array if len(array) == 1 else array[rows] for array in (self.roles, self.topics))
        sets = self.sets if len(self.sets) == 1 else self.sets[rows]
        return Origins(np.where(rows < 0, EMPTY, sets), roles, topics)

    def spread(self, count: int) -> Origins:
        """The same with `count` items in each array."""
        sets, roles, topics = (
            np.broadcast_to(array, count) for array in (self.sets, self.roles, self.topics)
        )
        return Origins(sets, roles, topics)

    def where(self, mask: Mask, otherwise: Origins) -> Origins:
        """These where the mask is true, and the others elsewhere."""
        if mask.all():
            return self
        if not mask.any():
            return otherwise

        def select(own: Places, other: Places) -> Places:
            is_same = own is other or (len(own) == len(other) == 1 and own[0] == other[0])
            return own if is_same else np.where(mask, own, other)

        return Origins(
            select(self.sets, otherwise.sets),
            select(self.roles, otherwise.roles),
            select(self.topics, otherwise.topics),
        )

    def without_extremes(self) -> Origins:
        """The same for a value from which no extreme can be calculated back."""
        return (
            replace(self, topics=self.topics & ~FROM_EXTREME) if (self.topics & FROM_EXTREME).any() else self
        )

    def with_role(self, role: Role, mask: Mask) -> Origins:
        """The same, with another role where the mask is true."""
        return replace(self, roles=np.where(mask, role, self.roles))


CONSTANT: Final = Origins.of(np.array([EMPTY]), Role.LABEL)


def concatenate(parts: Sequence[Origins]) -> Origins:
    """The cells of several columns in sequence. Each must be `spread`."""
    return Origins(
        np.concatenate([part.sets for part in parts]),
        np.concatenate([part.roles for part in parts]),
        np.concatenate([part.topics for part in parts]),
    )


def narrowest(sets: RowSets, first: Origins, second: Origins) -> Origins:
    """The origins of a formula of two cells: those with fewer people, since the other cell may be known."""
    if first is CONSTANT or second is CONSTANT:
        return second if first is CONSTANT else first
    topics = first.topics | second.topics
    if first.sets is second.sets:
        return Origins(first.sets, np.maximum(first.roles, second.roles), topics)
    own = sets.count_people(first.sets)
    other = sets.count_people(second.sets)
    is_fewer = (own < other) | ((own == other) & (first.roles >= second.roles))
    chosen = first.where((other == 0) | ((own > 0) & is_fewer), second)
    return Origins(chosen.sets, chosen.roles, topics)


def add(sets: RowSets, first: Origins, second: Origins) -> Origins:
    """The origins of a sum of two cells. A total of statistics hides its small parts."""
    combined = narrowest(sets, first, second)
    if not (is_total := _are_statistics(first, second)).any():
        return combined
    own, other, united = (origins.spread(len(is_total)).sets.copy() for origins in (first, second, combined))
    united[is_total] = sets.unite_pairs(own[is_total], other[is_total])
    return Origins(
        united, np.where(is_total, np.minimum(first.roles, second.roles), combined.roles), combined.topics
    )


def subtract(sets: RowSets, first: Origins, second: Origins) -> Origins:
    """The origins of a difference. All rows minus most of them is a figure about the few others."""
    combined = narrowest(sets, first, second)
    if not (are_alike := _are_statistics(first, second) & (first.topics == second.topics)).any():
        return combined
    own, other = (origins.spread(len(are_alike)).sets[are_alike] for origins in (first, second))
    rests = np.full(len(are_alike), EMPTY)
    rests[are_alike] = sets.subtract_pairs(own, other)
    return narrowest(sets, combined, Origins.of(rests, Role.STATISTIC))


def is_statistic(origins: Origins) -> Mask:
    """Which cells combine the values of all their rows."""
    return np.asarray((origins.roles == Role.STATISTIC) | (origins.roles == Role.DOMINATED))


def _are_statistics(first: Origins, second: Origins) -> Mask:
    are_both = is_statistic(first) & is_statistic(second)
    return are_both & (first.sets != EMPTY) & (second.sets != EMPTY) if are_both.any() else are_both
