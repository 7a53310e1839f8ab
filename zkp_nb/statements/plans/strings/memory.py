"""The strings that one plan opens. Each lies at one address, however many functions read or make it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from functools import cache, partial
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.plan.expressions import Unsupported
from zkp_nb.statements.plans import integers
from zkp_nb.statements.plans.circuit import Circuit
from zkp_nb.statements.plans.integers import Integers, Places
from zkp_nb.statements.plans.rows import Rows
from zkp_nb.statements.plans.strings.lookups import Query, column, rounded_size, too_many_strings
from zkp_nb.statements.plans.strings.sha256 import GAP, Hashes
from zkp_nb.statements.plans.strings.sha256_trace import blocks_of
from zkp_nb.statements.plans.terms import ZERO, Term
from zkp_nb.statements.plans.values import Value
from zkp_nb.table.cells import hash_scalar

MAX_BYTES: Final = 65_536
"""The longest string that is opened."""

MAX_BLOCKS: Final = 2**17
"""Blocks of SHA-256 in one plan. The prover needs about 150 kB of memory for each."""


class Strings(NamedTuple):
    """A string on each live row. The functions are the prover's.

    Attributes:
        address: of its first symbol.
        texts: the distinct strings.
        places: the place of each live row's string among them.
    """

    rows: Rows
    address: Term
    texts: Callable[[], Sequence[bytes]]
    places: Callable[[], Places]


def on_live_rows(rows: Rows, places: Callable[[], Places], cells: Callable[[], Integers]) -> Integers:
    """The cells at these places on the live rows, and 0 on the others."""
    given = cells()
    found = np.zeros(rows.count, given.dtype)
    found[rows.mask] = given[places()]
    return found


class Memory:
    """Collects what is looked up in the table of hashes, which `close` builds."""

    def __init__(self, circuit: Circuit) -> None:
        self._circuit = circuit
        self._by_head: dict[int, bytes] = {}
        self._addresses: dict[bytes, int] = {}
        self._next = self._blocks = 0
        self._located: list[Query] = []

    @classmethod
    def of(cls, circuit: Circuit) -> Memory:
        """The one of a circuit."""
        return circuit.once("memory", partial(cls, circuit))

    def addresses(self, texts: Iterable[bytes]) -> Places:
        """The address of each string, for the prover. A new one gets the next."""
        found = []
        for text in texts:
            if text not in self._addresses:
                self._addresses[text] = self._next
                self._next += GAP + len(text) + 1
                self._blocks += blocks_of(len(text))
                if len(text) > MAX_BYTES:
                    raise Unsupported(
                        f"String functions are proven for strings of at most {MAX_BYTES:,} bytes."
                    )
                if self._blocks > MAX_BLOCKS:
                    raise too_many_strings()
            found.append(self._addresses[text])
        return np.array(found, np.int64)

    def texts_of(self, rows: Rows, value: Value) -> tuple[list[bytes], Places]:
        """The distinct strings of the live rows, and the place of each row's among them; for the prover."""
        words = integers.to_words(rows.space.values(value.number)[rows.mask])
        heads, places = np.unique(words, return_inverse=True)
        if len(heads) > MAX_BLOCKS:
            raise too_many_strings()
        wanted = heads.tolist()
        if any(each not in self._by_head for each in wanted):
            self._learn(each.encode(errors="replace") for each in self._circuit.string_literals)
        for each in self._circuit.columns():
            missing = [head for head in wanted if head not in self._by_head]
            if not missing:
                break
            self._by_head |= each.strings(np.array(missing, np.uint64))
        if any(each not in self._by_head for each in wanted):
            raise Unsupported(
                "The strings of a column are not available, only their hashes.",
                todo="Prove the step from the frame that holds the strings.",
            )
        return [self._by_head[each] for each in wanted], places

    def has_room(self, texts: Sequence[bytes], blocks: int) -> bool:
        """Whether these strings can be opened too, with so many more blocks; for the prover."""
        lengths = [len(each) for each in texts if each not in self._addresses]
        room = min(blocks, MAX_BLOCKS - self._blocks)
        return max(lengths, default=0) <= MAX_BYTES and sum(map(blocks_of, lengths)) <= room

    def opened(self, rows: Rows, value: Value) -> Strings:
        """The strings of a value, on the rows where it is not null."""
        present = rows.where(value.present)

        def make() -> Strings:
            found = cache(lambda: self.texts_of(present, value))
            return self._placed(present, value, lambda: found()[0], lambda: found()[1])

        return self._circuit.once(_key(present, value), make)

    def made(
        self, rows: Rows, texts: Callable[[], Sequence[bytes]], places: Callable[[], Places]
    ) -> tuple[Value, Strings]:
        """Any string on each live row. The caller proves which."""
        hashes = cache(lambda: np.array(self._learn(texts()), object).reshape(-1, 2))

        def part(at: int, high: int) -> Term:
            return rows.space.wire(0, high, lambda: on_live_rows(rows, places, lambda: hashes()[:, at]))

        value = Value("text", part(0, 2**64 - 1), tail=part(1, 2**184))
        return value, self._circuit.once(_key(rows, value), lambda: self._placed(rows, value, texts, places))

    def _learn(self, texts: Iterable[bytes]) -> list[tuple[int, int]]:
        found = []
        for text in texts:
            found.append(hash_scalar("text", text))
            self._by_head[found[-1][0]] = text
        return found

    def _placed(
        self, rows: Rows, value: Value, texts: Callable[[], Sequence[bytes]], places: Callable[[], Places]
    ) -> Strings:
        addresses = cache(lambda: self.addresses(texts()))
        address = column(rows.space, lambda: on_live_rows(rows, places, addresses))
        side = rows.side([value.number, value.tail or ZERO, address])
        self._located.append(Query(side, lambda: addresses()[places()] // GAP))
        return Strings(rows, address, texts, places)

    def close(self, reads: Sequence[Query]) -> None:
        """Proves the addresses of all strings, and these lookups of (address, symbol)."""
        blocks = rounded_size(self._circuit, 8, MAX_BLOCKS, lambda: self._blocks)
        hashes = Hashes(self._circuit, blocks, lambda: [*self._addresses, *[b""] * (blocks - self._blocks)])
        hashes.locate(self._located)
        hashes.read(reads)


def _key(rows: Rows, value: Value) -> tuple[object, ...]:
    return Strings, rows.count, rows.live, value.number, value.tail
