"""The labels that a pivot or dummies get in a translation that must hold for any data.

Two placeholders enclose the labels, so the plan shows what the code does with a category that it does not know.
`proving.planner.templates` turns that into a rule.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Container, Sequence
from decimal import Decimal
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.formats.plan.expressions import Column, Expr, Literal, call
from zkp_nb.formats.plan.operators import Project

if TYPE_CHECKING:
    from zkp_nb.frontends.relations.rows import Rows

PLACEHOLDER: Final = re.compile("⟦(?P<rule>[0-9]+)(?P<end>[<>])⟧")
"""The number of a `Spread`, and `<` for its first placeholder or `>` for its last. `repr` leaves it as it is."""


class Spread(NamedTuple):
    """An expression whose values become columns.

    Attributes:
        rows: has it as its only column.
        values: those in the data, ascending.
        labels: those that the translation got, between the placeholders.
        is_ordered: the real columns are in the order of the labels.
        has_empty_category: the code lists a category, such as a bin, that the data lack.
        is_unstacked: pandas orders the columns by first appearance if the index has lost one of its labels.
        has_own_order: the code or the data may give its categories another order than the ascending one.
    """

    name: str
    rows: Project
    values: Sequence[Literal]
    labels: Sequence[object]
    drop_first: bool
    is_ordered: bool = True
    has_empty_category: bool = False
    is_unstacked: bool = False
    has_own_order: bool = False

    @property
    def named(self) -> list[Literal]:
        """The values of `labels`."""
        return [value for value in self.values if _label(value, floats=False) in self.labels]


class Spreads:
    """The spreads of one translation.

    Args:
        values_of: the distinct values of a plan's only column, given the number of its spread if it is one.
        is_written: whether the code may name a label. None gives all labels and no placeholders.
        only: the numbers of the spreads that get placeholders, if not all do.
        on_use: gets the number of a spread each time that the code makes it.
    """

    def __init__(
        self,
        values_of: Callable[[int | None, Project], Sequence[Literal]],
        is_written: Callable[[object], bool] | None,
        only: Container[int] | None = None,
        on_use: Callable[[int], None] = lambda _: None,
    ) -> None:
        self._values_of, self._is_written, self._only = values_of, is_written, only
        self._on_use = on_use
        self._numbers: dict[object, int] = {}
        self.all: list[Spread] = []

    def labels(
        self,
        rows: Rows,
        expr: Expr,
        *,
        floats: bool,
        drop_first: bool = False,
        is_ordered: bool = True,
        listed: Sequence[object] = (),
    ) -> list[object]:
        """The labels of the columns that an expression spreads into. With `floats`, numbers are of that type.

        Args:
            listed: the categories that the code has given it.
        """
        key = rows.members, expr, drop_first
        number = self._numbers.get(key, len(self.all))
        is_written = self._is_written if self._only is None or number in self._only else None
        if number == len(self.all):
            result = rows.result([("value", expr)])
            plan = Project(input=result.plan, columns=result.columns)
            values = self._values_of(number, plan)
            labels = [_label(value, floats) for value in values[drop_first:]]
            has_own_order = bool(listed) and [label for label in listed if label in labels] != labels
            labels = [*filter(is_written, labels)] if is_written else labels
            name = expr.name.partition("#")[0] if isinstance(expr, Column) else "category"
            spread = Spread(
                name,
                plan,
                values,
                labels,
                drop_first,
                has_empty_category=len(values) < len(listed),
                has_own_order=has_own_order,
            )
            self.all.append(spread)
            self._numbers[key] = number
        self._on_use(number)
        if not is_ordered:
            self.all[number] = self.all[number]._replace(is_ordered=False)
        known = self.all[number].labels
        return [placeholder(number, "<"), *known, placeholder(number, ">")] if is_written else [*known]

    def note_unstacked(self, rows: Rows, expr: Expr) -> None:
        """Marks the spread that `labels` has made for an expression."""
        number = self._numbers[rows.members, expr, False]
        self.all[number] = self.all[number]._replace(is_unstacked=True)

    def note_own_order(self, rows: Rows, expr: Expr) -> None:
        """Marks a spread whose columns the data put in order."""
        number = self._numbers[rows.members, expr, False]
        self.all[number] = self.all[number]._replace(has_own_order=True)

    def in_order_of_appearance(self, rows: Rows, number: Expr, count: int) -> list[int]:
        """Returns the values of an expression from 0 to `count - 1` that the data at hand have, the first first."""
        groups = rows.group([number])
        first = groups.measure("min", rows.position())
        code = call("+", call("*", first, Literal(type="number", value=str(count))), groups.key[0])
        result = groups.result([("value", code)])
        codes = self._values_of(None, Project(input=result.plan, columns=result.columns))
        return [int(code.value) % count for code in codes]

    def peek(self, rows: Rows, scalar: Expr) -> Literal:
        """The value of an aggregate in the data at hand. A plan that relies on it needs a condition."""
        result = rows.group(()).result([("value", scalar)])
        return self._values_of(None, Project(input=result.plan, columns=result.columns))[0]


def placeholder(number: int, end: str) -> str:
    """See `PLACEHOLDER`."""
    return f"⟦{number}{end}⟧"


def is_placeholder(label: object) -> bool:
    """Whether a label stands for any category, of whatever type."""
    return isinstance(label, str) and bool(PLACEHOLDER.fullmatch(label))


def _label(literal: Literal, floats: bool) -> object:
    value = literal.as_python()
    return (
        float(literal.value) if isinstance(value, Decimal) or (floats and literal.type == "number") else value
    )
