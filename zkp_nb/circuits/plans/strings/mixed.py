"""The functions of mixed values, such as numbers beside "n/a". Each cell is the hash of a string or of a *code*.

The code of 4.5 is `number 9/2`. The prover says which cells are strings, and opens each hash with the tag of its kind.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from fractions import Fraction
from functools import cache, partial
from hashlib import sha256
from typing import Final

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.leaks import size_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings import machines as m
from zkp_nb.circuits.plans.strings import parsing
from zkp_nb.circuits.plans.strings.encodings import to_hashed
from zkp_nb.circuits.plans.strings.functions import SCALES, final_registers
from zkp_nb.circuits.plans.strings.memory import HashedMemory
from zkp_nb.circuits.plans.strings.runs import Runs
from zkp_nb.circuits.plans.strings.transducers import Transducer
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, lift
from zkp_nb.circuits.plans.values import Value, kind_name
from zkp_nb.formats.cells.encoding import HASH_TAGS, split_digest
from zkp_nb.formats.cells.vectors import Words
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np

_DENOMINATOR: Final = 3
"""The register after those of a sign and a whole number."""

_MOST: Final = 10**parsing.DIGITS - 1
_BOUNDS: Final = ((0, 1), (0, 1), (0, _MOST), (0, _MOST))
_NULL: Final = Value("null", ZERO, ONE, clean=True)
_LIMIT: Final = (
    f"A number among strings must be a fraction of two integers with at most {parsing.DIGITS} digits."
)


class CodeMemory(HashedMemory):
    """The messages of codes. The zero that ends their tag counts as their first byte, so all tags have one length."""

    tag = HASH_TAGS["value"][:-1]

    def texts_of(self, rows: Rows, value: Value) -> tuple[list[bytes], Places]:
        heads, places = np.unique(_heads(rows, value)[rows.mask], return_inverse=True)
        codes = _known_codes(rows.circuit)
        return [b"\0" + codes[head] for head in heads.tolist()], places


def _heads(rows: Rows, value: Value) -> Words:
    return integers.to_uint64(rows.space.values(value.number))


def _constant_codes(circuit: Circuit) -> dict[int, bytes]:
    return circuit.once("codes of constants", dict[int, bytes])


def _known_codes(circuit: Circuit) -> dict[int, bytes]:
    """The codes of the plan's constants and of its tables, by their heads; for the prover."""
    codes = dict(_constant_codes(circuit))
    for column in circuit.columns():
        codes |= getattr(column.texts, "codes", None) or {}
    return codes


@cache
def _code_reader() -> Transducer:
    """Reads the code of a finite number, and accepts those of other kinds without reading them."""
    sign = m.either(m.sequence(m.add(parsing.NEGATIVE), m.literal("-")), m.NOTHING)
    numerator = m.either(m.literal("0"), parsing.read_integer_part)
    divided = m.sequence(m.literal("/"), partial(parsing.read_integer_part, register=_DENOMINATOR))
    denominator = m.either(divided, m.add(_DENOMINATOR))
    number = m.sequence(m.literal("number "), sign, numerator, denominator, m.add(parsing.READ))
    kinds = m.either(
        *(m.literal(f"{kind} ") for kind in ("bool", "date", "timestamp", "instant", "duration"))
    )
    return Transducer(m.sequence(m.literal("\0"), m.either(number, m.sequence(kinds, m.REST))), 4)


def _split(rows: Rows, value: Value) -> tuple[Value, Value, list[Term]]:
    """The cells that are strings, the cells that are codes, and the registers of those codes."""

    def make() -> tuple[Value, Value, list[Term]]:
        def is_code() -> Places:
            known = np.array([*_known_codes(rows.circuit)], np.uint64)
            return np.isin(_heads(rows, value), known).astype(np.int64)

        has_code = (rows.space.bit(is_code) * value.present).flat()
        has_string = (value.present - has_code).within(0, 1)
        strings, codes = (
            Value("text", value.number, (1 - bit).flat(), tail=value.tail) for bit in (has_string, has_code)
        )
        # Without both openings, the prover could pass a cell off as one of the other kind.
        memory = HashedMemory.of(rows.circuit)
        Runs.of(memory)
        memory.open_strings(rows, strings)
        registers = final_registers(rows, codes, _code_reader(), _BOUNDS, _LIMIT, CodeMemory.of(rows.circuit))
        return strings, codes, registers

    return rows.once((_split, value.terms), make)


def _string_of(rows: Rows, value: Value) -> Value:
    return _split(rows, _as_mixed("string_of", value))[0]


def _number_of(rows: Rows, value: Value) -> Value:
    _, codes, (read, negative, numerator, denominator) = _split(rows, _as_mixed("number_of", value))
    divisor = (denominator + 1 - read).within(1, _MOST)

    def least_scale() -> int:
        divisors = np.unique(rows.values(divisor)[rows.mask]).tolist()
        for place, scale in enumerate(SCALES):
            if not any(10**scale % number for number in divisors):
                return place
        raise Unsupported(f"A number among strings has more than {SCALES[-1]} decimal places.")

    reveals = size_leak(
        "the most decimal places of a number in {subject} is {range}", [*SCALES], codes.number
    )
    scale = SCALES[rows.circuit.prefer(SCALES.index(6), len(SCALES), least_scale, reveals)]
    factor, remainder = rows.divide(lift(10**scale), divisor)
    rows.require_zero(remainder)
    size = (numerator * factor).flat()
    return Value("number", (1 - 2 * negative) * size, 1 - read, Fraction(1, 10**scale), clean=True)


def _to_mixed(rows: Rows, value: Value) -> Value:
    if value.kind in ("text", "mixed"):
        return replace(to_hashed(rows, value) if value.words else value, kind="mixed", literal=None)
    # Not by its literal, which the lowering drops unless a float can hold the number.
    if value.kind != "number" or value.number.constant is None or value.divisor != ONE:
        raise Unsupported("Only strings and constant numbers can become mixed values.")
    code = f"number {value.number.constant * value.unit}".encode()
    head, tail = split_digest(sha256(HASH_TAGS["value"] + code).digest())
    _constant_codes(rows.circuit)[head] = code
    return Value("mixed", lift(head), value.null, tail=lift(tail))


def _as_mixed(name: str, value: Value) -> Value:
    if value.kind != "mixed":
        raise Unsupported(f"The function {name!r} takes mixed values, and not {kind_name(value)}.")
    return value


def _check_and_call(name: str, function: Callable[[Rows, Value], Value], rows: Rows, value: Value) -> Value:
    if rows.circuit.version < 3:
        raise Unsupported(f"The function {name!r} is not supported.")
    return _NULL if value.null == ONE else function(rows, value)


FUNCTIONS: Final[dict[str, Callable[..., Value]]] = {
    name: partial(_check_and_call, name, function)
    for name, function in {"string_of": _string_of, "number_of": _number_of, "to_mixed": _to_mixed}.items()
}
