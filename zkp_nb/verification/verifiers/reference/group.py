"""The pairing group interface that the argument needs, and its BN254 implementation on py_ecc.

The verifier uses only this small interface. The tests run the same checks on a second group, whose elements
are discrete logarithms, so that an attack runs in milliseconds.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import reduce
from itertools import accumulate
from typing import ClassVar, Final, Protocol, TypeAlias, TypeVar

from py_ecc.fields import optimized_bn128_FQ as FQ
from py_ecc.fields import optimized_bn128_FQ2 as FQ2
from py_ecc.optimized_bn128.optimized_curve import (
    G1,
    G2,
    Z1,
    add,
    b2,
    double,
    eq,
    field_modulus,
    is_inf,
    is_on_curve,
    multiply,
    normalize,
)

from zkp_nb.verification.verifiers.reference.field import ORDER
from zkp_nb.verification.verifiers.reference.pairing import U, frobenius, product_is_one

Left = TypeVar("Left")
Right = TypeVar("Right")


class Group(Protocol[Left, Right]):
    """G1 (`Left`), G2 (`Right`) and the pairing between them."""

    generator: Left
    generator2: Right

    def decode(self, data: bytes) -> Left | None:
        """The element with this canonical 32-byte encoding; None where it encodes none."""

    def combine(self, terms: Iterable[tuple[int, Left]]) -> Left:
        """The sum of `scalar * element`."""

    def product_is_one(self, pairs: Sequence[tuple[Left, Right]]) -> bool:
        """Whether the product of the pairings is 1."""


Projective: TypeAlias = tuple[int, int, int]
"""x / z and y / z of a point of G1."""

_WINDOW: Final = 4
"""The window size of scalar multiplication, in bits."""

G1Point: TypeAlias = tuple[FQ, FQ, FQ]
G2Point: TypeAlias = tuple[FQ2, FQ2, FQ2]
Affine: TypeAlias = tuple[int, int]
AffineG2: TypeAlias = tuple[FQ2, FQ2]


class Arithmetic(Protocol):
    """The operations that take the time. They get at least one point, each on its curve and none the identity."""

    def square_root(self, square: int) -> int:
        """A root in the base field if there is one, and otherwise any number."""

    def is_in_subgroup(self, point: AffineG2) -> bool:
        """Whether a point of the twist has the order `r`."""

    def sum_of_multiples(self, terms: Sequence[tuple[int, Affine]]) -> Affine | None:
        """The sum of `scalar * point`, for scalars from 1 to `r - 1`; None if it is the identity."""

    def product_is_one(self, pairs: Sequence[tuple[Affine, AffineG2]]) -> bool:
        """Whether the product of the pairings is 1."""


class PlainArithmetic:
    """The `Arithmetic` in plain Python."""

    def square_root(self, square: int) -> int:
        return pow(square, (field_modulus + 1) // 4, field_modulus)

    def is_in_subgroup(self, point: AffineG2) -> bool:
        return _is_in_subgroup((*point, FQ2.one()))

    def sum_of_multiples(self, terms: Sequence[tuple[int, Affine]]) -> Affine | None:
        """Straus: all terms share the doublings. On plain integers, as objects would take most of the time."""
        addends: defaultdict[int, list[Projective]] = defaultdict(list)
        for scalar, point in terms:
            for bit, multiple in _window_multiples(scalar, (*point, 1)):
                addends[bit].append(multiple)
        total = (0, 1, 0)
        for bit in range(max(addends), -1, -1):
            total = reduce(_add_points, addends[bit], _add_points(total, total))
        x, y, z = total
        if z == 0:
            return None
        scale = pow(z, -1, field_modulus)
        return x * scale % field_modulus, y * scale % field_modulus

    def product_is_one(self, pairs: Sequence[tuple[Affine, AffineG2]]) -> bool:
        return product_is_one(pairs)


class Bn254:
    """BN254, in the projective coordinates of py_ecc.

    The verifier page replaces `arithmetic`. The encodings and the curves' equations are always checked here.
    """

    arithmetic: ClassVar[Arithmetic] = PlainArithmetic()
    generator: G1Point = G1
    generator2: G2Point = G2

    def decode(self, data: bytes) -> G1Point | None:
        """Encodings.md, "Scalars and points": x, with the choice of y in the two top bits."""
        flags, x = data[0] >> 6, int.from_bytes(bytes([data[0] & 0x3F]) + data[1:], "big")
        if flags == 0b01:
            return Z1 if x == 0 else None
        if flags == 0b00 or x >= field_modulus:
            return None
        square = (x * x * x + 3) % field_modulus
        y = self.arithmetic.square_root(square)
        if y * y % field_modulus != square:
            return None
        larger = max(y, field_modulus - y)
        return FQ(x), FQ(larger if flags == 0b11 else field_modulus - larger), FQ(1)

    def decode_g2(self, data: bytes) -> G2Point | None:
        """A G2 point from 128 bytes, on the curve, of order `r`, not the identity; None otherwise."""
        parts = [int.from_bytes(data[i : i + 32], "big") for i in range(0, 128, 32)]
        if max(parts) >= field_modulus:
            return None
        point = FQ2([parts[1], parts[0]]), FQ2([parts[3], parts[2]]), FQ2.one()
        return point if is_on_curve(point, b2) and self.arithmetic.is_in_subgroup(point[:2]) else None

    def combine(self, terms: Iterable[tuple[int, G1Point]]) -> G1Point:
        """A commitment often occurs in several terms, whose scalars are added first."""
        scalars: defaultdict[Affine, int] = defaultdict(int)
        for scalar, point in terms:
            if point[2].n:  # It is not the identity.
                scalars[_affine(point)] += scalar
        affine = [(scalar % ORDER, point) for point, scalar in scalars.items() if scalar % ORDER]
        total = self.arithmetic.sum_of_multiples(affine) if affine else None
        return Z1 if total is None else (FQ(total[0]), FQ(total[1]), FQ(1))

    def product_is_one(self, pairs: Sequence[tuple[G1Point, G2Point]]) -> bool:
        """Pairings with the identity are 1."""
        affine = [
            (_affine(left), normalize(right)) for left, right in pairs if not (is_inf(left) or is_inf(right))
        ]
        return not affine or self.arithmetic.product_is_one(affine)


def _affine(point: G1Point) -> Affine:
    x, y = point[:2] if point[2].n == 1 else normalize(point)
    return x.n, y.n


def _is_in_subgroup(point: G2Point) -> bool:
    """Whether a curve point is in G2, in a quarter of the time of multiplying it by `r`.

    `(u+1) Q + f(u Q) + f^2(u Q) = f^3(2u Q)`, `f` the Frobenius: El Housni, Guillevic and Piellard, Co-factor clearing
    and subgroup membership testing on pairing-friendly curves, 2022, section 5.
    """
    part = multiply(point, U)
    once = frobenius(part)
    twice = frobenius(once)
    return eq(add(add(part, point), add(once, twice)), frobenius(double(twice)))


def _window_multiples(scalar: int, point: Projective) -> Iterator[tuple[int, Projective]]:
    """Bit positions `k` and small odd multiples of a point which, each times `2^k`, sum to `scalar` times the point."""
    odd = [*accumulate([_add_points(point, point)] * (2 ** (_WINDOW - 1) - 1), _add_points, initial=point)]
    while scalar:
        bit = (scalar & -scalar).bit_length() - 1
        digit = (scalar >> bit) % 2**_WINDOW
        yield bit, odd[digit // 2]
        scalar -= digit << bit


def _add_points(a: Projective, b: Projective) -> Projective:
    """The sum of two points, which may be equal, or (0, 1, 0), the identity.

    Renes, Costello and Batina, Complete addition formulas for prime order elliptic curves, 2016, algorithm 7.
    """
    (x, y, z), (x_, y_, z_) = a, b
    xx, yy, zz = x * x_, y * y_, 9 * z * z_
    xy = (x + y) * (x_ + y_) - xx - yy
    yz = (y * z_ + z * y_) % field_modulus
    xz = 9 * (x * z_ + z * x_) % field_modulus
    less, more = (yy - zz) % field_modulus, (yy + zz) % field_modulus
    return (
        (xy * less - yz * xz) % field_modulus,
        (less * more + 3 * xx * xz) % field_modulus,
        (more * yz + 3 * xx * xy) % field_modulus,
    )
