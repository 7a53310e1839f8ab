"""The logical types of expressions. They follow from the plan and the types of its input columns alone."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import Enum, auto
from fractions import Fraction
from typing import Final

from zkp_nb.circuits.plans.meaning.constants import Constants, are_floats, possible_results
from zkp_nb.circuits.plans.meaning.folding import BITS, Folding, call_folding, choice_folding
from zkp_nb.circuits.plans.values import of_literal
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.plan.expressions import Call, Literal, Unsupported
from zkp_nb.formats.plan.operators import Measure
from zkp_nb.formats.plan.time_windows import QUALIFIERS

_KEEP_INTEGERS: Final = ("+", "-", "*", "%", "neg", "abs", "round", "round_even", "floor_mod")
_NO_FOLDING: Final = Folding()


class Kind(Enum):
    """The classes of values that conversions tell apart."""

    NULL = auto()
    INTEGER = auto()
    """Integers and booleans."""
    FLOAT = auto()
    """Stored floats, and not the results of arithmetic on them."""
    TIME = auto()
    OTHER = auto()


@dataclass(frozen=True)
class LogicalType:
    """What a plan says about the values of an expression.

    Attributes:
        constants: exact numbers of the plan that it can be.
        is_enumerated: it is always one of those, or null.
        is_constant: it is one literal, or arithmetic on literals, on every row.
        text: of the string literal that it is.
        sources: the input columns and measures that its values are computed from.
    """

    kind: Kind = Kind.OTHER
    constants: Constants = frozenset()
    is_enumerated: bool = False
    is_constant: bool = False
    text: str | None = None
    zone: str | None = None
    sources: frozenset[str] = frozenset()
    folding: Folding = _NO_FOLDING

    @property
    def fits_float(self) -> bool:
        """Whether a choice between it and a float is a float."""
        is_integer = self.kind is Kind.INTEGER and are_floats(self.constants)
        return self.kind is Kind.FLOAT or self.is_enumerated or is_integer

    def or_null(self) -> LogicalType:
        """The type of a value that is this one or null."""
        return replace(self, is_constant=False, text=None, folding=self.folding.as_column())


def column_type(name: str, stored: ColumnType) -> LogicalType:
    """The type of an input column."""
    kind = {"float64": Kind.FLOAT, "date": Kind.TIME, "timestamp": Kind.TIME}.get(stored.kind, Kind.OTHER)
    is_integer = stored.kind in ("int", "bool")
    return LogicalType(Kind.INTEGER if is_integer else kind, zone=stored.zone, sources=frozenset({name}))


def literal_type(literal: Literal) -> LogicalType:
    """The type of a literal."""
    try:
        value = of_literal(literal)
    except Unsupported:
        return LogicalType()  # The lowering refuses it if anything reads it.
    if value.kind == "null":
        return LogicalType(Kind.NULL, is_enumerated=True)
    if value.kind in ("number", "bool"):
        number = value.number.low * value.unit
        kind, numbers = Kind.INTEGER if number.denominator == 1 else Kind.OTHER, frozenset({number})
        folding = Folding(numbers, is_certain=True, is_literal=value.kind == "number")
        return LogicalType(kind, numbers, is_enumerated=True, is_constant=True, folding=folding)
    if value.kind == "float64":
        return LogicalType(Kind.FLOAT)
    return LogicalType(
        Kind.TIME if literal.type in ("date", "timestamp") else Kind.OTHER,
        text=literal.value if literal.type == "string" else None,
        zone=value.zone,
        folding=Folding(None, is_certain=True),
    )


def choice_type(options: Sequence[LogicalType]) -> LogicalType:
    """The type of a value that is one of several, as in a CASE or a union."""
    kinds = {option.kind for option in options} - {Kind.NULL} or {Kind.NULL}
    sources = frozenset[str]().union(*(option.sources for option in options))
    has_float_choice = any(option.folding.has_float_choice for option in options)
    if Kind.FLOAT in kinds:
        has_float_choice |= any(option.folding.is_possible or not option.sources for option in options)
        is_float = all(option.fits_float for option in options)
        return LogicalType(
            Kind.FLOAT if is_float else Kind.OTHER,
            sources=sources,
            folding=Folding(has_float_choice=has_float_choice),
        )
    return LogicalType(
        Kind.TIME if Kind.TIME in kinds else kinds.pop() if len(kinds) == 1 else Kind.OTHER,
        frozenset[Fraction]().union(*(option.constants for option in options)),
        is_enumerated=all(option.is_enumerated for option in options),
        zone=next((option.zone for option in options if option.zone), None),
        sources=sources,
        folding=replace(
            choice_folding([option.folding for option in options]), has_float_choice=has_float_choice
        ),
    )


def call_type(expr: Call, args: Sequence[LogicalType]) -> LogicalType:
    """The type of a call that does not return one of its arguments."""
    name, result = expr.function, expr.definition.result
    if name in QUALIFIERS and args:
        return args[0] if name == "within_seconds" else LogicalType(folding=Folding(is_real=True))
    sources = frozenset[str]().union(*(arg.sources for arg in args))
    may_cancel = len(sources) < sum(len(arg.sources) for arg in args)
    foldings = [Folding(is_real=True) if arg.kind is Kind.FLOAT else arg.folding for arg in args]
    folding = call_folding(expr, foldings, may_cancel=may_cancel)
    has_float_choice = any(arg.folding.has_float_choice for arg in args)
    base = LogicalType(sources=sources, folding=replace(folding, has_float_choice=has_float_choice))
    if result == "bool":
        return replace(base, kind=Kind.INTEGER, constants=BITS, is_enumerated=True)
    zones = [arg.zone for arg in args if arg.kind is Kind.TIME]
    if name == "timezone" and args:
        return replace(base, kind=Kind.TIME, zone=None if any(zones) else args[0].text)
    if result in ("date", "timestamp") or (name in ("+", "-", "add_days") and len(zones) == 1):
        return replace(base, kind=Kind.TIME, zone=next(iter(zones), None))
    keeps_integers = name in _KEEP_INTEGERS and all(arg.kind is Kind.INTEGER for arg in args)
    if result == "int" or keeps_integers:
        base = replace(base, kind=Kind.INTEGER)
    is_enumerated = all(arg.is_enumerated for arg in args)
    if not is_enumerated or (numbers := possible_results(name, [arg.constants for arg in args])) is None:
        return base
    is_constant = bool(numbers) and all(arg.is_constant for arg in args)
    return replace(base, constants=numbers, is_enumerated=True, is_constant=is_constant)


def measure_type(measure: Measure, arg: LogicalType | None) -> LogicalType:
    """The type of a measure, given that of its argument."""
    function = measure.function
    if arg is None or function == "count":
        # The size of a frame can be a constant.
        folding = Folding(frozenset() if measure.frame == (None, None) else None)
        return LogicalType(Kind.INTEGER, sources=frozenset({""}), folding=folding)
    is_same_row = function == "lag" and not measure.offset
    sources = arg.sources if is_same_row else frozenset(f"{function}({name})" for name in arg.sources)
    is_extreme = function == "quantile" and not measure.fraction.partition(".")[2].strip("0")
    if is_extreme or function in ("min", "max", "first", "last", "lag"):
        return replace(arg.or_null(), sources=sources)
    keeps_kind = arg.kind is Kind.TIME or (function, arg.kind) == ("sum", Kind.INTEGER)
    folding = Folding(is_real=arg.kind is Kind.FLOAT or arg.folding.is_real)
    if function == "quantile" and not folding.is_real:
        folding = arg.folding.as_column()
    return LogicalType(
        arg.kind if keeps_kind else Kind.OTHER, zone=arg.zone, sources=sources, folding=folding
    )
