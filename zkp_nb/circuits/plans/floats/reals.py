"""Values of the kind `real`, and the operations on them that cannot fail.

A real is within `approximation.error` of the true value. It is cleaned, and its number is 0 where it is infinite.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from fractions import Fraction
from functools import partial
from math import ceil, gcd, lcm
from typing import Final

from zkp_nb.circuits.plans import totals
from zkp_nb.circuits.plans.floats.decoding import decode
from zkp_nb.circuits.plans.floats.gadgets import (
    DEFAULT_PRECISION,
    STEP,
    bigints,
    default_bits,
    int_witness,
    pick_flag,
    pick_int,
    quotient,
    sign_and_abs,
    tighten,
)
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.leaks import LARGEST, Leak, bit_leak, exponent_range_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import LIMIT, ONE, ZERO, Term, all_bits, any_bit, lift, overflow_error
from zkp_nb.circuits.plans.values import Addend, Approximation, Origin, Value, as_number
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np
from zkp_nb.util.reasons import Reason

ROOM: Final = 200
"""Bits of the largest number. More would leave no room for a sum over all rows."""

_MAX_ADDENDS: Final = 4
_MAX_UNIT_BITS: Final = 8192
"""Bounds the work that a forged statement causes."""

TWO: Final = Fraction(2)
EXACT: Final = Fraction(0)


def precision(rows: Rows) -> int:
    """The bits of an approximated result."""
    is_total = rows.count == 1 and rows.circuit.has_totals
    return 64 if rows.circuit.width == 64 and not is_total else 96


def exponent_of(number: Fraction) -> int:
    """An e with 2^(e-2) < number < 2^e, for a positive number."""
    return number.numerator.bit_length() - number.denominator.bit_length() + 1


def new_real(
    number: Term, unit: Fraction, error: Fraction, null: Term = ZERO, infinite: Term = ZERO, *,
    unsigned: bool = False, addends: Sequence[Addend] = (),
) -> Value:  # fmt: skip
    """A real whose number is 0 on its nulls and infinities. Its error is rounded up to 32 bits."""
    if (
        max(each.numerator.bit_length() + each.denominator.bit_length() for each in (unit, error))
        > _MAX_UNIT_BITS
    ):
        raise overflow_error()
    last = TWO ** (exponent_of(error) - 32)
    about = Approximation(ceil(error / last) * last, unsigned, tuple(addends[:_MAX_ADDENDS]))
    return Value("real", number, null, unit, clean=True, infinite=infinite, approximation=about)


def constant(number: Fraction | int) -> Value:
    """An exact constant."""
    sign = (number > 0) - (number < 0)
    return new_real(lift(sign), abs(Fraction(number)) or Fraction(1), EXACT, unsigned=number >= 0)


def constant_of(value: Value) -> Fraction | None:
    """The value of a finite constant that is exact and not null."""
    number, divisor = value.number.constant, value.divisor.constant
    if number is None or divisor is None or (value.null, value.infinite) != (ZERO, ZERO) or error_of(value):
        return None
    return number * value.unit / divisor


def approx_of(value: Value) -> Approximation:
    """The error bound, the known sign and the addends of a real."""
    assert value.approximation, "A real was rebuilt without its error bound."
    return value.approximation


def error_of(value: Value) -> Fraction:
    """How far a real can be from the true value."""
    return approx_of(value).error


def magnitude(value: Value) -> Fraction:
    """An upper bound on the absolute value of the approximation."""
    return value.number.size * value.unit / max(value.divisor.low, 1)


def add_error(value: Value, more: Fraction) -> Value:
    """The same real, with a larger error bound."""
    return replace(value, approximation=replace(approx_of(value), error=error_of(value) + more))


def is_infinite(value: Value) -> Term:
    """The bit that a real is one of the infinities."""
    return (value.infinite * value.infinite).within(0, 1)


def origin_of(value: Value) -> Origin | None:
    """The call that produced exactly this value, if any."""
    origin = value.origin
    return origin if origin and origin.number is value.number and origin.unit == value.unit else None


def as_real(rows: Rows, value: Value, use: str = "Arithmetic") -> Value:
    """A float, a number or a flag as a real. It may have a divisor."""
    if value.kind == "float64":
        return totals.compute(rows, lambda own_rows, float_: decode(own_rows, float_).value, value)
    if value.kind == "real":
        return value.zero_nulls()
    origin, value = origin_of(value), as_number(value, use).zero_nulls()
    terms = origin.args if origin and origin.function in ("+", "-") else ()
    addends = [
        Addend(rows, term.zero_nulls().number, term.unit, EXACT, rows)
        for term in terms
        if term.kind == "number" and term.divisor == ONE
    ]
    return replace(
        value,
        kind="real",
        literal=None,
        approximation=Approximation(EXACT, value.number.low >= 0, (*addends,)),
    )


def tighten_real(rows: Rows, value: Value) -> Value:
    """The same real, with a proven bound on its magnitude."""
    if totals.are_totals(rows, value):
        tight = tighten_real(totals.one_row(rows), totals.twin(rows, value)).number
        low, high = max(tight.low, value.number.low), min(tight.high, value.number.high)
        return replace(value, number=value.number.within(low, high))
    default = default_bits(value.unit / max(value.divisor.high, 1))
    return replace(value, number=tighten(rows, value.number, value.unit, default))


def to_fixed(rows: Rows, value: Value, bits: int = ROOM) -> Value:
    """A real without a divisor, whose number has at most that many bits."""
    value = as_real(rows, value)
    if value.divisor.constant is not None:
        value = replace(value, unit=value.unit / value.divisor.constant, divisor=ONE)
        value = tighten_real(rows, value) if value.number.size >> bits else value
        if not value.number.size >> bits:
            return value
    most = DEFAULT_PRECISION if rows.circuit.withholds_choices or rows.circuit.strict else precision(rows)
    bits = bits if bits < 128 and value.divisor == ONE else min(bits, most)
    if totals.are_totals(rows, value):
        return totals.compute(rows, partial(to_fixed, bits=bits), value)
    key = ("fixed", rows.count, rows.live, value.number, value.divisor, bits)
    number, shift, is_exact = rows.circuit.once(
        key, lambda: _scaled_quotient(rows, value.number, value.divisor, bits, value.unit)
    )
    unit = value.unit * TWO**shift
    return add_error(replace(value, number=number, unit=unit, divisor=ONE), EXACT if is_exact else unit)


def _scaled_quotient(rows: Rows, a: Term, b: Term, bits: int, unit: Fraction) -> tuple[Term, int, bool]:
    """A q of that many bits and an s for which q 2^s is `a / b` rounded down, and whether nothing is lost."""
    b = tighten(rows, b) if b.high >> 64 else b
    lowest = -b.high.bit_length() // STEP * STEP

    def needed_bits() -> int:
        scaled = (np.abs(bigints(rows, a)) << -lowest) // np.maximum(rows.values(b), 1)
        return int(scaled.max()).bit_length() + lowest + 1

    def reveals(top: int) -> Leak:
        return exponent_range_leak(
            LARGEST, top - STEP - 1 if top > lowest + STEP else None, top - 1, unit=unit
        )

    shift = (
        pick_int(
            rows, lowest, a.size.bit_length() + 1, needed_bits, reveals, STEP, default=default_bits(unit)
        )
        - bits
    )
    remainders = bit_leak("a division is exact in binary on every row", "a division is not exact in binary")
    if rows.circuit.strict:
        result, rest = rows.circuit.strict.long_divide(rows, a, b, -shift, bits)
        if is_exact := pick_flag(rows, lambda: not rows.values(rest).any(), remainders, of_all=True):
            rows.require_zero(rest)
        return result, shift, is_exact
    if shift < 0 and a.size << -shift >= LIMIT >> 1:
        a = tighten(rows, a, unit, shift + bits + b.high.bit_length())
    a, b = a * (1 << max(-shift, 0)), b * (1 << max(shift, 0))
    if not pick_flag(
        rows, lambda: not (bigints(rows, a) % np.maximum(rows.values(b), 1)).any(), remainders, of_all=True
    ):
        return quotient(rows, a, b, bits), shift, False
    exact = int_witness(rows, bits, lambda: bigints(rows, a) // np.maximum(rows.values(b), 1))
    rows.require_zero(a - exact * b)
    return exact, shift, True


def in_unit(value: Value, unit: Fraction) -> Value:
    """A real without a divisor in another unit, by a rounded constant factor."""
    factor = round(value.unit / unit) if value.number.size else 0
    lost = abs(value.unit - factor * unit) * value.number.size
    return add_error(replace(value, number=value.number * factor, unit=unit), lost)


def _common_unit(values: Sequence[Value]) -> Fraction:
    units = [each.unit for each in values if each.number.size] or [Fraction(1)]
    return Fraction(gcd(*(each.numerator for each in units)), lcm(*(each.denominator for each in units)))


def coarsen_units_to_fit(values: Sequence[Value]) -> list[Value]:
    """Reals without divisors, in one rounded unit if there is no room for an exact one."""
    largest = max(map(magnitude, values))
    if largest / _common_unit(values) < 1 << ROOM:
        return [*values]
    return [in_unit(each, TWO ** (exponent_of(largest) - ROOM)) for each in values]


def align_units(rows: Rows, values: Sequence[Value]) -> list[Value]:
    """Reals without divisors in one unit: exactly if there is room."""
    operands = [to_fixed(rows, each) for each in values]
    unit = _common_unit(operands)
    if max(map(magnitude, operands)) / unit >= 1 << ROOM:
        operands = [tighten_real(rows, each) for each in operands]
    if max(map(magnitude, operands)) / unit >= 1 << ROOM:
        operands = [to_fixed(rows, each, 112) for each in operands]
        bits = max(each.number.size for each in operands).bit_length() + precision(rows) - STEP
        unit = TWO ** (exponent_of(max(map(magnitude, operands))) - bits)
    return [in_unit(each, unit) for each in operands]


def addends_of(rows: Rows, value: Value) -> list[Addend]:
    """The values whose cancellation may have given this one, on exactly these rows."""
    return [each for each in approx_of(value).addends if each.on is rows]


def as_addend(rows: Rows, value: Value, on: Rows) -> Addend:
    """A real without a divisor as one of the addends of a value on other rows."""
    return Addend(rows, value.number, value.unit, error_of(value), on)


def scale_by(value: Value, factor: Fraction) -> Value:
    """A real times a constant that is not 0."""
    bounds, size, sign = approx_of(value), abs(factor), 1 if factor > 0 else -1
    addends = [each._replace(unit=each.unit * size, error=each.error * size) for each in bounds.addends]
    product = new_real(
        value.number * sign, value.unit * size, bounds.error * size, value.null, value.infinite * sign,
        unsigned=bounds.unsigned and factor > 0, addends=addends,
    )  # fmt: skip
    return replace(product, divisor=value.divisor)


def add(rows: Rows, a: Value, b: Value) -> Value:
    """The sum. That of opposite infinities is null."""
    a, b = align_units(rows, [a, b])
    null, number, infinite = any_bit([a.null, b.null]), a.number + b.number, a.infinite + b.infinite
    if (a.infinite, b.infinite) != (ZERO, ZERO):
        both = (a.infinite * b.infinite).flat()
        if both != ZERO:
            opposite = rows.is_zero(both + 1)
            null, infinite = any_bit([null, opposite]), a.infinite + b.infinite * (1 - is_infinite(a))
        infinite = (infinite * (1 - null)).within(-1, 1)
        number *= all_bits([1 - is_infinite(a), 1 - is_infinite(b)])
    if (a.null, b.null) != (null, null) and not (a.null == null and b.number == ZERO):
        number *= 1 - null
    addends = [*addends_of(rows, a), *addends_of(rows, b), as_addend(rows, a, rows), as_addend(rows, b, rows)]
    return new_real(
        number, a.unit, error_of(a) + error_of(b), null, infinite,
        unsigned=approx_of(a).unsigned and approx_of(b).unsigned, addends=addends[-_MAX_ADDENDS:],
    )  # fmt: skip


def subtract(rows: Rows, a: Value, b: Value) -> Value:
    """The difference."""
    return add(rows, a, scale_by(as_real(rows, b), Fraction(-1)))


def finite_product(rows: Rows, a: Value, b: Value, *, is_precise: bool = False) -> Value:
    """The product, where an infinity counts as 0.

    Args:
        is_precise: `b` has so many bits that even the loose interval of `a` gives a useful error bound.
    """
    square = a == b
    a, b = to_fixed(rows, a), to_fixed(rows, b)
    if (a.number.size * b.number.size) >> ROOM:
        a, b = to_fixed(rows, a, ROOM // 2), to_fixed(rows, b, ROOM // 2)
    if error_of(b) and not is_precise:
        a = tighten_real(rows, a)
    if error_of(a):
        b = tighten_real(rows, b)
    error = magnitude(a) * error_of(b) + (magnitude(b) + error_of(b)) * error_of(a)
    unsigned = square or (approx_of(a).unsigned and approx_of(b).unsigned)
    return new_real(a.number * b.number, a.unit * b.unit, error, any_bit([a.null, b.null]), unsigned=unsigned)


def absolute(rows: Rows, value: Value) -> Value:
    """The absolute value."""
    value = to_fixed(rows, value)
    size = sign_and_abs(rows, value.number)[1]
    return new_real(
        size, value.unit, error_of(value), value.null, is_infinite(value),
        unsigned=True, addends=approx_of(value).addends,
    )  # fmt: skip


def require_finite(rows: Rows, value: Value, use: str) -> Value:
    """The same real, proven to have no infinity."""
    if rows.circuit.proving and rows.values(value.infinite).any():
        raise Unsupported(
            Reason(f"{use} is not supported for infinite values.", code="infinite-value"),
            todo="Replace them by null, or filter them out first.",
        )
    rows.require_zero(value.infinite)
    return replace(value, infinite=ZERO)


def nearest_floats(rows: Rows, value: Value) -> Integers:
    """The floats nearest to a real or a number, and NaN for null; for the prover."""
    numbers = bigints(rows, value.number) * value.unit.numerator
    divisors = np.maximum(rows.values(value.divisor), 1).astype(object) * value.unit.denominator
    limit = divisors * int(np.finfo(np.float64).max)
    floats = (np.clip(numbers, -limit, limit) / divisors).astype(np.float64)
    infinite = rows.values(value.infinite)
    return np.where(
        rows.values(value.null) != 0, np.nan, np.where(infinite, np.copysign(np.inf, infinite), floats)
    )
