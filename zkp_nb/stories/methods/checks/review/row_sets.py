"""Sets of source rows. Each has a number, so that an array can hold one for every cell of a column."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.formats.cells.vectors import Mask

if TYPE_CHECKING:
    from zkp_nb.stories.methods.checks.review.influence import Note

EMPTY: Final = -1


class RowSets:
    """The rows of all sources are numbered in sequence, and the set of one row has the number of that row.

    Args:
        person_of_row: numbers below its length, or -1 for a row that is in no set.
        counts_candidates: the set of a minimum or maximum has all rows that it was chosen from, not only its holders.
        originals: for each row, the same row in another reading of its file, or itself. None if no file is read twice.

    Attributes:
        notes: how a figure depends on its rows, for the numbers that `with_note` gave.
    """

    def __init__(
        self, person_of_row: Places, *, counts_candidates: bool = False, originals: Places | None = None
    ) -> None:
        self.counts_candidates = counts_candidates
        self.originals = originals
        self.notes: dict[int, Note] = {}
        self._plain: dict[int, int] = {}
        self._person_of_row = person_of_row
        self._row_count = len(person_of_row)
        self._are_rows_people = np.bincount(person_of_row + 1)[1:].max(initial=0) <= 1
        random = np.random.default_rng(int.from_bytes(os.urandom(16)))
        self._weights, self._points = random.integers(2**64, size=(2, self._row_count), dtype=np.uint64)
        self._numbers: dict[int, int] = {}
        self._members: list[Places] = []
        self._people: list[int] = []

    @property
    def row_count(self) -> int:
        """The number of rows in all sources."""
        return self._row_count

    def count_people_in(self, rows: Places) -> int:
        """The number of people who have some of these rows."""
        return len(rows) if self._are_rows_people else len(self.distinct(self._person_of_row[rows]))

    def rows_in(self, number: int) -> Places:
        """The rows of a set."""
        if number < self._row_count:
            return np.array([] if number == EMPTY else [number], np.int64)
        return self._members[number - self._row_count]

    def with_note(self, number: int, note: Note) -> int:
        """A further number for a set, which carries the note through every step that passes the figure on."""
        noted = self._row_count + len(self._members)
        self._members.append(self.rows_in(number))
        self._people.append(self._people[number - self._row_count] if number >= self._row_count else 1)
        self._plain[noted] = self.without_note(number)
        self.notes[noted] = note
        return noted

    def without_note(self, number: int) -> int:
        """The number that all sets of the same rows have in common."""
        return self._plain.get(number, number)

    def in_originals(self, number: int) -> int:
        """The same rows in the reading that stands for all readings of their file."""
        if self.originals is None or number == EMPTY:
            return self.without_note(number)
        return self.unite(self.originals[self.rows_in(number)])

    def count_people(self, sets: Places) -> Places:
        """The number of people in each set."""
        counts: Places = (sets != EMPTY).astype(np.int64)
        is_stored = sets >= self._row_count
        if is_stored.any():
            counts[is_stored] = np.array(self._people)[sets[is_stored] - self._row_count]
        return counts

    def person_in(self, sets: Places) -> Places:
        """The only person in each of these sets."""
        return self._person_of_row[self.first_rows(sets)]

    def people_among(self, rows: Places) -> frozenset[int]:
        """The numbers of the people who have some of these rows."""
        return frozenset(self._person_of_row[rows].tolist())

    def first_rows(self, sets: Places) -> Places:
        """The first row of each of these sets, none of which is empty."""
        rows = sets.copy()
        is_stored = sets >= self._row_count
        rows[is_stored] = [self.rows_in(number)[0] for number in sets[is_stored].tolist()]
        return rows

    def unite_by_group(self, sets: Places, groups: Places, count: int) -> Places:
        """The union of the sets in each of `count` groups. A set with the group -1 is skipped."""
        is_used = (groups >= 0) & (sets != EMPTY)
        sets = sets[is_used]
        groups = groups[is_used]
        united = np.full(count, EMPTY)
        united[groups] = sets
        sizes = np.bincount(groups, minlength=count)
        ends = sizes.cumsum()
        # numpy sorts short integers in linear time.
        ordered = sets[np.argsort(groups.astype(np.min_scalar_type(count)), kind="stable")]
        for group in np.flatnonzero(sizes > 1).tolist():
            united[group] = self.unite(ordered[ends[group] - sizes[group] : ends[group]])
        return united

    def unite(self, sets: Places) -> int:
        """The union of at least one set, none of which is empty."""
        sets = self.distinct(sets)
        if len(sets) == 1:
            return int(sets[0])
        if sets[-1] < self._row_count:  # All are single rows.
            return self._store(sets.copy())
        stored = map(self.rows_in, sets[sets >= self._row_count].tolist())
        return self._store(self.distinct(np.concatenate([sets[sets < self._row_count], *stored])))

    def unite_pairs(self, first: Places, second: Places) -> Places:
        """The union of each pair."""
        return _map_pairs(lambda one, other: self.unite(np.array([one, other])), first, second)

    def subtract_pairs(self, first: Places, second: Places) -> Places:
        """For each pair in which one set contains the other, the rest of the larger; otherwise `EMPTY`."""

        def subtract(one: int, other: int) -> int:
            smaller, larger = sorted(map(self.rows_in, (one, other)), key=len)
            if len(smaller) == len(larger):
                return EMPTY
            rest = larger[~np.isin(larger, smaller)]
            return self.unite(rest) if len(rest) == len(larger) - len(smaller) else EMPTY

        return _map_pairs(subtract, first, second)

    def fingerprints(self, sets: Sequence[int]) -> npt.NDArray[np.uint64]:
        """For each set, the sums of w, w x and w x² modulo 2^64, where each row has a random w and each person an x."""
        sums = np.zeros((len(sets), 3), np.uint64)
        for place, rows in enumerate(map(self.rows_in, sets)):
            weights = self._weights[rows]
            points = self._points[self._person_of_row[rows]]
            sums[place] = weights.sum(), weights @ points, (weights * points) @ points
        return sums

    def weighted_fingerprints(
        self, rows: Places, factors: npt.NDArray[np.uint64], groups: Places, count: int
    ) -> npt.NDArray[np.uint64]:
        """The fingerprint of each group of rows, with every w multiplied by a factor of its row."""
        if self.originals is not None:
            rows = self.originals[rows]
        terms = self._weights[rows] * factors
        points = self._points[self._person_of_row[rows]]
        sums = np.zeros((3, count), np.uint64)
        for power in range(3):
            np.add.at(sums[power], groups, terms)
            terms *= points
        return sums.T

    def random_values(self, rows: Places) -> npt.NDArray[np.float64]:
        """A number between 0 and 1 for each row, which is the same in every call."""
        if self.originals is not None:
            rows = self.originals[rows]
        return np.asarray(self._weights[rows] / 2.0**64, np.float64)

    def distinct(self, numbers: Places) -> Places:
        """The distinct numbers of some rows, sets or people, in ascending order."""
        if (numbers[1:] > numbers[:-1]).all():
            return numbers
        is_dense = 16 * len(numbers) > self._row_count
        return np.flatnonzero(np.bincount(numbers)) if is_dense else np.unique(numbers)

    def _store(self, rows: Places) -> int:
        checksum = int(self._weights[rows].sum())
        if checksum not in self._numbers:
            self._numbers[checksum] = self._row_count + len(self._members)
            self._members.append(rows)
            people = rows if self._are_rows_people else self.distinct(self._person_of_row[rows])
            self._people.append(len(people))
        return self._numbers[checksum]


def differ_by_one_person(fingerprint: npt.NDArray[np.uint64], others: npt.NDArray[np.uint64]) -> Mask:
    """Which of some sets differ from another one, and only in the rows of a single person.

    The fingerprints of such sets differ by (d, d x, d x²), so the square of the middle is the product of the ends.
    """
    weights, linear, quadratic = (others - fingerprint).T
    return np.asarray((weights != 0) & (weights * quadratic == linear * linear))


def _map_pairs(function: Callable[[int, int], int], first: Places, second: Places) -> Places:
    pairs, places = np.unique(first << 32 | second, return_inverse=True)
    return np.array([function(*divmod(pair, 2**32)) for pair in pairs.tolist()], np.int64)[places]
