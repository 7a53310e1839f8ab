"""Bitwise functions of 32-bit words, by lookups of spread bits as in halo2's SHA-256 gadget.

The spread of a number has its binary digits as digits in base 4. A sum of three spreads has no carries: its even
bits are the XOR of the three numbers, and its odd bits are their majority.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache, partial
from itertools import pairwise
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.circuit import Space
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.keys import public_table
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.lookups import Query, int_column, look_up_all
from zkp_nb.circuits.plans.strings.sha256_trace import Words, majority, rotate
from zkp_nb.circuits.plans.terms import ZERO, Term, lift
from zkp_nb.util.arrays import np

_WIDTH: Final = 11
_THIRDS: Final = (0, 11, 22)
_TOGETHER: Final = 8
_ONES: Final = (4**32 - 1) // 3


@cache
def _spread_table() -> list[tuple[int, int, int]]:
    return [
        (width, value, int(f"{value:b}", 4)) for width in range(1, _WIDTH + 1) for value in range(1 << width)
    ]


@cache
def _spreads() -> Integers:
    return np.array([spread for width, _, spread in _spread_table() if width == _WIDTH], np.int64)


class Spread(NamedTuple):
    """The spread of a word, and for the prover that word."""

    term: Term
    words: Callable[[], Words]

    def invert(self) -> Spread:
        """The spread of the bitwise complement."""
        return Spread(_ONES - self.term, lambda: ~self.words())


NO_BITS: Final = Spread(ZERO, lambda: np.zeros(1, np.uint32))


class Word(NamedTuple):
    """A word in pieces, each with the number of its lowest bit, its value and its spread."""

    pieces: Sequence[tuple[int, Term, Term]]
    words: Callable[[], Words]

    @property
    def value(self) -> Term:
        """The word as a number."""
        return sum((value * 2**low for low, value, _ in self.pieces), ZERO)

    def rotate(self, by: int) -> Spread:
        """The spread after a right rotation. A piece must start at bit `by`."""
        term = sum((spread * 4 ** ((low - by) % 32) for low, _, spread in self.pieces), ZERO)
        return Spread(term, (lambda: rotate(self.words(), by)) if by else self.words)

    def shift(self, by: int) -> Spread:
        """The spread after a right shift. A piece must start at bit `by`."""
        term = sum((spread * 4 ** (low - by) for low, _, spread in self.pieces if low >= by), ZERO)
        return Spread(term, lambda: self.words() >> np.uint32(by))


class Bitwise:
    """Words on every row of a space. Nothing is proven before `close`."""

    def __init__(self, space: Space) -> None:
        self._rows = Rows(space)
        self._pairs: list[Query] = []
        self._spreads: list[Query] = []
        self._values: list[Query] = []

    def word(self, words: Callable[[], Words], cuts: Sequence[int]) -> Word:
        """A witness word, split at the bit positions `cuts` into pieces of at most 11 bits."""
        pieces = []
        for low, high in pairwise((0, *cuts, 32)):
            cells = partial(_bit_slice, words, low, high - low)
            value, spread = self._value(cells), self._spread(cells)
            self._queue_lookup(self._pairs, [lift(high - low), value, spread], cells, high - low)
            pieces.append((low, value, spread))
        return Word(pieces, words)

    def number(self, cells: Callable[[], Integers], width: int) -> Term:
        """A witness number, range-checked to `width` bits, which is at most 11."""
        value = self._value(cells)
        self._queue_lookup(self._values, [lift(width), value], cells, width)
        return value

    def xor(self, x: Spread, y: Spread, z: Spread) -> Term:
        """The XOR of three words."""
        return self._xor_or_majority(x, y, z, odd=False)

    def majority(self, x: Spread, y: Spread, z: Spread = NO_BITS) -> Term:
        """The bitwise majority of three words, which is the AND of two."""
        return self._xor_or_majority(x, y, z, odd=True)

    def _xor_or_majority(self, x: Spread, y: Spread, z: Spread, *, odd: bool) -> Term:
        """The even or the odd bits of the sum."""
        even_words = cache(lambda: x.words() ^ y.words() ^ z.words())
        odd_words = cache(lambda: majority(x.words(), y.words(), z.words()))
        rest, result = x.term + y.term + z.term, ZERO
        for is_odd, words in ((True, odd_words), (False, even_words)):
            for low in reversed(_THIRDS):
                cells = partial(_bit_slice, words, low, _WIDTH)
                # The last piece is what the others leave of the sum, which saves a column and a constraint.
                spread = self._spread(cells) if is_odd or low else rest
                rest -= spread * (4**low << is_odd)
                if is_odd == odd:
                    value = self._value(cells)
                    self._queue_lookup(self._pairs, [lift(_WIDTH), value, spread], cells, _WIDTH)
                    result += value * 2**low
                else:
                    self._queue_lookup(self._spreads, [spread], cells, _WIDTH)
        return result

    def close(self) -> None:
        """Proves all lookups."""
        table, (width, value, spread) = public_table(self._rows.circuit, _spread_table())
        look_up_all(self._pairs, table, [width, value, spread], _TOGETHER)
        look_up_all(self._spreads, table, [spread], _TOGETHER)
        look_up_all(self._values, table, [width, value], _TOGETHER)

    def _value(self, cells: Callable[[], Integers]) -> Term:
        return int_column(self._rows.space, cells, 2**_WIDTH - 1)

    def _spread(self, cells: Callable[[], Integers]) -> Term:
        return int_column(self._rows.space, lambda: _spreads()[cells()], 4**_WIDTH // 3)

    def _queue_lookup(
        self, queries: list[Query], key: list[Term], cells: Callable[[], Integers], width: int
    ) -> None:
        queries.append(Query(self._rows.side(key), lambda: cells() + 2**width - 2))


def _bit_slice(words: Callable[[], Words], low: int, width: int) -> Integers:
    return np.asarray(words() >> np.uint32(low) & np.uint32(2**width - 1), np.int64)
