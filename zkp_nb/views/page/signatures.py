"""Checks Ed25519 signatures where there is no OpenSSL, on the curve points of the library `ecdsa`.

It follows RFC 8032, section 5.1.7, without the cofactor, as OpenSSL does. A result has dozens of signatures by two or
three keys, so each key gets a table of its multiples. The library's own check takes three times as long, and
disagrees with OpenSSL on keys that have a torsion component.
"""

from __future__ import annotations

from functools import lru_cache
from hashlib import sha512
from typing import Any, Final

_COFACTOR: Final = 8


# The receipts of a result repeat their signatures.
@lru_cache(maxsize=256)
def is_signed(ecdsa: Any, key: bytes, signature: bytes, message: bytes) -> bool:
    """Whether a signature is valid. A key of small order, for which anybody can sign, has no valid signatures."""
    group = ecdsa.Ed25519
    commitment = signature[:32]
    response = int.from_bytes(signature[32:], "little")
    negated_key = _negated_key(ecdsa, key)
    if negated_key is None or len(signature) != 64 or response >= group.order:
        return False
    challenge = int.from_bytes(sha512(commitment + key + message).digest(), "little") % group.order
    point = negated_key * challenge + group.generator * response
    return point is not ecdsa.ellipticcurve.INFINITY and bytes(point.to_bytes()) == commitment


@lru_cache(maxsize=16)
def _negated_key(ecdsa: Any, key: bytes) -> Any:
    """The negative of a key's point; None if the key is no point, or has small order."""
    curve = ecdsa.Ed25519.curve
    points = ecdsa.ellipticcurve
    try:
        point = points.PointEdwards.from_bytes(curve, key)
    except ecdsa.MalformedPointError:
        return None
    if point * _COFACTOR is points.INFINITY:
        return None
    x = -point.x() % curve.p()
    y = point.y()
    # The library keeps a table for each point that is declared a generator.
    return points.PointEdwards(curve, x, y, 1, x * y, ecdsa.Ed25519.order, generator=True)
