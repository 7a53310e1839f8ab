"""Numbers the live rows in an order without moving them, so that a row can read the rows around it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cached_property, partial
from typing import TypeAlias

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import Groups, Key, Lookup, key_ranks
from zkp_nb.circuits.plans.ordering import Order
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, all_bits, lift, select
from zkp_nb.circuits.plans.ties import Site, Ties, ties_between, variable_terms
from zkp_nb.circuits.plans.values import Value
from zkp_nb.util.arrays import np

TieBreak: TypeAlias = Callable[[], Sequence[Integers]]
"""Further sort keys that the prover uses among ties, the most significant first."""


class Numbering:
    """The live rows in one sequence: partition after partition, each in the order.

    Args:
        key: of the partitions; None for a single one.

    Attributes:
        place: of each row in the whole sequence, from 1.
        continues: the bit that the previous row is in the same partition.
        is_peer: the bit that it is also equal in the order.
    """

    def __init__(self, rows: Rows, key: Key | None, order: Order, tie_break: TieBreak = list) -> None:
        self.rows, self.key, self._order, self._tie_break = rows, key, order, tie_break
        self._previous: dict[Term, Term] = {}
        self._sums: dict[Term, Term] = {}
        self._lookups: dict[tuple[Term, Term], Lookup] = {}
        self._is_public = key is None and rows.live == ONE and order.is_physical_order(rows)
        self._is_linked = False
        rows.circuit.defer(self._prove_lag_columns)
        if self._is_public:
            self.place, self.continues, self.is_peer = rows.space.index + 1, 1 - rows.space.first(1), ZERO
            return
        self.place = rows.space.wire(1, rows.count, lambda: self.scatter(np.arange(len(self.sequence)) + 1))
        rows.note_key([self.place])
        has_previous, parts = self._lag_column(ONE), key.order if key else ()
        later = rows.where(has_previous)
        steps = [each - self.previous(each) for each in parts]
        before = order.of_terms([*map(self.previous, order.terms())])
        self._steps = order.differences(later, before)
        tied = later.prefix_ties([*steps, *self._steps], strict=order.is_key(rows, parts))
        self.continues = all_bits([has_previous, tied[len(parts)]]).flat()
        self.is_peer = all_bits([has_previous, tied[-1]])
        for part in key.rest if key else ():
            rows.require_zero(self.continues * (part - self.previous(part)))

    @classmethod
    def of(cls, rows: Rows, key: Key | None, order: Order, tie_break: TieBreak = list) -> Numbering:
        """The numbering, shared with every other measure that has the same rows, partitions and order."""
        name = "numbering", rows.count, rows.live, key, order
        return rows.circuit.once(name, lambda: cls(rows, key, order, tie_break))

    def settle_ties(self, order: Order, site: Site, values: Sequence[Value] | None) -> None:
        """Proves, if the prover can, that there are no ties, or that tied rows are equal in these values.

        Args:
            order: the order of this numbering, with the caller's `Order.blurs`.
            values: None if there must be no ties.
        """
        rows = self.rows

        def find_ties() -> Ties:
            ours, theirs = self.sequence[1:], self.sequence[:-1]
            tied = (self.gather(self.continues)[1:] != 0) & order.are_tied(rows, ours, theirs)
            return ties_between(rows, ours[tied], theirs[tied], values or ())

        if self._is_public:
            return
        partition = self.key.order if self.key else ()
        ties = order.settle_ties(rows, site, find_ties, partition, allows_equal=values is not None)
        if ties is Ties.NONE and order.blurs:
            rows.where(self.continues).require_order(order.subtract_blur(self._steps), strict=True)
        elif ties is Ties.NONE:
            rows.require_zero(self.is_peer)
        elif ties is Ties.EQUAL:
            for term in variable_terms(values or ()):
                rows.require_zero(self.is_peer.flat() * (term - self.previous(term)))

    # -- for the prover

    @cached_property
    def sequence(self) -> Places:
        """The live rows, in sequence."""
        rows = self.rows
        if self._is_public:
            return np.arange(rows.count)
        live, partitions = np.flatnonzero(rows.mask), key_ranks((rows, self.key)) if self.key else []
        ranks = integers.ranks([each[live] for each in (*partitions, self._order.ranks(rows))], len(live))
        has_ties = ranks.max(initial=-1) + 1 < len(live)
        keys = [ranks, *(each[live] for each in (self._tie_break() if has_ties else ()))]
        return live[
            integers.stable_order([integers.ranks(keys, len(live)) if has_ties else ranks], len(live))
        ]

    def gather(self, term: Term) -> Integers:
        """A term on the live rows, in sequence."""
        return self.rows.space.values(term)[self.sequence]

    def scatter(self, numbers: Integers, otherwise: int = 0) -> Integers:
        """The inverse of `gather`."""
        cells = np.full(self.rows.count, otherwise, numbers.dtype)
        cells[self.sequence] = numbers
        return cells

    def rows_at(self, rows: Rows, place: Term) -> Places:
        """The row at that place, for some of the live rows; -1 for the others."""
        return integers.take(self.sequence, np.clip(rows.values(place) - 1, -1, len(self.sequence)), -1)

    def _run_starts(self, continues: Term) -> Places:
        """For each row in sequence, the index of the last row up to it on which the bit is 0."""
        return np.maximum.accumulate(np.where(self.gather(continues), 0, np.arange(len(self.sequence))))

    # -- other rows

    def previous(self, term: Term) -> Term:
        """A term of the previous row. On the first row of all it is 0, unless it is a constant."""
        return term if term.constant is not None else self._lag_column(term.flat())

    def _lag_column(self, term: Term) -> Term:
        if term not in self._previous:
            self.rows.circuit.check_open(is_closed=self._is_linked)
            self._previous[term] = self.rows.space.wire(
                0, 0, lambda: self.scatter(np.append(0, self.gather(term))[:-1])
            )
        return self._previous[term].within(min(term.low, 0), max(term.high, 0))

    def _prove_lag_columns(self) -> None:
        """Each place from 0 to the last but one precedes some row, which forces the places to be 1, 2, 3, ..."""
        self._is_linked = True
        if not self._previous:
            return
        rows, unit, terms = self.rows, Rows(self.rows.circuit.space(1)), [self.place, *self._previous]

        def cell(term: Term) -> Integers:
            return np.append(0, self.gather(term))[-1:]

        last = [unit.space.wire(0, 0, partial(cell, each)) for each in terms]
        rows.circuit.balance(
            [rows.side(terms), unit.side([ZERO] * len(terms))],
            [rows.side([self.place - 1, *self._previous.values()]), unit.side(last)],
        )

    def read_at(self, rows: Rows, place: Term, terms: Sequence[Term]) -> list[Term]:
        """Terms of the row at that place, for some of the live rows. The place must exist."""
        if place == self.place:
            return [*terms]
        if place == self.place - 1:
            return [self.previous(each).within(each.low, each.high) for each in terms]
        if (rows.live, place) not in self._lookups:
            places = partial(self.rows_at, rows, place)
            self._lookups[rows.live, place] = Lookup(rows, [place], self.rows, [self.place], places)
        return self._lookups[rows.live, place].get(terms)

    def has_row_at_offset(self, steps: int) -> Term:
        """The bit that the partition has a row at offset `steps`, which is negative for earlier rows."""
        space, count = self.rows.space, self.rows.count
        if steps == 0 or abs(steps) >= count:
            return lift(int(steps == 0))
        if self._is_public:
            return space.first(count - steps) if steps > 0 else 1 - space.first(-steps)
        if steps == -1:
            return self.continues
        return self.rows.is_nonnegative(
            self.size - self.number - steps if steps > 0 else self.number - 1 + steps
        )

    # -- running values

    def running_sum(self, term: Term) -> Term:
        """The sum of a term over the partition, up to each row."""
        rows, term = self.rows, term.flat()

        def cells() -> Integers:
            own = self.gather(term)
            sums = np.cumsum(own if integers.max_abs(own) * len(own) < 2**63 else own.astype(object))
            return self.scatter(sums - (sums - own)[self._run_starts(self.continues)])

        if term not in self._sums:
            total = self._sums[term] = rows.space.wire(0, 0, cells)
            rows.require_zero(total - term - self.continues * self.previous(total))
        return self._sums[term].within(min(term.low, 0) * rows.count, max(term.high, 0) * rows.count)

    @cached_property
    def number(self) -> Term:
        """The row number within the partition, from 1."""
        return self.running_sum(ONE).within(1, self.rows.count) if self.key else self.place

    @cached_property
    def size(self) -> Term:
        """The number of rows of the partition."""
        if self.key is None and self.rows.live == ONE:
            return lift(self.rows.count)
        groups = Groups.of(self.rows, self.key)
        return groups.broadcast([groups.size])[0]

    @cached_property
    def rank(self) -> Term:
        """The row number of the first peer."""
        rows, number = self.rows, self.number
        if self.is_peer == ZERO:
            return number
        rank = rows.space.wire(
            1, rows.count, lambda: self.scatter(self.gather(number)[self._run_starts(self.is_peer)])
        )
        rows.require_zero(rank - select(self.is_peer, self.previous(rank), number))
        return rank

    @property
    def dense_rank(self) -> Term:
        """How many sets of peers the partition has, up to each row."""
        return self.running_sum(1 - self.is_peer).within(1, self.rows.count)
