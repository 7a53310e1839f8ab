"""A small element tree. Python writes it as HTML, and the scripts in static/ build it as DOM nodes from its JSON.

Strings in a tree are always text, so a name that a stranger chose cannot become markup in either form.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from html import escape
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.util.text import printable


class Element(NamedTuple):
    """An HTML element; as JSON, `[tag, attributes, children]`."""

    tag: str
    attributes: dict[str, str]
    children: tuple[Element | str, ...]


Content: TypeAlias = "Element | str | Iterable[Content] | None"

_NAME_OR_STRING: Final = re.compile(r"""`([^`]*)`|(?<!\w)(?:'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*")""")
"""A fenced name, or a string literal, in which a backtick is an ordinary character."""

_QUOTED: Final = r"""'[^']*'|"[^"]*\""""
_QUERY: Final = re.compile(
    rf"(`[^`]*` is (?:(?:exactly )?the|a possible) result(?: \((?:`[^`]*`|[^`()])*\))? of) "
    rf"(\(*(?:SELECT|WITH) (?:{_QUOTED}|[^'\"])*?)\.(?: |$)"
)
_CLAUSE: Final = re.compile(
    rf"{_QUOTED}|[()]|(?<!DISTINCT) (?=(?:FROM|WHERE|GROUP BY|HAVING|QUALIFY|ORDER BY|LIMIT|UNION|SELECT"
    r"|(?:LEFT|RIGHT|FULL|CROSS|SEMI|ANTI) JOIN) )|(?<![A-Z]{4}) (?=JOIN )"
)


def element(tag: str, *content: Content, class_: str = "", **attributes: str) -> Element:
    """Returns an element. Nested iterables are flattened, and `aria_label` stands for `aria-label`."""
    named = {name.replace("_", "-"): value for name, value in attributes.items()}
    return Element(tag, ({"class": class_} if class_ else {}) | named, tuple(_flat(content)))


def _flat(content: Content) -> Iterator[Element | str]:
    if isinstance(content, Element):
        yield content
    elif isinstance(content, str):
        if content:
            yield "\n".join(map(printable, content.split("\n")))
    elif content is not None:
        for each in content:
            yield from _flat(each)


def to_html(*content: Content) -> str:
    """Returns the HTML of elements and text."""
    parts = []
    for each in _flat(content):
        if isinstance(each, str):
            parts.append(escape(each))
            continue
        attributes = "".join(
            f' {name}="{escape(printable(value))}"' for name, value in each.attributes.items()
        )
        closing = (
            ""
            if each.tag in ("img", "input", "br", "hr", "meta")
            else f"{to_html(each.children)}</{each.tag}>"
        )
        parts.append(f"<{each.tag}{attributes}>{closing}")
    return "".join(parts)


def prose(text: str) -> list[Element | str]:
    """Returns sentences with their fenced names as code, and the query of a plan as a code block."""
    found: list[Element | str] = []
    end = 0
    for query in _QUERY.finditer(text):
        found += _names(text[end : query.end(1)])
        found.append(element("code", _clause_per_line(query[2]), class_="zkp-query"))
        end = query.end()
    return found + _names(text[end:])


def without_fences(text: str) -> str:
    """Returns sentences for a tooltip or a label, which cannot hold elements: fenced names are in quotation marks."""
    return _NAME_OR_STRING.sub(lambda found: found[0] if found[1] is None else f"“{found[1]}”", text)


def _names(text: str) -> list[Element | str]:
    found: list[Content] = []
    end = 0
    for name in _NAME_OR_STRING.finditer(text):
        if name[1] is not None:
            found += [text[end : name.start()], element("code", name[1])]
            end = name.end()
    return [*_flat([*found, text[end:]])]


def _clause_per_line(query: str) -> str:
    """Replaces the space before each clause by a line break, indented by the depth of its subquery."""
    open_: list[bool] = []  # for each open parenthesis, whether it holds a query

    def replace(token: re.Match[str]) -> str:
        if token[0] == "(":
            open_.append(query.startswith(("SELECT ", "(SELECT "), token.end()))
        elif token[0] == ")":
            del open_[-1:]
        elif token[0] == " " and (not open_ or open_[-1]):
            return "\n" + "  " * sum(open_)
        return token[0]

    return _CLAUSE.sub(replace, printable(query))


def table(
    caption: Content, heads: Sequence[Content], rows: Iterable[Sequence[Content]], class_: str = ""
) -> Element:
    """Returns a table whose first column names its rows. A plain string is shown as one line of text."""

    def cell(tag: str, content: Content, **attributes: str) -> Element:
        return element(tag, printable(content) if isinstance(content, str) else content, **attributes)

    head = element("tr", (cell("th", each, scope="col") for each in heads))
    body = (
        element("tr", cell("th", first, scope="row"), (cell("td", each) for each in others))
        for first, *others in rows
    )
    return element(
        "table",
        element("caption", caption) if caption else None,
        element("thead", head) if heads else None,
        element("tbody", body),
        class_=class_,
    )


def bullets(sentences: Iterable[str]) -> Element:
    """Returns sentences as a list."""
    return element("ul", (element("li", prose(sentence)) for sentence in sentences))


def folded(summary: str, *content: Content) -> Element:
    """Returns content that is hidden until the reader opens it."""
    return element("details", element("summary", summary), content)


def minified(css: str) -> str:
    """Returns a style sheet without comments and line breaks, as every card carries a copy."""
    return " ".join(re.sub(r"/\*.*?\*/", "", css, flags=re.DOTALL).split())
