"""What test_pairing.py shares with other tests."""

from __future__ import annotations

from py_ecc.fields import optimized_bn128_FQ2 as FQ2


def _encoded(x: FQ2, y: FQ2) -> bytes:
    return b"".join(int(each.coeffs[at]).to_bytes(32, "big") for each in (x, y) for at in (1, 0))
