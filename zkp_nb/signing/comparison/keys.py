"""Gives each value one spelling, so that equal values have equal keys.

A number is written without padding, so 007 and 7.0 are both `7`. A time at midnight is its date. A text column keeps
its cells exactly. In any other column, a string starts with `TEXT_MARK`, and so equals no number or date.
"""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Callable
from contextlib import suppress
from datetime import UTC, datetime
from decimal import Context, Decimal
from math import isclose
from typing import Final

from zkp_nb.signing.values import NUMBER_KINDS, TIME_KINDS, TextColumn, Texts
from zkp_nb.table.readers.numbers import FLOAT_DIGITS

TEXT_MARK: Final = "'"

_EXACT: Final = Context(prec=2_000)
_PLAIN_NUMBER: Final = re.compile(
    r"[-+]?(?:(?:\d{1,400}\.?\d{0,400}|\.\d{1,400})(?:[eE][-+]?\d{1,3})?|(?i:inf))", re.ASCII
)
_ISO_TIME: Final = re.compile(
    r"(\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d)?)?)(?:(?<=:\d\d:\d\d)[.,](\d+))? ?(Z|[-+]\d\d(?::?\d\d)?)?",
    re.ASCII,
)
_PARSER_ERROR: Final = 1e-12
"""The most by which the parsers of floats disagree, as a share of the number. pandas stops at 17 digits."""


def number_key(text: str) -> str | None:
    """Returns the key of a number without separators of thousands; None if the text is none."""
    if not _PLAIN_NUMBER.fullmatch(text):
        return None
    number = Decimal(text)
    return format(number.normalize(_EXACT), "f") if number else "0"


def time_key(text: str) -> str | None:
    """Returns the key of a date or time in ISO 8601; None if the text is none. A time with a zone is put in UTC."""
    parts = _ISO_TIME.fullmatch(text)
    if parts is None:
        return None
    whole, fraction, zone = parts.groups("")
    if zone and ":" not in whole:
        return None
    try:
        moment = datetime.fromisoformat(whole + zone)
        if zone:
            moment = moment.astimezone(UTC).replace(tzinfo=None)
    except (ValueError, OverflowError):
        return None
    fraction = f".{fraction}".rstrip(".0")
    if zone:
        return f"{moment}{fraction}Z"
    return f"{moment}{fraction}".removesuffix(" 00:00:00")


def bool_key(text: str) -> str | None:
    """Returns the key of true or false, in any case; None for another text."""
    word = text.lower()
    return word if word in ("true", "false") else None


def value_key(text: str) -> str:
    """Returns the key of a value of any kind that is known not to be a string."""
    return number_key(text) or time_key(text) or bool_key(text) or text


def keys_of(column: TextColumn) -> Texts:
    """Returns the key of each cell of a column that has texts."""
    assert column.texts is not None
    if column.kind in NUMBER_KINDS:
        return convert_distinct(column.texts, number_key)
    if column.kind in TIME_KINDS:
        return convert_distinct(column.texts, time_key)
    if column.kind != "mixed":
        return column.texts
    keys: list[str | None] = []
    for text, is_string in zip(column.texts, column.is_string, strict=True):
        if text is None:
            keys.append(None)
        else:
            keys.append(TEXT_MARK + text if is_string else value_key(text))
    return keys


def convert_distinct(texts: Texts, convert: Callable[[str], str | None]) -> Texts:
    """Converts each distinct text once. One that gives None becomes a string's key."""
    keys: dict[str | None, str | None] = {None: None}
    for text in dict.fromkeys(texts):
        if text is not None:
            keys[text] = convert(text) or TEXT_MARK + text
    return [keys[text] for text in texts]


def without_parser_errors(own: Texts, signed: Texts) -> tuple[Texts, int]:
    """Replaces each fraction with more digits than a float keeps by the signed float that stands for it.

    Shorter numbers are read exactly by every library, so 49999.99999999999 is never taken for 50000.

    Returns:
        The keys, and how many distinct numbers were replaced.
    """
    known = set(signed)
    unknown = [key for key in set(own) - known if key and _is_long_fraction(key)]
    if not unknown:
        return own, 0
    floats = sorted((float(key), key) for key in known if key and number_key(key))
    nearest: dict[str | None, str] = {}
    for key in unknown:
        number = float(key)
        position = bisect_left(floats, (number, ""))
        neighbours = floats[max(position - 1, 0) : position + 1]
        with suppress(ValueError):  # The signed column is empty.
            _, candidate, signed_key = min((abs(other - number), other, text) for other, text in neighbours)
            if isclose(candidate, number, rel_tol=_PARSER_ERROR):
                nearest[key] = signed_key
    return [nearest.get(key, key) for key in own], len(nearest)


def _is_long_fraction(key: str) -> bool:
    return "." in key and not key.startswith(TEXT_MARK) and len(key.lstrip("-")) > FLOAT_DIGITS + 1
