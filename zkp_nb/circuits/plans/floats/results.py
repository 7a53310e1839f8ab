"""Compares a calculated value with an output column that has it only within a tolerance."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from fractions import Fraction
from functools import cache
from math import floor
from typing import Final

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.floats import compact, reals, scaled
from zkp_nb.circuits.plans.floats.decoding import codes, decode, floats_of
from zkp_nb.circuits.plans.floats.emulation import emulate
from zkp_nb.circuits.plans.floats.gadgets import pick_flag, pick_int, prove_nonnegative, quotient
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.floats.reals import error_of
from zkp_nb.circuits.plans.floats.relative import (
    TIGHT,
    Deviation,
    require_relative,
    rounding_reach,
    try_prove_relative_bound,
    wants_relative,
)
from zkp_nb.circuits.plans.floats.tolerances import (
    CANCELLED,
    EXPONENTS,
    LOOSEST,
    TEN,
    Imprecise,
    choose_tolerance,
    ilog10,
    provable_bound,
    require_small,
)
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.leaks import LARGEST, Leak, bit_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.shortcuts import take_shortcut
from zkp_nb.circuits.plans.terms import ONE, ZERO, lift
from zkp_nb.circuits.plans.values import Addend, Value, as_number
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.errors import StatementFalse
from zkp_nb.util.arrays import np

DIGITS: Final = 9
"""Digits of a column's magnitude that are proven by default."""

_FINEST: Final = Fraction(1, 1 << 128)

_ORDINARY: Final = "{subject} has finite values within 60 binary orders of magnitude"
_NOT_ORDINARY: Final = "{subject} has only zeros, infinities, float32 values or a wide range of magnitudes"
_NOT_SCALED: Final = "{subject} has an error bound, no rounding in a sample, or values that are not ordinary"


def is_approximate(target: Rows, value: Value, committed: Value, column: SourceColumn) -> bool:
    """Whether a value and its output column are compared as reals."""
    kinds = {value.kind, committed.kind}
    if not kinds <= {"number", "bool", "float64", "real"} or committed.kind == "bool":
        return False
    if kinds != {"float64"} and not kinds.isdisjoint(("float64", "real")):
        return True
    is_whole = value.divisor == ONE and value.unit.denominator == 1
    if kinds != {"number"} or column.type.rounded or is_whole:
        return False
    # A float that happens to have few digits is committed as a decimal.
    leeway = leeway_of(target.circuit)
    leeway.doubts.append(lambda arithmetic: arithmetic == "numpy")
    return leeway.floating


def choose_compact_copy(target: Rows, value: Value, committed: Value, column: SourceColumn) -> bool:
    """Whether a float on the output's rows is compared with a rounded column without being decoded."""
    if value.kind != "float64" or not column.type.rounded:
        return False
    unit, reach = committed.unit, rounding_reach(target, committed.unit)
    return compact.choose_compact(
        target,
        lambda: (
            not wants_relative(column, reach)
            and compact.can_compare(floats_of(target, codes(value)), unit, reach)
        ),
        bit_leak(_ORDINARY, _NOT_ORDINARY, value.number),
    )


def choose_scaled(rows: Rows, target: Rows, value: Value, committed: Value) -> scaled.Operand | None:
    """The operand of a calculated value, if its float column is compared with it by the shortcut."""
    if committed.kind != "float64" or value.kind not in ("number", "real"):
        return None

    def suits_data() -> bool:
        # The comparison within an absolute tolerance is no dearer, and more verifiers read it.
        is_fixed = value.kind == "real" and error_of(value) and value.divisor == ONE
        may_be_compact = is_fixed and leeway_of(rows.circuit).allows_compact
        if may_be_compact and _fits_compact(target, value, floats_of(target, codes(committed))):
            return False
        return scaled.suits_data(rows, value, target, committed)

    if not take_shortcut(target, suits_data, bit_leak(_ORDINARY, _NOT_SCALED, committed.number)):
        return None
    return scaled.operand_of(rows, reals.as_real(rows, value))


