"""What test_encodings.py shares with other tests."""

from __future__ import annotations

from py_ecc.optimized_bn128.optimized_curve import curve_order, field_modulus, is_inf

NO_POINT = next(x for x in range(1, 99) if pow(x**3 + 3, (field_modulus - 1) // 2, field_modulus) != 1)


def off_curve(key: bytes, start: int) -> bytes:
    changed = bytearray(key)
    changed[start + 127] ^= 1
    return bytes(changed)


def of_wrong_order() -> bytes:
    """A point of the twist outside the subgroup: the twist has a cofactor, so almost any point is one."""
    from py_ecc.fields import optimized_bn128_FQ2 as FQ2
    from py_ecc.optimized_bn128.optimized_curve import b2, is_on_curve, multiply

    p = field_modulus
    for c0 in range(1, 200):
        x = FQ2([c0, 0])
        square = x * x * x + b2
        # The square root in F_p2 for p = 3 mod 4 (Adj, Rodriguez-Henriquez, ePrint 2012/685, algorithm 9).
        a1 = square ** ((p - 3) // 4)
        alpha, x0 = a1 * a1 * square, a1 * square
        root = FQ2([0, 1]) * x0 if alpha == FQ2([p - 1, 0]) else (FQ2.one() + alpha) ** ((p - 1) // 2) * x0
        point = (x, root, FQ2.one())
        if is_on_curve(point, b2) and not is_inf(multiply(point, curve_order)):
            parts = [c for e in (x, root) for c in (e.coeffs[1], e.coeffs[0])]
            return b"".join(int(c).to_bytes(32, "big") for c in parts)
    raise AssertionError("no such point among the first")


def spoilt_keys(key: bytes) -> dict[str, bytes]:
    first, second = key[22:150], key[150:278]
    return {
        "empty": b"",
        "another name": b"x" + key[1:],
        "another version": key[:12] + b"1" + key[13:],
        "too short": key[:-1],
        "too long": key + bytes(2**16 + 1),
        "lanes that are not a power of two": key[:14] + (12).to_bytes(4, "big") + key[18:],
        "two lanes": key[:14] + (2).to_bytes(4, "big") + key[18:],
        "other lanes": key[:14] + (16).to_bytes(4, "big") + key[18:],
        "too many lanes": key[:14] + (32_768).to_bytes(4, "big") + key[18:],
        "no depth": key[:18] + bytes(4) + key[22:278],
        "a depth of 2": key[:18] + (2 + 8).to_bytes(4, "big") + key[22:],
        "another depth": key[:18] + (4 + 8 + 16).to_bytes(4, "big") + key[22:],
        "a depth beyond all": key[:18] + (4 + 32_768).to_bytes(4, "big") + key[22:],
        "tau = tau^B": key[:22] + first + first + key[278:],
        "off the curve": off_curve(key, 22),
        "off the curve where a program needs it": off_curve(key, 278),
        "of wrong order": key[:150] + of_wrong_order() + key[278:],
        "the identity": key[:22] + bytes(128) + second + key[278:],
        "a coordinate that is not canonical": key[:22] + field_modulus.to_bytes(32, "big") + key[54:],
    }
