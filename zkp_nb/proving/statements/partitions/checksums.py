"""Computes the checksum of a relation from its data."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, TypeAlias

import numpy as np

from zkp_nb.circuits.partitions.checksums import Challenges
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.formats.cells.encoding import FIELD_MODULUS

Cells: TypeAlias = "Integers | int"
"""One integer for each row, or one for all."""

_BLOCK: Final = 2_048


def checksum(rows: int, key: Sequence[Cells], amounts: Sequence[Cells], challenges: Challenges) -> int:
    """The checksum of that many rows, for the prover."""
    above, below = 0, 1  # Accumulate one fraction, so that one inversion is enough.
    for start in range(0, rows, _BLOCK):
        block = slice(start, min(start + _BLOCK, rows))
        numerators = _folded(amounts, challenges.delta, 0, block).tolist()
        denominators = _folded(key, challenges.alpha, challenges.gamma, block).tolist()
        for numerator, denominator in zip(numerators, denominators, strict=True):
            above = (above * denominator + numerator * below) % FIELD_MODULUS
            below = below * denominator % FIELD_MODULUS
    return above * pow(below, -1, FIELD_MODULUS) % FIELD_MODULUS


def _folded(columns: Sequence[Cells], challenge: int, constant: int, block: slice) -> Integers:
    powers = [pow(challenge, at, FIELD_MODULUS) for at in range(len(columns))]
    constant += sum(power * it for power, it in zip(powers, columns, strict=True) if isinstance(it, int))
    total = np.full(block.stop - block.start, constant % FIELD_MODULUS, object)
    for power, cells in zip(powers, columns, strict=True):
        if not isinstance(cells, int):
            total += cells[block].astype(object) * power
    return total
