"""Gadgets for large tables. They have about 10 digits and few range checks, and they prove the type of their float."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from decimal import Context, Decimal
from fractions import Fraction
from functools import cache, partial
from math import ceil
from typing import Final

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.constraints import Nonnegative
from zkp_nb.circuits.plans.floats.decoding import (
    BIAS,
    CODE_OF_ZERO,
    FRACTION_BITS,
    IMPLICIT,
    TOP_EXPONENT,
    biased_exponents,
    codes,
    floats_of,
    max_magnitude_leak,
    min_magnitude_leak,
    prove_type,
)
from zkp_nb.circuits.plans.floats.gadgets import STEP, pick_flag, pick_int, range_check
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.floats.reals import TWO, error_of, new_real
from zkp_nb.circuits.plans.floats.tolerances import Imprecise
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import Groups, public_table, use_counts
from zkp_nb.circuits.plans.leaks import Reveals
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import LIMIT, Term, overflow_error
from zkp_nb.circuits.plans.values import Value
from zkp_nb.errors import StatementFalse
from zkp_nb.util.arrays import np

LARGE: Final = 2**14
"""The row count from which the prover uses these gadgets. Below it, their public tables cost more than they save."""

_TOP_BITS: Final = 16
"""The top bits of a code: sign, exponent and 4 bits of the fraction. The rest are three whole limbs."""
LOW_BITS: Final = 64 - _TOP_BITS
_PER_BINADE: Final = IMPLICIT >> LOW_BITS
_TOP_OF_ZERO: Final = CODE_OF_ZERO >> LOW_BITS
_WINDOW: Final = 64
"""Binades in the table of `require_within`."""

_HALF: Final = 2**63
"""Half the range of a residual."""
_REACH: Final = _HALF + IMPLICIT
"""The same, plus what a rounded multiplier adds."""

_PIECE_BITS: Final = 10
_LOG_EXPONENTS: Final = 512
_LOG_BITS: Final = 70
LOG_ERROR: Final = 3 * TWO**-36
"""The absolute error of `log2`."""


def choose_compact(rows: Rows, fits: Callable[[], object], reveals: Reveals) -> bool:
    """Whether one of these gadgets is used. The prover takes it where it fits."""
    return leeway_of(rows.circuit).may_be_compact() and pick_flag(
        rows,
        lambda: rows.count >= LARGE and fits(),
        lambda bit: reveals(bit) if rows.count >= LARGE else None,
    )


def look_up_row(
    rows: Rows, table: Rows, columns: Sequence[Term], places: Callable[[], Places]
) -> tuple[list[Term], Term]:
    """The cells of some row of a public table, for every live row; and how often each row of the table is used."""
    chosen = cache(lambda: np.where(rows.mask, places(), -1))

    def copy(term: Term) -> Term:
        return rows.space.word(term.low, term.high, lambda: integers.take(table.values(term), chosen()))

    copies, count = [*map(copy, columns)], use_counts(chosen, table.space)
    rows.circuit.balance([rows.side(copies)], [table.side(columns, [count])])
    return copies, count


# -- comparing a float --------------------------------------------------------------------------------


def can_compare(floats: Integers, unit: Fraction, tolerance: Fraction) -> bool:
    """Whether `require_within` takes these floats, and a real in that unit; for the prover."""
    used = biased_exponents(floats[floats != 0])
    if not len(used) or used.min() <= STEP or used.max() >= TOP_EXPONENT - STEP:
        return False
    # The real is scaled by an integer, and the multipliers are words.
    fits = tolerance <= unit * 2**60 and Fraction(float(np.abs(floats).max())) < tolerance * 2**44
    return fits and int(used.max() - used.min()) < _WINDOW - 4


def pick_window(rows: Rows, float_: Value, floats: Callable[[], Integers]) -> range:
    """At most 64 biased exponents of normal floats. The prover takes those of its floats that are not 0."""
    used = cache(lambda: biased_exponents(floats()[floats() != 0]))
    largest = partial(max_magnitude_leak, float_.number)
    end = min(pick_int(rows, 4, TOP_EXPONENT, lambda: int(used().max()) + 1, largest, 4), TOP_EXPONENT)
    smallest = partial(min_magnitude_leak, float_.number, end, _WINDOW)
    count = pick_int(rows, STEP, _WINDOW, lambda: end - int(used().min()), smallest, STEP)
    return range(max(end - count, 1), end)


def require_within(
    rows: Rows, float_: Value, real: Value, tolerance: Fraction, attained: Fraction | None = None
) -> None:
    """Requires a float64 value to be finite, and within a tolerance of a finite real without a divisor.

    The top bits of the code look up a multiplier that takes the significand to a unit of about 2^-63 of the tolerance.
    So the difference needs one range check of 64 bits, wherever the float lies. Nulls count as 0.

    Args:
        attained: a magnitude that the float of some live row must have.
    """
    code = codes(float_)
    floats = cache(lambda: floats_of(rows, code))
    window = pick_window(rows, float_, floats)
    start, end = window.start, window.stop
    # A negative significand is off by its last bit, and subnormals that share their top bits with 0 count as 0.
    room = tolerance - error_of(real) - TWO ** (end - 1 - BIAS - FRACTION_BITS) - TWO ** (1 - BIAS)
    if room <= 0:
        raise Imprecise
    scale = ceil(real.unit * _REACH / room)
    entries = _multiplier_table(start, end, real.unit / scale, attained or Fraction(0))
    if max(each[2] for each in entries) >= _HALF:
        raise Imprecise
    table, (*columns, is_large) = public_table(rows.circuit, entries)

    def places() -> Places:
        tops = (rows.space.words(code) >> LOW_BITS).astype(np.int64)
        return np.minimum(np.searchsorted([each[0] for each in entries], tops), len(entries) - 1)

    (top, base, multiplier), count = look_up_row(rows, table, columns, places)
    range_check(rows, code - top * (1 << LOW_BITS), LOW_BITS)
    # The interval is false for the top bits of 0, where the multiplier is 0. So it holds only of the product.
    significand = (code - base * IMPLICIT).within(-2 * IMPLICIT, 2 * IMPLICIT)
    residual = multiplier * significand - real.number * scale
    if residual.size >= LIMIT >> 1:
        raise overflow_error()
    if rows.circuit.proving and integers.max_abs(rows.values(residual)) >= _HALF:
        raise StatementFalse("A column is not within the tolerance of what the plan gives.")
    rows.circuit.add(Nonnegative(rows.count, rows.live, residual + _HALF, 64, exact=True))
    if attained:
        whole = Groups.of(table, None)
        whole.heads.require_zero(whole.heads.is_zero(whole.total(is_large * count)))
    prove_type(rows, float_)


def _multiplier_table(
    start: int, end: int, unit: Fraction, large: Fraction
) -> list[tuple[int, int, int, int]]:
    """For the top bits of 0 and of the floats with these exponents, in ascending order: those bits, the multiple of
    2^52 that is the code less the signed significand, the last bit in that unit, and whether the floats are large.
    """
    entries = [(_TOP_OF_ZERO, 0, 0, 0)]
    for exponent in range(start, end):
        multiplier = round(TWO ** (exponent - BIAS - FRACTION_BITS) / unit)
        is_large = int(TWO ** (exponent - BIAS) >= large)
        positive, negative = TOP_EXPONENT + 1 + exponent, TOP_EXPONENT - exponent
        for head, base in ((positive, positive - 1), (negative, negative + 2)):
            entries += [(head * _PER_BINADE + at, base, multiplier, is_large) for at in range(_PER_BINADE)]
    return sorted(entries)


# -- the logarithm ------------------------------------------------------------------------------------


@cache
def _log2_coefficient_table() -> list[tuple[int, int, int, int]]:
    """For each piece of [1, 2), the coefficients of log2 around its middle, in units of 2^-40, 2^-27 and 2^-16."""
    decimals, table, half = Context(prec=30), [], TWO ** -(_PIECE_BITS + 1)
    ln_2 = Fraction(decimals.ln(2))
    for piece in range(1 << _PIECE_BITS):
        middle = 1 + (2 * piece + 1) * half
        constant = Fraction(decimals.ln(Decimal(float(middle))))
        # The slope takes three quarters of the cubic term, as Chebyshev economization has it.
        slope, curve = 1 / middle + half**2 / (4 * middle**3), -1 / (2 * middle**2)
        c0, c1, c2 = (
            round(term / ln_2 * 2**bits) for term, bits in ((constant, 40), (slope, 27), (curve, 16))
        )
        table.append((piece, c0, c1, c2))
    return table


def is_in_log2_domain(rows: Rows, value: Value) -> bool:
    """Whether `log2` takes this value; for the prover."""
    floats = floats_of(rows, codes(value, 1.0))[rows.mask]
    return bool(((floats >= 2.0**-_LOG_EXPONENTS) & (floats < 2.0**_LOG_EXPONENTS)).all())


def log2(rows: Rows, value: Value) -> Value:
    """The base-2 logarithm of a float64 value, which is required to be null or in [2^-512, 2^512)."""
    code, word = codes(value, 1.0), rows.space.word
    offset = code - CODE_OF_ZERO - BIAS * IMPLICIT
    cells = cache(lambda: np.where(rows.mask, rows.space.words(offset).view(np.int64), 0))
    exponent = word(-_LOG_EXPONENTS, _LOG_EXPONENTS - 1, lambda: cells() >> FRACTION_BITS)
    range_check(rows, exponent + _LOG_EXPONENTS, 10)
    table, columns = public_table(rows.circuit, _log2_coefficient_table())
    (piece, c0, c1, c2), _ = look_up_row(rows, table, columns, lambda: cells() >> 42 & 2**_PIECE_BITS - 1)
    # Of the 42 bits within a piece, the linear term takes the top 26, and the quadratic one the top 16.
    fine = word(0, 2**26 - 1, lambda: cells() >> 16 & 2**26 - 1)
    coarse = word(0, 2**16 - 1, lambda: cells() >> 26 & 2**16 - 1)
    range_check(rows, coarse, 16)
    range_check(rows, fine - coarse * 2**10, 10)
    range_check(rows, offset - exponent * IMPLICIT - piece * 2**42 - fine * 2**16, 16)
    u, t = 2 * fine + 1 - 2**26, 2 * coarse + 1 - 2**16  # from the middle, in units of 2^-37 and 2^-27
    rest = rows.space.stored(c1 * u * 2**6 + c2 * t * t, is_word=True)
    _, *first = _log2_coefficient_table()[0]
    of_one = first[0] * 2**30 + first[1] * (1 - 2**26) * 2**6 + first[2] * (1 - 2**16) ** 2
    number = exponent * 2**_LOG_BITS + c0 * 2**30 + rest - value.null * of_one
    prove_type(rows, value)
    return new_real(number, TWO**-_LOG_BITS, LOG_ERROR, value.null)
