"""How a proven table is drawn (docs/specification/shown-results.md).

A description comes from a stranger, so it has no data, addresses or expressions. It gives each label column of the
table a role, and all other columns are values. `sns.countplot(df, x="team", hue="sex")` has the table below, and
`Chart(mark="bar", roles=("position", "series"))`.

    team  sex  count
    a     F       12
    a     M        9
"""

from __future__ import annotations

from itertools import pairwise
from typing import Annotated, Final, Literal, Self, TypeAlias

from pydantic import Field, FiniteFloat, model_validator

from zkp_nb.errors import MethodError
from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.methods.looks import Look, Unit, Words

MAX_LISTED: Final = 1_000

Mark: TypeAlias = Literal["bar", "line", "area", "point", "histogram", "box", "pie", "heatmap", "rule"]
Role: TypeAlias = Literal["position", "end", "series", "panel"]
Order: TypeAlias = Literal["appearance", "ascending", "rows"]
Stacking: TypeAlias = Literal["grouped", "stacked", "layered"]
Steps: TypeAlias = Literal["", "pre", "mid", "post"]
Omission: TypeAlias = Literal[
    "annotations", "density curves", "error bars", "outliers", "tick formats", "whiskers"
]
_Labels: TypeAlias = Annotated[tuple[Words, ...], Field(max_length=MAX_LISTED)]


class Scale(Frozen):
    """An axis or a legend.

    Attributes:
        order: of its labels. With `rows`, each row has a place of its own, even if its label repeats.
        listed: labels that come first, and have a place even if no row has them.
        names: the author's names for its labels, in their order. They are shown beside the proven labels.
        is_reversed: it runs against its default. That is left to right, top to bottom for categories, and
            bottom to top for numbers.
        unit: the sign on its numbers. A `share` of 0.25 reads 25%.
        reach: numbers that it includes beside those of the table, so it never cuts a mark off.
        group: the scales of a cell with the same number, other than 0, have one range.
    """

    title: Words = ""
    order: Order = "appearance"
    listed: _Labels = ()
    names: _Labels = ()
    is_log: bool = False
    is_reversed: bool = False
    unit: Unit = ""
    reach: Annotated[tuple[FiniteFloat, ...], Field(max_length=2)] = ()
    group: Annotated[int, Field(ge=0, lt=2**32)] = 0


class Chart(Frozen):
    """The chart of a table.

    Attributes:
        mark: a `rule` is a reference line at the one value of its table, on the chart before it with the same `axes`.
        roles: one for each label column. A bin reaches from its `position` to its `end`.
        is_wide: each value column is a series, or a column of a heat map. Otherwise there is one value column,
            or for a box the three quartiles and then, optionally, the ends of its two whiskers.
        is_continuous: numbers and times are placed by their size, and not as categories.
        is_horizontal: `position` is the vertical axis, and `value` the horizontal one.
        skips_null: a row with a missing label is not drawn, but its other labels count for their order.
        edges: those of a histogram's bins. Without them, all bins are equally wide.
        figure_title: the title above all charts of the author's figure.
        omitted: what the author's chart also has, and this one does not.
        axes: consecutive charts of a cell with the same number, other than 0, are drawn together.
        look: like the mark `rule`, from version 5 of methods on.
    """

    mark: Mark
    roles: Annotated[tuple[Role, ...], Field(max_length=16)] = ()
    is_wide: bool = False
    is_continuous: bool = False
    is_horizontal: bool = False
    skips_null: bool = False
    stacking: Stacking = "grouped"
    steps: Steps = ""
    has_markers: bool = False
    has_value_labels: bool = False
    edges: Annotated[tuple[FiniteFloat, ...], Field(max_length=MAX_LISTED)] = ()
    title: Words = ""
    figure_title: Words = ""
    position: Scale = Scale()
    value: Scale = Scale()
    series: Scale = Scale()
    panel: Scale = Scale()
    omitted: Annotated[tuple[Omission, ...], Field(max_length=8)] = ()
    axes: Annotated[int, Field(ge=0, lt=2**31)] = 0
    look: Look | None = None

    @model_validator(mode="after")
    def _check(self) -> Self:
        is_histogram = self.mark == "histogram"
        if (
            self.roles.count("end") != is_histogram
            or (is_histogram and (self.is_wide or not self.is_continuous))
            or (self.is_continuous and self.roles.count("position") != 1)
            or (self.is_continuous and self.mark in ("box", "pie", "heatmap"))
            or (self.is_wide and (self.mark == "box" or "series" in self.roles))
            or (self.mark == "rule" and (self.is_wide or bool(self.roles)))
            or any(start >= end for start, end in pairwise(self.edges))
        ):
            raise MethodError("The description of a chart does not fit its mark.")
        return self
