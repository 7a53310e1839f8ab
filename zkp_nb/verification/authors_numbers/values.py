"""What is known of a value's origin, and how scalar functions change that.

A constant starts as one of a value's `options`: something that the value may be. Its use decides what follows. A test
drops it as a threshold, and a product drops a power of ten as a unit. Any other use makes it one of the `numbers`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from decimal import Decimal, InvalidOperation
from enum import Enum, auto
from typing import Final

from zkp_nb.formats.plan.column_walk import returned_arguments
from zkp_nb.formats.plan.expressions import NULL, TRUE, Call, Literal

FALSE: Final = Literal(type="bool", value="false")
ZERO: Final = Literal(type="number", value="0")

MAX_NUMBERS: Final = 16
"""A value remembers no more numbers than this, which is enough to name some."""

_NUMBER_AS_TEXT: Final = re.compile(r"[\s$€£¥+-]*\d[\d\s,.]*%?\s*")
_PUNCTUATION: Final = re.compile(r"[-+ .,:/%()\[\]$€£]{0,3}")
_MISSING: Final = ("nan", "nan%", "NaN", "NaT", "None", "<NA>")
_SECONDS_IN_UNITS: Final = (60, 3600, 86400, 604800)
_PLAIN_EXPONENTS: Final = (Decimal("0.5"), 1, 2)
_TAILS: Final = ("normal_sf", "t_sf", "chi2_sf")
_KEEP_SCALE: Final = (
    "neg",
    "abs",
    "round",
    "round_even",
    "floor",
    "ceil",
    "trunc",
    "to_float32",
    "within_error",
)
_INSERT_TEXT: Final = ("replace", "regexp_replace")


class Kind(Enum):
    """What a value is made of. The later kinds tell the constants of a standard formula from the author's."""

    CONSTANT = auto()
    """Typed values alone."""
    CHOICE = auto()
    """The data choose among typed values."""
    AMOUNT = auto()
    """It has the unit of a column."""
    RATIO = auto()
    """A count, a quotient or a test, which has no unit."""
    SECONDS = auto()
    VARIANCE = auto()
    VARIANCE_DIFFERENCE = auto()
    PROBABILITY = auto()


@dataclass(frozen=True)
class Value:
    """The origin of a column or an expression.

    Attributes:
        options: the constants that it may be, other than null.
        numbers: the author's numbers that have entered it.
        has_typed_rows: it summarises rows that the author typed.
        has_words: typed text has entered it.
        scale: the power of ten by which it is multiplied.
        is_summary: a measure has entered it.
        is_key: it is a key of a grouping, unchanged.
        is_gap_test: it tests only for a missing value.
        has_repeats: it is a column of a typed table, in which some value occurs twice.
        on_typed_rows: the constant that it is on all typed rows, if that is known.
        term: the number of its structure among the `formulas.Terms` of one walk, or 0 if it has none yet.
    """

    kind: Kind
    options: tuple[Literal, ...] = ()
    numbers: tuple[str, ...] = ()
    has_typed_rows: bool = False
    has_words: bool = False
    scale: int = 0
    is_summary: bool = False
    is_key: bool = False
    is_gap_test: bool = False
    has_repeats: bool = False
    on_typed_rows: Literal | None = None
    term: int = field(default=0, compare=False)

    @property
    def is_typed(self) -> bool:
        """Whether all its values are typed, whoever chooses among them."""
        return self.kind in (Kind.CONSTANT, Kind.CHOICE)

    @property
    def is_flag(self) -> bool:
        """Whether the data choose between 1 and 0, which is how plans count rows."""
        return self.kind is Kind.CHOICE and not self.numbers and all(map(_is_zero_or_one, self.options))

    @property
    def number(self) -> Decimal | None:
        """The one number that it is on all rows, if there is one."""
        if self.kind is Kind.CONSTANT and len(self.options) == 1:
            return _number_of(self.options[0])
        return None

    @property
    def all_numbers(self) -> tuple[str, ...]:
        """The author's numbers in it, if it is used as a figure."""
        if self.is_flag:
            return ()
        return _distinct([*self.numbers, *(option.value for option in self.options if _is_numeric(option))])

    @property
    def may_be_words(self) -> bool:
        """Whether it may hold text that the author typed."""
        return self.has_words or any(
            option.type == "string" and _has_words(option) for option in self.options
        )

    def without_zero(self) -> Value:
        """The value as a term of a sum, to which 0 adds nothing."""
        return replace(self, options=tuple(option for option in self.options if _number_of(option) != 0))


