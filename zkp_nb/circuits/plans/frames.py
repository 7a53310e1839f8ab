"""The frame of a window: for each row, a range of preceding and following rows of its partition."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache, cached_property, partial
from typing import Final, NamedTuple

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import look_up
from zkp_nb.circuits.plans.numbering import Numbering
from zkp_nb.circuits.plans.ordering import Order
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, all_bits, any_bit, lift, select
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np

MAX_LISTED: Final = 1 << 22
"""Limit on rows times frame length, for measures that need every frame materialized."""


class Frame:
    """The frames of all live rows. A bound of None is unbounded; a negative one lies past the current row.

    Attributes:
        heads: the rows that have a frame each, which are all of them.
        filled: the bit that a frame has rows.
        size: how many it has.
    """

    def __init__(self, numbering: Numbering, before: int | None, after: int | None) -> None:
        rows, number = numbering.rows, numbering.number
        before, after = (
            None if side is None or side >= rows.count else max(side, -rows.count) for side in (before, after)
        )
        self.heads, self._numbering, self._before, self._after = rows, numbering, before, after
        low = (
            ONE
            if before is None
            else select(numbering.has_row_at_offset(-max(before, 0)), number - before, ONE)
        )
        if after is not None and after <= 0:
            high = number + after
        else:
            high = (
                numbering.size
                if after is None
                else select(numbering.has_row_at_offset(after), number + after, numbering.size)
            )
        self._width = rows.count if before is None or after is None else max(before + after + 1, 0)
        reaches = [
            numbering.has_row_at_offset(max(-(before or 0), 0)),
            numbering.has_row_at_offset(min(after or 0, 0)),
        ]
        self.filled = all_bits(reaches).flat() if self._width else ZERO
        self._inside, self._start = rows.where(self.filled), numbering.place - number
        self._low, self._high = ((self._start + each).flat().within(1, rows.count) for each in (low, high))
        self.size = (self.filled * (self._high - self._low + 1)).within(self.filled.low, self._width)

    def total(self, term: Term) -> Term:
        """The sum of a term over each frame."""
        numbering, term = self._numbering, term.flat()
        running = numbering.running_sum(term)
        (total,) = numbering.read_at(self._inside, self._high, [running])
        if self._before is not None:
            total -= numbering.read_at(self._inside, self._low, [running - term])[0]
        return (self.filled * total).within(min(term.low, 0) * self._width, max(term.high, 0) * self._width)

    def first_or_last_terms(
        self, rows: Rows, counted: Term, terms: Sequence[Term], *, last: bool
    ) -> list[Term]:
        """Terms of the first or last row of each frame on which a bit is 1, for those `rows` whose frame has one."""
        numbering = self._numbering
        if counted == ONE:
            return numbering.read_at(self._inside, self._high if last else self._low, terms)
        running = numbering.running_sum(counted)
        back = ZERO if last else self.total(counted) - 1
        wanted = numbering.read_at(self._inside, self._high, [running])[0] - back

        @cache
        def places() -> Places:
            bits = numbering.gather(counted)
            counts = integers.take(np.cumsum(bits), np.minimum(rows.values(self._high) - 1, len(bits)))
            at = np.where(rows.mask, counts - rows.values(back) - 1, -1)
            return integers.take(numbering.sequence[bits != 0], np.minimum(at, bits.sum()), -1)

        source = self.heads.where(counted)
        return look_up(rows, [self._start, wanted], source, [self._start, running], terms, places)

    def min_row_terms(self, counted: Term, order: Order, terms: Sequence[Term]) -> list[Term]:
        """Terms of the least row of each frame among those on which a bit is 1; meaningless where it has none.

        A bounded frame is the end of one block of its length and the beginning of the next (van Herk, 1992).
        """
        numbering, inside = self._numbering, self._inside
        search = Search(numbering, counted, order, terms)
        if self._before is None:
            best = search.read_at(inside, self._high, search.running_min(numbering.continues, -1))
        elif self._after is None:
            best = search.read_at(inside, self._low, search.running_min(numbering.has_row_at_offset(1), 1))
        else:
            width = max(self._width, 1)
            block, offset = self.heads.divide(numbering.number - 1, lift(width))
            starts, ends = self.heads.is_zero(offset), self.heads.is_zero(offset - width + 1)
            tail = search.read_at(
                inside, self._low, search.running_min(all_bits([numbering.has_row_at_offset(1), 1 - ends]), 1)
            )
            head = search.read_at(inside, self._high, search.running_min(1 - starts, -1))
            first_block, is_start = numbering.read_at(inside, self._low, [block, starts])
            has_head = (is_start + numbering.read_at(inside, self._high, [block])[0] - first_block).within(
                0, 1
            )
            best = search.minimum(
                inside, tail.restrict(inside, 1 - is_start), head.restrict(inside, has_head)
            )
        return search.terms_of(best, terms)

    def materialize(self, terms: Sequence[Term]) -> tuple[Rows, Term, list[Term]]:
        """The rows of all frames in a space of their own, each with the index of its frame's row, and its terms."""
        space, width = self.heads.space, max(self._width, 1)
        if space.rows * width > MAX_LISTED:
            raise Unsupported(
                f"A quantile or distinct aggregate of a moving window reads more than {MAX_LISTED:,} values.",
                todo="Use a shorter window.",
            )
        slots = Rows(space.circuit.space(space.rows * width))
        owner, step = slots.divide(slots.space.index, lift(width))
        bounds = [self._inside.live, self._low, self._high]
        used, low, high = look_up(
            slots, [owner], Rows(space), [space.index], bounds, lambda: np.arange(slots.count) // width
        )
        rows = slots.where(used)
        rows = rows.where(rows.is_nonnegative(high - low - step))
        numbering = self._numbering
        places = partial(numbering.rows_at, rows, low + step)
        return rows, owner, look_up(rows, [low + step], self.heads, [numbering.place], terms, places)


