"""Draws a method, for reports, cards and the verifier page."""

from __future__ import annotations

import re
from collections.abc import Collection
from typing import TYPE_CHECKING, Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.util.text import printable
from zkp_nb.verification.standard.recognition import recognise
from zkp_nb.views.markup import Content, element, folded
from zkp_nb.views.standard import standard_view

if TYPE_CHECKING:
    from zkp_nb.formats.methods.explanation.outline import Section

_DELIMITED: Final = re.compile(r"""((?:'[^']*')+|(?:"[^"]*")+|`[^`]*`|\[\w+(?: \{\w+\})*\])""")


def method_view(method: Method, omitted_headings: Collection[str] = ()) -> Content:
    """Returns what a method reads and computes, with the exact steps in folds."""
    # Most audits have no method.
    from zkp_nb.formats.methods.explanation.outline import header_lines, sections_of

    return [
        [element("p", sentence_view(line)) for line in header_lines(method)],
        standard_view(recognise(method)),
        [section_view(section) for section in sections_of(method) if section.heading not in omitted_headings],
    ]


def sentence_view(text: str) -> Content:
    """Returns text of an explanation with its names and strings set apart, so that they cannot pass for its words."""
    from zkp_nb.formats.methods.explanation.lookalikes import spell_out

    return [
        element("b" if part[0] == "[" else "code", part.strip("`")) if place % 2 else part
        for place, part in enumerate(_DELIMITED.split(printable(spell_out(text))))
    ]


def section_view(section: Section) -> Content:
    """Returns one section of a method's outline."""
    heading = element("h3", printable(section.heading.removesuffix(":")))
    if not (section.steps or section.is_shared):
        return [heading, [element("p", printable(sentence.text)) for sentence in section.sentences]]
    sentences = [
        [
            element("p", sentence_view(text)),
            element("ul", (element("li", sentence_view(item)) for item in items)) if items else None,
        ]
        for text, items in section.sentences
    ]
    return [
        heading,
        sentences,
        folded("Exact steps", (element("p", printable(step)) for step in section.steps))
        if section.steps
        else None,
    ]
