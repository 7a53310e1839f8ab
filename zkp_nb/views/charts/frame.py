"""Lays out two axes with their labels, around the area that holds the marks."""

from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import pairwise
from typing import Final

from zkp_nb.views.charts.axes import Axis
from zkp_nb.views.charts.svg import LINE_HEIGHT, Drawing, shape, shortened, stacked, text, text_width, wrapped
from zkp_nb.views.markup import Content, Element

_TOP: Final = 14
_GAP: Final = 8
_SLANTED_WIDTH: Final = 150
_SLANT: Final = math.sqrt(0.5)


class Frame:
    """Maps positions and values to pixels.

    Args:
        width: with the labels.
        height: of the area for the marks alone.
        right_margin: room for labels at the ends of bars.
    """

    def __init__(
        self,
        position: Axis,
        value: Axis,
        width: float,
        height: float,
        *,
        is_horizontal: bool,
        right_margin: float = 0,
    ) -> None:
        self.position = position
        self.value = value
        self.is_horizontal = is_horizontal
        self._x = value if is_horizontal else position
        self._y = position if is_horizontal else value
        self._width = width
        self._height = height
        self._right = width - max(right_margin, 2 * _GAP)
        self._label_width = min(
            max((text_width(tick.label) for tick in self._y.ticks), default=0), width * 0.36
        )
        self._y_title = wrapped(self._y.title, height + 2 * _TOP, 3)
        self._left = len(self._y_title) * (LINE_HEIGHT + 5) + self._label_width + _GAP + 6
        self._is_slanted = self._x.is_category and not self._fits_upright()
        if self._is_slanted:
            spacing = self._x_spacing()
            for place, tick in enumerate(self._x.ticks):
                reach = min(text_width(tick.label), _SLANTED_WIDTH) * _SLANT
                self._left = max(self._left, reach + _GAP - place * spacing)

    def point(self, position: float, value: float) -> tuple[float, float]:
        """The pixel of a value at a position."""
        if self.is_horizontal:
            return self._x_pixel(value), self._y_pixel(position)
        return self._x_pixel(position), self._y_pixel(value)

    def box(self, start: float, end: float, low: float, high: float) -> dict[str, float]:
        """The attributes of a rectangle between two positions and two values."""
        x1, y1 = self.point(start, low)
        x2, y2 = self.point(end, high)
        return {"x": min(x1, x2), "y": min(y1, y2), "width": abs(x2 - x1), "height": abs(y2 - y1)}

    def line(self, start: float, end: float, low: float, high: float, class_: str) -> Element:
        """The diagonal of such a rectangle."""
        x1, y1 = self.point(start, low)
        x2, y2 = self.point(end, high)
        return shape("line", x1=x1, y1=y1, x2=x2, y2=y2, class_=class_)

    def around(self, marks: Content) -> Drawing:
        """The marks with the grid and both axes."""
        area = Drawing([[*self._grid()], marks, [*self._y_labels()]], _TOP + self._height)
        lines = wrapped(self._x.title, self._right - self._left, 3)
        middle = (self._left + self._right) / 2
        title = [text(line, middle, 10 + row * LINE_HEIGHT) for row, line in enumerate(lines)]
        return stacked(area, self._x_labels(), Drawing(title, len(lines) * LINE_HEIGHT + _GAP))

    def _x_pixel(self, value: float) -> float:
        return self._left + self._x.fraction(value) * (self._right - self._left)

    def _y_pixel(self, value: float) -> float:
        return _TOP + (1 - self._y.fraction(value)) * self._height

    def _x_spacing(self) -> float:
        places = [self._x_pixel(tick.value) for tick in self._x.ticks]
        return min((abs(right - left) for left, right in pairwise(places)), default=self._right - self._left)

    def _fits_upright(self) -> bool:
        """Whether the categories fit side by side. Short numbers do anyway, since some can be skipped."""
        room = self._x_spacing() - 4
        labels = [tick.label for tick in self._x.ticks]
        if all(label.isdigit() and len(label) <= 2 for label in labels):
            return True
        return all(" ".join(wrapped(label, room, 3)) == label for label in labels)

    def _grid(self) -> Iterator[Element]:
        if self.value.is_category:
            return
        ends = self.position.low, self.position.high
        for tick in self.value.ticks:
            yield self.line(*ends, tick.value, tick.value, "grid")
        base = 0 if self.value.low <= 0 <= self.value.high else self.value.low
        yield self.line(*ends, base, base, "rule")

    def _y_labels(self) -> Iterator[Element]:
        spacing = self._height / max(len(self._y.ticks), 1)
        max_lines = min(max(int(spacing / LINE_HEIGHT), 1), 3)
        for tick in self._y.ticks[:: math.ceil(LINE_HEIGHT / spacing)]:
            lines = wrapped(tick.label, self._label_width, max_lines)
            top = self._y_pixel(tick.value) - (len(lines) - 1) * 6
            yield from (
                text(line, self._left - _GAP, top + row * 12, "end") for row, line in enumerate(lines)
            )
        for row, line in enumerate(self._y_title):
            yield text(line, _GAP + row * LINE_HEIGHT, _TOP + self._height / 2, angle=-90)

    def _x_labels(self) -> Drawing:
        spacing = self._x_spacing()
        widest = max((text_width(word) for tick in self._x.ticks for word in tick.label.split()), default=0)
        gap = 4 if self._x.is_category else 12
        every = math.ceil((LINE_HEIGHT if self._is_slanted else widest + gap) / spacing)
        shapes = []
        height = 0.0
        for tick in self._x.ticks[::every]:
            x = self._x_pixel(tick.value)
            shapes.append(shape("line", x1=x, x2=x, y2=4, class_="rule"))
            if self._is_slanted:
                label = shortened(tick.label, _SLANTED_WIDTH)
                shapes.append(text(label, x, 9, "end", angle=-45))
                height = max(height, text_width(label) * _SLANT + _GAP)
                continue
            lines = wrapped(tick.label, spacing * every - 3, 3)
            for row, line in enumerate(lines, 1):
                shapes.append(text(line, min(x, self._width - text_width(line) / 2), row * LINE_HEIGHT))
            height = max(height, len(lines) * LINE_HEIGHT)
        return Drawing(shapes, height + _GAP)
