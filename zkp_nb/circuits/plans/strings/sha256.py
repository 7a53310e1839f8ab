"""Opens the hashes of strings: proves SHA-256 of each, and lays their bytes out at consecutive addresses."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from functools import cache, partial

from zkp_nb.circuits.plans.circuit import Circuit, Space
from zkp_nb.circuits.plans.constraints import Side
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import public_table
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.bitwise import Bitwise, Spread, Word
from zkp_nb.circuits.plans.strings.lookups import GAP, Query, int_column, look_up_all, pad, require_zero
from zkp_nb.circuits.plans.strings.sha256_trace import FINAL, ROWS, TAG, Control, Trace, Words, controls
from zkp_nb.circuits.plans.terms import ZERO, Term, lift
from zkp_nb.util.arrays import np


class _Links:
    """Columns that are sums of terms of earlier rows. One balance on the row number proves all of them."""

    def __init__(self, space: Space) -> None:
        self._rows = Rows(space)
        self._received: list[Term] = []
        self._sent: dict[Term, dict[int, Term]] = defaultdict(dict)

    def lagged_sum(self, terms: Mapping[int, Term]) -> Term:
        """A column whose row i is the sum of `terms[lag]` at row `i - lag`. Rows before the first count as 0."""
        space = self._rows.space

        def cells() -> Integers:
            return np.asarray(sum(_lag(space.values(term), by) for by, term in terms.items()))

        total = int_column(space, cells)
        self.define(total, {lift(by): term for by, term in terms.items()})
        return total

    def define(self, total: Term, terms: Mapping[Term, Term]) -> None:
        """Requires `total` to be the sums that result if each row i adds `terms[distance]` to row `i + distance`."""
        for distance, term in terms.items():
            self._sent[distance][len(self._received)] = term
        self._received.append(total)

    def close(self) -> None:
        rows, index, senders = self._rows, self._rows.space.index, []
        for distance, terms in self._sent.items():
            within = rows.where(rows.space.first(rows.count - (distance.constant or 0)))
            amounts = [terms.get(at, ZERO) for at in range(len(self._received))]
            senders.append(within.side([index + distance], amounts))
        rows.circuit.balance(senders, [rows.side([index], self._received)])


def _lag(cells: Integers, by: int) -> Integers:
    return np.concatenate([np.zeros(by, cells.dtype), cells[:-by]])


class Hashes:
    """A witness table that computes `blocks` blocks of SHA-256.

    Args:
        texts: the strings in the order of their addresses, for the prover. Empty strings fill the other blocks.
        tag: is hashed before each string. It has the length of `TAG`.
    """

    def __init__(
        self, circuit: Circuit, blocks: int, texts: Callable[[], Sequence[bytes]], tag: bytes = TAG
    ) -> None:
        self._blocks, self._space = blocks, circuit.space(ROWS * blocks)
        self._trace = trace = cache(lambda: Trace(texts(), tag))
        links, bits = _Links(self._space), Bitwise(self._space)
        self._control = control = self._control_columns(controls(tag))
        links.define(control["state"], {lift(1): control["following"]})

        self._byte = bits.number(lambda: trace().byte.astype(np.int64), 8)
        require_zero(self._space, (1 - control["free"]) * self._byte - control["fixed"])
        self._w = self._message_schedule(links, bits)
        self._a, self._e = self._prove_rounds(links, bits)

        advance = control["data"] + control["mark"] * (GAP + 1)
        self._address = int_column(self._space, lambda: _lag(np.cumsum(self._space.values(advance)), 1))
        links.define(self._address, {lift(1): self._address + advance})
        self._symbols = Rows(self._space, control["data"] + control["mark"])
        self._symbol = self._byte + 1 - control["mark"] * 0x81
        links.close()
        bits.close()

    def _control_columns(self, listed: Sequence[Control]) -> dict[str, Term]:
        """A `Control` for each row."""
        table, key = public_table(self._space.circuit, listed)

        def cells(field: int) -> Integers:
            return np.array(listed, np.int64)[:, field][self._trace().control]

        columns = [
            int_column(self._space, partial(cells, at), max(values))
            for at, values in enumerate(zip(*listed, strict=True))
        ]
        look_up_all([Query(Rows(self._space).side(columns), lambda: self._trace().control)], table, key, 1)
        return dict(zip(Control._fields, columns, strict=True))

    def _message_schedule(self, links: _Links, bits: Bitwise) -> Term:
        space, control = self._space, self._control
        placed = int_column(space, lambda: space.values(control["place"] * self._byte))
        require_zero(space, control["place"] * self._byte - placed)
        given = int_column(space, lambda: self._trace().w * (1 - space.values(control["scheduled"])))
        links.define(given, {-control["back"]: placed})
        w = bits.word(lambda: self._trace().w, (3, 7, 10, 17, 18, 19, 30))
        small_0 = bits.xor(w.rotate(7), w.rotate(18), w.shift(3))
        small_1 = bits.xor(w.rotate(17), w.rotate(19), w.shift(10))
        scheduled = links.lagged_sum({2: small_1, 7: w.value, 15: small_0, 16: w.value})
        self._require_wrapping_sum(bits, w, given + control["scheduled"] * scheduled)
        return w.value

    def _prove_rounds(self, links: _Links, bits: Bitwise) -> tuple[Term, Term]:
        """Each row holds the `a` and `e` that it computes. The other six words are those of the rows before."""
        control = self._control
        a = bits.word(lambda: self._trace().a, (2, 13, 22))
        e = bits.word(lambda: self._trace().e, (6, 11, 18, 25))

        def lag(word: Word, by: int) -> Spread:
            def words() -> Words:
                return _lag(word.words(), by)

            return Spread(links.lagged_sum({by: word.rotate(0).term}), words)

        own = e.rotate(0)
        first = bits.xor(e.rotate(6), e.rotate(11), e.rotate(25))
        first += bits.majority(own, lag(e, 1)) + bits.majority(own.invert(), lag(e, 2))
        second = bits.xor(a.rotate(2), a.rotate(13), a.rotate(22))
        second += bits.majority(a.rotate(0), lag(a, 1), lag(a, 2))
        for word, constant, computed in (
            (a, control["for_a"], {1: first + second, 4: e.value}),
            (e, control["for_e"], {1: first, 4: e.value + a.value}),
        ):
            total = constant + control["is_round"] * (links.lagged_sum(computed) + self._w)
            kept, chained = links.lagged_sum({4: word.value}), links.lagged_sum({68: word.value})
            self._require_wrapping_sum(bits, word, total, control["keeps"] * kept + control["adds"] * chained)
        return a.value, e.value

    def _require_wrapping_sum(self, bits: Bitwise, word: Word, *summands: Term) -> None:
        """Requires a word to be a sum modulo 2^32."""
        space = self._space
        carry = bits.number(lambda: np.asarray(sum(map(space.values, summands))) >> 32, 3)
        linear = sum((Term(each.linear, 0, 0, space) for each in summands), -word.value - carry * 2**32)
        # Put together by hand: adding the products would store them in columns of their own.
        products = tuple(product for each in summands for product in each.products)
        require_zero(space, Term(linear.linear, 0, 0, space, products))

    def read(self, queries: Sequence[Query]) -> None:
        """Proves keys (address, symbol). A symbol is a byte plus 1, or 0 at the end of a string.

        `Query.places` gives the index of each symbol in the concatenated strings.
        """
        look_up_all(self._reindex(queries), self._symbols, [self._address, self._symbol], 2)

    def symbol_side(self, places: Callable[[], Places]) -> Side:
        """Returns its side of a balance with the keys of `read`, in which the symbols at these indices are read."""

        def use_counts() -> Integers:
            return np.bincount(np.flatnonzero(self._symbols.mask)[places()], minlength=self._space.rows)

        return self._symbols.side([self._address, self._symbol], [int_column(self._space, use_counts)])

    def walk(self, queries: Sequence[Query]) -> None:
        """Like `read`, for keys (address, symbol, next address). A byte 0xFF has no packed form, so it is left out."""
        if queries:
            table = self._symbols.subset(
                lambda: self._symbols.mask & (self._symbols.values(self._symbol) < 256)
            )
            table.require_nonnegative(255 - self._symbol)
            key = [self._address, self._symbol, self._address + self._control["data"]]
            look_up_all(self._reindex(queries), table, key, 7)

    def _reindex(self, queries: Sequence[Query]) -> list[Query]:
        rows = cache(lambda: np.flatnonzero(self._symbols.mask))

        def places(query: Query) -> Places:
            return rows()[query.places()]

        return [Query(each.side, partial(places, each)) for each in queries]

    def locate(self, queries: Sequence[Query]) -> None:
        """Proves keys (head, tail, address of the string). `Query.places` gives the index of each string."""
        table, trace = Rows(self._space), self._trace
        space, state = self._space.circuit.space(self._blocks), self._control["state"]
        listed = Rows(space)
        starts = cache(lambda: pad(trace().starts, space.rows, trace().starts[0]))
        ends = cache(lambda: pad(trace().ends, space.rows, trace().ends[0]))

        def at_row(term: Term, places: Callable[[], Places]) -> Term:
            return int_column(space, lambda: self._space.values(term)[places()], 2**32)

        def step(number: int) -> Callable[[], Places]:
            return lambda: ends() + number

        base, start = int_column(space, ends), at_row(self._address, starts)
        length = int_column(space, lambda: pad(trace().lengths, space.rows, trace().lengths[0]))
        look_up_all([Query(listed.side([ZERO, start]), starts)], table, [state, self._address], 1)
        last_word = listed.side([base + 19, (length + len(TAG)) * 8])
        look_up_all([Query(last_word, step(19))], table, [self._space.index, self._w], 1)

        steps = (71, 70, 69, 68)
        digest = [at_row(term, step(each)) for term in (self._a, self._e) for each in steps]
        end = start + length + GAP + 1
        words = [
            Query(listed.side([base + offset, lift(ROWS * FINAL + offset), end, a, e]), step(offset))
            for offset, a, e in zip(steps, digest[:4], digest[4:], strict=True)
        ]
        look_up_all(words, table, [self._space.index, state, self._address, self._a, self._e], 4)

        # A tail leaves out the last byte of the digest.
        top = int_column(space, lambda: space.values(digest[7]) >> 8, 2**24 - 1)
        low = (digest[7] - top * 256).within(0, 255)
        for term in (top, low, 255 - low):
            listed.require_nonnegative(term)
        tail = sum((word * 2 ** (24 + 32 * at) for at, word in enumerate(reversed(digest[2:7]))), top)
        look_up_all(queries, listed, [digest[0] * 2**32 + digest[1], tail, start], 4)
