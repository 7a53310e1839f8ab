"""Integer gadgets with exact bounds and any width. Each holds on the live rows."""

from __future__ import annotations

from collections.abc import Callable
from fractions import Fraction
from functools import partial
from typing import Final

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import Subject
from zkp_nb.circuits.plans.constraints import Nonnegative
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.keys import look_up, public_table
from zkp_nb.circuits.plans.leaks import LARGEST, Leak, Reveals, exponent_range_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import LIMIT, ONE, Term, lift, overflow_error
from zkp_nb.circuits.programs.ranges import MAX_WIDTH
from zkp_nb.circuits.programs.size_classes import limb_bits
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.util.arrays import np

STEP: Final = 8
"""Public bit counts and exponents are multiples of this, so they disclose a magnitude only to a factor of 256."""

DEFAULT_LARGEST: Final = 2**32
DEFAULT_SMALLEST: Final = Fraction(1, 256)
"""The default choices suit magnitudes up to the former, and divisors and arguments of roots from the latter on."""

DEFAULT_PRECISION: Final = 112
"""Bits of a quotient if choices are withheld. They make up for the loose bounds."""


def default_bits(unit: Fraction) -> int:
    """The bits of a signed number of this unit that reaches `DEFAULT_LARGEST`; negative for a greater unit."""
    units = DEFAULT_LARGEST / unit
    return units.numerator.bit_length() - units.denominator.bit_length() + 2


