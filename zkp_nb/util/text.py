"""Escapes for control characters in text that others chose, such as column names."""

from __future__ import annotations

import re
import unicodedata
from functools import partial
from typing import Final

from zkp_nb.util.reasons import edit_parts

UNPRINTABLE: Final = re.compile(
    r"[\x00-\x1f\x7f-\xa0\xad\u0600-\u0605\u061c\u06dd\u070f\u0890\u0891\u08e2\u1680\u180e\u2000-\u200f\u2028-\u202f"
    r"\u205f-\u206f\u3000\ud800-\uf8ff\ufdd0-\ufdef\ufeff\ufff0-\ufffb\ufffe\uffff\U000110bd\U000110cd"
    r"\U00013430-\U0001343f\U0001bca0-\U0001bca3\U0001d173-\U0001d17a\U000e0000-\U000e00ff\U000e01f0-\U0010ffff]"
)
"""Control, format, separator (except the space), surrogate and private-use characters of Unicode 15.1, and the code
points reserved for invisible ones. Unlike `str.isprintable`, it does not depend on the interpreter. Dataset names are
validated with it, so it is part of the record format and must never grow."""

UNSEEN: Final = frozenset(
    map(
        chr,
        (
            0x34F, 0x115F, 0x1160, 0x17B4, 0x17B5, *range(0x180B, 0x1810), 0x2800, 0x3164,
            *range(0xFE00, 0xFE10), 0xFFA0, *range(0xE0100, 0xE01F0),
        ),
    )
)  # fmt: skip
"""Characters that are invisible although Python considers them printable."""

LIKE_LATIN: Final = frozenset(
    "\u0391\u0392\u0395\u0396\u0397\u0399\u039a\u039c\u039d\u039f\u03a1\u03a4\u03a5\u03a7\u03b1\u03b9\u03bd\u03bf"
    "\u03c1\u03c5\u0405\u0406\u0408\u0410\u0412\u0415\u041a\u041c\u041d\u041e\u0420\u0421\u0422\u0423\u0425\u0430"
    "\u0435\u043e\u0440\u0441\u0443\u0445\u0455\u0456\u0458\u04ae\u04af\u04bb\u04c0\u04cf\u0501\u051b\u051d"
    "\u0196\u01c0\u0251\u0261\u0269\u1d11\u212e\u2223\u2228\u2373\u2374\u237a\ua7b3"
)
"""Greek, Cyrillic and phonetic letters, and symbols, that look like ASCII letters."""


def seems_latin(character: str) -> bool:
    """Whether it can pass for ASCII."""
    small = "SMALL CAPITAL" in unicodedata.name(character, "")
    return small or character in LIKE_LATIN or unicodedata.normalize("NFKC", character).isascii()


def printable(text: str) -> str:
    r"""The text on one line, with Python escapes for unprintable characters.

    >>> print(printable("a\x1b[31m\n"))
    a\x1b[31m\n
    """
    if not UNPRINTABLE.search(text):
        return text
    return edit_parts(text, partial(UNPRINTABLE.sub, lambda found: ascii(found[0])[1:-1]))
