"""Compares the live rows with the output's, in their order (specification, lean circuits: ordered balances).

Output row `j` has the weight `rho^j`. The live row `i` after `k` dead ones has the same weight, as `rho^i rho^-k`. The
first factor is a public column. The second has few different values if few rows are dead, so it is cheap to commit.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from itertools import accumulate, repeat
from typing import Final

from zkp_nb.circuits.plans.shuffle_sums import hash_to_field
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, Cells, ints_to_field_bytes
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.util.arrays import np

MAX_COUNTED_ROWS: Final = MAX_SMALL_ROWS
"""Up to here, the witness table that an ordered balance needs would cost more than the helper that it saves."""

_ROWS_PER_DEAD_ROW: Final = 5
"""With more dead rows, the engine would no longer add the points of equal factors first."""


def suits_ordered_balance(rows: int, live_rows: int) -> bool:
    """Whether a space keeps so many of its rows that an ordered balance is the cheapest way to move them."""
    return rows > MAX_COUNTED_ROWS and _ROWS_PER_DEAD_ROW * (rows - live_rows) <= rows


def base_of_weights(sides: Sequence[object]) -> int:
    """Returns `rho`, from a description of both sides that fixes every cell and coefficient in them."""
    return hash_to_field(f"zkp_nb/order/v1 {json.dumps(sides, separators=(',', ':'))}")


def powers_by_dead_rows(base: int, is_dead: Mask) -> Cells:
    """Returns, for each row, the base to the power of the number of dead rows before it; for the prover."""
    dead_before = np.cumsum(is_dead) - is_dead
    factors = repeat(base, int(dead_before[-1]))
    powers = accumulate(factors, lambda power, factor: power * factor % FIELD_MODULUS, initial=1)
    return np.take(ints_to_field_bytes([*powers]), dead_before, axis=0)
