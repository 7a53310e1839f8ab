"""What one plotting call has drawn."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import count
from numbers import Real
from typing import Any, Final, NamedTuple

from zkp_nb.formats.methods.looks import Dashes, Gradient
from zkp_nb.stories.methods.running.drawings.number_formats import Labels

FIGURE_NUMBERS: Final = count(1)


class Unreadable(Exception):
    """The library has drawn something that is not read."""


class Paint(NamedTuple):
    """How a mark is drawn. Its colour is None if that is not known."""

    colour: str | None = None
    opacity: float = 1
    dashes: Dashes = ""


class DrawnPoint(NamedTuple):
    """A bar, box, slice, cell or point.

    Attributes:
        place: its coordinate, which is the middle of a bar.
        label: its category, number or time. None if no tick names it.
        series, panel: None if the library gives it none.
        number: that of its series among those of the call.
        extent: the two edges of a bar.
        base: where a bar or an area starts.
        name, series_name: the texts of its tick and of its legend entry when the figure is finished.
        paint, last_paint: when it is drawn, and when the figure is finished if that is known.
    """

    place: float
    label: object
    values: tuple[float, ...]
    series: object = None
    panel: object = None
    extent: tuple[float, float] | None = None
    base: float = 0
    number: int = 0
    name: str | None = None
    series_name: str | None = None
    paint: Paint = Paint()
    last_paint: Paint | None = None


class DrawnAxis(NamedTuple):
    """An axis, whose `name` is `x` or `y`. Its `scale` is `linear`, `log` or the library's name for another.

    Attributes:
        has_own_ticks: their texts come from a list or a function, and need not be their numbers.
    """

    name: str
    scale: str
    is_inverted: bool
    has_own_ticks: bool = False


@dataclass
class Appearance:
    """What a style can change about a chart, beside its points.

    Attributes:
        axes: those of all its panels.
        is_stacked: whether a browser puts its series on top of each other. None if the points have their bases.
        is_split: its points are on several axes.
        distortion: why a person does not see its points as they are read, such as "a part of it is invisible".
    """

    axes: set[DrawnAxis] = field(default_factory=set)
    is_stacked: bool | None = None
    is_split: bool = False
    distortion: str = ""


class Subplot(NamedTuple):
    """The place of axes among those of a figure, row by row, and how many of their width fit in a row."""

    figure: int
    place: int
    columns: int


@dataclass
class DrawnLook:
    """What a reader may get of a chart's look, beside the paint of its points.

    Attributes:
        gradient, last_gradient: as the `paint` and the `last_paint` of a point.
        labels, ticks: the texts on its axes, and those along the axis of its values.
    """

    gradient: Gradient | None = None
    last_gradient: Gradient | None = None
    labels: Labels = field(default_factory=lambda: Labels(True))
    ticks: Labels = field(default_factory=lambda: Labels(True))
    subplot: Subplot | None = None
    has_hatching: bool = False


@dataclass
class Drawing:
    """The points of one call.

    Attributes:
        mark: as in `Chart`, but a histogram has bars.
        is_horizontal: None if the artists do not tell.
        series_order: that of the legend, if it is known.
        titles: those of its axes and its figure. None for a trace that is in no figure.
        has_tie: a value lies on the edge of a bin, so rounding errors decide on its side.
        problem: why it was not read.
        has_failed: the library has raised an error, as pandas does for an empty table.
        appearance, look: those of the finished chart.
    """

    mark: str = ""
    points: list[DrawnPoint] = field(default_factory=list)
    is_horizontal: bool | None = None
    series_order: Sequence[object] = ()
    titles: Sequence[str] | None = None
    has_tie: bool = False
    problem: str = ""
    has_failed: bool = False
    appearance: Appearance = field(default_factory=Appearance)
    look: DrawnLook = field(default_factory=DrawnLook)


def line_drawing(axis: str, coordinate: object, paint: Paint) -> Drawing:
    """A reference line at a place on the `x` or the `y` axis."""
    value = float(coordinate) if isinstance(coordinate, Real) else float("nan")
    return Drawing("rule", [DrawnPoint(0, None, (value,), paint=paint)], is_horizontal=axis == "x")


def figure_number(figure: Any) -> int:
    """A number that no other figure of the run has. Python gives the id of a closed figure to a later one."""
    return int(vars(figure).setdefault("_zkp_number", next(FIGURE_NUMBERS)))
