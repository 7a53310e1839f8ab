"""Typed values of a column, as terms."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import date, datetime, timedelta
from decimal import Decimal
from fractions import Fraction
from math import gcd, lcm
from typing import Final, NamedTuple, TypeVar

from zkp_nb.circuits.plans.circuit import Space
from zkp_nb.circuits.plans.keys import Key
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, Wire, lift
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.formats.cells.encoding import hash_scalar
from zkp_nb.formats.cells.packed import SHORT_LENGTH, pack_scalar, words_needed
from zkp_nb.formats.plan.expressions import Literal, Unsupported, cached_on_node
from zkp_nb.util.float_codes import code_of

DAY: Final = Fraction(86_400)
EPOCH: Final = datetime(1970, 1, 1)

NOMINAL: Final = 2**184
"""Stands for the bound of a tail or a packed word. They are only tested for equality, so nothing relies on it."""

_NUMBER: Final = re.compile(r"-?[0-9]{1,60}(\.[0-9]{1,60})?", re.ASCII)
_LONG_NUMBER: Final = re.compile(r"-?[0-9]{1,309}(\.[0-9]{1,340})?", re.ASCII)
_BYTES: Final = re.compile("(?:[0-9a-f]{2})*")
_TIME: Final = re.compile(
    r"[0-9]{4}-[0-9]{2}-[0-9]{2}([T ][0-9]{2}:[0-9]{2}(:[0-9]{2}(\.[0-9]{1,6})?)?(Z|[+-][0-9]{2}:[0-9]{2})?)?"
)
_SURROGATE: Final = re.compile("[\ud800-\udfff]")
_KINDS: Final = {"int": "number", "decimal": "number", "date": "time", "timestamp": "time"}

Name = TypeVar("Name")


class Addend(NamedTuple):
    """One of the values that a real is the sum of: `number * unit`, up to `error`, on some rows.

    Attributes:
        on: the rows of that sum. For any others, such as those that a filter leaves, it does not count.
    """

    rows: Rows
    number: Term
    unit: Fraction
    error: Fraction
    on: Rows


@dataclass(frozen=True)
class Approximation:
    """What is known of the true value of a real.

    Attributes:
        error: it is at most this far from the number.
        unsigned: it is not negative.
    """

    error: Fraction = Fraction(0)
    unsigned: bool = False
    addends: tuple[Addend, ...] = ()


class Origin(NamedTuple):
    """The call that gave this number and unit."""

    number: Term
    unit: Fraction
    function: str
    args: tuple[Value, ...]


# Like terms, values are never changed, and `frozen` would make them slow to create.
@dataclass(slots=True, unsafe_hash=True)
class Value:
    """`number * unit / divisor`, or null.

    Attributes:
        kind: `number`, `time` (seconds since 1970), `null`, or the kind of a column type. Times with a zone are
            `zoned time`.
        number: the cell; for a hashed value, its head.
        divisor: positive on every live row, null or not.
        tail: of a hashed value.
        words: of a packed string, which has no tail.
        clean: `number` and the `rest` are known to be 0 where the value is null.
        literal: what it was written as, if it is a constant.
        zone: of a zoned time, whose calendar it decides.
        infinite: of the kind `real`, which is a calculated float: 1 or -1 where it is an infinity, and otherwise 0.
        approximation: of a real.
        has_full_weights: of a string literal before version 3, whose packed head has 48-bit weights at any length.
    """

    kind: str
    number: Term
    null: Term = ZERO
    unit: Fraction = Fraction(1)
    divisor: Term = ONE
    tail: Term | None = None
    clean: bool = False
    literal: Literal | None = None
    zone: str | None = None
    infinite: Term = ZERO
    approximation: Approximation | None = None
    origin: Origin | None = field(default=None, compare=False, repr=False)
    words: tuple[Term, ...] = ()
    has_full_weights: bool = field(default=False, compare=False, repr=False)

    @property
    def present(self) -> Term:
        """The bit that it is not null."""
        return 1 - self.null

    @property
    def rest(self) -> tuple[Term, ...]:
        """What follows the head of a hashed or packed value."""
        return (self.tail,) if self.tail else self.words

    @property
    def terms(self) -> tuple[Term, ...]:
        """All terms of the value."""
        return self.number, self.null, self.divisor, self.tail or ZERO, self.infinite, *self.words

    def of_terms(self, terms: Iterator[Term]) -> Value:
        """The same value, from copies of its terms."""
        number, null, divisor, tail, infinite, *words = (next(terms) for _ in self.terms)
        return replace(
            self,
            number=number,
            null=null,
            divisor=divisor,
            tail=self.tail and tail,
            infinite=infinite,
            origin=None,
            words=tuple(words),
        )

    def zero_nulls(self) -> Value:
        """The same value, with 0 in the cells of null rows."""
        if self.clean or self.null == ZERO:
            return self
        tail = self.tail and self.tail * self.present
        number, infinite = self.number * self.present, self.infinite * self.present
        words = tuple(each * self.present for each in self.words)
        return replace(
            self, number=number, tail=tail, words=words, infinite=infinite, clean=True, literal=None
        )

    def in_unit(self, unit: Fraction) -> Value:
        """The same value in a unit that divides its own."""
        factor = 1 if unit == self.unit else self.unit / unit
        assert factor.denominator == 1
        return replace(self, number=self.number * factor.numerator, unit=unit)


def of_column(column: SourceColumn, space: Space) -> Value:
    """A committed column. Its type proof establishes the intervals; those of a hash are nominal."""
    type_ = column.type

    def term(part: str, low: int, high: int) -> Term:
        return space.term(Wire(column.source.dataset, space.rows, column.number, part), low, high)

    null, interval = term("null", 0, 1) if column.nullable else ZERO, type_.interval()
    if type_.words:
        words = tuple(term(part, 0, NOMINAL) for part in column.parts[1:])
        return Value(type_.kind, term("head", 0, 2**64 - 1), null, words=words, clean=True)
    if interval is None:
        return Value(type_.kind, term("head", 0, 2**64 - 1), null, tail=term("tail", 0, NOMINAL), clean=True)
    kind = "zoned time" if type_.zone else _KINDS.get(type_.kind, type_.kind)
    unit = DAY if type_.kind == "date" else Fraction(1, column.unit)
    return Value(kind, term("value", *interval), null, unit, clean=True, zone=type_.zone)


@cached_on_node
def of_literal(literal: Literal) -> Value:
    """A constant."""
    text = literal.value
    match literal.type:
        case "null" if not text:
            return Value("null", ZERO, ONE, clean=True)
        case "bool" if text in ("true", "false"):
            return Value("bool", lift(int(text == "true")))
        case "number" if _NUMBER.fullmatch(text):
            number = Fraction(text)
            return Value(
                "number", lift(number.numerator), unit=Fraction(1, number.denominator), literal=literal
            )
        case "number" if text in ("inf", "-inf"):
            return Value("float64", lift(code_of(float(text))))
        case "number" if _LONG_NUMBER.fullmatch(text) and Decimal(repr(float(text))) == Decimal(text):
            return Value("float64", lift(code_of(float(text))))
        case "bytes" if _BYTES.fullmatch(text):
            head, tail = hash_scalar("bytes", bytes.fromhex(text))
            return Value("bytes", lift(head), tail=lift(tail))
        case "string" if not _SURROGATE.search(text):
            head, tail = hash_scalar("text", text.encode())
            return Value("text", lift(head), tail=lift(tail), literal=literal)
        case "date" | "timestamp" if _TIME.fullmatch(text) and (
            literal.type == "timestamp" or len(text) == 10
        ):
            try:
                return of_time(datetime.fromisoformat(text))
            except ValueError, OverflowError:
                pass
    raise Unsupported(f"A {literal.type} literal of the plan cannot be read.")


def of_time(moment: date) -> Value:
    """A constant date or time, in the coarsest of the units day, second and microsecond that holds it."""
    moment = moment if isinstance(moment, datetime) else datetime.combine(moment, datetime.min.time())
    if (offset := moment.utcoffset()) is not None:
        return replace(of_time(moment.replace(tzinfo=None) - offset), kind="zoned time", zone="UTC")
    seconds = Fraction((moment - EPOCH) // timedelta(microseconds=1), 10**6)
    unit = next(each for each in (DAY, Fraction(1), Fraction(1, 10**6)) if not seconds % each)
    return Value("time", lift(int(seconds / unit)), unit=unit)


def as_number(value: Value, use: str) -> Value:
    """A number, a flag or null as a number."""
    if value.kind not in ("number", "bool", "null"):
        raise Unsupported(f"{use} is not supported for {kind_name(value)}.")
    return replace(value, kind="number")


def kind_name(value: Value) -> str:
    """What kind of values it has, for messages."""
    return {"text": "strings", "float64": "floats", "real": "calculated floats"}.get(
        value.kind, f"{value.kind} values"
    )


def unify(*values: Value) -> list[Value]:
    """The values in one kind and unit. Literals take the kind of the others where SQL converts them.

    Raises:
        Unsupported: their kinds differ.
    """
    kinds = {each.kind for each in values} - {"null"}
    values = tuple(_coerce(each, kinds) for each in pack_literals(values))
    typed = [each for each in values if each.kind != "null"]
    if not typed:
        return [*values]
    if other := next((each for each in typed if each.kind != typed[0].kind), None):
        raise Unsupported(f"The plan compares or combines {kind_name(typed[0])} with {kind_name(other)}.")
    if words := max(len(each.words) for each in typed):
        return _pad_each_to_word_count(values, words)
    units = [each.unit for each in typed]
    unit = Fraction(gcd(*(each.numerator for each in units)), lcm(*(each.denominator for each in units)))
    null = Value(typed[0].kind, ZERO, ONE, unit, tail=typed[0].tail and ZERO, clean=True)
    scaled = [null if each.kind == "null" else each.in_unit(unit) for each in values]
    if known := [each.approximation for each in typed if each.approximation]:
        shared = Approximation(max(each.error for each in known), all(each.unsigned for each in known))
        return [replace(each, approximation=shared) for each in scaled]
    return scaled


def pack_literals(values: Sequence[Value], *, always: bool = False) -> list[Value]:
    """The values, with string literals packed `always`, or else if any of the values is."""

    def pack(value: Value) -> Value:
        if value.kind != "text" or not value.literal:
            return value
        text = value.literal.value.encode()
        is_full = value.has_full_weights and len(text) > SHORT_LENGTH
        head, *words = map(lift, pack_scalar(text, words_needed(len(text)), has_full_weights=is_full))
        return Value("text", head, words=tuple(words), literal=value.literal, has_full_weights=is_full)

    return [*map(pack, values)] if always or any(each.words for each in values) else [*values]


def _pad_each_to_word_count(values: Sequence[Value], count: int) -> list[Value]:
    """Packed strings and nulls, each with that many words."""
    if any(each.tail for each in values):
        raise Unsupported("The plan combines packed and hashed strings where it cannot convert them.")
    null = Value("text", ZERO, ONE, clean=True)
    return [
        replace(
            null if value.kind == "null" else value,
            words=(*value.words, *[ZERO] * (count - len(value.words))),
        )
        for value in values
    ]


def need_reals(*values: Value) -> bool:
    """Whether the values can be compared or combined only as reals."""
    kinds = {each.kind for each in values if not (each.literal and each.literal.type == "number")}
    return "real" in kinds or ("float64" in kinds and not kinds.isdisjoint(("number", "bool")))


def _coerce(value: Value, kinds: set[str]) -> Value:
    literal = value.literal
    if value.kind == "bool" and "number" in kinds:
        return replace(value, kind="number")
    if value.kind == "text" and value.tail and "mixed" in kinds:  # A string has the same hash in both.
        return replace(value, kind="mixed", literal=None)
    if literal and literal.type == "string" and "time" in kinds:
        return of_literal(Literal(type="timestamp", value=literal.value))
    if literal and literal.type == "number" and "float64" in kinds:
        return Value("float64", lift(code_of(float(literal.value))))
    return value


def key_of(values: Sequence[Value], *, nulls: bool) -> Key:
    """The values as a key.

    Args:
        nulls: null is a key too; otherwise the caller leaves out the rows that have one.
    """
    if any(each.divisor != ONE or each.kind == "real" for each in values):
        raise Unsupported("Quotients and calculated floats cannot be keys here.", todo="Round them first.")
    values = [each.zero_nulls() for each in values] if nulls else values
    flags = [each.null for each in values if nulls and each.null != ZERO]
    return Key.of([*(each.number for each in values), *flags], [it for each in values for it in each.rest])


def terms_of(values: Mapping[Name, Value]) -> list[Term]:
    """The linear terms that make up the values."""
    return [term.flat() for value in values.values() for term in value.terms]


def rebuild(values: Mapping[Name, Value], terms: Sequence[Term]) -> dict[Name, Value]:
    """The values, from copies of `terms_of` them."""
    given = iter(terms)
    return {name: value.of_terms(given) for name, value in values.items()}
