"""The frame of a window of a duration: the earlier rows of a partition whose time is at most so long ago."""

from __future__ import annotations

from collections.abc import Sequence
from fractions import Fraction
from functools import cache
from math import ceil, floor

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.frames import Frame, Search
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.leaks import size_leak
from zkp_nb.circuits.plans.numbering import Numbering
from zkp_nb.circuits.plans.ordering import Order
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, Term, all_bits, lift
from zkp_nb.circuits.plans.values import Value
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.time_windows import Span
from zkp_nb.util.arrays import np


class SpanFrame(Frame):
    """The frames of all live rows. Within a partition, the times must not be null, and must not descend."""

    def __init__(self, numbering: Numbering, time: Value, span: Span) -> None:
        rows = numbering.rows
        if time.kind not in ("time", "zoned time", "duration") or time.divisor != ONE:
            raise Unsupported("A window of a duration needs a column of times.")
        self.heads, self._numbering, self._ticks = rows, numbering, time.number.flat()
        self._start = (numbering.place - numbering.number).flat()
        rows.require_zero(time.null)
        rows.where(numbering.continues).require_nonnegative(self._ticks - numbering.previous(self._ticks))
        length = Fraction(span.seconds) / time.unit
        self._reach = floor(length) if span.with_start else ceil(length) - 1
        """The most ticks by which a row of a frame precedes the frame's own row."""
        self._low = self._first_place_within(self._reach)
        self._high = numbering.place if span.with_end else self._first_place_within(0) - 1
        size = (self._high - self._low + 1).within(int(span.with_end), rows.count)
        self.size, self.filled = size, ONE if span.with_end else 1 - rows.is_zero(size)
        self._inside, self._width = rows.where(self.filled), rows.count
        self._before, self._after = rows.count, 0  # Both ends are bounded.

    def _first_place_within(self, reach: int) -> Term:
        """The place of the first row of the partition whose time is at most so many ticks before each row's."""
        rows, numbering, ticks = self.heads, self._numbering, self._ticks

        def cells() -> Integers:
            times, partitions = numbering.gather(ticks), np.cumsum(1 - numbering.gather(numbering.continues))
            distinct = np.unique(times)
            if integers.max_abs(times) + reach >= 2**63:
                times = times.astype(object)
            # Ranks of the times, shifted by partition, ascend through the whole sequence.
            shift = partitions * (len(distinct) + 1)
            own, wanted = (shift + np.searchsorted(distinct, key) for key in (times, times - reach))
            return numbering.scatter(np.searchsorted(own, wanted) + 1)

        place = rows.space.wire(1, rows.count, cells)
        read = [self._start, ticks, numbering.continues.flat(), numbering.previous(ticks)]
        start, first, continues, before = numbering.read_at(rows, place, read)
        rows.require_zero(start - self._start)
        rows.require_nonnegative(first - ticks + reach)
        rows.where(continues).require_nonnegative(ticks - reach - 1 - before)
        return place

    def min_row_terms(self, counted: Term, order: Order, terms: Sequence[Term]) -> list[Term]:
        """As in `Frame`, with blocks of time: a frame is the end of one block and the beginning of the next."""
        rows, numbering, inside = self.heads, self._numbering, self._inside
        block = rows.divide(self._ticks, lift(self._reach + 1))[0].flat()
        joins_previous = all_bits(
            [numbering.continues, rows.is_zero(block - numbering.previous(block))]
        ).flat()
        has_next = numbering.has_row_at_offset(1)
        (next_joins,) = numbering.read_at(rows.where(has_next), numbering.place + 1, [joins_previous])
        search = Search(numbering, counted, order, terms)
        tail = search.read_at(inside, self._low, search.running_min(all_bits([has_next, next_joins]), 1))
        head = search.read_at(inside, self._high, search.running_min(joins_previous, -1))
        has_tail, lacks_head = (
            (block - numbering.read_at(inside, end, [block])[0]).within(0, 1)
            for end in (self._low, self._high)
        )
        best = search.minimum(inside, tail.restrict(inside, has_tail), head.restrict(inside, 1 - lacks_head))
        return search.terms_of(best, terms)

    def materialize(self, terms: Sequence[Term]) -> tuple[Rows, Term, list[Term]]:
        """As in `Frame`. The prover picks a power of two that no frame's size exceeds."""
        rows = self.heads
        widths = [1 << power for power in range(2, max(rows.count - 1, 3).bit_length() + 1)]
        largest = cache(lambda: int(rows.values(self.size).max(initial=0)))

        def pick_width() -> int:
            choice = rows.circuit.choose(
                len(widths),
                lambda: next(at for at, width in enumerate(widths) if width >= largest()),
                size_leak("the largest number of rows in a window of a duration is {range}", widths),
            )
            rows.require_nonnegative(widths[choice] - self.size)
            return widths[choice]

        self._width = min(rows.circuit.once((self, "width"), pick_width), rows.count)
        return super().materialize(terms)
