"""The sine and the cosine: a table for 1,024 angles, and Taylor polynomials for the rest of the angle.

With `a` the middle of a piece and `d` the rest, `sin(a + d) = sin(a) cos(d) + cos(a) sin(d)`.
"""

from __future__ import annotations

from fractions import Fraction
from functools import cache
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.floats.gadgets import bigints, int_witness, quotient, range_check
from zkp_nb.circuits.plans.floats.reals import EXACT, TWO, error_of, magnitude, new_real
from zkp_nb.circuits.plans.floats.tolerances import require_small
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.keys import look_up, public_table
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import Term, any_bit, lift
from zkp_nb.circuits.plans.values import Value
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np

_TAU: Final = Fraction(round(Fraction("6.28318530717958647692528676655900576839433879875") * 2**128), 2**128)

_PIECES: Final = 1024
_REST_BITS: Final = 42
_TURN_BITS: Final = 52
_SQUARE_SHIFT: Final = 40
_TABLE_BITS: Final = 54
_SERIES_BITS: Final = 140
_MAX_TURNS: Final = 2**48

_STEP: Final = _TAU / (1 << _TURN_BITS)
_SLACK: Final = 4
"""The witness of an angle is within so many steps of it."""

_SERIES_ERROR: Final = TWO**-48
"""Covers the fifth power of the rest (2^-48.6), and the rounding of the table, the square and the coefficients."""


class _Point(NamedTuple):
    """The sine and the cosine of an angle in units of 2^-194, and a bound on the error of each."""

    sine: Term
    cosine: Term
    error: Fraction


@cache
def _table() -> list[tuple[int, int, int]]:
    """Each piece, with the sine and the cosine of its middle in units of 2^-54."""
    one = 1 << 160
    half_piece, term, series = round(_TAU * one / (2 * _PIECES)), one, [0, 0]
    for power in range(20):
        series[power % 2] += -term if power % 4 > 1 else term
        term = term * half_piece // (one * (power + 1))
    (cosine, sine), table = series, []
    step_sine, step_cosine = 2 * sine * cosine >> 160, cosine * cosine - sine * sine >> 160
    for piece in range(_PIECES):
        table.append((piece, _rounded(sine), _rounded(cosine)))
        sine, cosine = (
            sine * step_cosine + cosine * step_sine >> 160,
            cosine * step_cosine - sine * step_sine >> 160,
        )
    return table


def _rounded(number: int) -> int:
    return (number >> 159 - _TABLE_BITS) + 1 >> 1


def _coefficient(power: int, factorial: int) -> int:
    """Of the rest to this power, in which each square is shifted right."""
    scale = 1 << (_SERIES_BITS + power // 2 * _SQUARE_SHIFT)
    return round(_STEP**power / factorial * scale)


def _point_at(rows: Rows, angle: Value) -> _Point:
    """The point of the unit circle at an angle that has no divisor. An infinity counts as 0."""
    turns = new_real(angle.number, angle.unit / _TAU, EXACT)
    if magnitude(turns) >= _MAX_TURNS:
        raise Unsupported("The argument of a sine or cosine is too large.", todo="Take its remainder first.")

    @cache
    def steps() -> Integers:
        return np.asarray(
            bigints(rows, turns.number) * (turns.unit.numerator << _TURN_BITS) // turns.unit.denominator
        )

    fractions = cache(lambda: (steps() & (1 << _TURN_BITS) - 1).astype(np.int64))
    whole_bits = int(magnitude(turns)).bit_length() + 2
    whole = int_witness(rows, whole_bits, lambda: (steps() >> _TURN_BITS).astype(np.int64))
    piece = rows.space.wire(0, _PIECES - 1, lambda: fractions() >> _REST_BITS)
    rest = range_check(rows, rows.space.wire(0, 0, lambda: fractions() & (1 << _REST_BITS) - 1), _REST_BITS)
    table, (key, *columns) = public_table(rows.circuit, _table())
    sine, cosine = look_up(
        rows, [piece], table, [key], columns, lambda: np.where(rows.mask, rows.values(piece), -1)
    )
    claimed = new_real((whole * _PIECES + piece) * (1 << _REST_BITS) + rest, TWO**-_TURN_BITS, EXACT)
    require_small(rows, reals.subtract(rows, turns, claimed), _SLACK * claimed.unit)

    offset = rest - (1 << _REST_BITS - 1)
    square = quotient(rows, offset * offset, lift(1 << _SQUARE_SHIFT), 2 * _REST_BITS - _SQUARE_SHIFT)
    rest_cosine = (square * (square * _coefficient(4, 24) - _coefficient(2, 2)) + _coefficient(0, 1)).flat()
    rest_sine = (offset * (_coefficient(1, 1) - square * _coefficient(3, 6))).flat()
    # The slope is at most 1, and 2 pi is rounded to 128 bits.
    error = _SERIES_ERROR + _SLACK * _STEP + magnitude(angle) * TWO**-128
    return _Point(sine * rest_cosine + cosine * rest_sine, cosine * rest_cosine - sine * rest_sine, error)


def _on_circle(rows: Rows, value: Value, *, is_sine: bool) -> Value:
    if not rows.circuit.is_resolved:
        raise Unsupported("The sine and the cosine need version 3 of plans.")
    angle = reals.tighten_real(rows, reals.to_fixed(rows, reals.as_real(rows, value, "An angle"), 112))
    point = rows.once(("circle", angle.number, angle.unit), lambda: _point_at(rows, angle))
    null = any_bit([angle.null, reals.is_infinite(angle)])
    number = (point.sine if is_sine else point.cosine).flat() * (1 - null)
    # Near its zeros, it loses precision as a difference from 1 does.
    addends = [reals.as_addend(rows, reals.constant(1), rows)]
    unit = TWO ** -(_TABLE_BITS + _SERIES_BITS)
    return new_real(number, unit, point.error + error_of(angle), null, addends=addends)


def sin(rows: Rows, value: Value) -> Value:
    """The sine of radians. That of an infinity is null."""
    return _on_circle(rows, value, is_sine=True)


def cos(rows: Rows, value: Value) -> Value:
    """The cosine of radians. That of an infinity is null."""
    return _on_circle(rows, value, is_sine=False)
