"""The checksum of a relation: the sum over its rows of amount / (gamma + key), modulo r.

Checksums of disjoint parts add up, and two relations have the same one only if every key has the same totals in both.
"""

from __future__ import annotations

from collections.abc import Sequence
from hashlib import sha512
from typing import Final, NamedTuple, TypeAlias

import numpy as np

from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.terms import Form, Term, Wire
from zkp_nb.formats.cells.encoding import FIELD_MODULUS

Cells: TypeAlias = "Integers | int"
"""One integer for each row, or one for all."""

_BLOCK: Final = 2_048


class Challenges(NamedTuple):
    """`alpha` folds keys and `delta` folds amounts."""

    alpha: int
    gamma: int
    delta: int

    @classmethod
    def of(cls, seed: str) -> Challenges:
        """The challenges of a seed, which is 32 bytes in hexadecimal."""
        digests = (sha512(bytes.fromhex(seed) + name.encode()).digest() for name in cls._fields)
        return cls(*(int.from_bytes(each, "big") % FIELD_MODULUS for each in digests))


def folded(terms: Sequence[Term], challenge: int, constant: int = 0) -> Form:
    """`constant` plus the sum of challenge^k times the linear part of terms[k], modulo r."""
    wires: dict[Wire, int] = {}
    for at, term in enumerate(terms):
        power = pow(challenge, at, FIELD_MODULUS)
        constant += power * term.linear[1]
        for wire, factor in term.linear[0]:
            wires[wire] = (wires.get(wire, 0) + power * factor) % FIELD_MODULUS
    return tuple(wires.items()), constant % FIELD_MODULUS


def checksum(rows: int, key: Sequence[Cells], amounts: Sequence[Cells], challenges: Challenges) -> int:
    """The checksum of that many rows, for the prover."""
    above, below = 0, 1  # One fraction, so that one inversion is enough.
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
