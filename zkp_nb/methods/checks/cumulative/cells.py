"""Decides whether an answer is covered, by the partitioning of Chin and Özsoyoğlu.

Two rows share a *cell* if each test and key of the answer, and of all covered answers before it, treats them alike.
These answers only count rows, so together they tell at most one table of counts.

A row that the story's own filter keeps out of all of them is in no figure, but its absence can tell. So its cell
consists of all rows that are like it in the other columns.

The argument holds only for counts of people. It fails if a person has several rows, or if any publication has added up
an *amount*, a value that is not only 0 or 1: the numbers of people in each grade, with the story's mean pay, can give
the director's.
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
from zkp_nb.methods.checks.cumulative.footprint import Footprint
from zkp_nb.methods.checks.cumulative.row_keys import Keys, Population, classes_of, mix
from zkp_nb.methods.checks.cumulative.splits import FOREIGN, PARTNER, Columns, Split, Sum, Tests, is_indicator
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

_MAX_REJECTIONS: Final = 64
"""The most combinations of rejecting filters. Beyond it, rejected rows are split like any other, which is stricter."""

_USUAL_SHARE: Final = 0.9
"""That everyone in a group passes a test tells little if this share of all rows do, as with `minutes < 999`."""


class Risks(NamedTuple):
    """The numbers of people whom the table of all cells puts at risk.

    Attributes:
        small: they are in cells of fewer than ten people.
        repeated: they have several rows.
        summed: another publication has added up an amount of theirs.
        uniform: their whole group has one value, or lies on one side of a test. Only this leaves the answer covered.
    """

    small: int = 0
    repeated: int = 0
    summed: int = 0
    uniform: int = 0

    @property
    def is_covered(self) -> bool:
        """Whether the cells cover the answer. It may still have findings."""
        return not (self.small or self.repeated or self.summed)


@dataclass
class _Tested:
    """The `Tests` of all splits on the same columns. The outcome is 0 in the rows that none of them reads.

    Attributes:
        is_varied: the row's source has several values in these columns.
        is_unusual: the row's outcome is not that of nearly all rows of its source.
    """

    outcomes: Keys
    values: Keys
    rejections: Places
    is_varied: Mask
    is_unusual: Mask


def cell_risks(new: Footprint, explored: Sequence[Split], earlier: Iterable[Footprint]) -> Risks:
    """The risks of the cells that an answer makes with explored tables and earlier answers about the same rows."""
    population = Population([source.rows for source in new.sources.values()])
    places = dict(zip(new.sources, population.places, strict=True))
    placed = [(split, places[split.source]) for split in new.splits]
    if not placed:
        return Risks()
    summed = [np.zeros(0, np.int64)]
    for split in explored:
        placed.append((split, places[split.source]))
        amounts = (total.amounts for total in split.sums.values() if not is_indicator(total.amounts))
        summed += [places[split.source][~np.isnan(own)] for own in amounts]
    for footprint in earlier:
        split_sources = {split.source for split in footprint.splits}
        for name, has_amount in footprint.rows_with_amounts().items():
            if name not in split_sources and not has_amount.any():
                continue
            rows = population.place(footprint.sources[name].rows)
            if (rows >= 0).any():
                placed += [(split, rows) for split in footprint.splits if split.source == name]
                summed.append(rows[has_amount])
    return _Cells(population.people, placed).risks(population.people[np.concatenate(summed)])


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
        self._reader_counts = np.zeros(len(self._people), np.int64)
        self._tested: dict[Columns, _Tested] = {}
        numbers = is_kept.cumsum() - 1
        for split, rows in placed:
            is_read = is_kept[rows]
            self._add(split, is_read, numbers[rows[is_read]])
        self._is_rejected = {
            columns: tested.rejections == self._reader_counts for columns, tested in self._tested.items()
        }
        if len(self._rejections()[1]) > _MAX_REJECTIONS:
            self._is_rejected = dict.fromkeys(self._tested, self._no_rows())

    def risks(self, summed: Places) -> Risks:
        """Counts the people at risk, given those whose amounts are in published sums."""
        is_used = self._is_passing(self._tested)
        is_small = self._no_rows()
        is_uniform = self._no_rows()
        rejections, examples = self._rejections()
        for number, example in enumerate(examples):
            passed = [columns for columns in self._tested if not self._is_rejected[columns][example]]
            cells = self._groups(passed)
            is_member = _has_any(cells, rejections == number)
            is_small |= is_member & (self._sizes(cells, is_member) < FEW_ROWS)
            is_uniform |= is_member & ~_has_any(cells, is_used)
        for columns in self._tested:
            is_uniform |= self._uniform(columns)
        return Risks(
            small=self._count(is_small),
            repeated=int((np.bincount(self._people) > 1).sum()),
            summed=self._count(np.isin(self._people, summed)),
            uniform=0 if is_small.any() else self._count(is_uniform),
        )

    def _add(self, split: Split, is_read: Mask, rows: Places) -> None:
        count = len(self._people)
        self._readers[rows] += self._salt()
        self._reader_counts[rows] += 1
        of_sums = [(total.columns, _as_tests(total)) for total in split.sums.values() if total.columns]
        for columns, tests in (*split.tests.items(), *of_sums):
            if columns not in self._tested:
                blank = np.zeros(count, np.uint64)
                self._tested[columns] = _Tested(
                    blank, blank.copy(), np.zeros(count, np.int64), self._no_rows(), self._no_rows()
                )
            tested = self._tested[columns]
            tested.outcomes[rows] += self._hashed(tests.outcomes[is_read])
            tested.values[rows] += self._hashed(tests.values[is_read])
            tested.rejections[rows] += tests.is_rejected[is_read]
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
        groups, is_exposed = self._groups(known), self._is_passing(known)
        is_uniform = tested.is_unusual & _is_constant(groups, tested.outcomes, is_exposed)
        is_uniform |= tested.is_varied & _is_constant(groups, tested.values, is_exposed)
        return is_uniform & is_exposed

    def _rejections(self) -> tuple[Places, Places]:
        """Numbers the rows by the columns that reject them, and gives one row for each number."""
        keys = np.zeros(len(self._people), np.uint64)
        for is_rejected in self._is_rejected.values():
            keys += self._salt() * is_rejected
        return classes_of(keys)

    def _is_passing(self, tested: Iterable[Columns]) -> Mask:
        is_rejected = self._no_rows()
        for columns in tested:
            is_rejected |= self._is_rejected[columns]
        return ~is_rejected

    def _groups(self, tested: Iterable[Columns]) -> Places:
        keys = self._readers.copy()
        for columns in tested:
            keys += self._tested[columns].outcomes
        return classes_of(keys)[0]

    def _sizes(self, groups: Places, is_counted: Mask) -> Places:
        """For each row, the number of people who have a counted row in its group."""
        span = int(self._people.max(initial=0)) + 1
        pairs = pd.unique(groups[is_counted] * span + self._people[is_counted])
        return np.bincount(pairs // span, minlength=len(groups))[groups]

    def _count(self, rows: Mask) -> int:
        return len(pd.unique(self._people[rows]))

    def _no_rows(self) -> Mask:
        return np.zeros(len(self._people), np.bool_)

    def _hashed(self, codes: Places) -> Keys:
        return mix(codes.astype(np.uint64) + self._salt())

    def _salt(self) -> Keys:
        return self._random.integers(2**64, size=1, dtype=np.uint64)


def _as_tests(total: Sum) -> Tests:
    """A share counts the rows with 0 and with 1, and any sum can tell how many rows have a value."""
    values = total.amounts == 1 if is_indicator(total.amounts) else np.zeros(len(total.amounts), np.bool_)
    outcomes = np.where(np.isnan(total.amounts), 2, values)
    return Tests(outcomes, values.astype(np.int64), np.zeros(len(outcomes), np.bool_))


def _are_independent(known: Columns, secret: Columns) -> bool:
    """Whether someone can know some columns without knowing others. A partner's value shows that there is a partner."""
    if any(name.endswith(PARTNER) for name in secret) and any(FOREIGN in name for name in known):
        return False
    return set(known).isdisjoint(secret)


def _has_any(groups: Places, mask: Mask) -> Mask:
    """For each row, whether its group has one of some rows."""
    return np.asarray(np.bincount(groups[mask], minlength=len(groups))[groups] > 0)


def _is_constant(groups: Places, keys: Keys, mask: Mask) -> Mask:
    """For each row, whether some rows of its group all have one key."""
    examples = np.zeros(len(groups), np.uint64)
    examples[groups[mask]] = keys[mask]
    return ~_has_any(groups, mask & (keys != examples[groups]))
