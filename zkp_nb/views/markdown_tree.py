"""Parses a Markdown cell into a tree of HTML, in the steps that JupyterLab takes.

    1. Formulas are set aside, so that Markdown leaves their underscores alone: `$a_1$` becomes a placeholder.
    2. markdown-it-py turns the rest into HTML.
    3. Python's HTML parser builds the tree, and the formulas are put back.

The author's program and the reader's share it, so they agree on what a cell shows.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from html.parser import HTMLParser
from typing import Any, Final, NamedTuple, TypeAlias

from markdown_it import MarkdownIt
from markdown_it.token import Token

VOID_TAGS: Final = frozenset({
    "area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "source", "track", "wbr",
})  # fmt: skip
BLOCK_TAGS: Final = frozenset({
    "address", "article", "aside", "blockquote", "center", "details", "div", "dl", "figcaption", "figure", "footer",
    "h1", "h2", "h3", "h4", "h5", "h6", "header", "hr", "main", "nav", "ol", "p", "pre", "section", "summary", "table",
    "ul",
})  # fmt: skip
COMMENT: Final = "!--"
"""The tag of a node that stands for a comment."""

_LITERAL_TAGS: Final = ("code", "pre", "script", "style", "textarea")
_ENDED_BY: Final = {
    **dict.fromkeys(BLOCK_TAGS, ("p",)),
    **dict.fromkeys(("dd", "dt"), ("dd", "dt")),
    **dict.fromkeys(("td", "th"), ("td", "th")),
    **dict.fromkeys(("tbody", "tfoot"), ("td", "th", "tr", "thead", "tbody")),
    "li": ("li",),
    "tr": ("td", "th", "tr"),
}
"""For a start tag, the open elements whose end tags may be left out before it."""

_MAX_DEPTH: Final = 30
_MAX_GROWTH: Final = 4
"""Two features can make a short text huge: a reference repeats its address, and a table fills up its short rows."""

_MATH_TOKEN: Final = re.compile(
    r"(?P<code>^ {0,3}(?P<fence>```+|~~~+)[^`\n]*\n(?s:.*?)(?:^ {0,3}(?P=fence)|\Z)"
    r"|(?<![\\`])(?P<ticks>`{1,9})(?!`)[^\n]{1,2000}?(?<!`)(?P=ticks)(?!`))"
    r"|\$\$?|\\(?:begin|end)\{[A-Za-z]*\*?\}|\\\\[()[\]]|\\[{}$]|[{}]|(?P<gap>\n[ \t]*(?=\n))",
    re.MULTILINE,
)
_CLOSERS: Final = {"$": "$", "$$": "$$", "\\\\(": "\\\\)", "\\\\[": "\\\\]"}


class Formula(NamedTuple):
    """TeX with its delimiters, as it was typed."""

    source: str

    @property
    def is_block(self) -> bool:
        """Whether it has a line of its own."""
        return self.source.startswith(("$$", "\\\\[", "\\begin"))

    @property
    def tex(self) -> str:
        """The source without its delimiters."""
        opener = max(filter(self.source.startswith, ["", *_CLOSERS]), key=len)
        return self.source[len(opener) : len(self.source) - len(opener)]


@dataclass
class Node:
    """An HTML element.

    Attributes:
        start_text, end_text: its tags as they were typed.
    """

    tag: str
    attributes: dict[str, str] = field(default_factory=dict)
    children: list[Child] = field(default_factory=list)
    start_text: str = field(default="", compare=False)
    end_text: str = field(default="", compare=False)


Child: TypeAlias = Node | Formula | str


class Section(NamedTuple):
    """Whole lines of a cell that no element reaches out of, and what they show."""

    source: str
    children: list[Child]


class ParsedCell(NamedTuple):
    """A Markdown cell.

    Attributes:
        sections: all that it shows. Definitions of links between them belong to none.
        amounts: the texts between two dollar signs that were taken for prose, as in "from $5 to $8".
        unused_definitions: how many definitions no link refers to. Some authors write comments in that form.
        is_limited: tables or references were not read, because they would make the text far longer.
    """

    sections: list[Section]
    amounts: list[str]
    unused_definitions: int
    is_limited: bool

    @property
    def children(self) -> list[Child]:
        """The content of all sections."""
        return [child for section in self.sections for child in section.children]


def parse_markdown(source: str) -> ParsedCell:
    """Parses a cell.

    Raises:
        RecursionError: its elements are nested too deeply.
        ValueError: it has a character reference with thousands of digits.
    """
    formulas = _Formulas()
    text = formulas.set_aside(re.sub(r"\r\n?", "\n", source))
    lines = text.split("\n")
    options = {"strikethrough_single_tilde": True, "store_labels": True}
    parser = MarkdownIt("commonmark", options).enable("strikethrough")
    table_cells = len(lines) * max(line.count("|") for line in lines)
    is_limited = table_cells > _MAX_GROWTH * len(text)
    if not is_limited:
        parser.enable("table")
    state: dict[str, Any] = {}
    tokens = parser.parse(text, state)
    links = [child for token in tokens for child in token.children or () if "label" in child.meta]
    if sum(len(str(link.attrs)) for link in links) > _MAX_GROWTH * len(text) + 20 * len(links):
        is_limited = True
        state = {}
        tokens = parser.disable("reference").parse(text, state)
    definitions = len(state.get("references", ())) + len(state.get("duplicate_refs", ()))

    builder = _TreeBuilder(formulas)
    sections = []
    start = None
    blocks = list(_top_blocks(tokens))
    for block in blocks:
        assert block[0].map
        first_line, end = block[0].map
        start = first_line if start is None else start
        builder.feed(parser.renderer.render(block, parser.options, state))
        if block is blocks[-1]:
            builder.finish()
        if builder.is_at_top:
            own_text = formulas.restored("\n".join(lines[start:end]))
            sections.append(Section(own_text, builder.take_children()))
            start = None
    used = {link.meta["label"] for link in links}
    return ParsedCell(sections, formulas.amounts, max(definitions - len(used), 0), is_limited)


def nodes_in(children: Iterable[Child]) -> Iterator[Node]:
    """Yields all elements of a tree, in the order of the text."""
    for child in children:
        if isinstance(child, Node):
            yield child
            yield from nodes_in(child.children)


def _top_blocks(tokens: Iterable[Token]) -> Iterator[list[Token]]:
    block = []
    depth = 0
    for token in tokens:
        block.append(token)
        depth += token.nesting
        if depth == 0:
            yield block
            block = []


class _Formulas:
    """The formulas that placeholders stand for. A placeholder has a random part, so that no text can imitate it."""

    def __init__(self) -> None:
        self.amounts: list[str] = []
        self._formulas: list[Formula] = []
        self._prefix = f"@@{os.urandom(8).hex()}"

    def set_aside(self, source: str) -> str:
        """Replaces each formula by a placeholder."""
        pieces = []
        position = 0
        for start, end in _formula_spans(source):
            if _is_between_amounts(source, start, end):
                self.amounts.append(source[start:end])
                continue
            pieces += [source[position:start], f"{self._prefix}{len(self._formulas)}@@"]
            self._formulas.append(Formula(source[start:end]))
            position = end
        pieces.append(source[position:])
        return "".join(pieces)

    def split(self, text: str) -> Iterator[Formula | str]:
        """Yields the pieces of a text with the formulas put back."""
        first, *others = text.split(self._prefix)
        yield first
        for piece in others:
            number, _, rest = piece.partition("@@")
            yield self._formulas[int(number)]
            yield rest

    def restored(self, text: str) -> str:
        """Returns a text with the formulas as they were typed."""
        return "".join(piece if isinstance(piece, str) else piece.source for piece in self.split(text))


def _formula_spans(source: str) -> Iterator[tuple[int, int]]:
    """Yields where each formula starts and ends. None lies in code, or reaches over an empty line."""
    start = 0
    closer = ""
    braces = 0
    for token in _MATH_TOKEN.finditer(source):
        text = token[0]
        if not closer:
            closer = text.replace("begin", "end", 1) if text.startswith("\\begin") else _CLOSERS.get(text, "")
            start = token.start()
            braces = 0
        elif token["gap"] or token["fence"]:
            closer = ""
        elif text == closer and not braces:
            yield start, token.end()
            closer = ""
        elif text == "{":
            braces += 1
        elif text == "}" and braces:
            braces -= 1


def _is_between_amounts(source: str, start: int, end: int) -> bool:
    """Whether single dollar signs stand beside digits, and enclose nothing that only TeX would have."""
    text = source[start:end]
    if not text.startswith("$") or text.startswith("$$") or re.search(r"\\[a-zA-Z]|[_^]\{|\^", text):
        return False
    return source[start - 1 : start].isdigit() or source[end : end + 1].isdigit()


class _TreeBuilder(HTMLParser):
    """Builds a tree from HTML that is fed block by block."""

    def __init__(self, formulas: _Formulas) -> None:
        super().__init__()
        self._formulas = formulas
        self._open = [Node("")]

    @property
    def is_at_top(self) -> bool:
        """Whether no element, tag or comment is open."""
        return len(self._open) == 1 and not self.rawdata

    def take_children(self) -> list[Child]:
        children = self._open[0].children
        self._open[0].children = []
        return children

    def finish(self) -> None:
        if self.rawdata.startswith("<!--"):  # A browser hides the rest, but some versions of Python show it.
            self.feed("-->")
        self.close()
        self.rawdata = ""
        del self._open[1:]

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if len(self._open) > _MAX_DEPTH:
            raise RecursionError
        if tag == "a":
            self.handle_endtag(tag)
        while self._open[-1].tag in _ENDED_BY.get(tag, ()):
            self._open.pop()
        # Of two attributes with one name, the first counts.
        attributes = {name: self._formulas.restored(value or "") for name, value in reversed(attrs)}
        node = Node(tag, attributes, start_text=self._formulas.restored(self.get_starttag_text() or ""))
        self._open[-1].children.append(node)
        if tag not in VOID_TAGS:
            self._open.append(node)

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.handle_starttag(tag, attrs)  # In HTML, the slash of `<div/>` closes nothing.

    def handle_endtag(self, tag: str) -> None:
        if self._is_inside(tag):
            while self._open[-1].tag != tag:
                self._open.pop()
            self._open.pop().end_text = f"</{tag}>"
        elif tag in ("br", "p"):
            self._open[-1].children.append(Node(tag))

    def handle_data(self, data: str) -> None:
        children = self._open[-1].children
        if any(map(self._is_inside, _LITERAL_TAGS)):
            children.append(self._formulas.restored(data))
            return
        for piece in filter(None, self._formulas.split(data)):
            # Authors write `\\$` for a dollar sign, since Markdown takes one backslash and MathJax the other.
            children.append(piece.replace("\\$", "$") if isinstance(piece, str) else piece)

    def handle_comment(self, data: str) -> None:
        self._open[-1].children.append(Node(COMMENT))

    handle_pi = handle_decl = unknown_decl = handle_comment  # type: ignore[assignment]

    def _is_inside(self, tag: str) -> bool:
        return any(node.tag == tag for node in self._open)
