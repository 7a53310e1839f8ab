"""Draws the Markdown and the code of a method, whose author may be a stranger.

The cell's tree is rebuilt from a few tags. Of the author's attributes, only a web address, the first number of a list
and the spans of a table's cells survive. So the text has no colour or script, and cannot imitate a mark.
A picture could, so each stands in a frame that says whose it is.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final

from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.formats.methods.pictures import PICTURE_SCHEME, Picture
from zkp_nb.verification.shown_text import safe_line, safe_text
from zkp_nb.views.markdown_tree import (
    BLOCK_TAGS,
    COMMENT,
    Child,
    Formula,
    Node,
    ParsedCell,
    nodes_in,
    parse_markdown,
)
from zkp_nb.views.markup import Content, Element, element, folded

NO_MATH: Final = "tex2jax_ignore mathjax_ignore"
"""Classes that keep Jupyter from typesetting text between dollar signs. TeX can set colours and links."""

_KEPT: Final = frozenset({
    "p", "em", "i", "strong", "b", "s", "u", "sub", "sup", "code", "pre", "ul", "ol", "li", "blockquote", "br", "hr",
    "h1", "h2", "h3", "h4", "h5", "h6", "table", "caption", "thead", "tbody", "tfoot", "tr", "th", "td", "dl", "dt",
    "dd",
})  # fmt: skip
_RENAMED: Final = {
    **dict.fromkeys(BLOCK_TAGS - _KEPT, "p"),
    **dict.fromkeys(("del", "strike"), "s"),
    **dict.fromkeys(("kbd", "samp", "tt"), "code"),
    **dict.fromkeys(("cite", "var"), "i"),
    "ins": "u",
}
_PLAIN: Final = ("span", "font", "small", "big", "abbr", "col", "colgroup")
KNOWN_TAGS: Final = _KEPT.union(_RENAMED, _PLAIN, ["a", "img"])
"""Any other tag is shown as text."""

_NUMBERS: Final = {"ol": ("start",), "td": ("colspan", "rowspan"), "th": ("colspan", "rowspan")}
_NUMBER: Final = {"start": "[0-9]{1,9}", "colspan": "[0-9]{1,3}", "rowspan": "[0-9]{1,3}"}
_LOOKS: Final = frozenset({"style", "class", "color", "bgcolor", "size", "face", "align", "width", "height"})
_SMALLER: Final = ("sub", "sup", "code")
_MAX_PATH: Final = 32

_ADDRESS: Final = re.compile(r"https?://([a-z0-9.-]{1,253}(?::[0-9]{1,5})?)([/?#][!-~]*)?", re.I | re.A)
"""It has no user name, and no letter of another alphabet, with which one host could pass for another."""

_BARE_ADDRESS: Final = re.compile(r"(https?://[^\s<>\"()]{1,2000}(?<![.,;:!?']))")
_ZERO_WIDTH: Final = re.compile("[\xad\u200b-\u200d\u2060\ufeff]")


class PictureViews:
    """Draws the pictures of one notebook. Each is drawn once, since a short text could repeat a large one."""

    def __init__(self, pictures: Sequence[Picture] = ()) -> None:
        self._waiting = {f"{PICTURE_SCHEME}{number}": picture for number, picture in enumerate(pictures)}

    def take(self, address: str, description: str) -> Element:
        """Returns the picture with an address such as `picture:0`, or a note that there is none."""
        picture = self._waiting.pop(address, None)
        if picture is None:
            return element("small", f"[Picture left out{': ' if description else ''}{description}]")
        bitmap = picture.bitmap
        image = element(
            "img",
            src=f"data:{bitmap.media_type};base64,{picture.data}",
            alt=description or "A picture by the author",
            width=str(bitmap.width),
            height=str(bitmap.height),
            class_="zkp-own-picture",
        )
        return element(
            "span", element("small", "Author's picture, not checked"), image, class_="zkp-picture-frame"
        )


def markdown_view(source: str, *, as_source: bool = False, pictures: PictureViews | None = None) -> Element:
    """Returns a Markdown cell. Unknown HTML in it is shown as text, and with `as_source` all of it is."""
    if as_source:
        return _author_block(element("pre", safe_text(source)))
    try:
        cell = parse_markdown(source)
    except RecursionError, ValueError:
        return markdown_view(source, as_source=True)
    return _author_block(_view_of(cell.children, (), pictures or PictureViews()))


def changes_in_view(cell: ParsedCell, children: Sequence[Child]) -> Iterator[str]:
    """Yields a sentence for each way in which our view of these parts of a cell differs from Jupyter's."""
    if cell.is_limited:
        yield "Its tables or reference links are shown as typed, since they would be too large. Split the cell."
    if cell.amounts:
        yield "Jupyter takes the text between two of its dollar signs for a formula, but readers get it as typed."
    for node in nodes_in([Node("", children=list(children))]):
        yield from _changes_in_element(node)
        for child in node.children:
            if isinstance(child, Formula) and _formula_view(child).tag == "code":
                yield "Readers get the source of a formula that uses more than ordinary mathematics."
            elif isinstance(child, str) and without_ticks(child) != child:
                yield "Readers get `(tick)` for its check marks, since such a mark stands for a proof."


