"""The string functions of plans. Each runs a transducer once for each distinct string."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from fractions import Fraction
from functools import cache, lru_cache, partial
from inspect import signature
from typing import Final, cast

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.arity import check_arity
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.leaks import size_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings import letters, parsing, programs, time_dialects
from zkp_nb.circuits.plans.strings.acceptors import accept_bit
from zkp_nb.circuits.plans.strings.ascii_case import map_ascii_case
from zkp_nb.circuits.plans.strings.encodings import PackedMemory, memory_of
from zkp_nb.circuits.plans.strings.labels import packs_labels, unify_encoding
from zkp_nb.circuits.plans.strings.long_strings import is_long
from zkp_nb.circuits.plans.strings.machines import complexity_error
from zkp_nb.circuits.plans.strings.memory import HashedMemory, Memory, Strings
from zkp_nb.circuits.plans.strings.runs import MAX_LISTED, Runs, Work, written_strings
from zkp_nb.circuits.plans.strings.transducers import Steps, Transducer
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, all_bits, any_bit, lift
from zkp_nb.circuits.plans.values import DAY, Value, kind_name
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np

MAX_CONSTANT: Final = 1000
"""The maximum length of a pattern, a separator or a replacement, in characters."""

SINCE_VERSION_2: Final = ("title", "format_number", "format_float")

_MAX_PLAN_WORK: Final = 8_000_000
"""Bounds the compiler's steps for all patterns of a plan. One with few transitions can still take seconds."""

_LEAST_WORK: Final = 100_000
"""The fixed cost of a pattern, in steps: parsing it and building its program."""

_BIT: Final = (0, 1)
_COUNT: Final = (0, 2**21)
"""The table of hashes holds no longer string."""

_DIGITS: Final = (0, 10**parsing.DIGITS - 1)
SCALES: Final = (0, 2, 6, parsing.DIGITS)
_NULL: Final = Value("null", ZERO, ONE, clean=True)
_NO_NUMBER: Final = (
    f"Numbers in strings can have {parsing.DIGITS} digits before the point and {parsing.DIGITS} after it, "
    "and can neither have an exponent nor be infinite."
)
_TOO_LONG: Final = (
    f"Only numbers of at most {parsing.DIGITS} digits before the point can be converted to strings."
)
_NO_SHORT_FLOAT: Final = (
    f"Floats can be converted to strings if they are 0 or at least 0.0001 in magnitude, and their column has at most "
    f"{parsing.FLOAT_DIGITS} digits."
)


@lru_cache(maxsize=64)
def _compile(make: Callable[..., Transducer], *constants: object) -> Transducer:
    return make(*constants)


def _as_string(name: str, value: Value) -> Value:
    if value.kind != "text":
        raise Unsupported(f"The function {name!r} takes strings, and not {kind_name(value)}.")
    return value


def _constant_arg(name: str, type_: type, value: Value) -> object:
    if type_ is str and value.kind == "text" and value.literal:
        if len(value.literal.value) > MAX_CONSTANT:
            raise complexity_error()
        return value.literal.value
    if type_ is int and value.kind == "number" and value.terms[1:3] == (ZERO, ONE):
        number = value.number.linear[1] * value.unit
        if value.number.constant is not None and number.denominator == 1:
            return number.numerator
    kind = "string" if type_ is str else "integer"
    raise Unsupported(f"An argument of the function {name!r} must be a constant {kind}.")


def _transducer(
    rows: Rows, name: str, make: Callable[..., Transducer], types: Sequence[type], args: Sequence[Value]
) -> Transducer:
    try:
        signature(make).bind(*args)
    except TypeError:
        raise Unsupported(f"The function {name!r} does not take {len(args) + 1} arguments.") from None
    constants = tuple(_constant_arg(name, *each) for each in zip(types, args, strict=False))
    compiled = rows.circuit.once("transducers", dict[object, Transducer])
    if (name, constants) not in compiled:
        compiled[name, constants] = _compile(make, *constants)
        if sum(each.work + _LEAST_WORK for each in compiled.values()) > _MAX_PLAN_WORK:
            raise Unsupported(
                "The plan has too many string patterns, or too complex ones.",
                todo="Prove it in several steps.",
            )
    return compiled[name, constants]


