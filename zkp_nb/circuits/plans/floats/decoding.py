"""Proves the number that the order-preserving code of a float stands for."""

from __future__ import annotations

from fractions import Fraction
from functools import cache, partial
from math import isinf
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.constraints import Zero
from zkp_nb.circuits.plans.floats.gadgets import (
    DEFAULT_LARGEST,
    STEP,
    other_rows,
    pick_flag,
    pick_int,
    range_check,
)
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import look_up, public_table
from zkp_nb.circuits.plans.leaks import LARGEST, SMALLEST, Leak, bit_leak, exponent_range_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, lift
from zkp_nb.circuits.plans.values import Approximation, Value
from zkp_nb.circuits.programs.usage import Property
from zkp_nb.formats.cells.encoding import float_codes, float_values
from zkp_nb.util.arrays import np
from zkp_nb.util.float_codes import code_of, float_of

FRACTION_BITS: Final = 52
IMPLICIT: Final = 1 << FRACTION_BITS
"""The leading bit of a normal float's significand, and the distance between the codes of x and 2x."""
BIAS: Final = 1023
TOP_EXPONENT: Final = 2047
"""The biased exponent of the infinities."""
WINDOW: Final = 120
"""Floats that are more binades below the largest one count as 0."""


CODE_OF_ZERO: Final = code_of(0.0)

_FINITE: Final = "finite float"


class Decoded(NamedTuple):
    """A float as a real.

    Attributes:
        head: the top 12 bits of the code, which are its sign and exponent.
        significand, power: of a column, the factors of its number. The power is 0 unless the float is finite and not 0.
    """

    value: Value
    head: Term
    significand: Term = ZERO
    power: Term = ZERO


def codes(value: Value, behind_null: float = 0.0) -> Term:
    """The codes of a float64 value, with that of another number on its nulls."""
    return (value.zero_nulls().number + value.null * code_of(behind_null)).within(0, 2**64 - 1).flat()


def floats_of(rows: Rows, code: Term) -> Integers:
    """The floats on the live rows, and 0 on the others; for the prover."""
    return np.where(rows.mask, float_values(rows.space.words(code)), 0.0)


def biased_exponents(floats: Integers) -> Places:
    """The biased exponents."""
    return np.abs(floats).view(np.int64) >> FRACTION_BITS


def decode(rows: Rows, value: Value) -> Decoded:
    """A float64 value as an integer times a public power of two. It is exact unless its range is too wide."""
    code = codes(value)
    if code.constant is not None:
        return _decode_constant(code.constant, value.null)
    return rows.circuit.once(
        ("decoded", rows.count, rows.live, code, value.null), lambda: _decode_column(rows, code, value)
    )


def prove_type(rows: Rows, value: Value) -> None:
    """Spares a committed column its type proof. The caller has required its `codes` to be those of finite floats."""
    rows.remember((_FINITE, value.number), True)
    wire = next(value.number.wires(), None)
    if rows.live != ONE or not wire or not wire.dataset or value.number != rows.space.term(wire, 0, 0):
        return
    proven = Property.IN_RANGE
    if value.null == rows.space.term(wire._replace(part="null"), 0, 1):
        for term in (value.null * (value.null - 1), value.null * value.number):
            rows.require_zero(term)
        proven |= Property.BOOLEAN_NULLS | Property.ZERO_BEHIND_NULLS
    elif value.null != ZERO:
        return
    rows.circuit.proven_types.setdefault((wire.dataset, wire.column), proven)


def is_proven_finite(rows: Rows, value: Value) -> bool:
    """Whether the constraints so far admit only the codes of finite floats for a float64 value."""
    return rows.recall((_FINITE, value.number)) is not None


def _decode_constant(code: int, null: Term) -> Decoded:
    number = float_of(code)
    sign = (number > 0) - (number < 0)
    finite, infinite = (0, sign) if isinf(number) else (sign, 0)
    unit = abs(Fraction(number)) if finite else Fraction(1)
    value = Value("real", lift(finite), null, unit, infinite=lift(infinite), approximation=Approximation())
    return Decoded(value, lift(code >> FRACTION_BITS))


def max_magnitude_leak(term: Term, end: int) -> Leak:
    """What the end of a window of biased exponents reveals, in steps of 4."""
    if end == BIAS + 1:  # Also the choice for a column without finite nonzero values.
        return exponent_range_leak(LARGEST + ", or 0", end - 4 - BIAS, end - BIAS, term)
    return exponent_range_leak(LARGEST, end - 4 - BIAS if end > 4 else None, end - BIAS, term)


def min_magnitude_leak(term: Term, end: int, window: int, count: int) -> Leak:
    """What the size of that window reveals, which is at most `window`."""
    start = end - count - BIAS
    return exponent_range_leak(SMALLEST, start if count < window else None, start + STEP, term)


