"""Draws the Markdown and the code of a method, whose author may be a stranger.

Markdown is parsed by markdown-it-py and rebuilt from a few tags. No attribute that the author chose survives, except
the first number of a list. So the text has no colour, link, picture or script, and cannot leave its labelled frame.
"""

from __future__ import annotations

from typing import Final

from markdown_it import MarkdownIt
from markdown_it.tree import SyntaxTreeNode

from zkp_nb.notebook.views.markup import Content, Element, element
from zkp_nb.verification.shown_text import safe_line, safe_text

NO_MATH: Final = "tex2jax_ignore mathjax_ignore"
"""Classes that keep Jupyter from typesetting text between dollar signs. TeX can set colours and links."""

_KEPT: Final = frozenset(
    {"p", "em", "strong", "s", "ul", "li", "blockquote", "table", "thead", "tbody", "tr", "th", "td"}
)
_HEADINGS: Final = {"h1": "h3", "h2": "h4"}
"""The larger headings are those of the page."""

_MAX_DEPTH: Final = 30


def markdown_view(source: str) -> Element:
    """Returns a Markdown cell. HTML in it is shown as text."""
    parser = MarkdownIt("commonmark", {"html": False}).enable(["table", "strikethrough"])
    try:
        content = _node_view(SyntaxTreeNode(parser.parse(source)), 0)
    except RecursionError:
        content = element("pre", safe_text(source))
    return _frame("Author's text, not checked", content)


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
