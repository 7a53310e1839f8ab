"""Escapes for control characters in text that others chose, such as column names."""

from __future__ import annotations

import re
from typing import Final

UNPRINTABLE: Final = re.compile(
    r"[\x00-\x1f\x7f-\xa0\xad\u0600-\u0605\u061c\u06dd\u070f\u0890\u0891\u08e2\u1680\u180e\u2000-\u200f\u2028-\u202f"
    r"\u205f-\u206f\u3000\ud800-\uf8ff\ufdd0-\ufdef\ufeff\ufff0-\ufffb\ufffe\uffff\U000110bd\U000110cd"
    r"\U00013430-\U0001343f\U0001bca0-\U0001bca3\U0001d173-\U0001d17a\U000e0000-\U000e00ff\U000e01f0-\U0010ffff]"
)
"""Control, format, separator (except the space), surrogate and private-use characters of Unicode 15.1, and the code
points reserved for invisible ones. Unlike `str.isprintable`, it does not depend on the interpreter. Dataset names are
validated with it, so it is part of the record format and must never grow."""


def printable(text: str) -> str:
    r"""The text on one line, with Python escapes for unprintable characters.

    >>> print(printable("a\x1b[31m\n"))
    a\x1b[31m\n
    """
    return UNPRINTABLE.sub(lambda found: ascii(found[0])[1:-1], text)
