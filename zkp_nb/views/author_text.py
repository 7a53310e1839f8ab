"""Draws the Markdown and the code of a method, whose author may be a stranger.

Markdown is parsed by markdown-it-py and rebuilt from a few tags. No attribute that the author chose survives, except
the first number of a list. So the text has no colour, link, picture or script, and cannot leave its labelled frame.
"""

from __future__ import annotations

import re
from typing import Final

from markdown_it import MarkdownIt
from markdown_it.tree import SyntaxTreeNode

from zkp_nb.verification.shown_text import safe_line, safe_text
from zkp_nb.views.markup import Content, Element, element

NO_MATH: Final = "tex2jax_ignore mathjax_ignore"
"""Classes that keep Jupyter from typesetting text between dollar signs. TeX can set colours and links."""

_KEPT: Final = frozenset(
    {"p", "em", "strong", "s", "ul", "li", "blockquote", "table", "thead", "tbody", "tr", "th", "td"}
)
_HEADINGS: Final = {"h1": "h3", "h2": "h4"}
"""The larger headings are those of the page."""

_MAX_DEPTH: Final = 30
_TEXT_LABEL: Final = "Author's text, not checked"


def markdown_view(source: str, *, as_source: bool = False) -> Element:
    """Returns a Markdown cell. HTML in it is shown as text, and with `as_source` all of it is."""
    if as_source:
        return _frame(_TEXT_LABEL, element("pre", safe_text(source)))
    # Two features can make a short text huge: a reference repeats its address, and a table fills up its short rows.
    parser = MarkdownIt("commonmark", {"html": False}).enable("strikethrough").disable("reference")
    lines = re.split(r"[\r\n]+", source)
    if len(lines) * max(line.count("|") for line in lines) <= len(source):
        parser.enable("table")
    try:
        content = _node_view(SyntaxTreeNode(parser.parse(source)), 0)
    except RecursionError:
        return markdown_view(source, as_source=True)
    return _frame(_TEXT_LABEL, content)


def code_view(source: str) -> Element:
    """Returns the source of a code cell."""
    return _frame("Author's code, not checked", element("pre", safe_text(source)))


def _frame(label: str, content: Content) -> Element:
    # A blockquote still shows where the author's text ends when Jupyter strips the styles.
    caption = element("p", element("small", label), class_="zkp-quiet")
    return element("blockquote", caption, content, class_=f"zkp-author {NO_MATH}")


def _node_view(node: SyntaxTreeNode, depth: int) -> Content:
    if depth > _MAX_DEPTH:
        raise RecursionError
    children = [_node_view(child, depth + 1) for child in node.children]
    match node.type:
        case "root" | "inline":
            return children
        case "text" | "text_special":
            return safe_line(node.content)
        case "softbreak":
            return " "
        case "hardbreak":
            return "\n"
        case "code_inline":
            return element("code", safe_line(node.content))
        case "fence" | "code_block":
            return element("pre", safe_text(node.content))
        case "heading":
            return element(_HEADINGS.get(node.tag, "h5"), children)
        case "ordered_list":
            return element("ol", children, start=str(int(node.attrs.get("start", 1))))
        case "image":
            return element("em", "[A picture is left out. ", children, "]")
        case "link" if node.markup != "autolink":
            return [children, f" ({safe_line(str(node.attrs['href']))})"]
    return element(node.tag, children) if node.tag in _KEPT and not node.hidden else children
