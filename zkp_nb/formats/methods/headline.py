"""The headline of a published notebook."""

from __future__ import annotations

import re
from html import unescape
from textwrap import shorten
from typing import Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.util.text import printable

MAX_LENGTH: Final = 180
_SEARCHED_LENGTH: Final = 2_000
_HEADING: Final = re.compile(r"^ {0,3}#{1,6}[ \t]+(.+)$|^(.+)\n=+[ \t]*$", re.MULTILINE)
_LINK: Final = re.compile(r"!?\[([^\[\]]*)\]\([^()]*\)")
_MARKUP: Final = re.compile(r"</?[A-Za-z][^<>]*>|[*`]|\b_+|_+\b| #+$")


def plain_title(name: str, *, is_question: bool) -> str:
    """The name of a method, so that it passes neither for a verdict nor, if an asker chose it, for the author's."""
    return f"Question: {without_ticks(name)}" if is_question else without_ticks(name)


def headline_of(method: Method) -> str:
    """The first heading of its Markdown as plain text, or else its name. Either is the author's word."""
    name = plain_title(method.name, is_question=bool(method.about))
    for cell in method.notebook.cells if method.notebook else ():
        if cell.kind != "markdown":
            continue
        text = cell.source[:_SEARCHED_LENGTH].partition("```")[0]  # A comment in code is no heading.
        if heading := _HEADING.search(text):
            words = unescape(_MARKUP.sub("", _LINK.sub(r"\1", heading[1] or heading[2])))
            return shorten(printable(without_ticks(words)), MAX_LENGTH, placeholder=" …") or name
    return name
