"""Turns an author's Markdown cell into the text that is published, and says how that differs from Jupyter's view.

A section of the cell keeps its source if readers' programs draw that as Jupyter does. Any other, such as one with a
hidden note, is written again as HTML from what it shows. So the published file holds nothing of what was hidden.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from html import escape
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.stories.methods.assembly.cells import COMMENT as COMMENT_TEXT
from zkp_nb.views.author_text import KNOWN_TAGS, changes_in_view
from zkp_nb.views.markdown_tree import (
    COMMENT,
    VOID_TAGS,
    Child,
    Formula,
    Node,
    Section,
    nodes_in,
    parse_markdown,
)

_HIDDEN_FOR_QUARTO: Final = re.compile(
    r"^(?P<colons>:{3,}) *\{ *\.(?:content-)?hidden *\}(?s:.*?)(?:^(?P=colons)[ \t]*$|\Z)", re.MULTILINE
)
_HIDING_STYLES: Final = {
    "display": re.compile("none"),
    "visibility": re.compile("hidden|collapse"),
    "opacity": re.compile(r"0*\.?0+%?"),
    "font-size": re.compile(r"0*\.?0+[a-z%]*"),
}
_UNSHOWN_TAGS: Final = ("script", "style", "textarea", "option", "noscript", "template", "title")
"""Jupyter shows nothing of their content."""

_MEDIA_TAGS: Final = (
    "audio",
    "video",
    "iframe",
    "svg",
    "object",
    "embed",
    "canvas",
    "input",
    "button",
    "select",
)
_KEPT_ATTRIBUTES: Final = ("href", "src", "alt", "start", "colspan", "rowspan")
_MARKDOWN_SIGNS: Final = re.compile(r"[\n$\\`]")

_WORD: Final = re.compile(r"[^\W_]+")
_LIST_NUMBER: Final = re.compile(r"(?m)^[ \t>]*[0-9]+[.)] ")

_TOO_DEEP: Final = "Readers do not get it, because its lists or HTML are nested too deeply."


def visible_markdown(source: str) -> tuple[str, list[str]]:
    """Returns a cell without what Jupyter or Quarto would not show, and a sentence on each change for readers."""
    shown = _HIDDEN_FOR_QUARTO.sub("", source)
    changes = [] if shown == source else ["Readers do not get the part that is hidden for Quarto."]
    try:
        cell = parse_markdown(shown)
    except RecursionError, ValueError:  # What it hides is unknown.
        return "", [_TOO_DEEP]
    if cell.unused_definitions:
        changes.append("Readers do not get the definitions that no link uses.")
    texts = []
    visible: list[Child] = []
    for section in cell.sections:
        children = list(_visible(section.children, changes))
        visible += children
        texts.append(section.source if _shows_only(section, children) else _as_html(children))
    changes += changes_in_view(cell, visible)
    is_unchanged = texts == [section.source for section in cell.sections] and not cell.unused_definitions
    return shown if is_unchanged else _joined(texts), list(dict.fromkeys(changes))


def with_addresses(source: str, new_address: Callable[[str], str]) -> str:
    """Returns a cell in which each picture has another address."""
    sections = parse_markdown(source).sections
    texts = []
    for section in sections:
        pictures = [node for node in nodes_in(section.children) if node.tag == "img"]
        for picture in pictures:
            picture.attributes["src"] = new_address(picture.attributes.get("src", ""))
        texts.append(_as_html(section.children) if pictures else section.source)
    return source if texts == [section.source for section in sections] else _joined(texts)


def _joined(texts: Iterable[str]) -> str:
    return "\n\n".join(filter(None, texts))


def _shows_only(section: Section, children: list[Child]) -> bool:
    """Whether the source of a section gives these children by itself, and holds nothing else."""
    if children != section.children or COMMENT_TEXT.search(section.source):
        return False
    html = "".join(map(_html_of, children))
    # A tooltip, a definition or a surplus cell of a table has words that are not shown.
    typed_words = _WORD.findall(_LIST_NUMBER.sub("", section.source))
    if not set(_WORD.findall(html)).issuperset(typed_words):
        return False
    return _as_html(parse_markdown(section.source).children) == _as_html(children)


def _visible(children: Iterable[Child], changes: list[str]) -> Iterator[Child]:
    """Yields the nodes that Jupyter shows, in tags that readers' programs know."""
    for child in children:
        if not isinstance(child, Node):
            yield child
        elif child.tag == COMMENT:
            changes.append("Readers do not get its comments.")
        elif child.tag in _UNSHOWN_TAGS or _hides(_style_of(child)):
            changes.append("Readers do not get its hidden HTML.")
        elif _is_meant_to_be_hidden(child):
            changes.append(
                "Readers do not get the HTML that is marked as hidden, although JupyterLab may show it."
            )
        elif child.tag in _MEDIA_TAGS:
            changes.append(f"Readers do not get its {fence(f'<{child.tag}>')}.")
        elif child.tag in KNOWN_TAGS:
            yield Node(child.tag, child.attributes, list(_visible(child.children, changes)))
        else:
            changes.append(f"Readers get the text of its {fence(f'<{child.tag}>')} without that tag.")
            yield from _visible(child.children, changes)


def _style_of(node: Node) -> str:
    return node.attributes.get("style", "")


def _is_meant_to_be_hidden(node: Node) -> bool:
    """Whether a browser would hide it. JupyterLab removes these forms, but other viewers keep them."""
    style = re.sub(r"(?s)/\*.*?\*/|!\s*important", "", _style_of(node).lower())
    return "hidden" in node.attributes or _hides(style)


def _hides(style: str) -> bool:
    declarations = {}
    for declaration in style.split(";"):
        name, _, value = declaration.partition(":")
        declarations[name.strip()] = value.strip()
    return any(hides.fullmatch(declarations.get(name, "")) for name, hides in _HIDING_STYLES.items())


def _as_html(children: list[Child]) -> str:
    """Returns one line, in which Markdown finds nothing to change. Empty if the nodes show nothing."""
    html = "".join(map(_html_of, children)).removesuffix("&#10;").strip()
    if not re.sub(r"&#10;|</?p>|\s", "", html):
        return ""
    # The headline of a story is its first heading in Markdown.
    if heading := re.fullmatch(r"<h([1-6])>((?:(?!</?h[1-6]|[*_\[~#]).)+)</h\1>", html):
        return f"{'#' * int(heading[1])} {heading[2]}"
    is_block = re.match(r"<(p|h[1-6]|div|table|ul|ol|blockquote)\b", html)
    return html if is_block else f"<div>{html}</div>"


def _html_of(child: Child) -> str:
    if isinstance(child, Formula):
        return child.source.replace("\n", " ")
    if isinstance(child, str):
        return _escaped(child)
    attributes = "".join(
        f' {name}="{_escaped(value, quote=True)}"'
        for name, value in child.attributes.items()
        if name in _KEPT_ATTRIBUTES
    )
    if child.tag in VOID_TAGS:
        return f"<{child.tag}{attributes}>"
    return f"<{child.tag}{attributes}>{''.join(map(_html_of, child.children))}</{child.tag}>"


def _escaped(text: str, *, quote: bool = False) -> str:
    return _MARKDOWN_SIGNS.sub(lambda sign: f"&#{ord(sign[0])};", escape(text, quote))
