"""Draws the Markdown and the code of a method, whose author may be a stranger.

markdown-it-py turns Markdown into HTML, which is then rebuilt from a few tags. Of the author's attributes, only a web
address and the first number of a list survive. So the text has no colour or script, and cannot imitate a mark.
A picture could, so each stands in a frame that says whose it is.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from html.parser import HTMLParser
from typing import Final, NamedTuple

from markdown_it import MarkdownIt
from mdit_py_plugins.amsmath import amsmath_plugin
from mdit_py_plugins.dollarmath import dollarmath_plugin

from zkp_nb.formats.methods.pictures import PICTURE_SCHEME, Picture
from zkp_nb.verification.shown_text import safe_line, safe_text
from zkp_nb.views.markup import Content, Element, element, folded

NO_MATH: Final = "tex2jax_ignore mathjax_ignore"
"""Classes that keep Jupyter from typesetting text between dollar signs. TeX can set colours and links."""

_KEPT: Final = frozenset({
    "p", "em", "i", "strong", "b", "s", "u", "sub", "sup", "code", "pre", "ul", "ol", "li", "blockquote", "br", "hr",
    "h1", "h2", "h3", "h4", "h5", "h6", "table", "thead", "tbody", "tr", "th", "td",
})  # fmt: skip
_KNOWN: Final = _KEPT | {"a", "img", "div", "span", "center", "font", "small", "big"}
_VOID: Final = ("br", "hr", "img")
_SMALLER: Final = ("sub", "sup", "code")
_MAX_DEPTH: Final = 30
_MAX_PATH: Final = 32

_ATTRIBUTE: Final = r"""\s+[\w-]+(?:\s*=\s*(?:"[^"<>]*"|'[^'<>]*'|[^\s"'<>=]+))?"""
_OTHER_MARKUP: Final = re.compile(
    rf"<(?!/?(?:{'|'.join(sorted(_KNOWN))})(?:{_ATTRIBUTE})*\s*/?>)", re.I | re.A
)
_COMMENT: Final = re.compile(r"<!--[^<>]*-->")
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
    # Two features can make a short text huge: a reference repeats its address, and a table fills up its short rows.
    parser = MarkdownIt("commonmark").enable("strikethrough").disable("reference")
    lines = re.split(r"[\r\n]+", source)
    if len(lines) * max(line.count("|") for line in lines) <= len(source):
        parser.enable("table")
    # Without digits beside the signs, "from $5 to $8" is no formula.
    parser.use(dollarmath_plugin, allow_labels=False, allow_digits=False, double_inline=True)
    parser.use(amsmath_plugin)
    try:
        html = _COMMENT.sub("", parser.render(source))
        return _author_block(_Rebuilder(pictures or PictureViews()).rebuild(_OTHER_MARKUP.sub("&lt;", html)))
    except (RecursionError, ValueError):  # Python refuses a character reference with thousands of digits.
        return markdown_view(source, as_source=True)


def code_view(source: str) -> Element:
    """Returns the source of a code cell."""
    code = folded("Author's code, not checked", element("pre", safe_text(source)))
    return element("div", code, class_=f"zkp-code {NO_MATH}")


def _author_block(content: Content) -> Element:
    # The content has no `div`, so none of its end tags can close this one.
    return element("div", content, class_=f"zkp-author {NO_MATH}")


class _OpenTag(NamedTuple):
    name: str
    attributes: dict[str, str]
    children: list[Content]

    @property
    def is_formula(self) -> bool:
        return self.attributes.get("class", "").startswith("math ")


class _Rebuilder(HTMLParser):
    """Turns HTML into our own elements."""

    def __init__(self, pictures: PictureViews) -> None:
        super().__init__()
        self._pictures = pictures
        self._open = [_OpenTag("", {}, [])]

    def rebuild(self, html: str) -> Content:
        self.feed(html)
        self.close()
        while len(self._open) > 1:
            self._close_innermost()
        return self._open[0].children

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if len(self._open) > _MAX_DEPTH:
            raise RecursionError
        # Nested, they would shrink the address of a link out of sight.
        if tag in _SMALLER and any(map(self._is_inside, _SMALLER)):
            return
        if tag in ("a", "p") or tag == self._open[-1].name == "li":
            self.handle_endtag(tag)
        self._open.append(_OpenTag(tag, {name: value or "" for name, value in attrs}, []))
        if tag in _VOID:
            self._close_innermost()

    def handle_endtag(self, tag: str) -> None:
        if self._is_inside(tag):
            while self._open[-1].name != tag:
                self._close_innermost()
            self._close_innermost()

    def handle_data(self, data: str) -> None:
        parent = self._open[-1]
        if self._is_inside("pre"):
            parent.children.append(safe_text(data))
            return
        text = safe_line(re.sub(r"\s+", " ", _ZERO_WIDTH.sub("", data)))
        is_literal = parent.is_formula or self._is_inside("a") or self._is_inside("code")
        parent.children.append(text if is_literal else [*_with_links(text)])

    def _is_inside(self, name: str) -> bool:
        return any(tag.name == name for tag in self._open)

    def _close_innermost(self) -> None:
        tag = self._open.pop()
        self._open[-1].children.append(_tag_view(tag, self._pictures))


def _tag_view(tag: _OpenTag, pictures: PictureViews) -> Content:
    if tag.is_formula:
        # Imported on first use: it reads a large table of symbols.
        from zkp_nb.views.formulas import formula_view

        source = "".join(child for child in tag.children if isinstance(child, str))
        return formula_view(source, is_block=tag.name == "div")
    match tag.name:
        case "a":
            return _link_view(tag.attributes.get("href", ""), tag.children)
        case "img":
            return pictures.take(tag.attributes.get("src", ""), safe_line(tag.attributes.get("alt", "")))
        case "ol" if re.fullmatch("[0-9]{1,9}", tag.attributes.get("start", "")):
            return element("ol", tag.children, start=tag.attributes["start"])
        case "div" | "center":
            return element("p", tag.children)
    return element(tag.name, tag.children) if tag.name in _KEPT else tag.children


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
