"""Finds the circuit of a scalar function, and defines the functions that choose among their arguments."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial, reduce
from typing import Final

from zkp_nb.circuits.plans import functions, times, totals
from zkp_nb.circuits.plans.arity import check_arity
from zkp_nb.circuits.plans.checksums import crc32
from zkp_nb.circuits.plans.floats.functions import extreme
from zkp_nb.circuits.plans.floats.units import float_units, within_error
from zkp_nb.circuits.plans.functions import Function, apply, is_true
from zkp_nb.circuits.plans.keys import chain, match, public_table
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.shuffles import shuffle_position
from zkp_nb.circuits.plans.strings.labels import pack_label_literals
from zkp_nb.circuits.plans.terms import ONE, ZERO, all_bits, any_bit
from zkp_nb.circuits.plans.values import Value, key_of, need_reals, unify
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.functions import FUNCTIONS as DECLARED
from zkp_nb.formats.plan.functions import UNKNOWN

_FEW: Final = 4
"""Up to this many keys, comparing with each is cheaper than a lookup."""


def evaluate(rows: Rows, name: str, args: Sequence[Value]) -> Value:
    """A function on every live row."""
    if totals.are_totals(rows, *args) and _keeps_numbers(name):
        return totals.compute(rows, lambda one_row, *twins: evaluate(one_row, name, twins), *args)
    if rows.circuit.version > 1:
        args = _convert_args(rows, name, args)
    if times.is_arithmetic(name, args):
        return times.arithmetic(rows, name, args)
    if name == "in" and len(args) > _FEW + 1 and all(map(_is_constant, args[1:])):
        return _in(rows, *args)
    function = FUNCTIONS.get(name)
    if function is None:
        return apply(rows, name, [*args])
    check_arity(name, function, len(args))
    return function(rows, *args)


def _keeps_numbers(name: str) -> bool:
    """Whether a function of numbers gives a number, and reads nothing but its arguments."""
    return name in functions.FUNCTIONS or name in ("least", "greatest", "not_distinct")


def _convert_args(rows: Rows, name: str, args: Sequence[Value]) -> list[Value]:
    """The arguments, after the conversions that need constraints."""
    converted, unifies = [*args], DECLARED.get(name, UNKNOWN).unifies
    zones = {arg.zone for arg in args if arg.zone and not _is_constant(arg)}
    if unifies and len(zones) == 1 and not rows.circuit.is_resolved:
        converted = [times.in_zone(rows, arg, *zones) if _is_constant(arg) else arg for arg in args]
    if unifies and any(arg.kind in ("text", "time", "zoned time") for arg in args):
        return [_as_null_if_all_null(rows, arg) for arg in converted]
    if converted and _reads_strings_or_times(name):
        converted[0] = _as_null_if_all_null(rows, converted[0])
    return converted


def _reads_strings_or_times(name: str) -> bool:
    if name in FUNCTIONS or name in functions.FUNCTIONS:
        return name in ("year", "quarter", "month", "day")
    from zkp_nb.circuits.plans.strings.programs import REWRITES, TESTS

    return name in (*TESTS, *REWRITES, "length", "strptime", "read_time")


def _as_null_if_all_null(rows: Rows, value: Value) -> Value:
    """Null in place of a number that is always null: a column of nulls is committed as integers."""
    if (
        value.kind != "number"
        or value.null == ZERO
        or (rows.circuit.proving and rows.values(value.present)[rows.mask].any())
    ):
        return value
    rows.require_zero(value.present)
    return Value("null", ZERO, ONE, clean=True)


def _not_distinct(rows: Rows, a: Value, b: Value) -> Value:
    equal = is_true(apply(rows, "=", [a, b]))
    return Value("bool", (equal + all_bits([a.null, b.null])).within(0, 1))


def _checked_value(rows: Rows, condition: Value, value: Value) -> Value:
    """The value. There is no proof unless the condition is true on every live row."""
    if rows.circuit.version == 1:
        raise Unsupported("The function 'checked' is not supported.")
    rows.require_zero(1 - is_true(condition))
    return value


def _least_or_greatest(comparison: str, rows: Rows, first: Value, *others: Value) -> Value:
    def pick_extreme(a: Value, b: Value) -> Value:
        wins = Value("bool", any_bit([b.null, is_true(apply(rows, comparison, [a, b]))]).flat())
        return replace(apply(rows, "case", [wins, a, b]), null=all_bits([a.null, b.null]))

    strict = rows.circuit.strict
    if need_reals(first, *others) and not (strict and strict.are_fractions(first, *others)):
        return extreme(rows, 1 if comparison == ">=" else -1, [first, *others])
    return reduce(pick_extreme, others, first)


def _is_constant(value: Value) -> bool:
    return all(each.constant is not None for each in value.terms)


def _look_up_constants(
    rows: Rows, value: Value, keys: Sequence[Value], results: Sequence[Value]
) -> list[Value] | None:
    """Whether a value is among constant keys, and the result of the first such key. None if it cannot be a key."""
    if need_reals(value, *keys) or need_reals(*results):
        return None
    value, *keys = unify(value, *keys)
    results = unify(*pack_label_literals(rows, results))
    if value.divisor != ONE or not all(map(_is_constant, (*keys, *results))):
        return None
    probe, table = key_of([value], nulls=False), dict[tuple[int, ...], list[int]]()
    for constant, result in zip(keys, results, strict=True):
        if constant.null == ZERO:
            parts = tuple(part.linear[1] for part in key_of([constant], nulls=False).parts)
            table.setdefault(parts, [term.linear[1] for term in result.terms])
    if not table or any(len(each) != len(probe.parts) for each in table):
        return None
    source, columns = public_table(rows.circuit, [[*key, *result] for key, result in table.items()])
    key = probe._replace(
        order=(*columns[: len(probe.order)],), rest=(*columns[len(probe.order) : len(probe.parts)],)
    )
    present = rows.where(value.present)
    hit, terms = match(present, probe, chain(source, key, (present, probe)), columns[len(probe.parts) :])
    typed = next((each for each in results if each.null == ZERO), results[0])
    matched = replace(typed.of_terms(iter(terms)), clean=False, literal=None)
    return [Value("bool", all_bits([hit, value.present])), matched]


def _map(rows: Rows, value: Value, first: Value, *others: Value) -> Value:
    if len(others) % 2:
        raise Unsupported("The function 'map' takes a value, keys and results in pairs, and then a default.")
    *pairs, default = first, *others
    keys, results = pairs[::2], pairs[1::2]
    if rows.circuit.is_resolved and all(result.kind == "float64" for result in results):
        value = replace(value, origin=None)  # The conversion of constants to floats has no margin.
    branches = _look_up_constants(rows, value, keys, results) if len(keys) > _FEW else None
    if branches is None:
        branches = [each if at % 2 else apply(rows, "=", [value, each]) for at, each in enumerate(pairs)]
    return apply(rows, "case", [*branches, default])


def _in(rows: Rows, value: Value, *listed: Value) -> Value:
    lookup = _look_up_constants(rows, value, listed, [Value("bool", ONE)] * len(listed))
    if lookup is None:
        return apply(rows, "in", [value, *listed])
    hit = lookup[0].number.flat()
    has_null = any(each.null == ONE for each in listed)
    return Value("bool", hit, 1 - hit if has_null else value.null, clean=True)


FUNCTIONS: Final[dict[str, Function]] = {
    "not_distinct": _not_distinct,
    "least": partial(_least_or_greatest, "<="),
    "greatest": partial(_least_or_greatest, ">="),
    "map": _map,
    "shuffled": shuffle_position,
    "crc32": crc32,
    "checked": _checked_value,
    "float_units": float_units,
    "within_error": within_error,
    **times.FUNCTIONS,
}
