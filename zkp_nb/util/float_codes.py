"""The order-preserving code of one float, as `formats.cells.encoding.float_codes` but without numpy, for verifiers."""

from __future__ import annotations

import struct
from typing import Final

_SIGN: Final = 1 << 63
_ALL: Final = (1 << 64) - 1


def code_of(value: float) -> int:
    """The bits with the sign flipped for a positive number, all flipped for a negative one. -0.0 counts as 0.0."""
    bits = int.from_bytes(struct.pack(">d", value + 0.0))
    return bits ^ (_ALL if bits & _SIGN else _SIGN)


def float_of(code: int) -> float:
    """The inverse of `code_of`."""
    return float(struct.unpack(">d", (code ^ (_SIGN if code & _SIGN else _ALL)).to_bytes(8))[0])
