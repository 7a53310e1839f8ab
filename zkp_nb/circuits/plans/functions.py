"""The circuits of the scalar functions that `formats.plan.functions` declares."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from fractions import Fraction
from functools import reduce
from typing import Final, TypeAlias

from zkp_nb.circuits.plans import totals
from zkp_nb.circuits.plans.arity import check_arity
from zkp_nb.circuits.plans.floats import functions as floats
from zkp_nb.circuits.plans.leaks import bit_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.shortcuts import take_shortcut
from zkp_nb.circuits.plans.strings.labels import pack_label_literals, unify_encoding
from zkp_nb.circuits.plans.strings.order import as_ranks
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, all_bits, any_bit, lift, select
from zkp_nb.circuits.plans.values import Value, as_number, kind_name, unify
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.functions import ON_MIXED_VALUES

Function: TypeAlias = floats.Function


def apply(rows: Rows, name: str, args: list[Value]) -> Value:
    """A function on every live row."""
    function = FUNCTIONS.get(name) or _string_function(name)
    if function is None:
        raise Unsupported(f"The function {name!r} is not supported.")
    check_arity(name, function, len(args))
    if rows.circuit.strict and (exact := rows.circuit.strict.apply_exactly(rows, name, args)):
        return exact
    return floats.apply(rows, name, function, args)


def _string_function(name: str) -> Function | None:
    """Imported on first use: the verdict on a plan without string functions does not rest on their compiler."""
    if name in ON_MIXED_VALUES:
        from zkp_nb.circuits.plans.strings import mixed

        return mixed.FUNCTIONS[name]
    from zkp_nb.circuits.plans.strings import functions as strings

    return strings.FUNCTIONS.get(name)


def _times(rows: Rows, a: Term, b: Term) -> Term:
    return rows.circuit.strict.multiply(rows, a, b) if rows.circuit.strict else rows.times(a, b)


def _any_null(*values: Value) -> Term:
    return any_bit(each.null for each in values)


# -- logic --------------------------------------------------------------------------------------------


def is_true(value: Value) -> Term:
    """The bit that a condition is true, and neither false nor null."""
    if value.kind not in ("bool", "null"):
        raise Unsupported(f"A condition must be true or false, and this one has {kind_name(value)}.")
    return value.zero_nulls().number


def _is_false(value: Value) -> Term:
    return (value.present - is_true(value)).within(0, 1)


def _nullable_bool(true: Term, false: Callable[[], Term], *args: Value) -> Value:
    if all(each.null == ZERO for each in args):
        return Value("bool", true)
    return Value("bool", true, (1 - true - false()).within(0, 1), clean=True)


def _and(_: Rows, *args: Value) -> Value:
    return _nullable_bool(all_bits(map(is_true, args)), lambda: any_bit(map(_is_false, args)), *args)


def _or(_: Rows, *args: Value) -> Value:
    return _nullable_bool(any_bit(map(is_true, args)), lambda: all_bits(map(_is_false, args)), *args)


def _not(_: Rows, value: Value) -> Value:
    return Value("bool", _is_false(value), value.null, clean=True)


def _unify_pair(rows: Rows, a: Value, b: Value) -> list[Value]:
    return unify(*unify_encoding([rows, rows], [a, b]))


def _select_value(rows: Rows, bit: Term, then: Value, otherwise: Value) -> Value:
    then, otherwise = _unify_pair(rows, then, otherwise)
    terms = (select(bit, *pair) for pair in zip(then.terms, otherwise.terms, strict=True))
    return replace(then.of_terms(terms), clean=False, literal=None)


def _case(rows: Rows, first: Value, *others: Value) -> Value:
    if len(others) % 2:
        raise Unsupported("The function 'case' takes conditions and values in pairs, and then a default.")
    *pairs, result = pack_label_literals(rows, [first, *others])
    for at in reversed(range(0, len(pairs), 2)):
        result = _select_value(rows, is_true(pairs[at]), pairs[at + 1], result)
    return result


def _coalesce(rows: Rows, first: Value, *others: Value) -> Value:
    def fill_null(later: Value, value: Value) -> Value:
        return replace(
            _select_value(rows, value.present, value, later), null=all_bits([value.null, later.null])
        )

    return reduce(fill_null, reversed((first, *others)))


# -- comparisons --------------------------------------------------------------------------------------


def difference(rows: Rows, a: Value, b: Value) -> Term:
    """A term with the sign of `a - b`, for values of one kind and unit."""
    if a.divisor == b.divisor:
        return a.number - b.number
    return _times(rows, a.number, b.divisor) - _times(rows, b.number, a.divisor)


def _equal(rows: Rows, a: Value, b: Value) -> Value:
    a, b = _unify_pair(rows, a, b)
    bit = rows.is_zero(difference(rows, a, b))
    # Different heads prove different values. After equal heads the rest must be equal, or there is no proof.
    for ours, theirs in zip(a.rest, b.rest, strict=True):
        rows.where(all_bits([a.present, b.present])).require_zero(bit * (ours - theirs))
    return Value("bool", bit, _any_null(a, b))


def _in(rows: Rows, value: Value, *listed: Value) -> Value:
    return _or(rows, *(_equal(rows, value, each) for each in listed))


def check_orderable(value: Value) -> None:
    """Refuses hashed values, whose cells are not in their order."""
    if value.rest:
        raise Unsupported(f"The order of {kind_name(value)} cannot be proven.")


def _at_least(rows: Rows, a: Value, b: Value) -> Value:
    a, b = as_ranks(rows, *_unify_pair(rows, a, b))
    check_orderable(a)
    return Value("bool", rows.is_nonnegative(difference(rows, a, b)), _any_null(a, b))


def _less(rows: Rows, a: Value, b: Value) -> Value:
    opposite = _at_least(rows, a, b)
    return replace(opposite, number=1 - opposite.number)


# -- arithmetic ---------------------------------------------------------------------------------------


def _add(rows: Rows, a: Value, b: Value) -> Value:
    a, b = unify(as_number(a, "Addition"), as_number(b, "Addition"))
    if a.divisor == b.divisor:
        return Value("number", a.number + b.number, _any_null(a, b), a.unit, a.divisor)
    number = _times(rows, a.number, b.divisor) + _times(rows, b.number, a.divisor)
    return Value("number", number, _any_null(a, b), a.unit, _times(rows, a.divisor, b.divisor))


def _negate(_: Rows, value: Value) -> Value:
    return replace(as_number(value, "Subtraction"), number=-value.number, literal=None)


def _multiply(rows: Rows, a: Value, b: Value) -> Value:
    a, b = as_number(a, "Multiplication"), as_number(b, "Multiplication")
    unit = a.unit * b.unit
    lift(unit.numerator * unit.denominator)  # refuses units that grow without bound
    number, divisor = _times(rows, a.number, b.number), _times(rows, a.divisor, b.divisor)
    return Value("number", number, _any_null(a, b), unit, divisor)


def _sign_and_abs(rows: Rows, term: Term) -> tuple[Term, Term]:
    """The sign, which is 1 for 0, and the absolute value."""
    sign = 2 * rows.is_nonnegative(term) - 1
    return sign, (sign * term).within(0, term.size)


def _divide(rows: Rows, a: Value, b: Value) -> Value:
    inverse = totals.compute(rows, _reciprocal, as_number(b, "Division"))
    return _multiply(rows, as_number(a, "Division"), inverse)


def _reciprocal(rows: Rows, b: Value) -> Value:
    """`1 / b`, which is null for 0."""

    def is_positive() -> bool:
        return bool((rows.values(b.number)[rows.values(b.present) != 0] > 0).all())

    signs = bit_leak("a divisor has only positive values", "a divisor has a value that is not positive")
    if b.number.constant is None and b.number.low <= 0 and take_shortcut(rows, is_positive, signs):
        divisor = rows.require_positive(b.zero_nulls().number + b.null)
        return Value("number", b.divisor, b.null, 1 / b.unit, divisor)
    zero = ZERO if b.number.low > 0 else rows.is_zero(b.number)
    sign, size = _sign_and_abs(rows, b.number)
    divisor, unit = (size + zero).within(1, max(size.high, 1)), 1 / b.unit
    if constant := divisor.constant:
        divisor, unit = ONE, unit / constant
    return Value("number", sign * b.divisor, any_bit([b.null, zero]), unit, divisor)


def _abs(rows: Rows, value: Value) -> Value:
    value = as_number(value, "The absolute value")
    return replace(value, number=_sign_and_abs(rows, value.number)[1], literal=None)


def floor_in_units(rows: Rows, value: Value, unit: Fraction) -> Term:
    """How many whole units the value has, rounded down."""
    ratio = value.unit / unit
    return rows.divide(value.number * ratio.numerator, value.divisor * ratio.denominator)[0]


def _floor(rows: Rows, value: Value) -> Value:
    return Value("number", floor_in_units(rows, as_number(value, "Rounding"), Fraction(1)), value.null)


def _constant_integer(value: Value, use: str) -> int:
    number = None if value.number.constant is None else value.number.constant * value.unit
    if value.kind != "number" or number is None or number.denominator != 1 or value.terms[1:3] != (ZERO, ONE):
        raise Unsupported(f"{use} must be a constant integer.")
    return number.numerator


def _round(rows: Rows, value: Value, digits: Value) -> Value:
    value, places = as_number(value, "Rounding"), _constant_integer(digits, "The number of digits")
    if abs(places) > 38:
        raise Unsupported("Numbers are rounded to at most 38 digits.")
    unit, (sign, size) = Fraction(10) ** -places, _sign_and_abs(rows, value.number)
    raised = _add(rows, replace(value, number=size), Value("number", ONE, unit=unit / 2))
    return Value("number", sign * floor_in_units(rows, raised, unit), value.null, unit)


def _remainder(rows: Rows, a: Value, b: Value) -> Value:
    a, b = unify(as_number(a, "The remainder"), as_number(b, "The remainder"))
    if (a.divisor, b.divisor) != (ONE, ONE):
        raise Unsupported("The remainder is not supported for quotients and averages.")
    zero, (sign, size) = rows.is_zero(b.number), _sign_and_abs(rows, a.number)
    divisor = (_sign_and_abs(rows, b.number)[1] + zero).within(1, max(b.number.size, 1))
    return Value("number", sign * rows.divide(size, divisor)[1], any_bit([a.null, b.null, zero]), a.unit)


FUNCTIONS: Final[dict[str, Function]] = {
    "and": _and,
    "or": _or,
    "not": _not,
    "case": _case,
    "coalesce": _coalesce,
    "is_null": lambda _, value: Value("bool", value.null),
    "=": _equal,
    "!=": lambda rows, a, b: _not(rows, _equal(rows, a, b)),
    "in": _in,
    ">=": _at_least,
    "<=": lambda rows, a, b: _at_least(rows, b, a),
    "<": _less,
    ">": lambda rows, a, b: _less(rows, b, a),
    "+": _add,
    "-": lambda rows, a, b: _add(rows, a, _negate(rows, b)),
    "neg": _negate,
    "*": _multiply,
    "/": _divide,
    "%": _remainder,
    "abs": _abs,
    "floor": _floor,
    "ceil": lambda rows, value: _negate(rows, _floor(rows, _negate(rows, value))),
    "round": _round,
    **floats.FUNCTIONS,
}
