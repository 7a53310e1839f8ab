"""Holds strings beside the table of hashes, without proving a hash (specification, strings: intermediate strings)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import cache
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.lookups import GAP, MAX_STEPS, Query, choose_size, int_column, pad
from zkp_nb.util.arrays import np

if TYPE_CHECKING:
    from zkp_nb.circuits.plans.strings.sha256 import Hashes

FIRST_ADDRESS: Final = GAP // 2
"""The table of hashes has fewer than 2^24 symbols, so none of its addresses lies in the scratch table."""


class ScratchTable:
    """A witness column of any symbols. The run that writes a string fixes those at its addresses.

    Args:
        hashed: the addresses of the strings that the table of hashes holds so far, for the prover.
    """

    def __init__(self, circuit: Circuit, hashed: Mapping[bytes, int]) -> None:
        self._circuit, self._hashed = circuit, hashed
        self._addresses: dict[bytes, int] = {}
        self._symbols = list[int]()

    def addresses(self, texts: Iterable[bytes]) -> Places:
        """Returns the address of each string, for the prover. One that is hashed anyway is not copied."""
        return np.array([self._address(text) for text in texts], np.int64)

    def _address(self, text: bytes) -> int:
        if text not in self._addresses:
            self._addresses[text] = self._hashed[text] if text in self._hashed else self._append(text)
        return self._addresses[text]

    def _append(self, text: bytes) -> int:
        address = FIRST_ADDRESS + len(self._symbols)
        self._symbols += [*(byte + 1 for byte in text), 0]
        return address

    def read(self, queries: Sequence[Query], hashes: Hashes) -> None:
        """Proves that each key (address, symbol) is in this table or in the table of hashes."""
        size = choose_size(
            self._circuit, 256, MAX_STEPS, lambda: len(self._symbols), "bytes in intermediate strings"
        )
        space = self._circuit.space(size)
        places = cache(lambda: np.concatenate([query.places() for query in queries]))

        def use_counts() -> Integers:
            return np.bincount(places()[places() >= FIRST_ADDRESS] - FIRST_ADDRESS, minlength=size)

        symbol = int_column(space, lambda: pad(np.array(self._symbols, np.int64), size))
        own = Rows(space).side([space.index + FIRST_ADDRESS, symbol], [int_column(space, use_counts)])
        hashed = hashes.symbol_side(lambda: places()[places() < FIRST_ADDRESS])
        self._circuit.balance([query.side for query in queries], [hashed, own])
