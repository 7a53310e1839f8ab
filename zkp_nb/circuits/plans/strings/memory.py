"""The strings that one plan opens. In a memory, each lies at one address, however many functions read or make it."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache, partial
from typing import ClassVar, Final, NamedTuple, Self

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.lookups import (
    GAP,
    Query,
    Texts,
    block_count,
    choose_size,
    int_column,
    too_many_strings_error,
)
from zkp_nb.circuits.plans.strings.scratch import ScratchTable
from zkp_nb.circuits.plans.terms import ZERO, Term
from zkp_nb.circuits.plans.values import NOMINAL, Value
from zkp_nb.formats.cells.encoding import HASH_TAGS, hash_scalar
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np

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
        scratch: gives the addresses of intermediate strings.
    """

    memory: Memory
    rows: Rows
    address: Term
    texts: Texts
    places: Callable[[], Places]
    scratch: ScratchTable | None = None

    def addresses(self) -> Places:
        """Returns the address of each distinct string, for the prover."""
        return (self.scratch or self.memory).addresses(self.texts())


def gather_to_live_rows(rows: Rows, places: Callable[[], Places], cells: Callable[[], Integers]) -> Integers:
    """The cells at these places on the live rows, and 0 on the others."""
    distinct = cells()
    filled = np.zeros(rows.count, distinct.dtype)
    filled[rows.mask] = distinct[places()]
    return filled


class Memory(ABC):
    """Symbols at addresses, for the strings of one encoding. It collects lookups, which `close` proves.

    Attributes:
        walks: lookups of (address, symbol, next address), where the end of a string is followed by itself.
    """

    gap: ClassVar[int] = 0
    """Addresses that are skipped after each string."""

    def __init__(self, circuit: Circuit) -> None:
        circuit.check_whole()
        self.circuit = circuit
        self.walks: list[Query] = []
        self._addresses: dict[bytes, int] = {}
        self._next = 0

    @classmethod
    def of(cls, circuit: Circuit) -> Self:
        """The memory of a circuit."""
        return circuit.once(cls, partial(cls, circuit))

    def addresses(self, texts: Iterable[bytes]) -> Places:
        """The address of each string, for the prover. A new one gets the next."""
        addresses = []
        for text in texts:
            if text not in self._addresses:
                self._addresses[text] = self._next
                self._next += self.gap + len(text) + 1
                self._admit(text)
            addresses.append(self._addresses[text])
        return np.array(addresses, np.int64)

    def open_strings(self, rows: Rows, value: Value) -> Strings:
        """The strings of a value, on the rows where it is not null."""
        present = rows.where(value.present)

        def make() -> Strings:
            distinct = cache(lambda: self.texts_of(present, value))
            return self._locate(present, value, lambda: distinct()[0], lambda: distinct()[1])

        return self.circuit.once(cache_key(Strings, present, value), make)

    def new_strings(self, rows: Rows, texts: Texts, places: Callable[[], Places]) -> tuple[Value, Strings]:
        """A witness string on each live row. The caller must constrain its content."""
        value = self._witness_value(rows, texts, places)
        key = cache_key(Strings, rows, value)
        return value, self.circuit.once(key, lambda: self._locate(rows, value, texts, places))

    @abstractmethod
    def texts_of(self, rows: Rows, value: Value) -> tuple[list[bytes], Places]:
        """The distinct strings of the live rows, and the place of each row's among them; for the prover."""

    @abstractmethod
    def has_room(self, texts: Sequence[bytes], blocks: int) -> bool:
        """Whether these strings can be opened too, for the cost of so many blocks of SHA-256; for the prover."""

    @abstractmethod
    def close(self, reads: Sequence[Query]) -> None:
        """Proves the addresses of all strings, the walks, and these lookups of (address, symbol)."""

    @abstractmethod
    def _admit(self, text: bytes) -> None:
        """Counts a new string, or refuses it."""

    @abstractmethod
    def _witness_value(self, rows: Rows, texts: Texts, places: Callable[[], Places]) -> Value:
        """Witness columns with the cells of these strings."""

    @abstractmethod
    def _locate(self, rows: Rows, value: Value, texts: Texts, places: Callable[[], Places]) -> Strings:
        """Requires the value's string to be at some address on each live row."""


