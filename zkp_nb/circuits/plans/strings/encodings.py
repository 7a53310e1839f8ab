"""The memory of packed strings, and the conversion of a packed string to its hash where the two encodings meet."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import cache, partial
from typing import Final

from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import public_table
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings import symbols
from zkp_nb.circuits.plans.strings.long_strings import is_long, walk_words
from zkp_nb.circuits.plans.strings.lookups import (
    GAP,
    MAX_STEPS,
    Query,
    Texts,
    choose_size,
    int_column,
    look_up_all,
    pad,
    too_many_strings_error,
)
from zkp_nb.circuits.plans.strings.memory import HashedMemory, Memory, Strings, gather_to_live_rows
from zkp_nb.circuits.plans.strings.symbols import Symbols
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term
from zkp_nb.circuits.plans.values import NOMINAL, Value
from zkp_nb.formats.cells import packed
from zkp_nb.util.arrays import np

_SYMBOLS_PER_BLOCK: Final = 256
"""How many symbols of packed strings cost about as much to order as one block of SHA-256."""


def memory_of(rows: Rows, *values: Value) -> Memory:
    """The memory for values of one encoding."""
    return (PackedMemory if any(each.words for each in values) else HashedMemory).of(rows.circuit)


def to_hashed(rows: Rows, value: Value) -> Value:
    """The prover supplies a hash, and the packed string walks through its message."""
    if value.null == ONE:
        return Value("text", ZERO, ONE, tail=ZERO, clean=True)

    def make() -> Value:
        present, memory = rows.where(value.present), HashedMemory.of(rows.circuit)
        if is_long(rows, value):
            read = cache(lambda: symbols.texts_of(present, value))
            hashed, strings = memory.new_strings(present, lambda: read()[0], lambda: read()[1])
            address = _long_string_address(present, value, strings.texts, strings.places, memory)
        else:
            table = Symbols.of(present, value)
            hashed, strings = memory.new_strings(present, table.distinct, table.places)
            address = _address(table, memory)
        present.require_zero(address - strings.address)
        return replace(hashed, null=value.null)

    return rows.once((to_hashed, value.terms), make)


def _address(table: Symbols, memory: Memory) -> Term:
    """Where the memory holds the string of each row of a value."""
    space = table.table.space
    addresses = cache(lambda: memory.addresses(table.texts()))
    lengths = cache(lambda: np.count_nonzero(table.cells(), axis=1))

    def offset(at: int) -> Integers:
        return np.asarray(np.minimum(lengths(), at))

    start = int_column(space, addresses)
    states = [
        start,
        *(start + int_column(space, partial(offset, at + 1)) for at in range(len(table.columns))),
    ]
    _require_walks(memory, table.walk([*states, states[-1]], lambda at: addresses() % GAP + offset(at)))
    return table.broadcast(start)


def _long_string_address(
    rows: Rows, value: Value, texts: Texts, places: Callable[[], Places], memory: Memory
) -> Term:
    some = cache(lambda: texts() or [b""])  # The table of pieces needs a walk to be filled with.
    start, _, queries = walk_words(
        rows, value, some, places, lambda: memory.addresses(some()),
        lambda address, symbol: address + (symbol > 0), lambda address, _: address % GAP,
    )  # fmt: skip
    _require_walks(memory, queries)
    return start


def _require_walks(memory: Memory, queries: Sequence[Query]) -> None:
    # Other plans are verified without the code for automata.
    from zkp_nb.circuits.plans.strings.runs import Runs

    Runs.of(memory).require_walks(queries)


class PackedMemory(Memory):
    """A witness table of any symbols, whose row numbers are the addresses. Walks tie it to the packed strings."""

    def texts_of(self, rows: Rows, value: Value) -> tuple[list[bytes], Places]:
        return symbols.texts_of(rows, value)

    def has_room(self, texts: Sequence[bytes], blocks: int) -> bool:
        lengths = [len(each) for each in texts if each not in self._addresses]
        room = min(blocks * _SYMBOLS_PER_BLOCK, MAX_STEPS - self._next - 1)
        return max(lengths, default=0) <= packed.MAX_LENGTH and sum(lengths) + len(lengths) <= room

    def _admit(self, text: bytes) -> None:
        if self._next > MAX_STEPS:
            raise too_many_strings_error()

    def _witness_value(self, rows: Rows, texts: Texts, places: Callable[[], Places]) -> Value:
        width = symbols.choose_width(self.circuit, texts, may_be_long=self.circuit.version > 2)
        count = packed.words_needed(width)
        cells = cache(lambda: np.array([packed.pack_scalar(it, count) for it in texts()], object))

        def part(at: int, high: int) -> Term:
            def distinct() -> Integers:
                return cells().reshape(-1, 1 + count)[:, at]

            return rows.space.wire(0, high, lambda: gather_to_live_rows(rows, places, distinct))

        value = Value("text", part(0, 2**64 - 1), words=tuple(part(1 + at, NOMINAL) for at in range(count)))
        if not is_long(rows, value):
            Symbols.of(rows, value, (width, texts, places))
        return value

    def _locate(self, rows: Rows, value: Value, texts: Texts, places: Callable[[], Places]) -> Strings:
        if is_long(rows, value):
            return Strings(self, rows, _long_string_address(rows, value, texts, places, self), texts, places)
        table = Symbols.of(rows, value)
        return Strings(self, rows, _address(table, self), table.distinct, table.places)

    def close(self, reads: Sequence[Query]) -> None:
        space = self.circuit.space(
            choose_size(
                self.circuit, 256, MAX_STEPS, lambda: self._next, "bytes in the distinct packed strings"
            )
        )
        table, cells = Rows(space), cache(lambda: pad(self._symbols(), space.rows))
        symbol, more = int_column(space, cells, 255), int_column(space, lambda: np.sign(cells()), 1)
        listed = public_table(self.circuit, [(each, int(each > 0)) for each in range(256)])
        look_up_all([Query(table.side([symbol, more]), cells)], *listed, 1)
        look_up_all(reads, table, [space.index, symbol], 2)
        look_up_all(self.walks, table, [space.index, symbol, space.index + more], 7)

    def _symbols(self) -> Integers:
        # 0xFF plus 1 wraps around to the symbol 0.
        data = np.frombuffer(b"".join(each + b"\xff" for each in self._addresses), np.uint8)
        return (data + np.uint8(1)).astype(np.int64)