def _lazy_steps(
    transducer: Transducer, texts: Callable[[], Sequence[bytes]], limit: str
) -> Callable[[], Steps]:
    @cache
    def steps() -> Steps:
        runs = transducer.run(texts())
        if runs is None:
            raise Unsupported("A string function cannot be proven for one of the strings.", why=limit)
        return runs

    return steps


def _run_reader(
    strings: Strings, transducer: Transducer, bounds: Sequence[tuple[int, int]], limit: str = ""
) -> list[Term]:
    """The registers of a transducer that writes nothing. They mean nothing on other rows than those of the strings."""
    rows, steps = strings.rows, _lazy_steps(transducer, strings.texts, limit)

    @cache
    def work() -> Work:
        origins = strings.addresses()
        return Work(steps(), origins, np.zeros_like(origins))

    ends = strings.address, ZERO
    return Runs.of(strings.memory).require(rows, transducer.automaton, ends, bounds, work, strings.places)


def final_registers(
    rows: Rows,
    value: Value,
    transducer: Transducer,
    bounds: Sequence[tuple[int, int]],
    limit: str = "",
    memory: Memory | None = None,
) -> list[Term]:
    """The registers for each string, and 0 for null."""

    def make() -> list[Term]:
        strings = (memory or memory_of(rows, value)).open_strings(rows, value)
        return [(each * value.present).flat() for each in _run_reader(strings, transducer, bounds, limit)]

    return rows.once((transducer.automaton, value.terms), make)


def _apply_predicate(name: str, rows: Rows, value: Value, *args: Value) -> Value:
    transducer = _transducer(rows, name, programs.TESTS[name], (str, str), args)
    bit = accept_bit(rows, value, transducer.automaton) if _as_string(name, value).words else None
    if bit is None:
        (bit,) = final_registers(rows, value, transducer, [_BIT])
    return Value("bool", bit, value.null, clean=True)


def _length(rows: Rows, value: Value) -> Value:
    (count,) = final_registers(rows, _as_string("length", value), _compile(programs.length), [_COUNT])
    return Value("number", count, value.null, clean=True)


def equals_constant(rows: Rows, value: Value, constant: Value) -> Value:
    """Compares a string with a literal by an automaton, which needs no hash."""
    transducer = _transducer(rows, "=", programs.equality, (str,), (constant,))
    (bit,) = final_registers(rows, value, transducer, [_BIT])
    return Value("bool", bit, value.null, clean=True)


def _rewrite(name: str, rows: Rows, value: Value, *args: Value) -> Value:
    return rewrite(name, rows, value, args, is_intermediate=False)


def rewrite(name: str, rows: Rows, value: Value, args: Sequence[Value], *, is_intermediate: bool) -> Value:
    """Applies one of `REWRITES`. An intermediate result is that of `HashedMemory.new_intermediate`."""
    transducer, memory = _transducer(rows, name, *programs.REWRITES[name], args), memory_of(rows, value)
    automaton = transducer.automaton
    new_strings = HashedMemory.of(rows.circuit).new_intermediate if is_intermediate else memory.new_strings

    def make() -> Value:
        strings = memory.open_strings(rows, value)
        steps = _lazy_steps(transducer, strings.texts, letters.LIMIT)
        results = cache(lambda: written_strings(automaton, steps()))
        result, written = new_strings(strings.rows, results, strings.places)
        work = cache(lambda: Work(steps(), strings.addresses(), written.addresses()))
        bounds, ends = [_BIT] * transducer.registers, (strings.address, written.address)
        flags = Runs.of(memory).require(strings.rows, automaton, ends, bounds, work, strings.places)
        return replace(result, null=(1 - all_bits([value.present, *flags])).flat())

    key = automaton, _as_string(name, value).terms
    # The reader of an intermediate string runs on all its rows, so a subset does not share it.
    return rows.once((*key, rows.live) if is_intermediate else key, make)


def _map_case(name: str, rows: Rows, value: Value) -> Value:
    is_direct = rows.circuit.version > 1 and _as_string(name, value).words and not is_long(rows, value)
    mapped = map_ascii_case(rows, value, upper=name == "upper") if is_direct else None
    return mapped or _rewrite(name, rows, value)