def constant(literal: Literal) -> Value:
    """A constant as it is written."""
    return Value(Kind.CONSTANT, () if literal == NULL else (literal,), on_typed_rows=literal)


def combined(operands: Sequence[Value], kind: Kind = Kind.AMOUNT) -> Value:
    """A value that all of these enter. It has the given kind, unless they are all typed."""
    if all(operand.kind is Kind.CONSTANT for operand in operands):
        kind = Kind.CONSTANT
    return Value(
        kind,
        numbers=_distinct(number for operand in operands for number in operand.all_numbers),
        has_typed_rows=any(operand.has_typed_rows for operand in operands),
        has_words=any(operand.may_be_words for operand in operands),
        is_summary=any(operand.is_summary for operand in operands),
    )


def one_of(branches: Sequence[Value], *, is_chosen: bool) -> Value:
    """A value that is one of these. `is_chosen` says that the data decide which."""
    computed = [branch for branch in branches if not branch.is_typed]
    if computed:
        kind = _common_kind(computed)
    elif is_chosen or any(branch.kind is Kind.CHOICE for branch in branches):
        kind = Kind.CHOICE
    else:
        kind = Kind.CONSTANT
    # Beside computed values, the 1 and the 0 of a flag are computed too.
    options = [
        option for branch in branches if not (computed and branch.is_flag) for option in branch.options
    ]
    distinct = tuple(dict.fromkeys(options))
    # Text comes last, so that the limit cannot push a number out.
    kept = sorted(distinct, key=lambda option: not _is_numeric(option))[:MAX_NUMBERS]
    return Value(
        kind,
        tuple(kept),
        _distinct(number for branch in branches for number in branch.numbers),
        has_typed_rows=any(branch.has_typed_rows for branch in branches),
        has_words=any(branch.may_be_words for branch in branches),
        scale=computed[0].scale if computed else 0,
        is_summary=any(branch.is_summary for branch in branches),
        is_key=bool(computed) and all(branch.is_key for branch in computed),
        has_repeats=kind is Kind.CONSTANT and len(distinct) < len(options),
    )


def with_uneven_units(value: Value, parts: Iterable[Value]) -> Value:
    """Counts a power of ten as the author's number if only some parts of a value have it."""
    scales = sorted({part.scale for part in parts if not part.is_typed})
    if len(scales) < 2:
        return value
    factors = [f"{Decimal(10) ** max(-30, min(scale, 30)):f}" for scale in scales if scale]
    return replace(value, numbers=_distinct([*value.numbers, *factors]))


def called(call: Call, args: Sequence[Value]) -> Value:
    """The result of a scalar function."""
    if call.function in ("checked", "for_each") and args:
        return args[-1]
    return replace(_result_of(call, args), on_typed_rows=_on_typed_rows(call, args))


def _result_of(call: Call, args: Sequence[Value]) -> Value:
    function = call.function
    if function == "category":
        return Value(Kind.AMOUNT, is_key=True)
    if function == "map" and _only_spells_numbers(args):
        return combined(args[:1])
    if returned_arguments(function, args):
        return _chosen(function, args)
    if call.definition.result == "bool":
        return _tested(function, args)
    match function, args:
        case "+" | "-", _:
            return _added(function, args)
        case "*" | "/" | "floor_div" | "%" | "floor_mod", (left, right):
            return _multiplied(function, left, right)
        case "pow", (base, exponent) if exponent.number in _PLAIN_EXPONENTS:
            return combined([base], _common_kind([base]))
        case "t_isf", (_, degrees):  # The level of confidence is a threshold.
            return combined([degrees], Kind.RATIO)
        case "timezone", (zone, time) if zone.kind is Kind.CONSTANT:
            return combined([time])
        case "make_date", _:  # Plans count periods in months.
            return combined([replace(arg, options=(), numbers=()) for arg in args])
        case _, (operand, *_) if function in _KEEP_SCALE:
            return operand if operand.is_flag else _rescaled(operand, operand.scale)
    return _converted(call, args)


def _only_spells_numbers(args: Sequence[Value]) -> bool:
    """Whether a `map` turns each number into its own digits, as in a month's "07"."""
    pairs = zip(args[1:-1:2], args[2:-1:2], strict=False)
    texts = [(f"{key.number}", option.value) for key, text in pairs for option in text.options]
    are_literals = all(arg.kind is Kind.CONSTANT and not arg.numbers for arg in args[1:])
    if not (texts and are_literals) or args[-1].options:
        return False
    return all(text == number.zfill(len(text)) for number, text in texts)