class HashedMemory(Memory):
    """The messages of the table of hashes. Each begins with `tag`."""

    gap = GAP
    tag: ClassVar[bytes] = HASH_TAGS["text"]

    def __init__(self, circuit: Circuit) -> None:
        super().__init__(circuit)
        self._by_head: dict[int, bytes] = {}
        self._blocks = 0
        self._located: list[Query] = []
        self._scratch = ScratchTable(circuit, self._addresses)
        self._intermediate: dict[Term, Strings] = {}

    def open_strings(self, rows: Rows, value: Value) -> Strings:
        return self._intermediate.get(value.number) or super().open_strings(rows, value)

    def new_intermediate(
        self, rows: Rows, texts: Texts, places: Callable[[], Places]
    ) -> tuple[Value, Strings]:
        """Like `new_strings`, but the value holds an address in place of a hash, so only `open_strings` may read it."""
        address = int_column(
            rows.space, lambda: gather_to_live_rows(rows, places, lambda: self._scratch.addresses(texts()))
        )
        strings = self._intermediate[address] = Strings(self, rows, address, texts, places, self._scratch)
        return Value("text", address, tail=ZERO), strings

    def _admit(self, text: bytes) -> None:
        self._blocks += block_count(len(text))
        if len(text) > MAX_BYTES:
            raise Unsupported(f"String functions are proven for strings of at most {MAX_BYTES:,} bytes.")
        if self._blocks > MAX_BLOCKS:
            raise too_many_strings_error()

    def known_strings(self) -> Mapping[int, bytes]:
        """The literals, and the strings that functions have read or made, by their heads; for the prover."""
        self._record_hashes(each.encode(errors="replace") for each in self.circuit.string_literals)
        return self._by_head

    def texts_of(self, rows: Rows, value: Value) -> tuple[list[bytes], Places]:
        words = integers.to_uint64(rows.space.values(value.number)[rows.mask])
        heads, places = np.unique(words, return_inverse=True)
        if len(heads) > MAX_BLOCKS:
            raise too_many_strings_error()
        wanted = heads.tolist()
        if any(each not in self._by_head for each in wanted):
            self.known_strings()
        for committed in self.circuit.columns():
            missing = [head for head in wanted if head not in self._by_head]
            if not missing:
                break
            self._by_head |= committed.strings_by_head(np.array(missing, np.uint64))
        if any(each not in self._by_head for each in wanted):
            raise Unsupported(
                "The strings of a column are not available, only their hashes.",
                todo="Prove the step from the frame that holds the strings.",
            )
        return [self._by_head[each] for each in wanted], places

    def has_room(self, texts: Sequence[bytes], blocks: int) -> bool:
        lengths = [len(each) for each in texts if each not in self._addresses]
        room = min(blocks, MAX_BLOCKS - self._blocks)
        return max(lengths, default=0) <= MAX_BYTES and sum(map(block_count, lengths)) <= room

    def _witness_value(self, rows: Rows, texts: Texts, places: Callable[[], Places]) -> Value:
        hashes = cache(lambda: np.array(self._record_hashes(texts()), object).reshape(-1, 2))

        def part(at: int, high: int) -> Term:
            return rows.space.wire(
                0, high, lambda: gather_to_live_rows(rows, places, lambda: hashes()[:, at])
            )

        return Value("text", part(0, 2**64 - 1), tail=part(1, NOMINAL))

    def _record_hashes(self, texts: Iterable[bytes]) -> list[tuple[int, int]]:
        hashes = []
        for text in texts:
            hashes.append(hash_scalar("text", text))
            self._by_head[hashes[-1][0]] = text
        return hashes

    def _locate(self, rows: Rows, value: Value, texts: Texts, places: Callable[[], Places]) -> Strings:
        addresses = cache(lambda: self.addresses(texts()))
        address = int_column(rows.space, lambda: gather_to_live_rows(rows, places, addresses))
        side = rows.side([value.number, value.tail or ZERO, address])
        self._located.append(Query(side, lambda: addresses()[places()] // GAP))
        return Strings(self, rows, address, texts, places)

    def close(self, reads: Sequence[Query]) -> None:
        # Few plans open a hashed string, and the others are verified without this code.
        from zkp_nb.circuits.plans.strings.sha256 import Hashes

        blocks = choose_size(
            self.circuit, 8, MAX_BLOCKS, lambda: self._blocks, "64-byte blocks in the distinct strings"
        )
        hashes = Hashes(
            self.circuit, blocks, lambda: [*self._addresses, *[b""] * (blocks - self._blocks)], self.tag
        )
        hashes.locate(self._located)
        if self._intermediate:
            self._scratch.read(reads, hashes)
        else:
            hashes.read(reads)
        hashes.walk(self.walks)


def cache_key(gadget: type, rows: Rows, value: Value) -> tuple[object, ...]:
    """The cache key of a gadget for the strings of some rows."""
    return gadget, rows.count, rows.live, value.number, value.rest