def _concat(rows: Rows, first: Value, *others: Value) -> Value:
    given = [_as_string("concat", each) for each in (first, *others)]
    values = unify_encoding([rows] * len(given), given)
    null, memory = any_bit(each.null for each in values).flat(), memory_of(rows, *values)
    present = rows.where(1 - null)
    parts = [memory.open_strings(present, replace(each, null=ZERO)) for each in values]

    @cache
    def combinations() -> tuple[list[list[bytes]], Places]:
        """The string of each part in each distinct combination, and the combination of each row."""
        places = integers.ranks([each.places() for each in parts], len(parts[0].places()))
        some = np.unique(places, return_index=True)[1]
        return [[each.texts()[at] for at in each.places()[some].tolist()] for each in parts], places

    def prefixes(count: int) -> list[bytes]:
        return [b"".join(each[:count]) for each in zip(*combinations()[0], strict=True)]

    def work(at: int, transducer: Transducer) -> Work:
        texts, before = combinations()[0][at], np.array([*map(len, prefixes(at))], np.int64)
        steps = _lazy_steps(transducer, lambda: texts, "")()
        return Work(steps, memory.addresses(texts), memory.addresses(output.texts()) + before)

    result, output = memory.new_strings(
        present, cache(partial(prefixes, len(parts))), lambda: combinations()[1]
    )
    target = output.address
    for at, part in enumerate(parts):
        copy = _compile(programs.copy, at == len(parts) - 1)
        own, ends = cache(partial(work, at, copy)), (part.address, target)
        target += Runs.of(memory).require(present, copy.automaton, ends, [_COUNT], own, output.places)[0]
    return replace(result, null=null)


def _to_number(rows: Rows, value: Value) -> Value:
    strings = memory_of(rows, value).open_strings(rows, _as_string("to_number", value))

    def least_scale() -> int:
        fits = (_compile(parsing.number, each).run(strings.texts()) is not None for each in SCALES[:-1])
        return next((at for at, fit in enumerate(fits) if fit), len(SCALES) - 1)

    reveals = size_leak(
        "the most decimal places of a number in {subject} is {range}", [*SCALES], value.number
    )
    scale = SCALES[rows.circuit.prefer(SCALES.index(6), len(SCALES), least_scale, reveals)]
    bounds = [_BIT, _BIT, _DIGITS, (0, 10**scale - 1)]
    read, negative, whole, fraction = final_registers(
        rows, value, _compile(parsing.number, scale), bounds, _NO_NUMBER
    )
    number = (1 - 2 * negative) * (whole * 10**scale + fraction)
    return Value("number", number, 1 - read, Fraction(1, 10**scale), clean=True)


def _number_to_string(
    rows: Rows, value: Value, reader: Transducer, places: int, spell: Callable[[int], str], limit: str
) -> Value:
    """The one string that the transducer reads as the number.

    Args:
        spell: prints a number that is given in units of the last place.
    """
    if value.kind != "number" or value.divisor != ONE:
        raise Unsupported(
            f"Only integers and decimals can be converted to strings, and not {kind_name(value)} or quotients.",
            todo="Round them first.",
        )
    present, unit = rows.where(value.present), value.unit * 10**places

    @cache
    def distinct() -> tuple[list[bytes], Places]:
        numbers, of_rows = np.unique(present.values(value.number)[present.mask], return_inverse=True)
        scaled = [each * unit for each in numbers.tolist()]
        if any(each.denominator != 1 for each in scaled):
            raise Unsupported("A number has more places than are printed.", todo="Round it first.")
        return [spell(each.numerator).encode() for each in scaled], of_rows

    memory = (PackedMemory if packs_labels(rows.circuit) else HashedMemory).of(rows.circuit)
    result, strings = memory.new_strings(present, lambda: distinct()[0], lambda: distinct()[1])
    bounds = [_BIT, _BIT, _DIGITS, (0, 10**places - 1)][: reader.registers]
    _, negative, whole, *fraction = _run_reader(strings, reader, bounds, limit)
    size = whole * 10**places + fraction[0] if places else whole
    present.require_zero((1 - 2 * negative) * size * unit.denominator - value.number * unit.numerator)
    return replace(result, null=value.null)


def _decimal_text(places: int, separator: str, number: int) -> str:
    whole, fraction = divmod(abs(number), 10**places)
    return "-" * (number < 0) + f"{whole:{separator}}" + (f".{fraction:0{places}}" if places else "")


def _to_string(rows: Rows, value: Value) -> Value:
    if value.kind == "text":
        return value
    return _number_to_string(rows, value, _compile(parsing.integer), 0, str, _TOO_LONG)


