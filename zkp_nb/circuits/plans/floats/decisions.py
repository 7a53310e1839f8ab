"""Discontinuous functions of reals: signs, comparisons and rounding.

A decision is proven to be that of the true value where it can be. Otherwise it is left open for values within a
margin of the discontinuity, which the statement names.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from fractions import Fraction
from functools import cache
from math import ceil, floor
from typing import Final, Literal, NamedTuple

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.floats.gadgets import (
    DEFAULT_SMALLEST,
    STEP,
    at_least_zero,
    big,
    default_bits,
    flag,
    integer,
    others,
    pick,
    sign_and_size,
    tightened,
)
from zkp_nb.circuits.plans.floats.leeway import Decision, leeway_of
from zkp_nb.circuits.plans.floats.reals import addends_of, as_addend, error_of, fixed, is_infinite
from zkp_nb.circuits.plans.floats.tolerances import TEN, Imprecise, tolerance
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.leaks import LARGEST, SMALLEST, Leak, binary_range, either
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, all_bits, lift
from zkp_nb.circuits.plans.values import Value
from zkp_nb.errors import StatementFalse
from zkp_nb.util.arrays import np

Guide = Callable[[], Integers]
"""What floating point decides on each row; NaN where that is not known."""

_DIGITS: Final = 12


def margin(
    rows: Rows, decision: Decision, values: Sequence[Value], needed: Callable[[], Fraction], error: Fraction
) -> Fraction:
    """Leaves a decision about these reals open, and returns how far from the jump their approximation may be."""
    own = [as_addend(rows, each, rows) for each in values]
    addends = [it for each in values for it in addends_of(rows, each)]
    exponent = tolerance(own, addends, _DIGITS, lambda: needed() + error, error)
    if exponent is None:
        raise StatementFalse("The table is not the result of the plan.")
    leeway_of(rows.circuit).leave_open(decision, exponent)
    return TEN**exponent - error


def _regular(rows: Rows, value: Value) -> Rows:
    """The rows on which a real is neither null nor infinite."""
    return rows.where(all_bits([value.present, 1 - is_infinite(value)]))


class Signs(NamedTuple):
    """The bits that a real is positive and that it is negative. Both are 0 on nulls and infinities."""

    positive: Term
    negative: Term


def signs(
    rows: Rows,
    value: Value,
    decision: Decision = "sign",
    guide: Guide | None = None,
    of: Sequence[Value] = (),
) -> Signs:
    """The sign of a real.

    Args:
        of: the reals that it is the difference of, whose magnitude bounds the margin.
    """
    value, floating = fixed(rows, value), leeway_of(rows.circuit).floating and guide is not None
    regular, number, error = _regular(rows, value), value.number, error_of(value)
    if number.constant is not None and not error:
        return Signs(regular.live * int(number.constant > 0), regular.live * int(number.constant < 0))
    unsure = floor(error / value.unit)

    @cache
    def decided() -> Integers:
        numbers = regular.values(number)
        found = np.where(np.abs(numbers) > unsure, np.where(numbers > 0, 1, -1), 0)
        told = np.where(regular.mask, guide(), np.nan) if floating and guide else np.full(len(found), np.nan)
        return np.where(np.isnan(told), found, told).astype(np.int64)

    def doubtful() -> Integers:
        numbers = regular.values(number)
        wrong = np.where(decided() == 0, (numbers != 0) | bool(error), decided() * numbers <= unsure)
        return np.asarray(numbers[regular.mask & wrong])

    boundary = either(
        f"some row is on the boundary of a {decision}", f"no row is on the boundary of a {decision}"
    )
    is_open = bool(error or floating) and flag(rows, lambda: len(doubtful()), boundary)
    positive = regular.subset(lambda: decided() > 0)
    negative = others(regular, positive)
    if is_open or not error:
        negative = negative.subset(lambda: decided() < 0)
    zero = others(others(regular, positive), negative)
    if is_open:
        needed = lambda: integers.largest(doubtful()) * value.unit  # noqa: E731
        slack = floor(margin(rows, decision, of or [value], needed, error) / value.unit)
        slack = min(slack, number.size)
        at_least_zero(regular, (1 - 2 * negative.live) * number + slack)
        at_least_zero(zero, slack - number, 2 * slack)
    else:
        zero.zero(number)
        at_least_zero(others(regular, zero), (1 - 2 * negative.live) * number - min(unsure, number.size) - 1)
    return Signs(positive.live, negative.live)


def whole_signs(rows: Rows, value: Value, found: Signs) -> Signs:
    """`found`, extended with the signs of the infinities."""
    if value.infinite == ZERO:
        return found
    above, below = rows.is_zero(value.infinite - 1), rows.is_zero(value.infinite + 1)
    return Signs((found.positive + above).within(0, 1), (found.negative + below).within(0, 1))


def compared(rows: Rows, a: Value, b: Value, guide: Guide) -> Signs:
    """The sign of `a - b`. An infinity equals itself."""
    a, b = fixed(rows, a), fixed(rows, b)
    finite = [replace(each, infinite=ZERO) for each in (a, b)]
    difference = reals.subtract(rows, *finite)
    # Where one is infinite the finite parts decide nothing.
    skipped = 1 - all_bits([1 - is_infinite(a), 1 - is_infinite(b), difference.present])
    found = signs(rows, replace(difference, null=skipped.within(0, 1)), "comparison", guide, [a, b])
    apart = a.infinite - b.infinite
    above, below = rows.is_nonnegative(apart - 1), rows.is_nonnegative(-apart - 1)
    return Signs((found.positive + above).within(0, 1), (found.negative + below).within(0, 1))


class Away(NamedTuple):
    """A real that is kept away from 0.

    Attributes:
        size: the absolute value of its number, and 1 where neither sign holds.
        least: a positive lower bound on the true magnitude and on that of the approximation, where a sign holds.
    """

    signs: Signs
    size: Term
    least: Fraction


def away_from_zero(rows: Rows, value: Value) -> Away:
    """The sign of a real without a divisor, and a bound that keeps it from 0 where it is not 0."""
    regular, number, error = _regular(rows, value), value.number, error_of(value)
    unsure = floor(error / value.unit)
    reveals = either("{subject} has only positive values", "{subject} has a value near or below 0", number)
    all_positive = flag(
        rows, lambda: (regular.values(number)[regular.mask] > unsure).all(), reveals, of_all=True
    )
    found = Signs(regular.live, ZERO) if all_positive else signs(rows, value)
    nonzero = Rows(rows.space, (found.positive + found.negative).within(0, 1))
    size = number if all_positive else (found.positive - found.negative).within(-1, 1) * number
    least = 1
    if error or all_positive or leeway_of(rows.circuit).floating:
        least = lower_bound(nonzero, size, unsure, value.unit)
    if least * value.unit <= error:
        raise Imprecise
    return Away(found, (size + 1 - nonzero.live).within(1, max(number.size, 1)), least * value.unit - error)


def lower_bound(rows: Rows, term: Term, above: int = 0, unit: Fraction = Fraction(1)) -> int:
    """A number that the term is proven to reach on all live rows: more than `above`, and usually a power of two."""
    most = term.size.bit_length()

    def wanted() -> int:
        return most - int(rows.values(term)[rows.mask].astype(object).min(initial=term.size)).bit_length() + 1

    def reveals(below: int) -> Leak:
        return binary_range(SMALLEST, max(most - below, 0), most - below + STEP, term, unit)

    default = most + 1 - floor(DEFAULT_SMALLEST / unit).bit_length()
    below = pick(rows, 1, most, wanted, reveals, STEP, default=default)
    least = max(1 << max(most - below, 0), min(above, term.size) + 1)
    at_least_zero(rows, term - least)
    return least


def rounded(
    rows: Rows, value: Value, step: Fraction, mode: Literal["floor", "trunc", "away", "even"], guide: Guide
) -> Value:
    """A multiple of the step: the one below, the one towards 0, or the nearest with ties away from 0 or to even."""
    value, floating = reals.real(rows, value, "Rounding"), leeway_of(rows.circuit).floating
    if error_of(value) or value.divisor == ONE:
        value = fixed(rows, value, 128)
        if (value.unit / step).denominator.bit_length() > 160 or (value.unit / step).numerator >> 100:
            value = reals.in_unit(fixed(rows, value, 80), step / 2**140)
    error, ratio, regular = error_of(value), value.unit / step, _regular(rows, value)
    sign, size = sign_and_size(rows, value.number) if mode in ("trunc", "away") else (ONE, value.number)
    nearest = mode in ("away", "even")
    # The result q is right if `top - q * bottom` lies in [0, bottom).
    half = tightened(rows, value.divisor) * ratio.denominator
    top, bottom = (2 * ratio.numerator * size + half, 2 * half) if nearest else (ratio.numerator * size, half)
    per_unit = ratio.denominator * (2 if nearest else 1) / step

    @cache
    def decided() -> Integers:
        divisors, tops = np.maximum(big(rows, bottom), 1), big(regular, top)
        found = (tops + (0 if nearest else ceil(error * per_unit))) // divisors
        if mode == "even":
            found -= (found & 1) * (tops % divisors == 0)
        if floating:
            told = np.where(regular.mask, guide() * rows.values(sign), np.nan)
            known = np.abs(told) < 2**48  # Beyond that, floating point has too few digits to decide.
            found = np.where(known, np.where(known, told, 0).astype(np.int64), found)
        return integers.narrowed(np.where(regular.mask, found, 0))

    @cache
    def rests() -> tuple[Integers, Integers]:
        """The distances from the lower end and from the upper end."""
        rest = big(regular, top) - decided() * big(regular, bottom)
        return rest[regular.mask], (big(regular, bottom) - rest)[regular.mask]

    gap = floor(error * per_unit) + 1 if error else 0

    def is_doubtful() -> bool:
        odd = (decided() & 1)[regular.mask] if mode == "even" and not error else None
        low, high = (gap, max(gap, 1)) if odd is None else (odd, odd)
        return bool(((rests()[0] < low) | (rests()[1] < high)).any())

    def reveals(bits: int) -> Leak:
        return binary_range(LARGEST, bits - STEP - 1 if bits > STEP else None, bits - 1, unit=step)

    boundary = either("some row is on the boundary of a rounding", "no row is on the boundary of a rounding")
    is_open = bool(error or floating) and flag(rows, is_doubtful, boundary)
    bits = pick(
        rows,
        STEP,
        200,
        lambda: integers.largest(decided()).bit_length() + 1,
        reveals,
        STEP,
        default=default_bits(step),
    )
    low, high = lift(gap), lift(max(gap, 1))
    if mode == "even" and not error and not is_open:
        low = high = rows.space.bit(lambda: decided() & 1)
        found = 2 * integer(rows, bits, lambda: decided() >> 1) + low
    else:
        found = integer(rows, bits, decided)
    if is_open:

        def needed() -> Fraction:
            divisors = big(regular, value.divisor)[regular.mask]
            return max(0, *(-int((each // divisors).min(initial=0)) for each in rests())) / per_unit

        slack = floor(margin(rows, "rounding", [fixed(rows, value)], needed, error) * per_unit)
        low = high = value.divisor * -slack
        if mode == "trunc":
            at_least_zero(regular, found)  # Otherwise a magnitude near 0 could be rounded down to -1.
    rest = top - found * bottom
    most = bottom.high + 2 * low.size
    at_least_zero(regular, rest - low, most)
    at_least_zero(regular, bottom - rest - high, most)
    others(rows, regular).zero(found)
    if value.infinite == ZERO:
        return Value("number", sign * found, value.null, step, clean=True)
    return reals.made(sign * found, step, reals.EXACT, value.null, value.infinite)


class Blur(NamedTuple):
    """The uncertainty in ordering rows by an approximation.

    Attributes:
        gap: numbers that are further apart than this are in the order of the true values.
        leave_open: states the margin within which rows may be in either order.
    """

    gap: int
    leave_open: Callable[[Decision], object]


def as_key(rows: Rows, value: Value) -> Value:
    """An exact value that is equal where this one is. Reals that are too near to tell apart are left open."""
    return blurred(rows, value, "key")[0]


def blurred(rows: Rows, value: Value, decision: Literal["key", "order"]) -> tuple[Value, Blur | None]:
    """An exact value with the same equality and order as this one, up to a `Blur`. From version 2 on, the caller
    must settle the blur of an order.
    """
    if value.kind != "real" and (value.divisor == ONE or decision == "order"):
        return value, None
    bits = 126 if rows.circuit.withholds_choices else 112  # A float in the default window has 116.
    exact, value = reals.real(rows, value), fixed(rows, value, bits)
    # Different fractions are at least the inverse of the product of their divisors apart.
    error = error_of(value) if error_of(exact) or value.unit * exact.divisor.high**2 > exact.unit else 0

    @cache
    def leave_open(decision: Decision) -> None:
        margin(rows, decision, [value], lambda: reals.EXACT, 2 * error_of(value))

    if error and (decision == "key" or rows.circuit.version == 1):
        leave_open(decision)
        error = 0
    number = value.number + value.infinite * (value.number.size + 1)
    blur = Blur(ceil(2 * error / value.unit), leave_open) if error else None
    return Value("number", number, value.null, clean=True), blur