def _changes_in_element(node: Node) -> Iterator[str]:
    attributes = node.attributes
    is_column_alignment = node.tag in ("td", "th") and re.fullmatch(
        r"text-align:\w+", attributes.get("style", "")
    )
    if attributes.get("class") == "language-mermaid":
        yield "Readers get the source of its diagram."
    elif node.tag in ("center", "small", "big") or (
        node.tag != "code" and _LOOKS & attributes.keys() and not is_column_alignment
    ):
        yield "Readers do not get its colours, sizes and other styles."
    if "title" in attributes:
        yield "Readers do not get its tooltips."
    if node.tag == "details":
        yield "Readers get its folded text unfolded."
    if node.tag in ("ol", "li") and attributes.keys() & {"type", "reversed", "value"}:
        yield "Readers get its list with plain numbers."
    if node.tag == "a" and "href" in attributes and not _ADDRESS.fullmatch(attributes["href"]):
        yield "Readers get a link that leads to no web page as text."


def code_view(source: str) -> Element:
    """Returns the source of a code cell."""
    code = folded("Author's code, not checked", element("pre", safe_text(source)))
    return element("div", code, class_=f"zkp-code {NO_MATH}")


def _author_block(content: Content) -> Element:
    # The content has no `div`, so none of its end tags can close this one.
    return element("div", content, class_=f"zkp-author {NO_MATH}")


def _view_of(children: Sequence[Child], parents: tuple[str, ...], pictures: PictureViews) -> list[Content]:
    views = []
    for child in children:
        if isinstance(child, Node):
            views.append(_element_view(child, parents, pictures))
        elif isinstance(child, Formula):
            views.append(_formula_view(child))
        else:
            views.append(_text_view(child, parents))
    return views


def _element_view(node: Node, parents: tuple[str, ...], pictures: PictureViews) -> Content:
    tag = _RENAMED.get(node.tag, node.tag)
    content = _view_of(node.children, (*parents, tag), pictures)
    if tag == COMMENT:
        return None
    if tag not in KNOWN_TAGS:
        return [_plain_text(node.start_text), content, _plain_text(node.end_text)]
    if tag == "a":
        return _link_view(node.attributes.get("href", ""), content)
    if tag == "img":
        return pictures.take(node.attributes.get("src", ""), safe_line(node.attributes.get("alt", "")))
    # Nested, they would shrink the address of a link out of sight.
    is_shrinking = tag in _SMALLER and not set(parents).isdisjoint(_SMALLER)
    if tag in _PLAIN or is_shrinking:
        return content
    numbers = {}
    for name in _NUMBERS.get(tag, ()):
        if number := re.fullmatch(rf"\s*({_NUMBER[name]})\s*", node.attributes.get(name, "")):
            numbers[name] = number[1]
    return element(tag, content, **numbers)


def _formula_view(formula: Formula) -> Element:
    from zkp_nb.views.formulas import formula_view  # It reads a large table of symbols.

    return formula_view(formula.tex, is_block=formula.is_block)


def _text_view(text: str, parents: tuple[str, ...]) -> Content:
    if "pre" in parents:
        return safe_text(text)
    if "a" in parents or "code" in parents:
        return _plain_text(text)
    return list(_with_links(_plain_text(text)))


def _plain_text(text: str) -> str:
    return safe_line(re.sub(r"\s+", " ", _ZERO_WIDTH.sub("", text)))


def _with_links(text: str) -> Iterator[Content]:
    for number, piece in enumerate(_BARE_ADDRESS.split(text)):
        yield _link_view(piece, [piece]) if number % 2 else piece


def _link_view(address: str, label: list[Content]) -> Content:
    """A link that shows where it leads. Any other address than a web page's is only text."""
    is_bare = label == [address]
    web = _ADDRESS.fullmatch(address)
    if web is None:
        is_anchor = address[:1] in ("", "#")
        return label if is_bare or is_anchor else [label, element("small", f" ({safe_line(address)})")]
    link = element("a", label, href=address, target="_blank", rel="noopener noreferrer nofollow")
    path = (web[2] or "").rstrip("/")
    if len(path) > _MAX_PATH:
        path = f"{path[:_MAX_PATH]}…"
    return link if is_bare else [link, element("small", f" ({web[1].lower()}{path})")]
