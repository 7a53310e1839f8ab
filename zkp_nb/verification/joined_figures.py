"""Finds a digit or a sign that makes a figure in a sentence read as another number, as in "-0.«85»".

The author chooses how to spell the text, so it is first reduced to what a reader sees: `&minus;` and `－` are both a
minus sign, and a combining mark or a comment keeps nothing apart.
"""

from __future__ import annotations

import html
import re
import unicodedata
from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import Final

_FIGURE: Final = "\ue000"
_MARKUP: Final = re.compile(r"\x1b\[[0-9;]*m|<(?!br\b)[^<>]*>|[*_`~]", re.IGNORECASE)
_FORMULA_MARKUP: Final = re.compile(r"\\[A-Za-z]+|\\.|[${}^]")
_COMMENT: Final = re.compile(r"<!--.*?(?:-->|\Z)", re.DOTALL)

_NARROW_SPACES: Final = "\u2006\u2008\u2009\u200a\u202f\u205f"
"""They stand between the groups of digits in one number."""

_NAMED_SIGNS: Final = {
    "MINUS": "-", "HYPHEN": "-", "DASH": "-", "HORIZONTAL": "-", "FILLER": "", "FULL STOP": ".", "DOT": ".",
    "DECIMAL SEPARATOR": ".", "COMMA": ",", "THOUSANDS SEPARATOR": ",", "APOSTROPHE": "'", "SINGLE QUOTATION": "'",
}  # fmt: skip
"""A part of a character's Unicode name, and the sign that it reads as."""

_JOINED: Final = re.compile(
    rf"[0{_FIGURE}][.,']?{_FIGURE}"  # Digits or another figure before it
    rf"|{_FIGURE}[.,']?0"  # Digits after it
    rf"|(?<![\w{_FIGURE})%])[-.]\$?{_FIGURE}"  # A minus sign or a point, but not the dash of a range
)


def joins_figures(pieces: Iterable[str | None], *, is_markdown: bool = False) -> bool:
    """Whether a text makes a figure read as another number. None stands for a figure."""
    text = "".join(_FIGURE if piece is None else piece.replace(_FIGURE, "") for piece in pieces)
    if is_markdown:
        try:
            text = _FORMULA_MARKUP.sub("", "".join(_rendered(text)))
        except RecursionError, ValueError:
            return True
    return bool(_JOINED.search("".join(map(_seen_as, _MARKUP.sub("", text)))))


def words_before_figure(markdown: str) -> str:
    """Returns a piece of Markdown that a figure follows, without its markup."""
    try:
        text = "".join(_rendered(markdown.replace(_FIGURE, "") + _FIGURE))
    except RecursionError, ValueError:
        return ""
    return _MARKUP.sub("", text.partition(_FIGURE)[0]).replace("|", " ").replace("[", "")


def _rendered(markdown: str) -> Iterator[str]:
    """Yields the text that Markdown shows, without its links' addresses and with its entities decoded."""
    from markdown_it import MarkdownIt  # Most stories have no such sentence.

    for block in MarkdownIt("commonmark").parse(markdown):
        for token in block.children or [block]:
            if token.type.startswith("html"):
                yield html.unescape(_MARKUP.sub("", _COMMENT.sub("", token.content)))
            else:
                yield " " if token.type.endswith("break") else token.content
        yield "\n"


@lru_cache(maxsize=1024)
def _seen_as(character: str) -> str:
    """The plain sign that a character reads as: 0 for any digit, $ for any currency, and nothing if it has no width."""
    category = unicodedata.category(character)
    if character in (_FIGURE, "\n", "\t"):
        return character
    if category[0] in "MC" or character in _NARROW_SPACES:
        return ""
    if category[0] == "N":
        return "0"
    if category == "Sc":
        return "$"
    name = unicodedata.name(character, "")
    if category[0] == "L" and "LETTER" in name and category != "Lm":
        return character
    return next((sign for word, sign in _NAMED_SIGNS.items() if word in name), character)
