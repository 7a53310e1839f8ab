"""Finds the format in which some texts spell some numbers, however the script made the texts.

`["12.5%", "7.0%"]` beside the values `[0.125, 0.07]` has one decimal and the unit `share`. Only a format is passed on,
so a text with any other figure or word is never published.
"""

from __future__ import annotations

import math
import re
from bisect import bisect_left
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple, cast

from zkp_nb.formats.methods.looks import MAX_DECIMALS, MULTIPLES, LabelFormat, Multiple, Unit

_NUMBER: Final = re.compile(
    r"([-−+]?)\\?([$€£¥₹]?) ?([-−]?)([0-9][0-9,]*)(?:\.([0-9]+))? ?(bn|[kKmMB]?) ?\\?([%$€£¥₹]?)"
)
_SCIENTIFIC: Final = re.compile(r"[-−]?[0-9](\.[0-9]+)?e[-+][0-9]+")
_D3_FORMAT: Final = re.compile(r"(\+?)(\$?)(,?)(?:\.([0-9]))?([%df])")
_TEMPLATE: Final = re.compile(r"([$€£¥₹]?)%\{\w+(?::([^}]*))?\}(%?)")


class _Spelled(NamedTuple):
    """A number as a text spells it. `digits` is that number without its multiple and its unit."""

    digits: float
    format: LabelFormat


class Labels(NamedTuple):
    """Whether all of some texts are values, and their format. It is None if their numbers of decimals vary."""

    are_values: bool
    format: LabelFormat | None = None


def labels_of(texts: Iterable[str], values: Iterable[float]) -> Labels:
    """What some texts beside some values are."""
    given = [text.strip() for text in texts if text.strip()]
    # The default formats of matplotlib and seaborn switch to this notation for large values.
    parsed = [_parse(text) for text in given if not _SCIENTIFIC.fullmatch(text)]
    spelled = [number for number in parsed if number]
    if len(spelled) < len(parsed) or not spelled:
        return Labels(are_values=not parsed)
    # Zero often has no sign or unit.
    spelled = [number for number in spelled if number.digits] or spelled
    known = sorted(filter(math.isfinite, values))
    units = {number.format.unit for number in spelled}
    for unit in ("%", "share") if units == {"%"} else units if len(units) == 1 else ():
        if all(_is_among(number, unit, known) for number in spelled):
            common = _common_format([number.format for number in spelled], unit)
            return Labels(True, common if len(parsed) == len(given) else None)
    return Labels(False)


def _parse(text: str) -> _Spelled | None:
    parts = _NUMBER.fullmatch(text)
    if not parts:
        return None
    sign, prefix, later_sign, whole, fraction, multiple, suffix = parts.groups("")
    if prefix and suffix:
        return None
    digits = float(f"{whole.replace(',', '')}.{fraction}")
    return _Spelled(
        -digits if (sign + later_sign).strip("+") else digits,
        LabelFormat(
            decimals=min(len(fraction), MAX_DECIMALS),
            unit=cast(Unit, prefix + suffix),
            multiple=cast(Multiple, multiple),
            is_grouped="," in whole,
            is_signed=sign == "+",
        ),
    )


def _is_among(number: _Spelled, unit: Unit, values: Sequence[float]) -> bool:
    """Whether it is one of some sorted values, rounded or cut off."""
    scale = MULTIPLES[number.format.multiple] / (100 if unit == "share" else 1)
    step = 10.0**-number.format.decimals
    low = number.digits - step * (0.501 if number.digits >= 0 else 1)
    high = number.digits + step * (1 if number.digits >= 0 else 0.501)
    place = bisect_left(values, low * scale)
    return place < len(values) and values[place] < high * scale


def _common_format(formats: Sequence[LabelFormat], unit: Unit) -> LabelFormat | None:
    decimals = {own.decimals for own in formats}
    multiples = {own.multiple for own in formats}
    # `round(value, 2)` drops a last zero, while `%g` has no fixed decimals at all.
    if len(multiples) > 1 or (len(decimals) > 1 and max(decimals) > 2):
        return None
    return LabelFormat(
        decimals=max(decimals),
        unit=unit,
        multiple=multiples.pop(),
        is_grouped=any(own.is_grouped for own in formats),
        is_signed=any(own.is_signed for own in formats),
    )


def d3_format(spec: object, affix: str = "") -> LabelFormat | None:
    """The format that plotly and Altair write as `.1%` or `$,.0f`, with a further sign beside the number."""
    parts = _D3_FORMAT.fullmatch(spec) if isinstance(spec, str) else None
    if not parts:
        return None
    plus, dollar, comma, decimals, kind = parts.groups("")
    unit = ("share" if kind == "%" else dollar) + affix
    if unit not in ("", "share", *"%$€£¥₹"):
        return None
    return LabelFormat(
        decimals=0 if kind == "d" else min(int(decimals or MAX_DECIMALS), MAX_DECIMALS),
        unit=cast(Unit, unit),
        is_grouped=bool(comma),
        is_signed=bool(plus),
    )


def template_format(template: object) -> LabelFormat | None:
    """That of a `texttemplate` of plotly, such as `%{y:.1f}%`."""
    parts = _TEMPLATE.fullmatch(template) if isinstance(template, str) else None
    return d3_format(parts[2], parts[1] + parts[3]) if parts else None
