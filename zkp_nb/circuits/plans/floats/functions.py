"""The scalar functions of floats, and the choice between them and the exact functions of the same name."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from fractions import Fraction
from functools import partial, reduce
from math import inf
from typing import Final, Literal, TypeAlias

from zkp_nb.circuits.plans.floats import arithmetic, decisions, exponentials, reals, trigonometry
from zkp_nb.circuits.plans.floats.emulation import (
    ARITHMETIC,
    DECISIONS,
    ROUNDINGS,
    emulate_call,
    roundings_differ,
)
from zkp_nb.circuits.plans.floats.gadgets import sign_and_abs
from zkp_nb.circuits.plans.floats.leeway import Arithmetic, leeway_of
from zkp_nb.circuits.plans.floats.reals import as_real, constant_of, error_of, origin_of, to_fixed
from zkp_nb.circuits.plans.integers import Integers
from zkp_nb.circuits.plans.meaning.constants import FLOAT32_LIMIT, nearest_float32
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, TooLarge, all_bits, any_bit, lift, select
from zkp_nb.circuits.plans.values import Origin, Value, unify
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np
from zkp_nb.util.float_codes import code_of

Function: TypeAlias = Callable[..., Value]
Mode: TypeAlias = Literal["floor", "trunc", "away", "even"]

_NUMERIC: Final = frozenset({"number", "bool", "null", "float64", "real"})
_FLOATS: Final = frozenset({"float64", "real"})


def _emulate(rows: Rows, function: str, *args: Value) -> Integers:
    return emulate_call(rows, function, args, leeway_of(rows.circuit).current_arithmetic()).astype(np.float64)


def _record_doubt(rows: Rows, function: str, args: Sequence[Value], result: Value) -> None:
    """Records that floating-point arithmetic may have given a different decision."""

    def differs(arithmetic: Arithmetic) -> bool:
        ours = reals.nearest_floats(rows, result)
        theirs = emulate_call(rows, function, tuple(args), arithmetic)
        with np.errstate(over="ignore"):
            return bool(np.any(rows.mask & ~np.isnan(ours) & (ours.astype(theirs.dtype) != theirs)))

    leeway_of(rows.circuit).doubts.append(differs)


# -- decisions ----------------------------------------------------------------------------------------


def _compare(holds: Callable[[Term, Term], Term], rows: Rows, a: Value, b: Value) -> Value:
    """A comparison, as a function of the bits `a > b` and `a < b`."""

    def guide() -> Integers:
        return _emulate(rows, ">", a, b) - _emulate(rows, "<", a, b)

    signs = decisions.compare(rows, as_real(rows, a, "A comparison"), as_real(rows, b, "A comparison"), guide)
    return Value("bool", holds(*signs).within(0, 1), any_bit([a.null, b.null]))


_COMPARISONS: Final[dict[str, Function]] = {
    "=": partial(_compare, lambda above, below: 1 - above - below),
    "!=": partial(_compare, lambda above, below: above + below),
    "<": partial(_compare, lambda _, below: below),
    "<=": partial(_compare, lambda above, _: 1 - above),
    ">": partial(_compare, lambda above, _: above),
    ">=": partial(_compare, lambda _, below: 1 - below),
}


def _in(rows: Rows, value: Value, *listed: Value) -> Value:
    matches = [_COMPARISONS["="](rows, value, each) for each in listed]
    true = any_bit(each.zero_nulls().number for each in matches)
    return Value("bool", true, all_bits([1 - true, any_bit(each.null for each in matches)]), clean=True)


def _sign(rows: Rows, value: Value) -> Value:
    operand = to_fixed(rows, as_real(rows, value, "The sign"))
    signs = decisions.signs(rows, operand, guide=lambda: _emulate(rows, "sign", value))
    above, below = decisions.signs_with_infinities(rows, operand, signs)
    return Value("number", (above - below).within(-1, 1), value.null, clean=True)


def _round_to_integer(function: str, mode: Mode, rows: Rows, value: Value) -> Value:
    return decisions.round_to(rows, value, Fraction(1), mode, lambda: _emulate(rows, function, value))


def _ceil(rows: Rows, value: Value) -> Value:
    opposite = reals.scale_by(as_real(rows, value, "Rounding"), Fraction(-1))
    floor = decisions.round_to(rows, opposite, Fraction(1), "floor", lambda: -_emulate(rows, "ceil", value))
    return replace(floor, number=-floor.number, infinite=-floor.infinite)


def _round_to_digits(function: str, mode: Mode, rows: Rows, value: Value, digits: Value) -> Value:
    places = constant_of(as_real(rows, digits, "Rounding"))
    if places is None or places.denominator != 1 or abs(places) > 38:
        raise Unsupported("The number of digits must be a constant integer between -38 and 38.")
    step = Fraction(10) ** -places.numerator
    return decisions.round_to(
        rows, value, step, mode, lambda: np.rint(_emulate(rows, function, value, digits) / float(step))
    )


def _whole_quotient(function: str, mode: Mode, rows: Rows, a: Value, b: Value) -> Value:
    top, bottom = (
        reals.require_finite(rows, as_real(rows, arg, "Division"), "Division with a remainder")
        for arg in (a, b)
    )
    ratio = arithmetic.divide(rows, top, bottom)
    quotient = decisions.round_to(rows, ratio, Fraction(1), mode, lambda: _emulate(rows, function, a, b))
    if any(map(_is_fractional, (a, b))):
        _record_doubt(rows, function, (a, b), quotient)
    return quotient


def _remainder(function: str, mode: Mode, rows: Rows, a: Value, b: Value) -> Value:
    return reals.subtract(rows, a, arithmetic.multiply(rows, b, _whole_quotient(function, mode, rows, a, b)))


def _is_finite(rows: Rows, value: Value) -> Value:
    if value.kind == "float64":
        either = rows.is_zero((value.number - code_of(inf)) * (value.number - code_of(-inf)))
        return Value("bool", 1 - either, value.null)
    return Value("bool", 1 - reals.is_infinite(as_real(rows, value, "The test for infinities")), value.null)


# -- arithmetic ---------------------------------------------------------------------------------------


def _divide(rows: Rows, a: Value, b: Value) -> Value:
    """`1 / (1 + exp(x))` is the sigmoid, which stays precise where the exponential is large."""
    total = origin_of(b)
    for one, other in (total.args, total.args[::-1]) if total and total.function == "+" else ():
        power = origin_of(other)
        if power and power.function == "exp" and _constant_number(a) == _constant_number(one) == 1:
            return exponentials.sigmoid(rows, reals.scale_by(as_real(rows, power.args[0]), Fraction(-1)))
    return arithmetic.divide(rows, a, b)


def extreme(rows: Rows, sign: int, values: Sequence[Value]) -> Value:
    """The greatest or least approximation. Its error is bounded by the errors of the arguments."""

    def pick_extreme(a: Value, b: Value) -> Value:
        beyond = a.number.size + b.number.size + 1
        order = sign_and_abs(rows, sign * (a.number - b.number + (a.infinite - b.infinite) * beyond))[0]
        ahead = rows.is_zero(order - 1)
        chosen = any_bit([b.null, all_bits([a.present, ahead])]).flat()
        number, infinite = select(chosen, a.number, b.number), select(chosen, a.infinite, b.infinite)
        return replace(a, number=number, infinite=infinite, null=all_bits([a.null, b.null]))

    return reduce(pick_extreme, unify(*reals.align_units(rows, values)))


def _to_float32(rows: Rows, value: Value) -> Value:
    """The identity, which the sentence says; see `cast_notes`. Versions 1 and 2 round a constant term."""
    leeway_of(rows.circuit).saw_float32 = True
    if (number := _constant_number(value)) is not None:
        if abs(number) >= FLOAT32_LIMIT:
            raise Unsupported("A constant is too large for a cast to float32.")
        if not rows.circuit.is_resolved:
            return Value("float64", lift(code_of(nearest_float32(number))))
    return as_real(rows, value, "A cast to float32")


def _distribution(name: str, rows: Rows, *args: Value) -> Value:
    if not rows.circuit.is_resolved:
        raise Unsupported(f"The function {name!r} is not supported.")
    from zkp_nb.circuits.plans.floats import distributions

    function: Function = getattr(distributions, name)
    return function(rows, *args)


FUNCTIONS: Final[dict[str, Function]] = {
    "normal_sf": lambda rows, x: _distribution("normal_sf", rows, x),
    "t_sf": lambda rows, x, df: _distribution("t_sf", rows, x, df),
    "chi2_sf": lambda rows, x, df: _distribution("chi2_sf", rows, x, df),
    "t_isf": lambda rows, p, df: _distribution("t_isf", rows, p, df),
    "sign": _sign,
    "trunc": partial(_round_to_integer, "trunc", "trunc"),
    "round_even": partial(_round_to_digits, "round_even", "even"),
    "floor_div": partial(_whole_quotient, "floor_div", "floor"),
    "floor_mod": partial(_remainder, "floor_div", "floor"),
    "sqrt": arithmetic.sqrt,
    "ln": exponentials.ln,
    "log1p": exponentials.log1p,
    "log2": exponentials.log2,
    "log10": exponentials.log10,
    "exp": lambda rows, value: exponentials.exp(rows, value),
    "expm1": exponentials.expm1,
    "pow": exponentials.power,
    "sigmoid": exponentials.sigmoid,
    "sin": trigonometry.sin,
    "cos": trigonometry.cos,
    "is_finite": _is_finite,
    "to_float32": _to_float32,
}
"""Functions that have no other implementation."""

OVERLOADS: Final[dict[str, Function]] = {
    **_COMPARISONS,
    "in": _in,
    "+": reals.add,
    "-": reals.subtract,
    "neg": lambda rows, value: reals.scale_by(as_real(rows, value), Fraction(-1)),
    "*": arithmetic.multiply,
    "/": _divide,
    "%": partial(_remainder, "trunc_div", "trunc"),
    "abs": reals.absolute,
    "floor": partial(_round_to_integer, "floor", "floor"),
    "ceil": _ceil,
    "round": partial(_round_to_digits, "round", "away"),
}

_ON_CODES: Final = frozenset({*_COMPARISONS, "in", "case", "coalesce"})
"""Functions that need only the order of floats, which their codes have."""


# -- dispatch -----------------------------------------------------------------------------------------


def apply(rows: Rows, name: str, function: Function, args: Sequence[Value]) -> Value:
    """A function on every live row, by its implementation for reals where the arguments need that."""
    values = [at for at in range(len(args)) if name != "case" or at % 2 or at == len(args) - 1]
    kinds = {args[at].kind for at in values}
    if (
        name == "is_null"
        or not kinds <= _NUMERIC
        or not (name in OVERLOADS or name in FUNCTIONS or name in _ON_CODES)
    ):
        if name != "is_null" and any(each.kind == "real" for each in args):
            raise Unsupported(
                f"The function {name!r} is not supported for these types with calculated floats."
            )
        return function(rows, *args)
    has_floats = not kinds.isdisjoint(_FLOATS)
    coded = [_constant_as_float64(rows, each) if at in values else each for at, each in enumerate(args)]
    if (
        name in _ON_CODES
        and "float64" in kinds
        and all(coded[at].kind in ("float64", "null") for at in values)
    ):
        return function(rows, *coded)
    may_jump = (name in DECISIONS or name == "%") and _floats_may_differ(name, args)
    if name in ("case", "coalesce") and has_floats:
        given = dict(zip(values, reals.align_units(rows, [args[at] for at in values]), strict=True))
        result = function(rows, *(given.get(at, each) for at, each in enumerate(args)))
    elif name in OVERLOADS and (has_floats or (may_jump and leeway_of(rows.circuit).floating)):
        result = OVERLOADS[name](rows, *args)
    else:
        result = _apply_exact_or_approximate(rows, name, function, args)
    if result.kind == "real" and not has_floats and not error_of(result) and result.infinite == ZERO:
        result = replace(result, kind="number", approximation=None)
    if may_jump and name in DECISIONS:
        _record_doubt(rows, name, args, result)
    elif may_jump:
        leeway_of(rows.circuit).doubts.append(lambda _: True)
    if name in ROUNDINGS:
        leeway_of(rows.circuit).roundings.append(
            lambda: may_jump and roundings_differ(rows, name, tuple(args))
        )
    if name in ARITHMETIC and result.number.constant is None:
        result = replace(result, origin=Origin(result.number, result.unit, name, tuple(args)))
    return result


def _apply_exact_or_approximate(rows: Rows, name: str, function: Function, args: Sequence[Value]) -> Value:
    """Exact rationals that grow too large for the field are approximated."""
    if name == "%" and any(each.divisor != ONE for each in args):
        return OVERLOADS[name](rows, *args)
    try:
        return function(rows, *args)
    except TooLarge:
        if name not in OVERLOADS or not any(map(_is_fractional, args)):
            raise
    return OVERLOADS[name](rows, *args)


def _is_fractional(value: Value) -> bool:
    return value.kind in _FLOATS or value.divisor != ONE or value.unit.denominator > 1


def _floats_may_differ(name: str, args: Sequence[Value]) -> bool:
    """Whether floating point may decide otherwise. It compares committed decimals as they are."""
    is_computed = any(origin_of(each) or each.kind in _FLOATS for each in args)
    return any(map(_is_fractional, args)) and (is_computed or name not in _COMPARISONS)


def _constant_number(value: Value) -> Fraction | None:
    is_known = value.kind in ("number", "bool") and value.null == ZERO and value.divisor == ONE
    return value.number.constant * value.unit if is_known and value.number.constant is not None else None


def _constant_as_float64(rows: Rows, value: Value) -> Value:
    """A constant term as the float that equals it. Versions 1 and 2 take the nearest float."""
    number = _constant_number(value)
    if number is None or abs(number) >= 2**1023 or (rows.circuit.is_resolved and float(number) != number):
        return value
    return Value("float64", lift(code_of(float(number))))