def require_near(
    target: Rows, value: Value, committed: Value, column: SourceColumn, addends: Sequence[Addend]
) -> None:
    """Requires the column to be within a tolerance of a value. Their nulls are the same.

    Args:
        value: a real without a divisor, or a float for which `choose_compact_copy` holds.
    """
    if value.kind == "float64":
        compact.require_within(
            target, value, reals.as_real(target, committed), rounding_reach(target, committed.unit)
        )
        return
    if (
        committed.kind == "float64"
        and error_of(value)
        and _try_compact_check(target, value, committed, column)
    ):
        return
    if committed.kind == "float64":
        with target.circuit.output_scope():
            shown, head, *_ = decode(target, committed)
        if leeway_of(target.circuit).has_probabilities and shown.unit < _FINEST < error_of(value):
            shown = _coarsen(target, shown)
    else:
        shown, head = reals.as_real(target, as_number(committed, "A tolerance")), None
    if target.circuit.proving and target.values(shown.infinite - value.infinite).any():
        raise _tolerance_error(column)
    target.require_zero(shown.infinite - value.infinite)
    excess = reals.subtract(target, *(replace(each, null=ZERO, infinite=ZERO) for each in (shown, value)))
    error = error_of(excess)
    exact = bit_leak("{subject} has no rounding error", "{subject} has a rounding error", committed.number)
    is_whole = not error and value.unit.denominator == 1
    if column.type.rounded:
        reach = rounding_reach(target, committed.unit)
        _require_rounded(target, excess, reach, column)
        try_prove_relative_bound(target, column, reach, Deviation(excess, shown))
    elif pick_flag(target, lambda: _is_exact(target, excess, shown), exact, of_all=True, default=is_whole):
        target.require_zero((shown.present - reals.is_infinite(shown)) if error else excess.number)
    else:
        if target.circuit.proving:
            leeway_of(target.circuit).detect_float32(emulate(target, committed, "numpy"))

        def choose_absolute(at_most: Callable[[], int] | None = None) -> int:
            own, more = [reals.as_addend(target, shown, target)], [*addends]
            zeros = bit_leak("{subject} has only zeros", "{subject} has a nonzero value", committed.number)
            with target.circuit.output_scope():
                is_zero = pick_flag(target, lambda: not target.values(shown.number).any(), zeros, of_all=True)
            is_probability = column.number in leeway_of(target.circuit).probability_columns
            if is_probability:
                more.append(reals.as_addend(target, reals.constant(TEN ** (TIGHT + CANCELLED)), target))
            if is_zero:
                # A column of zeros has no magnitude of its own.
                target.require_zero(shown.number)
                leeway_of(target.circuit).zero_columns.add(column.name)
                more.append(reals.as_addend(target, reals.constant(1), target))
            exponent = choose_tolerance(
                own,
                more,
                DIGITS,
                lambda: provable_bound(target, excess),
                error,
                head,
                at_most,
                len(more) if is_zero or is_probability else 0,
            )
            if exponent is None:
                raise _tolerance_error(column)
            leeway_of(target.circuit).tolerances[column.name] = exponent
            return exponent

        if target.circuit.version == 1:
            require_small(target, excess, TEN ** choose_absolute())
        else:
            require_relative(target, column.name, Deviation(excess, shown), choose_absolute)


def _coarsen(target: Rows, shown: Value) -> Value:
    """Floats rounded down to `_FINEST`. In the unit of a tiny p-value, its tolerance would overflow the field."""
    bits = shown.number.size.bit_length()
    shift = min(int(_FINEST / shown.unit).bit_length() - 1, bits)
    number = quotient(target, shown.number, lift(1 << shift), bits - shift + 1)
    return reals.add_error(replace(shown, number=number, unit=_FINEST), _FINEST)


def _try_compact_check(target: Rows, value: Value, committed: Value, column: SourceColumn) -> bool:
    """Compares a float column by the gadget for large tables, if the prover chooses that."""
    floats = cache(lambda: floats_of(target, codes(committed)))

    def reveals(exponent: int) -> Leak:
        high = None if target.circuit.version > 1 and exponent == TIGHT else TEN ** (exponent + DIGITS + 1)
        return Leak(LARGEST, TEN ** (exponent + DIGITS), high, committed.number)

    leeway = leeway_of(target.circuit)
    if not compact.choose_compact(
        target,
        lambda: _fits_compact(target, value, floats()),
        bit_leak(_ORDINARY, _NOT_ORDINARY, committed.number),
    ):
        return False
    exponent = leeway.tolerances[column.name] = pick_int(
        target, *EXPONENTS, lambda: _compact_exponent(target, floats()), reveals
    )
    target.require_zero(value.infinite)
    compact.require_within(target, committed, value, TEN**exponent, TEN ** (exponent + LOOSEST))
    return True


def _compact_exponent(target: Rows, floats: Integers) -> int:
    exponent = ilog10(Fraction(float(np.abs(floats).max()))) - DIGITS
    # That gadget has only an absolute tolerance, so a larger one would make the step weak.
    return exponent if target.circuit.version == 1 else min(exponent, TIGHT)


def _fits_compact(target: Rows, value: Value, floats: Integers) -> bool:
    if not np.isfinite(floats).all():
        return False
    tolerance = TEN ** _compact_exponent(target, floats)
    if 2 * error_of(value) > tolerance:
        return False
    leeway = leeway_of(target.circuit)
    leeway.detect_float32(floats)
    return not leeway.saw_float32 and compact.can_compare(floats, value.unit, tolerance)


def _is_exact(target: Rows, excess: Value, shown: Value) -> bool:
    """Whether the column equals the result exactly. With an error bound, only one without finite values does."""
    left = shown.present - reals.is_infinite(shown) if error_of(excess) else excess.number
    return not target.values(left).any()


def _require_rounded(target: Rows, excess: Value, digit: Fraction, column: SourceColumn) -> None:
    if (4 if target.circuit.version == 1 else 128) * error_of(excess) > digit:
        raise Imprecise
    units = floor((digit - error_of(excess)) / excess.unit)
    if target.circuit.proving and integers.max_abs(target.values(excess.number)) > units:
        raise _tolerance_error(column)
    if units.bit_count() == 1 and units > 1 and target.circuit.version == 1:
        require_small(target, excess, digit)
    else:
        prove_nonnegative(target, units + excess.number, 2 * units)
        prove_nonnegative(target, units - excess.number, 2 * units)


def _tolerance_error(column: SourceColumn) -> StatementFalse:
    return StatementFalse(f"Column {column.name!r} is not within the tolerance of what the plan gives.")
