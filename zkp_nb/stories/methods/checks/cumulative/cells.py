"""Decides whether an answer is covered, by the partitioning of Chin and Özsoyoğlu.

Two people share a *cell* if each test and key of the answer, and of everything that was published about them, treats
them alike. If all of those figures are counts, they tell at most one table: that of the cells' sizes.

The argument fails if a person has several rows, or if any publication has another kind of figure: the numbers of
people in each grade, with a story's mean pay, can give the director's.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

import numpy as np
import pandas as pd

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.stories.methods.checks.cumulative.footprint import Footprint
from zkp_nb.stories.methods.checks.cumulative.row_keys import Keys, Population, classes_of, mix
from zkp_nb.stories.methods.checks.cumulative.splits import FOREIGN, PARTNER, Columns, Split, Sum, Tests
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

_USUAL_SHARE: Final = 0.9
"""That everyone in a group passes a test tells little if this share of all rows do, as with `minutes < 999`."""


class Risks(NamedTuple):
    """The numbers of people whom the table of all cells puts at risk.

    Attributes:
        small: they are in cells of fewer than ten people.
        repeated: they have several rows.
        uncounted: another publication has figures about them that follow from no cells.
        uniform: their whole group has one value, or lies on one side of a test. Only this leaves the answer covered.
    """

    small: int = 0
    repeated: int = 0
    uncounted: int = 0
    uniform: int = 0

    @property
    def is_covered(self) -> bool:
        """Whether the cells cover the answer. It may still have findings."""
        return not (self.small or self.repeated or self.uncounted)


@dataclass
class _Tested:
    """The `Tests` of all splits on the same columns. The outcome is 0 in the rows that none of them reads.

    Attributes:
        is_varied: the row's source has several values in these columns.
        is_unusual: the row's outcome is not that of nearly all rows of its source.
    """

    outcomes: Keys
    values: Keys
    is_varied: Mask
    is_unusual: Mask


def cell_risks(new: Footprint, earlier: Iterable[Footprint]) -> Risks:
    """The risks of the cells that an answer makes with the earlier publications about the same rows."""
    population = Population([source.rows for source in new.sources.values()])
    places = dict(zip(new.sources, population.places, strict=True))
    placed = [(split, places[split.source]) for split in new.splits]
    if not placed:
        return Risks()
    uncounted = [np.zeros(0, np.int64)]
    for footprint in earlier:
        for name, source in footprint.sources.items():
            rows = population.place(source.rows)
            if not (rows >= 0).any():
                continue
            splits = [split for split in footprint.splits if split.source == name]
            if splits and not any(split.amounts() for split in splits):
                placed += [(split, rows) for split in splits]
            else:
                uncounted.append(population.people[rows])
    return _Cells(population.people, placed).risks(np.concatenate(uncounted))


class _Cells:
    """The rows of people that some splits read.

    Args:
        placed: each split, with the place in `people` of each row of its source.
    """

    def __init__(self, people: Places, placed: Sequence[tuple[Split, Places]]) -> None:
        self._random = np.random.default_rng(int.from_bytes(os.urandom(16)))
        is_kept = np.zeros(len(people), np.bool_)
        for _, rows in placed:
            is_kept[rows[rows >= 0]] = True
        is_kept &= people >= 0
        self._people = people[is_kept]
        self._readers = np.zeros(len(self._people), np.uint64)
        self._tested: dict[Columns, _Tested] = {}
        numbers = is_kept.cumsum() - 1
        for split, rows in placed:
            is_read = is_kept[rows]
            self._add(split, is_read, numbers[rows[is_read]])

    def risks(self, uncounted: Places) -> Risks:
        """Counts the people at risk, given those who are in figures without cells."""
        cells = self._groups(self._tested)
        is_small = np.bincount(cells)[cells] < FEW_ROWS
        is_uniform = self._no_rows()
        for columns in () if is_small.any() else self._tested:
            is_uniform |= self._uniform(columns)
        return Risks(
            small=self._count(is_small),
            repeated=int((np.bincount(self._people) > 1).sum()),
            uncounted=self._count(np.isin(self._people, uncounted)),
            uniform=self._count(is_uniform),
        )

    def _add(self, split: Split, is_read: Mask, rows: Places) -> None:
        count = len(self._people)
        self._readers[rows] += self._salt()
        of_sums = [(total.columns, _as_tests(total)) for total in split.sums.values() if total.columns]
        for columns, tests in (*split.tests.items(), *of_sums):
            if columns not in self._tested:
                blank = np.zeros(count, np.uint64)
                self._tested[columns] = _Tested(blank, blank.copy(), self._no_rows(), self._no_rows())
            tested = self._tested[columns]
            tested.outcomes[rows] += self._hashed(tests.outcomes[is_read])
            tested.values[rows] += self._hashed(tests.values[is_read])
            tested.is_varied[rows] |= len(pd.unique(tests.values)) > 1
            alike = np.bincount(tests.outcomes)[tests.outcomes[is_read]]
            tested.is_unusual[rows] |= alike < _USUAL_SHARE * len(is_read)

    def _uniform(self, secret: Columns) -> Mask:
        """The rows of the groups in which everyone has the same value, or the same unusual outcome.

        A group has the rows that the tests of all other columns treat alike. Exchanging the secret values within it
        changes no count. So the asker cannot tell whose value is which, unless all are equal.
        """
        tested = self._tested[secret]
        known = [columns for columns in self._tested if _are_independent(columns, secret)]
        groups = self._groups(known)
        is_uniform = tested.is_unusual & _is_constant(groups, tested.outcomes)
        return is_uniform | (tested.is_varied & _is_constant(groups, tested.values))

    def _groups(self, tested: Iterable[Columns]) -> Places:
        keys = self._readers.copy()
        for columns in tested:
            keys += self._tested[columns].outcomes
        return classes_of(keys)[0]

    def _count(self, rows: Mask) -> int:
        return len(pd.unique(self._people[rows]))

    def _no_rows(self) -> Mask:
        return np.zeros(len(self._people), np.bool_)

    def _hashed(self, codes: Places) -> Keys:
        return mix(codes.astype(np.uint64) + self._salt())

    def _salt(self) -> Keys:
        return self._random.integers(2**64, size=1, dtype=np.uint64)


def _as_tests(total: Sum) -> Tests:
    """A share counts the rows with 0, with 1 and without a value."""
    values = (total.amounts == 1).astype(np.int64)
    return Tests(np.where(np.isnan(total.amounts), 2, values), values)


def _are_independent(known: Columns, secret: Columns) -> bool:
    """Whether someone can know some columns without knowing others. A partner's value shows that there is a partner."""
    if any(name.endswith(PARTNER) for name in secret) and any(FOREIGN in name for name in known):
        return False
    return set(known).isdisjoint(secret)


def _is_constant(groups: Places, keys: Keys) -> Mask:
    """For each row, whether all rows of its group have one key."""
    examples = np.zeros(len(groups), np.uint64)
    examples[groups] = keys
    return np.asarray(np.bincount(groups, keys != examples[groups])[groups] == 0)
