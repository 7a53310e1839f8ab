"""Hands the verifier's curve arithmetic to arithmetic.js. Text crosses to JavaScript faster than lists of numbers."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import Protocol

from zkp_nb.verification.verifiers.reference.group import Affine, AffineG2


class Operations(Protocol):
    """What arithmetic.js exports."""

    def square_root(self, square: str) -> str: ...
    def is_in_subgroup(self, coordinates: str) -> bool: ...
    def sum_of_multiples(self, lines: str) -> str: ...
    def product_is_one(self, lines: str) -> bool: ...


class CompiledArithmetic:
    """The `Arithmetic` of the reference verifier, in WebAssembly."""

    def __init__(self, operations: Operations) -> None:
        self._operations = operations
        # Each proof decodes its commitments, and many proofs share them.
        self._square_root = lru_cache(maxsize=2**14)(operations.square_root)

    def square_root(self, square: int) -> int:
        return int(self._square_root(f"{square:x}") or "0", 16)

    def is_in_subgroup(self, point: AffineG2) -> bool:
        return self._operations.is_in_subgroup(_g2_text(point)) is True

    def sum_of_multiples(self, terms: Sequence[tuple[int, Affine]]) -> Affine | None:
        lines = (f"{scalar:x},{x:x} {y:x}" for scalar, (x, y) in terms)
        total = self._operations.sum_of_multiples("\n".join(lines))
        if not total:
            return None
        x, y = total.split()
        return int(x, 16), int(y, 16)

    def product_is_one(self, pairs: Sequence[tuple[Affine, AffineG2]]) -> bool:
        lines = (f"{x:x} {y:x},{_g2_text(right)}" for (x, y), right in pairs)
        return self._operations.product_is_one("\n".join(lines)) is True


def _g2_text(point: AffineG2) -> str:
    return " ".join(f"{int(number):x}" for coordinate in point for number in coordinate.coeffs)