class _Candidate(NamedTuple):
    """A row that was chosen for each row.

    Attributes:
        exists: the bit that there is one.
        source: which row it is, or -1; for the prover.
    """

    exists: Term
    terms: Sequence[Term]
    source: Callable[[], Places]

    def restrict(self, rows: Rows, bit: Term) -> _Candidate:
        return _Candidate(
            all_bits([self.exists, bit]), self.terms, lambda: np.where(rows.values(bit), self.source(), -1)
        )


class Search:
    """Finds least rows, and carries their terms along."""

    def __init__(self, numbering: Numbering, counted: Term, order: Order, terms: Sequence[Term]) -> None:
        self._numbering, self._order, self._counted = numbering, order, counted.flat()
        self._carried = [each for each in dict.fromkeys([*terms, *order.terms()]) if each.constant is None]
        rows = numbering.rows
        self._own = _Candidate(
            self._counted,
            [(each * self._counted).flat() for each in self._carried],
            lambda: np.where(rows.values(self._counted), np.arange(rows.count), -1),
        )

    @cached_property
    def _sorted_rows(self) -> Places:
        return np.argsort(self._order.ranks(self._numbering.rows.where(self._counted)), kind="stable")

    def _sort_positions(self, source: Places) -> Places:
        return integers.take(np.argsort(self._sorted_rows), source, len(self._sorted_rows))

    def terms_of(self, candidate: _Candidate, terms: Sequence[Term]) -> list[Term]:
        """Terms of the chosen row."""
        carried = dict(zip(self._carried, candidate.terms, strict=True))
        return [carried.get(each, each).within(each.low, each.high) for each in terms]

    def read_at(self, rows: Rows, place: Term, candidate: _Candidate) -> _Candidate:
        """The choice of the row at another place."""
        exists, *terms = self._numbering.read_at(rows, place, [candidate.exists, *candidate.terms])
        return _Candidate(
            exists, terms, lambda: integers.take(candidate.source(), self._numbering.rows_at(rows, place), -1)
        )

    def minimum(self, rows: Rows, a: _Candidate, b: _Candidate) -> _Candidate:
        """The lesser of two choices, and `b` if neither exists."""
        is_a = cache(lambda: self._sort_positions(a.source()) < self._sort_positions(b.source()))
        prefers_a, has_a, has_b = rows.space.bit(is_a), a.exists.flat(), b.exists.flat()
        both = rows.where(all_bits([has_a, has_b]))
        ours, theirs = (self._order.of_terms(self.terms_of(each, self._order.terms())) for each in (a, b))
        sign = (2 * prefers_a - 1).within(-1, 1)
        both.require_lex_nonnegative([sign * each for each in theirs.differences(both, ours)])
        takes_a = all_bits([has_a, any_bit([1 - has_b, prefers_a])]).flat()
        terms = [select(takes_a, *pair) for pair in zip(a.terms, b.terms, strict=True)]
        return _Candidate(any_bit([has_a, has_b]), terms, lambda: np.where(is_a(), a.source(), b.source()))

    def running_min(self, continues: Term, step: int) -> _Candidate:
        """The running minimum. Where `continues` is 1, it includes that of the neighbour at offset `step`."""
        numbering, rows, continues = self._numbering, self._numbering.rows, continues.flat()

        @cache
        def source() -> Places:
            # Each run is shifted below the one before it, so that one running minimum serves all.
            shift = np.cumsum(1 - numbering.gather(continues)[::-step]) * (rows.count + 1)
            scores = self._sort_positions(self._own.source())[numbering.sequence][::-step]
            least = (np.minimum.accumulate(scores - shift) + shift)[::-step]
            return numbering.scatter(np.append(self._sorted_rows, -1)[least], -1)

        def cells(term: Term) -> Integers:
            return integers.take(rows.space.values(term), source())

        own = [self._own.exists, *self._own.terms]
        exists, *terms = (
            term if term == ONE else rows.space.wire(term.low, term.high, partial(cells, term))
            for term in own
        )
        state = _Candidate(exists, terms, source)
        neighbour = self.read_at(rows.where(continues), numbering.place + step, state)
        least = self.minimum(rows, neighbour.restrict(rows, continues), self._own)
        for claimed, computed in zip([exists, *terms], [least.exists, *least.terms], strict=True):
            rows.require_zero(claimed - computed)
        return state
