"""Products, quotients and square roots of reals."""

from __future__ import annotations

from dataclasses import replace
from fractions import Fraction
from math import floor, isqrt

from zkp_nb.circuits.plans import totals
from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.floats.decisions import bound_from_zero, lower_bound, signs, signs_with_infinities
from zkp_nb.circuits.plans.floats.gadgets import (
    bigints,
    pick_flag,
    prove_nonnegative,
    range_check,
    sign_and_abs,
)
from zkp_nb.circuits.plans.floats.reals import (
    TWO,
    approx_of,
    as_real,
    constant_of,
    error_of,
    exponent_of,
    is_infinite,
    magnitude,
    new_real,
    tighten_real,
    to_fixed,
)
from zkp_nb.circuits.plans.leaks import bit_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, all_bits, any_bit
from zkp_nb.circuits.plans.values import Value
from zkp_nb.util.arrays import np


def sign_of(rows: Rows, value: Value) -> Term:
    """1, 0 or -1; 0 for null."""
    value = to_fixed(rows, value)
    bits = signs_with_infinities(rows, value, signs(rows, value))
    return (bits.positive - bits.negative).within(-1, 1)


def multiply(rows: Rows, a: Value, b: Value) -> Value:
    """The product. That of an infinity and 0 is null."""
    a, b = as_real(rows, a), as_real(rows, b)
    for one, other in ((a, b), (b, a)):
        if factor := constant_of(other):
            return reals.scale_by(one, factor)
    product = reals.finite_product(rows, a, b)
    if (a.infinite, b.infinite) == (ZERO, ZERO):
        return product
    either = any_bit([is_infinite(a), is_infinite(b)]).flat()
    some = rows.where(either)
    infinite = (either * sign_of(some, a) * sign_of(some, b)).within(-1, 1).flat()
    return replace(
        product, infinite=infinite, null=any_bit([product.null, (either - infinite * infinite).within(0, 1)])
    )


def divide(rows: Rows, a: Value, b: Value) -> Value:
    """The quotient, with a divisor. Division by 0 and of two infinities gives null."""
    a, b = as_real(rows, a, "Division"), as_real(rows, b, "Division")
    if factor := constant_of(b):
        return reals.scale_by(a, 1 / factor)
    if totals.are_totals(rows, b) and a.infinite == b.infinite == ZERO:
        return _divide_by_total(rows, a, b)
    a, b = to_fixed(rows, a, 176), to_fixed(rows, b, 176)
    a, away = tighten_real(rows, a) if error_of(b) else a, bound_from_zero(rows, b)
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
    addends = [it._replace(unit=it.unit / most, error=it.error / most) for it in approx_of(a).addends]
    result = new_real(
        a.number if plain else sign * a.number, a.unit / b.unit, error, any_bit([a.null, null]),
        (sign * a.infinite).within(-1, 1) if a.infinite != ZERO else ZERO,
        unsigned=approx_of(a).unsigned and away.signs.negative == ZERO, addends=addends,
    )  # fmt: skip
    return replace(result, divisor=away.size)


def _divide_by_total(rows: Rows, a: Value, b: Value) -> Value:
    """The product with a reciprocal that is computed once. That takes in a divisor of `a` that is a total too."""
    one_row = totals.one_row(rows)
    whole = totals.twin(rows, b)
    if a.divisor.constant is None and totals.is_total(rows, a.divisor):
        divisor = new_real(totals.twin_of_term(rows, a.divisor), Fraction(1), reals.EXACT)
        whole = reals.finite_product(one_row, whole, divisor)
        # Without its divisor, the value is so many times larger, and so is its error.
        a = new_real(a.number, a.unit, error_of(a) * a.divisor.high, a.null, unsigned=approx_of(a).unsigned)
    reciprocal = to_fixed(one_row, divide(one_row, reals.constant(1), whole))
    return reals.finite_product(rows, a, totals.spread(rows, reciprocal), is_precise=True)


def _sqrt_bounds(number: Fraction) -> tuple[Fraction, Fraction]:
    """Bounds on a square root that agree in 120 bits."""
    unit = TWO ** (exponent_of(number) // 2 - 128)
    low = isqrt(floor(number / unit**2))
    return low * unit, (low + ((low * unit) ** 2 < number)) * unit


def sqrt(rows: Rows, value: Value) -> Value:
    """The square root. That of a negative number is null."""
    bits = reals.precision(rows)
    value = tighten_real(rows, to_fixed(rows, as_real(rows, value, "The square root"), 2 * bits))
    number, error, null, least = value.number, error_of(value), value.null, Fraction(0)
    regular, unsure = rows.where(all_bits([value.present, 1 - is_infinite(value)])), floor(error / value.unit)
    positive = bit_leak("a root has only positive arguments", "a root has an argument near or below 0")
    negatives = bit_leak("a root has a negative argument", "a root has no negative argument")
    if error and pick_flag(
        rows, lambda: (regular.values(number)[regular.mask] > unsure).all(), positive, of_all=True
    ):
        least = lower_bound(regular, number, unsure, value.unit) * value.unit
    elif error or approx_of(value).unsigned:
        if not approx_of(value).unsigned:
            negative = signs(rows, value).negative
            null, number = (null + negative).within(0, 1), number * (1 - negative)
            # A value within the margin below 0 that counts as positive is taken by its absolute value.
        number = sign_and_abs(rows, number)[1]
    elif pick_flag(rows, lambda: (rows.values(number) < 0).any(), negatives):
        negative = signs(rows, value).negative
        null, number = (null + negative).within(0, 1), number * (1 - negative)
    shift = (2 * bits - value.number.size.bit_length()) // 2
    square = (number * (1 << 2 * shift)).flat()
    root = rows.space.wire(
        0, 0, lambda: np.array([isqrt(max(it, 0)) for it in bigints(rows, square)], object)
    )
    root = range_check(rows, root, bits)
    prove_nonnegative(rows, square - root * root, 2 * root.high)
    prove_nonnegative(rows, root * (root + 2) - square, 2 * root.high)
    low, high = _sqrt_bounds(value.unit / 4**shift)
    carried = min(_sqrt_bounds(error)[1], error / _sqrt_bounds(least)[0]) if least else _sqrt_bounds(error)[1]
    infinite = ZERO
    if value.infinite != ZERO:
        infinite, null = rows.is_zero(value.infinite - 1), any_bit([null, rows.is_zero(value.infinite + 1)])
    return new_real(root, low, high + root.high * (high - low) + carried, null, infinite, unsigned=True)


def reciprocal_of_power(rows: Rows, power: Value) -> Value:
    """The reciprocal of a power. That of 0 is infinite, as for an exponent in a column; before version 3, null."""
    result = divide(rows, reals.constant(1), power)
    if not rows.circuit.is_resolved or result.null == power.null:
        return result
    is_zero = (result.null * power.present).within(0, 1)
    zeros = bit_leak("a negative power has the base 0", "no negative power has the base 0")
    if pick_flag(rows, lambda: rows.values(is_zero).any(), zeros):
        return replace(result, null=power.null, infinite=is_zero.flat())
    rows.require_zero(is_zero)
    return result


def integer_power(rows: Rows, value: Value, exponent: int) -> Value:
    """A power with a constant integer exponent, by squaring."""
    if exponent < 0:
        return reciprocal_of_power(rows, integer_power(rows, value, -exponent))
    if exponent < 2:
        return value if exponent else new_real(value.present * ONE, Fraction(1), reals.EXACT, value.null)
    half = integer_power(rows, value, exponent // 2)
    square = multiply(rows, half, half)
    return multiply(rows, square, value) if exponent % 2 else square