def _power_of_two_by_bits(rows: Rows, exponent: Term, count: int) -> Term:
    """2^exponent on the live rows, and 0 on the others. Requires the exponent to lie in [0, count)."""

    def reaches(rest: Term, step: int) -> Integers:
        return rows.values(rest) >= step

    power, options = rows.live, count
    while step := options // 2:  # The steps add up to count - 1.
        bit = rows.space.bit(partial(reaches, exponent, step))
        power, exponent, options = power * (1 + bit * (2**step - 1)), exponent - bit * step, options - step
    rows.require_zero(exponent)
    return power.flat().within(0, 1 << count - 1)


def _decode_column(rows: Rows, code: Term, given: Value) -> Decoded:
    floats = cache(lambda: floats_of(rows, code))
    exponents = cache(lambda: biased_exponents(floats()))
    used = cache(lambda: exponents()[(floats() != 0) & np.isfinite(floats())])
    end = pick_int(
        rows,
        4,
        TOP_EXPONENT,
        lambda: int(used().max()) + 1 if len(used()) else BIAS,
        partial(max_magnitude_leak, given.number),
        4,
        default=BIAS + DEFAULT_LARGEST.bit_length(),
    )
    end = min(end, TOP_EXPONENT)
    smallest = partial(min_magnitude_leak, given.number, end, WINDOW)
    count = min(
        pick_int(rows, STEP, WINDOW, lambda: end - int(used().min(initial=end)), smallest, STEP, default=64),
        end,
    )
    start = end - count

    def flush_leak(bit: int) -> Leak:
        low, high = (None, start - BIAS) if bit else (start - BIAS, None)
        return exponent_range_leak(SMALLEST, low, high, given.number)

    flushes = pick_flag(rows, lambda: (used() < start).any(), flush_leak)
    infinities = bit_leak("{subject} has an infinity", "{subject} has no infinity", given.number)
    has_infinities = pick_flag(rows, lambda: np.isinf(floats()).any(), infinities)

    inside = rows.subset(lambda: (floats() != 0) & (exponents() >= start))
    head = rows.space.wire(0, 4095, lambda: (float_codes(floats()) >> FRACTION_BITS).astype(np.int64))
    fraction = range_check(rows, code - head * IMPLICIT, FRACTION_BITS)
    # The table: 1 if positive, the exponent from `start` with that sign, the power, subnormal, infinite.
    entries = [(at, 1 << (at if start else max(at - 1, 0)), int(start + at == 0), 0) for at in range(count)]
    entries += [(TOP_EXPONENT - start, 0, 0, 1)] if has_infinities else []
    table = [
        (int(s > 0), s * at, power, s * sub, s * inf) for s in (-1, 1) for at, power, sub, inf in entries
    ]
    columns = [0, 1, 2, *([] if start else [3]), *([4] if has_infinities else [])]
    by_bits = rows.circuit.has_gates and rows.count == 1 and start and not has_infinities
    public = None if by_bits else public_table(rows.circuit, [[row[at] for at in columns] for row in table])

    def places() -> Places:
        return np.where(
            inside.mask, np.minimum(exponents() - start, count) + (floats() > 0) * len(entries), -1
        )

    positive = rows.space.wire(0, 1, lambda: floats() > 0)
    offset = head - TOP_EXPONENT - positive - (2 * positive - 1) * start
    if public:
        source, listed = public
        power, *flags = look_up(inside, [positive, offset], source, listed[:2], listed[2:], places)
    else:
        rows.require_zero(positive * (positive - 1))
        power, flags = _power_of_two_by_bits(inside, (2 * positive - 1) * offset, count), []
    small = other_rows(rows, inside)
    rows.circuit.add(
        Zero(rows.count, small.live, (power, *flags, *([] if flushes else [code - CODE_OF_ZERO])))
    )
    if flushes:
        range_check(small, head - (TOP_EXPONENT + 1 - start), 12)
        range_check(small, TOP_EXPONENT + start - head, 12)
    elif (
        start
        and not has_infinities
        and (rows.circuit.version > 1 or leeway_of(rows.circuit).may_be_compact())
    ):
        prove_type(rows, given)

    significand = fraction + positive * (3 * IMPLICIT - 1) - (2 * IMPLICIT - 1)
    significand -= ZERO if start else flags[0] * IMPLICIT
    size = 2 * IMPLICIT * power.high - 1
    value = Value(
        "real",
        (power * significand).within(-size, size),
        given.null,
        Fraction(2) ** (max(start, 1) - BIAS - FRACTION_BITS),
        ONE,
        clean=True,
        infinite=flags[-1] if has_infinities else ZERO,
        approximation=Approximation(Fraction(2) ** (max(start, 1) - BIAS) if flushes else Fraction(0)),
    )
    return Decoded(value, head, significand, power)
