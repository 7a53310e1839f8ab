"""Words for names, constants and scalar functions. Text that an author chose is always delimited."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from enum import IntEnum
from typing import Final, NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.rewrites import is_fold
from zkp_nb.formats.plan.character_sets import DESCRIPTIONS, PYTHON_WHITESPACE, UNICODE_WHITESPACE
from zkp_nb.formats.plan.expression_text import Sql, identifier, to_sql
from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.formats.plan.functions import Level


class Binding(IntEnum):
    """How tightly a phrase binds. `and` and `or` share a level, since readers know no precedence between them."""

    CLAUSE = 0
    LOGIC = 1
    TEST = 2
    NOUN = 3
    SUM = 4
    PRODUCT = 5
    ATOM = 6


class Phrase(NamedTuple):
    """Text for a term. As a format, the name of a `Binding` puts a looser phrase in parentheses."""

    text: str
    binding: Binding = Binding.ATOM
    is_test: bool = False

    def __format__(self, binding: str) -> str:
        t.charge(len(self.text) // 16)
        return self.text if self.binding >= Binding[binding or "CLAUSE"] else f"({self.text})"

    def as_test(self) -> Phrase:
        """The claim that it is true."""
        return self if self.is_test else _test(f"{self:SUM} is true")


_TEMPLATES: Final = {
    Binding.TEST: {
        "=": "{:SUM} is {:SUM}",
        "!=": "{:SUM} is not {:SUM}",
        "<": "{:SUM} is less than {:SUM}",
        "<=": "{:SUM} is at most {:SUM}",
        ">": "{:SUM} is more than {:SUM}",
        ">=": "{:SUM} is at least {:SUM}",
        "not": "{:SUM} is false",
        "is_null": "{:SUM} is missing",
        "is_finite": "{:SUM} is finite",
        "not_distinct": "{:SUM} matches {:SUM} (two missing values match)",
        "starts_with": "{:SUM} starts with {:SUM}",
        "ends_with": "{:SUM} ends with {:SUM}",
        "regexp_full_match": "all of {:ATOM} fits the regular expression {:ATOM}",
        "regexp_matches": "some of {:ATOM} fits the regular expression {:ATOM}",
        "contains": "{:SUM} contains {:SUM}",
    },
    Binding.SUM: {"+": "{:SUM} + {:PRODUCT}", "-": "{:SUM} - {:PRODUCT}", "neg": "-{:ATOM}"},
    Binding.PRODUCT: {"*": "{:PRODUCT} * {:ATOM}", "/": "{:PRODUCT} / {:ATOM}"},
    Binding.NOUN: {
        "abs": "{:ATOM} without its sign",
        "sqrt": "the square root of {:ATOM}",
        "ln": "the natural logarithm of {:ATOM}",
        "pow": "{:ATOM} to the power of {:ATOM}",
        "pair": "{:ATOM} with {:ATOM}",
        "to_string": "{:ATOM} as text",
        "format_float": "{:ATOM} as text with a decimal point",
        "to_number": "{:ATOM} read as a number",
        "number_of": "the number in {:ATOM}",
        "string_of": "the text in {:ATOM}",
        "to_mixed": "{:ATOM} among numbers and text",
        "read_time": "{:ATOM} read as a time of the form {:ATOM} by the rules of {:ATOM}",
        "strptime": "{:ATOM} read as a time of the form {:ATOM}",
        "lower": "{:ATOM} in lower case",
        "upper": "{:ATOM} in upper case",
        "weekday": "the weekday of {:ATOM} (Monday is 0)",
        "date_trunc": "the start of the {:ATOM} of {:ATOM}",
        "seconds": "{:ATOM} in seconds",
        "for_each": "{1:ATOM} for every {0}",
        **{
            f"add_{unit}": f"{{:ATOM}} plus {{:ATOM}} {unit}"
            for unit in ("seconds", "days", "months", "years")
        },
        **{
            part: f"the {part} of {{:ATOM}}" for part in ("year", "quarter", "month", "day", "hour", "length")
        },
    },
    Binding.CLAUSE: {
        "floor": "{:NOUN}, rounded down",
        "ceil": "{:NOUN}, rounded up",
        "floor_div": "{:PRODUCT} / {:ATOM}, rounded down",
        "coalesce": "{:NOUN}, or {:NOUN} if that is missing",
    },
}
_OF_LISTS: Final = {
    "+": "the sum", "and": "all", "or": "any", "least": "the lowest", "greatest": "the highest",
    "coalesce": "the first present value", "concat": "the joined text",
}  # fmt: skip
_WHITESPACES: Final = (PYTHON_WHITESPACE, UNICODE_WHITESPACE)
_INTEGER_TYPES: Final = {
    **{(str(-(2 ** (bits - 1))), str(2 ** (bits - 1) - 1)): f"int{bits}" for bits in (8, 16, 32, 64)},
    **{("0", str(2**bits - 1)): f"uint{bits}" for bits in (8, 16, 32, 64)},
}
_TRIMMED: Final = {"trim": "ends", "ltrim": "start", "rtrim": "end"}


def given_name(name: str) -> str:
    """A source, or a column of a source or of the result."""
    return f"`{name}`" if re.fullmatch(r"[\w{}()%/ .-]+", name) else identifier(name)


def category_name(rule: str) -> str:
    """The current category of a rule."""
    return f"{{{rule if re.fullmatch('[A-Za-z0-9_]+', rule) else identifier(rule)}}}"


def constant_phrase(constant: t.Constant) -> Phrase:
    """A constant. A comparison with null must not read like a test for a missing value."""
    words = {t.NULL: "no value", t.TRUE: "true", t.FALSE: "false"}
    literal = Literal.model_validate({"type": constant.type, "value": constant.text})
    return Phrase(words.get(constant) or to_sql(literal, {}).text)


def list_text(phrases: Sequence[Phrase]) -> str:
    """Phrases with commas between them."""
    return ", ".join(f"{phrase:NOUN}" for phrase in phrases)


def branch_texts(args: Sequence[Phrase]) -> list[str]:
    """The branches of a `case`."""
    pairs = zip(args[:-1:2], args[1::2], strict=True)
    first, *others = (f"{value:SUM} if {test.as_test():LOGIC}" for test, value in pairs)
    return [first, *(f"else {text}" for text in others), f"otherwise {args[-1]:NOUN}"]


def call_phrase(formula: t.Apply, phrase_of: Callable[[t.Term], Phrase]) -> Phrase:
    """A call in words, or else as in the exact steps."""
    function, args = formula.function, [*map(phrase_of, formula.args)]
    match function, formula.args:
        case _ if is_fold(formula):
            return Phrase(f"{_OF_LISTS[function]} of ({list_text(args)})", Binding.NOUN)
        case "=" | "!=" | "in", operands if t.NULL in operands:
            return _exact_phrase(function, args)
        case "not", (t.Apply("is_null", (value,)),):
            return _test(f"{phrase_of(value):SUM} is present")
        case "not", (t.Apply("in", (value, *options)),) if t.NULL not in options:
            return _test(f"{phrase_of(value):SUM} is none of ({list_text([*map(phrase_of, options)])})")
        case "regexp_matches", (_, t.Constant(text=pattern)) if pattern in DESCRIPTIONS:
            return _test(f"{args[0]:ATOM} has {DESCRIPTIONS[pattern]}")
        case "coalesce", (
            t.Apply("not", (t.Apply("regexp_matches", (text, t.Constant(text=pattern))),)),
            t.TRUE,
        ) if pattern in DESCRIPTIONS:
            return _test(f"{phrase_of(text):ATOM} does not have {DESCRIPTIONS[pattern]}")
        case "and", (
            t.Apply(">=", (value, t.Constant(text=low))),
            t.Apply("<=", (same, t.Constant(text=high))),
        ) if value is same and (low, high) in _INTEGER_TYPES:
            return _test(
                f"{phrase_of(value):SUM} is from {low} to {high} (the range of {_INTEGER_TYPES[low, high]})"
            )
        case "trim" | "ltrim" | "rtrim", (_, t.Constant(text=characters)) if characters in _WHITESPACES:
            return Phrase(f"{args[0]:ATOM} without whitespace at its {_TRIMMED[function]}", Binding.NOUN)
        case "in", (_, *_):
            return _test(f"{args[0]:SUM} is one of ({list_text(args[1:])})")
        case "and" | "or", (_, *_):
            return Phrase(
                f" {function} ".join(f"{arg.as_test():TEST}" for arg in args), Binding.LOGIC, is_test=True
            )
        case "coalesce", (_, t.TRUE | t.FALSE) if args[0].is_test:
            return Phrase(f"{args[0]:TEST}, taken as {args[1]} if unknown", Binding.CLAUSE, is_test=True)
        case "case", (_, _, _, *_) if len(args) % 2:
            return Phrase(", ".join(branch_texts(args)), Binding.CLAUSE)
        case "map", (_, _, _, _, *_) if not len(args) % 2:
            pairs = ", ".join(
                f"{old:SUM} as {new:SUM}" for old, new in zip(args[1:-1:2], args[2::2], strict=True)
            )
            return Phrase(f"{args[0]:ATOM} with {pairs}, and anything else as {args[-1]:SUM}", Binding.CLAUSE)
        case "signed_text", (_, separator):
            thousands = (
                "" if separator is t.Constant("string", "") else f" with {args[1]:ATOM} between thousands"
            )
            return Phrase(f"{args[0]:CLAUSE}, as text{thousands}", Binding.CLAUSE)
        case "round" | "round_even", (_, digits):
            units: dict[t.Value, str] = {t.ZERO: "a whole number", t.ONE: "1 decimal"}
            units |= {t.Constant("number", f"-{power}"): f"a multiple of {10**power}" for power in (1, 2, 3)}
            unit, halves = (
                units.get(digits, f"{args[1]:ATOM} decimals"),
                " (halves away from 0)" * (function == "round"),
            )
            return Phrase(f"{args[0]:NOUN}, rounded to {unit}{halves}", Binding.CLAUSE)
    for binding, templates in _TEMPLATES.items():
        if args and templates.get(function, "").count("{") == len(args):
            return Phrase(templates[function].format(*args), binding, is_test=binding is Binding.TEST)
    if function in _OF_LISTS:
        return Phrase(f"{_OF_LISTS[function]} of ({list_text(args)})", Binding.NOUN)
    return _exact_phrase(function, args)


def _exact_phrase(function: str, args: Sequence[Phrase]) -> Phrase:
    operands = {str(place): Sql(f"{arg:ATOM}") for place, arg in enumerate(args)}
    sql = to_sql(call(function, *(Column(name=name) for name in operands)), operands)
    return Phrase(sql.text, Binding.ATOM if sql.level is Level.ATOM else Binding.CLAUSE)


def _test(text: str) -> Phrase:
    return Phrase(text, Binding.TEST, is_test=True)
