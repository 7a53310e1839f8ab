"""Typesets a stranger's TeX as MathML, which browsers draw without a script or a web font.

TeX can also set colours, add links, define macros and move text. So only known commands are accepted, and a formula
with any other is shown as its source. That also makes it safe for Jupyter, which typesets the TeX itself.
"""

from __future__ import annotations

import re
from html import unescape
from typing import Final
from xml.etree import ElementTree

from latex2mathml.converter import convert_to_element
from latex2mathml.symbols_parser import convert_symbol

from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.verification.shown_text import safe_line
from zkp_nb.views.markup import Element, element

_MAX_LENGTH: Final = 2_000
_MAX_DEPTH: Final = 40

_COMMANDS: Final = re.compile(
    r"[dtc]?frac|[dt]?binom|over|choose|sqrt|left|middle|right|[bB]igg?[lmr]?|begin|end|hline|substack|not"
    r"|(over|under)(line|brace|set)|stackrel|(wide)?(hat|tilde)|bar|vec|d?dot|(no)?limits|q?quad|[lc]dots"
    r"|text(bf|it|rm|sf|tt)?|mbox|math(bb|bf|cal|frak|it|rm|scr|sf|tt)|boldsymbol|bf|it|rm|operatorname"
    r"|(display|text|script)style|small|large|Large|nonumber|[bp]?mod"
    r"|(arc)?(sin|cos|tan|cot|sec|csc)h?|exp|ln|log|lg|lim(inf|sup)?|min|max|sup|inf|arg|det|dim|deg|gcd|ker|Pr"
)
"""The commands that are accepted beside the names of symbols."""

_FORBIDDEN: Final = re.compile(
    r"\\\\\s*\*?\s*\["  # a line break that moves the next line
    r"|(\\!.*?){4}"  # so many negative spaces could cover the address of a link
    r"|\\neg(thin|med|thick)"
    r"|\\begin(?!\{(align|aligned|array|cases|split|[pbBvV]?matrix)\*?\})"
)
_WRAPPER: Final = re.compile(r"\\(begin|end)\{equation\*?\}|\\label\{[^{}]*\}")
_ALIGNMENT: Final = re.compile(r"(\\begin|\\end)\{(?:align|aligned|eqnarray|gather)\*?\}")

_TAGS: Final = frozenset({
    "mi", "mn", "mo", "mtext", "mspace", "mfrac", "msqrt", "mroot", "mstyle", "msub", "msup", "msubsup", "munder",
    "mover", "munderover", "mtable", "mtr", "mtd",
})  # fmt: skip
_ATTRIBUTES: Final = frozenset({
    "accent", "columnalign", "displaystyle", "fence", "form", "linethickness", "mathvariant", "maxsize", "minsize",
    "movablelimits", "stretchy", "width",
})  # fmt: skip


def formula_view(source: str, *, is_block: bool) -> Element:
    """Returns a `math` element with the accepted TeX as its `alttext`, or else the source as code."""
    source = safe_line(" ".join(source.split()))
    as_code = element("code", f"${source}$")
    if len(source) > _MAX_LENGTH:
        return as_code
    tex = _ALIGNMENT.sub(r"\1{align*}", _WRAPPER.sub("", source)).strip()
    if _FORBIDDEN.search(tex) or not all(map(_is_accepted, re.findall(r"\\[a-zA-Z]+|\\.?|[$%#]", tex))):
        return as_code
    if not _has_balanced_braces(tex):
        return as_code
    display = "block" if is_block else "inline"
    try:
        content = _rebuilt(convert_to_element(tex, display=display), 0)
    except Exception:  # noqa: BLE001 - the library's errors have no common base
        return as_code
    return element("math", content, display=display, alttext=tex)


def _is_accepted(token: str) -> bool:
    name = token[1:]
    if not name.isalpha():
        return name in {*"\\{}|,;:! $%#&_"}
    if _COMMANDS.fullmatch(name):
        return True
    code = convert_symbol(token)
    if code is None:
        return False
    symbol = chr(int(code, 16))
    return without_ticks(symbol) == symbol


def _has_balanced_braces(tex: str) -> bool:
    """MathJax looks beyond the closing dollar sign for a missing brace."""
    depth = 0
    for token in re.findall(r"\\.|[{}]", tex):
        depth += (token == "{") - (token == "}")
        if depth < 0:
            return False
    return depth == 0


def _rebuilt(node: ElementTree.Element, depth: int) -> Element:
    if depth > _MAX_DEPTH:
        raise RecursionError
    # The library leaves character references in its text.
    text = safe_line(re.sub(r"\s", " ", unescape(node.text or "")))
    if node.tag == "mtext":
        text = re.sub(r"\\([$%#&_])", r"\1", text)
    attributes = {name: value for name, value in node.attrib.items() if name in _ATTRIBUTES}
    children = [_rebuilt(child, depth + 1) for child in node]
    if node.tag == "mtext" and text != text.strip():  # Browsers drop these spaces.
        before, after = (
            element("mspace", width="0.3em") if end == " " else None for end in (text[0], text[-1])
        )
        return element("mrow", before, element("mtext", text.strip(), **attributes), after)
    if node.tag == "mi" and len(text) > 1:  # TeX sets a name such as `log` apart from its argument.
        return element("mo", text, lspace="0.1em", rspace="0.17em")
    return element(node.tag if node.tag in _TAGS else "mrow", text, children, **attributes)
