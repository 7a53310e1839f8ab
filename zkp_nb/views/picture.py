"""Draws a graph as a standalone SVG, with its own light and dark colours.

Each step is a row: the frame, what was called, its cell, and what it did. Text is never scaled, but cut to the width
of its column. A state is shown by a symbol as well as by colour. The live graph turns the rows into
buttons.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache, lru_cache
from html import escape
from importlib.resources import files
from itertools import accumulate
from math import ceil, floor
from typing import Final, NamedTuple
from unicodedata import east_asian_width

from zkp_nb.views.graph_nodes import Graph, Node
from zkp_nb.views.graph_words import (
    GraphWords,
    caption_words,
    chain_words,
    rows_words,
    short_name,
    state_word,
    version_words,
)
from zkp_nb.views.lanes import Row, rows_of
from zkp_nb.views.markup import Element, element, minified, without_fences
from zkp_nb.views.words import SHAPES

NARROW: Final = 380
WIDE: Final = 640
PAGE: Final = 860
"""Widths in pixels: of a side panel, of a cell's output beside the details, and of a report."""

MAX_NODES: Final = 3000
MAX_EDGES: Final = 6000
"""One asserted entry of a stranger can name hundreds of tables on either side."""

TITLE: Final = "Where the frames came from"

_ROW: Final = 20
_GAP: Final = 3
"""Between the rows of different frames."""
_SECOND_LINE: Final = 14
_HEADS: Final = 18
_BASELINE: Final = 14
_LANE: Final = 15
_NARROW_LANE: Final = 11
_RADIUS: Final = 6.5
_PADDING: Final = 8
_ARROW: Final = 15
_STRIP_HEIGHT: Final = 380
_CODE_WIDTH: Final = 0.605
_BOLD: Final = 1.14
_WEIGHTS: Final = 1.5, 1.0, 1.0

_LEGEND: Final = {
    "unbroken": "exact from the sources",
    "behind": "after a weak step",
    "weak": "weak",
    "asserted": "asserted",
    "pending": "pending or deferred",
    "failed": "failed",
}

_LETTER_WIDTHS: Final = {
    **dict.fromkeys("ijlI.,:;'|! ", 0.32),
    **dict.fromkeys("frt()[]-/", 0.42),
    **dict.fromkeys("_cksvxyz", 0.57),
    **dict.fromkeys("mwMW@%+=<>\N{MINUS SIGN}…", 0.98),
}
"""In ems, for the widest of the common system fonts."""


class _Texts(NamedTuple):
    """The words of a row. `caption` is the line above a source, and `versions` the tag before the step."""

    name: str
    versions: str
    step: str
    is_code: bool
    cells: str
    effects: Sequence[str]
    rows: str
    caption: tuple[str, str] | None
    description: str


class _Columns(NamedTuple):
    """Where the columns begin, and the size of their text. Each ends where the next begins."""

    name: int
    step: int
    cells: int
    effect: int
    rows: int
    end: int
    size: int


