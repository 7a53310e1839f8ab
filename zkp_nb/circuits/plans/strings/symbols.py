"""Reads packed strings: a witness table with a row for each distinct string and a column for each symbol.

The head and the words of a string are linear in its symbols. A *walk* looks up `(state, symbol, next state)` for each
column, in a table that has only symbols below 256, and after a 0 only 0. So it also proves that the row is the one
packed form of some string.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Sequence
from functools import cache, partial
from typing import Final

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.integers import Integers, Places, distinct_rows
from zkp_nb.circuits.plans.leaks import size_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.lookups import (
    Query,
    Texts,
    int_column,
    look_up_all,
    too_many_strings_error,
)
from zkp_nb.circuits.plans.strings.memory import cache_key, gather_to_live_rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term
from zkp_nb.circuits.plans.values import NOMINAL, Value
from zkp_nb.formats.cells import packed
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np

MAX_SYMBOLS: Final = 2**26
"""Cells of one table of symbols. The prover needs about 60 bytes of memory for each."""

_WIDTHS: Final = range(8, packed.SHORT_LENGTH + 1, 8)
_LONG_WIDTHS: Final = range(2 * packed.SHORT_LENGTH, packed.MAX_LENGTH + 1, packed.SHORT_LENGTH)
_SIZES: Final = [quarters << shift for shift in range(1, 23) for quarters in (4, 5, 6, 7)]


def texts_of(rows: Rows, value: Value) -> tuple[list[bytes], Places]:
    """The distinct strings of the live rows, and the place of each row's among them; for the prover."""
    words = [rows.space.values(word)[rows.mask] for word in value.words]
    firsts, places = distinct_rows(words, len(words[0]) if words else 0)
    distinct = zip(*(word[firsts].tolist() for word in words), strict=True)
    return [*map(packed.unpack_scalar, distinct)], places


def choose_width(
    circuit: Circuit,
    texts: Texts,
    term: Term | None = None,
    *,
    compared: bool = False,
    may_be_long: bool = False,
) -> int:
    """A public number of bytes that no string exceeds.

    Args:
        term: the head of the value that has the strings, for the report of what the number discloses.
        compared: the strings also include those that the value is compared with.
    """
    widths: list[int] = [*_WIDTHS, *_LONG_WIDTHS] if may_be_long else [*_WIDTHS]

    def pick() -> int:
        longest = max(map(len, texts()), default=0)
        if longest > widths[-1]:
            raise Unsupported(
                f"A function of packed strings reads or makes one of more than {widths[-1]} bytes.",
                todo="Commit the column with the width 0.",
            )
        return next(at for at, width in enumerate(widths) if width >= longest)

    measure = "the greatest length in a comparison with" if compared else "the greatest length of"
    reveals = size_leak(measure + " {subject} is {range} bytes", widths, term)
    return widths[circuit.prefer(widths.index(64), len(widths), pick, reveals)]


def packed_cells(columns: Sequence[Term], count: int) -> list[Term]:
    """The head and that many words of the strings that have these symbols."""
    weights = map(packed.position_weight, range(len(columns)))
    head = sum((symbol * weight for symbol, weight in zip(columns, weights, strict=True)), ONE)
    pieces = (columns[at * packed.WORD : (at + 1) * packed.WORD] for at in range(count))
    return [head, *(sum((symbol * 256**at for at, symbol in enumerate(piece)), ZERO) for piece in pieces)]


class Symbols:
    """The table for a value on some rows. Empty strings fill it. Nothing is proven of it before a walk.

    Attributes:
        table: all of its rows.
        columns: one for each position.
        texts: the string of each of its rows, for the prover.
        cells: their symbols, and one more column of zeros, for the prover.
    """

    def __init__(
        self, rows: Rows, value: Value, width: int, texts: Texts, places: Callable[[], Places]
    ) -> None:
        rows.circuit.check_whole()
        self._rows, self._value, self.places = rows, value, places
        sizes = [*(each for each in _SIZES if each < rows.count), rows.count]
        sizes = [each for each in sizes if each * width <= MAX_SYMBOLS]

        def pick() -> int:
            if len(texts()) > sizes[-1]:
                raise too_many_strings_error()
            return next(at for at, size in enumerate(sizes) if size >= len(texts()))

        reveals = size_leak("the number of distinct strings of {subject} is {range}", sizes, value.number)
        default = bisect_left(sizes, rows.circuit.default_strings)
        count = sizes[rows.circuit.prefer(default, len(sizes), pick, reveals)]
        self.table, self.distinct = Rows(rows.circuit.space(count)), texts
        self.texts = cache(lambda: [*texts(), *[b""] * (count - len(texts()))])
        self.cells = cache(lambda: np.asfortranarray(packed.symbols_of(self.texts(), width + 1)))
        self.columns = [int_column(self.table.space, partial(self._column, at), 255) for at in range(width)]

    @classmethod
    def of(
        cls, rows: Rows, value: Value, supplied: tuple[int, Texts, Callable[[], Places]] | None = None
    ) -> Symbols:
        """The table of a value that is not null on these rows, shared by all functions that read it.

        Args:
            supplied: the width, the strings and their places, if the prover supplies the value.
        """

        def make() -> Symbols:
            if supplied:
                return cls(rows, value, *supplied)
            distinct = cache(lambda: texts_of(rows, value))
            width = choose_width(rows.circuit, lambda: distinct()[0], value.number)
            return cls(rows, value, width, lambda: distinct()[0], lambda: distinct()[1])

        return rows.circuit.once(cache_key(cls, rows, value), make)

    def _column(self, at: int) -> Integers:
        return self.cells()[:, at].astype(np.int64)

    def walk(self, states: Sequence[Term], places: Callable[[int], Places]) -> list[Query]:
        """The lookups of a walk through all symbols and a last 0.

        Args:
            states: the one before each symbol, and the one after the last.
            places: for a position, the row that each string looks up.
        """
        steps = zip(states[:-1], [*self.columns, ZERO], states[1:], strict=True)
        return [Query(self.table.side(step), partial(places, at)) for at, step in enumerate(steps)]

    def broadcast(self, term: Term) -> Term:
        """A column of the table, on each row of the value: each looks up its head and all of its words."""
        copy = int_column(self._rows.space, partial(self._row_cells, term)).within(term.low, term.high)
        self._look_up([copy], [term])
        return copy

    def broadcast_strings(self, columns: Sequence[Term]) -> Value:
        """The same for the strings that have these symbols."""
        terms = packed_cells(columns, packed.words_needed(len(columns)))
        head, *words = copies = [
            self._rows.space.wire(0, NOMINAL if at else 2**64 - 1, partial(self._row_cells, term))
            for at, term in enumerate(terms)
        ]
        self._look_up(copies, terms)
        return Value("text", head, words=tuple(words))

    def _row_cells(self, term: Term) -> Integers:
        return gather_to_live_rows(self._rows, self.places, lambda: self.table.space.values(term))

    def _look_up(self, copies: Sequence[Term], terms: Sequence[Term]) -> None:
        count = max(len(self._value.words), packed.words_needed(len(self.columns)))
        own = [*self._value.words, *[ZERO] * (count - len(self._value.words))]
        query = Query(self._rows.side([self._value.number, *own, *copies]), self.places)
        look_up_all([query], self.table, [*packed_cells(self.columns, count), *terms], 1)
