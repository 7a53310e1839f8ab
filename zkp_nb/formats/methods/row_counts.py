"""The output that counts the rows at the steps of a method (docs/specification/row-counts.md).

Its plan says what each column counts, so the method needs no list that could disagree with it.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.translation import Translation
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Expr, Literal, call
from zkp_nb.formats.plan.guards import product

_MAX_DIGITS: Final = 18


class Bounds(NamedTuple):
    """The least and the greatest number of rows that a step can have."""

    low: int
    high: int

    @property
    def is_exact(self) -> bool:
        """Whether it is one number."""
        return self.low == self.high

    @property
    def text(self) -> str:
        """Such as "180", "171 to 180" or "at most 9"."""
        if self.is_exact:
            return f"{self.low:,}"
        return f"{self.low:,} to {self.high:,}" if self.low else f"at most {self.high:,}"


class Precision(NamedTuple):
    """A count is published as `(count + shift) // width`, which tells the interval that it lies in."""

    width: int = 1
    shift: int = 0

    @classmethod
    def of(cls, bounds: Bounds) -> Precision:
        """The precision that has these bounds as one of its intervals."""
        width = bounds.high - bounds.low + 1
        return cls(width, -bounds.low % width)

    def bounds(self, published: int) -> Bounds:
        """What the value of a column says about its count."""
        low = published * self.width - self.shift
        return Bounds(max(low, 0), low + self.width - 1)


def counting_template(counted: Sequence[tuple[op.Plan, Precision]]) -> Template:
    """One row, with a column for the number of rows of each plan."""
    counts = []
    columns = []
    for number, (plan, precision) in enumerate(counted, 1):
        name = f"count {number}"
        counts.append(op.Aggregate(input=plan, measures=(op.Measure(name=name, function="count"),)))
        value: Expr = Column(name=name)
        if precision.width > 1:
            width, shift = (Literal(type="number", value=str(part)) for part in precision)
            value = call("floor_div", call("+", value, shift), width)
        columns.append(op.Named(name=name, expr=value))
    return Template(plan=op.Project(input=_side_by_side(counts), columns=tuple(columns)))


def _side_by_side(counts: Sequence[op.Aggregate]) -> op.Plan:
    """A balanced tree of separate joins, since the depth of a plan and the inputs of one join are limited."""
    if len(counts) == 1:
        return counts[0]
    middle = len(counts) // 2
    pair = product(_side_by_side(counts[:middle]), _side_by_side(counts[middle:]))
    names = (count.measures[0].name for count in counts)
    return op.Project(
        input=pair, columns=tuple(op.Named(name=name, expr=Column(name=name)) for name in names)
    )


def counted_steps(translation: Translation) -> dict[str, tuple[t.Rows, Precision]]:
    """What each column of an output counts. A column that is anything else is left out."""
    if len(translation.blocks) > 1 or translation.blocks[0].rows is not t.SINGLE_ROW:
        return {}
    steps = {}
    for column, value in zip(translation.template.plan.columns, translation.blocks[0].values, strict=True):
        count, precision = _without_rounding(value)
        if isinstance(count, t.Statistic) and count is t.Statistic("count", count.rows, None, t.TRUE):
            steps[column.name] = count.rows, precision
    return steps


def _without_rounding(value: t.Value) -> tuple[t.Value, Precision]:
    match value:
        case t.Apply(
            "floor_div", (t.Apply("+", (count, t.Constant("number", shift))), t.Constant("number", width))
        ) if all(map(is_count_text, (width, shift))) and int(width):
            return count, Precision(int(width), int(shift))
    return value, Precision()


def is_count_text(text: str) -> bool:
    """Whether it spells a whole number that is not negative, and not absurdly large."""
    return text.isascii() and text.isdigit() and len(text) <= _MAX_DIGITS


def proven_bounds(translation: Translation, values: Mapping[str, str | None]) -> dict[t.Rows, Bounds]:
    """The bounds of each counted step, given the published text of each column."""
    bounds = {}
    for column, (rows, precision) in counted_steps(translation).items():
        text = values.get(column) or ""
        if is_count_text(text):
            bounds[rows] = precision.bounds(int(text))
    return bounds
