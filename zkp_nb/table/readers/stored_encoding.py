"""The encoding that releases up to 0.5.0 guessed for a text file.

Their handovers, openings and agreements do not state it, so the guess is repeated for those and must never change.
It can be wrong (Windows-1250 turns Dvořák into Dvoøák), which is why no new file is read with it.
"""

from __future__ import annotations

import codecs
import re
from typing import Final

# UTF-32 first: its little-endian mark begins with that of UTF-16.
_MARKS: Final = (
    (codecs.BOM_UTF32_LE, "utf-32"),
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)

_LETTERS: Final = "À-ÏÑ-ÖØ-Üß-ïñ-öø-üœŒ"
_NOT_WESTERN: Final = re.compile(
    rf"[^\x00-\x7f{_LETTERS}€£¥¢§©®™°±²³µ·×½¼¾ªº¡¿«»‘’“”„…•–—´\xa0]"
    rf"|[{_LETTERS}]{{4}}"  # a word of Cyrillic, Greek, Hebrew or Arabic
    r"|(?<![A-Za-z\x80-\uffff])(?!\xa0|°)[^\x00-\x7f]{2,}(?![A-Za-z\x80-\uffff])"  # a short one, or Chinese
    r"|[A-Za-z][³¿¾¼¥£][A-Za-z]"  # Polish or Slovak
    r"|[ÂÃ][\x80-\xbf]|â€"  # UTF-8 in a part of the file
)
"""What text in another code page turns into when it is decoded as Windows-1252."""


def guess_encoding(data: bytes) -> str:
    """Returns the name of a codec. It is UTF-8 if no other one fits."""
    for mark, encoding in _MARKS:
        if data.startswith(mark):
            return encoding
    # In UTF-16, each ASCII character has a zero byte.
    for zeros, others, encoding in ((1, 0, "utf-16-le"), (0, 1, "utf-16-be")):
        half = data[zeros:256:2]
        if 2 * half.count(0) > len(half) > 4 * data[others:256:2].count(0):
            return encoding
    if data.isascii() or data.startswith(codecs.BOM_UTF8):
        return "utf-8"
    try:
        data.decode()
    except UnicodeDecodeError:
        if not _NOT_WESTERN.search(data.decode("cp1252", errors="replace")):
            return "cp1252"
    return "utf-8"
