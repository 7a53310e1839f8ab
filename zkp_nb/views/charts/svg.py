"""Shapes, text and colours. Lengths are in pixels."""

from __future__ import annotations

import unicodedata
from collections.abc import Sequence
from typing import Final, NamedTuple

from zkp_nb.verification.shown_text import safe_line
from zkp_nb.views.markup import Content, Element, element

LINE_HEIGHT: Final = 14

_MAX_TEXT: Final = 500
# The first hues follow matplotlib's, since the author's text may speak of "the orange line".
_COLOURS: Final = (
    "#3b82c4", "#f28e2b", "#4fa352", "#dc5356", "#9a74c4", "#9c6f5f", "#e384c3", "#8a8f98", "#b8b62f", "#2fb6c6",
    "#a6c8ea", "#ffc48a", "#a0dc96", "#ffa3a0", "#cbb8e0", "#cba79e", "#f7c2db", "#c7cbd1", "#dedd92", "#a2dde6",
)  # fmt: skip

STYLE: Final = (
    "text{font:12px Helvetica,Arial,sans-serif;fill:#424a53}"
    ".title{font-size:15px;font-weight:700;fill:#1f2328}.value{font-size:11px}"
    ".back{fill:#fff}.grid{stroke:#888;stroke-opacity:.22}.rule{stroke:#6e7781}.ink{stroke:#1f2328}.gap{stroke:#fff}"
    ".halo{stroke:#fff;stroke-width:4px;stroke-linejoin:round;paint-order:stroke}"
    "@media(prefers-color-scheme:dark){text{fill:#c3cbd3}.title{fill:#e6edf3}"
    ".back{fill:#151b23}.ink{stroke:#e6edf3}.gap,.halo{stroke:#151b23}}"
    ".on-dark{fill:#fff}.on-light{fill:#111}"
    "@media(prefers-color-scheme:dark){.night-on-dark{fill:#fff}.night-on-light{fill:#111}}"
)


class Drawing(NamedTuple):
    """Shapes whose top is at 0."""

    shapes: Sequence[Content]
    height: float


def stacked(*drawings: Drawing) -> Drawing:
    """The drawings, each below the one before."""
    groups = []
    top = 0.0
    for drawing in drawings:
        groups.append(element("g", drawing.shapes, transform=f"translate(0 {top:.0f})"))
        top += drawing.height
    return Drawing(groups, top)


def colour_of(series: int) -> str:
    """The colour of a series or a slice."""
    return _COLOURS[series % len(_COLOURS)]


def shape(tag: str, *content: Content, **attributes: str | float) -> Element:
    """An element whose attributes may be numbers."""
    texts = {
        name: value if isinstance(value, str) else f"{round(value, 2):g}"
        for name, value in attributes.items()
    }
    return element(tag, content, **texts)


def text(words: str, x: float, y: float, anchor: str = "middle", class_: str = "", angle: int = 0) -> Element:
    """One line, with `y` at half its height."""
    rotation = {"transform": f"rotate({angle} {x:.1f} {y:.1f})"} if angle else {}
    return shape("text", words, x=x, y=y, dy=".35em", text_anchor=anchor, class_=class_, **rotation)


def one_line(words: str) -> str:
    """Text of the author or the data, made safe to draw."""
    return safe_line(" ".join(words.split())[:_MAX_TEXT])


def text_width(words: str) -> float:
    """An estimate, since the reader's fonts are unknown."""
    return sum(map(_letter_width, words))


def _letter_width(letter: str) -> float:
    if letter in " .,:;'!|ijlftrI()[]-/":
        return 3.7
    if letter in "mwMW%@…" or unicodedata.east_asian_width(letter) in "WF":
        return 11.5
    return 8.5 if letter.isupper() else 6.7


def shortened(words: str, width: float) -> str:
    """The text, without its middle if it is too wide. Similar labels often differ at their end."""
    if text_width(words) <= width:
        return words
    # In "Women (F)", the name is the author's and the label is proven, so the name is cut first.
    name, opening, label = words.rpartition(" (")
    room = width - text_width(opening + label)
    if opening and label.endswith(")") and room >= text_width("…"):
        return shortened(name, room) + opening + label
    for length in range(min(len(words) // 2, int(width / 7)), 0, -1):
        short = f"{words[:length]}…{words[-length:]}"
        if text_width(short) <= width:
            return short
    return "…"


def wrapped(words: str, width: float, max_lines: int) -> list[str]:
    """The text in lines, which are shortened if they are still too wide."""
    lines: list[str] = []
    for word in words.split():
        if lines and (len(lines) == max_lines or text_width(f"{lines[-1]} {word}") <= width):
            lines[-1] += f" {word}"
        else:
            lines.append(word)
    return [shortened(line, width) for line in lines]


def value_text(value: float) -> str:
    """A value beside its mark. The table has all its digits."""
    return f"{value:,.0f}" if 1_000 <= abs(value) < 1e15 else f"{value:.4g}"
