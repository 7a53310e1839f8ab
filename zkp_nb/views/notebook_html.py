"""Writes our elements as HTML that survives in an untrusted notebook.

Jupyter strips style sheets and MathML from such a notebook, but keeps simple inline styles. These suit light and dark.
"""

from __future__ import annotations

import re
from typing import Final

from zkp_nb.views.markup import Element, element, to_html

_BADGE: Final = "font-size: 12px; font-weight: 600; padding: 1px 8px; border-radius: 10px"
_STYLES: Final = {
    ".zkp-banner": "margin: 8px 0px; padding: 10px 14px 4px 14px; border-radius: 6px",
    ".zkp-banner-confirmed": "border-left: 5px solid #2da44e; background-color: rgba(45,164,78,0.13)",
    ".zkp-banner-waived": "border-left: 5px solid #db6d28; background-color: rgba(219,109,40,0.13)",
    ".zkp-banner-vouched": "border: 4px double #4184e4; background-color: rgba(65,132,228,0.1)",
    ".zkp-banner-draft": "border: 4px double #0e7490; background-color: rgba(14,116,144,0.1)",
    ".zkp-trust": "margin: 0px 0px 6px 0px",
    ".zkp-warning": "border-left: 3px solid #bf8700; padding-left: 8px",
    ".zkp-shown": "margin: 8px 0px; padding-left: 12px; overflow: hidden",
    ".zkp-shown-confirmed": "border-left: 2px solid #2da44e",
    ".zkp-shown-vouched": "border-left: 2px solid #4184e4",
    ".zkp-shown-draft": "border-left: 2px solid #0e7490",
    ".zkp-shown-prepared": "border-left: 3px dotted #a371f7",
    ".zkp-shown-longer": "border-left: 2px solid #aaaaaa",
    ".zkp-shown-typed": "border-left: 3px dotted #bf8700",
    ".zkp-shown-withheld": "border-left: 2px solid #aaaaaa",
    ".zkp-shown-unconfirmed": "border-left: 2px dashed #bf8700",
    ".zkp-line": "display: block",
    ".zkp-is-confirmed": f"{_BADGE}; color: #fff; background-color: #1a7f37",
    ".zkp-is-vouched": f"{_BADGE}; color: #fff; background-color: #0969da",
    ".zkp-is-draft": f"{_BADGE}; color: #fff; background-color: #0e7490",
    ".zkp-is-prepared": f"{_BADGE}; color: #fff; background-color: #8250df",
    ".zkp-is-longer": f"{_BADGE}; color: #fff; background-color: #6e7781",
    ".zkp-is-typed": f"{_BADGE}; color: #fff; background-color: #9a6700",
    ".zkp-is-withheld": f"{_BADGE}; color: #fff; background-color: #6e7781",
    ".zkp-is-unconfirmed": f"{_BADGE}; color: #fff; background-color: #9a6700",
    ".zkp-quiet": "margin: 0px 0px 4px 0px; font-size: 13px",
    ".zkp-author": "overflow-x: auto; overflow-y: hidden",
    ".zkp-printed": "opacity: 0.75",
    ".zkp-picture-frame": "display: block; padding: 6px; border: 1px dashed #888888",
    ".zkp-own-picture": "display: block; max-width: 100%; height: auto",
    ".zkp-flow-step": "margin: 4px 0px; padding: 2px 8px; border: 1px solid #8c959f; border-radius: 8px",
    ".zkp-flow-committed": "border: 1px solid #2f81f7; border-left: 5px solid #2f81f7; border-radius: 0px",
    ".zkp-flow-asserted": "border: 1px dashed #bf8700",
    ".zkp-scroll": "overflow-x: auto",
    "pre": "margin: 4px 0px; font-family: monospace; white-space: pre-wrap",
    "table": "margin: 4px 0px; table-layout: auto",
    "summary": "font-size: 12px; cursor: pointer",
    "blockquote": "border-width: 0px; font-style: italic",  # A rule at the side is ours.
}


def output_html(content: Element) -> str:
    """The HTML of a cell's output."""
    return to_html(_for_jupyter(content))


def markdown_html(content: Element) -> str:
    """One line of HTML, in which no viewer finds Markdown, a shortcode or an address to link."""

    def encode_signs(text: re.Match[str]) -> str:
        return re.sub(r"[\n$\\`*_~\[\]{}@:|]", lambda sign: f"&#{ord(sign[0])};", text[0])

    return re.sub(r'>[^<]+|href="[^"]*', encode_signs, output_html(content))


def _for_jupyter(node: Element, is_green: bool = False) -> Element:
    if node.tag == "math":
        sign = "$$" if node.attributes["display"] == "block" else "$"
        return element(
            "span", sign, node.attributes["alttext"], sign, class_="tex2jax_process mathjax_process"
        )
    selectors = [node.tag, *(f".{name}" for name in node.attributes.get("class", "").split())]
    is_green |= ".zkp-shown-confirmed" in selectors
    style = "; ".join(_STYLES[selector] for selector in selectors if selector in _STYLES)
    if ".zkp-figure" in selectors:
        style = f"color: #111; font-weight: 700; background-color: {'#b4ecc2' if is_green else '#c4e0f9'}"
    elif node.tag == "summary" and isinstance(node.children[0], Element) and node.children[0].tag == "b":
        style = "margin: 0px 0px 6px 0px; cursor: pointer"  # the line of a banner
    elif "bgcolor" in node.attributes:
        style = f"color: #111; background-color: {node.attributes['bgcolor']}"
    elif node.tag == "img" and ".zkp-own-picture" not in selectors:
        style = f"max-width: 100%; height: {node.attributes['height']}px; margin: 0px"
    children = (child if isinstance(child, str) else _for_jupyter(child, is_green) for child in node.children)
    return Element(node.tag, node.attributes | ({"style": style} if style else {}), tuple(children))
