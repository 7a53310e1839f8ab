"""Arranges a story as a newspaper does: the headline first, and marks that a reader does not take for doubt."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.headline import MAX_LENGTH, headline_of
from zkp_nb.views.author_text import NO_MATH
from zkp_nb.views.markup import Element, element

_HEADINGS: Final = ("h1", "h2", "h3", "h4", "h5", "h6")
_INLINE: Final = ("em", "i", "strong", "b", "code", "sub", "sup")


def split_headline(method: Method, story: Element) -> tuple[Element, Element]:
    """Returns the headline, and the story without it.

    The story keeps a heading that does not open it, or is long enough to push the verdict out of view.
    """
    block = next((node for node in nodes_of(story) if _classes(node)[:1] == ["zkp-author"]), None)
    children = [child for child in block.children if child != " "] if block else []
    first = children[0] if children else None
    heading = element("h1", headline_of(method))
    if isinstance(first, Element) and first.tag in _HEADINGS and _is_short(first):
        heading = first._replace(tag="h1")
        story = _without(story, first)
    return element("div", heading, class_=f"zkp-author zkp-headline {NO_MATH}"), story


def with_marks(story: Element, reword: Callable[[str], str]) -> Element:
    """Returns a story in which the text of each mark is reworded."""
    is_mark = story.tag == "mark" and _classes(story)[0].startswith("zkp-is-")
    if is_mark or _classes(story) == ["zkp-verdict"]:
        return story._replace(children=(reword(text_of(story)),))
    children = (child if isinstance(child, str) else with_marks(child, reword) for child in story.children)
    return story._replace(children=tuple(children))


def nodes_of(node: Element) -> Iterator[Element]:
    """Yields an element and all within it, in the order of the page."""
    yield node
    for child in node.children:
        if isinstance(child, Element):
            yield from nodes_of(child)


def text_of(node: Element) -> str:
    """Returns the text within an element."""
    return "".join(child if isinstance(child, str) else text_of(child) for child in node.children)


def _classes(node: Element) -> list[str]:
    return node.attributes.get("class", "").split()


def _is_short(heading: Element) -> bool:
    has_blocks = any(node.tag not in _INLINE for node in nodes_of(heading) if node is not heading)
    return not has_blocks and 0 < len(text_of(heading)) <= MAX_LENGTH


def _without(node: Element, unwanted: Element) -> Element:
    kept = (child for child in node.children if child is not unwanted)
    children = (child if isinstance(child, str) else _without(child, unwanted) for child in kept)
    return node._replace(children=tuple(children))