def _chosen(function: str, args: Sequence[Value]) -> Value:
    branches = list(returned_arguments(function, args))
    tests = {"case": args[:-1:2], "map": args[:1]}.get(function, ())
    if any(branch.is_summary for branch in branches):
        # Plans put 0 for an empty sum, and 0 or 1 where a formula has no value. A label never decides that.
        deciding = [test for test in tests if not (test.is_summary or test.is_gap_test)]
        if not deciding:
            branches = [branch for branch in branches if branch.number not in (0, 1)]
    value = one_of(branches, is_chosen=any(test.kind is not Kind.CONSTANT for test in tests))
    if value.is_typed:
        looked_up = [number for test in tests if test.kind is Kind.CONSTANT for number in test.numbers]
        if any(map(_is_numeric, value.options)):
            value = replace(value, numbers=_distinct([*value.numbers, *looked_up]))
        value = replace(value, is_summary=value.is_summary or any(test.is_summary for test in tests))
    return with_uneven_units(value, branches)


def _tested(function: str, args: Sequence[Value]) -> Value:
    """A test of the data drops its thresholds. One of a typed table is as typed as that table."""
    is_gap_test = function == "is_null" or all(arg.is_gap_test for arg in args)
    tested = combined([replace(arg, options=(), has_words=False) for arg in args], Kind.RATIO)
    if tested.kind is Kind.CONSTANT and not is_gap_test:
        return tested
    return Value(Kind.RATIO, is_summary=tested.is_summary, is_gap_test=is_gap_test)


def _added(function: str, args: Sequence[Value]) -> Value:
    if all(arg.number == 1 for arg in args):  # The formulas of libraries spell their 2 so.
        return Value(Kind.CONSTANT)
    terms = [arg.without_zero() for arg in args if arg.number != 0] or list(args)
    others = [term for term in terms if term.number not in (1, -1)]
    # As in 1 - share, ratio - 1 and n - 1.
    is_complement = function == "-" and terms[0].number == 1
    if function == "-" and terms[-1].kind is Kind.RATIO and _power_of_ten(terms[0].number) == terms[-1].scale:
        terms = terms[1:]  # As in 100 - percentage.
    elif others and (is_complement or _common_kind(others) in (Kind.RATIO, Kind.PROBABILITY)):
        terms = others
    kind = _common_kind(terms)
    if function == "-" and all(term.kind in (Kind.VARIANCE, Kind.VARIANCE_DIFFERENCE) for term in terms):
        kind = Kind.VARIANCE_DIFFERENCE
    scale = next((term.scale for term in terms if not term.is_typed), 0)
    return with_uneven_units(replace(combined(terms, kind), scale=scale), terms)


def _multiplied(function: str, left: Value, right: Value) -> Value:
    if function == "*" and left.kind is Kind.CONSTANT:
        left, right = right, left
    if right.kind is Kind.CONSTANT:
        return _scaled(function, left, right)
    if function in ("/", "floor_div"):
        if (power := _power_of_ten(left.number)) is not None:
            return replace(combined([right], Kind.RATIO), scale=power - right.scale)
        quotient = combined([left if left.is_typed else left.without_zero(), right], Kind.RATIO)
        return replace(quotient, options=_typed_zero(left), scale=left.scale - right.scale)
    if function != "*":
        return combined([left, right])
    if left.is_flag and right.is_flag:
        return left
    factors = [left.without_zero(), right.without_zero()]
    product = replace(combined(factors, _common_kind(factors)), scale=left.scale + right.scale)
    # A flag as a factor puts 0 in the place of some values.
    has_zero = any(_number_of(option) == 0 for option in (*left.options, *right.options))
    return replace(product, options=(ZERO,)) if has_zero and not product.is_summary else product


def _scaled(function: str, value: Value, factor: Value) -> Value:
    """A product or a quotient with a constant."""
    power = _power_of_ten(factor.number)
    if function in ("*", "/") and factor.number == 1:
        return value
    if function in ("*", "/", "floor_div") and power is not None:
        return _rescaled(value, value.scale + (power if function == "*" else -power))
    if _is_standard_factor(function, value, factor.number):
        return combined([value], Kind.SECONDS if value.kind is Kind.SECONDS else Kind.AMOUNT)
    return combined([value, factor])


