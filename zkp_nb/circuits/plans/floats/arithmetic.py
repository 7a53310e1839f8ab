"""Products, quotients and square roots of reals."""

from __future__ import annotations

from dataclasses import replace
from fractions import Fraction
from math import floor, isqrt

from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.floats.decisions import away_from_zero, lower_bound, signs, whole_signs
from zkp_nb.circuits.plans.floats.gadgets import at_least_zero, big, flag, ranged, sign_and_size
from zkp_nb.circuits.plans.floats.reals import (
    TWO,
    about,
    constant_of,
    error_of,
    exponent_of,
    fixed,
    is_infinite,
    made,
    magnitude,
    real,
    tight,
)
from zkp_nb.circuits.plans.leaks import either
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, all_bits, any_bit
from zkp_nb.circuits.plans.values import Value
from zkp_nb.util.arrays import np


def sign_of(rows: Rows, value: Value) -> Term:
    """1, 0 or -1; 0 for null."""
    value = fixed(rows, value)
    found = whole_signs(rows, value, signs(rows, value))
    return (found.positive - found.negative).within(-1, 1)


def multiply(rows: Rows, a: Value, b: Value) -> Value:
    """The product. That of an infinity and 0 is null."""
    a, b = real(rows, a), real(rows, b)
    for one, other in ((a, b), (b, a)):
        if factor := constant_of(other):
            return reals.scaled(one, factor)
    found = reals.finite_product(rows, a, b)
    if (a.infinite, b.infinite) == (ZERO, ZERO):
        return found
    either = any_bit([is_infinite(a), is_infinite(b)]).flat()
    some = rows.where(either)
    infinite = (either * sign_of(some, a) * sign_of(some, b)).within(-1, 1).flat()
    return replace(
        found, infinite=infinite, null=any_bit([found.null, (either - infinite * infinite).within(0, 1)])
    )


def divide(rows: Rows, a: Value, b: Value) -> Value:
    """The quotient, with a divisor. Division by 0 and of two infinities gives null."""
    a, b = real(rows, a, "Division"), real(rows, b, "Division")
    if factor := constant_of(b):
        return reals.scaled(a, 1 / factor)
    a, b = fixed(rows, a, 176), fixed(rows, b, 176)
    a, away = tight(rows, a) if error_of(b) else a, away_from_zero(rows, b)
    least = away.least
    if error_of(a) and not error_of(b):
        least = (
            lower_bound(
                rows.where((away.signs.positive + away.signs.negative).within(0, 1)), away.size, 0, b.unit
            )
            * b.unit
        )
    sign = (away.signs.positive - away.signs.negative).within(-1, 1)
    defined = away.signs.positive + away.signs.negative + is_infinite(b) * (1 - is_infinite(a))
    null = ZERO if defined == rows.live else (1 - defined).within(0, 1)
    plain = sign == rows.live
    error = (error_of(a) + magnitude(a) * error_of(b) / least) / least
    most = magnitude(b) + error_of(b) or 1
    addends = [it._replace(unit=it.unit / most, error=it.error / most) for it in about(a).addends]
    found = made(
        a.number if plain else sign * a.number, a.unit / b.unit, error, any_bit([a.null, null]),
        (sign * a.infinite).within(-1, 1) if a.infinite != ZERO else ZERO,
        unsigned=about(a).unsigned and away.signs.negative == ZERO, addends=addends,
    )  # fmt: skip
    return replace(found, divisor=away.size)


def _root(number: Fraction) -> tuple[Fraction, Fraction]:
    """Bounds on a square root that agree in 120 bits."""
    unit = TWO ** (exponent_of(number) // 2 - 128)
    low = isqrt(floor(number / unit**2))
    return low * unit, (low + ((low * unit) ** 2 < number)) * unit


def sqrt(rows: Rows, value: Value) -> Value:
    """The square root. That of a negative number is null."""
    bits = reals.precision(rows)
    value = tight(rows, fixed(rows, real(rows, value, "The square root"), 2 * bits))
    number, error, null, least = value.number, error_of(value), value.null, Fraction(0)
    regular, unsure = rows.where(all_bits([value.present, 1 - is_infinite(value)])), floor(error / value.unit)
    positive = either("a root has only positive arguments", "a root has an argument near or below 0")
    negatives = either("a root has a negative argument", "a root has no negative argument")
    if error and flag(
        rows, lambda: (regular.values(number)[regular.mask] > unsure).all(), positive, of_all=True
    ):
        least = lower_bound(regular, number, unsure, value.unit) * value.unit
    elif error or about(value).unsigned:
        if not about(value).unsigned:
            negative = signs(rows, value).negative
            null, number = (null + negative).within(0, 1), number * (1 - negative)
            # A value within the margin below 0 that counts as positive is taken by its absolute value.
        number = sign_and_size(rows, number)[1]
    elif flag(rows, lambda: (rows.values(number) < 0).any(), negatives):
        negative = signs(rows, value).negative
        null, number = (null + negative).within(0, 1), number * (1 - negative)
    shift = (2 * bits - value.number.size.bit_length()) // 2
    square = (number * (1 << 2 * shift)).flat()
    root = rows.space.wire(0, 0, lambda: np.array([isqrt(max(it, 0)) for it in big(rows, square)], object))
    root = ranged(rows, root, bits)
    at_least_zero(rows, square - root * root, 2 * root.high)
    at_least_zero(rows, root * (root + 2) - square, 2 * root.high)
    low, high = _root(value.unit / 4**shift)
    carried = min(_root(error)[1], error / _root(least)[0]) if least else _root(error)[1]
    infinite = ZERO
    if value.infinite != ZERO:
        infinite, null = rows.is_zero(value.infinite - 1), any_bit([null, rows.is_zero(value.infinite + 1)])
    return made(root, low, high + root.high * (high - low) + carried, null, infinite, unsigned=True)


def negative_power(rows: Rows, power: Value) -> Value:
    """The reciprocal of a power. That of 0 is infinite, as for an exponent in a column; before version 3, null."""
    result = divide(rows, reals.constant(1), power)
    if not rows.circuit.is_resolved or result.null == power.null:
        return result
    is_zero = (result.null * power.present).within(0, 1)
    zeros = either("a negative power has the base 0", "no negative power has the base 0")
    if flag(rows, lambda: rows.values(is_zero).any(), zeros):
        return replace(result, null=power.null, infinite=is_zero.flat())
    rows.zero(is_zero)
    return result


def integer_power(rows: Rows, value: Value, exponent: int) -> Value:
    """A power with a constant integer exponent, by squaring."""
    if exponent < 0:
        return negative_power(rows, integer_power(rows, value, -exponent))
    if exponent < 2:
        return value if exponent else made(value.present * ONE, Fraction(1), reals.EXACT, value.null)
    half = integer_power(rows, value, exponent // 2)
    square = multiply(rows, half, half)
    return multiply(rows, square, value) if exponent % 2 else square
