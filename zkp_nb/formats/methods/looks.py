"""The colours, number formats and layout of an author's charts and tables, from version 5 of methods on.

No proof covers a look. So it holds no label and no figure of the data: marks are named by their place, and a colour
that stands for a value is a rule, which the reader's program applies to the proven values.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated, Final, Literal, TypeAlias

from pydantic import Field, FiniteFloat

from zkp_nb.formats.documents import Frozen

MAX_WORDS: Final = 500
MAX_COLOURS: Final = 1_000
MAX_STOPS: Final = 17
MAX_LINES: Final = 20
MAX_SHADINGS: Final = 32
MAX_DECIMALS: Final = 6
"""Those of the table behind a chart."""

Unit: TypeAlias = Literal["", "share", "%", "$", "€", "£", "¥", "₹"]
Multiple: TypeAlias = Literal["", "k", "K", "m", "M", "B", "bn"]
Dashes: TypeAlias = Literal["", "dashed", "dotted"]
Words: TypeAlias = Annotated[str, Field(max_length=MAX_WORDS)]
Colour: TypeAlias = Annotated[str, Field(pattern=r"^#[0-9a-f]{6}$")]
_Number: TypeAlias = Annotated[int, Field(ge=0, lt=2**31)]

MULTIPLES: Final[dict[str, float]] = {"": 1, "k": 1e3, "K": 1e3, "m": 1e6, "M": 1e6, "B": 1e9, "bn": 1e9}


def mixed(first: str, second: str, share: float) -> str:
    """The colour that lies a share of the way from the first to the second."""
    channels = zip(bytes.fromhex(first[1:]), bytes.fromhex(second[1:]), strict=True)
    return "#" + bytes(round(start + (end - start) * share) for start, end in channels).hex()


class LabelFormat(Frozen):
    """How a chart spells a number, such as `$1.2M`. Its signs decide the scale, so it cannot show another number."""

    decimals: Annotated[int, Field(ge=0, le=MAX_DECIMALS)] = 0
    unit: Unit = ""
    multiple: Multiple = ""
    is_grouped: bool = False
    is_signed: bool = False

    def scaled(self, value: float) -> float:
        """The number whose digits are shown."""
        return value * (100 if self.unit == "share" else 1) / MULTIPLES[self.multiple]

    def text(self, value: float) -> str:
        """The label of a value."""
        decimals = min(self.decimals, MAX_DECIMALS - 2) if self.unit == "share" else self.decimals
        number = round(self.scaled(value), decimals)
        sign = "-" if number < 0 else "+" if self.is_signed and number else ""
        digits = f"{abs(number):{',' if self.is_grouped else ''}.{decimals}f}"
        if number:
            digits += self.multiple
        return f"{sign}{digits}%" if self.unit in ("share", "%") else f"{sign}{self.unit}{digits}"


class Gradient(Frozen):
    """Colours that run from the smallest proven value to the largest.

    Attributes:
        stops: at equal distances.
        reach: numbers that the range includes too.
        centre: the value of the middle colour. Both sides of it are then equally long.
    """

    stops: Annotated[tuple[Colour, ...], Field(min_length=2, max_length=MAX_STOPS)]
    reach: Annotated[tuple[FiniteFloat, ...], Field(max_length=2)] = ()
    centre: FiniteFloat | None = None

    def span(self, values: Sequence[float]) -> tuple[float, float]:
        """The smallest and the largest number that need a colour."""
        covered = (*values, *self.reach)
        return min(covered), max(covered)

    def colour_at(self, value: float, span: tuple[float, float]) -> str:
        """The colour of a value in a span."""
        low, high = span
        if self.centre is not None:
            radius = max(high - self.centre, self.centre - low)
            low, high = self.centre - radius, self.centre + radius
        share = (value - low) / (high - low) if high > low else 0
        # The distance between two huge floats is infinite.
        place = (share if 0 <= share <= 1 else 0) * (len(self.stops) - 1)
        stop = min(int(place), len(self.stops) - 2)
        return mixed(self.stops[stop], self.stops[stop + 1], place - stop)


class Stroke(Frozen):
    """How a series or a line is drawn. Without a colour, the reader's program chooses one."""

    colour: Colour | None = None
    dashes: Dashes = ""


class Accent(Frozen):
    """A mark whose colour is not that of its series. `point` is its place among the points of its chart."""

    point: _Number
    colour: Colour


class TypedLine(Frozen):
    """A reference line at a value that the author typed.

    Attributes:
        axis: the one on which its value lies, so a line on `x` is vertical.
        value: a number, a time in seconds since 1970, or a place among the categories, from 0.
    """

    axis: Literal["x", "y"]
    value: FiniteFloat
    label: Words = ""
    colour: Colour | None = None


class Look(Frozen):
    """How the author's library has drawn a chart.

    Attributes:
        strokes: one for each series, or none.
        gradient: that of a heat map.
        labels, ticks: the formats of the values beside the marks, and of the axis of the values.
        figure: consecutive charts of a cell with the same number, other than 0, are the subplots of one figure.
        columns: how many such subplots fit in a row.
    """

    strokes: Annotated[tuple[Stroke, ...], Field(max_length=MAX_COLOURS)] = ()
    accents: Annotated[tuple[Accent, ...], Field(max_length=MAX_COLOURS)] = ()
    gradient: Gradient | None = None
    labels: LabelFormat | None = None
    ticks: LabelFormat | None = None
    lines: Annotated[tuple[TypedLine, ...], Field(max_length=MAX_LINES)] = ()
    figure: _Number = 0
    columns: Annotated[int, Field(ge=1, lt=2**31)] = 1


class Shading(Frozen):
    """A rule that colours cells of a table. A later rule paints over an earlier one.

    Attributes:
        cells: those that get the paint. `between` includes `low` and `high`, and `inside` excludes them.
        columns: the places of the value columns that it covers, from 0.
        within: the cells that are compared with each other, for the extremes and for a gradient.
    """

    cells: Literal["all", "largest", "smallest", "blank", "between", "inside"]
    paint: Colour | Gradient
    columns: Annotated[tuple[_Number, ...], Field(max_length=MAX_COLOURS)]
    within: Literal["column", "row", "table"] = "column"
    low: FiniteFloat | None = None
    high: FiniteFloat | None = None