class Picture:
    """The rows of a graph, which can be drawn at any width."""

    def __init__(self, words: GraphWords) -> None:
        self._words, self._graph = words, words.graph
        self._is_too_large = len(self._graph.nodes) > MAX_NODES or len(self._graph.edges) > MAX_EDGES
        self._rows = [] if self._is_too_large else rows_of(self._graph, words.splits)
        self._texts = [*map(self._texts_of, self._rows)]
        self.height = self._layout([False] * len(self._rows))[1]

    def _layout(self, wraps: Sequence[bool]) -> tuple[list[int], int]:
        """Returns the top of each row and the height, given which rows have their effect on a second line."""
        tops, height = [], _HEADS
        for row, texts, is_wrapped in zip(self._rows, self._texts, wraps, strict=True):
            height += (0 if row.joins else _GAP) + (_ROW if texts.caption else 0)
            tops.append(height)
            height += _ROW + _SECOND_LINE * is_wrapped
        return tops, height + _GAP

    def svg(self, width: int) -> str:
        """Returns the picture as SVG source."""
        if self._is_too_large:
            words = f"No picture: {len(self._graph.nodes):,} frames, {len(self._graph.edges):,} lines between them."
            return svg_document(width, 2 * _ROW, f'<text x="4" y="24">{words}</text>')
        if not self._rows:
            return svg_document(width, 0, "")
        lanes = max(max([row.lane, *row.trunks.values()]) for row in self._rows)
        spacing = min(_LANE if width > NARROW else _NARROW_LANE, width / 5 / max(lanes, 1))

        def x_of(lane: int) -> int:
            return round(11 + lane * spacing)

        columns = self._columns(x_of(lanes) + 14, width)
        wraps = [
            width <= NARROW and self._is_cut_short(row.node, texts, columns)
            for row, texts in zip(self._rows, self._texts, strict=True)
        ]
        tops, height = self._layout(wraps)
        centres = {
            row.node.id: (x_of(row.lane), top + _ROW // 2) for row, top in zip(self._rows, tops, strict=True)
        }
        edges = (
            _edge(row.node.id, child, centres, x_of(row.trunks.get(child, row.lane)))
            for row in self._rows
            for child in self._graph._children[row.node.id]
        )
        rows = (
            self._row(row, texts, centres[row.node.id], columns, is_wrapped=is_wrapped)
            for row, texts, is_wrapped in zip(self._rows, self._texts, wraps, strict=True)
        )
        content = "".join([_heads(columns), self._groups(width, tops, wraps), *edges, *rows])
        return svg_document(width, height, content, "zkp-narrow" if width <= NARROW else "")

    def _texts_of(self, row: Row) -> _Texts:
        node, words = row.node, self._words
        step, is_code = words.title(node)
        cells, effects, remark = words.cells(node), words.effects(node), words.remark(node)
        caption, versions = caption_words(node), version_words(node)
        version = f"version {versions}" if versions and not node._is_closed else versions
        chain = self._graph.chains.get(node.id)
        facts = [
            ", ".join(filter(None, [short_name(node), version, rows_words(node), state_word(node), remark])),
            ", ".join(filter(None, [*(caption or ()), step, cells and f"cell {cells}", effects[0]])),
            self._origin_words(node),
        ]
        description = " ".join(f"{fact}." for fact in facts if fact)
        if chain and node.state == "proven":
            description += f" {without_fences(chain_words(node, chain))}"
        return _Texts(
            "" if row.joins == "versions" else short_name(node),
            versions,
            "" if row.joins == "split" else step,
            is_code,
            "" if row.joins == "split" else cells,
            [*(f"{remark}: {effect}" for effect in effects if effect), remark] if remark else effects,
            "" if node.rows is None or node.model else f"{'≤ ' * node.is_padded}{_short(node.rows)}",
            caption,
            description,
        )

    def _origin_words(self, node: Node) -> str:
        """The edges into a node, for a screen reader."""
        names = self._words.parent_names(node)[:5]
        return f"From {', '.join(names)}" if names else ""

    def _columns(self, start: int, width: int) -> _Columns:
        size = 11 if width <= NARROW else 12
        cells = max(text_width(texts.cells, 11) for texts in self._texts)
        cells = cells and max(cells, text_width("Cell", 11)) + _PADDING
        rows = 0 if width <= NARROW else max(text_width(texts.rows, 11) for texts in self._texts) + _PADDING
        end = width - 6
        wanted = [
            max(text_width(texts.name, _name_size(size)) for texts in self._texts),
            max(
                _tag_width(texts.versions) + text_width(texts.step, size, is_code=texts.is_code)
                for texts in self._texts
            ),
            max(
                text_width(texts.effects[0], 11) + _state_width(row.node, size)
                for row, texts in zip(self._rows, self._texts, strict=True)
            ),
        ]
        # Whole pixels, so that rounding the starts takes nothing from a text that just fits.
        name, step, effect = _shares(
            [ceil(max(room, 40)) + _PADDING for room in wanted], end - start - cells - rows
        )
        starts = accumulate([start, name, step, cells, effect])
        return _Columns(*map(floor, starts), end, size)  # type: ignore[call-arg]

    def _effect_size(self, node: Node) -> float:
        return 11 * _BOLD if node is self._words.largest_drop else 11

    def _is_cut_short(self, node: Node, texts: _Texts, columns: _Columns) -> bool:
        """Whether no wording that tells all of a step's effect fits its column."""
        remark, room = self._words.remark(node), columns.rows - columns.effect - _PADDING // 2
        complete = [text for text in texts.effects if "…" not in text and text != remark]
        widths = (text_width(text, self._effect_size(node)) for text in complete)
        return not node.outdated and min(widths, default=0) > room

    def _groups(self, width: int, tops: Sequence[int], wraps: Sequence[bool]) -> str:
        """A box behind the versions of each variable, and behind the parts of each split."""
        spans: list[list[int]] = []
        for row, texts, top, is_wrapped in zip(self._rows, self._texts, tops, wraps, strict=True):
            if not row.joins:
                spans.append([top - _ROW if texts.caption else top, top])
            spans[-1][1] = top + _ROW + _SECOND_LINE * is_wrapped
        return "".join(
            f'<rect class="zkp-group" x="1" y="{top}" width="{width - 2}" height="{bottom - top}" rx="5"/>'
            for top, bottom in spans
        )

    def _row(
        self, row: Row, texts: _Texts, centre: tuple[int, int], columns: _Columns, *, is_wrapped: bool
    ) -> str:
        node, size = row.node, columns.size
        above = _ROW if texts.caption else 0
        state = _state_width(node, size)
        is_largest = node is self._words.largest_drop
        effect_start, below = (columns.step, _SECOND_LINE) if is_wrapped else (columns.effect, 0)
        room = columns.rows - effect_start - state - _PADDING // 2
        effect_size = self._effect_size(node)
        effect = next(
            (text for text in texts.effects if text_width(text, effect_size) <= room), texts.effects[-1]
        )
        height = above + _ROW + below
        step_start = columns.step + _tag_width(texts.versions)
        step_room = columns.cells - step_start - _PADDING
        step = fitted(texts.step, step_room, size, is_code=texts.is_code) if step_room > size else ""
        parts = [
            f'<rect class="zkp-band" x="1" y="{-above}" width="{columns.end + 4}" height="{height}" rx="5"/>',
            _dot(node, centre[0]),
            _caption(texts.caption, columns) if texts.caption else "",
            _clipped(
                "zkp-name",
                _fitted_name(texts.name, columns.step - columns.name - _PADDING, size),
                *columns[:2],
            ),
            _tag(texts.versions, columns.step, is_closed=node._is_closed) if texts.versions else "",
            _clipped("zkp-code" if texts.is_code else "", step, step_start, columns.cells),
            _text("zkp-quiet zkp-end", texts.cells, columns.effect - _PADDING),
            _clipped(
                "zkp-effect zkp-largest" if is_largest else "zkp-effect",
                fitted(effect, room, effect_size) or " ",
                effect_start,
                round(columns.rows - state),
                below,
            ),
            _text("zkp-state zkp-end", state_word(node), columns.rows - _PADDING // 2) if state else "",
            _text("zkp-quiet zkp-end", texts.rows, columns.end) if size > 11 else "",
        ]
        chain = self._graph.chains.get(node.id) if node.state == "proven" else None
        holds = f' data-holds="{escape(" ".join(part.id for part in node._folded))}"' if node._folded else ""
        styles = (f" zkp-{chain}" if chain else "") + " zkp-outdated" * bool(node.outdated)
        description = escape(texts.description)
        return (
            f'<g class="zkp-node zkp-{node.state}{styles}" role="img" '
            f'data-id="{escape(node.id)}"{holds} aria-label="{description}" '
            f'transform="translate(0 {centre[1] - _ROW // 2})"><title>{description}</title>{"".join(parts)}</g>'
        )


def graph_svg(graph: Graph, width: int = WIDE) -> str:
    """Returns the picture of a graph as SVG source."""
    return Picture(GraphWords(graph)).svg(width)


def is_strip(graph: Graph) -> bool:
    """Whether the picture is low enough to stay readable in a quarter of a page."""
    return Picture(GraphWords(graph)).height <= _STRIP_HEIGHT


def legend(graph: Graph, *, has_count: bool = True) -> Element:
    """Returns the count of a graph's steps, the caveat of their setup, and what its symbols mean."""
    present: set[str] = {node.state for node in graph.nodes}
    for node in graph.nodes:
        if node.state == "proven":
            chain = graph.chains.get(node.id)
            present.add("behind" if chain in ("partial", "broken") else chain or "")
    meanings = {**_LEGEND, "behind": "after a weak or asserted step"} if "asserted" in present else _LEGEND
    keys = [
        element(
            "span",
            element(
                "span",
                SHAPES.get(style, SHAPES["proven"]),
                class_=f"zkp-key zkp-key-{style}",
                aria_hidden="true",
            ),
            f" {words} ",
        )
        for style, words in meanings.items()
        if style in present
    ]
    setups = {"draft" if node.is_draft else "untrusted setup" for node in graph.nodes if node.forgeable}
    caveats = [
        element("span", word, class_=f"zkp-setup zkp-setup-{word.split()[0]}") for word in sorted(setups)
    ]
    count = element("strong", f"{GraphWords(graph).counts()} ") if has_count else None
    # Without its name, the green tick beside the count would pass for a verdict.
    key = element("span", "Key: ", keys, class_="zkp-keys") if keys else None
    return element("p", count, caveats, " ", key, class_="zkp-legend")


def svg_document(width: int, height: int, content: str, style: str = "") -> str:
    """Returns a picture with the style sheet of graphs."""
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" class="{f"zkp-graph {style}".strip()}" role="group" '
        f'aria-label="{TITLE}" width="{width}" height="{height}" viewBox="0 0 {width} {height}">'
        f"<style>{_style()}</style>{content}</svg>"
    )


def text_width(text: str, size: float, *, is_code: bool = False) -> float:
    """Returns an estimate of a text's width in pixels, which errs on the wide side."""
    return size * _ems(text, is_code)


def fitted(text: str, room: float, size: float, *, is_code: bool = False) -> str:
    """Returns a text, or as much of its beginning as fits into so many pixels."""
    if text_width(text, size, is_code=is_code) <= room:
        return text
    widths = accumulate((size * _ems(letter, is_code) for letter in text), initial=size * _ems("…", is_code))
    length = next(count for count, width in enumerate(widths) if width > room) - 1
    return f"{text[: max(length, 0)].rstrip()}…"


@lru_cache(maxsize=8192)
def _ems(text: str, is_code: bool) -> float:
    total = 0.0
    for letter in text:
        if not letter.isascii() and east_asian_width(letter) in "WF":
            total += 1.21
        elif is_code:
            total += _CODE_WIDTH
        else:
            total += _LETTER_WIDTHS.get(letter) or (0.73 if letter.isupper() else 0.64)
    return total


def _name_size(size: int) -> float:
    """Names are bold, except in a narrow picture."""
    return size * _BOLD if size > 11 else size


def _fitted_name(name: str, room: float, size: int) -> str:
    """A name that is cut in its middle, since those of related frames often differ only at their ends."""
    name_size = _name_size(size)
    if text_width(name, name_size) <= room:
        return name
    last_word = name.rpartition("_")[2]
    end = last_word if text_width(f"m…{last_word}", name_size) <= room else name[-4:]
    return fitted(name, room - text_width(end, name_size), name_size) + end


def _shares(wanted: Sequence[float], room: float) -> list[float]:
    """Divides room among the name, the step and the effect. If it is short, the greediest get their `_WEIGHTS`."""
    if sum(wanted) <= room:
        return [width + (room - sum(wanted)) / len(wanted) for width in wanted]
    shares = [*wanted]
    weight = sum(_WEIGHTS)
    for at in sorted(range(len(wanted)), key=lambda at: wanted[at] / _WEIGHTS[at]):
        shares[at] = min(wanted[at], room * _WEIGHTS[at] / weight)
        room -= shares[at]
        weight -= _WEIGHTS[at]
    return shares


@cache
def _style() -> str:
    return minified((files(__package__) / "static" / "graph.css").read_text("utf-8"))


def _heads(columns: _Columns) -> str:
    heads = [
        _text("", "Frame", columns.name),
        _text("", "Step", columns.step),
        _text("", "Effect", columns.effect),
    ]
    if columns.effect > columns.cells:
        heads.append(_text("zkp-end", "Cell", columns.effect - _PADDING))
    if columns.size > 11:
        heads.append(_text("zkp-end", "Rows", columns.end))
    return f'<g class="zkp-heads" aria-hidden="true">{"".join(heads)}</g>'


def _edge(parent: str, child: str, centres: Mapping[str, tuple[int, int]], trunk: int) -> str:
    """A line from the parent into a lane, down that lane, and into the child."""
    (start, top), (end, bottom) = centres[parent], centres[child]
    if bottom < top:  # only in a cycle
        path = f"M{start} {top}C0 {top} 0 {bottom} {end} {bottom}"
    else:
        out, back = (max(-_ROW // 2, min(_ROW // 2, x - trunk)) for x in (start, end))
        path = f"M{start} {top}H{trunk + out}Q{trunk} {top} {trunk} {top + abs(out)}"
        path += f"V{bottom - abs(back)}Q{trunk} {bottom} {trunk + back} {bottom}H{end}"
    return f'<path class="zkp-edge" data-from="{escape(parent)}" data-to="{escape(child)}" d="{path}"/>'


def _dot(node: Node, x: int) -> str:
    if node.state == "committed":
        return f'<rect class="zkp-dot" x="{x - 5.5}" y="4.5" width="11" height="11" rx="1"/>'
    circle = f'<circle class="zkp-dot" cx="{x}" cy="{_ROW // 2}" r="{_RADIUS}"/>'
    return circle + _text("zkp-shape", SHAPES[node.state], x)


def _tag_width(text: str) -> int:
    """The room for the tag of a version, with its arrow and the gap after it."""
    return ceil(text_width(text, 11)) + _ARROW + _PADDING if text else 0


def _tag(text: str, x: int, *, is_closed: bool) -> str:
    """The tag that opens or closes the versions of a table."""
    arrow = "M6 6.5l4.5 3.5l-4.5 3.5z" if is_closed else "M4.5 8l3.5 4.5l3.5 -4.5z"
    return (
        f'<g class="zkp-versions{" zkp-closed" if is_closed else ""}" transform="translate({x} 0)">'
        f'<rect y="2" width="{_tag_width(text) - _PADDING // 2}" height="{_ROW - 4}" rx="8"/>'
        f'<path d="{arrow}"/>{_text("", text, _ARROW)}</g>'
    )


def _caption(caption: tuple[str, str], columns: _Columns) -> str:
    origin, signers = caption
    room = float(columns.end - columns.name)
    left_by_origin = room - text_width(f"Source: {origin}", columns.size * _BOLD) - _PADDING
    signers = fitted(signers, max(room / 2, left_by_origin), 11)
    room -= text_width("Source: ", columns.size) + text_width(signers, 11) + _PADDING
    origin = fitted(origin, room, columns.size * _BOLD)
    words = f'Source: <tspan class="zkp-name">{escape(origin)}</tspan>' if origin else "Source"
    words += f'<tspan class="zkp-quiet" dx="{_PADDING}">{escape(signers)}</tspan>'
    return (
        f'<svg x="{columns.name}" y="{-_ROW}" width="{columns.end - columns.name}" height="{_ROW}">'
        f'<text y="{_BASELINE + 1}">{words}</text></svg>'
    )


def _state_width(node: Node, size: int) -> float:
    """The room for the word of a step that is not exact. A narrow picture has only its symbol."""
    if node.state in ("proven", "committed") or size <= 11:
        return 0
    return text_width(state_word(node), 11 * _BOLD) + _PADDING


def _text(style: str, text: str, x: float) -> str:
    return f'<text class="{style}" x="{x}" y="{_BASELINE}">{escape(text)}</text>' if text else ""


def _clipped(style: str, text: str, start: int, end: int, top: int = 0) -> str:
    """Text in an svg element of its own, which cuts off letters that are wider than their estimate."""
    return (
        f'<svg x="{start}" y="{top}" width="{end - start}" height="{_ROW}">{_text(style, text, 0)}</svg>'
        if text
        else ""
    )


def _short(rows: int) -> str:
    return f"{rows:,}" if rows < 10**6 else f"{rows / 10**6:,.1f}M"
