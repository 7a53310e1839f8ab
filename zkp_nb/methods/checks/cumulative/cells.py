"""Decides whether an answer is covered, by the partitioning of Chin and Özsoyoğlu.

Two rows share a *cell* if each test and key of the answer, and of all covered answers before it, treats them alike.
These answers only count rows, so together they tell at most one table of counts.

A row that all of them filter out is in no figure, but its absence can tell. If `age >= 44 AND ill` and
`age >= 45 AND ill` count the same rows, whoever is 44 is not ill. So the cell of such a row consists of all rows that
are like it in the columns that do not reject it: here, of everyone who is 44.

A covered answer adds up no *amount*, a value that is not only 0 or 1. Other publications do, and counts can explain
such a sum: the numbers of people on each step of a scale, with the story's total pay, give the director's.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

import numpy as np
import pandas as pd

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.methods.checks.cumulative.footprint import Footprint
from zkp_nb.methods.checks.cumulative.row_keys import Keys, Population, classes_of, mix
from zkp_nb.methods.checks.cumulative.splits import FOREIGN, PARTNER, Columns, Split, Sum, is_indicator
from zkp_nb.methods.checks.review.influence import Floats
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

_MAX_REJECTIONS: Final = 64
"""The most combinations of rejecting filters. Beyond it, rejected rows are split like any other, which is stricter."""

_MIN_ERROR: Final = 0.1
"""The others in a cell must blur an estimate of one person's distance from its median by this share of it."""

_USUAL_SHARE: Final = 0.9
"""That everyone in a group passes a test tells little if this share of all rows do, as with `minutes < 999`."""


class Risks(NamedTuple):
    """The numbers of people whom the table of all cells puts at risk.

    Attributes:
        small: they are in cells of fewer than ten people, so the answer is not covered.
        uniform: their whole group has one value, or lies on one side of a test.
        exceptional: in their cell, they are the only one or two whose published amount is far from the usual one.
        set_apart: they have rows in several cells, and fewer than ten people have them in the same ones.
    """

    small: int = 0
    uniform: int = 0
    exceptional: int = 0
    set_apart: int = 0

    @property
    def is_covered(self) -> bool:
        """Whether the cells cover the answer. It may still have findings."""
        return not self.small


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


def cell_risks(new: Footprint, earlier: Iterable[Footprint]) -> Risks:
    """The risks of the cells that the splits of an answer make with those of earlier answers about the same rows."""
    population = Population([source.rows for source in new.sources.values()])
    places = dict(zip(new.sources, population.places, strict=True))
    placed = [(split, places[split.source]) for split in new.splits]
    if not placed:
        return Risks()
    published: list[tuple[Floats, Places]] = []
    for footprint in earlier:
        split_sources = {split.source for split in footprint.splits}
        for name, amounts in footprint.amounts_by_source().items():
            if not amounts and name not in split_sources:
                continue
            rows = population.place(footprint.sources[name].rows)
            if (rows >= 0).any():
                placed += [(split, rows) for split in footprint.splits if split.source == name]
                published += [(own.astype(np.float64), rows) for own in amounts]
    return _Cells(population.people, placed, published).risks()


