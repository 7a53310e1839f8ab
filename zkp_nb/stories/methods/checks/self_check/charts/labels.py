"""Whether a drawn label is a published one. Each library spells numbers, times, tuples and nulls in its own way."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

import pandas as pd

_TOKEN: Final = re.compile(r"((?:(?<!\w)-)?[0-9]+(?:\.[0-9]+)?(?:e[-+][0-9]+)?)|(<NA>|\w+|[^\s,()'-])")
_MIDNIGHT: Final = re.compile(r"[ T]00:00:00(\.0+)?")
_NULLS: Final = ("nan", "NaN", "NaT", "None", "null", "<NA>")
_FLAGS: Final = {"True": "1", "False": "0"}


def text_of(label: object) -> str:
    """A drawn label as text."""
    return ", ".join(map(str, label)) if isinstance(label, tuple) else str(label)


def tokens_of(text: str) -> list[str]:
    """The words and numbers of a label, in one spelling."""
    return [
        f"{float(number):.12g}" if number else "null" if word in _NULLS else _FLAGS.get(word, word)
        for number, word in _TOKEN.findall(_MIDNIGHT.sub("", text))
    ]


def has_words(text: str, drawn: str) -> bool:
    """Whether a drawn text is the method's, which has a gap for anything that it leaves out."""
    return bool(re.fullmatch(".*".join(map(re.escape, text.split("…"))), drawn, re.DOTALL))


def is_label(text: str, drawn: object) -> bool:
    """Whether a published label is a drawn one."""
    if has_words(text, text_of(drawn)) or tokens_of(text) == tokens_of(text_of(drawn)):
        return True
    with suppress(ValueError):
        return isinstance(drawn, pd.Period) and pd.Period(text, drawn.freqstr) == drawn
    return False


def find_label(texts: Sequence[str], drawn: object) -> int | None:
    """The place of a drawn label among the published ones. The same spelling goes first."""
    if text_of(drawn) in texts:
        return texts.index(text_of(drawn))
    return next((place for place, text in enumerate(texts) if is_label(text, drawn)), None)
