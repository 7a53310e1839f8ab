"""Colours as a method spells them. matplotlib is optional, and is needed only for names."""

from __future__ import annotations

import re
from contextlib import suppress
from typing import Any, Final

from zkp_nb.formats.methods.looks import MAX_STOPS

_RGB: Final = re.compile(r"rgba?\(([0-9.]+),([0-9.]+),([0-9.]+)(?:,[0-9.]+)?\)")
_BASIC: Final = {"black": "#000000", "red": "#ff0000", "white": "#ffffff", "yellow": "#ffff00"}
"""The defaults of a Styler and of a page."""


def css_colour(value: object) -> str | None:
    """A colour of CSS in the form `#rrggbb`, without its opacity. None for any other value."""
    if not isinstance(value, str):
        return None
    text = "".join(value.lower().split())
    if re.fullmatch(r"#[0-9a-f]{3,4}", text):
        return "#" + "".join(digit * 2 for digit in text[1:4])
    if re.fullmatch(r"#[0-9a-f]{6}([0-9a-f]{2})?", text):
        return text[:7]
    with suppress(ImportError, ValueError):
        if channels := _RGB.fullmatch(text):
            return "#" + bytes(round(float(channel)) for channel in channels.groups()).hex()
        from matplotlib.colors import CSS4_COLORS

        return css_colour(CSS4_COLORS.get(text))
    return _BASIC.get(text)


def stops_of(colour_map: Any) -> tuple[str, ...]:
    """The colours of one of matplotlib's colour maps, at equal distances."""
    colours = (colour_map(stop / (MAX_STOPS - 1), bytes=True) for stop in range(MAX_STOPS))
    return tuple("#" + bytes(colour[:3]).hex() for colour in colours)


def named_stops(name: str) -> tuple[str, ...]:
    """Those of the colour map with this name, in any case. Empty if matplotlib does not have it."""
    with suppress(ImportError):
        from matplotlib import colormaps

        for known in colormaps:
            if known.lower() == name.lower():
                return stops_of(colormaps[known])
    return ()
