"""Compares a float column with a real to 1e-9 relative, without decoding or dividing (specification: shortcuts).

A *segment* is the floats whose codes have the same top 16 bits. They share an exponent, so each is a signed
significand `s` times a last bit `L`, and `s` is linear in the code. For the real `x u / d`, the segment looks up two
integers with `S / M = L / u`. Then `S s d - M x` is the difference of the two numbers in the unit `u / (M d)`, and one
range check bounds it. `M` is so large that this bound is within the tolerance of the segment's smallest float.

For amounts in cents, `u` is 1/100. At a width of 32 bits, the floats from 1,024 to 2,048 have `L = 2^-42`, `S = 500`
and `M = 5 * 2^42`. The check allows `2^31 u / M`, which is 2^-10 / 1000, or 0.95e-9 of 1,024.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from fractions import Fraction
from functools import cache, cached_property
from math import ceil, floor
from typing import Final, NamedTuple

from zkp_nb.circuits.plans import totals
from zkp_nb.circuits.plans.constraints import Nonnegative
from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.floats.compact import LOW_BITS, look_up_row, pick_window
from zkp_nb.circuits.plans.floats.decoding import (
    BIAS,
    CODE_OF_ZERO,
    FRACTION_BITS,
    IMPLICIT,
    TOP_EXPONENT,
    biased_exponents,
    codes,
    floats_of,
    prove_type,
)
from zkp_nb.circuits.plans.floats.gadgets import pick_flag, pick_int, prove_nonnegative, range_check
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.floats.reals import TWO, error_of
from zkp_nb.circuits.plans.floats.relative import TIGHT
from zkp_nb.circuits.plans.floats.tolerances import EXPONENTS, LOOSEST, TEN, USUAL_ABSOLUTE, Imprecise, ilog10
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import Groups, public_table
from zkp_nb.circuits.plans.leaks import LARGEST, Leak, bit_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import LIMIT, ONE, ZERO, Term, lift, overflow_error
from zkp_nb.circuits.plans.values import Value
from zkp_nb.circuits.programs.ranges import MAX_WIDTH
from zkp_nb.errors import StatementFalse
from zkp_nb.util.arrays import np

RELATIVE: Final = -9
"""The exponent of the relative tolerance."""

WIDTHS: Final = range(32, 161, 16)
"""The widths of the range check."""

_ROUNDED_FROM: Final = 64
"""From this width on, `S` is rounded. That changes `S s` by up to 2^52, which a narrower check has no room for."""

_WORD_BITS: Final = 62
_SEGMENTS: Final = IMPLICIT >> LOW_BITS
"""Of each sign and exponent."""

_FACTOR_BITS: Final = 48
_LEAST_FACTOR: Final = 2**38
"""A rounded factor is proven to reach this, which bounds its relative error."""

_SAMPLE: Final = 256
_ESTIMATE_ERROR: Final = 16
"""How far the prover's estimate of a row's deviation can be off, in last bits of the float."""


class Operand(NamedTuple):
    """A real whose true value is within its error bound plus `relative_error` of its own magnitude."""

    real: Value
    relative_error: Fraction = Fraction(0)


class Check(NamedTuple):
    """The public form of one comparison.

    Attributes:
        absolute: the exponent of the absolute tolerance, if there is one.
        grows: the bound of the range check is multiplied by the divisor, which takes two checks.
    """

    absolute: int | None
    width: int
    grows: bool

    @property
    def bound(self) -> int:
        return 1 << self.width - 1


def suits_data(rows: Rows, value: Value, target: Rows, shown: Value) -> bool:
    """Whether the prover tries the comparison. It needs finite floats in one window, of which some are rounded.

    It adds nothing to the circuit, so the value may be a number or a real.
    """
    floats = floats_of(target, codes(shown))
    exponents = biased_exponents(floats[floats != 0])
    if not len(exponents) or exponents.min() == 0 or exponents.max() == TOP_EXPONENT:
        return False
    leeway = leeway_of(rows.circuit)
    leeway.detect_float32(floats)
    if leeway.saw_float32 or rows.values(value.infinite).any() or exponents.max() - exponents.min() >= 60:
        return False
    return bool(value.approximation and error_of(value)) or _has_inexact_row(rows, value)


def _has_inexact_row(rows: Rows, value: Value) -> bool:
    """Whether a sample has a value that no float equals. Otherwise the usual circuit may prove the column exactly."""
    live = np.flatnonzero(rows.values(value.present))
    sample = live[:: max(len(live) // _SAMPLE, 1)]
    numbers, divisors = (
        rows.space.values_at(term, sample).tolist() for term in (value.number, value.divisor)
    )
    results = (number * value.unit / divisor for number, divisor in zip(numbers, divisors, strict=True))
    return any(abs(result) < 2**1023 and float(result) != result for result in results)


def operand_of(rows: Rows, real: Value) -> Operand:
    """The real, with a divisor or wide factors that are totals replaced by one factor of 48 bits."""
    if real.divisor.constant is not None:
        real = reals.to_fixed(rows, real)
    if not totals.has_totals(rows) or real.number.constant is not None:
        return Operand(real)
    number = real.number if real.number.is_product else real.number.flat()
    coefficient, forms = number.products[0] if number.products else (1, (number.linear,))
    factor = ONE
    row_forms = []
    for form in forms:
        term = Term(form, 0, 0, rows.space)
        if totals.is_total(rows, term):
            factor *= totals.twin_of_term(rows, term)
        else:
            row_forms.append(form)
    moves_divisor = real.divisor != ONE and totals.is_total(rows, real.divisor)
    if not (moves_divisor or factor.size >> _FACTOR_BITS):
        return Operand(real)

    one_row = totals.one_row(rows)
    divisor = totals.twin_of_term(rows, real.divisor) if moves_divisor else ONE
    exact = replace(reals.new_real(factor, Fraction(1), reals.EXACT), divisor=divisor)
    rounded = reals.to_fixed(one_row, exact, _FACTOR_BITS)
    if error_of(rounded):
        prove_nonnegative(one_row, rounded.number * rounded.number - _LEAST_FACTOR**2)
    copy = totals.spread(rows, rounded).number
    # The rounded factor is at most twice the exact one, which bounds the product without an interval of each form.
    size = ceil(2 * number.size / rounded.unit)
    product = Term(ZERO.linear, -size, size, rows.space, ((coefficient, (*row_forms, copy.linear)),))
    scaled = reals.new_real(product, real.unit * rounded.unit, error_of(real), real.null, real.infinite)
    return Operand(
        replace(scaled, divisor=ONE if moves_divisor else real.divisor),
        error_of(rounded) / (rounded.unit * _LEAST_FACTOR),
    )


def require_close(rows: Rows, operand: Operand, shown: Value, name: str) -> None:
    """Requires a float64 column to be finite, and within the tolerance of an operand. Nulls count as 0.

    Args:
        rows: all rows of the column's table.
    """
    real = operand.real
    code = codes(shown)
    floats = cache(lambda: floats_of(rows, code))
    window = pick_window(rows, shown, floats)
    check = _pick_check(rows, operand, window, _Deviations(rows, operand, floats))
    rows.require_zero(real.infinite)

    segments = _segments(operand, window, check)
    scales = _words([segment.scale for segment in segments])
    multipliers = _words([segment.multiplier for segment in segments])
    tops = [segment.top for segment in segments]
    firsts = [segment.first for segment in segments]
    zeros = [int(segment.first == 0) for segment in segments]
    large = [int(segment.is_large) for segment in segments]
    entries = zip(large, tops, firsts, zeros, *scales, *multipliers, strict=True)
    table, (is_large, *columns) = public_table(rows.circuit, list(entries))

    def places() -> Places:
        place_of_top = np.zeros(1 << 64 - LOW_BITS, np.int64)
        place_of_top[tops] = np.arange(len(tops))
        return np.asarray(place_of_top[rows.space.words(code) >> LOW_BITS])

    varying = [column for column in columns if column.constant is None]
    copies, counts = look_up_row(rows, table, varying, places)
    copy_of = dict(zip(varying, copies, strict=True))
    top, first, is_zero, *words = (copy_of.get(column, column) for column in columns)
    low = range_check(rows, code - top * (1 << LOW_BITS), LOW_BITS)
    rows.require_zero(is_zero * low)  # The other floats of that segment are subnormal.

    scale = _from_words(words[: len(scales)])
    multiplier = _from_words(words[len(scales) :])
    divisor = real.divisor.flat()
    _require_small(rows, scale * (first + low) * divisor - multiplier * real.number, divisor, check)
    if check.absolute is not None:
        whole = Groups.of(table, None)
        whole.heads.require_zero(whole.heads.is_zero(whole.total(is_large * counts)))
    prove_type(rows, shown)
    _state_tolerance(rows, name, window, check)


def _require_small(rows: Rows, residual: Term, divisor: Term, check: Check) -> None:
    """Requires `abs(residual) <= bound * divisor`. Unless the bound grows, the divisor counts as 1."""
    if residual.size + check.bound * divisor.size >= LIMIT >> 1:
        raise overflow_error()
    if check.grows:
        for side in (residual, -residual):
            prove_nonnegative(rows, side + divisor * check.bound, 2 * check.bound * divisor.high)
    elif (
        check.width <= MAX_WIDTH
    ):  # Its limbs are taken modulo 2^64, and `_Deviations` has shown that they fit.
        rows.circuit.add(Nonnegative(rows.count, rows.live, residual + check.bound, check.width, exact=True))
    else:
        range_check(rows, residual + check.bound, check.width)


def _state_tolerance(rows: Rows, name: str, window: range, check: Check) -> None:
    leeway = leeway_of(rows.circuit)
    if check.absolute is not None:
        leeway.tolerances[name] = check.absolute
    worst = TWO ** (window.stop - BIAS) * TEN**RELATIVE + _absolute_of(check)
    leeway.relative[name] = RELATIVE, max(ilog10(worst) + 1, EXPONENTS[0])


# -- the public table ---------------------------------------------------------------------------------


class _Segment(NamedTuple):
    """A row of the table.

    Attributes:
        first: the signed significand of its first code.
        is_large: its floats are at least 10^5 times the absolute tolerance.
    """

    top: int
    first: int
    scale: int
    multiplier: int
    is_large: bool


def _segments(operand: Operand, window: range, check: Check) -> list[_Segment]:
    """That of 0, and those of both signs for each exponent, in ascending order."""
    segments = []
    for exponent in window:
        scale, multiplier = _factors(operand, exponent, check)
        is_large = TWO ** (exponent - BIAS) >= _absolute_of(check) * TEN**LOOSEST
        positive = (TOP_EXPONENT + 1 + exponent) * _SEGMENTS
        negative = (TOP_EXPONENT - exponent) * _SEGMENTS
        for step in range(_SEGMENTS):
            offset = step << LOW_BITS
            segments.append(_Segment(positive + step, IMPLICIT + offset, scale, multiplier, is_large))
            segments.append(_Segment(negative + step, 1 - 2 * IMPLICIT + offset, scale, multiplier, is_large))
    # The significand of 0 is 0, so any scale will do, and this one may leave the column constant.
    zero = _Segment(
        CODE_OF_ZERO >> LOW_BITS, 0, segments[0].scale, _multiplier_of_zero(operand, check), False
    )
    return sorted([zero, *segments])


def _factors(operand: Operand, exponent: int, check: Check) -> tuple[int, int]:
    """`S` and `M` of a biased exponent."""
    unit = operand.real.unit
    ratio = TWO ** (exponent - BIAS - FRACTION_BITS) / unit
    room = _room(operand, TWO ** (exponent - BIAS), check)
    if room <= 0:
        raise Imprecise
    if check.width >= _ROUNDED_FROM:
        multiplier = ceil((check.bound + IMPLICIT) * unit / room)
        return floor(ratio * multiplier + Fraction(1, 2)), multiplier
    steps = ceil(check.bound * unit / room / ratio.denominator)
    return steps * ratio.numerator, steps * ratio.denominator


def _multiplier_of_zero(operand: Operand, check: Check) -> int:
    """`M` of the float 0: one that leaves only `x = 0`, unless a smaller one keeps `x` within the tolerance."""
    room = _room(operand, Fraction(0), check)
    if room < 0:
        raise Imprecise
    forcing = check.bound * (operand.real.divisor.high if check.grows else 1) + 1
    return min(forcing, ceil(check.bound * operand.real.unit / room)) if room else forcing


def _room(operand: Operand, magnitude: Fraction, check: Check) -> Fraction:
    """How far a float of at least this magnitude may be from the operand, so that it is close to the true value."""
    real, relative_error = operand
    tolerance = (TEN**RELATIVE - relative_error) * magnitude + _absolute_of(check)
    return (tolerance - error_of(real)) / (1 + relative_error)


def _absolute_of(check: Check) -> Fraction:
    return Fraction(0) if check.absolute is None else TEN**check.absolute


def _words(numbers: Sequence[int]) -> list[list[int]]:
    """A column of natural numbers as columns of 62 bits, the least significant first. Words are cheap to commit."""
    if max(numbers) >= LIMIT:
        raise overflow_error()
    starts = range(0, max(max(numbers).bit_length(), 1), _WORD_BITS)
    return [[number >> start & 2**_WORD_BITS - 1 for number in numbers] for start in starts]


def _from_words(words: Sequence[Term]) -> Term:
    return sum((word * (1 << place * _WORD_BITS) for place, word in enumerate(words)), lift(0))


# -- the prover's choice ------------------------------------------------------------------------------


def _pick_check(rows: Rows, operand: Operand, window: range, deviations: _Deviations) -> Check:
    @cache
    def best() -> Check:
        for check in deviations.candidates():
            if deviations.fit(check, window):
                return check
        raise StatementFalse("A column is not within the tolerance of what the plan gives.")

    def absolute_leak(exponent: int) -> Leak:
        return Leak(LARGEST, TEN ** (exponent + LOOSEST))

    def width_leak(width: int) -> Leak:
        return Leak(f"the comparison of {{subject}} with its exact value needs {width} bits")

    near_zero = bit_leak("{subject} has an error bound, or a value near 0", "no value of {subject} is near 0")
    absolute = None
    if pick_flag(rows, lambda: best().absolute is not None, near_zero):
        absolute = pick_int(rows, *EXPONENTS, lambda: best().absolute or 0, absolute_leak)
    width = pick_int(rows, WIDTHS[0], WIDTHS[-1], lambda: best().width, width_leak, WIDTHS.step)
    divisors = bit_leak("{subject} has a large divisor", "{subject} has only small divisors")
    grows = operand.real.divisor != ONE and pick_flag(rows, lambda: best().grows, divisors)
    return Check(absolute, width, grows)


class _Worst(NamedTuple):
    """Upper bounds over the rows of one exponent. A deviation is in last bits of the float, or for 0 in units."""

    deviation: float
    deviation_times_divisor: float
    divisor: float


class _Deviations:
    """How far the floats are from the operand, for the prover. It estimates in floating point, with a safe margin."""

    def __init__(self, rows: Rows, operand: Operand, floats: Callable[[], Integers]) -> None:
        self._rows = rows
        self._operand = operand
        self._floats = floats

    def candidates(self) -> Iterator[Check]:
        """Yields the checks that keep the step exact: the least tolerance first, and then the cheapest."""
        real = self._operand.real
        magnitude = ilog10(Fraction(float(np.abs(self._floats()).max())))
        absolutes: list[int | None] = [] if error_of(real) else [None]
        usual = max(min(magnitude, 0) + USUAL_ABSOLUTE, EXPONENTS[0])
        absolutes += range(usual, min(magnitude, 0) + TIGHT + 1)
        forms = [(width, False) for width in WIDTHS]
        if real.divisor != ONE:
            forms += [(width, True) for width in WIDTHS]
        forms.sort(key=lambda form: 2 * form[0] + 16 if form[1] else form[0])
        for absolute in absolutes:
            yield from (Check(absolute, width, grows) for width, grows in forms)

    def fit(self, check: Check, window: range) -> bool:
        """Whether every row is sure to pass a check."""
        if _room(self._operand, Fraction(0), check) < 0:
            return False
        for exponent, worst in self._worst_by_exponent.items():
            if not np.isfinite(worst).all() or (exponent and exponent not in window):
                return False
            if exponent:
                scale, multiplier = _factors(self._operand, exponent, check)
                slope = multiplier * TWO ** (exponent - BIAS - FRACTION_BITS) / self._operand.real.unit
                rounding = abs(scale - slope) * 2 * IMPLICIT
            else:
                slope = Fraction(_multiplier_of_zero(self._operand, check))
                rounding = Fraction(0)
            if check.grows:
                residual = slope * Fraction(worst.deviation) + rounding
            else:
                residual = slope * Fraction(worst.deviation_times_divisor) + rounding * Fraction(
                    worst.divisor
                )
            if residual * (1 + TWO**-40) >= check.bound:
                return False
        return True

    @cached_property
    def _worst_by_exponent(self) -> dict[int, _Worst]:
        """For each biased exponent that some float has. That of the float 0 is 0."""
        real = self._operand.real
        floats = self._floats()
        exponents = biased_exponents(floats)
        divisors = self._rows.space.estimates(real.divisor)
        quotients = self._rows.space.estimates(real.number) / divisors
        unit_exponent = reals.exponent_of(real.unit)
        shifts = (BIAS + FRACTION_BITS - exponents).astype(np.int32)
        with np.errstate(all="ignore"):
            significands = np.ldexp(quotients * float(real.unit / TWO**unit_exponent), shifts + unit_exponent)
            deviations = np.abs(np.ldexp(floats, shifts) - significands) + _ESTIMATE_ERROR
            deviations = np.where(floats == 0, np.abs(quotients), deviations)
            maxima = np.zeros((len(_Worst._fields), TOP_EXPONENT + 1))
            for greatest, numbers in zip(maxima, (deviations, deviations * divisors, divisors), strict=True):
                np.maximum.at(greatest, exponents, numbers)
        used = np.flatnonzero(np.bincount(exponents)).tolist()
        return {exponent: _Worst(*maxima[:, exponent].tolist()) for exponent in used}
