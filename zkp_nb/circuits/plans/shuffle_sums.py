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


class ShuffleSums(NamedTuple):
    """The weights of a shuffle's rows, and the weighted sum of each of its `columns`."""

    weights: Weights
    sums: tuple[int, ...]


@lru_cache(maxsize=8)
def shuffle_sums(shuffle: Shuffle, witness_id: str) -> ShuffleSums:
    """What the columns of a shuffle must add up to, if they are in the witness table with this id."""
    text = f"zkp_nb/shuffle/v1 {witness_id} {shuffle.rows} {shuffle.seed} {shuffle.draw} {shuffle.recipe}"
    weights = Weights(gamma=_hash_to_field(f"gamma {text}"), rho=_hash_to_field(f"rho {text}"))
    return ShuffleSums(weights, tuple(_weighted_sum(column, weights) for column in shuffle.columns()))


def _hash_to_field(text: str) -> int:
    return int.from_bytes(sha512(text.encode()).digest(), "big") % FIELD_MODULUS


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
