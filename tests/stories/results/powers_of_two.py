"""A `.ptau` file of any size. Its secret is 2, so each point is the double of the one before."""

import struct

from py_ecc.bn128 import G1, G2, field_modulus


def write_ptau(path, power):
    count = 2**power
    header = struct.pack("<I32sII", 32, field_modulus.to_bytes(32, "little"), power, power)
    first = _doublings(*((int(coordinate), 0) for coordinate in G1), count)
    second = _doublings(*(tuple(map(int, coordinate.coeffs)) for coordinate in G2), count)
    sections = [
        header,
        b"".join(_encode(x[0], y[0]) for x, y in first),
        b"".join(_encode(*x, *y) for x, y in second),
    ]
    body = b"".join(struct.pack("<IQ", kind, len(data)) + data for kind, data in enumerate(sections, 1))
    path.write_bytes(struct.pack("<4sII", b"ptau", 1, len(sections)) + body)


def _doublings(x, y, count):
    """Coordinates are pairs of a real and an imaginary part. The classes of py_ecc would take a minute."""
    for _ in range(count):
        yield x, y
        scale = 3 * pow(2 * (y[0] ** 2 + y[1] ** 2), -1, field_modulus)
        slope = _multiply(_multiply(x, x), (y[0] * scale, -y[1] * scale))
        doubled = _subtract(_subtract(_multiply(slope, slope), x), x)
        y = _subtract(_multiply(slope, _subtract(x, doubled)), y)
        x = doubled


def _multiply(a, b):
    return (a[0] * b[0] - a[1] * b[1]) % field_modulus, (a[0] * b[1] + a[1] * b[0]) % field_modulus


def _subtract(a, b):
    return (a[0] - b[0]) % field_modulus, (a[1] - b[1]) % field_modulus


def _encode(*numbers):
    return b"".join(((number << 256) % field_modulus).to_bytes(32, "little") for number in numbers)