class _Cells:
    """The rows of people that some splits read.

    Args:
        placed: each split, with the place in `people` of each row of its source.
        published: what the rows of a source add to the sums of another publication, with the same places.
    """

    def __init__(
        self,
        people: Places,
        placed: Sequence[tuple[Split, Places]],
        published: Sequence[tuple[Floats, Places]],
    ) -> None:
        self._random = np.random.default_rng(int.from_bytes(os.urandom(16)))
        is_kept = np.zeros(len(people), np.bool_)
        for _, rows in placed:
            is_kept[rows[rows >= 0]] = True
        is_kept &= people >= 0
        self._people = people[is_kept]
        self._readers = np.zeros(len(self._people), np.uint64)
        self._reader_counts = np.zeros(len(self._people), np.int64)
        self._tested: dict[Columns, _Tested] = {}
        self._sums: dict[str, Sum] = {}
        self._is_counted = self._no_rows()
        numbers = is_kept.cumsum() - 1
        for split, rows in placed:
            is_read = is_kept[rows]
            self._add(split, is_read, numbers[rows[is_read]])
        self._amounts = [total.amounts for total in self._sums.values()]
        for amounts, rows in published:
            is_read = is_kept[rows]
            self._amounts.append(np.full(len(self._people), np.nan))
            self._amounts[-1][numbers[rows[is_read]]] = amounts[is_read]
        self._is_rejected = {
            columns: tested.rejections == self._reader_counts for columns, tested in self._tested.items()
        }
        if len(self._rejections()[1]) > _MAX_REJECTIONS:
            self._is_rejected = dict.fromkeys(self._tested, self._no_rows())

    def risks(self) -> Risks:
        """Counts the people at risk. If the cells do not cover the answer, it looks no further."""
        is_used = self._is_passing(self._tested)
        is_small = self._no_rows()
        is_uniform = self._no_rows()
        is_set_apart = self._no_rows()
        is_exceptional = self._no_rows()
        distances = [*self._distances()]
        rejections, examples = self._rejections()
        for number, example in enumerate(examples):
            passed = [columns for columns in self._tested if not self._is_rejected[columns][example]]
            cells = self._groups(passed)
            is_member = _has_any(cells, rejections == number)
            is_small |= is_member & (self._sizes(cells, is_member) < FEW_ROWS)
            is_uniform |= is_member & ~_has_any(cells, is_used)
            is_set_apart |= self._set_apart(cells, is_member)
            for own in distances:
                is_exceptional |= self._exceptional(cells, own, is_member & ~np.isnan(own))
        cells = self._groups(self._tested)
        for total in self._sums.values():
            has_value = is_used & ~np.isnan(total.amounts)
            is_small |= has_value & (self._sizes(cells, has_value) < FEW_ROWS)
        if is_small.any():
            return Risks(small=self._count(is_small))

        for columns in self._tested:
            is_uniform |= self._uniform_tests(columns)
        for total in self._sums.values():
            is_uniform |= self._uniform_sum(total)
        return Risks(
            uniform=self._count(is_uniform),
            exceptional=self._count(is_exceptional),
            set_apart=self._count(is_set_apart),
        )

    def _add(self, split: Split, is_read: Mask, rows: Places) -> None:
        count = len(self._people)
        self._readers[rows] += self._salt()
        self._reader_counts[rows] += 1
        for columns, tests in split.tests.items():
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
        for name, total in split.sums.items():
            if not total.columns:
                self._is_counted[rows] = True
                continue
            merged = self._sums.setdefault(name, Sum(total.columns, np.full(count, np.nan)))
            known = merged.amounts[rows]
            merged.amounts[rows] = np.where(np.isnan(known), total.amounts[is_read], known)

    def _uniform_tests(self, columns: Columns) -> Mask:
        """The rows of the groups in which everyone has the same value, or the same unusual outcome.

        A sum tells which known rows pass a secret test if it counts only some of them: those that have a value, or
        for which it is 1.
        """
        tested = self._tested[columns]
        keys, is_exposed = self._known_keys(columns)
        is_counted = self._is_counted.copy()
        for total in self._sums.values():
            if not _are_independent(total.columns, columns):
                is_counted[:] = True
                continue
            has_value = ~np.isnan(total.amounts)
            is_counted |= has_value
            keys += self._salt() * has_value
            if is_indicator(total.amounts):
                keys += self._salt() * (total.amounts == 1)
        groups = classes_of(keys)[0]
        is_exposed &= is_counted
        is_uniform = tested.is_unusual & _is_constant(groups, tested.outcomes, is_exposed)
        is_uniform |= tested.is_varied & _is_constant(groups, tested.values, is_exposed)
        return is_uniform & is_exposed

    def _uniform_sum(self, total: Sum) -> Mask:
        """The rows of the groups in which nobody has a value, or at most one person differs from the others."""
        keys, is_exposed = self._known_keys(total.columns)
        groups = classes_of(keys)[0]
        has_value = ~np.isnan(total.amounts)
        is_exposed &= _has_any(self._groups(()), has_value)
        if len(pd.unique(total.amounts[has_value])) == 1:
            return is_exposed & ~_has_any(groups, is_exposed & has_value)
        differs = _differs_from_mode(groups, total.amounts, is_exposed & has_value)
        return is_exposed & (self._sizes(groups, differs) <= 1)

    def _known_keys(self, secret: Columns) -> tuple[Keys, Mask]:
        """The keys of the groups that the tests of all other columns tell apart, and the rows that those do not reject.

        Exchanging the secret values within a group changes no count, and no sum of them. So the asker cannot tell
        whose value is which, unless all are equal. Only people with equally many rows in it can exchange values.
        """
        known = [columns for columns in self._tested if _are_independent(columns, secret)]
        keys = self._keys(known)
        rows_of_person = classes_of(keys + self._hashed(self._people))[0]
        keys += self._hashed(np.bincount(rows_of_person)[rows_of_person])
        return keys, self._is_passing(known)

    def _set_apart(self, cells: Places, is_member: Mask) -> Mask:
        """The rows of the people on whom a difference of cells can rest, if a person's value repeats in their rows.

        The totals of two months differ by the pay of whoever joined. No difference removes the people who are in only
        one cell, so ten of them protect it. In the other cells, ten people must have their rows spread alike.
        """
        span = int(self._people.max(initial=0)) + 1
        people = self._people[is_member]
        cell_of, person_of = np.divmod(pd.unique(cells[is_member] * span + people), span)
        has_one_cell = np.bincount(person_of, minlength=span) == 1
        is_protected = np.bincount(cell_of[has_one_cell[person_of]], minlength=len(cells)) >= FEW_ROWS
        is_open = is_member & ~is_protected[cells]
        spreads = np.zeros(span, np.uint64)
        np.add.at(spreads, self._people[is_open], self._hashed(cells[is_open]))
        alike = classes_of(spreads)[0]
        return np.asarray(is_open & (np.bincount(alike)[alike[self._people]] < FEW_ROWS))

    def _distances(self) -> Iterator[Floats]:
        """Yields, for each published amount, how far each row is from what the counts let a reader expect.

        That is the median of the rows that are counted alike, or that of all rows if those are few.
        """
        keys = self._keys(self._tested)
        for total in self._sums.values():
            if is_indicator(total.amounts):
                keys += self._salt() * (total.amounts == 1)
        alike = classes_of(keys)[0]
        for amounts in self._amounts:
            if is_indicator(amounts):
                continue
            has_value = ~np.isnan(amounts)
            medians = pd.Series(amounts).groupby(alike).transform("median").to_numpy()
            is_few = self._sizes(alike, has_value) < FEW_ROWS
            yield np.abs(amounts - np.where(is_few, np.nanmedian(amounts), medians))

    def _exceptional(self, cells: Places, distances: Floats, has_value: Mask) -> Mask:
        """The rows of the people whose amount would follow from a cell's sum, for whoever knows its usual value.

        Twelve people on 30,000 and a director have a sum that tells the director's pay. The error of that estimate is
        the root of the others' squared distances. A story's total gives that sum once the other cells are counted.
        """
        rows = pd.DataFrame({"cell": cells, "person": self._people, "distance": distances})[has_value]
        people = rows.groupby(["cell", "person"], as_index=False).sum().sort_values("distance")
        farthest = people.groupby("cell").tail(2)
        others = people.drop(farthest.index)
        errors = np.sqrt(np.bincount(others.cell, others.distance**2, len(cells)))
        has_others = np.bincount(others.cell, minlength=len(cells)) > 0
        is_told = has_others[farthest.cell] & (errors[farthest.cell] < _MIN_ERROR * farthest.distance)
        return np.isin(self._people, farthest.person[is_told])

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
        return classes_of(self._keys(tested))[0]

    def _keys(self, tested: Iterable[Columns]) -> Keys:
        keys = self._readers.copy()
        for columns in tested:
            keys += self._tested[columns].outcomes
        return keys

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


def _differs_from_mode(groups: Places, amounts: Floats, mask: Mask) -> Mask:
    """Those of some rows that lack the commonest amount of their group."""
    pairs, examples = classes_of(groups[mask].astype(np.uint64) + mix(amounts[mask].view(np.uint64)))
    ascending = examples[np.argsort(np.bincount(pairs))]
    modes = np.full(len(groups), np.nan)
    modes[groups[mask][ascending]] = amounts[mask][ascending]
    return np.asarray(mask & (amounts != modes[groups]))