def pick_int(
    rows: Rows, low: int, high: int, wanted: Callable[[], int], reveals: Reveals, step: int = 1, *,
    default: int | None = None, allows: Callable[[], object] | None = None,
) -> int:  # fmt: skip
    """A public number `low + k * step`, up to about `high`. The prover takes the least that reaches `wanted()`.

    Args:
        default, allows: see `Circuit.prefer`. If choices are withheld, the steps are shifted to meet the default.
    """
    circuit = rows.circuit
    if circuit.withholds_choices and default is not None:
        low += max(min(default, high) - low, 0) % step
    options = max(-((low - high) // step), 0) + 1
    choice = (
        options,
        lambda: min(max(-((low - wanted()) // step), 0), options - 1),
        lambda at: reveals(low + step * at),
        Subject.FLOATS,
    )
    if default is None:
        return low + step * circuit.choose(*choice)
    return low + step * circuit.prefer((default - low) // step, *choice, allows=allows)


def pick_flag(
    rows: Rows, wanted: Callable[[], object], reveals: Reveals, *, of_all: bool = False, default: bool = False
) -> bool:
    """A public bit that the prover picks. It is set if some row needs that; with `of_all`, if all rows allow it."""
    suitable = (lambda: (1, 0) if wanted() else (0,)) if of_all else None
    chosen = rows.circuit.prefer(
        int(default), 2, lambda: int(bool(wanted())), reveals, Subject.FLOATS, suitable,
        allows=lambda: default != of_all,
    )  # fmt: skip
    return bool(chosen)


def bigints(rows: Rows, term: Term) -> Integers:
    """A term as Python integers, and 0 on rows that are not live; for the prover."""
    return rows.values(term).astype(object)


def range_check(rows: Rows, term: Term, bits: int) -> Term:
    """Requires the term to lie in [0, 2^bits)."""
    if max(term.size, 1 << bits) >= LIMIT:
        raise overflow_error()
    if rows.circuit.proving and (
        (values := rows.values(term)).min(initial=0) < 0 or int(values.max(initial=0)) >> bits
    ):
        raise StatementFalse("The table is not the result of the plan.")
    if term.constant is not None:
        rows.require_zero(lift(int(term.constant >> bits != 0)))
        return term

    def cells(start: int) -> Integers:
        return integers.bit_slice(rows.values(term), start, part)

    limb = limb_bits(rows.count)
    rest, part = (
        term,
        MAX_WIDTH if rows.circuit.version == 1 or bits <= MAX_WIDTH else MAX_WIDTH // limb * limb,
    )
    for start in range(part, bits, part):
        chunk = rows.space.wire(0, 0, partial(cells, start))
        rows.circuit.add(Nonnegative(rows.count, rows.live, chunk, min(bits - start, part), exact=True))
        rest = rest - chunk * (1 << start)
    rows.circuit.add(Nonnegative(rows.count, rows.live, rest, min(bits, part), exact=True))
    return term.within(0, (1 << bits) - 1)


def prove_nonnegative(rows: Rows, term: Term, most: int | None = None) -> None:
    """Requires the term not to be negative. An honest one is at most `most`, by default the end of its interval."""
    bits = max(term.high if most is None else most, 1).bit_length()
    if rows.circuit.version == 1:
        range_check(rows, term, bits)
    else:
        rows.require_range(term, bits)


def signed_range_check(rows: Rows, term: Term, bits: int) -> Term:
    """Requires the term to lie in [-2^(bits-1), 2^(bits-1))."""
    half = 1 << bits - 1
    range_check(rows, term + half, bits)
    return term.within(-half, half - 1)


def int_witness(rows: Rows, bits: int, cells: Callable[[], Integers]) -> Term:
    """A witness column of signed integers of that many bits."""
    return signed_range_check(rows, rows.space.wire(0, 0, cells), bits)


def tighten(rows: Rows, term: Term, unit: Fraction = Fraction(1), default: int = 128) -> Term:
    """The same term, with an interval that the prover picks and proves. `unit` only describes that choice."""
    most = term.size.bit_length()
    if term.constant is not None or most <= 2 * STEP:
        return term

    def reveals(bits: int) -> Leak:
        low, high = bits - STEP - 1 if bits > STEP else None, bits - 1 if bits < most else most
        return exponent_range_leak(LARGEST, low, high, term, unit)

    def make() -> tuple[int, int]:
        rows.note_limits(lambda: np.abs(rows.values(term)), range(STEP - 1, most, STEP))
        bits = pick_int(
            rows,
            STEP,
            most,
            lambda: integers.max_abs(rows.values(term)).bit_length() + 1,
            reveals,
            STEP,
            default=default,
        )
        proven = signed_range_check(rows, term, bits) if bits <= most - STEP else term
        return proven.low, proven.high

    low, high = rows.circuit.once(("tightened", rows.count, rows.live, term), make)
    return term.within(max(term.low, low), min(term.high, high))


def quotient(rows: Rows, a: Term, b: Term, bits: int) -> Term:
    """`a / b` rounded down, for a positive `b`. It must be a signed integer of that many bits."""
    if a.constant is not None and b.constant is not None:
        return lift(a.constant // b.constant)
    result = int_witness(rows, bits, lambda: rows.values(a) // np.maximum(rows.values(b), 1))
    rest, width = a - result * b, max(b.high - 1, 1).bit_length()
    if b.constant == 1 << width:
        range_check(rows, rest, width)
    else:
        range_check(rows, b - 1 - range_check(rows, rest, width), width)
    return result.within(max(result.low, min(a.low, 0)), result.high)


def sign_and_abs(rows: Rows, term: Term) -> tuple[Term, Term]:
    """The sign, which for 0 may be 1 or -1, and the absolute value."""
    if term.low >= 0 or term.high <= 0:
        return (ONE, term) if term.low >= 0 else (-ONE, -term)
    sign = 2 * rows.space.bit(lambda: rows.values(term) > 0) - 1
    size = (sign * term).within(-term.size, term.size)
    prove_nonnegative(rows, size)
    return sign, size.within(0, term.size)


def power_of_two(rows: Rows, exponent: Term, count: int) -> Term:
    """2^exponent; requires the exponent to be one of the first `count` natural numbers."""
    table, (key, power) = public_table(rows.circuit, [(each, 1 << each) for each in range(count)])
    return look_up(
        rows, [exponent], table, [key], [power], lambda: np.where(rows.mask, rows.values(exponent), -1)
    )[0]


def other_rows(rows: Rows, some: Rows) -> Rows:
    """The live rows that are not in a subset of them."""
    return Rows(rows.space, (rows.live - some.live).within(0, 1))


def one_hot_mask(rows: Rows, row: int) -> Mask:
    """The mask of one row."""
    rows.circuit.check_whole()
    return np.asarray(np.arange(rows.count) == row)
