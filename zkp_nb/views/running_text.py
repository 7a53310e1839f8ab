"""Draws a sentence that a cell displays as Markdown, with its proven figures in their places.

Each figure is replaced by a long number while the Markdown is parsed. So its text, which comes from the data, is never
read as markup, and the text around it is parsed as it is around any number.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import Final

from zkp_nb.verification.output_files.shown import Figure
from zkp_nb.verification.shown_text import Line
from zkp_nb.views.author_text import markdown_view
from zkp_nb.views.markup import Content, Element, element

_STAND_IN: Final = "5820974944{:08}"
_STAND_INS: Final = re.compile(r"5820974944([0-9]{8})")


def running_text(lines: Sequence[Line], draw_figure: Callable[[Figure], Content]) -> Element | None:
    """Returns the lines as Markdown; None unless that shows each figure once, as text, and in its order."""
    figures: list[Figure] = []
    source = []
    for line in lines:
        for part in line:
            if isinstance(part, Figure):
                source.append(_STAND_IN.format(len(figures)))
                figures.append(part)
            else:
                source.append(part)
        source.append("\n")
    shown: list[int] = []

    def fill(node: Element | str) -> Content:
        if isinstance(node, str):
            texts = _STAND_INS.split(node)
            numbers = [int(number) for number in texts[1::2]]
            shown.extend(numbers)
            marks = (draw_figure(figures[number]) if number < len(figures) else None for number in numbers)
            return [texts[0], zip(marks, texts[2::2], strict=True)]
        # In a link's address or a formula, a figure would not be seen as it is.
        if any(map(_STAND_INS.search, node.attributes.values())):
            shown.append(-1)
        return node._replace(children=element(node.tag, map(fill, node.children)).children)

    view = fill(markdown_view("".join(source)))
    assert isinstance(view, Element)
    return view if shown == list(range(len(figures))) else None
