"""What one plotting call has drawn."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple


class Unreadable(Exception):
    """The library has drawn something that is not read."""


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


@dataclass
class Drawing:
    """The points of one call.

    Attributes:
        mark: as in `Chart`, but a histogram has bars.
        is_horizontal: None if the artists do not tell.
        series_order: that of the legend, if it is known.
        titles: those of its axes and its figure. None for a trace, whose figure is not known.
        has_tie: a value lies on the edge of a bin, so rounding errors decide on its side.
        problem: why it was not read.
        has_failed: the library has raised an error, as pandas does for an empty table.
    """

    mark: str = ""
    points: list[DrawnPoint] = field(default_factory=list)
    is_horizontal: bool | None = None
    series_order: Sequence[object] = ()
    titles: Sequence[str] | None = None
    has_tie: bool = False
    problem: str = ""
    has_failed: bool = False
