"""Ties a witness column to a shuffle by one random weighted sum (specification, plans: summed shuffles).

The program holds only the sum, so its size does not grow with the rows. The weights are hashed from the shuffle and
from the id of the witness table, which fixes the column before they are known.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from hashlib import sha512
from operator import mul
from typing import Final, NamedTuple

from zkp_nb.circuits.programs.positional import Weights, block_bits
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.plan.shuffles import Shuffle

SUMMED_SHUFFLES_FORMAT: Final = 11
"""The format version of a statement whose shuffles are summed."""

_BLOCK_ROWS: Final = 1024


class ShuffleSums(NamedTuple):
    """The weights of a shuffle's rows, and the weighted sum of each of its `columns`."""

    weights: Weights
    sums: tuple[int, ...]


@lru_cache(maxsize=8)
def shuffle_sums(shuffle: Shuffle, witness_id: str, *, by_powers: bool = False) -> ShuffleSums:
    """What the columns of a shuffle must add up to, if they are in the witness table with this id.

    Args:
        by_powers: the weight of a row is `rho` to the power of its number.
    """
    text = f"zkp_nb/shuffle/v1 {witness_id} {shuffle.rows} {shuffle.seed} {shuffle.draw} {shuffle.recipe}"
    weights = Weights(gamma=hash_to_field(f"gamma {text}"), rho=hash_to_field(f"rho {text}"))
    add_up = _power_sum if by_powers else _weighted_sum
    return ShuffleSums(weights, tuple(add_up(column, weights) for column in shuffle.columns()))


def hash_to_field(text: str) -> int:
    """Returns the SHA-512 of a text as a field element."""
    return int.from_bytes(sha512(text.encode()).digest(), "big") % FIELD_MODULUS


def _power_sum(cells: Sequence[int], weights: Weights) -> int:
    """The sum of `cell rho^row`. Blocks share their powers, so only one sum of each block is reduced."""
    *powers, block_factor = weights.powers(min(_BLOCK_ROWS, len(cells)) + 1)
    total = 0
    for start in reversed(range(0, len(cells), _BLOCK_ROWS)):
        block_sum = sum(map(mul, powers, cells[start : start + _BLOCK_ROWS]))
        total = (total * block_factor + block_sum) % FIELD_MODULUS
    return total


def _weighted_sum(cells: Sequence[int], weights: Weights) -> int:
    """The sum of `cell rho^block / (gamma + offset)`. All blocks share a denominator, and there is one inversion."""
    block_size = 1 << block_bits(len(cells))
    powers = weights.powers(-(-len(cells) // block_size))
    numerator, denominator = 0, 1
    for offset in range(min(block_size, len(cells))):
        amount = sum(map(mul, powers, cells[offset::block_size]))
        shifted = weights.gamma + offset
        numerator = (numerator * shifted + amount * denominator) % FIELD_MODULUS
        denominator = denominator * shifted % FIELD_MODULUS
    return numerator * pow(denominator, -1, FIELD_MODULUS) % FIELD_MODULUS
