"""Stand-ins for the values and lists that the merged branches of a row function leave in its variables."""

from __future__ import annotations

import operator
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import date
from fractions import Fraction
from functools import partialmethod
from math import isfinite, isnan
from typing import Any, Final, TypeAlias

import numpy as np

from zkp_nb.formats.plan.expressions import TRUE
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import strings
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.values import merged
from zkp_nb.frontends.symbolic import Symbolic

_MAX_OPTIONS: Final = 512
"""Pairs of operands for which an operation on floats is stated as a table of its results."""

_FAMILIES: Final = {"int": "number", "float": "number", "bool": "bool", "time": "time"}

Entry: TypeAlias = tuple[Col, Any]
"""An item of a list, after the condition under which the list has it."""


def family_of(value: object) -> str | None:
    """The kind of a single value, which can be merged with others of that kind or with "missing". Otherwise None."""
    if isinstance(value, float) and isnan(value):
        return "missing"
    if type(value) in (Scalar, Chosen) or isinstance(
        value, bool | int | float | str | date | np.number | np.bool_
    ):
        kind = constant(value).kind
        return "text" if kind in c.TEXT else _FAMILIES.get(kind)
    return None


class Chosen(Scalar):
    """One of a few constant numbers. It is rounded as Python's floats are, so `0.1 + 0.2 > 0.3` holds."""

    def __init__(self, col: Col, options: Iterable[float]) -> None:
        super().__init__(c.once(col))
        self._options = [*dict.fromkeys(options)]

    @staticmethod
    def among(tests: Sequence[Col], values: Sequence[Any]) -> Any:
        """The value of the first path whose test holds."""
        cols = [*map(constant, values)]
        if all(col.expr == cols[0].expr for col in cols):
            return values[0]
        col = merged(tests, cols)
        options = [*map(_options_of, values)]
        if all(options):
            return Chosen(col, (option for listed in options for option in listed))
        return Scalar(c.once(col))

    def but(self, **changes: Any) -> Any:
        return Scalar(self.col).but(**changes)

    def _operated(self, operation: Callable[[Any, Any], Any], is_reversed: bool, other: Any) -> Any:
        left, right = (other, self) if is_reversed else (self, other)
        plain = operation(*(Scalar(side.col) if isinstance(side, Chosen) else side for side in (left, right)))
        lefts, rights = _options_of(left), _options_of(right)
        is_undefined = operation is operator.truediv and 0 in rights
        if is_undefined or not 0 < len(lefts) * len(rights) <= _MAX_OPTIONS:
            return plain
        results = {(x, y): operation(x, y) for x in lefts for y in rights}
        if all(_decimal(result) == operation(_decimal(x), _decimal(y)) for (x, y), result in results.items()):
            return Chosen(plain.col, results.values())
        by_right = {y: _looked_up(left, {x: results[x, y] for x in lefts}) for y in rights}
        return Chosen(_looked_up(right, by_right), results.values())

    __add__ = partialmethod(_operated, operator.add, False)
    __radd__ = partialmethod(_operated, operator.add, True)
    __sub__ = partialmethod(_operated, operator.sub, False)
    __rsub__ = partialmethod(_operated, operator.sub, True)
    __mul__ = partialmethod(_operated, operator.mul, False)
    __rmul__ = partialmethod(_operated, operator.mul, True)
    __truediv__ = partialmethod(_operated, operator.truediv, False)


def _options_of(value: object) -> list[float]:
    if isinstance(value, Chosen):
        return value._options
    return (
        [value] if isinstance(value, int | float) and not isinstance(value, bool) and isfinite(value) else []
    )


def _decimal(number: float) -> Fraction:
    """The number as a plan reads it."""
    return Fraction(str(number))


def _looked_up(key: Any, table: dict[float, Any]) -> Col:
    """The entry for a `Chosen` or a constant, in a table of all its options."""
    *others, last = table
    if not others:
        return constant(table[last])
    return c.mapped(key.col, {option: table[option] for option in others}, constant(table[last]))


class ChosenItems(Symbolic):
    """A list whose items each have a condition, as in `[x for x in row if x > 0]`."""

    def __init__(self, entries: Iterable[Entry]) -> None:
        self.entries = (*entries,)

    @staticmethod
    def of(items: Iterable[Any]) -> ChosenItems:
        """A plain list in this form."""
        if isinstance(items, ChosenItems):
            return items
        return ChosenItems((constant(True), item) for item in items)

    @staticmethod
    def among(tests: Sequence[Col], versions: Sequence[Sequence[Entry]]) -> ChosenItems:
        """The list of the first path whose test holds. The items that all begin with are listed once."""
        entries = []
        for firsts in zip(*versions, strict=False):
            condition, item = firsts[0]
            if any(other is not item or test.expr != condition.expr for test, other in firsts):
                break
            entries.append(firsts[0])
        shared = len(entries)
        for path, version in enumerate(versions):
            is_taken = merged(tests, [constant(other == path) for other in range(len(versions))])
            for condition, item in version[shared:]:
                entries.append((c.once(c.logic("and", [is_taken, condition])), item))
        return ChosenItems(entries)

    def append(self, item: Any) -> None:
        self.entries = (self + [item]).entries  # noqa: RUF005 - unpacking would branch

    def __add__(self, other: Iterable[Any]) -> ChosenItems:
        return ChosenItems(self.entries + ChosenItems.of(other).entries)

    def __radd__(self, other: Iterable[Any]) -> ChosenItems:
        return ChosenItems.of(other) + self

    def __iter__(self) -> Iterator[Any]:
        return (item for condition, item in self.entries if condition.expr == TRUE or Scalar(condition))

    def __bool__(self) -> bool:
        return bool(Scalar(c.logic("or", (condition for condition, _ in self.entries))))

    def as_argument_of(self, builtin: str, *args: Any, **options: Any) -> Any:
        if builtin == "list":
            return ChosenItems(self.entries)
        if builtin not in ("len", "sum") or args:
            return super().as_argument_of(builtin)
        total: Any = 0
        for condition, item in self.entries:
            term = 1 if builtin == "len" else item
            total += Chosen.among([condition, constant(True)], [term, 0])
        return total

    def passed_to(self, function: Any, *args: Any, **options: Any) -> Any:
        separator = getattr(function, "__self__", None)
        if not (isinstance(separator, str) and function.__name__ == "join"):
            return super().passed_to(function)
        pieces = [
            c.case([(condition, constant(separator + item))], constant(""))
            for condition, item in self.entries
        ]
        text = replace(c.computed("concat", "string", *pieces, ""), is_python=True)
        return Scalar(strings.applied("slice", text, len(separator)) if separator else text)
