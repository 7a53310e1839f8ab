"""The colours of marks. An author's colour is moved just far enough to be seen on a light and on a dark ground."""

from __future__ import annotations

import colorsys
from collections.abc import Iterable, Sequence
from functools import lru_cache
from typing import Final

from zkp_nb.formats.methods.looks import Gradient, Stroke, mixed
from zkp_nb.verification.output_files.shown_charts import Point, ShownChart
from zkp_nb.views.charts.svg import colour_of

WHITE: Final = "#ffffff"
BLACK: Final = "#000000"

_NIGHT: Final = "#151b23"
_FILL_CONTRAST: Final = 1.45
_LINE_CONTRAST: Final = 1.8
_NIGHT_CONTRAST: Final = 2.4
_TEXT_CONTRAST: Final = 5
_MIN_DISTANCE: Final = 24
"""In one channel, for two colours to be told apart."""


def luminance(colour: str) -> float:
    """From 0 for black to 1 for white, as WCAG defines it."""
    shares = (channel / 255 for channel in bytes.fromhex(colour[1:]))
    red, green, blue = (it / 12.92 if it <= 0.04045 else ((it + 0.055) / 1.055) ** 2.4 for it in shares)
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue


def contrast(first: str, second: str) -> float:
    """From 1 for equally bright colours to 21."""
    low, high = sorted((luminance(first), luminance(second)))
    return (high + 0.05) / (low + 0.05)


@lru_cache(maxsize=4096)
def apart_from(colour: str, ground: str, least: float) -> str:
    """The colour, made darker on a light ground or lighter on a dark one until it has this contrast."""
    goal = BLACK if luminance(ground) > 0.5 else WHITE
    steps = (mixed(colour, goal, step / 40) for step in range(41))
    return next((moved for moved in steps if contrast(moved, ground) >= least), goal)


def at_night(colour: str) -> str:
    """The colour on the dark ground. Greys are mirrored, so that black stays strong and pale grey stays weak."""
    channels = bytes.fromhex(colour[1:])
    if max(channels) - min(channels) < _MIN_DISTANCE:
        colour = mixed("#e6edf3", "#3d444d", max(channels) / 255)
    return apart_from(colour, _NIGHT, _NIGHT_CONTRAST)


def ink_on(colour: str) -> str:
    """The class of text that can be read on a colour."""
    return "on-light" if luminance(colour) > 0.19 else "on-dark"


def cell_tint(colour: str) -> str:
    """The colour of a table's cell. It is pale under dark text, and so unlike our marks, which have white text."""
    hue, lightness, saturation = colorsys.rgb_to_hls(
        *(channel / 255 for channel in bytes.fromhex(colour[1:]))
    )
    pale = colorsys.hls_to_rgb(hue, 0.6 + 0.4 * lightness, saturation)
    return apart_from("#" + bytes(round(255 * share) for share in pale).hex(), "#111111", _TEXT_CONTRAST)


def _are_alike(colours: Iterable[str]) -> bool:
    channels = zip(*(bytes.fromhex(colour[1:]) for colour in colours), strict=True)
    return all(max(values) - min(values) < _MIN_DISTANCE for values in channels)


def usable_gradient(chart: ShownChart) -> Gradient | None:
    """That of a heat map, unless it would give all values the same colour."""
    gradient = chart.look.gradient
    return gradient if gradient and not _are_alike(gradient.stops) else None


class Palette:
    """The colours of one chart. The author's are used unless they would make all its series look the same."""

    def __init__(self, chart: ShownChart) -> None:
        mark = chart.description.mark
        self._least = _LINE_CONTRAST if mark in ("line", "point") else _FILL_CONTRAST
        self._is_pie = mark == "pie"
        self._used: set[str] = set()
        self._strokes: Sequence[Stroke] = chart.strokes
        self._has_accents = True
        strokes = [Stroke(colour=point.colour) for point in chart.points] if self._is_pie else chart.strokes
        colours = [stroke.colour for stroke in strokes if stroke.colour]
        has_one_dash = mark != "line" or len({stroke.dashes for stroke in strokes}) == 1
        if len(colours) == len(strokes) > 1 and has_one_dash and _are_alike(colours):
            self._strokes = ()
            self._has_accents = False

    def of_series(self, series: int) -> str:
        """The colour of a series."""
        colour = self._strokes[series].colour if self._strokes else None
        return self._visible(colour, self._least) if colour else colour_of(series)

    def of_point(self, point: Point) -> str:
        """The colour of a bar, a box, a slice or a dot."""
        if point.colour and self._has_accents:
            return self._visible(point.colour, self._least)
        return colour_of(int(point.position)) if self._is_pie else self.of_series(point.series)

    def of_line(self, stroke: Stroke) -> str:
        """The colour of a reference line."""
        return self._visible(stroke.colour or "#1f2328", _LINE_CONTRAST)

    def dashes(self, series: int) -> dict[str, str]:
        """The attribute for the line of a series."""
        dashes = self._strokes[series].dashes if self._strokes else ""
        return {"stroke_dasharray": "7 4" if dashes == "dashed" else "2 3"} if dashes else {}

    def ink(self, colour: str) -> str:
        """The classes of text on a mark of this colour."""
        night = at_night(colour) if colour in self._used else colour
        return f"{ink_on(colour)} night-{ink_on(night)}"

    def night_style(self) -> str:
        """The style sheet that adapts the author's colours that have been used."""
        rules = (
            f'[fill="{colour}"]{{fill:{night}}}[stroke="{colour}"]{{stroke:{night}}}'
            for colour in sorted(self._used)
            if (night := at_night(colour)) != colour
        )
        return f"@media(prefers-color-scheme:dark){{{''.join(rules)}}}"

    def _visible(self, colour: str, least: float) -> str:
        visible = apart_from(colour, WHITE, least)
        self._used.add(visible)
        return visible
