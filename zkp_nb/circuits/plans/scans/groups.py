"""Groups of many rows whose keys and totals lie in a small space."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache, cached_property, partial
from math import prod
from typing import Final

from zkp_nb.circuits.plans.constraints import IsZero
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import Groups, Key, key_ranks
from zkp_nb.circuits.plans.leaks import Leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ZERO, Term
from zkp_nb.circuits.plans.values import Value, key_of
from zkp_nb.errors import StatementFalse
from zkp_nb.util.arrays import np

BOUNDS: Final = (16, 256, 4096, 65_536)
"""The sizes of a space for hidden groups. They are far apart, since the choice is public."""


def hidden_groups(rows: Rows, keys: Sequence[Value]) -> Groups:
    """The groups by at least one key, in the smallest space that the prover may disclose."""
    circuit, key = rows.circuit, key_of(keys, nulls=True)

    def make() -> Groups:
        numbers = cache(lambda: key_ranks((rows, key))[0])
        bound = _choose_bound(rows, key, lambda: int(numbers().max()) + 1)
        return SmallGroups(rows, key, bound, numbers) if bound else Groups.of(rows, key)

    return circuit.once((hidden_groups, rows.count, rows.live, key), make)


def _choose_bound(rows: Rows, key: Key, count: Callable[[], int]) -> int | None:
    """One of `BOUNDS`, or None to hide the groups among all the rows."""
    circuit, bounds = rows.circuit, [bound for bound in BOUNDS if bound < rows.count]

    def first_with_room(groups: int) -> int:
        return sum(bound < groups for bound in bounds)

    public = first_with_room(prod(part.high - part.low + 1 for part in key.order))

    def pick() -> int:
        circuit.check_whole()
        return public if circuit.hides_magnitudes or circuit.hides_groups else first_with_room(count())

    def reveals(chosen: int) -> Leak | None:
        if chosen == public and (circuit.hides_magnitudes or not chosen):
            return None
        low, high = bounds[chosen - 1] + 1 if chosen else None, [*bounds, None][chosen]
        return Leak(
            "the number of groups by {subject} and any further keys is {range}", low, high, key.order[0]
        )

    return [*bounds, None][circuit.choose(len(bounds) + 1, pick, reveals)]


def cells_at(rows: Rows, term: Term, places: Places) -> Integers:
    """A term on a few rows, and 0 where a place is negative; for the prover."""
    return np.where(places < 0, 0, rows.space.values_at(term, places))


def one_row_of_each(numbers: Places, count: int) -> Places:
    """The first row with each number below `count`, or -1. Negative numbers are skipped."""
    places = np.full(max(count, int(numbers.max()) + 1) + 1, -1)
    places[numbers[::-1]] = np.arange(len(numbers))[::-1]
    return places[:count]


class SmallGroups(Groups):
    """Groups in a space of `count` rows.

    Args:
        numbers: the place of each row's group in that space, or -1; for the prover.
        is_full: every row of the space is a group. Otherwise a witness bit marks them.
        is_distinct: the caller proves that no two groups have the same key.
    """

    def __init__(
        self, rows: Rows, key: Key, count: int, numbers: Callable[[], Places], *, is_full: bool = False,
        is_distinct: bool = False,
    ) -> None:  # fmt: skip
        self._numbers, self._space = numbers, rows.circuit.space(count)
        self._is_full, self._is_distinct = is_full, is_distinct
        super().__init__(rows, key, count=count)

    def _place_heads(self, key: Key) -> None:
        def cells(term: Term) -> Integers:
            return cells_at(self.rows, term, self._first_rows())

        space = self._space
        self.heads = Rows(space) if self._is_full else Rows(space, space.bit(lambda: self._first_rows() >= 0))
        for part in dict.fromkeys(key.parts):
            is_constant = part.constant is not None
            self._copies[part] = (
                part if is_constant else space.wire(part.low, part.high, partial(cells, part))
            )

    def _require_distinct(self, key: Key, probes: Sequence[tuple[Rows, Key]]) -> None:
        if self._is_distinct:
            self.heads.note_key(key.parts)
        else:
            super()._require_distinct(key, probes)

    def _require_members(self) -> None:
        if self._is_distinct:  # Without the range checks of a chain to share columns with, this takes fewer.
            self.rows.circuit.add(IsZero(self.heads.count, self.heads.live, self.size, ZERO))
        else:
            super()._require_members()

    @cached_property
    def _first_rows_and_group_ids(self) -> tuple[Places, Places]:
        numbers, room = self._numbers(), self._space.rows
        count = int(numbers.max()) + 1
        if self.rows.circuit.proving and self._is_full and count != room:
            raise StatementFalse(f"The plan gives {count:,} rows, and the table has {room:,}.")
        return one_row_of_each(numbers, room), numbers

    def _first_rows(self) -> Places:
        return self._first_rows_and_group_ids[0]
