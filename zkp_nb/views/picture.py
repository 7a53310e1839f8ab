"""Draws a graph as a standalone SVG, with its own light and dark colours.

A state is shown by a word, a symbol, an outline and a line style as well as by colour; a development setup by a tag.
The live widget turns the nodes into buttons.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache
from html import escape
from importlib.resources import files
from textwrap import wrap
from typing import Final
from unicodedata import east_asian_width

from zkp_nb.circuits.models.roles import NOUNS
from zkp_nb.circuits.wording import count_of
from zkp_nb.views.graph import Graph, Lineage, Node, unlinked_words
from zkp_nb.views.layout import Point, laid_out
from zkp_nb.views.markup import Element, element, minified, without_fences
from zkp_nb.views.words import SHAPES

WIDTH: Final = 172
HEIGHT: Final = 62
"""Size of a node, in pixels."""

NAME_ROOM: Final = 18.0
"""The width available for a name, in average letters. Anything wider is clipped at the border."""

MAX_NODES: Final = 1000
MAX_EDGES: Final = 1500
"""Above these a layout takes minutes. One asserted entry of a stranger can name hundreds of tables on either side."""

TITLE: Final = "Where the frames came from"

_LEGEND: Final = {
    "committed": "source",
    "proven": "proven step",
    "weak": "weak step",
    "asserted": "asserted step",
    "pending": "not proven yet",
    "failed": "failed",
    "unbroken": "proven back to the sources",
    "partial": "not exact for every column",
    "broken": "after an asserted step (~ upstream)",
}

_STRIP_HEIGHT: Final = 520

_PAGE_WIDTH: Final = 1700
"""The greatest width, in pixels, at which a picture stays readable when it is scaled to fit a report."""

_LABEL_LENGTH: Final = 15
"""The number of characters of an edge label that fit between two layers."""

_CORNERS: Final = {"proven": 8, "weak": 8, "asserted": 8, "committed": 0, "pending": 20, "failed": 0}


def graph_svg(graph: Graph, down: bool = False) -> str:
    """The picture as SVG source.

    Args:
        down: from top to bottom, for a narrow place, instead of from left to right.

    Raises:
        ImportError: QuickJS is not installed.
    """
    nodes, edges = graph.nodes, graph.edges
    if len(nodes) > MAX_NODES or len(edges) > MAX_EDGES:
        words = f"No picture: {len(nodes):,} frames, {len(edges):,} lines between them."
        return svg_document(460, HEIGHT, f'<text class="zkp-name" x="12" y="36">{words}</text>')
    # The layout goes along x; a picture that goes down is the same with x and y exchanged.
    size = (HEIGHT, WIDTH) if down else (WIDTH, HEIGHT)
    layout = laid_out(len(nodes), edges, size)
    width, height = (layout.height, layout.width) if down else (layout.width, layout.height)
    at = _exchanged if down else _plain
    lines = "".join(
        _edge(layout.corners[parent], layout.corners[child], route, (nodes[parent], nodes[child]), size, at)
        for (parent, child), route in zip(edges, layout.routes, strict=True)
    )
    placed = [(node, at(*corner)) for node, corner in zip(nodes, layout.corners, strict=True)]
    labels = "".join(_operation(node, corner, down) for node, corner in placed if node.kind and node.parents)
    boxes = "".join(_node(node, corner, graph.chains.get(node.id)) for node, corner in placed)
    return svg_document(width, height, lines + labels + boxes)


def page_svg(graph: Graph) -> str:
    """The picture in the direction that needs less shrinking to fit the width of a page."""
    across = graph_svg(graph)
    if len(graph.nodes) > MAX_NODES or len(graph.edges) > MAX_EDGES:
        return across
    width = laid_out(len(graph.nodes), graph.edges, (WIDTH, HEIGHT)).width
    if width <= _PAGE_WIDTH or width <= laid_out(len(graph.nodes), graph.edges, (HEIGHT, WIDTH)).height:
        return across
    return graph_svg(graph, down=True)


def is_strip(graph: Graph) -> bool:
    """Whether `page_svg` is low enough to stay readable in a quarter of a page."""
    if len(graph.nodes) > MAX_NODES or len(graph.edges) > MAX_EDGES:
        return True
    layout = laid_out(len(graph.nodes), graph.edges, (WIDTH, HEIGHT))
    return layout.width <= _PAGE_WIDTH and layout.height <= _STRIP_HEIGHT


def chain_words(node: Node, chain: Lineage) -> str:
    """Says how a node is linked to its sources."""
    if chain == "partial":
        return unlinked_words(node.unlinked, len(node.columns))
    if chain == "broken":
        return "An earlier step is only asserted, so its link to the sources is not proven."
    return "Every step from its sources is proven."


def legend(graph: Graph) -> Element:
    """Returns what the outlines, fills and tags of this graph mean."""
    present = {node.state for node in graph.nodes} | {*graph.chains.values()}
    keys = [
        element("span", element("span", SHAPES.get(style), class_=f"zkp-key zkp-key-{style}"), f" {words} ")
        for style, words in _LEGEND.items()
        if style in present
    ]
    for word in sorted({_setup_word(node) for node in graph.nodes if node.forgeable}):
        meaning = " development setup " if word == "draft" else " untrusted setup"
        keys.append(element("span", element("span", word, class_=f"zkp-key zkp-key-{word}"), meaning))
    return element("p", keys, class_="zkp-legend")


def svg_document(width: int, height: int, content: str) -> str:
    """A picture with the style sheet of graphs."""
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" class="zkp-graph" role="group" aria-label="{TITLE}" '
        f'width="{width}" height="{height}" viewBox="0 0 {width} {height}">'
        f"<style>{_style()}</style>{content}</svg>"
    )


def _plain(x: float, y: float) -> str:
    return f"{x} {y}"


def _exchanged(x: float, y: float) -> str:
    return f"{y} {x}"


@cache
def _style() -> str:
    return minified((files(__package__) / "static" / "graph.css").read_text("utf-8"))


def _edge(
    parent: Point,
    child: Point,
    route: Sequence[Point],
    ends: tuple[Node, Node],
    size: Point,
    at: Callable[[float, float], str],
) -> str:
    source, node = ends
    sentence = escape(f"{node.standing}: {without_fences(node.short_text)}")
    return (
        f'<g class="zkp-edge zkp-{node.state}" data-from="{escape(source.id)}" data-to="{escape(node.id)}">'
        f"<title>{sentence}</title>{arrow(parent, child, route, size, at)}</g>"
    )


def arrow(
    parent: Point,
    child: Point,
    route: Sequence[Point],
    size: Point,
    at: Callable[[float, float], str] = _plain,
) -> str:
    """An edge from a parent to its child, which runs straight past the nodes of the layers between them."""
    sign = 1 if child[0] > parent[0] else -1
    (x, y), (end, height) = _side(parent, sign, size), _side(child, -sign, size)
    path = f"M{at(x, y)}"
    for centre, lane in route:
        near = centre - sign * size[0] // 2
        path += f"{_bend((x, y), (near, lane), at)} L{at(near + sign * size[0], lane)}"
        x, y = near + sign * size[0], lane
    back = end - sign * 9
    return (
        f'<path d="{path}{_bend((x, y), (end - sign * 8, height), at)}"/>'
        f'<path class="zkp-tip" d="M{at(end, height)} L{at(back, height - 4.5)} L{at(back, height + 4.5)} z"/>'
    )


def _side(corner: Point, sign: int, size: Point) -> Point:
    return corner[0] + (size[0] if sign > 0 else 0), corner[1] + size[1] // 2


def _bend(start: Point, end: Point, at: Callable[[float, float], str]) -> str:
    half = (end[0] - start[0]) // 2
    return f" C{at(start[0] + half, start[1])} {at(end[0] - half, end[1])} {at(*end)}"


def _operation(node: Node, corner: str, down: bool) -> str:
    """The label of the edges into a node, where they meet: up to two lines."""
    lines = wrap(node.kind, _LABEL_LENGTH, max_lines=2, placeholder=" …")
    x, y, anchor = (WIDTH // 2 + 8, -12, "start") if down else (-8, HEIGHT // 2 - 8, "end")
    texts = "".join(
        f'<text x="{x}" y="{y - 12 * above}" text-anchor="{anchor}">{escape(line)}</text>'
        for above, line in enumerate(reversed(lines))
    )
    return f'<g class="zkp-label" data-to="{escape(node.id)}" transform="translate({corner})">{texts}</g>'


def _node(node: Node, corner: str, chain: Lineage | None) -> str:
    rows = (
        f"{NOUNS[node.model]}, "
        if node.model
        else ""
        if node.rows is None
        else f"{'at most ' * node.is_padded}{node.rows:,} rows, "
    )
    words = [f"{node.name}, {rows}{node.standing_words}.", without_fences(node.short_text)]
    words += [without_fences(chain_words(node, chain))] if chain else []
    words += [f"{len(node.facts)} more said about it."] if node.facts else []
    label = escape(" ".join(words))
    foot = (
        [NOUNS[node.model]]
        if node.model
        else []
        if node.rows is None
        else [f"{'≤ ' * node.is_padded}{_short(node.rows)} rows"]
    )
    if chain == "broken":
        foot.append("~ upstream")
    elif chain == "partial":
        foot.append(f"{len(node.columns) - len(node.unlinked)}/{len(node.columns)} columns")
    if node.absorbed:
        foot.append(f"+{len(node.absorbed)} folded")
    if node.facts:
        foot.append(count_of(len(node.facts), "fact"))
    # A nested svg element cuts off what is wider than it.
    clip = f'<svg x="12" width="{WIDTH - 20}" height="{HEIGHT}">'
    return (
        f'<g class="zkp-node zkp-{node.state}{f" zkp-{chain}" if chain else ""}" role="img" '
        f'data-id="{escape(node.id)}" aria-label="{label}" '
        f'transform="translate({corner})"><title>{label}</title>{_outline(node)}'
        f'{clip}<text class="zkp-name" y="18">{escape(_fitting(node.name))}</text>'
        f'<text class="zkp-state" y="36">{SHAPES[node.state]} {node.state_words}</text>'
        f'<text class="zkp-foot" y="52">{" · ".join(foot[:2])}</text></svg>'
        f"{_setup_tag(node) if node.forgeable else ''}</g>"
    )


def _fitting(name: str) -> str:
    """The name, truncated to fit. ", version 3" is first shortened to " v3", so that more of it remains."""
    cut = truncate(name)
    return cut if cut == name else truncate(name.replace(", version ", " v"))


def truncate(name: str, room: float = NAME_ROOM) -> str:
    """The name, cut to the width of that many average letters."""
    for position, letter in enumerate(name):
        if letter in "MWmw@%":
            room -= 1.7
        else:
            room -= 1.9 if east_asian_width(letter) in "WF" else 1.2 if letter.isupper() else 1
        if room < 0:
            return f"{name[: position - 1]}…"
    return name


def _outline(node: Node) -> str:
    if node.state == "failed":  # cut corners
        right, low = WIDTH - 9, HEIGHT - 9
        return f'<path class="zkp-box" d="M9 0 H{right} l9 9 V{low} l-9 9 H9 l-9 -9 V9 z"/>'
    box = f'<rect class="zkp-box" width="{WIDTH}" height="{HEIGHT}" rx="{_CORNERS[node.state]}"/>'
    if node.state == "committed":
        return box + f'<path class="zkp-bar" d="M3 3 V{HEIGHT - 3}"/>'
    return box


def _setup_word(node: Node) -> str:
    return "draft" if node.is_draft else "untrusted"


def _setup_tag(node: Node) -> str:
    word = _setup_word(node)
    width = 34 if node.is_draft else 54
    left = WIDTH - 6 - width
    return (
        f'<g class="zkp-tag zkp-tag-{word}"><rect x="{left}" y="25" width="{width}" height="15" rx="3"/>'
        f'<text x="{left + width // 2}" y="36" text-anchor="middle">{word}</text></g>'
    )


def _short(rows: int) -> str:
    for size, unit, least in ((10**6, "M", 10**6), (10**3, "k", 10**4)):
        if rows >= least:
            return f"{rows / size:.3g}{unit}"
    return f"{rows:,}"
