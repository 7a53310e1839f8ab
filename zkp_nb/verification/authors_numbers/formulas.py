"""Recognises the formulas of libraries whose constants are not the author's: ranks, skewness, kurtosis and quartiles.

The author writes the plan, so a formula counts only as a whole: with each constant and operator, with the same operand
in every place, and with all measures over the same groups of the same rows.

    rank + (ties - 1) / 2           # an average rank, if `ties` counts the rows that tie in this very ranking
    rank + (ties - 1) / 3           # the author's 3
    pay.sum() / (pay.count() - 2)   # the author's 2, although the skewness has that divisor too

A term is the structure of a value, across the operators of a plan. Equal terms have one number, from 1 on.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from dataclasses import replace
from functools import reduce
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Literal
from zkp_nb.verification.authors_numbers.values import Value

_Pattern: TypeAlias = str | tuple[object, ...]
"""A variable, which stands for the same term wherever it occurs, or a head and the patterns of its arguments."""

_OPERAND: Final = "operand"
_GROUPS: Final = "groups"
_BY: Final = "grouped by"
"""The head of the groups that one more key makes of other groups, or of all rows of an operator."""


def _number(text: str) -> _Pattern:
    return (Literal(type="number", value=text),)


def _power(base: _Pattern, exponent: int) -> _Pattern:
    return reduce(lambda product, factor: ("*", product, factor), [base] * exponent)


def _measure(function: str, operand: _Pattern = _OPERAND) -> _Pattern:
    return function, _GROUPS, operand


def _less(count: _Pattern, number: str) -> _Pattern:
    return "-", count, _number(number)


def _central_power(order: int) -> _Pattern:
    return _power(("-", _OPERAND, _measure("avg")), order)


def _sample_moment(order: int, count: _Pattern) -> _Pattern:
    """With the order 3, the skewness of pandas."""
    total = "coalesce", _measure("sum", _central_power(order)), _number("0")
    moment = "/", total, _power(("sqrt", _measure("var_samp")), order)
    return "/", ("*", count, moment), ("*", _less(count, "1"), _less(count, "2"))


def _pandas_kurtosis(count: _Pattern) -> _Pattern:
    scaled = "*", _sample_moment(4, count), ("+", count, _number("1"))
    excess = "/", ("*", _number("3"), _power(_less(count, "1"), 2)), _less(count, "2")
    return "/", ("-", scaled, excess), _less(count, "3")


def _scipy_kurtosis() -> _Pattern:
    moment = "/", _measure("avg", _central_power(4)), _power(("sqrt", _measure("var_pop")), 4)
    return "-", ("case", "is undefined", (NULL,), moment), _number("3")


def _plotly_quartile(share: str) -> _Pattern:
    """The sum of the one or two values beside the rank `count * share + 0.5`, with weights that add up to 1."""
    count = _measure("count")
    place = "case", ("not", ("is_null", _OPERAND)), _measure("row_number"), (NULL,)
    between = "+", ("*", count, _number(share)), _number("0.5")
    wanted = "case", (">", count, _number("1")), between, _number("1")
    nearness = "-", _number("1"), ("abs", ("-", place, wanted))
    weight = "case", ("<", nearness, _number("0")), _number("0"), nearness
    return _measure("sum", ("*", weight, _OPERAND))


_AVERAGE_RANK: Final[_Pattern] = (
    "+",
    _measure("rank"),
    ("/", ("-", ("count", (_BY, _GROUPS, _OPERAND)), _number("1")), _number("2")),
)
_COUNTS: Final = (_measure("count"), ("count", _GROUPS))
"""Plans count rows where no value can be missing. A quartile may not: a missing value could then take some weight."""

_STATISTICS: Final = (
    *(_sample_moment(3, count) for count in _COUNTS),
    *map(_pandas_kurtosis, _COUNTS),
    _scipy_kurtosis(),
    *map(_plotly_quartile, ("0.25", "0.5", "0.75")),
)


class _Term(NamedTuple):
    """A head, which is a function, a constant or the like, and the numbers of its arguments' terms."""

    head: Hashable
    args: tuple[int, ...] = ()


class Terms:
    """The terms of the values in some plans."""

    def __init__(self) -> None:
        self._numbers: dict[_Term, int] = {}
        self._terms: dict[int, _Term] = {}
        self._values: dict[int, Value] = {}

    def unique(self, value: Value) -> Value:
        """Gives a value a term that equals no other."""
        return self.applied(object(), (), value)

    def applied(self, head: Hashable, args: Sequence[int], value: Value) -> Value:
        """Gives a value its term. If that is a known formula, only the numbers of its operand are the author's."""
        term = self._number_of(_Term(head, tuple(args)))
        value = replace(value, term=term)
        if value.numbers:
            value = replace(value, numbers=self._authors_numbers(term, value.numbers))
        self._values.setdefault(term, value)
        return value

    def groups(self, rows: Hashable, keys: Sequence[Value]) -> int:
        """Returns the term of the groups that some keys make of some rows."""
        groups = self._number_of(_Term(rows))
        for key in keys:
            if not isinstance(self._terms[key.term].head, Literal):  # A constant splits no group.
                groups = self._number_of(_Term(_BY, (groups, key.term)))
        return groups

    def measured(self, measure: op.Measure, groups: int, operands: Sequence[Value], value: Value) -> Value:
        """As `applied`, for a measure. `operands` are its argument and the keys of its order."""
        if measure.distinct or measure.frame != (None, None):
            return self.unique(value)
        if measure.function == "row_number" and measure.order:
            if measure.order[0].descending or measure.order[0].nulls_first:
                return self.unique(value)
            operands = operands[:1]  # The later keys only order equal values.
        elif measure.fraction or (measure.order and measure.function != "rank"):
            return self.unique(value)
        return self.applied(measure.function, [groups, *(operand.term for operand in operands)], value)

    def _number_of(self, term: _Term) -> int:
        number = self._numbers.setdefault(term, len(self._numbers) + 1)
        self._terms[number] = term
        return number

    def _authors_numbers(self, term: int, numbers: tuple[str, ...]) -> tuple[str, ...]:
        if self._matches(_AVERAGE_RANK, term, {}):
            return ()  # What is ranked only orders the rows.
        for formula in _STATISTICS:
            variables: dict[str, int] = {}
            if self._matches(formula, term, variables):
                return self._values[variables[_OPERAND]].all_numbers
        return numbers

    def _matches(self, pattern: object, term: int, variables: dict[str, int]) -> bool:
        if not isinstance(pattern, tuple):
            return variables.setdefault(str(pattern), term) == term
        head, args = self._terms[term]
        if head != pattern[0] or len(args) != len(pattern) - 1:
            return False
        return all(self._matches(part, arg, variables) for part, arg in zip(pattern[1:], args, strict=True))
