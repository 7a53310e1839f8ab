"""What test_agreement.py shares with other tests."""

from __future__ import annotations

import random
from collections.abc import Iterator

from toy.grid import Attempt

IDENTITY = bytes([0x40]) + bytes(31)


def spoilt(proof: bytes, rng: random.Random, replacements: list[bytes]) -> bytes:
    """The proof changed at one place, in one of many ways; never the proof itself."""
    count = len(proof) // 32
    i, j = rng.sample(range(count), 2)
    elements = [proof[32 * k : 32 * (k + 1)] for k in range(count)]
    match rng.randrange(9):
        case 0:
            elements[i], elements[j] = elements[j], elements[i]
        case 1:
            elements[i] = elements[j]
        case 2:
            elements[i] = rng.choice(replacements)
        case 3:
            bit = rng.randrange(256)
            elements[i] = (int.from_bytes(elements[i], "big") ^ 1 << bit).to_bytes(32, "big")
        case 4:
            elements[i] = rng.randbytes(32)
        case 5:
            return proof[: rng.randrange(len(proof))]
        case 6:
            return proof + rng.randbytes(rng.choice([1, 32, 64]))
        case 7:
            elements.insert(i, elements.pop(j))
        case _:
            value = int.from_bytes(elements[i], "big") + rng.choice([1, -1])
            elements[i] = (value % 2**256).to_bytes(32, "big")
    changed = b"".join(elements)
    return changed if changed != proof else spoilt(proof, rng, replacements)


def spoilt_proofs(attempt: Attempt, count: int, replacements: list[bytes], seed: int) -> Iterator[bytes]:
    rng = random.Random(seed)
    for _ in range(count):
        yield spoilt(attempt.proof, rng, replacements)