def _format_number(rows: Rows, value: Value, places: Value, separator: Value) -> Value:
    reader = _transducer(rows, "format_number", parsing.fixed_point, (int, str), (places, separator))
    count = cast("int", _constant_arg("format_number", int, places))
    spell = partial(_decimal_text, count, cast("str", _constant_arg("format_number", str, separator)))
    return _number_to_string(rows, value, reader, count, spell, _TOO_LONG)


def _format_float(rows: Rows, value: Value) -> Value:
    enough = (it for it in range(parsing.FLOAT_DIGITS + 1) if (value.unit * 10**it).denominator == 1)
    places = next(enough, parsing.FLOAT_DIGITS)

    def spell(number: int) -> str:
        if number and not Fraction(10**places, 10**4) <= abs(number) < 10**parsing.FLOAT_DIGITS:
            raise Unsupported(_NO_SHORT_FLOAT)
        whole, _, fraction = _decimal_text(places, "", number).partition(".")
        return f"{whole}.{fraction.rstrip('0') or 0}"

    return _number_to_string(
        rows, value, _compile(parsing.float_repr_parser, places), places, spell, _NO_SHORT_FLOAT
    )


def _strptime(rows: Rows, value: Value, form: Value) -> Value:
    transducer = _transducer(rows, "strptime", parsing.time, [str], [form])
    return _parsed_time(rows, _as_string("strptime", value), transducer)


def _read_time(rows: Rows, value: Value, form: Value, dialect: Value) -> Value:
    if rows.circuit.version < 3:
        raise Unsupported("The function 'read_time' is not supported.")
    transducer = _transducer(rows, "read_time", time_dialects.time_in_dialect, [str, str], [form, dialect])
    # These automata are larger than those of `strptime`, and as many formats must fit.
    Runs.of(memory_of(rows, _as_string("read_time", value))).max_listed = 3 * MAX_LISTED
    return _parsed_time(
        rows,
        value,
        transducer,
        leap_seconds=2,
        has_year_zero=_constant_arg("read_time", str, dialect) in time_dialects.WITH_YEAR_ZERO,
    )


def _parsed_time(
    rows: Rows,
    value: Value,
    transducer: Transducer,
    *,
    leap_seconds: int = 0,
    has_year_zero: bool = False,
) -> Value:
    bounds = [_BIT, (0, 9999), (0, 364), (-3, 30), _BIT, (0, (86_400 + leap_seconds) * 10**6 - 1)]
    read, year, day, spare, late, micros = final_registers(rows, value, transducer, bounds)
    leap_days, leap = ZERO, ZERO
    for sign, period in ((1, 4), (-1, 100), (1, 400)):
        quotient, remainder = rows.divide(year, lift(period))
        leap_days, leap = leap_days + sign * quotient, leap + sign * rows.is_zero(remainder)
    # This year's leap day is counted, but has not been yet before March. January has every day that can be read.
    early_leap = (leap.within(0, 1) * (1 - late)).flat()
    has_day = rows.is_nonnegative(spare + early_leap)
    exists = all_bits([read, has_day, ONE if has_year_zero else 1 - rows.is_zero(year)])
    days = 365 * year + leap_days - early_leap + day - 719_527
    if not any(each.amounts[parsing.MICROSECONDS] for each in transducer.automaton.transitions):
        return Value("time", days, (1 - exists).flat(), DAY)
    return Value("time", days * (86_400 * 10**6) + micros, (1 - exists).flat(), Fraction(1, 10**6))


def _check_and_call(name: str, function: Callable[..., Value], rows: Rows, *args: Value) -> Value:
    if name in SINCE_VERSION_2 and rows.circuit.version == 1:
        raise Unsupported(f"The function {name!r} is not supported.")
    check_arity(name, function, len(args))
    return _NULL if any(each.null == ONE for each in args) else function(rows, *args)


_FUNCTIONS: Final[dict[str, Callable[..., Value]]] = {
    **{name: partial(_apply_predicate, name) for name in programs.TESTS},
    **{name: partial(_rewrite, name) for name in programs.REWRITES},
    **{name: partial(_map_case, name) for name in ("lower", "upper")},
    "length": _length,
    "concat": _concat,
    "to_number": _to_number,
    "to_string": _to_string,
    "format_number": _format_number,
    "format_float": _format_float,
    "strptime": _strptime,
    "read_time": _read_time,
}
FUNCTIONS: Final[dict[str, Callable[..., Value]]] = {
    name: partial(_check_and_call, name, function) for name, function in _FUNCTIONS.items()
}