def _rescaled(value: Value, scale: int) -> Value:
    """A value in another unit, or rounded. A typed 0 stays 0, so a later sum may still drop it."""
    if value.kind is Kind.CONSTANT:
        return combined([value])
    result = combined([value.without_zero()], _common_kind([value]))
    return replace(result, options=_typed_zero(value), scale=scale, is_key=value.is_key)


def _is_standard_factor(function: str, value: Value, factor: Decimal | None) -> bool:
    """Whether a factor belongs to a unit of time, to a covariance, or to a two-sided p-value."""
    if value.kind is Kind.SECONDS:
        return function != "*" and factor in _SECONDS_IN_UNITS
    return factor == 2 and (function, value.kind) in (
        ("/", Kind.VARIANCE_DIFFERENCE),
        ("*", Kind.PROBABILITY),
    )


def _converted(call: Call, args: Sequence[Value]) -> Value:
    """Any other function. Its settings, such as a format or a pattern, are no operands."""
    function = call.function
    settings = range(len(args))[call.definition.settings or slice(0)]
    operands = [
        arg for place, arg in enumerate(args) if place not in settings or arg.kind is not Kind.CONSTANT
    ]
    if function in _INSERT_TEXT:
        operands.append(args[-1])
    kind = Kind.AMOUNT
    if function in ("seconds", "epoch"):
        kind = Kind.SECONDS
    elif function in _TAILS:
        kind = Kind.PROBABILITY
    elif function in ("exp", "sigmoid", "sqrt") and all(arg.kind is not Kind.AMOUNT for arg in args):
        kind = Kind.RATIO
    value = combined(operands, kind)
    texts = [option.value for arg in operands for option in arg.options if option.type == "string"]
    if call.definition.result != "text":  # As in the length of a typed text.
        return replace(value, numbers=_distinct([*value.numbers, *filter(None, texts)]), has_words=False)
    digits = [text for text in texts if value.is_summary and any(map(str.isdigit, text))]
    return replace(value, numbers=_distinct([*value.numbers, *digits]))


def _on_typed_rows(call: Call, args: Sequence[Value]) -> Literal | None:
    """Plans add a row for each empty bin, with a column that keeps it out of every figure. This follows that column."""
    known = [arg.on_typed_rows for arg in args]
    match call.function, known:
        case "case", (*branches, default):
            for test, branch in zip(branches[::2], branches[1::2], strict=False):
                if test not in (FALSE, NULL):
                    return branch if test == TRUE else None
            return default
        case "coalesce", _:
            return next((literal for literal in known if literal != NULL), NULL)
        case "and", _ if FALSE in known:
            return FALSE
        case "is_null", (Literal() as literal,):
            return TRUE if literal == NULL else FALSE
        case "not", (Literal(type="bool") as literal,):
            return FALSE if literal == TRUE else TRUE
    return NULL if call.definition.keeps_null and NULL in known else None


def _typed_zero(value: Value) -> tuple[Literal, ...]:
    has_zero = any(_number_of(option) == 0 for option in value.options)
    return (ZERO,) if has_zero and not value.is_flag else ()


def _common_kind(values: Sequence[Value]) -> Kind:
    kinds = {Kind.RATIO if value.is_flag else value.kind for value in values} - {Kind.CONSTANT, Kind.CHOICE}
    return kinds.pop() if len(kinds) == 1 else Kind.AMOUNT


def _number_of(literal: Literal) -> Decimal | None:
    try:
        number = Decimal(literal.value) if literal.type == "number" else None
    except InvalidOperation:
        return None
    return number if number is not None and number.is_finite() else None


def _power_of_ten(number: Decimal | None) -> int | None:
    """The exponent of a power of ten, with either sign."""
    if not number:
        return None
    first, *others = number.as_tuple().digits
    return number.adjusted() if first == 1 and not any(others) else None


def _is_zero_or_one(literal: Literal) -> bool:
    return literal.type == "bool" or _number_of(literal) in (0, 1)


def _is_numeric(literal: Literal) -> bool:
    if literal.type == "string":
        return bool(_NUMBER_AS_TEXT.fullmatch(literal.value[:100]))
    return literal.type in ("number", "date", "timestamp")


def _has_words(literal: Literal) -> bool:
    """A sign or a separator belongs to the number beside it, and a format spells a missing number."""
    return not _PUNCTUATION.fullmatch(literal.value) and literal.value not in _MISSING


def _distinct(numbers: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(numbers))[:MAX_NUMBERS]
