"""Row-wise gadgets. Each holds on the live rows; on the others its results mean nothing, and cost little."""

from __future__ import annotations

from collections import ChainMap
from collections.abc import Callable, Collection, Hashable, Sequence
from functools import cached_property, partial
from itertools import accumulate, combinations
from math import prod
from typing import Final, TypeVar, cast

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import SMALL, WIDTHS, Space, TooNarrow
from zkp_nb.circuits.plans.constraints import IsZero, Nonnegative, Side, Zero
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.leaks import Leak, exponent_range_leak
from zkp_nb.circuits.plans.terms import LIMIT, ONE, ZERO, Term, all_bits, lift, overflow_error
from zkp_nb.circuits.programs.ranges import MAX_WIDTH
from zkp_nb.circuits.programs.size_classes import limb_bits
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.util.arrays import np

_ROOM: Final = 2**200
"""Factors of a larger product are range-checked first, which leaves room for sums and changes of unit."""

_SLACK: Final = 22
"""A range check rounds its width up to whole limbs, so it allows up to this many more bits."""

T = TypeVar("T")


class Rows:
    """Some rows of a space.

    Attributes:
        live: 1 on these rows, and 0 on all others.
    """

    def __init__(self, space: Space, live: Term = ONE, parent: Rows | None = None) -> None:
        self.space, self.live = space, live.flat()
        self.circuit, self.count = space.circuit, space.rows
        # What is proven of some rows is proven of every subset.
        own = self.circuit.once(("rows", self.count, self.live), dict[Hashable, object])
        self._known: ChainMap[Hashable, object] = parent._known.new_child(own) if parent else ChainMap(own)

    def where(self, bit: Term) -> Rows:
        """The live rows on which the bit is 1."""
        return (
            self if bit == ONE else Rows(self.space, self._merge_intervals(all_bits([self.live, bit])), self)
        )

    def _merge_intervals(self, bit: Term) -> Term:
        """A conjunction in which the two ends of an interval are one factor, which lowers its degree."""
        if bit.linear != ZERO.linear or len(bit.products) != 1 or bit.products[0][0] != 1:
            return bit
        signs, factors = self.space.sign_bits, [*bit.products[0][1]]
        for a, b in combinations([form for form in factors if form in signs], 2):
            total = (signs[a] + signs[b]).constant
            # The terms cannot both be negative, so one of the bits is 1, and a b = a + b - 1.
            if total is not None and total >= -1 and a in factors and b in factors:
                factors[factors.index(a)] = (Term(a, 0, 1) + Term(b, 0, 1) - 1).linear
                factors.remove(b)
        if len(factors) == len(bit.products[0][1]):
            return bit
        # Repeated factors stay: a factor need not be a bit, as in the square of a sign.
        return prod((Term(form, -1, 1, self.space) for form in factors), start=ONE).within(0, 1)

    def once(self, key: Hashable, make: Callable[[], T]) -> T:
        """Builds a gadget and caches it, unless it is cached for these rows or for a superset of them."""
        if key not in self._known:
            self._known[key] = make()
        return cast("T", self._known[key])

    def remember(self, key: Hashable, fact: object) -> None:
        """Records what is proven of these rows, unless something is recorded under that key already."""
        self.once(key, lambda: fact)

    def recall(self, key: Hashable) -> object:
        """What is recorded for these rows or for a superset of them, or None."""
        return self._known.get(key)

    def note_key(self, terms: Collection[Term]) -> None:
        """Records that constraints prove that no two live rows agree in all these terms."""
        self._known["key", frozenset(terms)] = None

    def is_key(self, terms: Collection[Term]) -> bool:
        """Whether it is proven that no two live rows agree in all these terms."""
        given = {*terms, *(-each for each in terms)}
        keys = (each[1] for each in self._known if isinstance(each, tuple) and each[0] == "key")
        return self.count == 1 or self.space.index in given or any(key <= given | {ZERO} for key in keys)

    def side(self, key: Sequence[Term], amounts: Sequence[Term] = (ONE,)) -> Side:
        """These rows as one side of a balance."""
        return Side(self.count, self.live, tuple(key), tuple(amounts))

    @cached_property
    def mask(self) -> Mask:
        """Which rows are live, for the prover."""
        return np.asarray(self.space.values(self.live) != 0)

    def values(self, term: Term) -> Integers:
        """A term on the live rows, and 0 on the others, for the prover."""
        cells = self.space.values(term)
        return integers.downcast(cells if self.live == ONE else np.where(self.mask, cells, 0))

    def require_zero(self, term: Term) -> None:
        """Requires the term to be 0."""
        _check_fits_field(term)
        if self.circuit.proving and self.values(term).any():
            raise _mismatch_error()
        if term != ZERO and self.live != ZERO:
            self.circuit.add(Zero(self.count, self.live, (term,)))

    def require_nonnegative(self, term: Term) -> int:
        """Requires the term not to be negative, and returns a bound that it is then proven to be below."""
        _check_fits_field(term)
        width = min(max(term.high, 1).bit_length(), self.circuit.width)
        if self.circuit.version > 1:
            return 1 << self.require_range(term, width)
        self._check_range(term, width)
        rest = term
        for start in range(MAX_WIDTH, width, MAX_WIDTH):
            chunk = self.space.wire(0, 2**MAX_WIDTH - 1, partial(self._bit_slice, term, start))
            self.circuit.add(Nonnegative(self.count, self.live, chunk, min(width - start, MAX_WIDTH)))
            rest = rest - chunk * (1 << start)
        if rest.constant is None or not 0 <= rest.constant < 1 << width:
            self.circuit.add(Nonnegative(self.count, self.live, rest, min(width, MAX_WIDTH)))
        return 1 << width + _SLACK

    def require_positive(self, term: Term) -> Term:
        """Requires the term to be positive, and returns it with that interval."""
        term = term.flat()
        bound = self.require_nonnegative(term - 1)
        self._note_bound(term - 1, bound)
        return term.within(1, max(min(bound, term.high), 1))

    def require_range(self, term: Term, width: int) -> int:
        """Requires the term to lie in [0, 2^w) for whole limbs, and returns w. That covers `width` bits, or fewer if
        the prover of a large table chooses so.
        """
        width = self._choose_width(term, width)
        self._require_limbs(term, width)
        return width

    def _choose_width(self, term: Term, width: int) -> int:
        bits = limb_bits(self.count)
        count = -(-width // bits)
        if max(term.size, 1 << count * bits) >= LIMIT:
            raise overflow_error()
        values = self._check_range(term, count * bits)
        if values is not None:
            limbs = range(1, count + 1) if self.count > SMALL else [-(-width // bits) for width in WIDTHS]
            self.note_limits(lambda: values, [number * bits for number in limbs])
        if term.constant is None and self.count > SMALL and count > 1 and not self.circuit.is_part:
            most = count - 1

            def pick_limbs() -> int:
                assert values is not None
                return (
                    most
                    if self.circuit.hides_magnitudes
                    else max(int(values.max(initial=0)).bit_length() - 1, 0) // bits
                )

            count = 1 + self.circuit.choose(count, pick_limbs, partial(self._width_leak, bits, most))
        return count * bits

    def note_limits(self, sizes: Callable[[], Integers], limits: Sequence[int]) -> None:
        """As `Circuit.note_limits`, for sizes that are given on all rows."""
        self.circuit.note_limits(
            lambda: sizes() if self.live == ONE else np.where(self.mask, sizes(), -1), limits
        )

    def _require_limbs(self, term: Term, width: int) -> None:
        if term.constant is not None:
            self.require_zero(lift(int(term.constant >> width != 0)))
            return
        part, rest = MAX_WIDTH - MAX_WIDTH % limb_bits(self.count), term
        for start in range(part, width, part):
            chunk = self.space.wire(0, 2**part - 1, partial(self._bit_slice, term, start, part))
            self.circuit.add(Nonnegative(self.count, self.live, chunk, min(width - start, part), exact=True))
            rest = rest - chunk * (1 << start)
        self.circuit.add(Nonnegative(self.count, self.live, rest, min(width, part), exact=True))

    def _check_range(self, term: Term, width: int) -> Integers | None:
        """The values of the term if they have that many bits, for the prover."""
        if not self.circuit.proving:
            return None
        values = self.values(term)
        if values.min(initial=0) < 0:
            raise _mismatch_error()
        if int(values.max(initial=0)) >> width:
            raise TooNarrow("The numbers of a comparison are too far apart for a proof.")
        return values

    def _bit_slice(self, term: Term, start: int, bits: int = MAX_WIDTH) -> Integers:
        return integers.bit_slice(self.values(term), start, bits)

    def is_zero(self, term: Term) -> Term:
        """The bit `term == 0`."""
        _check_fits_field(term)
        if term.constant is not None:
            return lift(int(term.constant == 0))
        if ("zero", term) not in self._known:
            bit = self.space.bit(lambda: self.mask & (self.values(term) == 0), proven=False)
            self.circuit.add(IsZero(self.count, self.live, term, bit))
            self._known["zero", term] = bit
        return cast("Term", self._known["zero", term])

    def is_nonnegative(self, term: Term) -> Term:
        """The bit `term >= 0`."""
        _check_fits_field(term)
        if term.low >= 0 or term.high < 0:
            return lift(int(term.low >= 0))
        if ("sign", term) not in self._known:
            bit = self.space.bit(lambda: self.mask & (self.values(term) >= 0))
            size, flat = max(term.high, -term.low - 1), term.flat()
            distance = ((2 * bit - 1) * flat + bit - 1).within(-size - 1, size)
            if self.circuit.version == 1:
                self.require_nonnegative(distance)
            else:
                width = self._choose_width(distance, min(max(size, 1).bit_length(), self.circuit.width))
                # Unlike the distance this is linear, so a helper column holds twice as many of its lookups.
                self._require_limbs(flat + (1 - bit) * (1 << width), width)
                self._note_bound(term, 1 << width)
                if self.live == ONE:
                    self.space.sign_bits.update({bit.linear: flat, (1 - bit).linear: -1 - flat})
            self._known["sign", term] = bit
        return cast("Term", self._known["sign", term])

    def _note_bound(self, term: Term, bound: int) -> None:
        """If only one of the term's columns has no known interval, derives one from `-bound <= term < bound`."""
        circuit, (wires, low) = self.circuit, term.linear
        unknown = [(wire, factor) for wire, factor in wires if wire not in circuit.grounded]
        if self.live != ONE or term.products or len(unknown) != 1:
            return
        ((column, sign),), high = unknown, low
        for wire, factor in wires:
            if wire != column:
                ends = [factor * end for end in circuit.grounded[wire]]
                low, high = low + min(ends), high + max(ends)
        if abs(sign) == 1:
            least, most = sorted((sign * (-bound - high), sign * (bound - low)))
            circuit.note_bounds(column, least, most)

    def times(self, a: Term, b: Term) -> Term:
        """The product. Factors whose intervals would make it too large are proven to be smaller."""
        if a.size * b.size >= _ROOM:
            a, b = self._bound_factor(a), self._bound_factor(b)
        product = a * b
        _check_fits_field(product)
        return product

    def _bound_factor(self, term: Term) -> Term:
        half = 1 << self.circuit.width - 1
        if term.constant is not None or term.size <= half << _SLACK + 1:
            return term
        term = term.flat()
        if self.circuit.proving and integers.max_abs(self.values(term)) >= half:
            raise TooNarrow("The factors of a product are too large for a proof.")
        bound = self.require_nonnegative(term + half)
        return term.within(max(term.low, -half), min(term.high, bound))

    def divide(self, a: Term, b: Term) -> tuple[Term, Term]:
        """The quotient, rounded down, and the remainder of a division by a positive term."""
        if b == ONE:
            return a, ZERO
        if a.constant is not None and b.constant is not None:
            return lift(a.constant // b.constant), lift(a.constant % b.constant)
        if (key := ("divide", a, b)) in self._known:
            return cast("tuple[Term, Term]", self._known[key])
        a, b = self._bound_factor(a).flat(), self._bound_factor(b).flat()
        least = max(b.low, 1)
        low, high = min(a.low // least, 0), max(a.high // least, 0)
        quotient = self.space.wire(low, high, lambda: self.values(a) // np.maximum(self.values(b), 1))
        # Without a bound on the quotient, any remainder would have a solution in the field.
        offset = min(-low, 1 << self.circuit.width - 1)
        bound = self.require_nonnegative(quotient + offset)
        remainder = (a - quotient.within(-offset, bound) * b).flat()
        self.require_nonnegative(
            remainder.within(remainder.low, b.high - 1) if _fits_field(remainder) else remainder
        )
        remainder = remainder.within(0, 1 << b.high.bit_length() + _SLACK)
        self.require_nonnegative((b - 1 - remainder).within(-remainder.high, b.high - 1))
        result = self._known[key] = quotient, remainder.within(0, b.high - 1)
        return result

    def require_order(self, differences: Sequence[Term], *, strict: bool = False) -> Term:
        """Requires the first difference that is not 0 to be positive; returns the bit that all are 0.

        Args:
            strict: they must not all be 0.
        """
        return self.prefix_ties(differences, strict=strict)[-1]

    def prefix_ties(self, differences: Sequence[Term], *, strict: bool = False) -> list[Term]:
        """Like `require_order`, but returns for each n from 0 the bit that the first n differences are 0."""
        if not strict and all(each == ZERO for each in differences):
            return [ONE] * (len(differences) + 1)
        steps = [each.flat() for each in differences if each != ZERO] or [ZERO]
        _check_fits_field(*steps)

        def tie_mask(count: int) -> Mask:
            mask: Mask = np.logical_and.reduce([self.mask, *(self.values(it) == 0 for it in steps[:count])])
            return mask

        def gaps() -> Integers:
            first_step = integers.full(self.space.held, 1)
            for step in map(self.values, reversed(steps)):
                first_step = np.where(step != 0, step, first_step)
            return first_step - 1

        gap = None
        if len(steps) > 1:
            gap = self.space.wire(0, max(1, *(each.high for each in steps)), gaps)
            self.require_nonnegative(gap)
        bits = [ONE]
        for count, step in enumerate(steps, 1):
            still = ZERO if strict and count == len(steps) else self.space.bit(partial(tie_mask, count))
            before = bits[-1]
            self.require_zero(still * step)
            if gap is None:
                self.require_nonnegative((step - 1 + still).within(step.low - 1, step.high))
            else:
                self.require_zero(still * (1 - before))
                self.require_zero((before - still) * (step - 1 - gap))
            bits.append(still)
        counts = accumulate((each != ZERO for each in differences[:-1]), initial=0)
        return [*(bits[count] for count in counts), bits[-1]] if differences else bits[-1:]

    def _width_leak(self, bits: int, most: int, chosen: int) -> Leak | None:
        text = (
            f"the largest number that a step works out on {self.count:,} rows (such as the difference between two "
            "compared values, without its decimal point) is {range}"
        )
        low, high = chosen * bits if chosen else None, (chosen + 1) * bits if chosen < most else None
        return None if self.circuit.hides_magnitudes else exponent_range_leak(text, low, high)

    def require_lex_nonnegative(self, differences: Sequence[Term]) -> None:
        """Like `require_order`, for a caller that does not ask whether all are 0."""
        steps = [each for each in differences if each != ZERO]
        if len(steps) > 1:
            self.require_order(steps)
        elif steps:
            self.require_nonnegative(steps[0])

    def subset(self, cells: Callable[[], Mask]) -> Rows:
        """Live rows that the prover picks."""
        bit = self.space.bit(cells, proven=False)
        self.circuit.add(Zero(self.count, ONE, (bit * (bit - self.live),)))
        return Rows(self.space, bit, self)


def _fits_field(term: Term) -> bool:
    return term.size < LIMIT


def _check_fits_field(*terms: Term) -> None:
    if not all(map(_fits_field, terms)):
        raise overflow_error()


def _mismatch_error() -> StatementFalse:
    return StatementFalse("The table is not the result of the plan.")
